/**
 * Compares walks with a list of all writes, on the real engine. The limits of the engine and of the
 * cache are tiny, so that every seed merges, drops history, and evicts.
 */
import { lsmConfig, type LsmStore } from '@kvstore/lsm';
import { decodeUtf8, encodeUtf8, logTimeMs, revision } from '@kvstore/std';
import {
  amount,
  type Dice,
  forSeeds,
  MemoryEngineFiles,
  openMemoryStore,
  positionAt,
} from '@kvstore/testing';
import { encodeBareRecord } from '../records/bare-record.ts';
import { FEATURE_LEVEL } from '../feature-level.ts';
import {
  KEY_RULES,
  namespaceEnd,
  namespacePrefix,
  newestVersionKey,
  setRevision,
  userKeyOf,
} from '../keys/ordered-keys.ts';
import { CountCache } from '../queries/count-cache.ts';
import { KeyWalk } from '../queries/key-walk.ts';
import { Slice } from '../queries/slice.ts';
import { encodeTombstone, readModRevision } from '../records/stored-record.ts';
import { SystemState } from '../system-state.ts';
import { boundaryBefore } from './key-boundary.ts';
import { TrackedStore } from './tracked-store.ts';

const NO_TIME = logTimeMs(0);
/** In ascending order. Some keys are prefixes of others. */
const KEYS = Array.from(
  { length: 240 },
  (_, n) => `${100 + (n >> 2)}${['', '\0', '\0\x01', 'x'][n & 3]}`,
);
const NAMESPACES = ['a', 'b'];

interface Write {
  readonly namespace: string;
  /** A position in `KEYS`, as are the bounds of a `Read`. */
  readonly key: number;
  readonly at: number;
  readonly isValue: boolean;
}

interface Read {
  readonly namespace: string;
  readonly from: number;
  readonly to: number;
  readonly reverse: boolean;
  readonly at: number;
}

class ReadFailure extends Error {}

function openEngine(files: MemoryEngineFiles): Promise<LsmStore> {
  return openMemoryStore({
    files,
    config: lsmConfig({
      blockBytes: 512,
      segmentBytes: 8_192,
      levelZeroSegments: 2,
      valueThreshold: 128,
    }),
    keys: KEY_RULES,
  });
}

function boundaryOf(namespace: string, key: number): Uint8Array {
  const text = KEYS[key];
  return text === undefined
    ? namespaceEnd(namespace)
    : newestVersionKey(namespace, encodeUtf8(text));
}

/** One run of a process: what it knows about dead ranges ends with it. */
class Member {
  readonly writes: Write[];
  readonly #dice: Dice;
  readonly #engine: LsmStore;
  readonly #state: SystemState;
  readonly #store: TrackedStore;
  readonly #counts: CountCache;
  readonly #livePercent: number;
  #nextInSequence = 0;

  constructor(dice: Dice, engine: LsmStore, earlierWrites: readonly Write[]) {
    this.#dice = dice;
    this.#engine = engine;
    this.#state = SystemState.load(engine);
    this.#state.featureLevel = FEATURE_LEVEL;
    this.writes = earlierWrites.filter(({ at }) => at <= this.#state.revision);
    this.#livePercent = dice.pick([3, 10, 10, 50]);
    this.#store = new TrackedStore(engine, this.#state, {
      keysMin: dice.pick([1, 2, 4, 16]),
      bytesMax: dice.pick([3_000, 1e6, 1e6]),
      removalBytesMax: dice.pick([200, 2_000, 1e6]),
    });
    this.#counts = new CountCache(this.#store);
  }

  write(): void {
    const dice = this.#dice;
    const namespace = dice.pick(NAMESPACES);
    const isSequential = dice.oneIn(2);
    const keys = dice.list(8, () =>
      isSequential ? this.#nextInSequence++ % KEYS.length : dice.below(KEYS.length),
    );
    for (let versions = dice.oneIn(30) ? 20 : 1; versions > 0; versions--) {
      const at = this.#state.nextRevision();
      for (const key of new Set(keys)) {
        const isValue = dice.below(100) < this.#livePercent;
        const versionKey = boundaryOf(namespace, key);
        setRevision(versionKey, at);
        const value = new Uint8Array(dice.pick([1, 200]));
        this.#store.put(
          versionKey,
          isValue ? encodeBareRecord(at, NO_TIME, value) : encodeTombstone(at, 'delete', NO_TIME),
        );
        this.#counts.invalidate(versionKey);
        this.writes.push({ namespace, key, at, isValue });
      }
    }
    if (dice.oneIn(60)) this.#state.watermark = revision(this.#revisionWithin(200));
    this.#state.save(this.#store);
    this.#engine.endEntry(positionAt(this.#engine.applied.index + 1), 1);
  }

  checkRead(): void {
    const dice = this.#dice;
    const from = dice.pick([0, dice.below(KEYS.length)]);
    const read: Read = {
      namespace: dice.pick(NAMESPACES),
      from,
      to: dice.pick([KEYS.length, from + dice.below(60)]),
      reverse: dice.oneIn(2),
      at: this.#revisionWithin(dice.pick([1, 1, 10, 200])),
    };
    const expected = this.#expected(read);
    const limit = dice.pick([1, 3, Infinity, Infinity]);
    dice.pick([
      () => expect(this.#list(read, limit)).toEqual(expected.slice(0, limit)),
      () => expect(this.#list(read, Infinity)).toEqual(expected),
      () => expect(this.#count(read)).toBe(expected.length),
      () => expect(this.#cachedCount(read)).toBe(expected.length),
      () => this.#failMidway(read),
    ])();
  }

  #revisionWithin(distance: number): number {
    return Math.max(this.#state.watermark, this.#state.revision - this.#dice.below(distance));
  }

  #expected({ namespace, from, to, reverse, at }: Read): string[] {
    const newest: Write[] = [];
    for (const write of this.writes) {
      if (write.namespace === namespace && write.at <= at) newest[write.key] = write;
    }
    const live = newest.slice(from, to).filter(({ isValue }) => isValue);
    return (reverse ? live.reverse() : live).map((write) => `${write.key}@${write.at}`);
  }

  #list(read: Read, limit: number): string[] {
    const found: string[] = [];
    for (const walk of this.#pages(read)) {
      while (walk.nextLive()) {
        found.push(`${positionOf(read, walk.versionKey)}@${readModRevision(walk.record!.head)}`);
        if (found.length === limit) return found;
      }
    }
    return found;
  }

  #count(read: Read, isTimeUp?: () => boolean): number {
    let count = 0;
    for (const walk of this.#pages(read, isTimeUp)) count += walk.count();
    return count;
  }

  #cachedCount({ namespace, from, to, at }: Read): number {
    let count = 0;
    let start: Uint8Array | undefined = boundaryOf(namespace, from);
    while (start !== undefined) {
      const part = this.#counts.count(
        start,
        boundaryOf(namespace, to),
        revision(at),
        this.#slice(),
      );
      count += part.count;
      start = part.firstUncounted && boundaryBefore(part.firstUncounted);
    }
    return count;
  }

  #failMidway(read: Read): void {
    try {
      this.#count(read, () => {
        throw new ReadFailure();
      });
    } catch (error) {
      if (!(error instanceof ReadFailure)) throw error;
    }
  }

  *#pages(read: Read, isTimeUp?: () => boolean): Iterable<KeyWalk> {
    const { namespace, reverse } = read;
    const at = { revision: revision(read.at), logTime: undefined };
    let { from, to } = read;
    for (;;) {
      const bounds = { from: boundaryOf(namespace, from), to: boundaryOf(namespace, to), reverse };
      const walk = new KeyWalk(this.#store, bounds, at, this.#slice(isTimeUp));
      try {
        yield walk;
      } finally {
        walk.close();
      }
      const { nextVersionKey } = walk;
      if (nextVersionKey === undefined) return;
      if (reverse) to = positionOf(read, nextVersionKey) + 1;
      else from = positionOf(read, nextVersionKey);
    }
  }

  #slice(isTimeUp = () => false): Slice {
    return new Slice(isTimeUp, this.#dice.pick([1, 40, 100, Infinity]));
  }
}

function positionOf({ namespace }: Read, versionKey: Uint8Array): number {
  return KEYS.indexOf(decodeUtf8(userKeyOf(versionKey, namespacePrefix(namespace).length)));
}

test.each([false, true])(
  'reads of a distant past walk the keys that were dead then only once (reverse: %s)',
  async (reverse) => {
    const engine = await openEngine(new MemoryEngineFiles());
    const state = SystemState.load(engine);
    const store = new TrackedStore(engine, state, {
      keysMin: 16,
      bytesMax: 1e6,
      removalBytesMax: 200,
    });
    const write = (namespace: string, key: number, isValue: boolean): number => {
      const at = state.nextRevision();
      const versionKey = boundaryOf(namespace, key);
      setRevision(versionKey, at);
      const value = encodeBareRecord(at, NO_TIME, new Uint8Array(1));
      store.put(versionKey, isValue ? value : encodeTombstone(at, 'delete', NO_TIME));
      return at;
    };
    const walkAt = (at: number) => {
      const bounds = { from: boundaryOf('a', 0), to: boundaryOf('a', KEYS.length), reverse };
      const point = { revision: revision(at), logTime: undefined };
      const walk = new KeyWalk(store, bounds, point, new Slice(() => false, Infinity));
      const seen = { visited: 0, live: 0 };
      for (; walk.nextStored(); seen.visited++) if (walk.isLive) seen.live++;
      walk.close();
      return seen;
    };
    const removedLater = [0, 100, 239];
    for (const key of KEYS.keys()) write('a', key, removedLater.includes(key));
    const past = state.revision;
    const removals = removedLater.map((key) => write('a', key, false));
    for (const key of KEYS.keys()) write('b', key, false);
    engine.endEntry(positionAt(1), 1);

    expect(walkAt(past)).toEqual({ visited: KEYS.length, live: 3 });
    for (const [removed, at] of [...[past, ...removals].entries(), [0, past] as const]) {
      const { visited, live } = walkAt(at);
      expect(live).toBe(3 - removed);
      expect(visited).toBeLessThanOrEqual(5);
    }
    await engine.close();
  },
);

/** Installs a snapshot in another store. Like a crash, that loses the writes since the last flush. */
async function installSnapshot(source: LsmStore, target: LsmStore): Promise<void> {
  const snapshot = source.snapshot();
  const received = await target.receive(snapshot.manifest);
  for (const [file, bytes] of snapshot.files.entries()) {
    await received.write(file, 0, await snapshot.read(file, 0, bytes));
    await received.finish(file);
  }
  await received.install();
  snapshot.release();
}

test(
  'walks that skip dead ranges find exactly the live keys, at every readable revision',
  () =>
    forSeeds(amount(4, 200), async (dice) => {
      let files = new MemoryEngineFiles();
      let engine = await openEngine(files);
      let writes: readonly Write[] = [];
      for (let starts = 0; starts < 4; starts++) {
        const member = new Member(dice, engine, writes);
        for (let step = 1; step < 200; step++) {
          member.write();
          for (let reads = dice.below(4); reads > 0; reads--) member.checkRead();
          if (step % 25 === 0) await engine.flush();
        }
        expect(engine.statistics.compaction.count).toBeGreaterThan(0);
        ({ writes } = member);
        if (dice.oneIn(2)) {
          files = new MemoryEngineFiles();
          const target = await openEngine(files);
          await installSnapshot(engine, target);
          await target.close();
        }
        await engine.close();
        engine = await openEngine(files);
      }
      await engine.close();
    }),
  900_000,
);
