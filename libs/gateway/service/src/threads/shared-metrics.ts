/**
 * Merges the metrics of all gateway threads into one page. The threads are queried on each scrape.
 *
 * Invariant: no counter decreases. If a thread is late or has exited, its last answer is used.
 */
import type { GatewayThread, ThreadChannel } from '@kvstore/lifecycle';
import {
  joinMetrics,
  type MetricFamily,
  type MetricRegistry,
  type MetricSource,
} from '@kvstore/metrics';
import { crashIfInvariant } from '@kvstore/std';

type Families = readonly MetricFamily[];

const THREAD_TIMEOUT_MS = 1_000;

/** Every thread creates an instance. The main thread's instance serves the metrics page. */
export class SharedMetrics implements MetricSource {
  readonly #own: MetricRegistry;
  readonly #channel: ThreadChannel<undefined, Families>;
  readonly #threads: {
    readonly index: number;
    last: Families;
    asking?: Promise<void> | undefined;
  }[];

  constructor(thread: GatewayThread, own: MetricRegistry) {
    this.#own = own;
    this.#channel = thread.channel('metrics', () => own.families());
    // The threads that serve connections have the indexes 1 to `count`. The main thread, index 0,
    // contributes `#own`.
    this.#threads = Array.from({ length: thread.count }, (_, i) => ({ index: i + 1, last: [] }));
  }

  async families(): Promise<Families> {
    const answers = this.#threads.map((thread) => {
      // If a request from an earlier scrape is still pending, wait for it instead of sending
      // another.
      thread.asking ??= this.#channel
        .ask(thread.index, undefined)
        .then((families) => void (thread.last = families), crashIfInvariant)
        .finally(() => (thread.asking = undefined));
      return thread.asking;
    });
    const timeout = Promise.withResolvers<void>();
    const timer = setTimeout(timeout.resolve, THREAD_TIMEOUT_MS);
    await Promise.race([Promise.all(answers), timeout.promise]);
    clearTimeout(timer);
    return this.#threads.map(({ last }) => last).reduce(joinMetrics, this.#own.families());
  }
}
