/**
 * Compares a sample of the keys in a scratch store (a backup restored to a temporary folder) with
 * another source, such as the running cluster. This shows that the backup can be restored and
 * matches the cluster. Keys that exist only in the other source are not detected.
 *
 * The keys outside the sample are read from the scratch store too, which checks the backup's files.
 */
import { createHash } from 'node:crypto';
import type { Random, Revision } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { type RestorableValue, type KeySelection, type LiveKey, LiveKeys } from './live-keys.ts';
import type { ScratchStore } from './scratch-store.ts';

export interface ComparisonOptions {
  readonly revision: Revision;
  /** Restricts which keys are read from the scratch store. */
  readonly selection?: KeySelection;
  /** Fraction of the keys that is compared, from 0 to 1. */
  readonly rate: number;
  readonly random: Random;
  /**
   * Reads a key from the other source at the same revision, or returns undefined if the key is
   * missing. Rejects with `BackupError` OUT_OF_RANGE if the source no longer has the revision.
   */
  readonly read: (key: LiveKey) => Promise<RestorableValue | undefined>;
  /** Ends the comparison with the signal's reason. */
  readonly signal?: AbortSignal;
}

export interface Difference {
  readonly namespace: string;
  readonly key: Uint8Array;
  /** The part that differs. `key` means that the key is missing from the other source. */
  readonly in: 'key' | (typeof ATTRIBUTES)[number] | 'value';
}

export interface Comparison {
  /** The total number of keys. Every key was read, so any damaged data was detected. */
  readonly keys: number;
  readonly compared: number;
  readonly differing: number;
  /** The first 100 differences. */
  readonly differences: readonly Difference[];
  /**
   * True if some or all of the comparison was skipped, so that only the backup's own files were
   * fully checked. That happens if the other source no longer has the revision, or if `rate` is 0.
   */
  readonly isFilesOnly?: boolean;
}

const ATTRIBUTES = [
  'bytes',
  'contentType',
  'contentEncoding',
  'tags',
  'expiresAt',
  'checksum',
] as const;
const DIFFERENCES_MAX = 100;
const RANDOM_RANGE = 2 ** 32;

export async function compareWith(
  scratch: ScratchStore,
  { revision, selection, rate, random, read, signal }: ComparisonOptions,
): Promise<Comparison> {
  const differences: Difference[] = [];
  let [keys, compared, differing] = [0, 0, 0];
  let isFilesOnly = rate === 0;
  for await (const live of new LiveKeys(scratch, revision, selection)) {
    signal?.throwIfAborted();
    keys += 1;
    // Always sample the first key. Otherwise a store with few keys might pass without any
    // comparison.
    const isSampled = random.below(RANDOM_RANGE) < rate * RANDOM_RANGE || keys === 1;
    // Keep iterating even when nothing is compared any more, because reading every key checks the
    // backup's files.
    if (!isSampled || isFilesOnly) continue;
    let differingPart: Difference['in'] | undefined;
    try {
      differingPart = await differenceOf(live, await read(live));
    } catch (error) {
      if (!(error instanceof BackupError && error.code === 'OUT_OF_RANGE')) throw error;
      isFilesOnly = true;
      continue;
    }
    compared += 1;
    if (differingPart === undefined) continue;
    differing += 1;
    const { namespace, key } = live;
    if (differences.length < DIFFERENCES_MAX)
      differences.push({ namespace, key, in: differingPart });
  }
  return { keys, compared, differing, differences, isFilesOnly };
}

/** Returns undefined if the two values are equal. */
export async function differenceOf(
  ours: RestorableValue,
  other: RestorableValue | undefined,
): Promise<Difference['in'] | undefined> {
  if (other === undefined) return 'key';
  const attribute = ATTRIBUTES.find((name) => serialize(ours[name]) !== serialize(other[name]));
  if (attribute !== undefined) return attribute;
  return (await areEqualValues(ours.value, other.value)) ? undefined : 'value';
}

export async function areEqualValues(
  ours: RestorableValue['value'],
  other: RestorableValue['value'],
): Promise<boolean> {
  if (ours instanceof Uint8Array && other instanceof Uint8Array) {
    return Buffer.compare(ours, other) === 0;
  }
  return (await hashOf(ours)) === (await hashOf(other));
}

function serialize(attribute: RestorableValue[(typeof ATTRIBUTES)[number]]): string {
  return JSON.stringify(attribute) ?? '';
}

/** Hashes the whole value, because the two sources may chunk it differently. */
async function hashOf(value: RestorableValue['value']): Promise<string> {
  const hash = createHash('sha256');
  if (value instanceof Uint8Array) hash.update(value);
  else for await (const chunk of value) hash.update(chunk);
  return hash.digest('hex');
}
