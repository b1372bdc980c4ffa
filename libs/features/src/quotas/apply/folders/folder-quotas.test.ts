/** Single cases of quotas for folders. `../quotas.sampled.test.ts` mixes everything. */
import { APPLY_FEATURES } from '@kvstore/features/apply';
import {
  type Command,
  decodeResult,
  FOLDER_QUOTAS_LEVEL,
  type Operation,
  Pause,
  RejectCode,
  Space,
  startOver,
  System,
} from '@kvstore/state-machine';
import { encodeUtf8, logTimeMs, revision } from '@kvstore/std';
import {
  folderQuota,
  quota,
} from '../../../../../model/state-machine/src/features/definitions.test-support.ts';
import { settle } from '../../../../../model/state-machine/src/features/indexes.test-support.ts';
import {
  del,
  put,
  putUpload,
  TestMachine,
  write,
} from '../../../../../model/state-machine/src/machine.test-support.ts';

const EXCEEDED = { kind: 'rejected', code: RejectCode.folderQuotaExceeded };
const WRITTEN = { kind: 'put' };

let machine: TestMachine;
beforeEach(() => {
  machine = new TestMachine();
  machine.raise();
});

function transaction(...success: readonly Operation[]): Command {
  return { kind: 'transaction', ...write, compares: [], success, failure: [] };
}

function usageOf(folder: string, prefix = 'u/') {
  const query = { namespace: 'default', prefix, folder: encodeUtf8(folder) };
  const answer = machine.machine.query({ kind: 'folder-usage', ...query }, () => false);
  return decodeResult('folder-usage', answer);
}

function begin(key: string, bytes = 0): Command {
  return { kind: 'upload-begin', ...write, key: encodeUtf8(key), conditions: [], bytes };
}

function chunk(upload: number, n: number, length: number): Command {
  return { kind: 'upload-chunk', ...write, upload, n, bytes: new Uint8Array(length) };
}

function beginUpload(key: string): number {
  return (machine.run([begin(key)])[0] as { upload: number }).upload;
}

test('each folder is limited on its own, and so is a key directly below the prefix', () => {
  machine.run([folderQuota('u/', { keys: 1, bytes: 10 })]);
  const keys = ['u/a/1', 'u/a/2/3', 'u/ab/1', 'u/a', 'u/b', 'u/', 'v/a/1', 'v/a/2', 'u/eleven...'];
  const refused = keys.filter((key) => machine.run([put(key, '')])[0]?.kind === 'rejected');
  expect(refused).toEqual(['u/a/2/3', 'u/eleven...']);
});

test('tags count, also those of a large value that is replaced', () => {
  const tags = [{ name: 'a', value: 'ä' }];
  machine.run([put('u/a/1', 'x'.repeat(5_000), { tags }), folderQuota('u/', { bytes: 5_008 })]);
  expect(usageOf('u/a/')).toMatchObject({ keys: 1, bytes: 5_008 });
  const longer = { tags: [{ name: 'ab', value: 'ä' }] };
  expect(machine.run([put('u/a/1', 'x'.repeat(5_000), longer), put('u/a/1', '')])).toMatchObject([
    {
      ...EXCEEDED,
      detail: 'the write would exceed the quota of 5008 bytes for each folder below u/',
    },
    WRITTEN,
  ]);
  expect(usageOf('u/a/')).toMatchObject({ bytes: 5 });
});

test('a transaction counts by its net effect on each folder, and its refusal is not remembered', () => {
  machine.run([folderQuota('u/', { keys: 1 }), put('u/a/1', ''), put('u/b/1', '')]);
  const once = put('u/a/3', '', { idempotencyKey: 'once' });
  expect(
    machine.run([
      transaction(del('u/b/1'), put('u/a/2', '')),
      transaction(del('u/a/1'), put('u/a/2', '')),
      once,
      del('u/a/2'),
      once,
    ]),
  ).toMatchObject([EXCEEDED, { succeeded: true }, EXCEEDED, {}, WRITTEN]);
});

test('nested prefixes and the quota of the namespace all hold, and the latter counts no tags', () => {
  machine.run([
    quota({ bytes: 21 }),
    folderQuota('u/', { keys: 2 }),
    folderQuota('u/a/', { keys: 1 }),
  ]);
  const keys = ['u/a/x/1', 'u/a/x/2', 'u/a/y/1', 'u/a/z/1', 'u/b/x/1', 'u/c/x/1'];
  const tags = [{ name: 'a', value: 'b' }];
  expect(machine.run(keys.map((key) => put(key, '', { tags })))).toMatchObject([
    WRITTEN,
    EXCEEDED,
    WRITTEN,
    EXCEEDED,
    WRITTEN,
    { code: RejectCode.quotaExceeded },
  ]);
});

test('chunks count in their folder as they arrive, also under a quota that is set again', () => {
  machine.run([put('u/a/k', '1234'), folderQuota('u/', { bytes: 12 })]);
  expect(machine.run([begin('u/a/k', 8)])).toMatchObject([EXCEEDED]);
  const upload = beginUpload('u/a/k');
  machine.run([chunk(upload, 0, 7), folderQuota('u/'), folderQuota('u/', { bytes: 12 })]);
  expect(usageOf('u/a/')).toEqual({ keys: 1, bytes: 9, uploadBytes: 3 });
  expect(
    machine.run([
      chunk(upload, 1, 1),
      put('u/a/k', '12345'),
      put('u/b/k', '1234567'),
      putUpload('u/a/k', { upload, count: 1, bytes: 7 }),
    ]),
  ).toMatchObject([EXCEEDED, EXCEEDED, WRITTEN, WRITTEN]);
  expect(usageOf('u/a/')).toEqual({ keys: 1, bytes: 12, uploadBytes: 0 });
});

test('many folders are counted in steps, and their counters are removed in steps unless paused', () => {
  const counters = () =>
    machine.store
      .pairs()
      .filter(({ key }) => key[0] === Space.system && (key[1] ?? 0) >= System.folderQuota);
  machine.run(Array.from({ length: 2_500 }, (_, n) => put(`u/${1_000 + n}/a`, '')));
  expect(counters()).toEqual([]);
  const outcomes = machine.run([folderQuota('u/', { keys: 1 }), put('u/1000/b', '')]);
  expect(outcomes).toMatchObject([{}, WRITTEN]);
  machine.restart();
  machine.entry([]);
  expect(settle(machine)).toBe(1);
  expect(machine.run([put('u/3499/b', ''), del('u/2000/a')])).toMatchObject([EXCEEDED, {}]);
  expect(counters()).toHaveLength(1 + 2_499);
  machine.run([folderQuota('u/')]);
  machine.restart();
  const { length } = counters();
  machine.pause(Pause.deleting);
  expect([settle(machine), counters().length]).toEqual([0, length]);
  machine.entry([]);
  expect([settle(machine), counters()]).toEqual([2, []]);
});

test('a restore from files keeps the usage, without the keys and uploads that it drops', () => {
  machine.run([folderQuota('u/', { keys: 9 }), put('u/a/1', ''), put('u/a/2', '', { ttlMs: 1 })]);
  machine.run([chunk(beginUpload('u/a/3'), 0, 7)]);
  const start = { revision: revision(5_000_000_000), idBase: 0, logTime: logTimeMs(50_000) };
  Array.from(startOver(machine.store, APPLY_FEATURES, start));
  machine.restart();
  expect(usageOf('u/a/')).toEqual({ keys: 1, bytes: 5, uploadBytes: 0 });
});

test('it is refused without a final slash, and below its feature level', () => {
  expect(machine.run([folderQuota('u', {})])).toMatchObject([{ code: RejectCode.invalidArgument }]);
  const older = new TestMachine();
  older.raise(FOLDER_QUOTAS_LEVEL - 1);
  expect(older.run([folderQuota('u/', {})])).toMatchObject([{ code: RejectCode.featureLevel }]);
});
