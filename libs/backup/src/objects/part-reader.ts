/**
 * Reads a stream in pieces of requested lengths. Each part (chunk) of the stream is copied before
 * the next is requested.
 */

const EMPTY = new Uint8Array(0);

export class PartReader {
  readonly #parts: AsyncIterator<Uint8Array>;
  #unread: Uint8Array = EMPTY;
  #isEnded = false;

  constructor(parts: AsyncIterable<Uint8Array>) {
    this.#parts = parts[Symbol.asyncIterator]();
  }

  /** The next `length` bytes, or fewer at the end. */
  read(length: number): Promise<Uint8Array> {
    return this.readInto(Buffer.allocUnsafe(length), 0);
  }

  /** Fills `into` from the offset `from` on. Returns `into`, or only the filled prefix if the stream ends. */
  async readInto(into: Uint8Array, from: number): Promise<Uint8Array> {
    let filled = from;
    while (filled < into.length && (await this.#fill())) {
      const piece = this.#unread.subarray(0, into.length - filled);
      this.#unread = this.#unread.subarray(piece.length);
      into.set(piece, filled);
      filled += piece.length;
    }
    return into.subarray(0, filled);
  }

  async isAtEnd(): Promise<boolean> {
    return !(await this.#fill());
  }

  /** Releases the source's resources if it was not read to the end. */
  async close(): Promise<void> {
    if (this.#isEnded) return;
    this.#isEnded = true;
    await this.#parts.return?.();
  }

  /** Returns false at the end of the stream. */
  async #fill(): Promise<boolean> {
    while (this.#unread.length === 0) {
      if (this.#isEnded) return false;
      const next = await this.#parts.next();
      if (next.done === true) this.#isEnded = true;
      else this.#unread = next.value;
    }
    return true;
  }
}
