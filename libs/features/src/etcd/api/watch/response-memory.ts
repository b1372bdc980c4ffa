/**
 * Reserves memory for the responses that one etcd watch stream is building. Streams cannot share
 * encoded responses, because each response contains the id of its watch. A reservation (`Hold`)
 * comes from one of two shared pools, `messages` for ordinary responses and `largeMessages` for
 * large ones.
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
  get hasWaiters(): boolean {
    const { messages, largeMessages } = this.#memory;
    return (this.#large === undefined ? messages : largeMessages).hasWaiters;
  }

  /**
   * Waits for `bytes` from the pool for ordinary responses. Reserves nothing more if the stream
   * already has a reservation.
   */
  async reserve(bytes: number): Promise<void> {
    if (this.#large !== undefined) return;
    this.#ordinary ??= this.#memory.messages.hold(bytes);
    await this.#ordinary.granted;
  }

  /** Upgrades the reservation to the maximum response size. */
  async enlarge(): Promise<void> {
    const { largeMessages, messageBytesMax } = this.#memory;
    this.#large ??= largeMessages.hold(messageBytesMax);
    await this.#large.granted;
    this.#ordinary?.release();
    this.#ordinary = undefined;
  }

  /**
   * Gives up the reservations. A reservation that is still waiting is cancelled. A granted
   * reservation shrinks to the connection's unsent bytes, and is handed to `backlogs`, which frees
   * it once the client has read those bytes.
   */
  release(): void {
    for (const hold of [this.#ordinary, this.#large]) {
      if (hold?.isGranted) {
        hold.resize(this.#connection.unsentBytes);
        this.#memory.backlogs.recordWrite(this.#connection, hold);
      } else hold?.release();
    }
    this.#ordinary = undefined;
    this.#large = undefined;
  }
}
