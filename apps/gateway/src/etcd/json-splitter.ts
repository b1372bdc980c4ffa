/**
 * Splits the body of a stream into its JSON objects. Objects need not be separated by white space,
 * and may span chunks. So the end of each is found by counting the braces outside of strings.
 */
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
      const endsObject = this.#consume(chunk[at]);
      if (!endsObject) continue;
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

  /** Advances by one byte. Returns true if that byte closes an outermost object. */
  #consume(byte: number | undefined): boolean {
    if (this.#isInString) {
      if (this.#isEscaped) this.#isEscaped = false;
      else if (byte === BACKSLASH) this.#isEscaped = true;
      else if (byte === QUOTE) this.#isInString = false;
      return false;
    }
    if (byte === QUOTE) this.#isInString = true;
    else if (byte === OPEN) this.#depth++;
    else if (byte === CLOSE) this.#depth--;
    return byte === CLOSE && this.#depth <= 0;
  }
}
