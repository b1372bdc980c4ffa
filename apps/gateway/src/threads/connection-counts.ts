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
  readonly #open: Int32Array;
  #lastChoice = -1;

  constructor(thread: GatewayThread, port: PortName) {
    this.#port = port;
    this.#open = new Int32Array(thread.sharedMemory(`connections.${port}`, 4 * thread.count));
  }

  registerMetrics(metrics: MetricRegistry): void {
    for (const slot of this.#open.keys()) {
      metrics.gauge(
        'kvstore_gateway_thread_connections',
        'Open connections of each gateway thread of a node, by port. Only with gateway_threads above 1.',
        () => Atomics.load(this.#open, slot),
        { thread: `gateway-thread-${slot + 1}`, port: this.#port },
      );
    }
  }

  /**
   * Assigns a new connection to the thread with the fewest connections, and returns that thread's
   * index. Ties are broken round-robin. Returns undefined if the port has reached `connectionsMax`.
   */
  assign(connectionsMax: number): number | undefined {
    const { length } = this.#open;
    let [total, fewest, choice] = [0, Infinity, 0];
    for (let step = 1; step <= length; step++) {
      const slot = (this.#lastChoice + step) % length;
      const open = Atomics.load(this.#open, slot);
      total += open;
      if (open < fewest) [fewest, choice] = [open, slot];
    }
    if (total >= connectionsMax) return undefined;
    this.#lastChoice = choice;
    Atomics.add(this.#open, choice, 1);
    return choice + 1;
  }

  release(index: number): void {
    Atomics.sub(this.#open, index - 1, 1);
  }
}
