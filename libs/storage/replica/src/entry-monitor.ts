/**
 * Observes each log entry that a process applies, so that the process can identify an entry that
 * crashes it. If a monitor throws, the store must be discarded.
 */
import type { WorkObserver } from '@kvstore/state-machine';
import type { LogIndex } from '@kvstore/std';

export interface EntryMonitor extends WorkObserver {
  /**
   * Called before an entry is applied. Returns true to ask for an estimate of the entry's work. The
   * estimate is then passed to the inherited `onHeavyWork`, still before the entry is applied.
   */
  beforeApply(index: LogIndex): boolean;
  /** Called when applying the entry has thrown. */
  onApplyFailed(error: unknown): void;
  /** Called when the entries up to `index` are durable, and will not be applied again. */
  onDurable(index: LogIndex): void;
}
