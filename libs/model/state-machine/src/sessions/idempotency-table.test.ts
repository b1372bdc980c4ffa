/** Idempotency keys apply a request once. Tested with whole entries. */
import type { PutCommand } from '../commands/put.ts';
import { put, TestMachine } from '../machine.test-support.ts';
import { checkStore } from '../store-check.test-support.ts';

const DAY_MS = 86_400_000;
const once: Partial<PutCommand> = { idempotencyKey: 'x', digest: 7 };

test('the same request twice in one batch applies once', () => {
  const machine = new TestMachine();
  const [first, second] = machine.run([put('k', 'a', once), put('k', 'a', once)]);
  expect(second).toEqual(first);
  expect(machine.machine.revision).toBe(1);
});

test('a failed condition is remembered too', () => {
  const machine = new TestMachine();
  const conditional: Partial<PutCommand> = { ...once, conditions: [{ kind: 'exists' }] };
  const [first] = machine.run([put('k', 'a', conditional)]);
  expect(first).toMatchObject({ kind: 'rejected', code: 2 });
  machine.run([put('k', 'b')]);
  expect(machine.run([put('k', 'a', conditional)])).toEqual([first]);
});

test('an invalid request is not remembered', () => {
  const machine = new TestMachine();
  const [invalid] = machine.run([put('', 'a', once)]);
  expect(invalid).toMatchObject({ kind: 'rejected', code: 1 });
  expect(machine.run([put('k', 'a', once)])[0]).toMatchObject({ kind: 'put' });
});

test('the outcome is kept across a restart, for 24 hours of log time', () => {
  const machine = new TestMachine();
  const [first] = machine.run([put('k', 'a', once)], { stamp: 1000 });
  machine.restart();
  const end = 1000 + DAY_MS;
  expect(machine.run([put('k', 'a', once)], { stamp: end - 1 })).toEqual([first]);
  expect(machine.run([put('k', 'a', once)], { stamp: end })[0]).toMatchObject({ revision: 2 });
  checkStore(machine.store);
});

describe('a key that says how long it is remembered', () => {
  const own = (idempotencyKey: string): PutCommand => put('k', 'a', { idempotencyKey, digest: 7 });

  function expectLife(idempotencyKey: string, level: number, ms: number): void {
    const machine = new TestMachine();
    machine.raise(level);
    const once = [own(idempotencyKey)];
    machine.run(once, { stamp: 1000 });
    machine.restart();
    expect(machine.run(once, { stamp: 999 + ms })).toMatchObject([{ version: 1 }]);
    expect(machine.run(once, { stamp: 1000 + ms })).toMatchObject([{ version: 2 }]);
    checkStore(machine.store);
  }

  test.each([
    ['x;ttl=60s', 60_000],
    ['x;ttl=10m', 600_000],
    ['x;ttl=1s;ttl=24h', DAY_MS],
    [';ttl=2h', 7_200_000],
  ])('%s, but not below feature level 4', (key, ms) => {
    expectLife(key, 4, ms);
    expectLife(key, 3, DAY_MS);
  });

  test.each([
    'x;ttl=59s',
    'x;ttl=0m',
    'x;ttl=25h',
    'x;ttl=86401s',
    'x;ttl=010m',
    'x;ttl=1.5h',
    'x;ttl=10',
    'x;ttl=10M',
    'x;ttl=1d',
    'x;ttl=10m;',
    'x;ttl=10m\n',
    'x; ttl=10m',
    'ttl=10m',
  ])('%j is an ordinary key', (key) => {
    expectLife(key, 4, DAY_MS);
  });

  test('a key stored before the level rose keeps its expiry', () => {
    const machine = new TestMachine();
    machine.raise(3);
    machine.run([own('x;ttl=1m')], { stamp: 1000 });
    machine.raise();
    expect(machine.run([own('x;ttl=1m')], { stamp: 1000 + DAY_MS - 1 })).toMatchObject([
      { version: 1 },
    ]);
  });
});

test('an expired key that still waits for removal counts as new', () => {
  const machine = new TestMachine();
  const commands = Array.from({ length: 1000 }, (_, n) => put(`k${n}`, '', { ttlMs: 5 }));
  machine.run([put('k', 'a', once)], { stamp: 1000 });
  machine.run(commands, { stamp: 1000 + DAY_MS - 100 });
  const session = machine.register(1e9);
  const batch = {
    session,
    batchNo: 1,
    doneBelow: 1,
    commands: [put('k', 'b', { ...once, digest: 8 })],
  };
  const [outcome] = machine.entry([batch], { stamp: 1000 + DAY_MS });
  expect(outcome).toMatchObject({ kind: 'applied', outcomes: [{ kind: 'put', version: 2 }] });
  checkStore(machine.store);
  machine.entry([]);
  checkStore(machine.store);
  expect(machine.run([put('k', 'b', { ...once, digest: 8 })])[0]).toMatchObject({ version: 2 });
});
