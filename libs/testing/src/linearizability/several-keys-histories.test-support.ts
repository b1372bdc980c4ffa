/**
 * Random histories on several keys that are correct by construction, and the same with an error.
 */
import { SeededRandom } from '@kvstore/std';
import { answer, type State } from './plain-store.test-support.ts';
import type { AnyOperation, Compare, TransactionStep } from './several-keys.ts';

export interface Shape {
  readonly seed: number;
  readonly operations: number;
  readonly keys: number;
  /** Approximate number of operations that are in flight at a time. */
  readonly overlap: number;
  readonly unknownPercent: number;
}

/**
 * An operation takes effect at one moment between its call and its return. Without an answer, it
 * takes effect at any later time, or never.
 */
export function makeHistory({
  seed,
  operations,
  keys,
  overlap,
  unknownPercent,
}: Shape): AnyOperation[] {
  const random = new SeededRandom(seed);
  const requests = new Requests(random, keys);
  const plans = Array.from({ length: operations }, (_, client) => {
    const call = random.below(operations * 10);
    const effect = call + random.below(overlap * 10);
    const isUnknown = random.below(100) < unknownPercent;
    const lateness = isUnknown ? random.below(operations * 5) : 0;
    const times = { call, return: effect + random.below(overlap * 10) };
    const isLost = isUnknown && random.below(3) === 0;
    return { client, isUnknown, isLost, times, effect: effect + lateness };
  });
  let state: State = new Map();
  let revision = 0;
  return plans
    .toSorted((a, b) => a.effect - b.effect)
    .flatMap(({ client, isUnknown, isLost, times }) => {
      // A change of a key that is in no range.
      if (random.below(8) === 0) revision += 1;
      const request = requests.next(revision);
      const common = { client, protocol: 'grpc', ...times } as const;
      const operation = { ...request, ...common } as AnyOperation;
      const unknown = { kind: 'unknown', code: 'COMMIT_UNKNOWN' } as const;
      if (isLost)
        return isReading(operation) ? [] : [{ ...operation, result: unknown } as AnyOperation];
      let { after, result } = answer(state, operation, revision + 1);
      if (after === state) ({ after, result } = answer(state, operation, revision));
      else revision += 1;
      state = after;
      if (!isUnknown) return [{ ...operation, result: requests.someOf(result) } as AnyOperation];
      return isReading(operation) ? [] : [{ ...operation, result: unknown } as AnyOperation];
    });
}

/** Changes one number, or exchanges an answer. The result is usually wrong, but not always. */
export function withSomethingWrong(history: readonly AnyOperation[], seed: number): AnyOperation[] {
  if (history.length === 0) return [];
  const random = new SeededRandom(seed);
  const at = random.below(history.length);
  const chosen = history[at] as AnyOperation;
  const others = history.filter((each) => each !== chosen);
  if (random.below(6) === 0) return others;
  const alike = others.filter(({ kind }) => kind === chosen.kind);
  const other = alike[random.below(Math.max(1, alike.length))];
  const takesOther = other !== undefined && isReading(chosen) && random.below(3) === 0;
  const result = takesOther ? other.result : withOtherNumber(chosen.result, random);
  return history.map((each) => (each === chosen ? ({ ...each, result } as AnyOperation) : each));
}

function withOtherNumber<Value>(value: Value, random: SeededRandom): Value {
  const copy = structuredClone(value);
  const places: (readonly [Record<string, unknown>, string])[] = [];
  const collect = (within: unknown): void => {
    if (typeof within !== 'object' || within === null) return;
    const fields = within as Record<string, unknown>;
    for (const [name, field] of Object.entries(fields)) {
      if (typeof field === 'number' || typeof field === 'boolean') places.push([fields, name]);
      else collect(field);
    }
  };
  collect(copy);
  const place = places[random.below(Math.max(1, places.length))];
  if (place === undefined) return copy;
  const [fields, name] = place;
  const before = fields[name];
  const number = Number(before) + (random.below(2) === 0 ? 1 : -1);
  fields[name] = typeof before === 'boolean' ? !before : Math.max(0, number);
  return copy;
}

function isReading({ kind }: AnyOperation): boolean {
  return kind === 'get' || kind === 'range';
}

/** Requests of clients that know the store's revisions. */
class Requests {
  readonly #random: SeededRandom;
  readonly #keys: number;

  constructor(random: SeededRandom, keys: number) {
    this.#random = random;
    this.#keys = keys;
  }

  next(revision: number): object {
    const key = this.#key();
    const condition = this.#oneOf<object>([
      {},
      {},
      { condition: { kind: 'absent' } },
      { condition: { kind: 'mod-revision', modRevision: Math.max(1, this.#near(revision)) } },
    ]);
    return this.#oneOf<() => object>([
      () => ({ kind: 'get', key }),
      () => ({ kind: 'put', key, value: this.#value(), ...condition }),
      () => ({ kind: 'delete', key, ...condition }),
      () => ({ kind: 'range', ...this.#range() }),
      () => ({ kind: 'delete-range', ...this.#range() }),
      () => this.#transaction(revision),
      () => this.#transaction(revision),
      () => this.#transaction(revision),
    ])();
  }

  /** Removes some fields, because not every protocol returns all of them. */
  someOf<Result extends object>(result: Result): Result {
    const hides = this.#random.below(2) === 0;
    if (!hides || !('kind' in result)) return result;
    const optional: Readonly<Record<string, string>> = {
      written: 'createRevision',
      deleted: 'existed',
      'carried-out': 'failed',
    };
    return { ...result, [optional[result.kind as string] ?? '']: undefined };
  }

  #transaction(revision: number): object {
    const compares = this.#some(2, () => this.#compare(revision));
    const [success, failure] = [this.#steps(), compares.length === 0 ? [] : this.#steps()];
    return { kind: 'transaction', compares, success, failure };
  }

  #steps(): TransactionStep[] {
    const written = new Set<string>();
    return this.#some(3, () => this.#step()).filter(({ kind, key }) => {
      if (kind === 'get') return true;
      const isFirst = !written.has(key);
      written.add(key);
      return isFirst;
    });
  }

  #step(): TransactionStep {
    const key = this.#key();
    return this.#oneOf<TransactionStep>([
      { kind: 'put', key, value: this.#value() },
      { kind: 'add', key, by: this.#random.below(5) - 2 },
      { kind: 'get', key },
      { kind: 'delete', key },
    ]);
  }

  #compare(revision: number): Compare {
    const key = this.#key();
    const relation = this.#oneOf(['equal', 'equal', 'not-equal'] as const);
    const shared = { key, relation };
    return this.#oneOf<Compare>([
      { ...shared, target: 'value', operand: this.#value() },
      { ...shared, target: 'exists', operand: this.#random.below(2) },
      { ...shared, target: 'version', operand: this.#random.below(3) },
      { ...shared, target: 'mod-revision', operand: this.#near(revision) },
      { ...shared, target: 'create-revision', operand: this.#near(revision) },
    ]);
  }

  #range(): { readonly from: string; readonly to: string } {
    const from = this.#random.below(this.#keys);
    return { from: `k${from}`, to: `k${from + 1 + this.#random.below(this.#keys - from)}` };
  }

  #near(revision: number): number {
    return Math.max(0, revision - this.#random.below(3));
  }

  #key(): string {
    return `k${this.#random.below(this.#keys)}`;
  }

  #value(): string {
    return this.#oneOf(['1', '2', 'x', 'y', `u${this.#random.below(1000)}`]);
  }

  #oneOf<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)] as Item;
  }

  #some<Item>(max: number, make: () => Item): Item[] {
    return Array.from({ length: this.#random.below(max + 1) }, make);
  }
}
