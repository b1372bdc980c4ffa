/**
 * A configuration in memory, which follows its feed.
 *
 * Invariant: `value` is the frozen output of the schema for all prefixes at one revision.
 */
import { messageOf } from '../coordination/error-message.ts';
import { checkFunction } from '../model/checks.ts';
import { isSame } from '../model/plain-data.ts';
import { rethrow } from '../runtime/rethrow.ts';
import type { ConfigCache } from './cache.ts';
import type { ConfigFeed, Reading } from './feed.ts';
import { haveSameEntries } from './state.ts';
import type { ValidState } from './validation.ts';

export interface Config<Value = Record<string, unknown>> extends AsyncDisposable {
  /**
   * The last valid state. A change replaces the object and never modifies it, so keep it in a variable
   * to use several of its members across an `await`.
   */
  readonly value: Value;
  /** The revision of the store that `value` shows. */
  readonly revision: number;
  /**
   * True if the store may have a newer state: `value` is from the cache file, the store is unreachable
   * or refuses the client, its state is invalid, or the configuration is closed.
   */
  readonly isStale: boolean;
  /** Calls the listener now, and with each new value. Returns the function that unsubscribes. */
  subscribe(listener: (value: Value) => void): () => void;
  /** Stops following the store, and waits until the cache file is written. `value` stays readable. */
  close(): Promise<void>;
}

export interface ConfigParts {
  readonly feed: ConfigFeed;
  readonly cache: ConfigCache | undefined;
  readonly report: (error: unknown) => void;
  /** Ends the feed. */
  readonly stop: () => void;
}

export class LiveConfig<Value> implements Config<Value> {
  readonly #parts: ConfigParts;
  readonly #listeners = new Set<() => void>();
  #current: ValidState;
  /** Whether `#current` is the last reading of the feed. */
  #isLastReading = false;
  /** The message of the error that was reported since the last valid reading. */
  #reported: string | undefined;
  #saving: Promise<void> | undefined;

  constructor(first: ValidState, parts: ConfigParts) {
    this.#current = first;
    this.#parts = parts;
  }

  get value(): Value {
    return this.#current.value as Value;
  }

  get revision(): number {
    return this.#current.state.revision;
  }

  get isStale(): boolean {
    return !this.#isLastReading || !this.#parts.feed.isCurrent;
  }

  subscribe(listener: (value: Value) => void): () => void {
    checkFunction(listener, 'the listener');
    const notify = (): void => {
      // As in a view, one listener's error is rethrown asynchronously, and stops no other.
      new Promise((resolve) => resolve(listener(this.value))).catch(rethrow);
    };
    this.#listeners.add(notify);
    notify();
    return () => void this.#listeners.delete(notify);
  }

  async close(): Promise<void> {
    this.#parts.stop();
    await this.#saving;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Takes the next reading of the feed at once. Resolves when the cache file has it. */
  async apply(reading: Reading): Promise<void> {
    const { cache, report } = this.#parts;
    this.#isLastReading = reading.kind === 'valid';
    if (reading.kind !== 'valid') return this.#reportOnce(reading.error);
    this.#reported = undefined;
    const { state, value } = this.#current;
    const isUnchanged = haveSameEntries(state, reading.state) || isSame(value, reading.value);
    this.#current = isUnchanged ? { ...reading, value } : reading;
    this.#saving = cache?.save(reading.state, report);
    // A copy, because a listener that subscribes meanwhile has already got this value.
    for (const notify of isUnchanged ? [] : [...this.#listeners])
      if (this.#listeners.has(notify)) notify();
    await this.#saving;
  }

  #reportOnce(error: unknown): void {
    if (messageOf(error) === this.#reported) return;
    this.#reported = messageOf(error);
    this.#parts.report(error);
  }
}
