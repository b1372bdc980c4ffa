import { encodeUtf8, revision } from '@kvstore/std';
import { LIVE_SCANS_LEVEL } from '../feature-level.ts';
import { put, TestMachine } from '../machine.test-support.ts';
import type { RangeDeletedOutcome } from '../outcomes/outcome.ts';
import { checkStore } from '../store-check.test-support.ts';
import { SystemState } from '../system-state.ts';
import type { DeleteRangeCommand } from './delete-range.ts';

let machine: TestMachine;
beforeEach(() => {
  machine = new TestMachine();
  machine.raise();
});
afterEach(() => checkStore(machine.store));

function deleteRange(from: string, to?: string, more: Partial<DeleteRangeCommand> = {}) {
  const command: DeleteRangeCommand = {
    kind: 'delete-range',
    namespace: 'default',
    principal: 'alice',
    idempotencyKey: undefined,
    digest: 0,
    from: encodeUtf8(from),
    to: to === undefined ? undefined : encodeUtf8(to),
    notAfter: undefined,
    ...more,
  };
  return machine.run([command])[0] as RangeDeletedOutcome;
}

test('deletes the keys of the range, and no others, in one revision', () => {
  const other = { namespace: 'default2' };
  machine.run(['a', 'b', 'b\0', 'ba', 'c', 'd'].map((key) => put(key, 'v')));
  machine.run([put('b', 'v', other)]);
  expect(deleteRange('b', 'c')).toEqual({
    kind: 'range-deleted',
    revision: 8,
    deleted: 3,
    before: 7,
    next: undefined,
  });
  expect(['a', 'b', 'b\0', 'ba', 'c'].map((key) => machine.text(key))).toEqual([
    'v',
    'not-found',
    'not-found',
    'not-found',
    'v',
  ]);
  expect(machine.get('b', undefined, 'default2')).toMatchObject({ version: 1 });
  expect(deleteRange('c')).toMatchObject({ deleted: 2, revision: 9 });
});

test('a range without keys costs no revision', () => {
  expect(deleteRange('')).toMatchObject({ deleted: 0, revision: 0, next: undefined });
});

test('deletes up to 1,000 keys at once, and returns where to resume', () => {
  const keys = Array.from({ length: 1001 }, (_, i) => `k${String(i).padStart(4, '0')}`);
  machine.run(keys.map((key) => put(key, 'v')));
  const first = deleteRange('');
  expect(first).toMatchObject({ deleted: 1000, next: encodeUtf8('k1000') });
  machine.run([put('k2', 'later')]);
  const { before } = first;
  expect(deleteRange('k1000', undefined, { notAfter: before })).toMatchObject({
    deleted: 1,
    next: undefined,
  });
  expect(machine.text('k2')).toBe('later');
});

test('removed keys end a step only at earlier levels, and only above the watermark', () => {
  machine = new TestMachine();
  machine.raise(LIVE_SCANS_LEVEL - 1);
  machine.run(Array.from({ length: 10_001 }, (_, i) => put(`k${10_000 + i}`, 'v')));
  for (let i = 0; i < 10; i++) expect(deleteRange('')).toMatchObject({ deleted: 1_000 });
  expect(deleteRange('')).toMatchObject({ deleted: 0, next: encodeUtf8('k20000') });
  const upgraded = new TestMachine(machine.store.clone());

  const state = SystemState.load(machine.store);
  state.watermark = state.revision;
  state.save(machine.store);
  machine.restart();
  expect(deleteRange('')).toMatchObject({ deleted: 1, next: undefined });

  machine = upgraded;
  machine.raise(LIVE_SCANS_LEVEL);
  machine.run([put('a', 'v')]);
  expect(deleteRange('')).toMatchObject({ deleted: 2, next: undefined });
});

test('keys written since a given revision are kept', () => {
  machine.run([put('a', '1'), put('b', '1'), put('a', '2')]);
  expect(deleteRange('', undefined, { notAfter: revision(2) })).toMatchObject({ deleted: 1 });
  expect(machine.text('a')).toBe('2');
});

test('an expired key is not counted', () => {
  machine.run([put('a', '1', { ttlMs: 10 }), put('b', '1')], { stamp: 1000 });
  machine.clock(2000);
  expect(deleteRange('')).toMatchObject({ deleted: 1 });
});

test('a range that ends before it begins is refused', () => {
  expect(deleteRange('b', 'a')).toMatchObject({ kind: 'rejected', code: 1 });
});
