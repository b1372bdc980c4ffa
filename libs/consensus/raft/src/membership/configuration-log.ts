/**
 * The configurations of a log, oldest first: the one at its base, then one per configuration entry. The newest one is in
 * effect as soon as it is in the log, committed or not (thesis 4.1). When its entry is truncated, the one before is in
 * effect again.
 *
 * Invariants: there is always a configuration; indexes strictly ascend; the first is at or below
 * the log's base.
 */
import { assert, type LogIndex } from '@kvstore/std';
import type { Configuration, ConfigurationAt } from './configuration.ts';

export class ConfigurationLog {
  #all: ConfigurationAt[];

  constructor(base: ConfigurationAt, rest: readonly ConfigurationAt[]) {
    this.#all = [base];
    for (const { index, configuration } of rest) this.append(index, configuration);
  }

  get latest(): ConfigurationAt {
    return this.#all[this.#all.length - 1] as ConfigurationAt;
  }

  append(index: LogIndex, configuration: Configuration): void {
    assert(index > this.latest.index, 'configurations must be appended in index order');
    this.#all.push({ index, configuration });
  }

  /** Drops the configurations of entries above `last`. */
  truncate(last: LogIndex): void {
    while (this.#all.length > 1 && this.latest.index > last) this.#all.pop();
    assert(this.latest.index <= last, 'the configuration at the base must not be truncated');
  }

  /** The configuration in effect at `index`, which is not below the log's base. */
  at(index: LogIndex): ConfigurationAt {
    let found = this.#all[0] as ConfigurationAt;
    for (const each of this.#all) if (each.index <= index) found = each;
    return found;
  }

  /** The configuration in effect at `index`, and all later ones. */
  since(index: LogIndex): readonly ConfigurationAt[] {
    return this.#all.slice(this.#all.indexOf(this.at(index)));
  }

  /** Called when the log was compacted up to `index`. */
  compactTo(index: LogIndex): void {
    this.#all = [...this.since(index)];
  }

  /** Called when the whole log was replaced. */
  reset(base: ConfigurationAt): void {
    this.#all = [base];
  }
}
