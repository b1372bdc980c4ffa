import { encodeUtf8 } from '@kvstore/std';
import { FOLDER_TRANSACTIONS_LEVEL, JSON_COUNTERS_LEVEL } from '../feature-level.ts';
import type { Compare } from '../keys/compare.ts';
import { put, TestMachine } from '../machine.test-support.ts';
import { RejectCode, type TransactionOutcome } from '../outcomes/outcome.ts';
import { decodeRecord } from '../records/stored-record.ts';
import { checkStore } from '../store-check.test-support.ts';
import type { Operation } from '../transactions/operation.ts';
import { requiredLevelOf } from './command-codec.ts';
import type { TransactionCommand } from './transaction.ts';

const bytes = encodeUtf8;
const content = { contentType: 'text/plain', tags: [], ttlMs: undefined };
const putOf = (key: string, value: string): Operation => {
  return { kind: 'put', key: bytes(key), value: bytes(value), ...content };
};
const add = (key: string, by: number): Operation => ({ kind: 'add', key: bytes(key), by });
const get = (key: string): Operation => ({ kind: 'get', key: bytes(key) });
const remove = (key: string): Operation => ({ kind: 'delete', key: bytes(key) });
const compare = (key: string, target: string, relation: string, operand: number | string) =>
  ({
    key: bytes(key),
    target,
    relation,
    operand: typeof operand === 'string' ? bytes(operand) : operand,
  }) as Compare;

function transaction(more: Partial<TransactionCommand>): TransactionCommand {
  const write = { namespace: 'default', principal: 'alice', idempotencyKey: undefined, digest: 0 };
  return { kind: 'transaction', ...write, compares: [], success: [], failure: [], ...more };
}

let machine: TestMachine;
beforeEach(() => {
  machine = new TestMachine();
  machine.raise();
});
afterEach(() => checkStore(machine.store));

const run = (more: Partial<TransactionCommand>, stamp?: number): TransactionOutcome => {
  const [outcome] = machine.run([transaction(more)], stamp === undefined ? {} : { stamp });
  expect(outcome?.kind).toBe('transaction');
  return outcome as TransactionOutcome;
};

test('all of its changes share one revision, and become visible together', () => {
  machine.run([put('b', 'old'), put('c', 'old')]);
  const { revision, results } = run({ success: [putOf('a', '1'), remove('b'), putOf('c', '2')] });
  expect(revision).toBe(3);
  expect(results).toMatchObject([
    { kind: 'put', version: 1, createRevision: 3 },
    { kind: 'deleted', existed: true },
    { kind: 'put', version: 2, createRevision: 2 },
  ]);
  expect(['a', 'b', 'c'].map((key) => machine.text(key))).toEqual(['1', 'not-found', '2']);
  expect(['a', 'b', 'c'].map((key) => machine.text(key, 2))).toEqual(['not-found', 'old', 'old']);
});

test('a stamped put stores the log time and the revision before it as its tag', () => {
  machine.run([put('b', 'old')]);
  const stamped = { ...putOf('a', '1'), isStamped: true } as const;
  const [, got] = run({ success: [stamped, get('a')] }, 5_000_000).results;
  const record = got?.kind === 'got' && got.record && decodeRecord(got.record);
  expect(record).toMatchObject({ tags: [{ name: 'stamp', value: '5000000.1' }] });
});

test('a transaction that changes nothing takes no revision', () => {
  const { revision, results } = run({ success: [remove('a'), get('a')] });
  expect(revision).toBe(0);
  expect(results).toEqual([
    { kind: 'deleted', existed: false },
    { kind: 'got', modRevision: 0 },
  ]);
});

test('a get sees what the operations before it have done, and no later ones', () => {
  machine.run([put('a', '1'), put('b', '1')]);
  const { results } = run({
    success: [get('a'), putOf('a', '2'), get('a'), remove('b'), get('b')],
  });
  const got = results.flatMap((result) => (result.kind === 'got' ? [result.modRevision] : []));
  expect(got).toEqual([1, 3, 0]);
});

test('a get includes its record if the record is small and the outcome has room', () => {
  const keys = Array.from({ length: 20 }, (_, i) => `k${i}`);
  machine.run([put('large', 'x'.repeat(1_000)), ...keys.map((key) => put(key, 'y'.repeat(900)))]);
  const { results } = run({ success: ['large', ...keys].map(get) });
  const records = results.map((result) => result.kind === 'got' && result.record);
  const values = records.map((record) => record && decodeRecord(record)).filter(Boolean);
  expect(records[0]).toBe(undefined);
  expect(values).toHaveLength(16);
  expect(values[0]).toMatchObject({ kind: 'value', version: 1, value: Buffer.alloc(900, 'y') });
});

test("when a compare fails, the other list is carried out, and the key's actual state is reported", () => {
  machine.run([put('a', '1'), put('a', '2')]);
  const compares = [
    compare('a', 'version', 'equal', 2),
    compare('a', 'mod-revision', 'equal', 1),
    compare('x', 'exists', 'equal', 1),
  ];
  const outcome = run({ compares, success: [remove('a')], failure: [get('a')] });
  expect(outcome).toMatchObject({
    succeeded: false,
    failed: [
      { place: 1, modRevision: 2, version: 2 },
      { place: 2, modRevision: 0, version: 0 },
    ],
    results: [{ kind: 'got', modRevision: 2 }],
  });
  expect(machine.text('a')).toBe('2');
});

test.each<[string, string, string, number | string, boolean]>([
  ['a', 'version', 'greater', 1, true],
  ['a', 'version', 'less', 2, false],
  ['a', 'create-revision', 'equal', 1, true],
  ['a', 'mod-revision', 'not-equal', 2, false],
  ['a', 'exists', 'equal', 1, true],
  ['a', 'value', 'equal', '2', true],
  ['a', 'value', 'less', '10', false],
  ['a', 'value', 'greater', '10', true],
  ['x', 'version', 'equal', 0, true],
  ['x', 'create-revision', 'less', 1, true],
  ['x', 'exists', 'equal', 0, true],
  ['x', 'value', 'equal', '', false],
  ['x', 'value', 'not-equal', 'a', false],
])('%s: %s is %s %s: %s', (key, target, relation, operand, holds) => {
  machine.run([put('a', '1'), put('a', '2')]);
  const compares = [compare(key, target, relation, operand)];
  expect(run({ compares }).succeeded).toBe(holds);
});

test('an addition keeps everything else about the key, and begins at 0', () => {
  machine.run([put('n', '40', { contentType: 'application/json', ttlMs: 5_000 })], { stamp: 1000 });
  const { results } = run({ success: [add('n', 2), add('new', -7)] }, 2000);
  expect(results).toMatchObject([
    { kind: 'added', value: 42, version: 2, expiresAt: 6000 },
    { kind: 'added', value: -7, version: 1, expiresAt: undefined },
  ]);
  expect(machine.get('n')).toMatchObject({ contentType: 'application/json', expiresAt: 6000 });
  expect(machine.text('new')).toBe('-7');
});

test.each([
  [JSON_COUNTERS_LEVEL - 1, 'text/plain'],
  [JSON_COUNTERS_LEVEL, 'application/json'],
])('at level %i, an addition to a new key or a text stores %s', (level, contentType) => {
  machine = new TestMachine();
  machine.raise(level);
  machine.run([put('old', '007')]);
  run({ success: [add('old', 1), add('new', 8)] });
  for (const key of ['old', 'new'])
    expect([machine.text(key), machine.get(key)]).toMatchObject(['8', { contentType }]);
});

test.each(['x', '', '1.5', '１', ' 1', '1e3', '99999999999999999', '9007199254740991'])(
  'nothing is changed when one addition meets %j',
  (value) => {
    machine.run([put('n', value)]);
    const [outcome] = machine.run([transaction({ success: [putOf('a', '1'), add('n', 1)] })]);
    expect(outcome).toMatchObject({ kind: 'rejected', code: 5, revision: 1, actualVersion: 1 });
    expect(machine.text('a')).toBe('not-found');
  },
);

test('a number that would be rounded is refused, also when the sum is small', () => {
  machine.run([put('n', '9007199254740993')]);
  const [outcome] = machine.run([transaction({ success: [add('n', -Number.MAX_SAFE_INTEGER)] })]);
  expect(outcome).toMatchObject({ kind: 'rejected', code: 5 });
  expect(machine.text('n')).toBe('9007199254740993');
});

test('an expired key is removed first, in its own revision', () => {
  machine.run([put('a', '1', { ttlMs: 10 })], { stamp: 1000 });
  const compares = [compare('a', 'exists', 'equal', 0)];
  const { revision, results } = run(
    { compares, success: [putOf('a', '2'), putOf('b', '2')] },
    2000,
  );
  expect(revision).toBe(3);
  expect(results).toMatchObject([{ version: 1 }, { version: 1 }]);
});

test.each<[string, Partial<TransactionCommand>, string]>([
  ['writes a key twice', { success: [putOf('a', '1'), get('b'), remove('a')] }, 'operation 2'],
  ['writes no key', { failure: [{ kind: 'delete', key: bytes('') }] }, 'operation 0'],
  ['has 4,097 operations', { success: Array.from({ length: 4_097 }, () => get('a')) }, '4096'],
])('a transaction that %s changes nothing', (_, more, detail) => {
  const [outcome] = machine.run([transaction(more)]);
  expect(outcome).toMatchObject({
    kind: 'rejected',
    code: 1,
    detail: expect.stringContaining(detail),
  });
  expect(machine.machine.revision).toBe(0);
});

test('a retry with the same idempotency key is answered alike', () => {
  const more = { idempotencyKey: 'x', digest: 7, success: [add('n', 1)] };
  expect(run(more)).toEqual(run(more));
  expect(machine.text('n')).toBe('1');
});

describe('4,096 comparisons with a large value', () => {
  const many = (...how: [target: string, relation: string, operand: string]) =>
    transaction({ compares: Array.from({ length: 4_096 }, () => compare('a', ...how)) });

  beforeEach(() => void machine.run([put('a', '7'.repeat(300_000))]));

  test.each([
    ['decimal', 'greater', false],
    ['value', 'equal', false],
    ['value', 'not-equal', true],
  ])('do not read it if its length decides: %s %s', (target, relation, succeeded) => {
    expect(machine.run([many(target, relation, '5')])).toMatchObject([{ succeeded }]);
  });

  test('are refused once they have read 32 MiB', () => {
    expect(machine.run([many('value', 'greater', '5')])).toMatchObject([
      { code: RejectCode.tooManyKeys, detail: expect.stringContaining('32 MiB') },
    ]);
  });
});

describe('a condition on a range', () => {
  const asRead = (revision: number, count: number) => ({
    ranges: [{ key: bytes('a'), end: bytes('c'), revision, count }],
    success: [putOf('z', '1')],
  });

  beforeEach(() => {
    machine.run([put('a', '1'), { ...put('b', '1'), ttlMs: 1_000 }], { stamp: 5_000_000 });
  });

  test.each<[string, readonly Operation[], boolean]>([
    ['a write beside it', [putOf('c', '1')], true],
    ['a new key', [putOf('aa', '1')], false],
    ['an update', [putOf('a', '1')], false],
    ['a delete', [remove('b')], false],
    ['a delete and a new key', [remove('b'), putOf('aa', '1')], false],
  ])('after %s', (_, success, holds) => {
    run({ success }, 5_000_000);
    expect(run(asRead(2, 2), 5_000_000).succeeded).toBe(holds);
  });

  test('fails once a key has expired, even if it is not removed yet', () => {
    const backlog = Array.from({ length: 100 }, (_, n) => ({ ...put(`x${n}`, '1'), ttlMs: 500 }));
    machine.run(backlog, { stamp: 5_000_000 });
    const { failed } = run({ ...asRead(2, 2), success: [] }, 5_001_000);
    expect(failed).toEqual([{ place: 0, modRevision: 1, version: 1 }]);
    expect(machine.text('b', machine.machine.revision)).toBe('1');
  });

  test('has its place before the comparisons', () => {
    const compares = [compare('a', 'version', 'equal', 7)];
    const { failed } = run({ ...asRead(1, 2), compares }, 5_000_000);
    expect(failed.map(({ place }) => place)).toEqual([0, 1]);
  });
});

test.each<[string, Partial<TransactionCommand>]>([
  ['513 operations', { success: Array.from({ length: 513 }, () => get('a')) }],
  ['a range', { ranges: [{ key: bytes(''), end: bytes(''), revision: 0, count: 0 }] }],
])('a transaction with %s needs a level that the previous release lacks', (_, more) => {
  expect(requiredLevelOf(transaction(more))).toBe(FOLDER_TRANSACTIONS_LEVEL);
});
