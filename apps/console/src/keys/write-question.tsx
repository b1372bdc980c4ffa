/** Asks before a key gets an earlier version or a file, and shows all that this writes. */
import { Field, FormDialog } from '../parts/controls.tsx';
import { Difference } from './difference.tsx';
import { stateOf } from './key-state.ts';
import { type Edit, type Intent, needsTtl, nextState } from './next-state.ts';

interface WriteQuestionProps {
  readonly title: string;
  readonly intent: Intent;
  readonly edit: Edit;
  readonly onTtl: (ttl: string) => void;
  readonly onConfirm: () => void;
  readonly onClose: () => void;
}

export function WriteQuestion(props: WriteQuestionProps) {
  const { title, intent, edit, onTtl, onConfirm, onClose } = props;
  const confirm = (): void => {
    onClose();
    onConfirm();
  };
  return (
    <FormDialog
      title={title}
      submitLabel={intent.kind === 'restore' ? 'Yes, restore' : 'Yes, replace'}
      isDangerous
      onSubmit={confirm}
      onClose={onClose}
    >
      <div class="changes">
        <Difference from={stateOf(edit.base)} to={nextState(intent, edit)} />
      </div>
      {needsTtl(intent, edit) && (
        <>
          <p>Its time to live has run out, or it had a lease. Enter a new one, or "none".</p>
          <Field label="Time to live" name="ttl" required value={edit.fields.ttl} onText={onTtl} />
        </>
      )}
    </FormDialog>
  );
}
