import {
  ClientScript,
  deleted,
  found,
  notFound,
  UNKNOWN,
  written,
} from './history.test-support.ts';
import type { Operation } from './history.ts';
import { checkLinearizability, type CheckResult, describeCheck } from './linearizability.ts';
import { simulate } from './simulated-store.test-support.ts';

const a = new ClientScript(1);
const b = new ClientScript(2);
const c = new ClientScript(3);

function rulesOf(history: readonly Operation[]): string[] {
  return checkLinearizability(history).violations.map(({ rule }) => rule);
}

test('an empty history is accepted', () => {
  expect(checkLinearizability([]).kind).toBe('ok');
});

describe('rejects', () => {
  test('a stale read', () => {
    const history = [
      a.put([0, 1], 'v1', written(1, 1)),
      a.put([2, 3], 'v2', written(2, 2)),
      b.get([4, 5], found('v1', 1, 1)),
    ];
    expect(rulesOf(history)).toEqual(['revision-order']);
  });

  test('a write that was applied twice, detected by the version that others were given', () => {
    const history = [a.put([0, 1], 'v1', written(1, 1)), b.put([2, 3], 'v2', written(3, 3))];
    expect(rulesOf(history)).toEqual(['order']);
  });

  test('a write that was applied twice, detected by its two mod revisions', () => {
    const history = [
      a.put([0, 9], 'v1', UNKNOWN),
      b.get([1, 2], found('v1', 1, 1)),
      b.get([3, 4], found('v1', 2, 2)),
    ];
    expect(rulesOf(history)).toEqual(['value-twice']);
  });

  test('an unknown write that was applied twice around a delete', () => {
    const history = [
      a.put([0, 1], 'v1', UNKNOWN),
      b.delete([2, 3], deleted(2, true)),
      c.delete([4, 5], deleted(4, true)),
    ];
    expect(rulesOf(history)).toEqual(['order']);
  });

  test('a value that was never written', () => {
    expect(rulesOf([b.get([0, 1], found('v1', 1, 1))])).toContain('value-origin');
  });

  test('one revision for two changes', () => {
    const other = new ClientScript(2, 'other');
    const history = [a.put([0, 9], 'v1', written(1, 1)), other.put([0, 9], 'v2', written(1, 1))];
    expect(rulesOf(history)).toEqual(['revision-shared']);
  });

  test('versions that fall while mod revisions grow', () => {
    const history = [
      a.put([0, 99], 'v1', UNKNOWN),
      a.put([0, 99], 'v2', UNKNOWN),
      b.get([1, 9], found('v1', 3, 5, { createRevision: 1 })),
      c.get([1, 9], found('v2', 2, 6, { createRevision: 1 })),
    ];
    expect(rulesOf(history)).toContain('version-order');
  });

  test('an acknowledged write that an unknown one cannot have replaced yet', () => {
    const history = [
      a.put([0, 1], 'v1', written(1, 1)),
      b.get([2, 3], notFound(1)),
      c.delete([4, 5], UNKNOWN),
    ];
    expect(rulesOf(history)).toEqual(['order']);
  });
});

describe('explains', () => {
  const explanations = (history: readonly Operation[]): string =>
    checkLinearizability(history)
      .violations.map(({ explanation }) => explanation)
      .join('\n\n');

  test('a broken rule by the two operations that contradict each other', () => {
    const history = [
      a.put([0, 1], 'v1', written(1, 1)),
      a.put([2, 3], 'v2', written(2, 2)),
      b.get([3.25, 5.5], found('v1', 1, 1)),
    ];
    expect(explanations(history)).toMatchInlineSnapshot(`
     "revision-order: an answer shows revision 1, although revision 2 was known before it was asked for
       client  via   operation          result                      call  return
       c1      rest  put "k"    = "v2"  version 2 mod 2            0.000   1.000  [----------]
       c2      rest  get "k"            "v1" version 1 mod 1 at 1  1.250   3.500                [------------------------]"
    `);
  });

  test('a key without an order by the shortest stretch that has none', () => {
    const before = simulate({ seed: 7, clients: 4, operations: 200, keys: 1 });
    const last = Math.max(...before.map((each) => each.return));
    const revision = Math.max(
      ...before.map(({ result }) => ('revision' in result ? result.revision : 0)),
    );
    const on = (client: number): ClientScript => new ClientScript(client, 'key-0');
    const history = [
      ...before,
      on(7).delete([last + 1, last + 2], deleted(revision + 1)),
      on(7).put([last + 3, last + 4], 'v1', written(1, revision + 2)),
      on(8).put([last + 3.5, last + 9], 'v2', UNKNOWN),
      on(9).get([last + 5, last + 6], found('v1', 1, revision + 2)),
      on(9).get([last + 7, last + 8], notFound(revision + 2)),
      on(9).get([last + 9, last + 10], notFound(revision + 2)),
    ];
    expect(explanations(history)).toMatchInlineSnapshot(`
     "order: no order of these operations on "key-0" gives these results (whatever it held before)
       client  via   operation            result                        call  return
     ? c8      rest  put "key-0"  = "v2"  unknown: COMMIT_UNKNOWN      0.000       ?  [--------------------------------------->
       c9      rest  get "key-0"          "v1" version 1 mod 67 at 67  1.500   2.500             [------]
       c9      rest  get "key-0"          not found at 67              3.500   4.500                           [------]
     ? may or may not have happened, at any time after its call"
    `);
  });

  test('a key that already had a value at the start', () => {
    const history = [a.put([0, 1], 'v2', written(2, 2))];
    expect(explanations(history)).toMatchInlineSnapshot(`
     "order: no order of these operations on "k" gives these results (a key that does not exist at first)
       client  via   operation          result            call  return
       c1      rest  put "k"    = "v2"  version 2 mod 2  0.000   1.000  [--------------------------------------]"
    `);
  });
});

test('an abandoned search does not count as a success', () => {
  const history = simulate({ seed: 1, clients: 8, operations: 100, keys: 1 });
  const result: CheckResult = checkLinearizability(history, { configurationsMax: 10 });
  expect(result.kind).toBe('gave-up');
  expect(result.gaveUp).toEqual([{ key: 'key-0', operations: 100, configurations: 11 }]);
  expect(describeCheck(result)).toContain('gave up on key "key-0": 100 operations');
});

test('a violation elsewhere counts more than a search that is given up', () => {
  const history = [
    ...simulate({ seed: 1, clients: 8, operations: 100, keys: 1 }),
    a.put([1e6, 1e6 + 1], 'v2', written(2, 1e6)),
  ];
  const result = checkLinearizability(history, { configurationsMax: 10 });
  expect(result.kind).toBe('violation');
  expect(result.gaveUp).toHaveLength(1);
});

test.each([1, 20])('64 clients and 50,000 operations on %i keys are checked', (keys) => {
  const history = simulate({
    seed: 5,
    clients: 64,
    operations: 50_000,
    keys,
    unknownPercent: 1,
    refusedPercent: 1,
  });
  const { kind, counts } = checkLinearizability(history);
  expect(kind).toBe('ok');
  expect(counts.operations).toBe(50_000);
  expect(counts.unknown).toBeGreaterThan(100);
});
