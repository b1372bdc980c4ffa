/** Edits the tags of a key, one row per tag. */
import { Field } from '../parts/controls.tsx';
import type { Tag } from './editable.ts';

interface TagsProps {
  readonly tags: readonly Tag[];
  readonly onChange: (tags: readonly Tag[]) => void;
}

export function Tags({ tags, onChange }: TagsProps) {
  return tags.map(([name, value], at) => (
    <div class="row">
      <Field
        label={`Tag ${at + 1}`}
        name="tag"
        required
        value={name}
        onText={(text) => onChange(tags.with(at, [text, value]))}
      />
      <Field
        label={`Value of tag ${at + 1}`}
        name="tagValue"
        value={value}
        onText={(text) => onChange(tags.with(at, [name, text]))}
      />
      <button
        type="button"
        aria-label={`Remove tag ${at + 1}`}
        onClick={() => onChange(tags.toSpliced(at, 1))}
      >
        Remove
      </button>
    </div>
  ));
}
