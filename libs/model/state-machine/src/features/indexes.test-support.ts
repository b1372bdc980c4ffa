/** For tests: commands that add and remove indexes, and queries of them. */
import { decodeIndexState, INDEX_KIND, indexId, parseField } from '@kvstore/features/indexes/apply';
import { assert, decodeUtf8, encodeUtf8 } from '@kvstore/std';
import { change, definitionsOf } from './definitions.test-support.ts';
import type { IndexQuery, IndexResult } from '../formats/index-query.ts';
import { encodeIndexSpec, type IndexField } from '../formats/index-spec.ts';
import type { TestMachine } from '../machine.test-support.ts';
import { decodeQuery, decodeResult, encodeQuery } from '../queries/query.ts';

export function addIndex(name: string, fields: string[], { prefix = '', isUnique = false } = {}) {
  const parsed = fields.map((field) => parseField(field) as IndexField);
  const body = encodeIndexSpec({ prefix: encodeUtf8(prefix), fields: parsed, isUnique });
  return change(indexId('default', name), { kind: 'set', body });
}

export function removeIndex(name: string) {
  return change(indexId('default', name), { kind: 'delete' });
}

export function stateOf(machine: TestMachine, name: string) {
  const [found] = definitionsOf(machine, [INDEX_KIND, 'default', name]).definitions;
  if (found === undefined) return undefined;
  const state = decodeIndexState(found.state);
  return { ...state, key: decodeUtf8(state.key), otherKey: decodeUtf8(state.otherKey) };
}

export function indexQuery(name: string, more: Partial<IndexQuery> = {}): IndexQuery {
  return {
    kind: 'index',
    namespace: 'default',
    name,
    equal: [],
    from: undefined,
    to: undefined,
    reverse: false,
    keysOnly: false,
    limit: 1_000,
    bytesMax: 1_000_000,
    at: undefined,
    resumeAt: undefined,
    ...more,
  };
}

export function ask({ machine }: TestMachine, query: IndexQuery, isTimeUp = false): IndexResult {
  const bytes = machine.query(decodeQuery(encodeQuery(query)), () => isTimeUp);
  const result = decodeResult<IndexQuery>('index', bytes);
  assert(!('kind' in result), 'the point cannot be read');
  return result;
}

/** The keys of all pages. */
export function found(machine: TestMachine, first: IndexQuery, isTimeUp = false): string[] {
  const keys: string[] = [];
  for (let query: IndexQuery | undefined = first; query !== undefined;) {
    const { status, page }: IndexResult = ask(machine, query, isTimeUp);
    assert(page !== undefined, `the index is ${status}`);
    keys.push(...page.entries.map(({ key }) => decodeUtf8(key)));
    query = page.resumeAt && { ...first, at: page.at, resumeAt: page.resumeAt };
  }
  return keys;
}

/** The sum of the counts of all pages. */
export function counted(machine: TestMachine, first: IndexQuery): number {
  let { at, resumeAt } = first;
  let count = 0;
  do {
    const { page } = ask(machine, { ...first, countOnly: true, at, resumeAt });
    assert(page?.entries.length === 0, 'a count has a page without entries');
    count += page.count;
    ({ at, resumeAt } = page);
  } while (resumeAt !== undefined);
  return count;
}

/** Applies entries without commands until nothing is left to do. Returns how many. */
export function settle(machine: TestMachine): number {
  let steps = 0;
  for (; machine.machine.hasBackgroundWork; steps++) machine.entry([]);
  return steps;
}
