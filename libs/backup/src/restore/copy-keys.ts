/**
 * Copies the live keys of a scratch store (the temporary store that holds the backup) into a
 * cluster, in order.
 *
 * An interrupted copy resumes from its last recorded progress, so some keys may be written twice.
 * If the cluster refuses a key, the copy continues: the old keys are already removed, so stopping
 * would leave more keys missing. Only keys under a live lease were kept, and the copy does not
 * overwrite them.
 */
import type { LiveKey } from '../scratch/live-keys.ts';
import { inOrder } from './in-order.ts';
import { KeyRefusedError, type RestoreTarget } from './restore-target.ts';

export interface CopyProgress {
  /** Keys that were written and acknowledged. */
  readonly restored: number;
  /** Keys whose time to live has passed. They are left out. */
  readonly expired: number;
  readonly refused?: RefusedKeys | undefined;
}

/** The number of keys that the cluster has refused, and the first of them with its error. */
export interface RefusedKeys {
  readonly count: number;
  readonly first: { readonly namespace: string; readonly key: string };
  readonly message: string;
  readonly remedy: string;
}

export interface CopyOptions {
  readonly target: Pick<RestoreTarget, 'put'>;
  /** The progress of an earlier call with the same keys in the same order. */
  readonly earlierProgress: CopyProgress;
  /**
   * Ids (`namespacedKeyId`) of the keys that were skipped, because the cluster has a key of the
   * same name under a live lease. The copy adds to this set. When a copy resumes, the set must hold
   * the ids from the earlier call, because they count towards its progress.
   */
  readonly blockedByLease: Set<string>;
  readonly nowMs: () => number;
  /** Called after each key. The copy awaits the callback. */
  readonly onCopied: (copied: CopyProgress) => Promise<void> | void;
}

type Outcome = 'restored' | 'expired' | 'blocked-by-lease' | KeyRefusedError;

export async function copyKeys(
  keys: AsyncIterable<LiveKey>,
  { target, earlierProgress, blockedByLease, nowMs, onCopied }: CopyOptions,
): Promise<CopyProgress> {
  const copy = async (key: LiveKey): Promise<[LiveKey, Outcome]> => [
    key,
    hasExpired(key, nowMs()) ? 'expired' : await put(target, key),
  ];
  let copied = earlierProgress;
  const processedCount =
    earlierProgress.restored +
    earlierProgress.expired +
    (earlierProgress.refused?.count ?? 0) +
    blockedByLease.size;
  // `inOrder` copies many keys concurrently, but yields their outcomes in key order. So the number
  // of processed keys is also the position at which to resume.
  for await (const [key, outcome] of inOrder(skipFirst(keys, processedCount), copy)) {
    if (outcome === 'blocked-by-lease') blockedByLease.add(namespacedKeyId(key));
    else if (outcome === 'restored') copied = { ...copied, restored: copied.restored + 1 };
    else if (outcome === 'expired') copied = { ...copied, expired: copied.expired + 1 };
    else copied = { ...copied, refused: withRefusal(copied.refused, key, outcome) };
    await onCopied(copied);
  }
  return copied;
}

async function put(target: CopyOptions['target'], key: LiveKey): Promise<Outcome> {
  try {
    return (await target.put(key)) ? 'restored' : 'blocked-by-lease';
  } catch (error) {
    if (error instanceof KeyRefusedError) return error;
    throw error;
  }
}

function withRefusal(
  before: RefusedKeys | undefined,
  { namespace, key }: LiveKey,
  { message, remedy }: KeyRefusedError,
): RefusedKeys {
  if (before !== undefined) return { ...before, count: before.count + 1 };
  return { count: 1, first: { namespace, key: Buffer.from(key).toString() }, message, remedy };
}

export function namespacedKeyId({ namespace, key }: Pick<LiveKey, 'namespace' | 'key'>): string {
  return `${namespace}/${Buffer.from(key).toString('latin1')}`;
}

export function hasExpired({ expiresAt }: Pick<LiveKey, 'expiresAt'>, nowMs: number): boolean {
  return expiresAt !== undefined && expiresAt <= nowMs;
}

async function* skipFirst(
  keys: AsyncIterable<LiveKey>,
  skipCount: number,
): AsyncGenerator<LiveKey, void, undefined> {
  let left = skipCount;
  for await (const key of keys) {
    if (left > 0) left -= 1;
    else yield key;
  }
}
