/**
 * The form field for a key's value: the text editor, the detected language, and any syntax or
 * schema error.
 */
import type { EditorContent } from '../editor/code-mirror.ts';
import type { EditorModule } from '../editor/main.ts';
import { indentJson, jsonError, type Language } from './formats.ts';
import { ValueEditor } from './value-editor.tsx';

interface ValueFieldProps extends EditorContent {
  readonly module: EditorModule;
  readonly error: string | undefined;
  /** The schema violation, if any. Shown only if there is no `error`. */
  readonly violation: string | undefined;
  readonly notes: readonly (string | false)[];
  readonly onInput: (text: string) => void;
}

export function ValueField({ error, violation, notes, ...editor }: ValueFieldProps) {
  const { module, text, language, readOnly, onInput } = editor;
  const format = (): void => onInput((language === 'JSON' ? indentJson : module.formatYaml)(text));
  return (
    <div>
      <div class="caption">
        <span>{['Value', language, ...notes].filter(Boolean).join(' · ')}</span>
        {language && (
          <button type="button" disabled={readOnly || error !== undefined} onClick={format}>
            Format
          </button>
        )}
      </div>
      <ValueEditor {...editor} />
      {(error ?? violation) && <p class="notice warning">{error ?? violation}</p>}
    </div>
  );
}

export function syntaxError(
  module: EditorModule,
  language: Language | undefined,
  text: string,
): string | undefined {
  const error = language && (language === 'JSON' ? jsonError : module.yamlError)(text);
  return error && `Not valid ${language}: ${error}`;
}
