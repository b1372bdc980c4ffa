/** The context for the resolvers of one subscription, over all its events. */
import type { Sender, Watches } from '@kvstore/service';
import { ValueRoom } from '../value-room.ts';
import { watchRequestOf } from '../messages.ts';
import type { Slots } from './slots.ts';
import { type ToldChange, WatchChanges } from './watch-changes.ts';

/**
 * History is kept for at least two minutes. So a client can always continue from the last revision
 * that it was told.
 */
const PROGRESS_MS = 30_000;

export class SubscriptionContext {
  readonly #watches: Watches;
  readonly #sender: Sender;
  readonly #slots: Slots;
  #room = new ValueRoom();

  constructor(watches: Watches, sender: Sender, slots: Slots) {
    this.#watches = watches;
    this.#sender = sender;
    this.#slots = slots;
  }

  /** Throws `FailureException`. */
  watch(args: Readonly<Record<string, unknown>>): AsyncIterable<ToldChange> {
    const changes = new WatchChanges(this.#slots);
    const request = watchRequestOf({ ...args, progressMs: PROGRESS_MS });
    return changes.begin(this.#watches.watch('graphql', this.#sender, request, changes));
  }

  /** Each event has its own size limit. */
  beginAnswer(): void {
    this.#room = new ValueRoom();
  }

  countValue(bytes: number): void {
    this.#room.take(bytes);
  }
}
