/**
 * Detects a leader whose own disk is stalled. The followers can form a majority without it, so
 * commits continue at first. But entries that are not durable here fill its memory until every
 * proposal is refused, and if a second disk fails, nothing commits (hashicorp/raft#503,
 * tarantool#9606).
 *
 * The monitor only decides: after `timeoutTicks` without progress it returns 'resign', and the
 * caller acts on that.
 */
import type { LogIndex } from '@kvstore/std';

export class DiskMonitor {
  readonly #timeoutTicks: number;
  #durableIndex = 0;
  #stalledTicks = 0;

  constructor(timeoutTicks: number) {
    this.#timeoutTicks = timeoutTicks;
  }

  /**
   * Called on each tick while this node leads. Returns 'resign' if pending disk writes have made no
   * progress for too long.
   */
  tick(durableIndex: LogIndex, lastIndex: LogIndex): 'wait' | 'resign' {
    const isStalled = durableIndex === this.#durableIndex && lastIndex > durableIndex;
    this.#durableIndex = durableIndex;
    this.#stalledTicks = isStalled ? this.#stalledTicks + 1 : 0;
    if (this.#stalledTicks < this.#timeoutTicks) return 'wait';
    this.#stalledTicks = 0;
    return 'resign';
  }

  /** Called when leadership begins or ends. */
  reset(): void {
    this.#stalledTicks = 0;
  }
}
