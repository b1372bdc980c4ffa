import { encodeUtf8, revision } from '@kvstore/std';
import type { CompactCommand } from '../commands/compact.ts';
import type { SetRetentionCommand } from '../commands/set-retention.ts';
import { del, put, TestMachine } from '../machine.test-support.ts';
import { checkStore } from '../store-check.test-support.ts';

const MINUTE = 60_000;
const DAY = 1_440 * MINUTE;
const write = {
  namespace: 'default',
  principal: 'alice',
  idempotencyKey: undefined,
  digest: 0,
} as const;
const compact = (at: number): CompactCommand => ({
  kind: 'compact',
  ...write,
  revision: revision(at),
});
const rule = (ageMs: number, revisions: number): SetRetentionCommand => ({
  kind: 'set-retention',
  ...write,
  ageMs,
  revisions,
});

let machine: TestMachine;
const oldest = (): number => machine.machine.retained.oldest;
/** Writes one revision a minute: revision n in minute n. */
const writeUntil = (minute: number): void => {
  for (let at = machine.machine.revision + 1; at <= minute; at++) {
    machine.run([at % 7 === 0 ? del('k') : put('k', `v${at}`)], { stamp: at * MINUTE });
  }
};

beforeEach(() => {
  machine = new TestMachine();
  machine.raise();
});
afterEach(() => checkStore(machine.store));

describe('a command', () => {
  test('drops what is before a revision, and says what is left', () => {
    writeUntil(6);
    expect(machine.run([compact(3)], { stamp: 6 * MINUTE })).toEqual([
      {
        kind: 'retained',
        revision: 6,
        oldest: 3,
        oldestAt: 3 * MINUTE,
        ageMs: DAY,
        revisions: 1_000_000,
      },
    ]);
    expect([1, 2, 3, 4].map((at) => machine.text('k', at))).toEqual([
      'compacted',
      'compacted',
      'v3',
      'v4',
    ]);
    machine.restart();
    expect(machine.machine.retained).toMatchObject({ oldest: 3, oldestAt: 3 * MINUTE });
    const read = machine.machine.get('default', encodeUtf8('k'), revision(2));
    expect(read).toEqual({ kind: 'compacted', oldest: 3 });
  });

  test('never goes back', () => {
    writeUntil(6);
    machine.run([compact(3)]);
    expect(machine.run([compact(2)])).toMatchObject([{ oldest: 3 }]);
    expect(machine.run([compact(0)])).toMatchObject([{ oldest: 3 }]);
  });

  test('keeps every revision that was current within the last two minutes', () => {
    writeUntil(6);
    expect(machine.run([compact(6)])).toMatchObject([{ oldest: 4 }]);
    machine.clock(8 * MINUTE - 1);
    expect(machine.run([compact(6)])).toMatchObject([{ oldest: 5 }]);
    machine.clock(8 * MINUTE);
    expect(machine.run([compact(6)])).toMatchObject([{ oldest: 6 }]);
    expect(machine.text('k')).toBe('v6');
  });
});

describe('by itself', () => {
  test('history older than the rule allows is dropped as log time passes', () => {
    machine.run([rule(10 * MINUTE, 0)]);
    writeUntil(10);
    expect(oldest()).toBe(0);
    writeUntil(30);
    // Revision 20 was current ten minutes ago, and the change that made it can be watched.
    expect(oldest()).toBe(19);
    machine.clock(35 * MINUTE);
    expect(oldest()).toBe(24);
    machine.clock(300 * MINUTE);
    expect(oldest()).toBe(29);
    expect(machine.text('k')).toBe('v30');
  });

  test.each([
    [16, 3],
    [17, 2],
  ])('at feature level %i, an idle store keeps revision %i of 3', (level, kept) => {
    machine = new TestMachine();
    machine.raise(level);
    writeUntil(3);
    machine.clock(2 * DAY);
    expect(oldest()).toBe(kept);
  });

  test('no more revisions are kept than the rule says, except for the last two minutes', () => {
    machine.run([rule(DAY, 5)]);
    writeUntil(20);
    machine.clock(20 * MINUTE + 10_000);
    expect(oldest()).toBe(15);
    machine.run([rule(DAY, 1)]);
    expect(oldest()).toBe(18);
  });

  test('a new rule takes effect at once, and brings nothing back', () => {
    writeUntil(30);
    expect(oldest()).toBe(0);
    machine.run([rule(5 * MINUTE, 0)]);
    expect(oldest()).toBe(24);
    machine.run([rule(DAY, 0)]);
    expect(oldest()).toBe(24);
  });

  test('all of it can be kept', () => {
    machine.run([rule(0, 0)]);
    writeUntil(10);
    machine.clock(100 * DAY);
    expect(oldest()).toBe(0);
  });

  test('less than two minutes is refused', () => {
    expect(machine.run([rule(2 * MINUTE - 1, 0)])).toMatchObject([{ kind: 'rejected', code: 1 }]);
    expect(machine.run([rule(2 * MINUTE, 0)])).toMatchObject([{ ageMs: 2 * MINUTE }]);
  });

  test('without a rule, a day is kept', () => {
    writeUntil(30);
    machine.clock(DAY + 10 * MINUTE);
    expect(oldest()).toBe(9);
  });

  test('nothing is dropped below feature level 3', () => {
    machine = new TestMachine();
    writeUntil(30);
    machine.clock(3 * DAY);
    expect(machine.machine.retained).toMatchObject({ ageMs: 0, revisions: 0 });
    expect(machine.run([compact(3)])).toMatchObject([{ kind: 'rejected', code: 6 }]);
    expect(oldest()).toBe(0);
  });
});

describe('a store that rises to feature level 3', () => {
  const HOUR = 60 * MINUTE;
  /** The store's first revision was written in minute 1. */
  const raisedAt = (time: number, ...levels: readonly number[]): void => {
    machine = new TestMachine();
    writeUntil(30);
    machine.clock(time);
    for (const level of levels) machine.run([{ kind: 'raise-level', level, sessions: 'any' }]);
  };

  test('keeps all of its past until a command sets a rule', () => {
    raisedAt(MINUTE + HOUR + 1, 3);
    machine.restart();
    machine.clock(100 * DAY);
    expect(machine.machine.retained).toMatchObject({ ageMs: 0, revisions: 0, oldest: 0 });
    expect(machine.text('k', 1)).toBe('v1');
    // Raising the level again changes nothing, whether there is a rule or not.
    machine.run([rule(DAY, 0), { kind: 'raise-level', level: 3, sessions: 'any' }]);
    expect(machine.machine.retained).toMatchObject({ ageMs: DAY, oldest: 30 });
    expect(machine.text('k', 1)).toBe('compacted');
  });

  test('also keeps its past if it rises through level 2', () => {
    raisedAt(3 * DAY, 2, 3);
    expect(machine.machine.retained).toMatchObject({ ageMs: 0, revisions: 0, oldest: 0 });
  });

  test('has the defaults when it began within the last hour, or is empty', () => {
    const defaults = { ageMs: DAY, revisions: 1_000_000 };
    raisedAt(MINUTE + HOUR, 3);
    expect(machine.machine.retained).toMatchObject(defaults);
    machine = new TestMachine();
    machine.clock(3 * DAY);
    machine.raise();
    expect(machine.machine.retained).toMatchObject(defaults);
  });
});
