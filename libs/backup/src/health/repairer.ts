/**
 * Checks the primary backup destination regularly, and repairs it from the cluster. If the archived
 * log has a gap (the fault `OUT_OF_RANGE`), the missing entries are archived again. Any other
 * fault, or a gap that persists, triggers a new backup, which uploads the damaged files again.
 *
 * A "setup fault" is not repaired: one that may come from this service's encryption key or version
 * instead of from damage. With a wrong key, a new backup would upload the seemingly damaged files
 * again, now encrypted with the wrong key. Older backups share those files, and would be ruined.
 */
import type { Timers } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import type { DestinationHealth } from './destination-health.ts';
import { isSetupFault } from './health-record.ts';

/**
 * The results of `check` and `backUp` show in `health.state`. Both callbacks throw `BackupError`
 * after reporting it themselves.
 */
export interface RepairerOptions {
  readonly health: DestinationHealth;
  readonly timers: Timers;
  readonly check: () => Promise<void>;
  /** Makes the archiver resume at the first gap. */
  readonly rearchiveFromGap: () => void;
  /** Resolves when the new backup has been verified. */
  readonly backUp: () => Promise<void>;
}

/** Limits repair backups, so that they do not fill a destination that corrupts every write. */
const BACKUPS_MAX = 3;
/**
 * How long to wait for the archiver to fill a gap. The archiver buffers entries for one second
 * before it writes them.
 */
const REFILL_MS = 3_000;

export class Repairer {
  readonly #options: RepairerOptions;
  #running: Promise<void> | undefined;
  #backupCount = 0;
  #isStopped = false;

  constructor(options: RepairerOptions) {
    this.#options = options;
  }

  /** Checks and repairs, or joins the run in progress. Rejects only on a bug. */
  run(): Promise<void> {
    this.#running ??= this.#repair()
      .catch((error: unknown) => {
        if (!(error instanceof BackupError)) throw error;
      })
      .finally(() => (this.#running = undefined));
    return this.#running;
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  /**
   * Allows further backups, once the destination is restorable or the operator may have fixed the
   * cause.
   */
  reset(): void {
    this.#backupCount = 0;
  }

  stop(): void {
    this.#isStopped = true;
  }

  get #shouldRepair(): boolean {
    const { fault } = this.#options.health.state;
    if (fault === undefined || isSetupFault(fault)) return false;
    return this.#backupCount < BACKUPS_MAX && !this.#isStopped;
  }

  async #repair(): Promise<void> {
    const { health, timers, check, rearchiveFromGap, backUp } = this.#options;
    await check();
    if (this.#shouldRepair && health.state.fault?.code === 'OUT_OF_RANGE') {
      rearchiveFromGap();
      await new Promise<void>((resolve) => void timers.after(REFILL_MS, resolve));
      if (this.#shouldRepair) await check();
    }
    while (this.#shouldRepair) {
      await backUp();
      this.#backupCount += 1;
    }
    if (health.state.isRestorable === true) this.reset();
  }
}
