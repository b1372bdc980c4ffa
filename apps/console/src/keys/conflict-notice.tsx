/** Shows all that a refused write would replace, and offers to repeat it. */
import { Difference } from './difference.tsx';
import type { Conflict } from './editing.ts';
import { stateOf } from './key-state.ts';
import { type Edit, nextState } from './next-state.ts';

interface ConflictProps {
  readonly conflict: Conflict;
  readonly edit: Edit;
  readonly onOverwrite: () => void;
}

export function ConflictNotice({ conflict, edit, onOverwrite }: ConflictProps) {
  const { entry: theirs, intent } = conflict;
  return (
    <div class="notice warning">
      <p role="alert">
        Nothing was changed: the key was{' '}
        {theirs ? `written at revision ${theirs.revision}` : 'deleted'} after you opened it.
        Overwrite {intent.kind === 'remove' ? 'deletes it' : 'changes it as follows'}:
      </p>
      <Difference from={stateOf(theirs)} to={nextState(intent, edit)} isCompact />
      <p class="row">
        <button
          type="button"
          class="danger apart"
          onClick={({ detail: clicks, currentTarget }) => {
            // The second half of a double click was aimed at what stood here before.
            if (clicks < 2 && currentTarget.form?.reportValidity()) onOverwrite();
          }}
        >
          Overwrite
        </button>
      </p>
    </div>
  );
}
