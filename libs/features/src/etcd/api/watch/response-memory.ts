/**
 * The memory of the responses that one watch stream is building. Each response carries its watch's
 * id, so streams cannot share responses.
 *
 * Invariant: a stream that has memory for a large response never waits for another reservation.
 */
import type { Hold, WatchConnection, WatchMemory } from '@kvstore/service';

export class ResponseMemory {
  readonly #memory: WatchMemory;
  readonly #connection: WatchConnection;
  #ordinary: Hold | undefined;
  #large: Hold | undefined;

  constructor(memory: WatchMemory, connection: WatchConnection) {
    this.#memory = memory;
    this.#connection = connection;
  }

  /** Whether other watches wait for the memory that this stream holds. */
  get isWanted(): boolean {
    const { messages, largeMessages } = this.#memory;
    return (this.#large === undefined ? messages : largeMessages).hasWaiters;
  }

  /** Has no effect while an earlier reservation is held. */
  async reserve(bytes: number): Promise<void> {
    if (this.#large === undefined)
      await (this.#ordinary ??= this.#memory.messages.hold(bytes)).granted;
  }

  /** Upgrades the reservation to the maximum response size. */
  async enlarge(): Promise<void> {
    const { largeMessages, messageBytesMax } = this.#memory;
    await (this.#large ??= largeMessages.hold(messageBytesMax)).granted;
    this.#ordinary?.release();
    this.#ordinary = undefined;
  }

  /** Keeps only the memory of unsent data, until the client has read it. */
  release(): void {
    for (const hold of [this.#ordinary, this.#large]) {
      if (hold?.isGranted) {
        hold.resize(this.#connection.unsentBytes);
        this.#memory.backlogs.wrote(this.#connection, hold);
      } else hold?.release();
    }
    this.#ordinary = undefined;
    this.#large = undefined;
  }
}
