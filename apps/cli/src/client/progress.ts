/** Reports progress on standard error: one updating line on a terminal, and periodic lines with --progress. */
const EVERY_MS = 1_000;

export class Progress {
  readonly #isShown: boolean;
  readonly #what: string;
  #shownAt = performance.now();
  #isOpen = false;
  #width = 0;
  count = 0;

  constructor(what: string, isAsked: boolean) {
    this.#what = what;
    this.#isShown = isAsked || process.stderr.isTTY;
  }

  add(count: number): void {
    this.count += count;
    this.report(() => this.toString());
  }

  /** Shows the text, at most once per `EVERY_MS`. */
  report(formatText: () => string): void {
    const now = performance.now();
    if (!this.#isShown || now - this.#shownAt < EVERY_MS) return;
    this.#shownAt = now;
    this.#isOpen = process.stderr.isTTY;
    const text = formatText();
    // Pad with spaces, because the previous line may have been longer.
    process.stderr.write(this.#isOpen ? `\r${text.padEnd(this.#width)}` : `${text}\n`);
    this.#width = text.length;
  }

  /** Ends the progress line. Call it before printing anything else to standard error. */
  end(): void {
    if (this.#isOpen) process.stderr.write('\n');
    this.#isOpen = false;
  }

  toString(): string {
    return `${this.count.toLocaleString('en')} ${this.#what}`;
  }
}
