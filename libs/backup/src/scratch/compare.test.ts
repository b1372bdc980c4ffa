import { encodeUtf8, SeededRandom } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { compareWith, type ComparisonOptions } from './compare.ts';
import {
  cleanUp,
  openScratch,
  revisionOf,
  take,
  TestHistory,
  wholeOf,
} from './history.test-support.ts';
import { type RestorableValue, type LiveKey, LiveKeys } from './live-keys.ts';
import type { ScratchStore } from './scratch-store.ts';

let scratch: ScratchStore;
const all: LiveKey[] = [];

beforeAll(async () => {
  const history = await TestHistory.begin(31);
  await history.write(150);
  const backup = await history.backup();
  await history.close();
  scratch = await openScratch();
  await take(scratch, backup);
  for await (const key of new LiveKeys(scratch, revisionOf(backup.revision))) {
    all.push({ ...key, value: await wholeOf(key.value) });
  }
});

afterAll(async () => {
  await scratch.close();
  await cleanUp();
});

function compare(
  read: (key: LiveKey, n: number) => RestorableValue | undefined,
  more: Partial<ComparisonOptions> = {},
): ReturnType<typeof compareWith> {
  let n = 0;
  return compareWith(scratch, {
    revision: scratch.origin.revision,
    rate: 1,
    random: new SeededRandom(1),
    read: async (key) => read(key, n++),
    ...more,
  });
}

test('equal keys have no difference, however their values are chunked', async () => {
  const result = await compare((_, n) => all[n]);
  expect(result).toEqual({
    keys: all.length,
    compared: all.length,
    differing: 0,
    differences: [],
    isFilesOnly: false,
  });
});

test('all keys are still read if the other source no longer has the revision', async () => {
  const failing = (code: 'OUT_OF_RANGE' | 'NO_SOURCE') => (): never => {
    throw new BackupError(code, 'it cannot be read', '');
  };
  expect(await compare(failing('OUT_OF_RANGE'))).toMatchObject({
    keys: all.length,
    compared: 0,
    differing: 0,
    isFilesOnly: true,
  });
  await expect(compare(failing('NO_SOURCE'))).rejects.toMatchObject({ code: 'NO_SOURCE' });
});

test('each kind of difference is named with its key', async () => {
  const changes: readonly ((key: LiveKey) => RestorableValue | undefined)[] = [
    () => undefined,
    (key) => ({ ...key, contentType: 'another/one' }),
    (key) => ({ ...key, tags: [{ name: 'more', value: '' }] }),
    (key) => ({ ...key, value: encodeUtf8('x'.repeat(key.bytes + 1)) }),
  ];
  const { differing, differences } = await compare((_, n) => {
    const key = all[n]!;
    return changes[n] === undefined ? key : changes[n](key);
  });
  expect(differing).toBe(4);
  expect(differences.map((each) => each.in)).toEqual(['key', 'contentType', 'tags', 'value']);
  expect(differences.map(({ key }) => key)).toEqual(all.slice(0, 4).map(({ key }) => key));
});

test('the sample rate sets the fraction of keys that is compared', async () => {
  const read = (): undefined => undefined;
  const { keys, compared } = await compare(read, { rate: 0.5 });
  expect(keys).toBe(all.length);
  expect(compared).toBeGreaterThan(0);
  expect(compared).toBeLessThan(all.length);
  expect(await compare(read, { rate: 0 })).toMatchObject({ compared: 0, differing: 0 });
  expect(await compare(read, { rate: 1e-9 })).toMatchObject({ compared: 1 });
});

test('one namespace and prefix can be chosen', async () => {
  const choice = { namespace: 'a', prefix: encodeUtf8('k/1') };
  const chosen = await Array.fromAsync(new LiveKeys(scratch, scratch.origin.revision, choice));
  const isChosen = ({ namespace, key }: LiveKey): boolean =>
    namespace === 'a' && Buffer.from(key).toString().startsWith('k/1');
  expect(chosen.length).toBeGreaterThan(0);
  expect(chosen.map(({ key }) => key)).toEqual(all.filter(isChosen).map(({ key }) => key));
});
