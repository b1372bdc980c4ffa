/**
 * In an active-active namespace, the stores of two regions both accept writes, and exchange them.
 * Each is the other's peer. This command turns that on (`add`) or off (`remove`), or takes part in
 * the exchange: `merge` applies writes of the peer, `report` records a problem, and `offer`
 * prepares to send local writes. `active-state.ts` explains the fields.
 *
 * In the encoding below, `·` means "followed by", and `u8+x` is a u8 length followed by the bytes
 * of x. `emptyAt` is present only if the flag before it is 1.
 *
 *   u8 action, then the fields of that action:
 *     add     u64 epoch · u8+peer · u8 winsTies · u64 backlogMax · u8 flag · [u64 emptyAt]
 *     remove  no fields
 *     merge   u64 step · u8+holder · u8 isFirst · u64 syncedAt · u32+part
 *     report  u64 step · u8+holder · u16+problem
 *     offer   no fields
 */
import {
  assertNever,
  type ByteReader,
  type ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  revision,
  type Revision,
} from '@kvstore/std';
import { keyWriteBytesMax } from '../commands/wire-fields.ts';
import type { WriteType } from '../commands/write-type.ts';
import type { Write } from '../commands/write.ts';
import { REGION_CHECKS_LEVEL } from '../feature-level.ts';
import { utf8Length } from '../records/fixed-fields.ts';
import { ACTIVE_LEVEL, type ActiveState } from './active-state.ts';

export type ActiveAction =
  | AddActiveAction
  | { readonly kind: 'remove' }
  /**
   * Applied before writes are sent to the peer, to record the timestamp of the latest write. If the
   * peer ever acknowledges a higher timestamp, this store must have lost writes.
   */
  | { readonly kind: 'offer' }
  | (Step & {
      readonly kind: 'merge';
      /**
       * The peer's writes arrive in pages, which are merged one `part` at a time. This flag says
       * whether `part` starts a new page. If so, any chunks of an unfinished large value from an
       * earlier page are dropped.
       */
      readonly isFirst: boolean;
      /**
       * The time in Unix ms at which the peer had nothing newer to send (`ActiveState.syncedAt`). 0
       * if the peer has more writes to send.
       */
      readonly syncedAt: number;
      readonly part: Uint8Array;
    })
  | (Step & { readonly kind: 'report'; readonly problem: string });

/**
 * The common fields of `merge` and `report`. `step` is a sequence number: the command is refused
 * unless it equals the namespace's current `step`. `holder` is the gateway that sends the command.
 */
type Step = Pick<ActiveState, 'step' | 'holder'>;

/**
 * Turns replication on. `epoch` is a random number that is new each time, and is unrelated to the
 * archive's epoch. If `winsTies` is set, the local write wins a conflict between writes with equal
 * timestamps.
 */
export interface AddActiveAction extends Pick<
  ActiveState,
  'epoch' | 'peer' | 'winsTies' | 'backlogMax'
> {
  readonly kind: 'add';
  /**
   * A revision at which the namespace had no keys. Undefined if it has keys, which are then copied
   * to the peer.
   */
  readonly emptyAt: Revision | undefined;
}

export interface ActiveActiveCommand extends Write {
  readonly kind: 'active-active';
  readonly action: ActiveAction;
}

const ACTIONS = ['add', 'remove', 'merge', 'report', 'offer'] as const;
const PROBLEM_BYTES_MAX = 4_096;
/** An upper bound on the encoded size of an action, without its `part` or `problem`. */
const SMALL_FIELDS_BYTES_MAX = 320;
const NO_KEY = new Uint8Array(0);

export const activeActive: WriteType<ActiveActiveCommand> = {
  number: 27,
  requiredLevel: ({ action }) => (action.kind === 'offer' ? REGION_CHECKS_LEVEL : ACTIVE_LEVEL),
  bytesMax: ({ action }) =>
    keyWriteBytesMax(NO_KEY, []) +
    SMALL_FIELDS_BYTES_MAX +
    (action.kind === 'merge' ? action.part.length : PROBLEM_BYTES_MAX),
  encode: (writer, { action }) => writeAction(writer, action),
  decode: (reader, origin) => ({
    kind: 'active-active',
    ...origin,
    idempotencyKey: undefined,
    digest: 0,
    action: readAction(reader),
  }),
  // Returns the violated rule, or undefined if the command is valid.
  invalidReason({ action }) {
    if (action.kind === 'add') return action.epoch === 0 ? 'an epoch is not 0' : undefined;
    const isLong = action.kind === 'report' && utf8Length(action.problem) > PROBLEM_BYTES_MAX;
    return isLong ? `a problem has at most ${PROBLEM_BYTES_MAX} bytes` : undefined;
  },
  apply: (keyspace, command) => keyspace.features.apply(command),
};

function writeAction(writer: ByteWriter, action: ActiveAction): void {
  writer.u8(ACTIONS.indexOf(action.kind));
  if ('step' in action) writer.u64(action.step).bytes8(encodeUtf8(action.holder));
  switch (action.kind) {
    case 'add':
      writer.u64(action.epoch).bytes8(encodeUtf8(action.peer)).u8(Number(action.winsTies));
      writer.u64(action.backlogMax).u8(Number(action.emptyAt !== undefined));
      if (action.emptyAt !== undefined) writer.u64(action.emptyAt);
      return;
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
  const readStep = (): Step => ({ step: reader.u64(), holder: decodeUtf8(reader.bytes8()) });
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
        ...readStep(),
        isFirst: reader.flag(),
        syncedAt: reader.u64(),
        part: reader.bytes32(),
      };
    case 'report':
      return { kind, ...readStep(), problem: decodeUtf8(reader.bytes16()) };
    default:
      throw new DecodeError('unknown action of an active-active namespace');
  }
}
