/** Splits the body of a stream into its JSON objects, which may or may not be separated by white space. */
const [QUOTE, BACKSLASH, OPEN, CLOSE] = Buffer.from('"\\{}');

export class JsonSplitter {
  #parts: Buffer[] = [];
  #bytes = 0;
  #depth = 0;
  #isInString = false;
  #isEscaped = false;

  /** The size of the buffered, incomplete object. */
  get pendingBytes(): number {
    return this.#bytes;
  }

  /** Returns the JSON texts that `chunk` completes. Their syntax is not checked. */
  push(chunk: Buffer): string[] {
    const texts: string[] = [];
    let start = 0;
    for (let at = 0; at < chunk.length; at++) {
      if (!this.#closesObject(chunk[at])) continue;
      this.#parts.push(chunk.subarray(start, at + 1));
      texts.push(this.takeBuffered());
      start = at + 1;
    }
    this.#parts.push(chunk.subarray(start));
    this.#bytes += chunk.length - start;
    return texts;
  }

  /** Returns and clears the buffered text. */
  takeBuffered(): string {
    const text = Buffer.concat(this.#parts).toString();
    this.#parts = [];
    this.#bytes = 0;
    return text;
  }

  #closesObject(byte: number | undefined): boolean {
    if (this.#isEscaped) this.#isEscaped = false;
    else if (byte === QUOTE) this.#isInString = !this.#isInString;
    else if (this.#isInString) this.#isEscaped = byte === BACKSLASH;
    else if (byte === OPEN) this.#depth++;
    else if (byte === CLOSE) return --this.#depth <= 0;
    return false;
  }
}
