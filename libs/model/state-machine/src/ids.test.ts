import { APPLY_FEATURES } from '@kvstore/features/apply';
import { encodeUtf8, logTimeMs, revision } from '@kvstore/std';
import { change } from './features/definitions.test-support.ts';
import { FEATURE_LEVEL, LEVEL_FLOOR } from './feature-level.ts';
import { ID_BASE_MAX, idBaseAfter } from './ids.ts';
import { LOG_TIME_MAX } from './expiry/log-time.ts';
import { put, TestMachine, write } from './machine.test-support.ts';
import { RejectCode } from './outcomes/outcome.ts';
import { startOver } from './restore/start-over.ts';
import { checkStore } from './store-check.test-support.ts';

const FAR = 1_000_000_000;
const skipAhead = (to: number, idBase: number) =>
  ({ kind: 'skip-ahead', ...write, revision: revision(to), idBase }) as const;

function storeAt(level: number): TestMachine {
  const store = new TestMachine();
  store.raise(level);
  return store;
}

/** One id of each kind. */
function issueIds(store: TestMachine): readonly number[] {
  const allowed = { allowedBy: Number.MAX_SAFE_INTEGER };
  const { accessRevision: replaces } = store.machine;
  const body = encodeUtf8('body');
  const outcomes = store.run(
    [
      { kind: 'lease-grant', ...write, ttlMs: 60_000 } as const,
      { kind: 'upload-begin', ...write, key: body, conditions: [], bytes: 0 } as const,
      change({ kind: 'any', namespace: '', name: '' }, { kind: 'set', body }),
      { kind: 'set-access', ...write, replaces, document: body } as const,
    ].map((command) => ({ ...command, ...allowed })),
  );
  const fields = ['lease', 'upload', 'version', 'access'];
  return [
    store.register(),
    ...fields.map((field, n) => Reflect.get(outcomes[n]!, field) as number),
  ];
}

test.each<[string, number, (store: TestMachine, idBase: number) => unknown]>([
  [
    'a recovery',
    LEVEL_FLOOR,
    (store, idBase) => store.machine.skipLostEntries(revision(FAR), idBase),
  ],
  [
    'a restore from files',
    LEVEL_FLOOR,
    ({ store }, idBase) => [
      ...startOver(store, APPLY_FEATURES, {
        revision: revision(FAR),
        idBase,
        logTime: logTimeMs(1),
      }),
    ],
  ],
  [
    'a restore into a running store',
    FEATURE_LEVEL,
    (store, idBase) => {
      store.raise();
      store.run([skipAhead(0, idBase)]);
    },
  ],
])('after %s, every kind of id is above those of the lost entries', (_, level, goOn) => {
  const [lost, survivor] = [storeAt(17), storeAt(17)];
  const issued = Array.from({ length: 20 }, () => issueIds(lost)).flat();
  goOn(
    survivor,
    idBaseAfter(survivor.machine.lastId, () => 0),
  );
  survivor.restart();
  expect(survivor.machine.featureLevel).toBe(level);
  const ids = issueIds(survivor);
  expect(Math.min(...ids)).toBeGreaterThan(Math.max(...issued));
  expect(survivor.machine.lastId).toBeGreaterThan(Math.max(...ids));
});

describe('with a clock that is set', () => {
  const NOW = Date.UTC(2027, 0);
  const YEAR_MS = 365 * 86_400_000;

  /** The ids of sessions, leases and uploads, in ascending order. */
  function issueAt(store: TestMachine, time: number, rounds = 1): readonly number[] {
    store.clock(time);
    const ids = Array.from({ length: rounds }, () => issueIds(store).slice(0, 3));
    return ids.flat().toSorted((a, b) => a - b);
  }

  test.each([
    { level: 17, idBase: 0 },
    { level: FEATURE_LEVEL, idBase: 0 },
    { level: FEATURE_LEVEL, idBase: ID_BASE_MAX },
  ])('an older copy issues ids above those of its original: %j', ({ level, idBase }) => {
    const [original, copy] = [storeAt(level), storeAt(level)];
    for (const store of [original, copy]) store.run([skipAhead(0, idBase)]);
    const lost = issueAt(original, NOW, 200);
    copy.raise();
    expect(issueAt(copy, NOW + 10)[0]).toBeGreaterThan(Math.max(...lost));
  });

  test('ids rise through an upgrade, bursts, restarts, and up to the end of log time', () => {
    const store = storeAt(17);
    const justSet = Date.UTC(2020, 0) + 1;
    // At this level a lease and an upload may have the same number.
    const ids = [...new Set(issueAt(store, justSet, 5))];
    store.raise();
    for (const time of [justSet, NOW, NOW, NOW + 1, LOG_TIME_MAX - YEAR_MS]) {
      ids.push(...issueAt(store, time, 50));
      store.restart();
    }
    expect(ids).toEqual([...new Set(ids)].toSorted((a, b) => a - b));
    expect(ids.at(-1)! + ID_BASE_MAX).toBeLessThan(Number.MAX_SAFE_INTEGER);
  });

  test.each([NOW - YEAR_MS, 1])(
    'a restore skips the lost ids even if its clock shows %i',
    (time) => {
      const [original, restored] = [storeAt(FEATURE_LEVEL), storeAt(FEATURE_LEVEL)];
      issueAt(restored, NOW);
      const lost = issueAt(original, NOW + 86_400_000);
      const idBase = idBaseAfter(restored.machine.lastId, () => 0);
      const start = { revision: revision(FAR), idBase, logTime: logTimeMs(time) };
      Array.from(startOver(restored.store, APPLY_FEATURES, start));
      restored.restart();
      expect(issueAt(restored, time)[0]).toBeGreaterThan(Math.max(...lost));
    },
  );

  test('a promoted standby issues other ids than its primary at the same log time', () => {
    const [primary, standby] = [storeAt(FEATURE_LEVEL), storeAt(FEATURE_LEVEL)];
    const follow = {
      kind: 'follow',
      role: 'standby',
      source: 'primary',
      sourceLineage: 0,
      namespace: '',
      prefix: new Uint8Array(0),
      base: revision(FAR),
      discards: false,
    } as const;
    standby.run([
      { kind: 'mirror-control', ...write, action: follow },
      {
        kind: 'mirror-control',
        ...write,
        action: { kind: 'promote', how: { kind: 'incomplete' } },
      },
    ]);
    expect(issueAt(standby, NOW)[0]).toBeGreaterThan(Math.max(...issueAt(primary, NOW)));
  });
});

test('ids stay safe integers through ten thousand restores of restores', () => {
  let base = 0;
  for (let restores = 0; restores < 10_000; restores++) {
    const next = idBaseAfter(base, (bound) => bound - 1);
    expect(next).toBeGreaterThan(base);
    base = next;
  }
  expect(idBaseAfter(ID_BASE_MAX + 1, () => 0)).toBe(ID_BASE_MAX);
});

test('skipping ahead keeps the keys, drops their history, and never goes back', () => {
  const store = storeAt(FEATURE_LEVEL);
  store.run([put('k', 'old'), put('k', 'new')]);
  const reached = { kind: 'retained', revision: FAR, oldest: FAR };
  expect(store.run([skipAhead(FAR, FAR), skipAhead(FAR, FAR), skipAhead(9, 9)])).toMatchObject([
    reached,
    reached,
    reached,
  ]);
  expect([store.text('k'), store.text('k', 1)]).toEqual(['new', 'compacted']);
  expect(store.register()).toBeGreaterThan(FAR);
  checkStore(store.store);
});

test('skipping ahead is refused beyond 2^52, and below feature level 18', () => {
  const invalid = { code: RejectCode.invalidArgument };
  const tooFar = [skipAhead(2 ** 52 + 1, 0), skipAhead(0, 2 ** 52 + 1)];
  expect(storeAt(18).run(tooFar)).toMatchObject([invalid, invalid]);
  expect(storeAt(17).run([skipAhead(9, 9)])).toMatchObject([{ code: RejectCode.featureLevel }]);
});
