/**
 * A weighted semaphore for the memory of requests, with a bounded queue. Timeouts are the caller's
 * responsibility.
 *
 * Invariants
 *   1. Granted permits total at most `bytesMax`. The exception is a single permit of more than
 *      `bytesMax`, which is granted when no other permit is held.
 *   2. Permits are granted in order of arrival, so a large one does not starve.
 */
export interface Permit {
  readonly isGranted: boolean;
  /** Frees the bytes, or leaves the queue. Further calls have no effect. */
  release(): void;
}

interface Claim extends Permit {
  isGranted: boolean;
  readonly bytes: number;
  readonly onGranted: () => void;
}

export class ByteSemaphore {
  readonly #bytesMax: number;
  readonly #waitingMax: number;
  readonly #waiting = new Set<Claim>();
  #grantedBytes = 0;
  #isGranting = false;

  constructor(bytesMax: number, waitingMax: number) {
    this.#bytesMax = bytesMax;
    this.#waitingMax = waitingMax;
  }

  /** `onGranted` is called only for a permit that has had to wait. Returns undefined if the queue is full. */
  acquire(bytes: number, onGranted: () => void): Permit | undefined {
    const isGranted = this.#waiting.size === 0 && this.#fits(bytes);
    if (!isGranted && this.#waiting.size >= this.#waitingMax) return undefined;
    const claim: Claim = { isGranted, bytes, onGranted, release: () => this.#release(claim) };
    if (isGranted) this.#grantedBytes += bytes;
    else this.#waiting.add(claim);
    return claim;
  }

  #fits(bytes: number): boolean {
    return this.#grantedBytes === 0 || this.#grantedBytes + bytes <= this.#bytesMax;
  }

  #release(claim: Claim): void {
    if (claim.isGranted) this.#grantedBytes -= claim.bytes;
    claim.isGranted = false;
    this.#waiting.delete(claim);
    // `onGranted` may call `release` at once. The loop in `#grantWaiting` is then already running,
    // so do not recurse.
    if (!this.#isGranting) this.#grantWaiting();
  }

  #grantWaiting(): void {
    this.#isGranting = true;
    try {
      for (const claim of this.#waiting) {
        if (!this.#fits(claim.bytes)) return;
        this.#waiting.delete(claim);
        this.#grantedBytes += claim.bytes;
        claim.isGranted = true;
        claim.onGranted();
      }
    } finally {
      this.#isGranting = false;
    }
  }
}
