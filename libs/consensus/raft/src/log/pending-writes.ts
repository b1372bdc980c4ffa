/**
 * Appends that were handed to the driver and not yet reported durable, oldest first.
 *
 * Why a queue: it is not enough to ask whether the log has the reported term at the reported index.
 * An entry can be appended, overwritten by another leader's, and appended again before the first
 * report arrives. That report is about the first write, and a later write, still in progress, cuts
 * the entry off again. Counting the report would acknowledge an entry that a crash could lose. So
 * each pending write records the index up to which it proves the log durable, and a truncation
 * lowers that index. A report is matched to the oldest pending write with its position.
 */
import type { LogIndex, Term } from '@kvstore/std';

interface Write {
  readonly index: LogIndex;
  readonly term: Term;
  /** When the write is durable, so is the log up to here. Lowered when entries are truncated. */
  proves: LogIndex;
}

export class PendingWrites {
  readonly #writes: Write[] = [];

  /** Records that entries up to `index`, of `term`, were handed out. */
  add(index: LogIndex, term: Term): void {
    this.#writes.push({ index, term, proves: index });
  }

  /** Called when the log is truncated after `last`, or replaced by a leader's base. */
  truncate(last: LogIndex): void {
    for (const write of this.#writes) if (write.proves > last) write.proves = last;
  }

  /**
   * The write that ends at `index` of `term` is durable, and with it every older one. Returns up to which index that
   * proves the log durable; undefined when no such write is pending.
   */
  complete(index: LogIndex, term: Term): LogIndex | undefined {
    const at = this.#writes.findIndex((write) => write.index === index && write.term === term);
    if (at < 0) return undefined;
    const proves = (this.#writes[at] as Write).proves;
    if (at === 0) this.#writes.shift();
    else this.#writes.splice(0, at + 1);
    return proves;
  }
}
