/** Single cases of indexes. `model.sampled.test.ts` mixes everything. */
import { join } from 'node:path';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { QuotaTable } from '@kvstore/features/quotas/apply';
import {
  type Command,
  CREATION_INDEX_LEVEL,
  decodeResult,
  FEATURE_LEVEL,
  INDEXES_LEVEL,
  type Operation,
  Pause,
  RejectCode,
  startOver,
} from '@kvstore/state-machine';
import { encodeUtf8, logTimeMs, revision } from '@kvstore/std';
import { changes, hostileBytes } from '@kvstore/testing';
import { quota } from '../../../../model/state-machine/src/features/definitions.test-support.ts';
import {
  addIndex,
  ask,
  found,
  indexQuery,
  removeIndex,
  settle,
  stateOf,
} from '../../../../model/state-machine/src/features/indexes.test-support.ts';
import {
  del,
  put,
  putUpload,
  TestMachine,
  write,
} from '../../../../model/state-machine/src/machine.test-support.ts';
import { IndexTable } from './index-table.ts';

const UNIQUE = addIndex('mail', ['/mail'], { isUnique: true });
const TAKEN = { code: RejectCode.uniqueViolation };
const WRITTEN = { kind: 'put' };

const user = (key: string, mail: string, more = {}) => put(key, JSON.stringify({ mail }), more);
const users = (count: number) =>
  Array.from({ length: count }, (_, n) => user(`k${1_000 + n}`, `m${1_000 + n}`));
const withMail = (mail: string) => found(machine, indexQuery('mail', { equal: [mail] }));

function transaction(...success: readonly Operation[]): Command {
  return { kind: 'transaction', ...write, compares: [], success, failure: [] };
}

let machine: TestMachine;
beforeEach(() => {
  machine = new TestMachine();
  machine.raise();
});

test('a drop counts the history that it leaves, until that is compacted', () => {
  machine.run([...users(1_500), UNIQUE]);
  settle(machine);
  machine.run([removeIndex('mail')]);
  const historyBytes = () =>
    machine.machine.table(IndexTable).dropHistory.bytesAt(machine.machine.retained.oldest);
  machine.pause(Pause.growing);
  const stepBytes = historyBytes();
  expect(stepBytes).toBeGreaterThan(512 * 2 * 'm1000k1000'.length);
  machine.pause(Pause.growing);
  machine.pause(Pause.deleting);
  expect([settle(machine), historyBytes()]).toEqual([0, 2 * stepBytes]);
  const { revision: last } = machine.machine.retained;
  machine.run([{ kind: 'compact', ...write, revision: last }], { stamp: 200_000 });
  expect(historyBytes()).toBe(0);
});

test('the build of a unique index fails on duplicates, and succeeds once they are gone', () => {
  machine.run([...users(300), user('z', 'm1000'), UNIQUE]);
  settle(machine);
  const failed = { phase: 'failed', key: 'z', otherKey: 'k1000', rows: 0 };
  expect(stateOf(machine, 'mail')).toMatchObject(failed);
  expect(ask(machine, indexQuery('mail')).status).toBe('failed');
  expect(machine.run([put('z', 'no JSON'), del('z'), UNIQUE])).toMatchObject([WRITTEN, {}, {}]);
  settle(machine);
  expect(stateOf(machine, 'mail')).toMatchObject({ phase: 'ready', rows: 300 });
  expect(withMail('m1000')).toEqual(['k1000']);
});

test('a duplicate that is written during a build fails either the write or the build', () => {
  machine.run([...users(300), UNIQUE]);
  expect(ask(machine, indexQuery('mail')).status).toBe('building');
  const outcomes = machine.run([user('a', 'm1000'), user('z', 'm1000'), user('a', 'm1299')]);
  expect(outcomes).toMatchObject([TAKEN, TAKEN, WRITTEN]);
  settle(machine);
  expect(stateOf(machine, 'mail')).toMatchObject({ phase: 'failed', key: 'k1299', otherKey: 'a' });
});

test('keys that are deleted and compacted during a build have no rows', () => {
  machine.run([...users(600), addIndex('mail', ['/mail'])]);
  machine.run([del('k1000'), del('k1599')]);
  const last = machine.machine.revision;
  machine.run([{ kind: 'compact', ...write, revision: last }], { stamp: 200_000 });
  expect(machine.machine.retained.oldest).toBe(last);
  expect(settle(machine)).toBe(2);
  expect(found(machine, indexQuery('mail'))).toHaveLength(598);
  expect(ask(machine, indexQuery('mail', { at: { revision: last, logTime: undefined } }))).toEqual(
    expect.objectContaining({ status: 'too-early', readyAt: last + 2 }),
  );
});

test('the key at the cursor of a build is indexed once', () => {
  machine.run([...users(300), addIndex('mail', ['/mail'])]);
  expect(stateOf(machine, 'mail')?.key).toBe('k1256');
  machine.run([user('k1255', 'new'), user('k1256', 'new'), del('k1256'), user('k1257', 'new')]);
  settle(machine);
  expect([withMail('new'), stateOf(machine, 'mail')?.rows]).toEqual([['k1255', 'k1257'], 299]);
});

test('a transaction may swap values, and one that would leave a duplicate writes nothing', () => {
  machine.run([UNIQUE, user('a', '1'), user('b', '2')]);
  expect(
    machine.run([
      transaction(user('a', '2'), user('b', '1')),
      transaction(user('c', '3'), user('d', '3')),
      transaction(user('c', '3'), { kind: 'get', key: encodeUtf8('a') }, user('d', '2')),
      transaction(user('c', '2'), { kind: 'delete', key: encodeUtf8('a') }),
    ]),
  ).toMatchObject([
    { revision: 3 },
    { ...TAKEN, detail: 'operation 1: another key has the same value in the unique index mail' },
    TAKEN,
    { revision: 4 },
  ]);
  expect(found(machine, indexQuery('mail'))).toEqual(['b', 'c']);
});

test('an expired key is not found, and another key can take its unique value', () => {
  const brief = users(300).map((command) => ({ ...command, ttlMs: 1_000 }));
  machine.run([UNIQUE, ...brief]);
  machine.run([], { stamp: 1_000 });
  expect(stateOf(machine, 'mail')?.rows).toBeGreaterThan(1);
  expect(found(machine, indexQuery('mail'))).toEqual([]);
  const session = machine.register();
  const batch = { session, batchNo: 1, doneBelow: 1, commands: [user('new', 'm1299')] };
  expect(machine.entry([batch])).toMatchObject([{ outcomes: [WRITTEN] }]);
});

test('a value that a JSON index cannot read is refused, and an index of tags accepts it', () => {
  machine.run([addIndex('mail', ['/mail'], { prefix: 'u' }), addIndex('team', ['tag:team'])]);
  const more = { tags: [{ name: 'team', value: 'x' }] };
  const chunked = (key: string) =>
    putUpload(key, { upload: machine.upload(['x'.repeat(3_000)]), count: 1, bytes: 3_000 }, more);
  const refused = (detail: RegExp) => ({
    code: RejectCode.notIndexable,
    detail: expect.stringMatching(detail) as string,
  });
  const zipped = { ...more, contentEncoding: 'gzip' };
  expect(
    machine.run([
      put('u1', 'x'),
      user('u1', 'm', zipped),
      chunked('u1'),
      put('a', 'x', zipped),
      chunked('b'),
    ]),
  ).toMatchObject([
    refused(/index mail .* not JSON/),
    refused(/compressed/),
    refused(/larger than/),
    WRITTEN,
    WRITTEN,
  ]);
  machine.run([del('b')]);
  expect(found(machine, indexQuery('team', { equal: ['x'] }))).toEqual(['a']);
});

test('index rows and build steps do not appear in counts, quotas or changes', () => {
  machine.run([quota({ keys: 300 }), ...users(300), UNIQUE]);
  settle(machine);
  const query = { kind: 'namespaces', at: undefined, resumeAt: undefined } as const;
  const answers = [query, changes(299)].map((each) =>
    decodeResult(
      each.kind,
      machine.machine.query(each, () => false),
    ),
  );
  expect(answers).toMatchObject([
    { namespaces: [{ name: 'default', keys: 300 }] },
    { changes: [{ namespace: 'default' }], next: { revision: 304 } },
  ]);
  expect(machine.machine).toMatchObject({ statistics: { keys: 300 } });
  expect(machine.machine.table(QuotaTable).all).toMatchObject([{ keys: 300 }]);
  expect(machine.run([user('z', 'z')])).toMatchObject([{ code: RejectCode.quotaExceeded }]);
  expect(withMail('z')).toEqual([]);
});

test('an index is refused below its feature level, if it is invalid, or if its namespace has too many', () => {
  const nine = Array.from({ length: 9 }, (_, n) => addIndex(`i${n}`, ['/a']));
  expect(machine.run(nine).at(-1)).toMatchObject({ code: RejectCode.definitionsFull });
  expect(machine.run([removeIndex('i0'), UNIQUE])[1]).toMatchObject({ existed: false });
  const bad = [['/a', '/a'], [], ['/~'], ['number:a'], ['tag:A'], ['/a', '/b', '/c', '/d']];
  for (const outcome of machine.run(bad.map((fields) => addIndex('i1', fields)))) {
    expect(outcome).toMatchObject({ code: RejectCode.invalidArgument });
  }
  const older = new TestMachine();
  older.raise(INDEXES_LEVEL - 1);
  expect(older.run([UNIQUE])).toMatchObject([{ code: RejectCode.featureLevel }]);
});

test('after a restore from files an index works, and a build continues', () => {
  machine.run([UNIQUE, ...users(300), user('brief', 'b', { ttlMs: 1_000 })]);
  machine.run([addIndex('again', ['/mail'])]);
  const steps = startOver(machine.store, APPLY_FEATURES, {
    revision: revision(5_000_000_000),
    idBase: 0,
    logTime: logTimeMs(50_000),
  });
  while (steps.next().done !== true);
  machine.restart();
  expect(machine.machine.nextDue).toBe(50_000);
  machine.entry([]);
  const outcomes = machine.run([user('a', 'm1000'), user('a', 'b'), del('k1001')]);
  expect(outcomes).toMatchObject([TAKEN, WRITTEN, {}]);
  expect(machine.machine.table(IndexTable).summaries).toMatchObject([{ rows: 300 }, { rows: 300 }]);
  expect(found(machine, indexQuery('again'))).toEqual(found(machine, indexQuery('mail')));
  const { page } = ask(machine, indexQuery('mail', { equal: ['m1000'] }));
  expect(page?.entries).toMatchObject([{ modRevision: 5_000_000_000 }]);
});

describe('an index on create_revision', () => {
  const CREATED = addIndex('created', ['create_revision']);
  const inOrder = (more = {}) => found(machine, indexQuery('created', more));

  test('takes any value, and moves a key only if it is created again', () => {
    machine.run([CREATED, put('c', 'no JSON'), put('b', 'x', { contentEncoding: 'gzip' })]);
    const upload = machine.upload(['x'.repeat(3_000)]);
    machine.run([putUpload('a', { upload, count: 1, bytes: 3_000 }), put('c', ''), put('a', '')]);
    expect(inOrder()).toEqual(['c', 'b', 'a']);
    machine.run([del('c'), transaction(put('d', ''), put('c', ''))]);
    expect(inOrder()).toEqual(['b', 'a', 'c', 'd']);
    expect(inOrder({ equal: [`${machine.machine.revision}`] })).toEqual(['c', 'd']);
    expect(inOrder({ from: '1.5', to: '4' })).toEqual(['b', 'a']);
    expect(ask(machine, indexQuery('created', { from: 'x' })).detail).toBe(
      'the value for create_revision is not a number',
    );
  });

  test('is refused with options, as a unique index, and below its feature level', () => {
    const bad = [
      addIndex('i', ['each:create_revision']),
      addIndex('i', ['nocase:create_revision']),
      addIndex('i', ['create_revision', 'create_revision']),
      addIndex('i', ['/a', 'create_revision'], { isUnique: true }),
    ];
    expect(machine.run(bad)).toMatchObject(bad.map(() => ({ code: RejectCode.invalidArgument })));
    const older = new TestMachine();
    older.raise(CREATION_INDEX_LEVEL - 1);
    expect(older.run([CREATED])).toMatchObject([{ code: RejectCode.featureLevel }]);
  });

  test('follows the create revision that a copied key keeps, also if the key exists', () => {
    const kept = (key: string, created: number) =>
      put(key, '', { keptCreateRevision: revision(created) });
    machine.run([CREATED, put('a', ''), put('b', ''), put('c', ''), put('d', '')]);
    machine.run([kept('d', 2), kept('e', 2), put('d', ''), del('b')]);
    expect(inOrder()).toEqual(['a', 'd', 'e', 'c']);
    expect(stateOf(machine, 'created')?.rows).toBe(4);
  });

  test.each([30, FEATURE_LEVEL])(
    'keeps its order through a restore from files at level %i',
    (level) => {
      machine = new TestMachine();
      machine.raise(level);
      machine.run([CREATED, put('c', ''), put('b', ''), put('a', '')]);
      const start = { revision: revision(5_000_000_000), idBase: 0, logTime: logTimeMs(50_000) };
      Array.from(startOver(machine.store, APPLY_FEATURES, start));
      machine.restart();
      expect(inOrder()).toEqual(['c', 'b', 'a']);
      machine.run([del('b'), put('b', ''), put('c', '')]);
      expect(inOrder()).toEqual(['c', 'a', 'b']);
    },
  );
});

const sample = new TestMachine();
sample.raise();
sample.run([UNIQUE, user('a', '1'), user('b', '2')]);
hostileBytes('index result', {
  samples: [
    indexQuery('none'),
    indexQuery('mail', { limit: 1 }),
    indexQuery('mail', { equal: ['1', '2'] }),
  ].map((query) => sample.machine.query(query, () => false)),
  decode: (bytes) => decodeResult('index', bytes),
  corpus: join(import.meta.dirname, 'testdata/hostile'),
});
