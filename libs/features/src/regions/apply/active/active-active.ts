/**
 * Applies the `active-active` command. In an active-active namespace, two regions both accept
 * writes, and each merges those of the other (its peer). One gateway (the `holder`) fetches a page
 * of the peer's writes at a time. A page consists of parts. The command has these actions:
 *   - `add` and `remove` begin and end a namespace's exchange with the peer.
 *   - `offer` records how far local writes may have been sent to the peer.
 *   - `merge` applies one part, and `report` records a problem with the exchange. These two are
 *     numbered, and are called steps.
 *
 * Invariant: a step is refused unless it carries the current step number. The gateway reads that
 * number before it fetches, and numbers the parts consecutively from there. So parts are applied
 * once, and in the peer's order.
 *
 * If the part of step 7 exceeds the work budget, only its first writes are applied, and the step
 * number jumps to 9. The next part, step 8, is thus refused. The gateway then fetches again from
 * the stored cursor, and so gets the writes that were left out.
 */
import {
  type ActiveAction,
  type ActiveActiveCommand,
  type ActiveState,
  type AddActiveAction,
  type Keyspace,
  type Outcome,
  REGION_CHECKS_LEVEL,
  RejectCode,
  rejected,
} from '@kvstore/state-machine';
import { IndexTable } from '../../../indexes/apply/index.ts';
import { discardUpload } from '../mirror/apply-changes.ts';
import { MirrorTable } from '../mirror/mirror-table.ts';
import { ActiveTable } from './active-table.ts';
import { PARTIALLY_APPLIED, merge, uploadSlotOf } from './merge.ts';

const NAMESPACES_MAX = 32;
const EMPTY_KEY = new Uint8Array(0);

export function applyActiveAction(
  keyspace: Keyspace,
  { namespace, action }: ActiveActiveCommand,
): Outcome {
  const activeTable = keyspace.featureTable(ActiveTable);
  const state = activeTable.find(namespace);
  // Enforce the invariant. A step is also refused if the namespace's exchange with the peer is not
  // running.
  if ('step' in action && (state?.phase !== 'running' || state.step !== action.step)) {
    return rejected(RejectCode.conditionFailed, keyspace.revision, 'another step came first');
  }
  // `state` is undefined if the namespace is not active-active. `remove` and `offer` then succeed
  // without effect.
  const whyNotApplied =
    action.kind === 'add'
      ? addNamespace(keyspace, namespace, action)
      : state && executeAction(keyspace, state, action);
  if (whyNotApplied !== undefined)
    return rejected(RejectCode.activeActive, keyspace.revision, whyNotApplied);
  // The outcome type is shared with mirrors. Here its `turn` carries the next step number.
  return { kind: 'mirrored', turn: activeTable.find(namespace)?.step ?? 0 };
}

/** Returns the reason if the action is refused. */
function executeAction(
  keyspace: Keyspace,
  state: ActiveState,
  action: Exclude<ActiveAction, AddActiveAction>,
): string | undefined {
  const activeTable = keyspace.featureTable(ActiveTable);
  const { namespace, step } = state;
  // An `offer` makes it possible to detect that this store has lost writes. Before local writes are
  // sent to the peer, it records their highest timestamp (`clock`). A peer that later asks to
  // continue from above `offered` must have received writes that this store no longer has.
  if (action.kind === 'offer') {
    activeTable.update(namespace, { offered: state.clock });
    return undefined;
  }
  // The chunks of a large value all arrive within one page. So a value that is unfinished when its
  // page ends will never be completed, and its chunks are dropped.
  const continuesPage = action.kind === 'merge' && !action.isFirst;
  if (!continuesPage) discardUpload(keyspace, uploadSlotOf(keyspace, state));
  if (action.kind === 'remove') {
    activeTable.stop(state, 'removed');
    return undefined;
  }
  if (action.kind === 'report') {
    activeTable.update(namespace, {
      problem: action.problem,
      step: step + 1,
      holder: action.holder,
    });
    return undefined;
  }
  return mergePart(keyspace, state, action);
}

/** Merges one part, and advances the step number. Returns the reason if the part is refused. */
function mergePart(
  keyspace: Keyspace,
  state: ActiveState,
  action: Extract<ActiveAction, { kind: 'merge' }>,
): string | undefined {
  const activeTable = keyspace.featureTable(ActiveTable);
  const { namespace, step } = state;
  const whyNotApplied = merge(keyspace, state, action.part);
  // The part has exceeded the work budget, so only its first writes were applied. Skip a step
  // number, so that the gateway fetches again.
  if (whyNotApplied === PARTIALLY_APPLIED) {
    activeTable.update(namespace, {
      problem: '',
      isBehind: true,
      step: step + 2,
      holder: action.holder,
    });
    return undefined;
  }
  if (whyNotApplied !== undefined) return whyNotApplied;
  // `action.syncedAt` is the time at which the peer had nothing newer to send, or 0 while it has
  // more writes.
  const isBehind = action.syncedAt === 0;
  activeTable.update(namespace, {
    problem: '',
    isBehind,
    syncedAt: isBehind ? state.syncedAt : action.syncedAt,
    step: step + 1,
    holder: action.holder,
  });
  return undefined;
}

/**
 * Makes a namespace active-active. Returns the reason if that is refused. `emptyAt`, if set, is a
 * revision at which the namespace was found empty.
 */
function addNamespace(
  keyspace: Keyspace,
  namespace: string,
  action: AddActiveAction,
): string | undefined {
  const { leases } = keyspace;
  const activeTable = keyspace.featureTable(ActiveTable);
  const mirrorTable = keyspace.featureTable(MirrorTable);
  const { epoch, peer, winsTies, backlogMax, emptyAt } = action;
  const existing = activeTable.find(namespace);
  if (existing?.phase === 'removed') return 'its former backlog is still being freed: try again';
  if (existing !== undefined) return 'it was added before';
  if (activeTable.all.length >= NAMESPACES_MAX) {
    return `at most ${NAMESPACES_MAX} namespaces are active-active`;
  }
  if (leases.hasAnyIn(namespace)) return 'it has leases or locks: revoke them, or let them expire';
  const uniqueIndex = keyspace.featureTable(IndexTable).firstUnique(namespace);
  if (uniqueIndex !== undefined)
    return `it has the unique index ${uniqueIndex.name}: remove that first`;
  if (emptyAt !== undefined && keyspace.mayHaveChanged(namespace, emptyAt)) {
    return 'it was written meanwhile: try again';
  }
  activeTable.set({
    namespace,
    phase: 'running',
    epoch,
    peer,
    peerEpoch: 0,
    winsTies,
    backlogMax,
    // A region is the seed if its namespace already had keys when it was added.
    isSeed: emptyAt === undefined,
    since: keyspace.revision,
    lineage: mirrorTable.state.lineage,
    clock: 0,
    acknowledged: 0,
    freed: 0,
    backlog: 0,
    // The peer first sends a copy of its existing keys. The empty key is the start of that copy.
    cursor: { stamp: 0, key: EMPTY_KEY },
    // A namespace's `epoch` is a random id, chosen each time the namespace is added. Steps are
    // numbered from it, so that a delayed step from an earlier epoch never matches. The modulo
    // keeps step numbers safe integers.
    step: epoch % 2 ** 52,
    holder: '',
    syncedAt: 0,
    problem: '',
    isBehind: false,
    conflicts: 0,
    upload: undefined,
    // The action `offer` does not exist below this feature level. `offered` then stays undefined
    // until the first offer.
    offered: keyspace.featureLevel >= REGION_CHECKS_LEVEL ? 0 : undefined,
  });
  return undefined;
}
