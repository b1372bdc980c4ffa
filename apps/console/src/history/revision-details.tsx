/** One revision of a folder: who made it and why, and the difference of each key. */
import type { KvClient } from '@kvstore/client';
import { stateOf } from '../keys/key-state.ts';
import { formatCount, formatTime, plural } from '../parts/format.ts';
import { ChangeList, type ShownChange } from './change-list.tsx';
import type { Revision } from './revision-log.ts';

interface DetailsProps {
  readonly kv: KvClient;
  readonly of: Revision;
  /** Undefined if the user may not write the folder. */
  readonly onRevert: ((revision: number) => void) | undefined;
}

export function RevisionDetails({ kv, of, onRevert }: DetailsProps) {
  const { revision = 0, time, author, message, changes = [], change_count: count = 0 } = of;
  return (
    <section aria-label="Revision">
      <h2>Revision {revision}</h2>
      <p class="faint facts-line">
        {formatTime(time)} · {plural(count, 'key')}
        {author && (
          <>
            {' · by '}
            <bdi class="prose">{author}</bdi>
          </>
        )}
      </p>
      {message && <p class="prose">{message}</p>}
      {onRevert && (
        <p class="row">
          <button onClick={() => onRevert(revision)}>Revert to this revision</button>
          {/* The API has no name for the state before the first revision. */}
          {revision > 1 && (
            <button onClick={() => onRevert(revision - 1)}>Revert to before it</button>
          )}
        </p>
      )}
      <ChangeList
        changes={changes.map((change) => shownChange(kv, revision, change))}
        namespace={kv.namespaceName}
      />
      {count > changes.length && (
        <p class="faint">
          Only the first {formatCount(changes.length)} keys are listed. Use a longer prefix to see
          others.
        </p>
      )}
    </section>
  );
}

type Change = NonNullable<Revision['changes']>[number];

function shownChange(kv: KvClient, revision: number, change: Change): ShownChange {
  const { key = '' } = change;
  const { verb, effect } = classify(change);
  const readAt = (at: number) => kv.get(key, { revision: at, omitLarge: true }).then(stateOf);
  const read: ShownChange['read'] = async () => ({
    from: effect === 'create' ? undefined : await readAt(revision - 1),
    to: effect === 'remove' ? undefined : await readAt(revision),
  });
  return { key, verb, effect, read };
}

export function classify({ type, version }: Change): Pick<ShownChange, 'verb' | 'effect'> {
  if (type !== 'put') return { verb: type === 'expire' ? 'expired' : 'deleted', effect: 'remove' };
  return version === 1
    ? { verb: 'created', effect: 'create' }
    : { verb: 'changed', effect: 'update' };
}
