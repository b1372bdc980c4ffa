import { APPLY_FEATURES } from '@kvstore/features/apply';
import { SinkTable } from '@kvstore/features/feed/apply';
import { Keyspace, RejectCode, startOver, SystemState } from '@kvstore/state-machine';
import { logTimeMs, revision } from '@kvstore/std';
import { TrackedStore } from '../../../../model/state-machine/src/dead-ranges/tracked-store.ts';
import { change } from '../../../../model/state-machine/src/features/definitions.test-support.ts';
import { ExpiryIndex } from '../../../../model/state-machine/src/expiry/expiry-index.ts';
import { LeaseTable } from '../../../../model/state-machine/src/leases/lease-table.ts';
import {
  put,
  TestMachine,
  write,
} from '../../../../model/state-machine/src/machine.test-support.ts';
import { openFeatures } from '../../../../model/state-machine/src/features/open-features.ts';
import { encodeSinkBody, HOLD_MAX, SINK_KIND, type SinkBody } from './sink-body.ts';

const HOUR_MS = 3_600_000;
const idOf = (name: string) => ({ kind: SINK_KIND, namespace: '', name });

function sink(name: string, cursor: number, mode: SinkBody['mode'] = 'active') {
  const body = encodeSinkBody({ mode, cursor: revision(cursor), rest: Uint8Array.of(7) });
  return change(idOf(name), { kind: 'set', body });
}

/** Revision n is written at hour n, and the rule keeps an hour. */
function storeOf(revisions: number, ...sinks: ReturnType<typeof sink>[]): TestMachine {
  const store = new TestMachine();
  store.raise();
  store.run([{ kind: 'set-retention', ...write, ageMs: HOUR_MS, revisions: 0 }, ...sinks]);
  for (let n = 1; n <= revisions; n++) store.run([put('a', '')], { stamp: n * HOUR_MS });
  return store;
}

test('the lowest cursor stops automatic and manual compaction, even if its sink is paused', () => {
  const store = storeOf(9, sink('a', 4), sink('b', 2, 'paused'));
  store.restart();
  const compact = { kind: 'compact', ...write, revision: revision(8) } as const;
  expect(store.run([compact])).toMatchObject([{ oldest: 2, revision: 9 }]);
  expect(store.run([change(idOf('b'), { kind: 'delete' }), compact])[1]).toMatchObject({
    oldest: 4,
  });
  expect(store.run([sink('a', 9), compact])[1]).toMatchObject({ oldest: 8, revision: 9 });
});

test('a hold ends when the first change after its cursor is too old, and history is freed', () => {
  const store = storeOf(9, sink('a', 2), sink('b', 6));
  store.clock(3 * HOUR_MS + HOLD_MAX.ageMs);
  expect(store.machine.table(SinkTable).all[0]).toMatchObject({
    hasGap: false,
    revisions: 7,
    since: 3 * HOUR_MS,
  });
  store.clock(3 * HOUR_MS + HOLD_MAX.ageMs + 10_000);
  expect(store.machine.retained.oldest).toBe(6);
  expect(store.machine.table(SinkTable).all).toMatchObject([{ hasGap: true }, { hasGap: false }]);
});

test.each([
  [HOLD_MAX.revisions, 2],
  [HOLD_MAX.revisions + 1, 8],
])('with a sink at revision 2 that lags by %i, history is dropped up to %i', (lag, oldest) => {
  const machine = storeOf(9, sink('a', 2));
  const state = SystemState.load(machine.store);
  const store = new TrackedStore(machine.store, state);
  state.revision = revision(2 + lag);
  const expiry = new ExpiryIndex(store);
  const leases = new LeaseTable(store, state, expiry);
  const keyspace = new Keyspace(store, state, expiry, leases, (own) =>
    openFeatures(APPLY_FEATURES, own, store, state),
  );
  keyspace.retention.compact(revision(8));
  expect(state.watermark).toBe(oldest);
});

test.each<[string, (store: TestMachine) => unknown]>([
  [
    'of a restore from files',
    ({ store }) => [
      ...startOver(store, APPLY_FEATURES, {
        revision: revision(1e9),
        idBase: 0,
        logTime: logTimeMs(1),
      }),
    ],
  ],
  [
    'of a recovery that has lost writes',
    ({ machine }) => machine.skipLostEntries(revision(1e9), 0),
  ],
  [
    'of a restore',
    (store) => store.run([{ kind: 'advance-revision', ...write, to: revision(1e9) }]),
  ],
])('the first revision %s pauses every sink', (_, startAgain) => {
  const store = storeOf(0, sink('a', 0), sink('b', 0, 'paused'));
  startAgain(store);
  store.restart();
  const restored = { mode: 'restored', cursor: 0, hasGap: true };
  expect(store.machine.table(SinkTable).all).toMatchObject([restored, restored]);
});

test('a sink needs feature level 11, a mode and a cursor', () => {
  const store = new TestMachine();
  store.raise(10);
  expect(store.run([sink('a', 0)])).toMatchObject([{ code: RejectCode.featureLevel }]);
  store.raise(11);
  const bodies = [new Uint8Array(8), new Uint8Array(9).fill(3), new Uint8Array(9).fill(2)];
  const outcomes = store.run(bodies.map((body) => change(idOf('a'), { kind: 'set', body })));
  expect(outcomes).toMatchObject(bodies.map(() => ({ code: RejectCode.invalidArgument })));
});
