/** The store of the release 540eda48 is encrypted by a reseal. */
import { join } from 'node:path';
import type { LsmStore } from '@kvstore/lsm';
import { StoreEncryption } from '@kvstore/sqlite';
import { KEY_RULES } from '@kvstore/state-machine';
import { logIndex } from '@kvstore/std';
import { filesMatching, MemoryKeyring } from '@kvstore/testing';
import { directoryForAllTests } from '../support/test-directory.ts';
import { unpackStore } from './fixtures.ts';
import { openStore } from './open-store.ts';

const directory = directoryForAllTests();
const root = join(directory.path, 'data/standalone');
const storage = join(root, 'storage');
const keyring = new MemoryKeyring();

/** Every stored version has its namespace in its key. */
const MARKER = /default/;

const open = (): Promise<LsmStore> => openStore(root, keyring);

function raiseLevel(store: LsmStore): void {
  const { key, levelAt, levelOfEncryption } = KEY_RULES.history.state;
  const state = Buffer.from(store.get(Uint8Array.from(key))!);
  state.writeUInt16BE(levelOfEncryption, levelAt);
  store.put(Uint8Array.from(key), state);
  store.endEntry({ ...store.applied, index: logIndex(store.applied.index + 1) }, 1);
}

const contentOf = (store: LsmStore): string[] =>
  Array.from(store.scan({ from: new Uint8Array(0) }), ({ key, value }) =>
    Buffer.concat([key, value]).toString('base64'),
  );

let before: { readonly plain: readonly string[]; readonly content: readonly string[] };

beforeAll(async () => {
  unpackStore({ release: '540eda48', kind: 'plain' }, directory.path);
  const store = await open();
  raiseLevel(store);
  before = { plain: filesMatching(storage, MARKER), content: contentOf(store) };
  await new StoreEncryption(store, keyring, () => []).reseal();
  await store.close();
});

test('no file has plain text, and the content is the same', async () => {
  expect(before.plain).toContain(join(storage, 'g0/manifest.db'));
  expect(filesMatching(storage, MARKER)).toEqual([]);
  const store = await open();
  expect(contentOf(store)).toEqual(before.content);
  await store.close();
});
