/** Reports the numbers of queues as gauges of OpenTelemetry. They are read at each collection. */
import type { BatchObservableCallback, Meter } from '@opentelemetry/api';
import { errorListener } from '../coordination/error-listener.ts';
import type { Queue } from '../coordination/queue/queue.ts';
import { checkArray, checkFunction, checkOptions, invalid } from '../model/checks.ts';
import { checkTimeout, type Duration } from '../model/duration.ts';

type ObservedQueue = Pick<Queue, 'namespaceName' | 'folder' | 'stats'>;

export interface QueueGaugeOptions {
  /** For each request. Default: 5 seconds. */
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

  const collect: BatchObservableCallback = async (result) => {
    const observe = async (queue: ObservedQueue): Promise<void> => {
      const stats = await queue.stats({ timeout });
      const attributes = { 'db.namespace': queue.namespaceName, queue: queue.folder.slice(0, -1) };
      for (const state of STATES) result.observe(jobs, stats[state], { ...attributes, state });
      result.observe(workers, stats.workers, attributes);
      result.observe(age, stats.oldestDueMs / 1_000, attributes);
    };
    await Promise.all(queues.map((queue) => observe(queue).catch(onError)));
  };
  const gauges = [jobs, workers, age];
  meter.addBatchObservableCallback(collect, gauges);
  const stop = (): void => meter.removeBatchObservableCallback(collect, gauges);
  return { stop, [Symbol.dispose]: stop };
}
