import { encodeUtf8, logTimeMs, revision } from '@kvstore/std';
import { change } from './definitions.test-support.ts';
import { FEATURE_LEVEL } from './feature-level.ts';
import { ID_BASE_MAX, idBaseAfter } from './ids.ts';
import { put, TestMachine, write } from './machine.test-support.ts';
import { RejectCode } from './outcome.ts';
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

test.each<[string, (store: TestMachine, idBase: number) => unknown]>([
  ['a recovery', (store, idBase) => store.machine.passOverLost(idBase)],
  [
    'a restore from files',
    ({ store }, idBase) => [
      ...startOver(store, { revision: revision(FAR), idBase, logTime: logTimeMs(1) }),
    ],
  ],
  [
    'a restore into a running store',
    (store, idBase) => {
      store.raise();
      store.run([skipAhead(0, idBase)]);
    },
  ],
])('after %s, every kind of id is above those of the lost entries', (_, goOn) => {
  const [lost, survivor] = [storeAt(17), storeAt(17)];
  const issued = Array.from({ length: 20 }, () => issueIds(lost)).flat();
  goOn(
    survivor,
    idBaseAfter(survivor.machine.lastId, () => 0),
  );
  survivor.restart();
  expect(survivor.machine.featureLevel).toBe(FEATURE_LEVEL);
  const ids = issueIds(survivor);
  expect(Math.min(...ids)).toBeGreaterThan(Math.max(...issued));
  expect(survivor.machine.lastId).toBeGreaterThan(Math.max(...ids));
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
