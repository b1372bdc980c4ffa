/**
 * Adapts calls of `write` to a stream. A few parts are buffered, so that the writer fetches the next one
 * while the reader hashes and stores the last ones.
 */
import { setImmediate } from 'node:timers/promises';
import { assert } from '@kvstore/std';

/**
 * The buffer's capacity. A snapshot arrives in parts of 256 KiB, and about this many arrive while
 * the reader waits for an fsync in the backup folder.
 */
const PARTS_MAX = 16;

export class Handoff implements AsyncIterable<Uint8Array> {
  readonly #parts: Uint8Array[] = [];
  #isEnded = false;
  #failure: Error | undefined;
  #isReaderGone = false;
  #wakeReader: () => void = () => undefined;
  #wakeWriter: () => void = () => undefined;

  /**
   * Must not be called concurrently. Waits while the buffer is full. `bytes` must not be changed
   * afterwards.
   */
  async write(bytes: Uint8Array): Promise<void> {
    assert(
      this.#parts.length < PARTS_MAX && !this.#isEnded,
      'a write must not overlap another write, or follow the end of the stream',
    );
    if (this.#isReaderGone) return;
    this.#parts.push(bytes);
    this.#wakeReader();
    if (this.#parts.length < PARTS_MAX) return;
    await new Promise<void>((resolve) => (this.#wakeWriter = resolve));
  }

  /** Ends the stream after the last part. */
  end(): void {
    this.#isEnded = true;
    this.#wakeReader();
  }

  /** Fails the stream with this error. */
  fail(failure: Error): void {
    this.#failure = failure;
    this.#wakeReader();
  }

  /** Called when the reader has stopped. Writes resolve at once from now on. */
  detachReader(): void {
    this.#isReaderGone = true;
    this.#parts.length = 0;
    this.#wakeWriter();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void, undefined> {
    for (;;) {
      if (this.#failure !== undefined) throw this.#failure;
      const part = this.#parts.shift();
      if (part !== undefined) {
        this.#wakeWriter();
        // Give the event loop a turn, so that the writer can request the next part before the
        // reader keeps this thread busy.
        await setImmediate();
        yield part;
      } else if (this.#isEnded) {
        return;
      } else {
        await new Promise<void>((resolve) => (this.#wakeReader = resolve));
      }
    }
  }
}
