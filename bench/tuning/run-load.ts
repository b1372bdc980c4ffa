/** One load on the state machine and the engine, with one setting. The result depends only on the arguments. */
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { EMPTY_MANIFEST, type LsmConfig, LsmEngine } from '@kvstore/lsm';
import {
  type Command,
  DEFAULT_RETENTION,
  FEATURE_LEVEL,
  KEY_RULES,
  type Outcome,
  StateMachine,
} from '@kvstore/state-machine';
import { assert, logTimeMs, SeededRandom } from '@kvstore/std';
import { ManualTimers, MemoryManifest, positionAt } from '@kvstore/testing';
import { keyOf, type Load, PHASES, pickKey } from './loads.ts';
import { PacedSegments } from './paced-segments.ts';

export interface Run {
  readonly load: Load;
  readonly config: LsmConfig;
  readonly seed: number;
  /** The number of keys that exist before the first phase. */
  readonly keys: number;
  /** Requests per phase. */
  readonly requests: number;
  /** The number of revisions kept as history. */
  readonly revisions: number;
  /** Bytes that flushes and merges write in the time of one request. */
  readonly backgroundBytes: number;
}

export interface Counts {
  readonly misses: number;
  /** Bytes written by compactions. */
  readonly mergedBytes: number;
}

const BATCH = 32;
const VALUE = new Uint8Array(100);
/** The log space of a put, excluding its value. */
const LOG_BYTES = 50;
const WRITE = { namespace: 'default', principal: '', idempotencyKey: undefined, digest: 0 };

/** Returns the counts of each phase. A phase lasts until its merges have finished. */
export async function runLoad(run: Run): Promise<readonly Counts[]> {
  const { load, requests } = run;
  const storage = await Storage.open(run);
  const random = new SeededRandom(run.seed);
  let keys = 0;
  while (keys < run.keys) await storage.batch(Array.from({ length: BATCH }, () => keys++));
  await storage.settle();
  const counts: Counts[] = [];
  for (const phase of PHASES) {
    const writePercent = phase === 'read' ? 100 - load.writePercent : load.writePercent;
    for (let done = 0; done < requests; done += BATCH) {
      const written: number[] = [];
      for (let n = 0; n < BATCH; n++) {
        if (random.below(100) >= writePercent) storage.read(pickKey(load, keys, random));
        else written.push(load.inserts ? keys++ : pickKey(load, keys, random));
      }
      await storage.batch(written);
    }
    counts.push(await storage.settle());
  }
  await storage.close();
  return counts;
}

class Storage {
  readonly #engine: LsmEngine;
  readonly #segments: PacedSegments;
  readonly #machine: StateMachine;
  #session = 0;
  #batchNo = 0;
  #nowMs = 1;
  #counted: Counts = { misses: 0, mergedBytes: 0 };

  private constructor(engine: LsmEngine, segments: PacedSegments) {
    this.#engine = engine;
    this.#segments = segments;
    this.#machine = new StateMachine(engine, APPLY_FEATURES);
  }

  static async open({ config, backgroundBytes, revisions }: Run): Promise<Storage> {
    const segments = new PacedSegments(backgroundBytes);
    const engine = await LsmEngine.open({
      config,
      segments,
      manifest: new MemoryManifest(),
      recovered: EMPTY_MANIFEST,
      timers: new ManualTimers(),
      label: 'bench',
      keys: KEY_RULES,
      onFatal: (error) => {
        throw error;
      },
    });
    const storage = new Storage(engine, segments);
    const [registered] = storage.#apply([{ kind: 'register-session', ttlMs: 1_000_000_000 }]);
    assert(registered?.kind === 'session-registered', 'no session');
    storage.#session = registered.session;
    storage.#apply([{ kind: 'raise-level', level: FEATURE_LEVEL, sessions: 'any' }]);
    storage.#apply([{ kind: 'set-retention', ...WRITE, ...DEFAULT_RETENTION, revisions }]);
    return storage;
  }

  read(key: number): void {
    assert(this.#machine.get('default', keyOf(key)).kind === 'found', 'a key is missing');
  }

  /** Writes these keys in one entry, and lets the time of a batch pass. */
  async batch(keys: readonly number[]): Promise<void> {
    while (this.#engine.isStalled) await this.#segments.pass(BATCH);
    const put = { ...WRITE, value: VALUE, contentType: '', tags: [], conditions: [] };
    if (keys.length > 0) {
      this.#apply(keys.map((key) => ({ kind: 'put', ...put, ttlMs: undefined, key: keyOf(key) })));
    }
    this.#nowMs += 4 * BATCH;
    await this.#segments.pass(BATCH);
  }

  /** Waits for flushes and merges. Returns the counts since the last call. */
  async settle(): Promise<Counts> {
    while (this.#segments.isBusy) await this.#segments.pass(Infinity);
    const { blockCache, compaction } = this.#engine.statistics;
    const before = this.#counted;
    this.#counted = { misses: blockCache.misses, mergedBytes: compaction.writtenBytes };
    return {
      misses: blockCache.misses - before.misses,
      mergedBytes: compaction.writtenBytes - before.mergedBytes,
    };
  }

  close(): Promise<void> {
    return this.#engine.discard();
  }

  #apply(commands: readonly Command[]): readonly Outcome[] {
    const position = positionAt(this.#engine.applied.index + 1);
    const batchNo = this.#session === 0 ? 1 : ++this.#batchNo;
    const batches = [{ session: this.#session, batchNo, doneBelow: batchNo, commands }];
    const stamp = logTimeMs(this.#nowMs);
    const [batch] = this.#machine.apply({ ...position, opening: false, stamp, batches }).outcomes;
    this.#engine.endEntry(position, commands.length * (VALUE.length + LOG_BYTES));
    assert(batch?.kind === 'applied', 'a batch was not applied');
    assert(!batch.outcomes.some(({ kind }) => kind === 'rejected'), 'a command was rejected');
    return batch.outcomes;
  }
}
