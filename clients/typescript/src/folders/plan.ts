/**
 * The difference between a folder of the store and a wanted state. Both are walked in the order of
 * their keys, so only the difference is held in memory, and that must fit one transaction.
 */
import type { KvClient } from '../kv-client.ts';
import { invalid } from '../model/checks.ts';
import type { Entry } from '../model/entry.ts';
import { KvError } from '../model/errors.ts';
import { sortable } from '../model/range.ts';
import { decideKey, queueOf } from '../states/index.ts';
import { type Content, hasValue } from './content.ts';
import { openListing, type PlannedKeys } from './listing.ts';
import { StoreClock } from './store-clock.ts';
import { CHANGE_BYTES_MAX, changeBytes } from './transaction-size.ts';

/** The limits of a transaction that is sent as JSON. */
const CHANGES_MAX = 4_096;
const WRITTEN_BYTES_MAX = 3 * 1024 * 1024;
const LEASED_KEYS_NAMED_MAX = 3;

export interface WantedKey {
  /** The whole key, which begins with the prefix of the folder. */
  readonly key: string;
  readonly content: Content;
}

export interface FolderChange {
  readonly key: string;
  /** Undefined if the key is created. A large value is left out: see `loadContent`. */
  readonly before: Entry | undefined;
  /** What the key will hold, with its tags and expiry. Undefined if the key is deleted. */
  readonly after: Content | undefined;
}

export interface FolderPlan {
  readonly keys: PlannedKeys;
  /** The revision at which the folder was read, and the number of its keys then. */
  readonly revision: number;
  readonly count: number;
  /** In the order of the keys. */
  readonly changes: readonly FolderChange[];
  /** The number of keys that are left alone, because they have a lease in either state. */
  readonly leasedCount: number;
  /** The first few of those. */
  readonly leasedKeys: readonly string[];
  /** The number of keys that the wanted state lacks, and that stay for lack of `prunes`. */
  readonly extraCount: number;
  /** What the changes do that is rarely meant. The user must allow each before they are committed. */
  readonly risks: readonly Risk[];
}

export interface Risk {
  /** `jobs`: it changes the jobs of a queue. `empty`: it goes back to a state without keys. */
  readonly kind: 'jobs' | 'empty';
  /** A sentence without its capital and period. */
  readonly message: string;
}

export interface PlanOptions {
  /** Whether to delete the keys that the wanted state lacks. */
  readonly prunes: boolean;
  /** May give a wanted value another form, or refuse it, once the stored entry is known. */
  readonly adapt?: (wanted: Content, stored: Entry) => Content;
  /** Gets each stored key that the wanted state lacks, in order, and may throw. */
  readonly onExtra?: (key: string) => void;
}

/** An asynchronous `wanted` must be in the order of a listing. Throws `KvError`. */
export async function planFolder(
  kv: KvClient,
  keys: PlannedKeys,
  wanted: readonly WantedKey[] | AsyncGenerator<WantedKey, void>,
  { prunes, adapt, onExtra }: PlanOptions,
): Promise<FolderPlan> {
  const { revision, entries } = await openListing(kv, keys);
  const changes: FolderChange[] = [];
  const counts = { count: 0, leasedCount: 0, extraCount: 0 };
  const leasedKeys: string[] = [];
  const queues = new Set<string>();
  const clock = new StoreClock(kv);
  const size = { writtenBytes: 0, countedBytes: 0 };
  for await (const [key, before, given] of joined(entries, inKeyOrder(wanted))) {
    if (before !== undefined) counts.count += 1;
    if (given === undefined) onExtra?.(key);
    const isAdapted = before && given && given.lease === undefined && adapt;
    const content = isAdapted ? adapt(given, before) : given;
    const values = [content?.bytes, before?.hasValue ? before.bytes() : undefined];
    const queue = queueOf(
      key,
      values.filter((value) => value !== undefined),
    );
    const decision = decideKey(content, before, {
      // Only an expiry is worth a request for the time.
      nowMs: content?.expiresAt ? await clock.nowMs() : 0,
      isSameValue: before && content ? await hasValue(before, content.bytes) : false,
      prunes,
      isJob: queue !== undefined,
    });
    if (decision.action === 'keep') {
      if (decision.reason === 'extra') counts.extraCount += 1;
      if (decision.reason === 'leased' && ++counts.leasedCount <= LEASED_KEYS_NAMED_MAX)
        leasedKeys.push(key);
      continue;
    }
    const after =
      content && decision.action === 'put'
        ? { ...content, tags: decision.tags, expiresAt: decision.expiresAt }
        : undefined;
    changes.push({ key, before, after });
    if (queue !== undefined) queues.add(queue);
    size.writtenBytes += after?.bytes.length ?? 0;
    size.countedBytes += changeBytes(key, after);
    checkLastChange(changes, size);
  }
  return { keys, revision, changes, leasedKeys, ...counts, risks: Array.from(queues, jobsRisk) };
}

function jobsRisk(queue: string): Risk {
  const message = `this changes the jobs of the queue ${JSON.stringify(queue)}, so completed jobs may run again, and waiting ones may be lost`;
  return { kind: 'jobs', message };
}

function checkLastChange(
  changes: readonly FolderChange[],
  { writtenBytes, countedBytes }: Record<'writtenBytes' | 'countedBytes', number>,
): void {
  const { key } = changes.at(-1) as FolderChange;
  // A listing replaces invalid bytes by this character, so a write would go to another key.
  if (key.includes('\uFFFD'))
    throw invalid(`the key ${JSON.stringify(key)} may not be UTF-8: choose a prefix without it`);
  if (changes.length > CHANGES_MAX)
    throw tooLargeError(
      `it has more than ${CHANGES_MAX} keys`,
      'Take one subfolder at a time, or load a large file with kvstore import first',
    );
  if (countedBytes > CHANGE_BYTES_MAX)
    throw tooLargeError('its keys, content types and tags take more than 348 KiB');
  if (writtenBytes <= WRITTEN_BYTES_MAX) return;
  const sizeOf = ({ after }: FolderChange) => after?.bytes.length ?? 0;
  const largest = changes.reduce((a, b) => (sizeOf(b) > sizeOf(a) ? b : a));
  throw tooLargeError(
    `it has more than 3 MiB of values, of which ${JSON.stringify(largest.key)} has ${sizeOf(largest)} bytes`,
    'Put the largest values by themselves first, or take one subfolder at a time',
  );
}

export function tooLargeError(cause: string, remedy = 'Take one subfolder at a time'): KvError {
  const message = `the difference is too large for one transaction, so nothing was changed: ${cause}. ${remedy}`;
  return new KvError('VALUE_TOO_LARGE', message);
}

function inKeyOrder(
  wanted: readonly WantedKey[] | AsyncGenerator<WantedKey, void>,
): Iterator<WantedKey, void> | AsyncIterator<WantedKey, void> {
  if (Symbol.asyncIterator in wanted) return wanted;
  return wanted
    .map((each) => ({ each, order: sortable(each.key) }))
    .toSorted((a, b) => (a.order < b.order ? -1 : 1))
    .map(({ each }) => each)
    .values();
}

type Pair = readonly [key: string, Entry | undefined, Content | undefined];

/** Yields each key of either side once. */
async function* joined(
  entries: AsyncIterable<Entry>,
  wanted: Iterator<WantedKey, void> | AsyncIterator<WantedKey, void>,
): AsyncGenerator<Pair, void> {
  let next = await wanted.next();
  for await (const entry of entries) {
    const order = sortable(entry.key);
    for (; !next.done && sortable(next.value.key) < order; next = await wanted.next())
      yield [next.value.key, undefined, next.value.content];
    if (next.done || next.value.key !== entry.key) yield [entry.key, entry, undefined];
    else {
      yield [entry.key, entry, next.value.content];
      next = await wanted.next();
    }
  }
  for (; !next.done; next = await wanted.next())
    yield [next.value.key, undefined, next.value.content];
}
