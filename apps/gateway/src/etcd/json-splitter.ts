/** Cuts the body of a stream into its JSON objects, which follow each other with or without space. */
const [QUOTE, BACKSLASH, OPEN, CLOSE] = Buffer.from('"\\{}');

export class JsonSplitter {
  #parts: Buffer[] = [];
  #bytes = 0;
  #depth = 0;
  #isInString = false;
  #isEscaped = false;

  /** Of what has begun and is not complete. */
  get pendingBytes(): number {
    return this.#bytes;
  }

  /** The texts that end in `chunk`. Their syntax is not checked. */
  push(chunk: Buffer): string[] {
    const texts: string[] = [];
    let start = 0;
    for (let at = 0; at < chunk.length; at++) {
      if (!this.#endsWith(chunk[at])) continue;
      this.#parts.push(chunk.subarray(start, at + 1));
      texts.push(this.rest());
      start = at + 1;
    }
    this.#parts.push(chunk.subarray(start));
    this.#bytes += chunk.length - start;
    return texts;
  }

  /** Takes what is pending. */
  rest(): string {
    const text = Buffer.concat(this.#parts).toString();
    this.#parts = [];
    this.#bytes = 0;
    return text;
  }

  #endsWith(byte: number | undefined): boolean {
    if (this.#isEscaped) this.#isEscaped = false;
    else if (byte === QUOTE) this.#isInString = !this.#isInString;
    else if (this.#isInString) this.#isEscaped = byte === BACKSLASH;
    else if (byte === OPEN) this.#depth++;
    else if (byte === CLOSE) return --this.#depth <= 0;
    return false;
  }
}
