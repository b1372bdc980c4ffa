/** Lists the backups within a time limit, even while the target (the backup destination) does not answer. */
import type { Timers } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import type { BackupList } from '../repository/backup-records.ts';
import { withTimeout } from './with-timeout.ts';

/**
 * Shorter than the timeout of a request to the backup service, so that the requester still gets an
 * answer.
 */
const LIST_TIMEOUT_MS = 2_500;

export class CachedList {
  readonly #read: () => Promise<BackupList>;
  readonly #targetName: string;
  readonly #timers: Timers;
  /**
   * A listing that has timed out but is still running. Later calls wait for it instead of starting
   * another, so that requests to a hanging target do not pile up.
   */
  #overdueListing: Promise<BackupList> | undefined;
  #last: BackupList | undefined;

  constructor(read: () => Promise<BackupList>, targetName: string, timers: Timers) {
    this.#read = read;
    this.#targetName = targetName;
    this.#timers = timers;
  }

  /** The most recently read list. */
  get last(): BackupList | undefined {
    return this.#last;
  }

  /** Lists the backups without a timeout. Throws `BackupError`. */
  async list(): Promise<BackupList> {
    return (this.#last = await this.#read());
  }

  /** Lists the backups within `LIST_TIMEOUT_MS`. Throws `BackupError`. */
  async listWithTimeout(): Promise<BackupList> {
    const listing = this.#overdueListing ?? this.list();
    const list = await withTimeout(listing, LIST_TIMEOUT_MS, this.#timers);
    if (list !== undefined) return list;
    if (this.#overdueListing === undefined) {
      this.#overdueListing = listing;
      const forget = (): void => void (this.#overdueListing = undefined);
      listing.then(forget, forget);
    }
    throw new BackupError(
      'TARGET_UNREACHABLE',
      `${this.#targetName} did not respond in time, so its backups cannot be listed now`,
      'Check that it is running and reachable from this machine. Backups resume automatically.',
    );
  }
}
