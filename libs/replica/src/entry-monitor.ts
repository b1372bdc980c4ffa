/** The port by which a process learns of the entries that may end it. If a monitor throws, the store must be discarded. */
import type { WorkObserver } from '@kvstore/state-machine';
import type { LogIndex } from '@kvstore/std';

export interface EntryMonitor extends WorkObserver {
  /** An entry is about to be applied. Returns true to get its estimated work first, by `onHeavy`. */
  begin(index: LogIndex): boolean;
  /** Applying the entry has thrown. */
  failed(error: unknown): void;
  /** The entries up to this one will not be applied again. */
  durable(index: LogIndex): void;
}
