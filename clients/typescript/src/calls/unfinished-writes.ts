/**
 * Lets a transaction wait for earlier writes. It learns its keys only while it runs, and so cannot
 * queue for them. Only code that is loaded on demand imports this module, which keeps it and
 * `RecentWrites` out of a page's first chunk.
 */
import type { CallOptions } from '../model/options.ts';
import type { NamespaceQueues } from './call-order.ts';
import type { Pipeline } from './pipeline.ts';
import { RecentWrites } from './recent-writes.ts';

/** The writes that were unfinished at one moment. */
export interface UnfinishedWrites {
  includes(key: string): boolean;
  finished(options: CallOptions): Promise<unknown>;
}

export function unfinishedWrites(
  { order, transport }: Pick<Pipeline, 'order' | 'transport'>,
  namespace: string,
): UnfinishedWrites {
  const queues = order.queuesOf(namespace);
  const recent = queues ? (queues.recent ??= recentWritesOf(queues)) : new RecentWrites();
  const moment = recent.takeMoment();
  return {
    includes: (key) => moment.includes(key),
    finished: (options) => transport.withTimeout(moment.finished, options),
  };
}

function recentWritesOf({ keys, ranges }: NamespaceQueues): RecentWrites {
  const recent = new RecentWrites();
  for (const [key, { lastWrite }] of keys) if (lastWrite) recent.beginKey(key, lastWrite);
  for (const [completion, interval] of ranges) recent.beginRange(interval, completion);
  return recent;
}
