/**
 * The open connections of one port on each thread, in shared memory. Only the main thread
 * increments a count, and only the thread that serves a connection decrements it.
 */
import type { GatewayThread } from '@kvstore/lifecycle';
import type { MetricRegistry } from '@kvstore/metrics';
import type { PortName } from './ports.ts';

export class ConnectionCounts {
  readonly #port: PortName;
  /** Slot `i` holds the count of thread `i + 1`. Thread 0, the main thread, serves no connections. */
  readonly #counts: Int32Array;
  #lastChosenSlot = -1;

  constructor(thread: GatewayThread, port: PortName) {
    this.#port = port;
    this.#counts = new Int32Array(thread.sharedMemory(`connections.${port}`, 4 * thread.count));
  }

  registerMetrics(metrics: MetricRegistry): void {
    for (const slot of this.#counts.keys()) {
      metrics.gauge(
        'kvstore_gateway_thread_connections',
        'Open connections of each gateway thread of a node, by port. Only with gateway_threads above 1.',
        () => Atomics.load(this.#counts, slot),
        { thread: `gateway-thread-${slot + 1}`, port: this.#port },
      );
    }
  }

  /**
   * Assigns a new connection to the thread with the fewest connections, and returns that thread's
   * index. Ties are broken round-robin. Returns undefined if the port has reached `connectionsMax`.
   */
  assign(connectionsMax: number): number | undefined {
    const { length } = this.#counts;
    let [total, fewest, chosenSlot] = [0, Infinity, 0];
    for (let step = 1; step <= length; step++) {
      const slot = (this.#lastChosenSlot + step) % length;
      const count = Atomics.load(this.#counts, slot);
      total += count;
      if (count < fewest) [fewest, chosenSlot] = [count, slot];
    }
    if (total >= connectionsMax) return undefined;
    this.#lastChosenSlot = chosenSlot;
    Atomics.add(this.#counts, chosenSlot, 1);
    return chosenSlot + 1;
  }

  release(threadIndex: number): void {
    Atomics.sub(this.#counts, threadIndex - 1, 1);
  }
}
