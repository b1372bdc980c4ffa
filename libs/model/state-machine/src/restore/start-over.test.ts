import { APPLY_FEATURES } from '@kvstore/features/apply';
import { encodeQuotaLimits, quotaId, QuotaTable } from '@kvstore/features/quotas/apply';
import { ByteWriter, encodeUtf8, logTimeMs, revision } from '@kvstore/std';
import { change, definitionsOf } from '../features/definitions.test-support.ts';
import { FEATURE_LEVEL, LEVEL_FLOOR } from '../feature-level.ts';
import { del, put, TestMachine, write } from '../machine.test-support.ts';
import {
  KEPT_CREATION_KEY,
  RESET_BY_RESTORE_KEY,
  RESTORED_KEY,
  Space,
  System,
} from '../keys/ordered-keys.ts';
import { RejectCode } from '../outcomes/outcome.ts';
import { decodeResult } from '../queries/query.ts';
import { type StartedOver, startOver } from './start-over.ts';

const FIRST = 5_000_000_000;
const NOW = 50_000;

let machine: TestMachine;
beforeEach(() => {
  machine = new TestMachine();
});

function restore(first = FIRST, now = NOW): StartedOver {
  const steps = startOver(machine.store, APPLY_FEATURES, {
    revision: revision(first),
    idBase: 0,
    logTime: logTimeMs(now),
  });
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  machine.restart();
  return step.value;
}

function historyOf(key: string, below?: number) {
  const page = { below: below === undefined ? below : revision(below), limit: 9, bytesMax: 9_999 };
  const query = { kind: 'history', namespace: 'default', key: encodeUtf8(key), ...page } as const;
  const answer = machine.machine.query(query, () => false);
  return decodeResult('history', answer);
}

function listed(reverse: boolean) {
  const all = {
    prefix: new Uint8Array(0),
    from: new Uint8Array(0),
    to: undefined,
    delimiter: undefined,
  };
  const page = { limit: 9, bytesMax: 9_999, at: undefined, resumeAt: undefined };
  const query = {
    kind: 'range',
    namespace: 'default',
    give: 'entries',
    reverse,
    ...all,
    ...page,
  } as const;
  const answer = machine.machine.query(query, () => false);
  return decodeResult('range', answer);
}

test('a key has the revision of the restore, and its own version and times, also after a second restore', () => {
  machine.run([put('a', 'old'), put('a', 'new'), put('b', ''), del('b')], { stamp: 1_000 });
  const restores = [
    { first: FIRST, kept: { version: 2, createdAt: 1_000, updatedAt: 1_000 } },
    { first: 2 * FIRST, kept: { version: 3, createdAt: 1_000, updatedAt: NOW } },
  ];
  for (const { first, kept } of restores) {
    expect(restore(first)).toEqual({ keys: 1, expiredKeys: 0, leasedKeys: 0 });
    const version = { modRevision: first, createRevision: 1, ...kept };
    expect(machine.get('a')).toMatchObject(version);
    expect([machine.text('a', first), machine.text('a', 2)]).toEqual(['new', 'compacted']);
    const listing = { entries: [{ record: version }] };
    expect([listed(false), listed(true)]).toMatchObject([listing, listing]);
    expect(historyOf('a')).toMatchObject({ versions: [version] });
    expect(historyOf('a', first)).toMatchObject({ versions: [] });
    expect(historyOf('b')).toMatchObject({ versions: [] });
    const ifAt = (at: number) =>
      put('a', 'new', { conditions: [{ kind: 'mod-revision-in', revisions: [revision(at)] }] });
    expect(machine.run([ifAt(2), ifAt(first)])).toMatchObject([
      { code: RejectCode.conditionFailed },
      { revision: first + 1, version: kept.version + 1, createRevision: 1 },
    ]);
  }
});

test('a key keeps its create revision, or the one that a restore of 0.5.0 has given it', () => {
  machine.run([put('z', '')]);
  restore();
  machine.store.delete(KEPT_CREATION_KEY);
  machine.restart();
  machine.raise();
  machine.run([put('m', ''), put('a', ''), put('m', '')]);
  for (const first of [2 * FIRST, 3 * FIRST]) {
    restore(first);
    const records = [FIRST + 2, FIRST + 1, FIRST].map((createRevision) => ({
      modRevision: first,
      createRevision,
    }));
    expect(['a', 'm', 'z'].map((key) => machine.get(key))).toMatchObject(records);
    expect(listed(false)).toMatchObject({ entries: records.map((record) => ({ record })) });
  }
});

test('a key that a restore of 0.3.0 has reset stays so, also after another restore', () => {
  machine.run([put('a', ''), put('a', ''), put('b', ''), put('b', '')], { stamp: 1_000 });
  restore();
  machine.store.delete(RESTORED_KEY);
  machine.store.delete(KEPT_CREATION_KEY);
  machine.store.put(RESET_BY_RESTORE_KEY, new ByteWriter().u64(FIRST).u64(NOW).finish());
  machine.restart();
  machine.run([put('b', '')], { stamp: NOW + 1 });
  const expected = [
    { version: 1, createdAt: NOW, updatedAt: NOW },
    { version: 2, createdAt: NOW, updatedAt: NOW + 1 },
  ];
  expect([machine.get('a'), machine.get('b')]).toMatchObject(expected);
  restore(2 * FIRST, 2 * NOW);
  expect([machine.get('a'), machine.get('b')]).toMatchObject(expected);
});

test("the state of the old cluster's clients is removed, and the counters are updated", () => {
  machine.raise();
  const sink = { kind: 'sink', namespace: '', name: 'a' };
  const [granted] = machine.run([
    { kind: 'lease-grant', ...write, ttlMs: 10 * NOW },
    change(quotaId('default'), {
      kind: 'set',
      body: encodeQuotaLimits({ keys: 999, bytes: undefined }),
    }),
    change(sink, { kind: 'set', body: encodeUtf8('body') }),
    change(sink, { kind: 'claim', holder: 'one', ttlMs: 10 * NOW }),
  ]);
  const lease = granted?.kind === 'leased' ? granted.lease : 0;
  // More keys than one step handles.
  const short = Array.from({ length: 300 }, (_, n) =>
    put(`short/${n}`, '', { ttlMs: NOW, idempotencyKey: `${n}` }),
  );
  machine.run([...short, put('lock', '', { lease }), put('long', 'v', { ttlMs: NOW + 1 })]);
  machine.putChunks('large', ['one', 'two']);
  machine.upload(['unfinished']);

  expect(restore()).toEqual({ keys: 2, expiredKeys: 300, leasedKeys: 1 });
  machine.clock(NOW);
  expect(machine.text('large')).toBe('onetwo');
  expect(machine.machine).toMatchObject({
    revision: FIRST,
    leaseCount: 0,
    statistics: { keys: 2, bytes: 16 },
    stagedTotals: { uploads: 0, bytes: 0, chunks: 2 },
  });
  expect(machine.machine.table(QuotaTable).all).toMatchObject([{ keys: 2, bytes: 16 }]);
  expect(definitionsOf(machine, ['sink']).definitions).toMatchObject([{ claim: undefined }]);
  const [from, to] = [System.session, System.expiry + 1].map((kind) =>
    Uint8Array.of(Space.system, kind),
  );
  const left = Array.from(machine.store.scan({ from: from!, to }), ({ key }) => key[1]);
  expect(left).toEqual([System.expiry]);
  machine.clock(NOW + 1);
  expect(machine.machine.statistics.keys).toBe(1);
});

test.each([
  [24, LEVEL_FLOOR],
  [LEVEL_FLOOR, LEVEL_FLOOR],
  [FEATURE_LEVEL, FEATURE_LEVEL],
])('a backup of feature level %i is restored at level %i', (before, after) => {
  machine.raise(before);
  restore();
  expect(machine.machine.featureLevel).toBe(after);
});

test.each([
  [17, LEVEL_FLOOR],
  [LEVEL_FLOOR, LEVEL_FLOOR],
  [FEATURE_LEVEL, FEATURE_LEVEL],
])('a store of feature level %i is recovered at level %i, with new ids', (before, after) => {
  machine.raise(before);
  machine.machine.skipLostEntries(revision(FIRST), 2 ** 40);
  machine.restart();
  expect(machine.machine.featureLevel).toBe(after);
  expect(machine.machine.lastId).toBeGreaterThanOrEqual(2 ** 40);
});

test('a store of the first level keeps all history from now on, and takes the new clock', () => {
  machine.run([put('a', '')], { stamp: 100 * NOW });
  restore();
  expect(machine.machine).toMatchObject({
    featureLevel: LEVEL_FLOOR,
    logTime: NOW,
    retained: { ageMs: 0, revisions: 0, oldest: FIRST },
  });
});
