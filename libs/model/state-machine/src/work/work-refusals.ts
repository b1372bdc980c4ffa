/**
 * Enforces the work limit on changes that must be atomic. A command that changes several keys is
 * refused if its own writes exceed the limit. Any command is refused if it attaches so much to a
 * lease that deleting the lease's keys, on expiry or revocation, would exceed the limit.
 *
 * The check runs while the command is applied, so it sees exactly the indexes that the write would
 * update.
 */
import type { KeyWrite } from '../keys/key-change.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import { RejectCode, type Rejected, rejected } from '../outcomes/outcome.ts';
import { changeWork, copyWork, leasedKeyRemovalWork } from './change-work.ts';

/**
 * Returns the refusal, or undefined if the command may be applied. `otherWork` is the work of the
 * command's changes that are not among `writes`.
 */
export function refusedByWork(
  keyspace: Keyspace,
  writes: readonly KeyWrite[],
  otherWork = 0,
): Rejected | undefined {
  if (!keyspace.work.isEnforced) return undefined;
  // The limit is for keys that change together. A command that changes only one key is exempt, but
  // its lease is still checked.
  const isOneKey = writes.length === 1 && otherWork === 0;
  if (!isOneKey && exceedsLimit(keyspace, writes, otherWork)) return tooMuchWork(keyspace);
  if (!overloadsLease(keyspace, writes)) return undefined;
  const detail = `deleting the keys of this lease together, with their index rows, would exceed ${workLimitText(keyspace)}`;
  return rejected(RejectCode.leaseWorkLimit, keyspace.revision, detail);
}

export function tooMuchWork(keyspace: Keyspace): Rejected {
  const detail = `changing these keys together, with their index rows, would exceed ${workLimitText(keyspace)}`;
  return rejected(RejectCode.workLimit, keyspace.revision, detail);
}

export function workLimitText({ work }: Keyspace): string {
  return `the work limit of ${work.limit.bytes} bytes`;
}

/**
 * Whether the writes exceed the work limit. Stops at the first write that exceeds the limit,
 * because estimating a write's work computes the key's index terms, which then stay in memory.
 */
function exceedsLimit(keyspace: Keyspace, writes: readonly KeyWrite[], otherWork: number): boolean {
  let remainingWork = keyspace.work.limit.bytes - otherWork;
  for (const { loadedKey, content, isRead, keepsValue } of writes) {
    if (isRead === true) continue;
    remainingWork -=
      keepsValue === true
        ? copyWork(keyspace, loadedKey)
        : changeWork(keyspace, loadedKey, content);
    if (remainingWork < 0) return true;
  }
  return false;
}

/**
 * A lease's keys are deleted atomically when it ends. Returns true if the writes would push that
 * deletion over the work limit.
 */
function overloadsLease(keyspace: Keyspace, writes: readonly KeyWrite[]): boolean {
  const { leases, work } = keyspace;
  // For each lease id, how much the writes add to the work of deleting that lease's keys.
  let growths: Map<number, number> | undefined;
  for (const { loadedKey, content, lease } of writes) {
    // With `ttlMs: 'keep'`, the key stays on its current lease.
    const leaseId = content?.ttlMs === 'keep' ? loadedKey.live?.lease : lease;
    if (leaseId === undefined) continue;
    const workBefore = leaseId === loadedKey.live?.lease ? leases.workOfKey(leaseId, loadedKey) : 0;
    growths ??= new Map();
    growths.set(
      leaseId,
      (growths.get(leaseId) ?? 0) + leasedKeyRemovalWork(keyspace, loadedKey, content) - workBefore,
    );
  }
  if (growths === undefined) return false;
  return [...growths].some(
    ([leaseId, growth]) => !leases.hasRoomFor(leaseId, growth, work.limit.bytes),
  );
}
