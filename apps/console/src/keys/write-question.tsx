/** Asks before a key gets an earlier version or a file, and shows all that this writes. */
import { Field, Form, Modal } from '../parts/controls.tsx';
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
    <Modal title={title} onClose={onClose}>
      <div class="changes">
        <Difference from={stateOf(edit.base)} to={nextState(intent, edit)} />
      </div>
      <Form stacked onSubmit={confirm}>
        {needsTtl(intent, edit) && (
          <>
            <p>Its time to live has run out, or it had a lease. Enter a new one, or "none".</p>
            <Field
              label="Time to live"
              name="ttl"
              required
              value={edit.fields.ttl}
              onText={onTtl}
            />
          </>
        )}
        <div class="row">
          <button type="button" onClick={onClose}>
            Cancel
          </button>
          <button class="danger">Yes, {intent.kind === 'restore' ? 'restore' : 'replace'}</button>
        </div>
      </Form>
    </Modal>
  );
}
