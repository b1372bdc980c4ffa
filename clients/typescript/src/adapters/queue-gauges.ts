/** Reports the numbers of queues as gauges of OpenTelemetry. They are read at each collection. */
import type { BatchObservableCallback, Meter } from '@opentelemetry/api';
import { errorListener } from '../coordination/error-listener.ts';
import type { Queue } from '../coordination/queue/queue.ts';
import type { QueueStats } from '../coordination/queue/stats.ts';
import { checkArray, checkFunction, checkOptions, invalid } from '../model/checks.ts';
import { checkTimeout, type Duration, millisecondsOf } from '../model/duration.ts';
import { KvError } from '../model/errors.ts';
import { PendingCalls } from '../runtime/pending-calls.ts';
import { rethrow } from '../runtime/rethrow.ts';

type ObservedQueue = Pick<Queue, 'namespaceName' | 'folder' | 'stats'>;

export interface QueueGaugeOptions {
  /**
   * How long a collection waits for a queue. Default: 5 seconds. A slower count goes on, and the next
   * collection reports it.
   */
  readonly timeout?: Duration;
  /** Gets the error of a queue that could not be read. Default: `console.error`. */
  readonly onError?: (error: unknown) => void;
}

export interface QueueGauges extends Disposable {
  stop(): void;
}

const STATES = ['waiting', 'delayed', 'running', 'dead'] as const;

export function observeQueues(
  meter: Meter,
  queues: readonly ObservedQueue[],
  options: QueueGaugeOptions = {},
): QueueGauges {
  checkArray(queues, 'queues');
  checkOptions(options, { timeout: checkTimeout, onError: checkFunction });
  if (typeof meter?.createObservableGauge !== 'function')
    throw invalid('observeQueues needs a meter first, such as metrics.getMeter(name)');
  if (queues.some((queue) => typeof queue?.stats !== 'function'))
    throw invalid('observeQueues needs queues of kv.queue(name)');
  const { timeout = '5s' } = options;
  const onError = errorListener(options.onError, () => 'reading the numbers of a queue');
  const gauge = (name: string, unit: string, description: string) =>
    meter.createObservableGauge(`kvstore.queue.${name}`, { unit, description });
  const jobs = gauge('jobs', '{job}', 'Jobs of a queue, by state.');
  const workers = gauge('workers', '{worker}', 'Living workers of a queue.');
  const age = gauge('oldest_due_seconds', 's', 'How long the oldest waiting job has been due.');
  const up = gauge('up', '', '1 if the queue could be read, and otherwise 0.');

  const readers = queues.map((queue) => new StatsReader(queue, onError));
  const collect: BatchObservableCallback = async (result) => {
    const observe = async (reader: StatsReader): Promise<void> => {
      const { namespaceName, folder } = reader.queue;
      const attributes = { 'db.namespace': namespaceName, queue: folder.slice(0, -1) };
      const stats = await reader.take(millisecondsOf(timeout));
      // Without an observation, the SDK would repeat the last value.
      for (const state of STATES)
        result.observe(jobs, stats?.[state] ?? NaN, { ...attributes, state });
      result.observe(workers, stats?.workers ?? NaN, attributes);
      result.observe(age, (stats?.oldestDueMs ?? NaN) / 1_000, attributes);
      result.observe(up, stats === undefined ? 0 : 1, attributes);
    };
    await Promise.all(readers.map(observe));
  };
  const gauges = [jobs, workers, age, up];
  meter.addBatchObservableCallback(collect, gauges);
  const stop = (): void => meter.removeBatchObservableCallback(collect, gauges);
  return { stop, [Symbol.dispose]: stop };
}

/** Reads the numbers of one queue, with at most one read at a time. */
class StatsReader {
  readonly queue: ObservedQueue;
  readonly #onError: (error: unknown) => void;
  readonly #reads = new PendingCalls();
  #isReading = false;
  #latest: QueueStats | undefined;
  /** Whether a collection has reported `#latest`. */
  #isReported = false;

  constructor(queue: ObservedQueue, onError: (error: unknown) => void) {
    this.queue = queue;
    this.#onError = onError;
  }

  /** Returns the newest numbers. Undefined if no read has succeeded since the last collection. */
  async take(waitMs: number): Promise<QueueStats | undefined> {
    if (this.#isReported) this.#latest = undefined;
    if (!this.#isReading) this.#reads.track(this.#read()).catch(rethrow);
    await this.#reads.settled(waitMs);
    this.#isReported = true;
    if (this.#latest === undefined && this.#isReading) {
      const message = `${this.queue.folder} was not counted within ${waitMs} ms`;
      this.#onError(new KvError('DEADLINE_EXCEEDED', message, { retryable: true }));
    }
    return this.#latest;
  }

  async #read(): Promise<void> {
    this.#isReading = true;
    try {
      this.#latest = await this.queue.stats();
      this.#isReported = false;
    } catch (error) {
      this.#latest = undefined;
      this.#onError(error);
    } finally {
      this.#isReading = false;
    }
  }
}
