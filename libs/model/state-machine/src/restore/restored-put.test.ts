import { encodeUtf8, logTimeMs, revision } from '@kvstore/std';
import type { RestoredMetadata } from '../commands/content.ts';
import { put, TestMachine, write } from '../machine.test-support.ts';
import { RejectCode } from '../outcomes/outcome.ts';

const DAY_MS = 86_400_000;
const NOW = 10 * DAY_MS;
const KEPT: RestoredMetadata = {
  version: 3,
  createdAt: logTimeMs(1_000),
  updatedAt: logTimeMs(2_000),
  expiresAt: undefined,
};

let machine: TestMachine;
beforeEach(() => {
  machine = new TestMachine();
  machine.clock(NOW);
  machine.raise();
});

const restored = (key: string, more: Partial<RestoredMetadata> = {}) =>
  put(key, '', { restored: { ...KEPT, ...more } });

test.each([
  { live: 0, version: 3 },
  { live: 1, version: 4 },
  { live: 5, version: 6 },
])('version 3 over version $live gives $version, with its times', ({ live, version }) => {
  machine.run([...Array.from({ length: live }, () => put('a', '')), restored('a')]);
  expect(machine.get('a')).toMatchObject({ ...KEPT, version });
});

test('a restored key expires at its own time, or at once if that has passed', () => {
  const expiresAt = logTimeMs(NOW + 5);
  machine.run([restored('a', { expiresAt }), restored('b', { expiresAt: logTimeMs(NOW - 5) })]);
  machine.clock(NOW + 4);
  expect(machine.get('a')).toMatchObject({ expiresAt });
  expect(machine.machine.statistics.keys).toBe(1);
});

test('history ages from the time of the restore, not from the times of its keys', () => {
  machine.run([put('a', 'before'), restored('a'), restored('b'), restored('c')]);
  machine.run([{ kind: 'compact', ...write, revision: machine.machine.revision }]);
  expect(machine.text('a', 1)).toBe('before');
  machine.clock(NOW + 2 * DAY_MS);
  expect(machine.machine.retained).toMatchObject({ oldest: 3, oldestAt: NOW });
});

test('the next version of a restored key is an ordinary one', () => {
  const key = encodeUtf8('a');
  machine.run([restored('a'), { kind: 'set-ttl', ...write, key, conditions: [], ttlMs: 9 }]);
  expect(machine.get('a')).toMatchObject({ version: 4, createdAt: 1_000, updatedAt: NOW });
  expect(machine.get('a')).not.toHaveProperty('restoredAt');
});

test('a key gets the create revision that it keeps, but none of the future', () => {
  const kept = (key: string, created: number) =>
    put(key, '', { keptCreateRevision: revision(created) });
  const puts = [
    put('a', ''),
    put('b', ''),
    kept('b', 1),
    kept('c', 2),
    kept('d', 99),
    put('c', ''),
  ];
  expect(machine.run(puts)).toMatchObject(
    [1, 2, 1, 2, 5, 2].map((createRevision) => ({ createRevision })),
  );
  expect(machine.run([kept('e', 0)])).toMatchObject([{ code: RejectCode.invalidArgument }]);
});

test('metadata that no backup can have is refused', () => {
  const invalid = [
    restored('a', { version: 0 }),
    restored('a', { version: Number.MAX_SAFE_INTEGER }),
    restored('a', { updatedAt: logTimeMs(2 ** 52) }),
    { ...restored('a'), ttlMs: 1 },
  ];
  const refusal = { code: RejectCode.invalidArgument };
  expect(machine.run(invalid)).toMatchObject(invalid.map(() => refusal));
});
