/** Reads and writes an integer key as a number, whether it is stored as JSON or as text. */
import { checkFunction, checkInteger, checkName, describeValue, invalid } from '../model/checks.ts';
import type { Entry } from '../model/entry.ts';
import type { IncrementOptions, MessageOptions, ReadOptions } from '../model/options.ts';

/** The part of the client that a counter needs. */
interface CounterClient {
  get(key: string, options?: ReadOptions): Promise<Entry | undefined>;
  increment(key: string, by?: number, options?: IncrementOptions): Promise<number>;
  update(
    key: string,
    change: (value: unknown, entry: Entry | undefined) => unknown,
    options?: MessageOptions,
  ): Promise<unknown>;
}

/** A missing key counts as 0. */
export class Counter {
  readonly key: string;
  readonly #kv: CounterClient;

  constructor(kv: CounterClient, key: string) {
    checkName(key, 'the key');
    this.key = key;
    this.#kv = kv;
  }

  async get(options?: ReadOptions): Promise<number> {
    return integerOf(await this.#kv.get(this.key, options));
  }

  /** Returns the sum. */
  increment(by = 1, options?: IncrementOptions): Promise<number> {
    return this.#kv.increment(this.key, by, options);
  }

  /** An atomic read-modify-write, as `KvClient.update`. Returns the new value. */
  async update(change: (value: number) => number, options?: MessageOptions): Promise<number> {
    checkFunction(change, 'change');
    let next = 0;
    const write = (_value: unknown, entry: Entry | undefined) => {
      next = change(integerOf(entry));
      checkInteger(next, 'the new value of a counter');
      return next;
    };
    await this.#kv.update(this.key, write, options);
    return next;
  }
}

/** Whether the store can add to this text. */
export function isIntegerText(value: unknown): value is string {
  return (
    typeof value === 'string' && /^-?\d{1,16}$/.test(value) && Number.isSafeInteger(Number(value))
  );
}

/** Parses the value by the same rules as the store's `increment`. */
function integerOf(entry: Entry | undefined): number {
  if (entry === undefined) return 0;
  const text = entry.text();
  if (isIntegerText(text)) return Number(text);
  throw invalid(
    `${describeValue(entry.key)} is not a counter: its value is ${describeValue(text)}`,
  );
}
