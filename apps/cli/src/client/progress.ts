/** Reports progress on standard error: one updating line on a terminal, and periodic lines with --progress. */
const INTERVAL_MS = 1_000;

export class Progress {
  readonly #isShown: boolean;
  readonly #label: string;
  #shownAt = performance.now();
  #needsNewline = false;
  #width = 0;
  count = 0;

  constructor(label: string, isRequested: boolean) {
    this.#label = label;
    this.#isShown = isRequested || process.stderr.isTTY;
  }

  add(count: number): void {
    this.count += count;
    this.report(() => this.toString());
  }

  /** Shows the text, at most once per `INTERVAL_MS`. */
  report(formatText: () => string): void {
    const now = performance.now();
    if (!this.#isShown || now - this.#shownAt < INTERVAL_MS) return;
    this.#shownAt = now;
    this.#needsNewline = process.stderr.isTTY;
    const text = formatText();
    // Pad with spaces, because the previous line may have been longer.
    process.stderr.write(this.#needsNewline ? `\r${text.padEnd(this.#width)}` : `${text}\n`);
    this.#width = text.length;
  }

  /** Ends the progress line. Call it before printing anything else to standard error. */
  end(): void {
    if (this.#needsNewline) process.stderr.write('\n');
    this.#needsNewline = false;
  }

  toString(): string {
    return `${this.count.toLocaleString('en')} ${this.#label}`;
  }
}
