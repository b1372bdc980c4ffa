/**
 * One attempt to hand leadership over (thesis 3.10). The target is caught up, then told to campaign
 * at once. The leader refuses proposals until another leader makes contact or one election timeout
 * has passed.
 */
import type { NodeId } from '@kvstore/std';

export class Transfer {
  readonly to: NodeId;
  readonly #endsAtTick: number;
  /** Whether the target was sent `timeout-now`. It may act on that at any later time. */
  isSent = false;

  constructor(to: NodeId, endsAtTick: number) {
    this.to = to;
    this.#endsAtTick = endsAtTick;
  }

  isOverAt(tick: number): boolean {
    return tick >= this.#endsAtTick;
  }
}
