/** Writes a plan in one transaction, on the condition that its folder is as it was read. */
import type { Atomic } from '../keys/atomic.ts';
import type { KvClient } from '../kv-client.ts';
import { KvError } from '../model/errors.ts';
import type { KeyState } from '../states/index.ts';
import { type FolderPlan, tooLargeError } from './plan.ts';
import { StoreClock } from './store-clock.ts';

/** Returns the new revision. Throws `KvError`: `CONDITION_FAILED` if the folder has changed. */
export async function commitPlan(
  kv: KvClient,
  { keys, revision, count, changes }: FolderPlan,
  options?: Parameters<Atomic['commit']>[0],
): Promise<number> {
  const clock = new StoreClock(kv);
  const atomic = kv.atomic().checkRange(keys, { revision, count });
  for (const { key, before, after } of changes) {
    if (after === undefined) {
      atomic.delete(key);
      continue;
    }
    const { bytes, contentType, contentEncoding, tags = {} } = after;
    const ttl = await ttlOf(after, before, clock);
    atomic.set(key, bytes, {
      contentType,
      tags,
      ...(contentEncoding !== undefined && { contentEncoding }),
      ...(ttl !== undefined && { ttl }),
    });
  }
  const committed = await atomic.commit(options).catch((error: unknown) => {
    if (!KvError.is(error, 'VALUE_TOO_LARGE')) throw error;
    throw tooLargeError(error.message.replace(/[.]$/, ''));
  });
  if (committed.ok) return committed.revision;
  const message = `nothing was changed, because ${JSON.stringify(keys.prefix)} has changed since it was read at revision ${revision}: look at the new difference, and try again`;
  throw new KvError('CONDITION_FAILED', message);
}

/** A put takes whole seconds from now, so it hits an expiry exactly only by keeping the key's own. */
async function ttlOf(
  { expiresAt }: KeyState,
  before: KeyState | undefined,
  clock: StoreClock,
): Promise<number | 'keep' | undefined> {
  if (expiresAt === undefined) return undefined;
  if (expiresAt.getTime() === before?.expiresAt?.getTime()) return 'keep';
  return Math.max(1, Math.ceil((await clock.msUntil(expiresAt.getTime())) / 1_000));
}
