/**
 * Observes each log entry that a process applies, so that the process can identify an entry that
 * crashes it. If a monitor throws, the store must be discarded.
 */
import type { WorkObserver } from '@kvstore/state-machine';
import type { LogIndex } from '@kvstore/std';

export interface EntryMonitor extends WorkObserver {
  /**
   * Called before an entry is applied. If this returns true, the inherited `onHeavyWork` is called next
   * with an estimate of the entry's work, still before it is applied.
   */
  beforeApply(index: LogIndex): boolean;
  /** Called when applying the entry has thrown. */
  onApplyFailed(error: unknown): void;
  /** Called when the entries up to `index` are durable, and will not be applied again. */
  onDurable(index: LogIndex): void;
}
