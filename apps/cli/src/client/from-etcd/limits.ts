/** Finds keys and leases in etcd that the store's etcd port would reject. */
import { Limits } from '@kvstore/contract';
import { CommandError } from '../../command-error.ts';
import { ExitCode } from '../exit-codes.ts';
import { type Entry, MARKER_KEY, quoteKey } from './keys.ts';
import type { Report } from './report.ts';
import { inGroups, type Snapshot } from './snapshot.ts';

/** The maximum size of the marker: an extra key that the import writes to flag itself as unfinished. */
const MARKER_BYTES_MAX = 64;
/** The request size limit, minus room for the marker key, which every write of the import includes. */
const ENTRY_BYTES_MAX = 1.5 * 1024 * 1024 - MARKER_BYTES_MAX;
const LEASE_KEYS_MAX = 100_000;

/**
 * Reports each key and lease that exceeds a limit, then throws `CommandError` if there were any.
 * Returns the size of the copy, including its marker.
 */
export async function checkLimits(
  source: Snapshot,
  report: Report,
): Promise<{ keys: number; bytes: number }> {
  const size = { keys: 1, bytes: MARKER_BYTES_MAX };
  const keysByLease = new Map<bigint, number>();
  let problems = 0;
  const reportIfProblem = (problem: string | undefined): void => {
    if (problem === undefined) return;
    report.printNotice(problem);
    problems++;
  };
  report.beginPhase('keys checked');
  for await (const group of inGroups(source.list())) {
    for await (const entry of source.read(group)) {
      reportIfProblem(limitProblem(entry));
      if (entry.lease !== 0n) keysByLease.set(entry.lease, (keysByLease.get(entry.lease) ?? 0) + 1);
      size.keys++;
      size.bytes += entry.key.length + entry.value.length;
      report.advance();
    }
  }
  for (const [lease, keys] of keysByLease) {
    if (keys > LEASE_KEYS_MAX)
      reportIfProblem(
        `the lease ${lease.toString(16)} has ${keys} keys, and the limit is ${LEASE_KEYS_MAX}`,
      );
  }
  if (problems > 0)
    throw limitExceededError(
      `nothing was written, because keys or leases are beyond the limits (${problems})`,
    );
  return size;
}

export function limitProblem({ key, value }: Entry): string | undefined {
  if (key === MARKER_KEY) return `the key ${quoteKey(key)} is reserved for the import`;
  if (key.length > Limits.keyBytesMax) {
    return `the key ${quoteKey(key)} has ${key.length} bytes, and the limit is ${Limits.keyBytesMax}`;
  }
  const bytes = key.length + value.length;
  if (bytes <= ENTRY_BYTES_MAX) return undefined;
  return `the key ${quoteKey(key)} has ${bytes} bytes with its value, and the limit is ${ENTRY_BYTES_MAX}`;
}

export function limitExceededError(problem: string): CommandError {
  return new CommandError(
    `${problem}. Change that in etcd, then run the import again`,
    ExitCode.usage,
  );
}
