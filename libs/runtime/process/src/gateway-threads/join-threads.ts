/** Makes this thread one of the gateway threads of its node. Loaded only if there are several. */
import { GatewayThread, linkThreads, type ThreadLinks } from '@kvstore/lifecycle';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import { createDuplicateLineFilter } from './log-once.ts';

export function joinThreads(links: ThreadLinks, log: KvLogger): GatewayThread {
  const thread = new GatewayThread(links);
  log.isDuplicate = createDuplicateLineFilter(thread);
  return thread;
}

/** Called in the main thread. `threadLinks` are for the `count` threads that it will start. */
export function prepareThreads(count: number, log: KvLogger) {
  const [own, ...threadLinks] = linkThreads(count);
  return { thread: joinThreads(own as ThreadLinks, log), threadLinks };
}
