/** Shows all that a refused write would replace, and offers to repeat it. */
import type { Entry } from '@kvstore/client';
import { formatBytes } from '../parts/format.ts';
import { Difference } from './difference.tsx';
import { type Changes, textOf } from './editable.ts';
import type { Conflict } from './editing.ts';
import { ABSENT, expiryOf, type KeyState, metadataOf, storedState } from './key-state.ts';

interface ConflictProps {
  readonly conflict: Conflict;
  readonly opened: Entry | undefined;
  readonly fields: Required<Changes>;
  readonly onOverwrite: () => void;
}

export function ConflictNotice(props: ConflictProps) {
  const { entry: theirs, intent } = props.conflict;
  const [from, to] = [theirs ? storedState(theirs) : ABSENT, proposedState(props)];
  return (
    <div class="notice warning">
      <p role="alert">
        Nothing was changed: the key was{' '}
        {theirs ? `written at revision ${theirs.revision}` : 'deleted'} after you opened it.
        Overwrite {intent.kind === 'remove' ? 'deletes it' : 'changes it as follows'}:
      </p>
      {(from.value !== to.value || from.metadata === to.metadata) && (
        <Difference from={from.value} to={to.value} />
      )}
      {from.metadata !== to.metadata && <Difference from={from.metadata} to={to.metadata} />}
      <p class="row">
        <button
          type="button"
          class="danger apart"
          onClick={({ detail: clicks, currentTarget }) => {
            // The second half of a double click was aimed at what stood here before.
            if (clicks < 2 && currentTarget.form?.reportValidity()) props.onOverwrite();
          }}
        >
          Overwrite
        </button>
      </p>
    </div>
  );
}

function proposedState({ conflict, opened, fields }: ConflictProps): KeyState {
  const { entry: theirs, intent } = conflict;
  const ttl = fields.ttl.trim();
  const expiry = ttl === '' ? expiryOf(theirs) : `time to live ${ttl}`;
  switch (intent.kind) {
    case 'remove':
      return ABSENT;
    case 'restore':
      return storedState(intent.version, expiry);
    case 'upload': {
      const { name, size, type } = intent.file;
      const tags = Object.entries((theirs ?? opened)?.tags ?? {});
      return {
        value: `(${formatBytes(size)}, of the file ${name})`,
        metadata: metadataOf(type || 'application/octet-stream', tags, expiry),
      };
    }
    default:
      return {
        value: opened && textOf(opened) === undefined ? storedState(opened).value : fields.text,
        metadata: metadataOf(fields.contentType, fields.tags, expiry),
      };
  }
}
