/**
 * An active-active namespace as the API shows it. It is derived from what is stored, so every
 * gateway gives the same answer, except for a warning that it may add.
 */
import type { ActiveNamespace, Draft } from '@kvstore/api';
import type { ActiveState } from '@kvstore/state-machine';

export const REJOIN_REMEDY =
  'To join the regions again, remove the namespace from active-active in both with --discard, delete its keys in one, and add it in both.';
export const ROLLED_BACK =
  'this store has lost writes that it had sent, for example by starting from an older copy of its disk';
/**
 * Replication counts as stalled, which the API shows as `waiting`, if the namespace was last caught
 * up this long ago. A working gateway records progress about once a second.
 */
const STALLED_AFTER_MS = 10_000;
const WAITING =
  'No gateway is replicating this namespace. If this persists, check that this region has a quorum and free disk space, and that a gateway has mirror.peer in its configuration.';

/**
 * `warning` is a problem known only to this gateway. A detail from the stored state takes
 * precedence over it.
 */
export function activeDocument(
  state: ActiveState,
  logTimeMs: number,
  warning?: string,
): Draft<ActiveNamespace> {
  const { namespace, peer, conflicts, backlog, holder, syncedAt } = state;
  // `syncedAt` is when this region last had all of the peer's writes, or 0 if it never had.
  const ageMs = syncedAt === 0 ? undefined : Math.max(logTimeMs - syncedAt, 0);
  return {
    namespace,
    detail: warning,
    ...conditionOf(state, ageMs),
    peer,
    conflicts,
    backlog,
    age_ms: ageMs,
    gateway: holder || undefined,
  };
}

/** Returns why replication between the regions is stopped, or undefined if it is not stopped. */
export function whyStopped({ phase, backlogMax }: ActiveState): string | undefined {
  if (phase === 'restored') return 'this store was restored, or has followed another store';
  if (phase === 'rolled-back') return ROLLED_BACK;
  return phase === 'overflowed'
    ? `the other region has not acknowledged the writes of more than ${backlogMax} keys`
    : undefined;
}

function conditionOf(state: ActiveState, ageMs: number | undefined) {
  const { problem, holder, isBehind } = state;
  const why = whyStopped(state);
  if (why !== undefined)
    return { state: 'stopped', detail: `It has stopped: ${why}. ${REJOIN_REMEDY}` };
  if (problem !== '') return { state: 'failing', detail: problem };
  // `holder` is the gateway that last replicated the namespace. `isBehind` means that the peer had
  // more writes to send at that time.
  if (holder !== '' && isBehind) return { state: 'catching-up' };
  return (ageMs ?? Infinity) > STALLED_AFTER_MS
    ? { state: 'waiting', detail: WAITING }
    : { state: 'active' };
}
