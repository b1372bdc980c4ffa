import { encodeUtf8, revision } from '@kvstore/std';
import { del, put, TestMachine, write } from '../machine.test-support.ts';
import { decodeResult, type Query } from '../queries/query.ts';
import { checkStore } from '../store-check.test-support.ts';
import type { AdvanceRevisionCommand } from './advance-revision.ts';

const MINUTE = 60_000;
const DAY = 1_440 * MINUTE;
const FAR = 1_000_000_000;
const advance = (to: number): AdvanceRevisionCommand => ({
  kind: 'advance-revision',
  ...write,
  to: revision(to),
});

let machine: TestMachine;
beforeEach(() => {
  machine = new TestMachine();
  machine.raise();
});
afterEach(() => checkStore(machine.store));

function ask<Asked extends Query>(query: Asked): unknown {
  return decodeResult(
    query.kind,
    machine.machine.query(query, () => false),
  );
}

const changesAfter = (at: number): unknown =>
  ask({
    kind: 'changes',
    namespace: '',
    from: new Uint8Array(0),
    to: undefined,
    at: { revision: revision(at + 1), taken: 0 },
    bytesMax: 9_999,
  });

test('an empty store continues from the new revision, and earlier ones cannot be read', () => {
  machine.run([put('k', 'old'), del('k')], { stamp: MINUTE });
  expect(machine.run([advance(FAR), put('k', 'new')], { stamp: 2 * MINUTE })).toMatchObject([
    {
      kind: 'retained',
      revision: FAR,
      oldest: FAR,
      oldestAt: 2 * MINUTE,
      ageMs: DAY,
      revisions: 1_000_000,
    },
    { kind: 'put', revision: FAR + 1, createRevision: FAR + 1, version: 1 },
  ]);
  for (let restarts = 0; restarts < 2; restarts++) {
    expect([1, 2, 3, FAR - 1, FAR, FAR + 1].map((at) => machine.text('k', at))).toEqual([
      'compacted',
      'compacted',
      'compacted',
      'compacted',
      'not-found',
      'new',
    ]);
    expect(machine.text('k', FAR + 2)).toBe('future');
    expect(machine.text('k')).toBe('new');
    expect(machine.machine.statistics).toEqual({ keys: 1, bytes: 4 });
    machine.restart();
  }
});

test('a reader of changes learns that some are missing', () => {
  machine.run([put('k', 'old'), del('k')]);
  machine.run([advance(FAR)]);
  for (const at of [0, 1, 2, FAR - 1]) {
    expect(changesAfter(at)).toEqual({ kind: 'compacted', oldest: FAR });
  }
  const next = { revision: FAR + 1, taken: 0 };
  expect(changesAfter(FAR)).toMatchObject({ changes: [], next });
  machine.run([put('k', 'new')]);
  expect(changesAfter(FAR)).toMatchObject({ changes: [{ record: { modRevision: FAR + 1 } }] });
});

test('a history has only what was written since', () => {
  machine.run([put('k', '1'), put('k', '2'), del('k'), advance(FAR), put('k', '3')]);
  const history = { kind: 'history', namespace: 'default', key: encodeUtf8('k') } as const;
  expect(ask({ ...history, below: undefined, limit: 9, bytesMax: 9_999 })).toMatchObject({
    oldest: FAR,
    versions: [{ kind: 'value', modRevision: FAR + 1, version: 1 }],
    resumeBelow: undefined,
  });
});

test('is refused while there are keys, and changes nothing', () => {
  machine.run([put('a', '1'), put('b', '2')]);
  const refusal = {
    kind: 'rejected',
    code: 11,
    revision: 2,
    detail: 'the store is not empty (keys: 2)',
  };
  expect(machine.run([advance(FAR)])).toMatchObject([refusal]);
  expect(machine.machine.retained).toMatchObject({ revision: 2, oldest: 0 });
  expect(machine.text('a', 1)).toBe('1');
  expect(machine.run([del('a'), del('b'), advance(FAR)])).toMatchObject([
    {},
    {},
    { kind: 'retained', revision: FAR },
  ]);
});

test('keys of leases stay, and count only below feature level 8', () => {
  machine = new TestMachine();
  machine.raise(7);
  const [granted] = machine.run([{ kind: 'lease-grant', ...write, ttlMs: MINUTE }]);
  const { lease } = granted as { readonly lease: number };
  machine.run([put('lock', 'held', { lease })]);
  expect(machine.run([advance(FAR)])).toMatchObject([{ kind: 'rejected', code: 11 }]);
  machine.raise(8);
  expect(machine.run([put('k', 'v'), advance(FAR), del('k'), advance(FAR)])).toMatchObject([
    {},
    { kind: 'rejected', detail: 'the store is not empty (keys: 1)' },
    {},
    { kind: 'retained', revision: FAR },
  ]);
  expect(machine.text('lock')).toBe('held');
  expect(machine.run([{ kind: 'lease-revoke', ...write, lease }])).toMatchObject([
    { revision: FAR + 1, deleted: 1 },
  ]);
});

test('an expired key counts until it is removed', () => {
  const keys = Array.from({ length: 80 }, (_, n) => put(`k${n}`, 'v', { ttlMs: 1 }));
  machine.run(keys, { stamp: MINUTE });
  // The entry that registers a session, and the one with the command, remove 32 keys each.
  expect(machine.run([advance(FAR)], { stamp: 2 * MINUTE })).toMatchObject([
    { kind: 'rejected', code: 11, revision: 144, detail: 'the store is not empty (keys: 16)' },
  ]);
  expect(machine.run([advance(FAR)])).toMatchObject([{ kind: 'retained', revision: FAR }]);
});

test('only moves forward, up to 2^52', () => {
  machine.run([put('k', '1'), del('k')]);
  const refused = { kind: 'rejected', code: 1, revision: 2 };
  expect(machine.run([advance(0), advance(1), advance(2), advance(2 ** 52 + 1)])).toMatchObject([
    refused,
    refused,
    refused,
    refused,
  ]);
  expect(machine.run([advance(3), advance(3), advance(2 ** 52)])).toMatchObject([
    { kind: 'retained', revision: 3 },
    { kind: 'rejected', code: 1, revision: 3 },
    { kind: 'retained', revision: 2 ** 52 },
  ]);
  machine.run([put('k', 'last'), del('k')]);
  expect(machine.run([advance(2 ** 52)])).toMatchObject([{ kind: 'rejected', code: 1 }]);
  expect(machine.text('k', 2 ** 52 + 1)).toBe('last');
});

test('a batch that is sent again gets the same answer', () => {
  const session = machine.register();
  const batch = { session, batchNo: 1, doneBelow: 1, commands: [advance(FAR), put('k', 'v')] };
  const first = machine.entry([batch]);
  expect(machine.entry([batch])).toEqual(first);
  expect(machine.machine.revision).toBe(FAR + 1);
  expect(machine.stored(session, 1)).toEqual(first[0]);
});

test('history retention continues from the new revision, by age and by count', () => {
  machine.run([advance(FAR)], { stamp: MINUTE });
  const oldest = (): number => machine.machine.retained.oldest - FAR;
  // Revision n in minute 10 + n.
  for (let n = 1; n <= 20; n++) machine.run([put('k', `v${n}`)], { stamp: (10 + n) * MINUTE });
  expect(oldest()).toBe(0);
  const rule = { kind: 'set-retention', ...write, ageMs: 10 * MINUTE, revisions: 0 } as const;
  machine.run([rule]);
  expect(oldest()).toBe(9);
  machine.run([{ ...rule, revisions: 5 }]);
  expect(oldest()).toBe(15);
  machine.run([{ kind: 'compact', ...write, revision: revision(FAR + 17) }]);
  expect(oldest()).toBe(17);
  machine.clock(2 * DAY);
  expect(oldest()).toBe(19);
  expect(machine.text('k', FAR + 20)).toBe('v20');
});

test('chunks of old values are removed soon', () => {
  machine.putChunks('k', ['a', 'b', 'c']);
  machine.run([del('k')]);
  expect(machine.machine.stagedTotals.chunks).toBe(3);
  machine.run([advance(FAR)]);
  expect(machine.machine.hasBackgroundWork).toBe(true);
  machine.clock(1);
  expect(machine.machine.stagedTotals.chunks).toBe(0);
});

test('is unknown below feature level 6', () => {
  machine = new TestMachine();
  machine.raise(5);
  expect(machine.run([advance(FAR)])).toMatchObject([{ kind: 'rejected', code: 6, revision: 0 }]);
  machine.raise(6);
  expect(machine.run([advance(FAR)])).toMatchObject([{ kind: 'retained', revision: FAR }]);
});
