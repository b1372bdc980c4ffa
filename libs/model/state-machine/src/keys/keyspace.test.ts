/** Keys, versions, history and time to live, through whole entries. */
import { encodeUtf8, type Revision } from '@kvstore/std';
import type { PutCommand } from '../commands/put.ts';
import { applied, del, put, TestMachine } from '../machine.test-support.ts';
import { LOG_TIME_MAX } from '../expiry/log-time.ts';
import { newestVersionKey, setRevision } from './ordered-keys.ts';
import { checkStore } from '../store-check.test-support.ts';
import { decodeRecord, type ValueRecord } from '../records/stored-record.ts';

const in10: Partial<PutCommand> = { ttlMs: 10 };

function record(
  machine: TestMachine,
  key: string,
  revision: number,
): ReturnType<typeof decodeRecord> {
  const bytes = newestVersionKey('default', encodeUtf8(key));
  setRevision(bytes, revision as Revision);
  const found = machine.store.first(bytes, bytes.length - 8);
  if (found === undefined) throw new Error('no such version');
  return decodeRecord(found.value);
}

describe('versions', () => {
  test('deleting a key leaves a tombstone of its own revision', () => {
    const machine = new TestMachine();
    const outcomes = machine.run([put('k', 'a'), del('k')], { stamp: 40 });
    expect(outcomes[1]).toEqual({ kind: 'deleted', revision: 2, existed: true });
    expect(record(machine, 'k', 2)).toEqual({
      kind: 'tombstone',
      modRevision: 2,
      cause: 'delete',
      removedAt: 40,
    });
    expect(machine.text('k')).toBe('not-found');
    expect(machine.text('k', 2)).toBe('not-found');
    expect(machine.text('k', 1)).toBe('a');
  });

  test('a value is kept byte for byte', () => {
    const machine = new TestMachine();
    const value = Uint8Array.from({ length: 70_000 }, (_, i) => (i * 7) & 0xff);
    machine.run([put('k', '', { value })]);
    expect((machine.get('k') as ValueRecord).value).toEqual(value);
  });
});

describe('reads', () => {
  test('a key or namespace that cannot exist is not found', () => {
    const { machine } = new TestMachine();
    expect(machine.get('No such', encodeUtf8('k'))).toEqual({ kind: 'not-found' });
    expect(machine.get('default', new Uint8Array(0))).toEqual({ kind: 'not-found' });
    expect(machine.get('default', new Uint8Array(1025))).toEqual({ kind: 'not-found' });
  });
});

describe('time to live', () => {
  test('a key expires in the entry whose stamp reaches its expiry time, as a separate change', () => {
    const machine = new TestMachine();
    machine.run([put('k', 'a', in10)], { stamp: 1000 });
    machine.clock(1009);
    expect(machine.text('k')).toBe('a');
    machine.clock(1010);
    expect(machine.text('k')).toBe('not-found');
    expect(machine.machine.revision).toBe(2);
    expect(record(machine, 'k', 2)).toEqual({
      kind: 'tombstone',
      modRevision: 2,
      cause: 'expire',
      removedAt: 1010,
    });
    expect(machine.text('k', 1)).toBe('a');
  });

  test('an expiry beyond the year 9999 is capped at its last millisecond', () => {
    const machine = new TestMachine();
    const [outcome] = machine.run([put('k', 'a', { ttlMs: Number.MAX_SAFE_INTEGER })], {
      stamp: 9,
    });
    expect(outcome).toMatchObject({ expiresAt: LOG_TIME_MAX });
    expect(new Date(LOG_TIME_MAX).toISOString()).toBe('9999-12-31T23:59:59.999Z');
  });
});

describe('more than 1,000 keys due at once', () => {
  const name = (n: number): string => `k${String(n).padStart(5, '0')}`;

  function overdue(): TestMachine {
    const machine = new TestMachine();
    const commands = Array.from({ length: 1500 }, (_, n) => put(name(n), 'v', in10));
    machine.run(commands, { stamp: 1000 });
    machine.clock(5000);
    return machine;
  }

  test('an entry expires 1,000 of them, the next one the rest', () => {
    const machine = overdue();
    expect(machine.machine.statistics.keys).toBe(500);
    expect(machine.machine.revision).toBe(2500);
    expect(machine.machine.nextDue).toBe(1010);
    machine.entry([]);
    expect(machine.machine.statistics).toEqual({ keys: 0, bytes: 0 });
    expect(machine.machine.revision).toBe(3000);
    checkStore(machine.store);
  });

  test('an expired key is not found now, but is readable at past revisions', () => {
    const machine = overdue();
    expect(machine.text(name(1499))).toBe('not-found');
    expect(machine.text(name(1499), 2500)).toBe('v');
    machine.entry([]);
    expect(machine.text(name(1499), 2500)).toBe('v');
    expect(machine.text(name(1499), 3000)).toBe('not-found');
  });

  test('a command on an expired key removes it first, in its own revision', () => {
    const machine = new TestMachine();
    const session = machine.register(1e9, { stamp: 1000 });
    const batch = (batchNo: number, commands: ReturnType<typeof put | typeof del>[]) => ({
      session,
      batchNo,
      doneBelow: 1,
      commands,
    });
    machine.entry([
      batch(
        1,
        Array.from({ length: 1500 }, (_, n) => put(name(n), 'v', in10)),
      ),
    ]);
    const exists: Partial<PutCommand> = { conditions: [{ kind: 'exists' }] };
    const outcomes = applied(
      machine.entry(
        [
          batch(2, [
            put(name(1499), 'new'),
            del(name(1498)),
            put(name(1497), 'new', exists),
            put(name(1499), 'newer'),
          ]),
        ],
        { stamp: 5000 },
      ),
    );
    expect(outcomes[0]).toMatchObject({ revision: 2502, version: 1, createRevision: 2502 });
    expect(record(machine, name(1499), 2501)).toMatchObject({ cause: 'expire', modRevision: 2501 });
    expect(outcomes[1]).toEqual({ kind: 'deleted', revision: 2503, existed: false });
    expect(outcomes[2]).toMatchObject({ kind: 'rejected', revision: 2504, actualVersion: 0 });
    expect(outcomes[3]).toMatchObject({ revision: 2505, version: 2, createRevision: 2502 });
    machine.entry([]);
    expect(machine.machine.statistics.keys).toBe(1);
    expect(machine.machine.revision).toBe(2505 + 497);
    checkStore(machine.store);
  });
});
