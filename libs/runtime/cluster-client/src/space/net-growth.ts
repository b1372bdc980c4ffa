/**
 * Decides whether a transaction removes as much as it stores. A full store admits such a one like a
 * delete, so that a job can move through its queue, and a session can end (ADR 53).
 *
 * The sizes of the present values are read first, because the command does not have them. A write in
 * between can make the answer wrong for that one transaction, which the reserve absorbs.
 */
import {
  type NestedOperation,
  type Operation,
  tagBytesOf,
  type WriteRequest,
} from '@kvstore/state-machine';

/** The bytes of a key and its value, as a quota counts them. 0 if it is missing or unreadable. */
export type StoredBytes = (key: Uint8Array) => Promise<number>;

type Step = Operation | NestedOperation;

/** The longest decimal text of a counter. */
const COUNTER_BYTES_MAX = 20;

export async function freesWhatItStores(
  request: WriteRequest,
  storedBytes: StoredBytes,
): Promise<boolean> {
  if (request.kind !== 'transaction' && request.kind !== 'nested-transaction') return false;
  const branches: readonly (readonly Step[])[] = [request.success, request.failure];
  for (const steps of branches) if (!(await shrinks(steps, storedBytes))) return false;
  return true;
}

/**
 * A branch without a delete must remove more than it stores. Otherwise a client that keeps
 * overwriting one key could fill the reserve with history.
 */
async function shrinks(steps: readonly Step[], storedBytes: StoredBytes): Promise<boolean> {
  const addedBytes = bytesStoredBy(steps);
  if (addedBytes === 0) return true;
  if (addedBytes === Infinity) return false;
  const written = new Map<string, { key: Uint8Array; isDeleted: boolean }>();
  for (const step of steps) {
    const isOneKeyDelete = step.kind === 'delete' && !('end' in step && step.end !== undefined);
    if (isOneKeyDelete || step.kind === 'put' || step.kind === 'add')
      written.set(step.key.join(), { key: step.key, isDeleted: isOneKeyDelete });
  }
  const replaced = await Promise.all(
    Array.from(written.values(), async ({ key, isDeleted }) => ({
      bytes: await storedBytes(key),
      isDeleted,
    })),
  );
  const freedBytes = replaced.reduce((sum, { bytes }) => sum + bytes, 0);
  const deletesKey = replaced.some(({ bytes, isDeleted }) => isDeleted && bytes > 0);
  return deletesKey ? freedBytes >= addedBytes : freedBytes > addedBytes;
}

/** An upper bound. Infinity if the command does not have the size of a value. */
function bytesStoredBy(steps: readonly Step[]): number {
  let bytes = 0;
  for (const step of steps) {
    if (step.kind === 'branch')
      bytes += Math.max(bytesStoredBy(step.success), bytesStoredBy(step.failure));
    if (step.kind === 'add') bytes += step.key.length + COUNTER_BYTES_MAX;
    if (step.kind !== 'put') continue;
    if (step.uploaded !== undefined || ('keepsValue' in step && step.keepsValue)) return Infinity;
    bytes += step.key.length + step.value.length + ('tags' in step ? tagBytesOf(step.tags) : 0);
  }
  return bytes;
}
