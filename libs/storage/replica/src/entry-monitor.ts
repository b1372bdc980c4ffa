/**
 * The port by which a process observes entries that might crash it. If a monitor throws, the store
 * must be discarded.
 */
import type { WorkObserver } from '@kvstore/state-machine';
import type { LogIndex } from '@kvstore/std';

export interface EntryMonitor extends WorkObserver {
  /**
   * Called before an entry is applied. Return true to receive its estimated work first, through
   * `onHeavy`.
   */
  begin(index: LogIndex): boolean;
  /** Called when applying the entry has thrown. */
  failed(error: unknown): void;
  /** Called when the entries up to `index` are durable, and will not be applied again. */
  durable(index: LogIndex): void;
}
