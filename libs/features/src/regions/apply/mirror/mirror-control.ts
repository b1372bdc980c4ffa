/**
 * Applies the command `mirror-control`, which changes the role of the store, or lets one gateway
 * (the `holder`) claim the job of copying the source. Each role change or claim begins a new
 * numbered "turn", and commands of earlier turns are refused.
 *
 * A store is a `primary`, a former primary (`demoted`), or a mirror of a source store. A mirror
 * copies either everything (`standby`) or one prefix (`edge`).
 */
import {
  after,
  type FollowAction,
  type Keyspace,
  type MirrorAction,
  type MirrorControlCommand,
  type MirrorState,
  type Outcome,
  type Promotion,
  REGION_CHECKS_LEVEL,
  RejectCode,
  rejected,
  TIMED_IDS_LEVEL,
} from '@kvstore/state-machine';
import { assertNever, revision, type Revision } from '@kvstore/std';
import { discardIncompleteRevision } from './apply-changes.ts';
import { MIRROR_CLAIM_MS, MirrorTable, NO_MIRROR } from './mirror-table.ts';
import { notPrimary } from './not-primary.ts';

export function applyMirrorControl(keyspace: Keyspace, { action }: MirrorControlCommand): Outcome {
  const mirror = keyspace.featureTable(MirrorTable);
  const { role } = mirror.state;
  if (action.kind === 'restore' && role !== 'primary') return notPrimary(keyspace, role);
  const refusal = executeAction(keyspace, action);
  if (refusal === undefined) return { kind: 'mirrored', turn: mirror.state.turn };
  return rejected(RejectCode.conditionFailed, keyspace.revision, refusal);
}

/** Returns the reason if the action is refused. */
function executeAction(keyspace: Keyspace, action: MirrorAction): string | undefined {
  const { logTime } = keyspace;
  const mirror = keyspace.featureTable(MirrorTable);
  const { role, holder, claimExpiresAt, cursor } = mirror.state;
  const isMirror = role === 'standby' || role === 'edge';
  switch (action.kind) {
    case 'follow':
      return follow(keyspace, action);
    case 'claim':
      if (!isMirror) return 'this store is no mirror';
      if (holder !== '' && holder !== action.holder && claimExpiresAt > logTime) {
        return `the mirror is claimed by ${holder}`;
      }
      beginNextTurn(keyspace);
      mirror.update({ holder: action.holder, claimExpiresAt: after(logTime, MIRROR_CLAIM_MS) });
      return undefined;
    case 'promote':
      return promote(keyspace, action.how);
    case 'demote':
      if (isMirror) return `this store is ${role === 'edge' ? 'an edge' : 'a standby'}`;
      // A demoted store's `cursor` is the last of its revisions that the successor has copied, or 0
      // if that is unknown. A repeated demotion may fill it in.
      if (role === 'primary') changeRole(keyspace, { role: 'demoted', cursor: action.copied });
      else if (cursor === 0) mirror.update({ cursor: action.copied });
      return undefined;
    // A restore is about to remove all keys. The new lineage keeps mirrors from copying that
    // removal.
    case 'restore':
      mirror.startNewLineage();
      return undefined;
    case 'advance':
      return advance(keyspace, action.base);
    default:
      return assertNever(action);
  }
}

/**
 * Makes the store a mirror. Its next revisions and lease ids are above `base`, so they cannot
 * collide with those of the source.
 */
function follow(keyspace: Keyspace, action: FollowAction): string | undefined {
  const { keyCount, revision: currentRevision, retention, leases } = keyspace;
  const mirror = keyspace.featureTable(MirrorTable);
  const { role, source, sourceLineage, namespace, base } = action;
  // A primary must be empty to become a mirror, even if the action allows discarding keys.
  const mayDiscardKeys = action.discards && mirror.state.role !== 'primary';
  if (keyCount > 0 && !mayDiscardKeys) return `the store is not empty (keys: ${keyCount})`;
  if (base <= currentRevision)
    return `revision ${base} is not above the present one, ${currentRevision}`;
  retention.jumpToRevision(base);
  leases.skipIdsTo(base);
  // From this feature level on, an id is the store's id base plus an offset that grows with log
  // time (`ids.ts`). The lease ids of both stores then already exceed `base`, so the call above
  // does not keep them apart. This call raises the id base itself, which separates ids of all
  // kinds.
  if (keyspace.featureLevel >= TIMED_IDS_LEVEL) keyspace.skipIdsTo(base);
  mirror.startNewLineage();
  const range = { namespace, prefix: action.prefix.slice() };
  // Begin a full copy, which rewrites every key of the source at a revision above `notAfter`. Any
  // key that is not above `notAfter` at the end thus does not exist at the source. The empty
  // `place` makes the source start the copy at the beginning.
  const fullCopy = { notAfter: base, place: '' };
  changeRole(keyspace, { role, source, sourceLineage, ...range, copy: fullCopy });
  return undefined;
}

/**
 * Makes a primary continue with revisions and ids above `base`. The store keeps its keys, and drops
 * its history.
 */
function advance(keyspace: Keyspace, base: Revision): string | undefined {
  if (keyspace.featureTable(MirrorTable).state.role !== 'primary')
    return 'this store is no primary';
  if (base <= keyspace.revision) return undefined;
  keyspace.retention.jumpToRevision(base);
  keyspace.leases.skipIdsTo(base);
  keyspace.skipIdsTo(base);
  return undefined;
}

/**
 * Makes a standby or a demoted store the primary, or returns the reason for refusing.
 * `promotion.kind` says how much data may be missing: none (`drained`), the source's latest writes
 * (`forced`), or even the rest of a full copy that is in progress (`incomplete`).
 */
function promote(keyspace: Keyspace, promotion: Promotion): string | undefined {
  const {
    role,
    source,
    sourceLineage,
    cursor,
    sourceRevision,
    syncedAt,
    drained: drainedTurn,
    copy: fullCopy,
  } = keyspace.featureTable(MirrorTable).state;
  if (role === 'primary') return undefined;
  if (role === 'edge') return 'an edge has only a part of the keys';
  if (fullCopy !== undefined && promotion.kind !== 'incomplete')
    return 'its copy of the keys is incomplete';
  // A planned promotion (kind 'drained') requires that all writes of the demoted source are copied.
  // Once they are, `drainedTurn` changes from 0 to the turn in which the source was demoted. That
  // turn must be the one that the caller expects.
  if (promotion.kind === 'drained' && (drainedTurn === 0 || drainedTurn !== promotion.turn)) {
    return 'it has not copied all writes of its source';
  }
  if (role === 'demoted') {
    changeRole(keyspace, { role: 'primary' });
    return undefined;
  }
  changeRole(keyspace, {
    role: 'primary',
    source,
    sourceLineage,
    sourceRevision,
    syncedAt,
    // A promoted standby remembers how far it had copied its source. During a full copy, it holds
    // no revision of the source completely.
    cursor: fullCopy === undefined ? cursor : revision(0),
    isForced: promotion.kind !== 'drained',
  });
  return undefined;
}

/** Changes the role. Fields of the former role are reset unless `newFields` sets them. */
export function changeRole(keyspace: Keyspace, newFields: Partial<MirrorState>): void {
  const { logTime: changedAt, revision: changedRevision } = keyspace;
  const mirror = keyspace.featureTable(MirrorTable);
  beginNextTurn(keyspace);
  const { role, lineage, turn } = mirror.state;
  const isPromotion = role === 'standby' && newFields.role === 'primary';
  if (isPromotion && keyspace.featureLevel >= REGION_CHECKS_LEVEL) keyspace.features.promoted();
  mirror.update({ ...NO_MIRROR, lineage, turn, changedAt, changedRevision, ...newFields });
}

function beginNextTurn(keyspace: Keyspace): void {
  const mirror = keyspace.featureTable(MirrorTable);
  // Discard the backlog (the unapplied rest of a mirror command). Normally there is none, because
  // commands, including this one, wait until the backlog is applied. Only a restore from files can
  // get here with a backlog.
  mirror.takeBacklog();
  discardIncompleteRevision(keyspace);
  // `step` counts the mirror commands that have been applied in the turn.
  mirror.update({ turn: mirror.state.turn + 1, step: 0 });
}
