/**
 * Detects a leader that cannot commit: heartbeats are answered, but the commit index is stalled
 * although there are entries to commit. Votes and entries travel on two connections, and the one
 * for entries can be dead while the other lives (Cloudflare 2020-11-02, hashicorp/raft#612).
 *
 * This class only decides, and its caller acts. `tick` returns 'reconnect' after `timeoutTicks`
 * without progress, and 'resign' after twice that time. A leader whose connection for entries is
 * known to be down resigns after the first `timeoutTicks`. That leader resigns even if no entries
 * are pending, because no gateway can reach it to propose any.
 */
import type { LogIndex } from '@kvstore/std';

export class CommitMonitor {
  readonly #timeoutTicks: number;
  #commitIndex = 0;
  #stalledTicks = 0;

  constructor(timeoutTicks: number) {
    this.#timeoutTicks = timeoutTicks;
  }

  /**
   * Called on each tick while this node leads. Entries are pending if `lastIndex` is above
   * `commitIndex`. `isDisconnected` means that the connection for entries is known to be down.
   */
  tick(
    commitIndex: LogIndex,
    lastIndex: LogIndex,
    isDisconnected: boolean,
  ): 'wait' | 'reconnect' | 'resign' {
    const isStalled = commitIndex === this.#commitIndex && lastIndex > commitIndex;
    this.#commitIndex = commitIndex;
    this.#stalledTicks = isStalled || isDisconnected ? this.#stalledTicks + 1 : 0;
    const resignAfterTicks = isDisconnected ? this.#timeoutTicks : 2 * this.#timeoutTicks;
    if (this.#stalledTicks < resignAfterTicks)
      return this.#stalledTicks === this.#timeoutTicks ? 'reconnect' : 'wait';
    this.#stalledTicks = 0;
    return 'resign';
  }

  /** Called when leadership begins or ends. */
  reset(): void {
    this.#stalledTicks = 0;
  }
}
