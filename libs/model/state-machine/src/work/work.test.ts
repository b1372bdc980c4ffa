import { assert, encodeUtf8 } from '@kvstore/std';
import type { Command } from '../commands/command.ts';
import type { PutCommand } from '../commands/put.ts';
import { HEAVY_WRITES_LEVEL, WORK_LIMIT_LEVEL } from '../feature-level.ts';
import { addIndex, settle, stateOf } from '../features/indexes.test-support.ts';
import { applied, del, put, write } from '../machine.test-support.ts';
import { deleteOf, nested, putOf } from '../nested/nested.test-support.ts';
import { RejectCode } from '../outcomes/outcome.ts';
import {
  BY_TAG,
  deleteAll,
  heavyKey,
  heavyPuts,
  isDeferred,
  MeasuredMachine,
  MIB,
  runAll,
  TOO_MANY,
  workLimit,
} from './heavy.test-support.ts';
import { WORK_LIMIT_MIN, workLimitFor } from './work-limit.ts';
import { STEP_WORK_BUDGET } from './work-meter.ts';

/** A step ends after the key that completes it. */
const STEP_BYTES = STEP_WORK_BUDGET + MIB;
const ABOVE_LIMIT = { code: RejectCode.workLimit, detail: expect.stringContaining('16777216') };
const LARGE = JSON.stringify({ text: 'x'.repeat(300_000) });

function indexed(puts: readonly PutCommand[] = [], index: Command = BY_TAG): MeasuredMachine {
  const machine = new MeasuredMachine();
  runAll(machine, [index, ...puts]);
  return machine;
}

function transaction(success: readonly PutCommand[], idempotencyKey?: string): Command {
  return { kind: 'transaction', ...write, idempotencyKey, compares: [], success, failure: [] };
}

function grant(machine: MeasuredMachine): number {
  const [outcome] = machine.run([{ kind: 'lease-grant', ...write, ttlMs: 10_000 }]);
  assert(outcome?.kind === 'leased', 'no lease was granted');
  return outcome.lease;
}

const keysOf = ({ machine }: MeasuredMachine): number => machine.statistics.keys;

describe('a batch', () => {
  test('is applied up to a step of work, and the prices of this level never change', () => {
    const machine = indexed();
    const outcomes = machine.run(heavyPuts(9));
    expect(outcomes.findIndex(isDeferred)).toBe(7);
    // The author of each put takes 12 bytes.
    expect([keysOf(machine), machine.machine.lastEntryWork]).toEqual([7, 4_210_850 + 7 * 12]);
    expect(machine.entryBytesMax).toBeLessThan(machine.machine.lastEntryWork);
  });

  test('is applied as a whole at earlier levels', () => {
    const machine = new MeasuredMachine(WORK_LIMIT_LEVEL - 1);
    machine.run([BY_TAG, transaction(heavyPuts(TOO_MANY)), put('after', '')]);
    expect(keysOf(machine)).toBe(TOO_MANY + 1);
  });

  test.each<Command>([
    { ...del('large'), kind: 'patch', patch: encodeUtf8('{"a":1}'), ttlMs: 'keep' },
    { ...del('large'), kind: 'set-ttl', ttlMs: 1_000 },
  ])('of $kind commands counts the value that each copies', (command) => {
    const machine = indexed([put('large', LARGE)]);
    runAll(machine, Array<Command>(20).fill(command));
    expect(machine.get('large')).toMatchObject({ version: 21 });
    expect(machine.entryBytesMax).toBeLessThan(STEP_BYTES);
  });

  test('does not overtake a deferred one of its session, except to keep a lease alive', () => {
    const machine = indexed();
    const lease = grant(machine);
    const session = machine.register();
    const send = (batchNo: number, doneBelow: number, commands: readonly Command[]) =>
      applied(machine.entry([{ session, batchNo, doneBelow, commands }])).map(isDeferred);
    const light = put('light', '', { idempotencyKey: 'once' });
    send(1, 1, heavyPuts(9));
    expect(send(2, 1, [light, { kind: 'lease-keep-alive', ...write, lease }])).toEqual([
      true,
      false,
    ]);
    expect(send(3, 2, [light])).toEqual([true]);
    expect(machine.run([put('of another session', '')])).toMatchObject([{ kind: 'put' }]);
    expect(send(4, 4, [light])).toEqual([false]);
    expect(machine.get('light')).toMatchObject({ version: 1 });
  });
});

describe('the outcome of a batch', () => {
  const heavy = [put('light', ''), transaction(heavyPuts(9)), put('deferred', '')];
  const heavyOf = (machine: MeasuredMachine, commands: readonly Command[]) => {
    const [outcome] = machine.entry([
      { session: machine.register(), batchNo: 1, doneBelow: 1, commands },
    ]);
    assert(outcome?.kind === 'applied', 'the batch was refused');
    return outcome.heavy;
  };

  test('names its costliest command if that is heavy, or the batch did a step of work', () => {
    expect(heavyOf(indexed(), heavy)).toMatchObject({ position: 1 });
    const large = Array.from({ length: 15 }, (_, n) => put(`large${n}`, LARGE));
    expect(heavyOf(indexed(), large.slice(0, 12))).toBeUndefined();
    expect(heavyOf(indexed(), large)).toBeDefined();
    expect(heavyOf(indexed(), heavyPuts(1))).toMatchObject({ position: 0 });
    const earlier = new MeasuredMachine(HEAVY_WRITES_LEVEL - 1);
    expect(heavyOf(earlier, [BY_TAG, ...heavy])).toBeUndefined();
  });

  test.each<[string, Command, number, boolean]>([
    ['a recent write', put('other', ''), 1_000, true],
    ['an old write', put('other', ''), 3_000, false],
    ['a keep-alive', { kind: 'keep-alive' }, 1_000, false],
  ])('says whether %s of another session is a rival', (_, command, laterMs, hasRivals) => {
    const machine = indexed();
    machine.run([command], { stamp: 10_000 });
    machine.clock(10_000 + laterMs);
    expect(heavyOf(machine, heavy)).toEqual({ position: 1, hasRivals });
  });
});

describe('a transaction', () => {
  test('above the limit changes nothing, also if its index comes in the same entry', () => {
    const machine = new MeasuredMachine();
    const heavy = transaction(heavyPuts(TOO_MANY), 'once');
    expect(machine.run([BY_TAG, heavy])[1]).toMatchObject(ABOVE_LIMIT);
    expect(machine.machine.revision).toBe(0);
    expect(machine.run([workLimit(20 * MIB), heavy])[1]).toMatchObject({ succeeded: true });
    expect(machine.entryBytesMax).toBeLessThan(20 * MIB);
  });

  test('counts the values that it keeps', () => {
    const keys = Array.from({ length: 60 }, (_, n) => `large${n}`);
    const machine = indexed(keys.map((key) => put(key, LARGE)));
    const kept = nested(keys.map((key) => putOf(key, '', { keepsValue: true })));
    expect(machine.run([kept])).toMatchObject([ABOVE_LIMIT]);
  });
});

describe('a range', () => {
  test('that cannot be deleted atomically is deleted in steps', () => {
    const machine = indexed(heavyPuts(TOO_MANY));
    expect(machine.run([nested([deleteOf('h', 'i')])])).toMatchObject([ABOVE_LIMIT]);
    for (let step = deleteAll(); ;) {
      const [outcome] = machine.run([step]);
      assert(outcome?.kind === 'range-deleted' && outcome.deleted > 0, 'a step deleted nothing');
      if (outcome.next === undefined) break;
      step = { ...deleteAll(outcome.next), notAfter: outcome.before };
    }
    expect([keysOf(machine), stateOf(machine, 'by-tag')?.rows]).toEqual([0, 0]);
    expect(machine.entryBytesMax).toBeLessThan(STEP_BYTES);
  });

  test('that fits the limit is deleted in one revision', () => {
    const outcomes = indexed(heavyPuts(10)).run([deleteAll()]);
    expect(outcomes).toMatchObject([{ deleted: 10, next: undefined }]);
  });
});

describe('expired keys are removed in steps', () => {
  const UNIQUE = addIndex('by-tag', ['each:/tags'], { isUnique: true });
  const numbers = Array.from({ length: 36 }, (_, n) => n);
  const gets = numbers.map((n) => ({ kind: 'get', key: encodeUtf8(heavyKey(n)) }) as const);

  test.each<[string, Command]>([
    ['a transaction', { kind: 'transaction', ...write, compares: [], success: gets, failure: [] }],
    ['a unique index', put('a', JSON.stringify({ tags: numbers.map((n) => `${n}.0`) }))],
    ['a build', addIndex('other', ['/name'])],
  ])('when %s meets them', (_name, command) => {
    const machine = indexed(heavyPuts(numbers.length, { ttlMs: 5 }), UNIQUE);
    const batch = { session: machine.register(), batchNo: 1, doneBelow: 1, commands: [command] };
    machine.entry([batch], { stamp: 5 });
    expect(runAll(machine, [command])[0]?.kind).not.toBe('rejected');
    settle(machine);
    expect(keysOf(machine)).toBe(command.kind === 'put' ? 1 : 0);
    expect(machine.entryBytesMax).toBeLessThan(2 * STEP_BYTES);
  });
});

describe('a lease', () => {
  test('accepts as many keys as can expire in one revision, in an entry of its own', () => {
    const machine = indexed();
    const lease = grant(machine);
    const puts = heavyPuts(TOO_MANY, { lease });
    const last = puts.at(-1) as PutCommand;
    const refusal = { code: RejectCode.leaseWorkLimit };
    expect(runAll(machine, puts).at(-1)).toMatchObject(refusal);
    const grown = { ...last, lease: undefined, ttlMs: 'keep' } as const;
    expect(
      runAll(machine, [
        { ...last, value: encodeUtf8('{}') },
        grown,
        del(heavyKey(0)),
        grown,
        grown,
      ]),
    ).toMatchObject([
      { kind: 'put' },
      refusal,
      { existed: true },
      { kind: 'put' },
      { kind: 'put' },
    ]);

    const { revision } = machine.machine;
    machine.run([del('other')], { stamp: 10_000 });
    expect(machine.machine.leaseCount).toBe(1);
    settle(machine);
    expect([keysOf(machine), machine.machine.revision]).toEqual([0, revision + 1]);
    expect(machine.entryBytesMax).toBeLessThan(WORK_LIMIT_MIN);
  });

  test('fails the build of an index that would make its expiry exceed the limit', () => {
    const machine = new MeasuredMachine();
    const lease = grant(machine);
    runAll(machine, [...heavyPuts(TOO_MANY, { lease }), BY_TAG]);
    settle(machine);
    const problem = expect.stringContaining('work limit');
    expect(stateOf(machine, 'by-tag')).toMatchObject({ phase: 'failed', problem });
    const revoked = machine.run([{ kind: 'lease-revoke', ...write, lease }]);
    expect(revoked).toMatchObject([{ deleted: TOO_MANY }]);
  });
});

test.each<[string, (lease: number) => Command]>([
  ['a transaction', () => transaction(heavyPuts(4).slice(2))],
  ['a range delete', () => deleteAll()],
  ['overlapping deletes', () => nested([deleteOf('h', ''), deleteOf('g', '')])],
  ['a revoked lease', (lease) => ({ kind: 'lease-revoke', ...write, lease })],
])('the estimate for %s is its work', (_name, commandOf) => {
  const machine = new MeasuredMachine(WORK_LIMIT_LEVEL - 1);
  const lease = grant(machine);
  machine.run([BY_TAG, ...heavyPuts(2, { lease })]);
  const commands = [commandOf(lease)];
  const batches = [{ session: machine.register(), batchNo: 1, doneBelow: 1, commands }];
  const { writes } = machine.store;
  const estimate = machine.machine.estimateWork({ stamp: undefined, batches });
  expect(machine.store.writes).toBe(writes);
  machine.entry(batches);
  expect(estimate / machine.machine.lastEntryWork).toBeCloseTo(1, 1);
});

test('the estimate for range deletes counts a key name once in each namespace', () => {
  const machine = new MeasuredMachine();
  machine.run([put('h', 'v', { namespace: 'a' }), put('h', 'v', { namespace: 'b' })]);
  const session = machine.register();
  const estimateFor = (...namespaces: string[]): number => {
    const commands = namespaces.map((namespace) => ({ ...deleteAll(), namespace }));
    const batches = [{ session, batchNo: 1, doneBelow: 1, commands }];
    return machine.machine.estimateWork({ stamp: undefined, batches });
  };
  expect(estimateFor('a', 'b')).toBeGreaterThan(estimateFor('a', 'a'));
});

test('the prediction for a delete counts the indexes that scan its value and find no term', () => {
  const indexes = ['a', 'b', 'c', 'd'].map((name) => addIndex(name, [`/${name}`]));
  const machine = new MeasuredMachine();
  machine.run([...indexes, put('key', JSON.stringify({ text: 'x'.repeat(2_000) }))]);
  const batches = [
    { session: machine.register(), batchNo: 1, doneBelow: 1, commands: [del('key')] },
  ];
  const predicted = machine.machine.estimateWork({ stamp: undefined, batches });
  machine.entry(batches);
  expect(predicted).toBeGreaterThanOrEqual(machine.machine.lastEntryWork);
});

test('an automatic limit does not replace that of an operator', () => {
  const machine = new MeasuredMachine();
  const limit = { bytes: workLimitFor(512 * MIB), isAutomatic: true };
  const automatic = { ...workLimit(0), limit, ifAutomatic: true };
  expect(machine.run([automatic, workLimit(MIB), workLimit(20 * MIB), automatic])).toMatchObject([
    limit,
    { code: RejectCode.invalidArgument },
    { bytes: 20 * MIB },
    { bytes: 20 * MIB, isAutomatic: false },
  ]);
});
