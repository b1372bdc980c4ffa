/**
 * Adds or removes the command's namespace as active-active, or takes a step of its exchange with the peer.
 *
 *   u8 action
 *     add     u64 epoch · u8+peer · u8 wins ties · u64 limit of the backlog · u8 was empty · [u64 at revision]
 *     remove
 *     merge   u64 step · u8+holder · u8 is first · u64 synced at · u32+part
 *     report  u64 step · u8+holder · u16+problem
 *     offer
 *
 * Invariant: a step is refused unless it names the present one. A gateway reads that number before it asks the
 * peer, so parts are applied once, and in the order in which the peer has read them.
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
import { onKeyBytesMax } from '../../../../../state-machine/src/commands/wire-fields.ts';
import type { WriteType } from '../../../../../state-machine/src/commands/write-type.ts';
import type { Write } from '../../../../../state-machine/src/commands/write.ts';
import { REGION_CHECKS_LEVEL } from '../../../../../state-machine/src/feature-level.ts';
import { utf8Length } from '../../../../../state-machine/src/fixed-fields.ts';
import { IndexTable } from '../../../../../state-machine/src/indexes/index-table.ts';
import type { Keyspace } from '../../../../../state-machine/src/keyspace.ts';
import { discardUpload } from '../mirror/apply-changes.ts';
import { MirrorTable } from '../mirror/mirror-table.ts';
import { RejectCode, rejected } from '../../../../../state-machine/src/outcome.ts';
import { ACTIVE_LEVEL, type ActiveState, ActiveTable } from './active-table.ts';
import { merge, slotOf } from './merge.ts';

export type ActiveAction =
  | Add
  | { readonly kind: 'remove' }
  /** The writes so far are about to be sent to the peer. */
  | { readonly kind: 'offer' }
  | (Step & {
      readonly kind: 'merge';
      /** Of its page: the chunks of an earlier page are dropped. */
      readonly isFirst: boolean;
      /** 0: the peer has more. */
      readonly syncedAt: number;
      readonly part: Uint8Array;
    })
  | (Step & { readonly kind: 'report'; readonly problem: string });

type Step = Pick<ActiveState, 'step' | 'holder'>;

interface Add extends Pick<ActiveState, 'epoch' | 'peer' | 'winsTies' | 'backlogMax'> {
  readonly kind: 'add';
  /** A revision at which the namespace had no keys. Undefined: it has some, which the peer gets. */
  readonly emptyAt: Revision | undefined;
}

export interface ActiveActiveCommand extends Write {
  readonly kind: 'active-active';
  readonly action: ActiveAction;
}

const ACTIONS = ['add', 'remove', 'merge', 'report', 'offer'] as const;
const NAMESPACES_MAX = 32;
const PROBLEM_BYTES_MAX = 4_096;
const FIELDS_MAX = new Uint8Array(320);
const NOTHING = new Uint8Array(0);

export const activeActive: WriteType<ActiveActiveCommand> = {
  number: 27,
  level: ({ action }) => (action.kind === 'offer' ? REGION_CHECKS_LEVEL : ACTIVE_LEVEL),
  bytesMax: ({ action }) =>
    onKeyBytesMax(FIELDS_MAX, []) +
    (action.kind === 'merge' ? action.part.length : PROBLEM_BYTES_MAX),
  encode: (writer, { action }) => writeAction(writer, action),
  decode: (reader, origin) => ({
    kind: 'active-active',
    ...origin,
    idempotencyKey: undefined,
    digest: 0,
    action: readAction(reader),
  }),
  invalidReason({ action }) {
    if (action.kind === 'add') return action.epoch === 0 ? 'an epoch is not 0' : undefined;
    const isLong = action.kind === 'report' && utf8Length(action.problem) > PROBLEM_BYTES_MAX;
    return isLong ? `a problem has at most ${PROBLEM_BYTES_MAX} bytes` : undefined;
  },
  apply(keyspace, { namespace, action }) {
    const active = keyspace.table(ActiveTable);
    const state = active.find(namespace);
    if ('step' in action && (state?.phase !== 'running' || state.step !== action.step)) {
      return rejected(RejectCode.conditionFailed, keyspace.revision, 'another step came first');
    }
    const refusal =
      action.kind === 'add'
        ? add(keyspace, namespace, action)
        : state && carryOut(keyspace, state, action);
    if (refusal !== undefined) return rejected(RejectCode.activeActive, keyspace.revision, refusal);
    return { kind: 'mirrored', turn: active.find(namespace)?.step ?? 0 };
  },
};

/** Returns why not. */
function carryOut(
  keyspace: Keyspace,
  state: ActiveState,
  action: Exclude<ActiveAction, Add>,
): string | undefined {
  const active = keyspace.table(ActiveTable);
  const { namespace, step } = state;
  if (action.kind === 'offer') {
    active.update(namespace, { offered: state.clock });
    return undefined;
  }
  if (action.kind !== 'merge' || action.isFirst) discardUpload(keyspace, slotOf(keyspace, state));
  if (action.kind === 'remove') {
    active.stop(state, 'removed');
    return undefined;
  }
  const refusal = action.kind === 'merge' ? merge(keyspace, state, action.part) : undefined;
  if (refusal !== undefined) return refusal;
  const progress =
    action.kind === 'merge'
      ? {
          problem: '',
          isBehind: action.syncedAt === 0,
          syncedAt: action.syncedAt || state.syncedAt,
        }
      : { problem: action.problem };
  active.update(namespace, { ...progress, step: step + 1, holder: action.holder });
  return undefined;
}

function add(keyspace: Keyspace, namespace: string, action: Add): string | undefined {
  const { leases } = keyspace;
  const active = keyspace.table(ActiveTable);
  const indexes = keyspace.table(IndexTable);
  const mirror = keyspace.table(MirrorTable);
  const { epoch, peer, winsTies, backlogMax, emptyAt } = action;
  const before = active.find(namespace);
  if (before?.phase === 'removed') return 'its former backlog is still being freed: try again';
  if (before !== undefined) return 'it was added before';
  if (active.all.length >= NAMESPACES_MAX) {
    return `at most ${NAMESPACES_MAX} namespaces are active-active`;
  }
  if (leases.hasAnyIn(namespace)) return 'it has leases or locks: revoke them, or let them expire';
  const unique = indexes.all.find(
    ({ namespace: of, name }) => of === namespace && indexes.find(of, name)?.spec.isUnique,
  );
  if (unique !== undefined) return `it has the unique index ${unique.name}: remove that first`;
  if (emptyAt !== undefined && keyspace.mayHaveChanged(namespace, emptyAt)) {
    return 'it was written meanwhile: try again';
  }
  active.set({
    namespace,
    phase: 'running',
    epoch,
    peer,
    peerEpoch: 0,
    winsTies,
    backlogMax,
    isSeed: emptyAt === undefined,
    since: keyspace.revision,
    lineage: mirror.state.lineage,
    clock: 0,
    acknowledged: 0,
    freed: 0,
    backlog: 0,
    cursor: { stamp: 0, key: NOTHING },
    // Why the epoch: no late step of an earlier one fits.
    step: epoch % 2 ** 52,
    holder: '',
    syncedAt: 0,
    problem: '',
    isBehind: false,
    conflicts: 0,
    upload: undefined,
    offered: keyspace.featureLevel >= REGION_CHECKS_LEVEL ? 0 : undefined,
  });
  return undefined;
}

function writeAction(writer: ByteWriter, action: ActiveAction): void {
  writer.u8(ACTIONS.indexOf(action.kind));
  if ('step' in action) writer.u64(action.step).bytes8(encodeUtf8(action.holder));
  switch (action.kind) {
    case 'add':
      writer.u64(action.epoch).bytes8(encodeUtf8(action.peer)).u8(Number(action.winsTies));
      writer.u64(action.backlogMax).u8(Number(action.emptyAt !== undefined));
      return void (action.emptyAt !== undefined && writer.u64(action.emptyAt));
    case 'offer':
    case 'remove':
      return;
    case 'merge':
      return void writer.u8(Number(action.isFirst)).u64(action.syncedAt).bytes32(action.part);
    case 'report':
      return void writer.bytes16(encodeUtf8(action.problem));
    default:
      assertNever(action);
  }
}

function readAction(reader: ByteReader): ActiveAction {
  const kind = ACTIONS[reader.u8()];
  const step = (): Step => ({ step: reader.u64(), holder: decodeUtf8(reader.bytes8()) });
  switch (kind) {
    case 'add':
      return {
        kind,
        epoch: reader.u64(),
        peer: decodeUtf8(reader.bytes8()),
        winsTies: reader.flag(),
        backlogMax: reader.u64(),
        emptyAt: reader.flag() ? revision(reader.u64()) : undefined,
      };
    case 'offer':
    case 'remove':
      return { kind };
    case 'merge':
      return {
        kind,
        ...step(),
        isFirst: reader.flag(),
        syncedAt: reader.u64(),
        part: reader.bytes32(),
      };
    case 'report':
      return { kind, ...step(), problem: decodeUtf8(reader.bytes16()) };
    default:
      throw new DecodeError('unknown action of an active-active namespace');
  }
}
