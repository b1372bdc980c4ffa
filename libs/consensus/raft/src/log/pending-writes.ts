/**
 * Appends that were handed to the driver (the code that does the Raft core's I/O) and not yet
 * reported durable, oldest first.
 *
 * The driver reports a write by the index and term of its last entry. Finding that entry in the log
 * does not prove it durable. Suppose write 1 appends entry E, write 2 overwrites E for another
 * leader, and write 3 appends E again. When write 1 is reported, the log has E, but a crash after
 * write 2 would lose it.
 *
 * So each pending write records the index up to which it proves the log durable, and a truncation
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

  /** Records a write that was handed to the driver. `index` and `term` are those of its last entry. */
  add(index: LogIndex, term: Term): void {
    this.#writes.push({ index, term, proves: index });
  }

  /** Called when the log is truncated after `last`, or replaced by a leader's base. */
  truncate(last: LogIndex): void {
    for (const write of this.#writes) if (write.proves > last) write.proves = last;
  }

  /**
   * Records that the write ending at `index` and `term` is durable, and with it every older write.
   * Returns the index up to which the log is now proven durable, or undefined if no such write is
   * pending.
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
