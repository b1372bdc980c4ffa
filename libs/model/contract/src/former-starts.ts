/**
 * Detects frames from an earlier incarnation of a process. They must be ignored, whether they were
 * sent before a restart or by a process that runs on an old copy of the disk.
 */
import { LRUCache } from 'lru-cache';
import type { Sender } from './frame.ts';

/** The maximum number of tracked senders. Exceeds the number of current and removed members combined. */
const NAMES_MAX = 512;

export class FormerStarts {
  readonly #newest = new LRUCache<string, number>({ max: NAMES_MAX });

  /** Whether a later start of this sender is already known. If not, records this start. */
  isFromEarlierStart({ name, incarnation }: Sender): boolean {
    const newest = this.#newest.get(name);
    if (newest !== undefined && incarnation < newest) return true;
    if (incarnation !== newest) this.#newest.set(name, incarnation);
    return false;
  }
}
