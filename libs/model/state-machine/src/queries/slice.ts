/**
 * Limits the work for one page of a query, because log entries and other requests are processed on
 * the same thread. Every page advances by at least one key, so a sequence of pages comes to an end.
 */

/** Versions that one page may examine. */
const VERSIONS_MAX = 10_000;
/** The number of versions examined between clock checks. */
const VERSIONS_PER_CLOCK_CHECK = 64;

export class Slice {
  readonly #isTimeUp: () => boolean;
  #versionsLeft: number;
  #untilClockCheck = VERSIONS_PER_CLOCK_CHECK;
  #hasProgress = false;
  #isOverBudget = false;

  constructor(isTimeUp: () => boolean, versionsMax = VERSIONS_MAX) {
    this.#isTimeUp = isTimeUp;
    this.#versionsLeft = versionsMax;
  }

  /** Whether the page must end before the next key. */
  get isSpent(): boolean {
    return this.#isOverBudget && this.#hasProgress;
  }

  /** Records that the page has moved past a key, whether it was returned or not. */
  recordProgress(): void {
    this.#hasProgress = true;
  }

  /** Counts examined versions, or other work that takes as long. */
  spend(versions: number): void {
    this.#versionsLeft -= versions;
    this.#untilClockCheck -= versions;
    if (this.#versionsLeft <= 0) this.#isOverBudget = true;
    if (this.#untilClockCheck > 0) return;
    this.#untilClockCheck = VERSIONS_PER_CLOCK_CHECK;
    this.#isOverBudget ||= this.#isTimeUp();
  }
}
