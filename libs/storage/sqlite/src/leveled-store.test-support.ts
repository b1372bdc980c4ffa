/**
 * For tests of levels on real files: entries as the state machine writes them, with versions,
 * removals and a watermark that moves; what can be read after each of them; and checks of the files.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  filterPrefixLengthOf,
  type KeyValue,
  type LsmConfig,
  type LsmStore,
  VALUE_LEVEL,
} from '@kvstore/lsm';
import { KEY_RULES } from '@kvstore/state-machine';
import { assert, ByteWriter, SeededRandom } from '@kvstore/std';
import { filesMatching, ManualTimers, positionAt } from '@kvstore/testing';
import { openConnection } from './driver.ts';
import { DIRECTORY, openEngine, type OpenOptions } from './engine.test-support.ts';
import { MANIFEST_FILE } from './manifest-connection.ts';
import type { BuiltMerge } from './segment-merger.ts';
import { SegmentThread } from './segment-thread.ts';

/** From this entry on, the feature level allows levels. */
export const RAISED_AT = 121;
/** From this entry on, the feature level allows encryption. */
export const ENCRYPTED_AT = 201;
/** The number of revisions that stay readable. The watermark advances in steps. */
const KEPT = 40;
const WATERMARK_STEP = 20;
const USER_KEYS = 30;
const VERSION = '\x01';
const CHANGE = '\x02';
const REVISION_BYTES = 8;
const REMOVED = new Set(['\x02', '\x03']);
/** Longer than the pauses between attempts, shorter than the age at which a memtable is frozen. */
const PAUSE_MS_MAX = 10_000;

/** Small, so that a compaction of a few hundred entries writes several segments. */
export const SMALL: Partial<LsmConfig> = {
  blockBytes: 512,
  segmentBytes: 16_384,
  levelZeroSegments: 2,
  valueThreshold: 40,
  valueFileBytes: 8_192,
  blockCacheBytes: 16_384,
};

type Pairs = readonly (readonly [key: string, value: string])[];
/** An undefined value is a delete. */
type Write = readonly [key: string, value: string | undefined];
interface Entry {
  readonly writes: readonly Write[];
  readonly encoded: readonly (readonly [key: Uint8Array, value: Uint8Array | undefined])[];
}

/** A byte per character, so that the order of strings is that of keys. */
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');
const bytes = (content: string): Uint8Array => Uint8Array.from(Buffer.from(content, 'latin1'));
const META = text(Uint8Array.from(KEY_RULES.history.state.key));

export function watermarkAt(index: number): number {
  return Math.max(0, Math.floor((index - KEPT) / WATERMARK_STEP) * WATERMARK_STEP);
}

function metaAt(index: number): string {
  const meta = Buffer.alloc(60);
  const level = index < RAISED_AT ? 4 : index < ENCRYPTED_AT ? 5 : 9;
  meta.writeUInt16BE(level, KEY_RULES.history.state.levelAt);
  meta.writeBigUInt64BE(BigInt(watermarkAt(index)), KEY_RULES.history.state.watermarkAt);
  meta.writeUInt32BE(index, 50);
  return text(meta);
}

function userKey(n: number): string {
  return `${VERSION}ns${n % 2}\0\x01${'k'.repeat(1 + (n % 5))}/${n}\0\x01`;
}

function versionKey(user: string, revision: number): string {
  const end = Buffer.alloc(REVISION_BYTES);
  end.writeBigUInt64BE(BigInt.asUintN(64, ~BigInt(revision)));
  return user + text(end);
}

/** What entry `index` writes. Its revision is the same number. */
function writesOf(index: number): readonly Write[] {
  const random = new SeededRandom(index);
  const writes: Write[] = [[META, metaAt(index)]];
  const changed = new Set(
    Array.from({ length: 1 + random.below(4) }, () => random.below(USER_KEYS)),
  );
  for (const [n, key] of [...changed].entries()) {
    const user = userKey(key);
    const kind = random.below(5) === 0 ? 2 + random.below(2) : 1;
    const filling = String.fromCharCode(33 + random.below(90)).repeat(random.below(120));
    writes.push([versionKey(user, index), `${String.fromCharCode(kind)}${index}${filling}`]);
    const change = new ByteWriter(13).u8(2).u64(index).u32(n).finish();
    writes.push([text(change), user.slice(1)]);
  }
  const session = (n: number): string => `\0\x02${'\0'.repeat(7)}${String.fromCharCode(n)}`;
  const due = (at: number): string => text(new ByteWriter(11).u8(0).u8(5).u64(at).u8(1).finish());
  writes.push(
    [session(random.below(20)), `batch ${index}`],
    [session(random.below(20)), undefined],
  );
  writes.push([due(index), '']);
  if (index > 10) writes.push([due(index - 10), undefined]);
  return writes;
}

const entries = new Map<number, Entry>();

/** Cached, because tests need each entry very often. */
function entryAt(index: number): Entry {
  const known = entries.get(index);
  if (known !== undefined) return known;
  const writes = writesOf(index);
  const encoded = writes.map(
    ([key, value]) => [bytes(key), value === undefined ? undefined : bytes(value)] as const,
  );
  const entry = { writes, encoded };
  entries.set(index, entry);
  return entry;
}

/** Writes the entries after `applied` up to `last`. */
export async function writeUpTo(store: LsmStore, last: number): Promise<void> {
  for (let index = store.applied.index + 1; index <= last; index++) {
    if (store.stalled) await store.whenWritable();
    for (const [key, value] of entryAt(index).encoded) {
      if (value === undefined) store.delete(key);
      else store.put(key, value);
    }
    store.endEntry(positionAt(index), 100);
  }
}

const models = new Map<number, Pairs>();

/** What can be read after entry `index`. */
function modelAt(index: number): Pairs {
  const known = models.get(index);
  if (known !== undefined) return known;
  const model = new Map<string, string>();
  for (let n = 1; n <= index; n++) {
    for (const [key, value] of entryAt(n).writes) {
      if (value === undefined) model.delete(key);
      else model.set(key, value);
    }
  }
  const sorted = [...model].sort(([a], [b]) => (a < b ? -1 : 1));
  const pairs = readable(sorted, watermarkAt(index));
  models.set(index, pairs);
  return pairs;
}

function revisionOf(key: string): number {
  const isVersion = key.startsWith(VERSION);
  const at = isVersion ? key.length - REVISION_BYTES : 1;
  const stored = Buffer.from(key, 'latin1').readBigUInt64BE(at);
  return Number(isVersion ? BigInt.asUintN(64, ~stored) : stored);
}

const userOf = (key: string): string => key.slice(0, -REVISION_BYTES);

/** Removes the history that a compaction may drop. */
function readable(pairs: Pairs, watermark: number): Pairs {
  let passed = '';
  return pairs.filter(([key, value]) => {
    if (!key.startsWith(VERSION) && !key.startsWith(CHANGE)) return true;
    if (revisionOf(key) > watermark) return true;
    if (key.startsWith(CHANGE) || userOf(key) === passed) return false;
    passed = userOf(key);
    return !REMOVED.has(value.charAt(0));
  });
}

const pairsOf = (found: Iterable<KeyValue>): Pairs =>
  Array.from(found, ({ key, value }) => [text(key), text(value)] as const);
const lines = (pairs: Pairs): string => pairs.map((pair) => JSON.stringify(pair)).join('\n');

/**
 * The store must answer every kind of read as a store that has exactly the entries up to `applied`.
 * `get`, `first` and `newest` ask filters, and `scan` does not, so a missing prefix is noticed.
 */
export function expectEntries(store: LsmStore): void {
  const { index } = store.applied;
  const watermark = watermarkAt(index);
  const expected = modelAt(index);
  const scanned = pairsOf(store.scan({ from: new Uint8Array(0) }));
  expect(lines(readable(scanned, watermark))).toBe(lines(expected));
  const backwards = pairsOf(store.scan({ from: new Uint8Array(0), reverse: true }));
  expect(lines(backwards.toReversed())).toBe(lines(scanned));
  const got = scanned.map(([key]) => [key, textOf(store.get(bytes(key)))] as const);
  expect(lines(got)).toBe(lines(scanned));
  expect(versionsFound(store)).toEqual(versionsIn(expected, index));
}

const textOf = (found: Uint8Array | undefined): string => (found === undefined ? '' : text(found));
const revisionsRead = (index: number): readonly number[] =>
  [watermarkAt(index), index - KEPT / 2, index].filter((at) => at >= watermarkAt(index));
/** A removal may have been dropped already. */
const live = (value: string): string => (REMOVED.has(value.charAt(0)) ? '' : value);

const filterPrefixLength = filterPrefixLengthOf(KEY_RULES);

/** Per user key its newest value, and those at some revisions. */
function versionsFound(store: LsmStore): readonly (readonly string[])[] {
  return Array.from({ length: USER_KEYS }, (_, n) => {
    const user = userKey(n);
    const from = (revision: number): Uint8Array => bytes(versionKey(user, revision));
    assert(filterPrefixLength(from(0)) === user.length, 'filters are over user keys');
    const newest = store.newest(from(Number.MAX_SAFE_INTEGER), user.length);
    const earlier = revisionsRead(store.applied.index).map((revision) =>
      textOf(store.first(from(revision), user.length)?.value),
    );
    return [textOf(newest), ...earlier].map(live);
  });
}

function versionsIn(expected: Pairs, index: number): readonly (readonly string[])[] {
  return Array.from({ length: USER_KEYS }, (_, n) => {
    const versions = expected.filter(([key]) => userOf(key) === userKey(n));
    return [Number.MAX_SAFE_INTEGER, ...revisionsRead(index)].map((revision) =>
      live(versions.find(([key]) => revisionOf(key) <= revision)?.[1] ?? ''),
    );
  });
}

/** The files in which a key or a value of the entries can be read. */
export function plainFiles(root: string): string[] {
  return filesMatching(root, new RegExp(`${VERSION}ns[01]\0|batch |([!-z])\\1{39}`));
}

interface ListedSegment {
  readonly file: string;
  readonly level: number;
  readonly first: Buffer;
  readonly last: Buffer;
}

export function listedSegments(root: string): readonly ListedSegment[] {
  const connection = openConnection(join(root, DIRECTORY, MANIFEST_FILE), { readonly: true });
  try {
    const query =
      'SELECT file, level, first_key AS first, last_key AS last FROM segment ORDER BY file';
    return connection.prepare(query).all() as ListedSegment[];
  } finally {
    connection.close();
  }
}

export const segmentFiles = (root: string): string[] =>
  readdirSync(join(root, DIRECTORY, 'segments')).sort();

/** Levels 1 and deeper do not overlap, and the files are exactly those that the manifest lists. */
export async function expectSoundFiles(root: string): Promise<void> {
  const listed = listedSegments(root);
  const files = listed.map(({ file }) => file);
  // Files that a compaction has replaced are removed soon after it.
  await until(() => segmentFiles(root).length <= files.length);
  expect(segmentFiles(root)).toEqual(files);
  for (const segment of listed) {
    const overlapping = listed.filter(
      (other) =>
        other !== segment &&
        other.level === segment.level &&
        Buffer.compare(other.first, segment.last) <= 0 &&
        Buffer.compare(segment.first, other.last) <= 0,
    );
    const isRun = segment.level > 0 && segment.level !== VALUE_LEVEL;
    if (isRun) expect(overlapping).toEqual([]);
  }
}

/** Waits for a condition. Only the test's timeout limits the wait. */
export async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await new Promise((resolve) => setTimeout(resolve, 1));
}

/** Timers that fire early, so that failed work is retried at once. */
export class ImpatientTimers extends ManualTimers {
  readonly #interval = setInterval(() => this.fire(PAUSE_MS_MAX), 1).unref();

  end(): void {
    clearInterval(this.#interval);
  }
}

/** A segment thread that never pauses. */
class HurriedThread extends SegmentThread {
  override merge(
    ...[task, directory, , secrets]: Parameters<SegmentThread['merge']>
  ): Promise<BuiltMerge> {
    this.skipPauses();
    return super.merge(task, directory, undefined, secrets);
  }
}
let thread = new HurriedThread();

export async function closeThread(): Promise<void> {
  await thread.close();
  // A new thread, for the next test file in this process.
  thread = new HurriedThread();
}

export function openLeveled(root: string, options: OpenOptions = {}): Promise<LsmStore> {
  const config = { ...SMALL, ...options.config };
  return openEngine(root, { keys: KEY_RULES, thread, ...options, config });
}

/** Waits until everything is durable and no compaction is pending. */
export async function settled(store: LsmStore): Promise<void> {
  await store.flush();
  await until(() => !store.statistics.compaction.isRunning);
}

/** Sends a snapshot of one store to another, in pieces, and installs it. */
export async function copySnapshot(
  from: LsmStore,
  to: LsmStore,
  pieceBytes = 65_536,
): Promise<void> {
  const held = from.snapshot();
  try {
    const incoming = await to.receive(held.manifest);
    for (const [file, { bytes: size, received }] of incoming.files.entries()) {
      for (let at = received; at < size; at += pieceBytes) {
        await incoming.write(file, at, await held.read(file, at, pieceBytes));
      }
      if (!(await incoming.finish(file))) throw new Error('a file of the snapshot is not sound');
    }
    await incoming.install();
  } finally {
    held.release();
  }
}
