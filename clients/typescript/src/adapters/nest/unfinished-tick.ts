/**
 * Lets a replica that starts during a tick of `@Once` take it over. Its timer has missed that tick, and
 * in a rolling deploy all replicas whose timers have fired are stopped.
 *
 * The key `begun/TICK` records that the tick has begun. It is written under the tick's lock, and only
 * decides whether to try: `kv.once` still completes the tick once.
 */
import type { Complete } from '../../coordination/completion.ts';
import type { OnceRun } from '../../coordination/once.ts';
import { isOutage, OutageBackoff } from '../../coordination/outages.ts';
import type { KvClient } from '../../kv-client.ts';
import { extendRun } from './extend-run.ts';

interface TickRecord {
  /** How often a replica without the timer has run it. */
  readonly takeovers: number;
  /** Set if the last run has ended with an error of its own. */
  readonly failed?: true;
}

export interface TickPlace {
  /** `once/NAME/`. */
  readonly folder: string;
  readonly tick: string;
  readonly periodMs: number;
}

type TickJob = (run: OnceRun) => unknown;

/** A job that crashes its process would otherwise crash each restart until its period ends. */
const TAKEOVERS_MAX = 3;

/** Ends `kv.once` without completing the tick. */
export class TickNotResumed extends Error {}

export class UnfinishedTick {
  readonly #kv: KvClient;
  readonly #place: TickPlace;
  readonly #key: string;
  readonly #onError: (error: unknown) => void;

  /** `onError` gets the errors of writes that the job does not depend on. */
  constructor(kv: KvClient, place: TickPlace, onError: (error: unknown) => void) {
    this.#kv = kv;
    this.#place = place;
    this.#key = `${place.folder}begun/${place.tick}`;
    this.#onError = onError;
  }

  /** Waits for a store that is down. A replica of 0.5.0 leaves no record, so its lock counts, too. */
  async hasBegun(signal: AbortSignal): Promise<boolean> {
    const { folder, tick } = this.#place;
    const backoff = new OutageBackoff();
    while (!this.#isOver && !signal.aborted) {
      try {
        const keys = [this.#key, `${folder}running/${tick}`];
        return (await this.#kv.getMany(keys, { signal })).some(Boolean);
      } catch (thrown) {
        if (!isOutage(thrown)) throw thrown;
        await backoff.pause(signal);
      }
    }
    return false;
  }

  /** Runs the job for a timer. A full quota does not keep it from running. */
  async run(run: OnceRun, job: TickJob): Promise<void> {
    const record = { takeovers: 0 };
    await this.#store(record).catch(this.#onError);
    await this.#runAndRecordFailure(run, job, record);
  }

  /** Runs the job for a replica that has started late, or throws `TickNotResumed`. */
  async resume(run: OnceRun, job: TickJob): Promise<void> {
    const { takeovers = 0, failed } = (await this.#kv.get<TickRecord>(this.#key))?.value ?? {};
    if (this.#isOver || failed) throw new TickNotResumed();
    if (takeovers >= TAKEOVERS_MAX)
      throw new Error(`it was abandoned again after ${takeovers} takeovers, and is given up`);
    const record = { takeovers: takeovers + 1 };
    await this.#store(record);
    await this.#runAndRecordFailure(run, job, record);
  }

  get #isOver(): boolean {
    return Date.now() >= Date.parse(this.#place.tick) + this.#place.periodMs;
  }

  async #runAndRecordFailure(run: OnceRun, job: TickJob, record: TickRecord): Promise<void> {
    let outage: unknown;
    const complete: Complete = (work, options) => {
      const commit = run.complete(work, options);
      commit.catch((error: unknown) => (outage = isOutage(error) ? error : undefined));
      return commit;
    };
    try {
      await job(extendRun(run, { complete }));
    } catch (error) {
      const isOwn = !run.signal.aborted && (outage === undefined || error !== outage);
      if (isOwn) await this.#store({ ...record, failed: true }).catch(this.#onError);
      throw error;
    }
  }

  /** The key outlasts the period, also if a timer was early. */
  async #store(record: TickRecord): Promise<void> {
    await this.#kv.put(this.#key, record, { ttl: this.#place.periodMs / 1_000 + 1 });
  }
}
