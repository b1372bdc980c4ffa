/**
 * Changes the role of the store, or claims its mirror for a gateway. The namespace of the command only
 * names the log.
 *
 *   u8 action
 *     follow   u8 is an edge · u8+source · u64 its lineage · u8+namespace · u16+prefix · u64 base · u8 discards
 *     claim    u8+holder
 *     promote  u8 how · drained: u64 turn
 *     demote   u64 copied
 *     restore
 *     advance  u64 base
 */
import {
  assertNever,
  type ByteReader,
  type ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  type Revision,
  revision,
} from '@kvstore/std';
import { isNamespace } from '../../../../../state-machine/src/command-validity.ts';
import { onKeyBytesMax } from '../../../../../state-machine/src/commands/wire-fields.ts';
import type { WriteType } from '../../../../../state-machine/src/commands/write-type.ts';
import type { Write } from '../../../../../state-machine/src/commands/write.ts';
import { REGION_CHECKS_LEVEL } from '../../../../../state-machine/src/feature-level.ts';
import { TIMED_IDS_LEVEL } from '../../../../../state-machine/src/ids.ts';
import { IndexTable } from '../../../../../state-machine/src/indexes/index-table.ts';
import type { Keyspace } from '../../../../../state-machine/src/keyspace.ts';
import { after } from '../../../../../state-machine/src/log-time.ts';
import { RejectCode, rejected } from '../../../../../state-machine/src/outcome.ts';
import { discardIncomplete } from './apply-changes.ts';
import {
  MIRROR_CLAIM_MS,
  MIRRORS_LEVEL,
  type MirrorState,
  MirrorTable,
  NO_MIRROR,
} from './mirror-table.ts';
import { notPrimary } from './not-primary.ts';

export type MirrorAction =
  | Follow
  /** Begins a turn. Refused until the claim of another holder has expired. */
  | { readonly kind: 'claim'; readonly holder: string }
  | { readonly kind: 'promote'; readonly how: Promotion }
  /** `copied`: the successor has the revisions up to this one. 0: not known. */
  | { readonly kind: 'demote'; readonly copied: Revision }
  /** A restore is about to remove all keys. Mirrors must not copy that. */
  | { readonly kind: 'restore' }
  /** A primary continues above this revision and these ids. It keeps its keys and its lineage, and drops its history. */
  | { readonly kind: 'advance'; readonly base: Revision };

interface Follow extends Pick<MirrorState, 'source' | 'sourceLineage' | 'namespace' | 'prefix'> {
  readonly kind: 'follow';
  readonly role: 'standby' | 'edge';
  /** The store's next revisions and lease ids are above this, so none of the source fits them. */
  readonly base: Revision;
  /** The keys that it has are replaced by those of the source. Otherwise, or as a primary, it must have none. */
  readonly discards: boolean;
}

export type Promotion =
  /** Only if all is copied that the source had at its demotion of this turn. */
  | { readonly kind: 'drained'; readonly turn: number }
  /** Also a demoted store, but not a standby within a full copy. */
  | { readonly kind: 'forced' }
  /** Even that one. */
  | { readonly kind: 'incomplete' };

export interface MirrorControlCommand extends Write {
  readonly kind: 'mirror-control';
  readonly action: MirrorAction;
}

const ACTIONS = ['follow', 'claim', 'promote', 'demote', 'restore', 'advance'] as const;
const PROMOTIONS = ['drained', 'forced', 'incomplete'] as const;
const BASE_MAX = 2 ** 52;
const PREFIX_BYTES_MAX = 1_024;
const FIELDS_MAX = new Uint8Array(PREFIX_BYTES_MAX + 600);

export const mirrorControl: WriteType<MirrorControlCommand> = {
  number: 22,
  level: ({ action }) => (action.kind === 'advance' ? REGION_CHECKS_LEVEL : MIRRORS_LEVEL),
  bytesMax: () => onKeyBytesMax(FIELDS_MAX, []),
  encode: (writer, { action }) => writeAction(writer, action),
  decode: (reader, origin) => ({
    kind: 'mirror-control',
    ...origin,
    idempotencyKey: undefined,
    digest: 0,
    action: readAction(reader),
  }),
  invalidReason({ action }) {
    if (action.kind === 'claim') return action.holder === '' ? 'a claim has a holder' : undefined;
    if ('base' in action && action.base > BASE_MAX) return 'a revision advances to 2^52 at most';
    if (action.kind !== 'follow') return undefined;
    const { role, namespace, prefix } = action;
    const isRange = role === 'edge' ? isNamespace(namespace) : !namespace && prefix.length === 0;
    const isValid = isRange && prefix.length <= PREFIX_BYTES_MAX;
    return isValid ? undefined : 'an edge has a range, and a standby has none';
  },
  apply(keyspace, { action }) {
    const mirror = keyspace.table(MirrorTable);
    const { role } = mirror.state;
    if (action.kind === 'restore' && role !== 'primary') return notPrimary(keyspace, role);
    const refusal = carryOut(keyspace, action);
    if (refusal === undefined) return { kind: 'mirrored', turn: mirror.state.turn };
    return rejected(RejectCode.conditionFailed, keyspace.revision, refusal);
  },
};

/** Returns why not. */
function carryOut(keyspace: Keyspace, action: MirrorAction): string | undefined {
  const { logTime } = keyspace;
  const mirror = keyspace.table(MirrorTable);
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
      endTurn(keyspace);
      mirror.update({ holder: action.holder, claimExpiresAt: after(logTime, MIRROR_CLAIM_MS) });
      return undefined;
    case 'promote':
      return promote(keyspace, action.how);
    case 'demote':
      if (isMirror) return `this store is ${role === 'edge' ? 'an edge' : 'a standby'}`;
      if (role === 'primary') become(keyspace, { role: 'demoted', cursor: action.copied });
      else if (cursor === 0) mirror.update({ cursor: action.copied });
      return undefined;
    case 'restore':
      mirror.startsOver();
      return undefined;
    case 'advance':
      return advance(keyspace, action.base);
    default:
      return assertNever(action);
  }
}

function follow(keyspace: Keyspace, action: Follow): string | undefined {
  const { keys, revision: present, retention, leases } = keyspace;
  const mirror = keyspace.table(MirrorTable);
  const { role, source, sourceLineage, namespace, base } = action;
  const discards = action.discards && mirror.state.role !== 'primary';
  if (keys > 0 && !discards) return `the store is not empty (keys: ${keys})`;
  if (base <= present) return `revision ${base} is not above the present one, ${present}`;
  retention.beginAt(base);
  leases.skipIdsTo(base);
  // Why: ids that follow log time have passed `base` already, here and at the source alike.
  if (keyspace.featureLevel >= TIMED_IDS_LEVEL) keyspace.skipIdsTo(base);
  mirror.startsOver();
  const range = { namespace, prefix: action.prefix.slice() };
  const copy = { notAfter: base, place: '' };
  become(keyspace, { role, source, sourceLineage, ...range, copy });
  return undefined;
}

function advance(keyspace: Keyspace, base: Revision): string | undefined {
  if (keyspace.table(MirrorTable).state.role !== 'primary') return 'this store is no primary';
  if (base <= keyspace.revision) return undefined;
  keyspace.retention.beginAt(base);
  keyspace.leases.skipIdsTo(base);
  keyspace.skipIdsTo(base);
  return undefined;
}

function promote(keyspace: Keyspace, how: Promotion): string | undefined {
  const { role, source, sourceLineage, cursor, sourceRevision, syncedAt, drained, copy } =
    keyspace.table(MirrorTable).state;
  if (role === 'primary') return undefined;
  if (role === 'edge') return 'an edge has only a part of the keys';
  if (copy !== undefined && how.kind !== 'incomplete') return 'its copy of the keys is incomplete';
  if (how.kind === 'drained' && (drained === 0 || drained !== how.turn)) {
    return 'it has not copied all writes of its source';
  }
  if (role === 'demoted') {
    become(keyspace, { role: 'primary' });
    return undefined;
  }
  become(keyspace, {
    role: 'primary',
    source,
    sourceLineage,
    sourceRevision,
    syncedAt,
    cursor: copy === undefined ? cursor : revision(0),
    isForced: how.kind !== 'drained',
  });
  return undefined;
}

/** Of the former role it keeps only what `state` repeats. */
export function become(keyspace: Keyspace, state: Partial<MirrorState>): void {
  const { logTime: changedAt, revision: changedRevision } = keyspace;
  const mirror = keyspace.table(MirrorTable);
  endTurn(keyspace);
  const { role, lineage, turn } = mirror.state;
  const isPromotion = role === 'standby' && state.role === 'primary';
  if (isPromotion && keyspace.featureLevel >= REGION_CHECKS_LEVEL)
    keyspace.table(IndexTable).inheritBuilds();
  mirror.update({ ...NO_MIRROR, lineage, turn, changedAt, changedRevision, ...state });
}

function endTurn(keyspace: Keyspace): void {
  const mirror = keyspace.table(MirrorTable);
  discardIncomplete(keyspace);
  mirror.update({ turn: mirror.state.turn + 1, step: 0 });
}

function writeAction(writer: ByteWriter, action: MirrorAction): void {
  writer.u8(ACTIONS.indexOf(action.kind));
  if (action.kind === 'follow') {
    writer.u8(Number(action.role === 'edge'));
    writer.bytes8(encodeUtf8(action.source)).u64(action.sourceLineage);
    writer.bytes8(encodeUtf8(action.namespace)).bytes16(action.prefix);
    writer.u64(action.base).u8(Number(action.discards));
  }
  if (action.kind === 'claim') writer.bytes8(encodeUtf8(action.holder));
  if (action.kind === 'demote') writer.u64(action.copied);
  if (action.kind === 'advance') writer.u64(action.base);
  if (action.kind !== 'promote') return;
  writer.u8(PROMOTIONS.indexOf(action.how.kind));
  if (action.how.kind === 'drained') writer.u64(action.how.turn);
}

function readAction(reader: ByteReader): MirrorAction {
  const kind = ACTIONS[reader.u8()];
  switch (kind) {
    case 'follow':
      return {
        kind,
        role: reader.flag() ? 'edge' : 'standby',
        source: decodeUtf8(reader.bytes8()),
        sourceLineage: reader.u64(),
        namespace: decodeUtf8(reader.bytes8()),
        prefix: reader.bytes16(),
        base: revision(reader.u64()),
        discards: reader.flag(),
      };
    case 'claim':
      return { kind, holder: decodeUtf8(reader.bytes8()) };
    case 'promote': {
      const how = PROMOTIONS[reader.u8()];
      if (how === undefined) throw new DecodeError('unknown kind of promotion');
      return { kind, how: how === 'drained' ? { kind: how, turn: reader.u64() } : { kind: how } };
    }
    case 'demote':
      return { kind, copied: revision(reader.u64()) };
    case 'restore':
      return { kind };
    case 'advance':
      return { kind, base: revision(reader.u64()) };
    default:
      throw new DecodeError('unknown action of a mirror');
  }
}
