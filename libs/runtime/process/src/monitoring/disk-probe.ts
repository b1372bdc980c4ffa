/**
 * Periodically checks that a data directory's disk works, even while the store is idle. A round has
 * two checks: the directory is in place (not removed or replaced), and a small write becomes
 * durable.
 *
 * Other users of the disk can also wait for a missing directory to return (`untilInPlace`). They
 * make the directory check themselves, outside the rounds.
 *
 * Invariants
 *   1. One round runs at a time, so blocked threads do not pile up on a stalled disk.
 *   2. A stall is measured by counting calls of `tick`, not by a clock. A paused or busy process
 *      misses ticks, so its delay is not mistaken for a stalled disk. Nor is a clock that jumps.
 */
import type { DirectoryFault, DiskFault } from '@kvstore/contract';
import { errorCode } from '@kvstore/lifecycle';
import { crash, DiskError } from '@kvstore/std';

export interface DiskProbeOptions {
  /** Checks that the data directory is still in place. Resolves to undefined if it is. */
  readonly checkDirectory: () => Promise<DirectoryFault | undefined>;
  readonly write: () => Promise<void>;
  readonly isStopping: () => boolean;
}

const ROUND_TICKS = 2;
export const STALL_TICKS = 5;
/** Errors of the disk itself. A lack of space or descriptors is reported by the writers that it affects. */
const DISK_ERROR_CODES: ReadonlySet<string | undefined> = new Set([
  'EIO',
  'EROFS',
  'ESTALE',
  'ENOTCONN',
]);

export class DiskProbe {
  readonly #options: DiskProbeOptions;
  #ticks = 0;
  /** The tick at which the pending `checkDirectory` or `write` call began. Undefined between rounds. */
  #pendingSinceTick: number | undefined;
  #isStalled = false;
  #error: string | undefined;
  #directoryFault: DirectoryFault | undefined;
  #nextTick: PromiseWithResolvers<void> | undefined;

  constructor(options: DiskProbeOptions) {
    this.#options = options;
  }

  get fault(): DiskFault | undefined {
    if (this.#directoryFault !== undefined) return this.#directoryFault;
    if (this.#isStalled) return 'disk-stalled';
    return this.#error === undefined ? undefined : 'disk-failing';
  }

  /** The system's error code behind `disk-failing`. */
  get error(): string | undefined {
    return this.#error;
  }

  /**
   * Called once a second. Starts a round every `ROUND_TICKS` ticks, unless one is still running.
   * The disk counts as stalled once a pending call has lasted `STALL_TICKS` ticks, including this
   * one.
   */
  tick(): void {
    const isRoundDue = this.#ticks % ROUND_TICKS === 0;
    this.#ticks += 1;
    this.wake();
    if (this.#pendingSinceTick !== undefined) {
      const pendingTicks = this.#ticks - this.#pendingSinceTick;
      if (pendingTicks >= STALL_TICKS) this.#isStalled = true;
    } else if (isRoundDue) {
      this.#runRound().catch(crash);
    }
  }

  /** Makes the callers of `untilInPlace` check again. */
  wake(): void {
    this.#nextTick?.resolve();
    this.#nextTick = undefined;
  }

  /**
   * Resolves when the data directory is in place. Rejects if the process stops first. Before the
   * first tick, probing has not started, so nothing is checked.
   */
  async untilInPlace(): Promise<void> {
    if (this.#ticks === 0) return;
    while (!(await this.#isInPlace())) {
      if (this.#options.isStopping()) {
        throw new DiskError('NOT_FOUND', 'the data directory was removed or replaced');
      }
      this.#nextTick ??= Promise.withResolvers();
      await this.#nextTick.promise;
    }
  }

  /** Checks again, because the directory may have been replaced since the last round. */
  async #isInPlace(): Promise<boolean> {
    // Ignore errors: the caller's own disk operation will report them.
    await this.#checkDirectory().catch(() => undefined);
    return this.#directoryFault === undefined;
  }

  /** Runs the two checks. The count towards a stall restarts for each of them. */
  async #runRound(): Promise<void> {
    try {
      this.#pendingSinceTick = this.#ticks;
      await this.#checkDirectory();
      this.#pendingSinceTick = this.#ticks;
      if (this.#directoryFault === undefined) await this.#options.write();
      this.#error = undefined;
    } catch (error) {
      this.#error = DISK_ERROR_CODES.has(errorCode(error)) ? errorCode(error) : undefined;
    }
    this.#pendingSinceTick = undefined;
    this.#isStalled = false;
  }

  async #checkDirectory(): Promise<void> {
    this.#directoryFault = await this.#options.checkDirectory();
  }
}
