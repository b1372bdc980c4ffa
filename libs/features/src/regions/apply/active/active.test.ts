import { APPLY_FEATURES } from '@kvstore/features/apply';
import { encodeQuotaLimits, quotaId } from '@kvstore/features/quotas/apply';
import { type Command, RejectCode, startOver } from '@kvstore/state-machine';
import { encodeUtf8, revision } from '@kvstore/std';
import { SCHEMA_KIND } from '../../../schemas/apply/index.ts';
import { change } from '../../../../../model/state-machine/src/features/definitions.test-support.ts';
import {
  addIndex,
  found,
  indexQuery,
} from '../../../../../model/state-machine/src/features/indexes.test-support.ts';
import { del, put, write } from '../../../../../model/state-machine/src/machine.test-support.ts';
import { active, Side, sides, sync } from './regions.test-support.ts';

const REFUSED = { code: RejectCode.activeActive };
const REMOVE = active({ kind: 'remove' });
const LEASE: Command = { kind: 'lease-grant', ...write, ttlMs: 1_000 };
const UNIQUE = addIndex('mail', ['/mail'], { isUnique: true });

function puts(count: number): Command[] {
  return Array.from({ length: count }, (_, n) => put(`k${n}`, 'v'));
}

function refusal(side: Side, peer: Side): unknown {
  return side.run(side.fetch(peer).commands)[0];
}

test('writes of the same millisecond have the same winner, and count as a conflict', () => {
  const [a, b] = sides();
  a.do(put('k', 'a'));
  b.do(put('k', 'b'));
  expect(a.state.clock).toBe(b.state.clock);
  const [forA, forB] = [a.fetch(b), b.fetch(a)];
  a.run(forA.commands);
  b.run(forB.commands);
  expect([a.text('k'), b.text('k')]).toEqual(['a', 'a']);
  expect([a.state.conflicts, b.state.conflicts]).toEqual([1, 1]);
});

test('a write wins over one that its region had received, whatever the clocks say', () => {
  const [a, b] = sides();
  a.clock(9e9);
  a.do(put('k', 'first'));
  expect(b.pull(a)).toEqual(['k']);
  expect(a.fetch(b).page.writes).toEqual([]);
  b.do(put('k', 'second'));
  a.pull(b);
  expect([a.text('k'), a.state.conflicts, b.state.conflicts]).toEqual(['second', 0, 0]);
});

test.each(['present', 'missing'])(
  'an older put does not revive a %s key that was deleted',
  (how) => {
    const [a, b] = sides();
    if (how === 'present') b.do(put('k', 'old'));
    a.do(put('k', 'older'));
    const { commands: early } = b.fetch(a);
    b.clock(2_000_000);
    b.do(del('k'));
    b.compact();
    b.restart();
    b.pull(a);
    sync(a, b);
    expect(b.run(early)).toMatchObject([{ code: RejectCode.conditionFailed }]);
    expect([a.text('k'), b.text('k'), a.pairs, b.pairs]).toEqual(['not-found', 'not-found', 1, 1]);
  },
);

test('a key expires in each region by its own clock, and the expiry is not replicated', () => {
  const [a, b] = sides();
  a.do(put('k', 'v', { ttlMs: 5_000 }));
  sync(b, a);
  a.clock(1_005_000);
  expect([a.text('k'), b.pull(a), b.text('k')]).toEqual(['not-found', [], 'v']);
  b.clock(1_005_000);
  expect(b.text('k')).toBe('not-found');
});

test('leases, additions, patches and unique indexes are refused, in either order', () => {
  const [a] = sides();
  const failure = [{ kind: 'add', key: encodeUtf8('n'), by: 1 }] as const;
  const add: Command = { kind: 'transaction', ...write, compares: [], success: [], failure };
  expect(a.run([LEASE, add, UNIQUE])).toMatchObject([REFUSED, REFUSED, REFUSED]);
  expect(a.do({ ...put('k', ''), kind: 'patch', patch: encodeUtf8('{}') })).toMatchObject(REFUSED);
  expect(a.do({ ...LEASE, namespace: 'other' }).kind).toBe('leased');
  expect(a.run([REMOVE, LEASE])[1]?.kind).toBe('leased');
  expect(a.add()).toMatchObject({ ...REFUSED, detail: expect.stringContaining('leases') });
  a.clock(2_000_000);
  a.do(UNIQUE);
  expect(a.add()).toMatchObject({ ...REFUSED, detail: expect.stringContaining('index mail') });
});

test('writes of the peer bypass quotas, schemas and indexes', () => {
  const [a, b] = sides();
  b.run([
    addIndex('mail', ['/mail']),
    change(quotaId('default'), { kind: 'set', body: encodeQuotaLimits({ keys: 0, bytes: 0 }) }),
    change(
      { kind: SCHEMA_KIND, namespace: 'default', name: '' },
      { kind: 'set', body: encodeUtf8('{}') },
    ),
  ]);
  b.clock(1_000_001);
  a.run([put('bad', '{'), put('good', '{"mail":"x"}')]);
  a.putChunks('large', ['1', '2']);
  b.pull(a);
  expect([b.text('bad'), b.text('large')]).toEqual(['{', '12']);
  expect(found(b, indexQuery('mail', { equal: ['x'] }))).toEqual(['good']);
  expect(b.do(put('own', '{}')).kind).toBe('rejected');
});

test('the keys of one region are copied in pages; if both have keys, none is overwritten', () => {
  const [a, b, c] = [new Side(true), new Side(false), new Side(false)];
  a.run(puts(600));
  c.do(put('k1', 'own'));
  for (const side of [a, b, c]) side.add();
  expect([refusal(c, a), refusal(a, c)]).toMatchObject([REFUSED, REFUSED]);
  expect([a.text('k1'), c.text('k1')]).toEqual(['v', 'own']);
  expect([b.pull(a).length, b.machine.statistics.keys, a.pull(b)]).toEqual([600, 600, []]);
});

test('a namespace that was written after it was found empty is not added', () => {
  const a = new Side(true);
  a.do(put('k', 'v', { namespace: 'default2' }));
  expect(a.add({ emptyAt: revision(0) }).kind).toBe('mirrored');
  a.run([REMOVE, put('k', 'v')]);
  expect(a.add({ emptyAt: revision(0) })).toMatchObject(REFUSED);
});

test('a region that was added again is refused by its peer, and refuses it', () => {
  const [a, b] = sides();
  a.do(put('k', 'v'));
  b.do(REMOVE);
  b.add();
  expect([refusal(a, b), refusal(b, a)]).toMatchObject([REFUSED, REFUSED]);
  expect(b.text('k')).toBe('not-found');
});

test('a region that runs on an older copy of its data is refused by its peer', () => {
  const [a, b] = sides();
  const older = b.store.clone();
  a.do(put('k', 'v'));
  sync(b, a);
  a.pull(b);
  const back = Object.assign(new Side(false), { store: older });
  back.restart();
  expect(refusal(a, back)).toMatchObject({ detail: 'the other region has lost writes' });
});

test('a backlog above its limit stops the namespace, and is freed in steps', () => {
  const a = new Side(true);
  a.add({ backlogMax: 300 });
  a.run(puts(300));
  expect(a.state).toMatchObject({ phase: 'running', backlog: 300 });
  expect(a.do(put('more', 'v')).kind).toBe('put');
  expect([a.state.phase, a.state.backlog, a.machine.hasBackgroundWork]).toEqual([
    'overflowed',
    101,
    true,
  ]);
  a.clock(1_000_001);
  expect([a.pairs, a.machine.hasBackgroundWork]).toEqual([1, false]);
  a.do(REMOVE);
  expect(a.pairs).toBe(0);
});

test.each<[string, (side: Side) => unknown]>([
  [
    'a restore',
    (side) => side.do({ kind: 'mirror-control', ...write, action: { kind: 'restore' } }),
  ],
  ['a recovery', (side) => side.machine.skipLostEntries(revision(1e9), 0)],
  [
    'a restore from files',
    (side) => [
      ...startOver(side.store, APPLY_FEATURES, {
        revision: revision(9e9),
        idBase: 0,
        logTime: side.machine.logTime,
      }),
    ],
  ],
])('%s stops the namespace, and nothing more is sent', (_, startsOver) => {
  const [a, b] = sides();
  a.do(put('k', 'v'));
  b.pull(a);
  startsOver(a);
  a.restart();
  a.do(del('k'));
  expect([a.state.phase, a.read(b.state.cursor).writes, a.pairs]).toEqual(['restored', [], 1]);
});

test('a write in an ordinary namespace adds no backlog entry', () => {
  const [[a], plain] = [sides(), new Side(true)];
  const writesOf = (side: Side): number => {
    const before = side.store.writes;
    side.run([put('k', 'v', { namespace: 'other' }), del('x', { namespace: 'other' })]);
    return side.store.writes - before;
  };
  expect(writesOf(a)).toBe(writesOf(plain));
});
