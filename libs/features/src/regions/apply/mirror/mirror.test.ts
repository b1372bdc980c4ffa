import { APPLY_FEATURES } from '@kvstore/features/apply';
import {
  encodeQuotaLimits,
  folderQuotaId,
  quotaId,
  QuotaTable,
} from '@kvstore/features/quotas/apply';
import {
  type Command,
  decodeResult,
  type MirrorAction,
  type MirrorItem,
  type MirrorState,
  RejectCode,
  startOver,
  writeMirrorItem,
} from '@kvstore/state-machine';
import { assert, ByteWriter, encodeUtf8, logTimeMs, revision } from '@kvstore/std';
import { encodeSinkBody, HOLD_MAX, holdName, SINK_KIND } from '../../../feed/apply/index.ts';
import {
  change,
  quota,
} from '../../../../../model/state-machine/src/features/definitions.test-support.ts';
import {
  addIndex,
  found,
  indexQuery,
  settle,
} from '../../../../../model/state-machine/src/features/indexes.test-support.ts';
import {
  del,
  put,
  TestMachine,
  write,
} from '../../../../../model/state-machine/src/machine.test-support.ts';
import {
  BY_TAG,
  heavyKey,
  heavyValue,
  isDeferred,
  MIB,
  runAll,
  TOO_MANY,
} from '../../../../../model/state-machine/src/work/heavy.test-support.ts';
import { MIRROR_CLAIM_MS } from './mirror-table.ts';

const BASE = revision(2 ** 44);
const NOTHING = new Uint8Array(0);
const FOLLOW = {
  kind: 'follow',
  role: 'standby',
  source: 'a',
  sourceLineage: 0,
  namespace: '',
  prefix: NOTHING,
  base: BASE,
  discards: false,
} as const;
const FORCE = { kind: 'promote', how: { kind: 'forced' } } as const;
const REFUSED = { code: RejectCode.conditionFailed };
const INVALID = { code: RejectCode.invalidArgument };

const control = (action: MirrorAction): Command => ({ kind: 'mirror-control', ...write, action });
const commit = (at: number): MirrorItem => ({ kind: 'commit', revision: revision(at) });
const at = (key: string) => ({ namespace: 'default', key: encodeUtf8(key) });
const contentOf = (value: string, expiresAt?: number) => ({
  value: encodeUtf8(value),
  contentType: 'text/plain',
  tags: [],
  expiresAt,
});
const set = (key: string, value: string, expiresAt?: number): MirrorItem => ({
  kind: 'put',
  ...at(key),
  content: contentOf(value, expiresAt),
});

class Store extends TestMachine {
  constructor() {
    super();
    this.raise();
  }

  get state(): MirrorState {
    const state = decodeResult(
      'mirror',
      this.machine.query({ kind: 'mirror' }, () => false),
    );
    assert('role' in state, 'a role has no revision');
    return state;
  }

  do(action: MirrorAction) {
    return this.run([control(action)])[0];
  }

  next(...items: readonly MirrorItem[]): Command {
    const writer = new ByteWriter();
    for (const item of items) writeMirrorItem(writer, item);
    const { turn, step } = this.state;
    return { kind: 'mirror-apply', ...write, turn, step: step + 1, items: writer.finish() };
  }

  step(...items: readonly MirrorItem[]) {
    return this.run([this.next(...items)])[0];
  }
}

function standby(): Store {
  const store = new Store();
  store.run([control(FOLLOW), control({ kind: 'claim', holder: 'one' })]);
  store.step({ kind: 'copy-end' });
  return store;
}

const large = (key: string, value: string, expiresAt?: number): MirrorItem[] => [
  { kind: 'chunk', namespace: 'default', bytes: encodeUtf8(value) },
  {
    kind: 'put-chunks',
    ...at(key),
    content: contentOf('', expiresAt),
    bytes: value.length,
    checksum: 7,
  },
];

test('a revision has several large values, and no upload outlives it', () => {
  const store = standby();
  store.clock(10);
  store.step(...large('a', 'one'), ...large('expired', 'x', 5));
  expect(store.step(...large('b', 'two'), commit(1))).toMatchObject({ kind: 'mirrored' });
  expect(['a', 'b', 'expired'].map((key) => store.text(key))).toEqual(['one', 'two', 'not-found']);
  expect(store.machine.revision).toBe(BASE + 1);
  store.step(...large('c', 'never'), ...large('d', 'committed'));
  store.do(FORCE);
  expect([store.text('c'), store.machine.stagedTotals.uploads]).toEqual(['not-found', 0]);
});

test('a revision with more parts than can be staged is written as several', () => {
  const store = standby();
  for (let n = 0; n < 255; n++) store.step(set(`k${n}`, 'v'));
  expect(store.machine.statistics.keys).toBe(0);
  store.step(set('more', 'v'));
  expect(store.step(set('last', 'v'), commit(1))).toMatchObject({ kind: 'mirrored' });
  expect([store.machine.statistics.keys, store.machine.revision]).toEqual([257, BASE + 2]);
});

test('a step is applied once, in its order, and only within its turn', () => {
  const store = standby();
  const first = store.next(set('a', '1'), commit(1));
  expect(store.run([first, first])).toMatchObject([{ kind: 'mirrored' }, REFUSED]);
  const late = store.next(set('a', 'late'), commit(2));
  expect(store.do({ kind: 'claim', holder: 'two' })).toMatchObject(REFUSED);
  store.clock(MIRROR_CLAIM_MS);
  store.do({ kind: 'claim', holder: 'two' });
  store.step(set('b', '2'), commit(2));
  expect(store.run([late])).toMatchObject([REFUSED]);
  expect(store.step(set('a', 'again'), commit(2))).toMatchObject(INVALID);
  expect(store.get('a')).toMatchObject({ version: 1, modRevision: BASE + 1 });
  expect(store.state.cursor).toBe(2);
});

test('a unique index of a standby refuses no mirrored write, and is enforced after a promotion', () => {
  const store = standby();
  const index = (name: string): MirrorItem => {
    const { id, change: adding } = addIndex(name, ['/mail'], { isUnique: true });
    return { kind: 'definition', id, body: 'body' in adding ? adding.body : undefined };
  };
  const holders = (name: string) => found(store, indexQuery(name, { equal: ['x'] }));
  const [x, copied] = ['{"mail":"x"}', { kind: 'copied', place: '' } as const];
  store.step(set('old', x), commit(1), index('early'));
  // A resync writes the new holder before it sweeps the old one.
  store.step({ kind: 'copy', revision: revision(9) }, set('new', x), set('bad', '{'), copied);
  expect(store.step(index('late'))).toMatchObject({ kind: 'mirrored' });
  expect(holders('early')).toEqual(['new', 'old']);
  store.step({ kind: 'sweep', namespace: 'default', from: NOTHING }, { kind: 'copy-end' });
  expect([holders('early'), holders('late')]).toEqual([['new'], ['new']]);
  store.do(FORCE);
  expect(store.run([put('other', x)])).toMatchObject([{ code: RejectCode.uniqueViolation }]);
});

test('a revision in several commands appears at once, also across a restart, or not at all', () => {
  const store = standby();
  store.step(set('a', '1'));
  store.restart();
  store.step(set('b', '2'));
  expect(store.text('a')).toBe('not-found');
  store.step(set('c', '3'), commit(1), set('lost', ''));
  expect(['a', 'b', 'c'].map((key) => store.text(key, BASE + 1))).toEqual(['1', '2', '3']);
  store.do({ kind: 'claim', holder: 'one' });
  store.step(commit(2));
  expect(store.machine.statistics.keys).toBe(3);
});

test('expiry is absolute, chunks become one value, and a quota refuses nothing', () => {
  const store = standby();
  const body = encodeQuotaLimits({ keys: 1, bytes: 1 });
  const chunk = (text: string): MirrorItem => ({
    kind: 'chunk',
    ...at(''),
    bytes: encodeUtf8(text),
  });
  const large = (key: string, expiresAt?: number): MirrorItem => ({
    kind: 'put-chunks',
    ...at(key),
    content: contentOf('', expiresAt),
    bytes: 4,
    checksum: 7,
  });
  store.step({ kind: 'definition', id: quotaId('default'), body });
  store.clock(1_000);
  store.step(set('a', '1', 3_000), commit(1), chunk('ab'));
  store.step(chunk('cd'), large('b'), commit(2), chunk('abcd'), large('past', 1_000), commit(3));
  expect(store.get('a')).toMatchObject({ expiresAt: 3_000 });
  expect([store.text('b'), store.text('past')]).toEqual(['abcd', 'not-found']);
  expect(store.machine.stagedTotals.uploads).toBe(0);
  // The key that had expired in transit is removed by the next entry.
  store.step();
  expect(store.machine.table(QuotaTable).all).toMatchObject([{ keys: 2 }]);
  expect(store.step(chunk('ab'), large('short'), commit(4))).toMatchObject(INVALID);
});

test('a standby counts each folder, and enforces their quota once it is promoted', () => {
  const store = standby();
  const body = encodeQuotaLimits({ keys: 2, bytes: undefined });
  store.step({ kind: 'definition', id: folderQuotaId('default', 'u/'), body });
  store.step(set('u/a/1', ''), set('u/a/2', ''), set('u/a/3', ''), set('u/b/1', ''), commit(1));
  expect(store.machine.statistics.keys).toBe(4);
  expect(store.run([control(FORCE), put('u/a/4', ''), put('u/b/2', '')]).slice(1)).toMatchObject([
    { code: RejectCode.folderQuotaExceeded },
    { kind: 'put' },
  ]);
});

test('invalid items write nothing of their revision, and end the turn', () => {
  const store = standby();
  const refused = store.step(set('a', '1'), commit(1), set('b', ''), set('b', ''), commit(2));
  expect([refused, store.text('b'), store.state.cursor]).toMatchObject([INVALID, 'not-found', 1]);
  expect(store.step(commit(3))).toMatchObject(REFUSED);
  store.do({ kind: 'claim', holder: 'two' });
  const garbage = { ...store.next(), items: Uint8Array.of(99) };
  expect(store.run([garbage])).toMatchObject([INVALID]);
});

test('a full copy removes the keys that it has not written, and cannot be promoted before its end', () => {
  const store = standby();
  store.step(set('gone', ''), set('kept', '1'), commit(1));
  store.step({ kind: 'copy', revision: revision(9) }, set('kept', '2'), {
    kind: 'copied',
    place: 'p',
  });
  expect(store.do(FORCE)).toMatchObject(REFUSED);
  store.step({ kind: 'sweep', namespace: 'default', from: NOTHING }, { kind: 'copy-end' });
  store.do(FORCE);
  expect([store.text('gone'), store.text('kept')]).toEqual(['not-found', '2']);
  expect(store.state).toMatchObject({ role: 'primary', cursor: 9, isForced: true });
});

test('a planned promotion needs all writes before that very demotion, and ends the turn', () => {
  const store = standby();
  const promote = { kind: 'promote', how: { kind: 'drained', turn: 3 } } as const;
  const progress = {
    kind: 'progress',
    sourceRevision: revision(0),
    syncedAt: 1,
    problem: '',
  } as const;
  store.step({ ...progress, drained: 1 });
  expect(store.do(promote)).toMatchObject(REFUSED);
  store.step({ ...progress, drained: 3 });
  const late = store.next(set('a', 'late'), commit(1));
  store.do(promote);
  expect(
    store.run([late, put('b', ''), { kind: 'lease-grant', ...write, ttlMs: 1_000 }]),
  ).toMatchObject([
    REFUSED,
    { revision: BASE + 1 },
    { lease: BASE + store.machine.appliedIndex * 1_024 },
  ]);
});

test('only a primary takes writes, and a retry of an applied one still gets its outcome', () => {
  const store = new Store();
  const [applied, refused] = [
    put('a', '', { idempotencyKey: 'x' }),
    put('b', '', { idempotencyKey: 'y' }),
  ];
  const own = change({ kind: 'audit-anchors', namespace: '', name: 'g' }, { kind: 'delete' });
  store.run([applied, control({ kind: 'demote', copied: revision(0) })]);
  store.restart();
  const writes = [refused, del('a'), quota({ keys: 1 }), control({ kind: 'restore' })];
  expect(store.run(writes)).toMatchObject(writes.map(() => ({ code: RejectCode.notPrimary })));
  expect(store.run([applied, own])).toMatchObject([
    { revision: 1 },
    { kind: 'definition-changed' },
  ]);
  expect(store.do(FOLLOW)).toMatchObject({
    ...REFUSED,
    detail: 'the store is not empty (keys: 1)',
  });
  expect(store.run([control(FORCE), refused])[1]).toMatchObject({ revision: 2 });
});

test('the sinks of a demoted store keep running, and those of a standby stay paused', () => {
  const body = encodeSinkBody({ mode: 'active', cursor: revision(0), rest: NOTHING });
  const cursor = change({ kind: SINK_KIND, namespace: '', name: 'a' }, { kind: 'set', body });
  const demoted = new Store();
  demoted.do({ kind: 'demote', copied: revision(0) });
  expect(demoted.run([cursor])).toMatchObject([{ kind: 'definition-changed' }]);
  expect(standby().run([cursor])).toMatchObject([{ code: RejectCode.notPrimary }]);
});

test('a restore changes the lineage, and restoring the files of a standby makes a primary', () => {
  const store = new Store();
  store.do({ kind: 'restore' });
  store.run([{ kind: 'advance-revision', ...write, to: revision(9) }]);
  store.machine.skipLostEntries(revision(store.machine.revision + 1e9), 0);
  expect(store.state.lineage).toBe(3);
  const copy = standby();
  Array.from(
    startOver(copy.store, APPLY_FEATURES, {
      revision: revision(BASE + 9),
      idBase: 0,
      logTime: logTimeMs(1),
    }),
  );
  copy.restart();
  expect(copy.state).toMatchObject({ role: 'primary', source: '' });
});

test('the hold of a standby outlasts a long outage', () => {
  const store = new Store();
  const body = encodeSinkBody({ mode: 'active', cursor: revision(1), rest: NOTHING });
  const id = { kind: SINK_KIND, namespace: '', name: holdName('0123456789abc') };
  store.run([change(id, { kind: 'set', body }), put('a', '1'), put('a', '2'), put('a', '3')]);
  store.clock(9 * HOLD_MAX.ageMs);
  expect(store.machine.retained.oldest).toBe(1);
});

describe('changes that need a lot of work', () => {
  const heavy = Array.from({ length: TOO_MANY + 5 }, (_, n) => set(heavyKey(n), heavyValue(n)));

  function indexedStandby(): Store {
    const store = standby();
    assert(BY_TAG.change.kind === 'set', 'the index has no body');
    store.step({ kind: 'definition', id: BY_TAG.id, body: BY_TAG.change.body });
    return store;
  }

  test('are finished by later entries, each revision as a whole', () => {
    const store = indexedStandby();
    const items = [...heavy.slice(0, 10), commit(1), ...heavy.slice(10, 12), commit(2)];
    expect(store.step(...items)).toMatchObject({ kind: 'mirrored' });
    expect([store.state.cursor, store.machine.statistics.keys]).toEqual([1, 10]);
    settle(store);
    expect([store.state.cursor, store.machine.revision]).toEqual([2, BASE + 2]);
    expect(store.machine.statistics.keys).toBe(12);
  });

  test('are divided above the work limit, and a promotion waits for the last part', () => {
    const store = indexedStandby();
    store.step(...heavy.slice(0, 5));
    store.step(...heavy.slice(5, -2));
    store.step(...heavy.slice(-2), ...large('z', 'chunks'), commit(1));
    expect(store.store.writtenBytes).toBeLessThan(16 * MIB);
    store.restart();
    expect(isDeferred(store.do(FORCE))).toBe(true);
    runAll(store, [control(FORCE)]);
    expect(store.state).toMatchObject({ role: 'primary', cursor: 1 });
    expect([store.machine.statistics.keys, store.text('z')]).toEqual([heavy.length + 1, 'chunks']);
  });
});
