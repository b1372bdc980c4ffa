/**
 * Compares random queries with plain arrays. Between their pages, keys are written, removed and
 * expire.
 */
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { compareBytes, encodeUtf8, equalBytes, type Revision, sharesPrefix } from '@kvstore/std';
import { amount, history, range } from '@kvstore/testing';
import type { Command } from '../commands/command.ts';
import { del, put } from '../machine.test-support.ts';
import { hex, MemoryStore } from '../keys/memory-store.test-support.ts';
import { Model, type ModelValue } from '../model.test-support.ts';
import { type AppliedEntry, StateMachine } from '../state-machine.ts';
import type { NamespaceCount } from './known-counts.ts';
import type { NamespacesQuery } from './namespaces.ts';
import { decodeQuery, decodeResult, encodeQuery, type Query, type ResultOf } from './query.ts';
import type { RangeResult } from './range-result.ts';
import type { RangeQuery } from './range.ts';
import type { ReadPoint } from './read-point.ts';
import * as fc from 'fast-check';

const NAMESPACES = ['a', 'a.b'];
/** Keys of bytes that matter for bounds, escaping and common prefixes. */
const text = fc
  .array(fc.constantFrom(0, 0x2f, 0x2f, 0x61, 0xff), { maxLength: 3 })
  .map((bytes) => Uint8Array.from(bytes));
const key = text.filter((bytes) => bytes.length > 0);

const bound = fc.oneof(
  { weight: 3, arbitrary: fc.constant(new Uint8Array(0)) },
  { weight: 1, arbitrary: text },
);

const write = fc.record({
  namespace: fc.constantFrom(...NAMESPACES),
  key,
  ttlMs: fc.option(fc.constantFrom(1, 40, 3000), { nil: undefined }),
  isRemoved: fc.boolean(),
  /** Gives some keys more versions than a walk steps over. */
  times: fc.oneof(
    { weight: 9, arbitrary: fc.constant(1) },
    { weight: 1, arbitrary: fc.integer({ min: 14, max: 40 }) },
  ),
});
const entry = fc.record({
  advance: fc.constantFrom(0, 1, 40, 3000),
  writes: fc.array(write, { maxLength: 9 }),
});
const page = fc.record({
  limit: fc.constantFrom(0, 1, 3, 9, 1000, 1000),
  bytesMax: fc.constantFrom(0, 100, 100_000),
  isTimeUp: fc.boolean(),
  between: fc.array(entry, { maxLength: 1 }),
});
const asked = fc.record({
  namespace: fc.constantFrom(...NAMESPACES, ...NAMESPACES, 'none'),
  prefix: bound,
  from: bound,
  to: fc.option(text, { nil: undefined, freq: 1 }),
  reverse: fc.boolean(),
  give: fc.constantFrom('entries' as const, 'keys' as const, 'count' as const),
  delimiter: fc.option(fc.constantFrom('/', '//', 'a', '').map(encodeUtf8), { nil: undefined }),
});

class Pair {
  readonly machine = new StateMachine(new MemoryStore(), APPLY_FEATURES);
  readonly model = new Model();
  #now = 1_000_000;
  #batchNo = 0;
  #session = 0;

  constructor() {
    this.#session = 1024;
    this.#apply([{ kind: 'register-session', ttlMs: 1e12 }], 0);
  }

  write({ advance, writes }: typeof entry extends fc.Arbitrary<infer T> ? T : never): void {
    this.#now += advance;
    const commands = writes.flatMap(({ namespace, key: on, ttlMs, isRemoved, times }) => {
      const command = isRemoved
        ? del('', { namespace, key: on })
        : put('', 'value', { namespace, key: on, ttlMs });
      return Array.from({ length: times }, () => command);
    });
    this.#apply(commands, this.#session);
  }

  #apply(commands: readonly Command[], session: number): void {
    const batchNo = ++this.#batchNo;
    const applied = {
      index: this.machine.appliedIndex + 1,
      term: 1,
      opening: false,
      stamp: this.#now,
      batches: [{ session, batchNo, doneBelow: batchNo, commands }],
    } as unknown as AppliedEntry;
    expect(this.machine.apply(applied).outcomes).toEqual(this.model.apply(applied));
  }

  ask<Asked extends Query>(query: Asked, isTimeUp = false): ResultOf<Asked> {
    const answer = this.machine.query(decodeQuery(encodeQuery(query)), () => isTimeUp);
    // Encoded, because the store's bytes are not valid after the next write.
    const result = decodeResult<Asked>(query.kind, answer.slice());
    if ('kind' in result) throw new Error(result.kind);
    return result;
  }

  /** The live keys, in order. */
  live(namespace: string, at: ReadPoint): { readonly key: Uint8Array; value: ModelValue }[] {
    return [...this.model.keys.values()]
      .filter((each) => each.namespace === namespace)
      .map((each) => ({
        key: each.key,
        value: this.model.at(namespace, each.key, at.revision) as ModelValue,
      }))
      .filter(({ value }) => value !== undefined && (value.expiresAt ?? Infinity) > at.logTime!)
      .toSorted((a, b) => compareBytes(a.key, b.key));
  }
}

/** The keys and common prefixes that the whole listing must have, each once. */
function expected(pair: Pair, query: RangeQuery, at: ReadPoint): string[] {
  const { prefix, from, to, delimiter } = query;
  const items: string[] = [];
  for (const { key: each, value } of pair.live(query.namespace, at)) {
    if (!sharesPrefix(each, prefix, prefix.length) || compareBytes(each, from) < 0) continue;
    if (to !== undefined && to.length > 0 && compareBytes(each, to) >= 0) continue;
    const end = endOfDelimiter(each, prefix.length, delimiter);
    const item =
      end === undefined ? `${hex(each)} ${value.revision}` : `${hex(each.slice(0, end))}…`;
    if (!items.includes(item)) items.push(item);
  }
  return query.reverse ? items.toReversed() : items;
}

function endOfDelimiter(
  each: Uint8Array,
  start: number,
  delimiter: Uint8Array | undefined,
): number | undefined {
  if (delimiter === undefined || delimiter.length === 0) return undefined;
  for (let at = start; at + delimiter.length <= each.length; at++) {
    const end = at + delimiter.length;
    if (equalBytes(each.subarray(at, end), delimiter)) return end;
  }
  return undefined;
}

function itemsOf({ entries, prefixes }: RangeResult): { keys: string[]; prefixes: string[] } {
  return {
    keys: entries.map((each) => `${hex(each.key)} ${each.modRevision}`),
    prefixes: prefixes.map((each) => `${hex(each)}…`),
  };
}

const entries = fc.array(entry, { minLength: 1, maxLength: 12 });
const parameters = { numRuns: amount(150, 3000) };

test('the pages of a range are the range as it was when the first one was read', async () => {
  await fc.assert(
    fc.property(
      entries,
      asked,
      fc.array(page, { minLength: 1, maxLength: 5 }),
      (log, wanted, pages) => {
        const pair = new Pair();
        for (const each of log) pair.write(each);
        const query = range(wanted);
        // The read point of the first page is not used, because for a count it may lack the log
        // time.
        const present = pair.ask(range(), false).at;
        const found = { keys: [] as string[], prefixes: [] as string[] };
        let count = 0;
        let at: ReadPoint | undefined;
        let resumeAt: Uint8Array | undefined;
        for (let number = 0; ; number++) {
          const { limit, bytesMax, isTimeUp, between } = pages[number % pages.length]!;
          const result = pair.ask({ ...query, limit, bytesMax, at, resumeAt }, isTimeUp);
          const { keys, prefixes } = itemsOf(result);
          if (query.give !== 'count') expect(result.count).toBeLessThanOrEqual(Math.max(1, limit));
          expect(keys.length + prefixes.length).toBe(query.give === 'count' ? 0 : result.count);
          for (const { record } of result.entries) {
            expect(record?.modRevision === undefined).toBe(query.give !== 'entries');
          }
          found.keys.push(...keys);
          found.prefixes.push(...prefixes);
          count += result.count;
          expect(result.at).toEqual((at ??= result.at));
          ({ resumeAt } = result);
          if (resumeAt === undefined) break;
          for (const each of between) pair.write(each);
        }
        expect(at.revision).toBe(present.revision);
        const items = expected(pair, query, query.give === 'count' ? present : at);
        expect(count).toBe(items.length);
        if (query.give === 'count') return;
        expect(found.keys).toEqual(items.filter((item) => !item.endsWith('…')));
        expect(found.prefixes).toEqual(items.filter((item) => item.endsWith('…')));
      },
    ),
    parameters,
  );
});

test('the pages of a history are every version that existed when the first page was read', async () => {
  await fc.assert(
    fc.property(entries, fc.array(page, { minLength: 1, maxLength: 3 }), (log, pages) => {
      const pair = new Pair();
      for (const each of log) pair.write(each);
      for (const { namespace, key: on, versions } of pair.model.keys.values()) {
        const all = versions.map(({ revision, command }) => [revision, command !== undefined]);
        const found: unknown[] = [];
        let below: Revision | undefined;
        for (let number = 0; ; number++) {
          const { limit, bytesMax, isTimeUp } = pages[number % pages.length]!;
          const query = history('', { namespace, key: on, below, limit, bytesMax });
          const result = pair.ask(query, isTimeUp);
          expect(result.versions.length).toBeLessThanOrEqual(Math.max(1, limit));
          for (const each of result.versions) found.push([each.modRevision, each.kind === 'value']);
          below = result.resumeBelow;
          if (below === undefined) break;
        }
        expect(found).toEqual(all.toReversed());
      }
    }),
    parameters,
  );
});

test('the slices of a count of namespaces add up to what was live at the first slice', async () => {
  await fc.assert(
    fc.property(entries, entry, (log, between) => {
      const pair = new Pair();
      for (const each of log) pair.write(each);
      const sums = new Map<string, NamespaceCount>();
      let query: NamespacesQuery = { kind: 'namespaces', at: undefined, resumeAt: undefined };
      for (;;) {
        const { at, namespaces, resumeAt } = pair.ask(query, true);
        for (const { name, keys, bytes } of namespaces) {
          const sum = sums.get(name) ?? { name, keys: 0, bytes: 0 };
          sums.set(name, { name, keys: sum.keys + keys, bytes: sum.bytes + bytes });
        }
        query = { ...query, at, resumeAt };
        if (resumeAt === undefined) break;
        pair.write(between);
      }
      const counts = NAMESPACES.map((name) => {
        const live = pair.live(name, query.at!);
        const bytes = live.reduce(
          (sum, { key: each, value }) => sum + each.length + value.command!.value.length,
          0,
        );
        return { name, keys: live.length, bytes };
      });
      expect([...sums.values()]).toEqual(counts.filter(({ keys }) => keys > 0));
    }),
    parameters,
  );
});
