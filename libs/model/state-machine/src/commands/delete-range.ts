/**
 * Deletes the keys of a range. Each command takes one revision, and a large range needs several
 * commands. One command deletes 1,000 keys at most, and fewer if they are expensive to delete, so
 * that other entries need not wait long. Its outcome says where the next command continues. The
 * later commands set `notAfter`, which protects keys that were written after the first command.
 *
 * The encoded fields follow in this order. `u16+x` is `x` preceded by its length.
 *
 *   u16+from · u16+to (empty: the end of the namespace) · idempotency key · u64 not after (0: no limit)
 */
import { compareBytes, DecodeError, revision, type Revision } from '@kvstore/std';
import type { LoadedKey } from '../keys/key-change.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import { changeWork } from '../work/change-work.ts';
import { STEP_WORK_BUDGET } from '../work/work-meter.ts';
import type { Write } from './write.ts';
import {
  requestDigest,
  keyWriteBytesMax,
  readIdempotencyKey,
  writeIdempotencyKey,
} from './wire-fields.ts';
import type { WriteType } from './write-type.ts';

/** The number that identifies this command type in the log. */
const COMMAND_NUMBER = 6;
export const RANGE_KEYS_MAX = 1_000;
/**
 * The most keys that one command examines. Expired keys and those after `notAfter` count too, and
 * below `LIVE_SCANS_LEVEL` so do removed keys.
 */
const SCANNED_KEYS_MAX = 10_000;
/**
 * The longest `from` or `to`: one byte more than the longest key, so that a bound can lie just
 * after any key.
 */
const BOUND_BYTES_MAX = 1_025;
const NO_KEY = new Uint8Array(0);

export interface DeleteRangeCommand extends Write {
  readonly kind: 'delete-range';
  /** Inclusive lower bound. Empty means the start of the namespace. */
  readonly from: Uint8Array;
  /** Exclusive upper bound. Undefined means the end of the namespace. */
  readonly to: Uint8Array | undefined;
  /** Keys that changed after this revision stay. If undefined, all keys are deleted. */
  readonly notAfter: Revision | undefined;
}

export const deleteRange: WriteType<DeleteRangeCommand> = {
  number: COMMAND_NUMBER,
  requiredLevel: () => 2,
  bytesMax: ({ from, to = NO_KEY }) => keyWriteBytesMax(from, []) + to.length,
  encode(writer, { from, to, idempotencyKey, notAfter }) {
    writer.bytes16(from).bytes16(to ?? NO_KEY);
    writeIdempotencyKey(writer, idempotencyKey);
    writer.u64(notAfter ?? 0);
  },
  decode(reader, { principal, namespace }) {
    const from = reader.bytes16();
    const to = reader.bytes16();
    if (Math.max(from.length, to.length) > BOUND_BYTES_MAX) throw new DecodeError('range length');
    const idempotencyKey = readIdempotencyKey(reader);
    const digestStart = reader.offset;
    const notAfter = reader.u64();
    // The digest identifies the request when its idempotency key is used again. `requestDigest` expects
    // a single user key, so the two bounds, joined by a zero byte, stand in for one.
    const key = new Uint8Array(from.length + 1 + to.length);
    key.set(from);
    key.set(to, from.length + 1);
    return {
      kind: 'delete-range',
      namespace,
      principal,
      idempotencyKey,
      digest: requestDigest(reader, digestStart, COMMAND_NUMBER, {
        namespace,
        idempotencyKey,
        key,
      }),
      from,
      to: to.length === 0 ? undefined : to,
      notAfter: notAfter === 0 ? undefined : revision(notAfter),
    };
  },
  invalidReason: ({ from, to }) =>
    to !== undefined && compareBytes(from, to) >= 0 ? 'a range ends before it begins' : undefined,
  apply(keyspace, command) {
    const revisionBefore = keyspace.revision;
    const { keysToDelete, next } = planStep(keyspace, command);
    const { length: deleted } = keysToDelete;
    keyspace.inOneRevision(() => {
      // Remove each key from the list as it is deleted, to free memory early: a loaded key holds
      // its terms for the secondary indexes.
      for (let loaded = keysToDelete.shift(); loaded !== undefined; loaded = keysToDelete.shift())
        keyspace.delete(loaded);
    });
    const { revision: revisionAfter } = keyspace;
    return {
      kind: 'range-deleted',
      revision: revisionAfter,
      deleted,
      before: revisionBefore,
      next,
    };
  },
};

interface Step {
  readonly keysToDelete: LoadedKey[];
  /** The key at which the next command continues. Undefined if the range is finished. */
  readonly next: Uint8Array | undefined;
}

/**
 * Chooses the keys that this command deletes, and the key at which the next command continues.
 *
 * A command normally stops at `STEP_WORK_BUDGET`. But clients rely on a range of up to 1,000 keys
 * being deleted in one revision. So the first command notes the keys that fit that budget
 * (`smallStep`), and scans on, up to the larger work limit:
 *   - If the scan reaches the end of the range, the whole range is deleted.
 *   - If it hits a limit first, the range needs several commands anyway. Only `smallStep` is
 *     deleted, because there is no reason to delay other entries for longer.
 */
function planStep(keyspace: Keyspace, { namespace, from, to, notAfter }: DeleteRangeCommand): Step {
  const isFirstCommand = notAfter === undefined;
  const workMax = isFirstCommand ? keyspace.work.limit.bytes : STEP_WORK_BUDGET;
  const keysToDelete: LoadedKey[] = [];
  let smallStep: Step | undefined;
  let scanned = 0;
  let work = 0;
  for (const { key, modRevision, isLive, record } of keyspace.storedKeys(namespace, from, to)) {
    const exceedsKeyLimit = isLive && keysToDelete.length === RANGE_KEYS_MAX;
    if (scanned === SCANNED_KEYS_MAX || exceedsKeyLimit)
      return smallStep ?? { keysToDelete, next: key };
    scanned += 1;
    const isTooNew = notAfter !== undefined && modRevision > notAfter;
    if (!isLive || isTooNew) continue;
    const loaded = keyspace.loadFromRecord(namespace, key, record);
    // Older feature levels have no work limit. With `undefined` as the new content, `changeWork`
    // returns the work of deleting the key.
    if (keyspace.work.isEnforced) work += changeWork(keyspace, loaded, undefined);
    // The first key is always taken, so that every command makes progress.
    if (work > STEP_WORK_BUDGET && keysToDelete.length > 0) {
      smallStep ??= { keysToDelete: keysToDelete.slice(), next: key };
      if (work > workMax) return smallStep;
    }
    keysToDelete.push(loaded);
  }
  return { keysToDelete, next: undefined };
}
