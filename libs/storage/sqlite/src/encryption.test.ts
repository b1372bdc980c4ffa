/** A store with a keyring, on real files: what is on the disk, wrong keys, reseal and snapshots. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { type Keyring, KeyUnavailableError } from '@kvstore/encryption';
import { Compression, type LsmStore, VALUE_LEVEL } from '@kvstore/lsm';
import { filesBelow, MemoryKeyring } from '@kvstore/testing';
import { openConnection } from './driver.ts';
import { cleanUp, DIRECTORY, temporaryRoot } from './engine.test-support.ts';
import { writeAndSettle } from './level-phases.test-support.ts';
import {
  closeThread,
  copySnapshot,
  ENCRYPTED_AT,
  expectEntries,
  expectSoundFiles,
  openLeveled,
  plainFiles,
  RAISED_AT,
  until,
} from './leveled-store.test-support.ts';
import { StoreEncryption } from './store-encryption.ts';
import { LEADING_PAGES_BYTES, LINK_BYTES } from './segment-layout.ts';

/** Compression is off, because it could hide plain text from `plainFiles`. */
const open = (root: string, keyring?: Keyring): Promise<LsmStore> =>
  openLeveled(root, { keyring, setsAside: true, config: { compression: Compression.none } });
const encryptionOf = (store: LsmStore, keyring?: Keyring): StoreEncryption =>
  new StoreEncryption(store, keyring, () => []);
const masterKeysOf = (store: LsmStore): string[] =>
  Object.keys(encryptionOf(store).usage().bytesByMasterKey).toSorted();

/**
 * Both stores have several levels and value files. The plain one is just below the feature level of
 * encryption.
 */
const [plain, encrypted] = [temporaryRoot(), temporaryRoot()];

function copyOf(root: string): string {
  const copy = temporaryRoot();
  cpSync(root, copy, { recursive: true });
  return copy;
}

beforeAll(async () => {
  const keyring = new MemoryKeyring('a');
  for (const store of [await open(plain), await open(encrypted, keyring)]) {
    await writeAndSettle(store, 60, RAISED_AT + 30);
    keyring.rotate();
    await writeAndSettle(store, ENCRYPTED_AT - 10);
    await store.close();
  }
});
afterAll(async () => {
  await closeThread();
  await cleanUp();
});

test('a store that began with a key has no plain text at any feature level', async () => {
  expect(plainFiles(plain).map((path) => basename(path))).toContain('manifest.db');
  expect(plainFiles(encrypted)).toEqual([]);
  const store = await open(copyOf(encrypted), new MemoryKeyring('a'));
  expectEntries(store);
  expect(store.files.map(({ level }) => level)).toContain(VALUE_LEVEL);
  const bytesByMasterKey = { a: store.statistics.segmentBytes };
  expect(encryptionOf(store).usage()).toMatchObject({ plaintextBytes: 0, bytesByMasterKey });
  await store.close();
});

test('an existing store writes nothing encrypted below the feature level of encryption', async () => {
  const [root, keyring] = [copyOf(plain), new MemoryKeyring('a')];
  const store = await open(root, keyring);
  await writeAndSettle(store, ENCRYPTED_AT - 1);
  await expect(encryptionOf(store, keyring).reseal()).rejects.toThrow('feature level');
  expect(masterKeysOf(store)).toEqual([]);
  await writeAndSettle(store, ENCRYPTED_AT);
  expect(masterKeysOf(store)).toEqual(['a']);
  await store.close();
});

test('a reseal rewrites nothing while space is short, and can be cancelled and repeated', async () => {
  const keyring = new MemoryKeyring('a');
  const store = await open(copyOf(plain), keyring);
  await writeAndSettle(store, ENCRYPTED_AT);
  const encryption = encryptionOf(store, keyring);
  store.setShortOfSpace(true);
  const resealing = encryption.reseal();
  await store.flush();
  store.cancelReseal();
  await expect(resealing).rejects.toThrow('cancelled');
  expect(store.resealBytes).toBeGreaterThan(0);
  store.setShortOfSpace(false);
  await encryption.reseal();
  expect(store.resealBytes).toBe(0);
  await store.close();
});

describe('a key that is not available', () => {
  const keyring = new MemoryKeyring('a');
  const opening = (opened: Keyring['open']): Keyring =>
    Object.assign(new MemoryKeyring('a'), { open: opened });

  test.each([
    ['none is set', undefined, /master key a\b.*still need/],
    ['another one is set', new MemoryKeyring('b'), /master key a\b.*still need/],
    [
      'it unwraps to other bytes',
      opening(async (wrapped) => ({ wrapped, secret: new Uint8Array(32) })),
      /master key a\b/,
    ],
    ['the keyring fails', opening(() => Promise.reject(new Error('a bug'))), /^a bug$/],
  ])('changes no file, and the right one opens everything: %s', async (_, wrong, message) => {
    const root = copyOf(encrypted);
    writeFileSync(join(root, DIRECTORY, 'segments', '000000009999.segment'), 'not listed');
    const before = filesBelow(root);
    await expect(open(root, wrong)).rejects.toThrow(message);
    expect(filesBelow(root)).toEqual(before);
    const store = await open(root, keyring);
    expect([store.damage, store.applied.index]).toEqual([undefined, ENCRYPTED_AT - 10]);
    expectEntries(store);
    await store.close();
  });

  test('refuses a snapshot and keeps the local data; with the key, its files arrive unchanged', async () => {
    const source = await open(copyOf(encrypted), keyring);
    const root = copyOf(plain);
    const without = await open(root, new MemoryKeyring('b'));
    const before = filesBelow(root);
    await expect(copySnapshot(source, without)).rejects.toThrow(KeyUnavailableError);
    expect(filesBelow(root)).toEqual(before);
    expectEntries(without);
    await without.close();

    const target = await open(root, new MemoryKeyring('b', ['a']));
    await copySnapshot(source, target);
    expectEntries(target);
    const listed = ({ files }: LsmStore) => files.map(({ sha256, dataKey }) => [sha256, dataKey]);
    expect(listed(target)).toEqual(listed(source));
    expect(plainFiles(root)).toEqual([]);
    await Promise.all([source.close(), target.close()]);
  });
});

describe('damage is still damage', () => {
  const keyring = new MemoryKeyring('a');

  test('in a wrapped key', async () => {
    const root = copyOf(encrypted);
    const connection = openConnection(join(root, DIRECTORY, 'manifest.db'));
    connection.exec("UPDATE segment SET data_key = substr(data_key, 1, 60) || 'AAAA'");
    connection.close();
    await expect(openLeveled(root, { keyring })).rejects.toMatchObject({
      code: 'MANIFEST_CORRUPT',
    });
  });

  test('in an encrypted block', async () => {
    const root = copyOf(encrypted);
    const config = { blockCacheBytes: 0 };
    const store = await openLeveled(root, { keyring, config, onFatal: () => undefined });
    const { file } = store.files[0]!;
    const path = join(root, DIRECTORY, 'segments', file);
    const bytes = readFileSync(path);
    bytes[LEADING_PAGES_BYTES + LINK_BYTES]! ^= 1;
    writeFileSync(path, bytes);
    expect(() => [...store.scan({ from: Uint8Array.of(0) })]).toThrow(
      `${file}: block 0 cannot be read (authentication failed)`,
    );
    await store.close();
  });
});

describe('reseal', () => {
  test('encrypts an idle store, and waits for a snapshot that holds plain text', async () => {
    const [root, keyring] = [copyOf(plain), new MemoryKeyring('a')];
    const store = await open(root, keyring);
    await writeAndSettle(store, ENCRYPTED_AT);
    await until(() => store.files.length === store.statistics.segments);
    const data = encryptionOf(store, keyring);
    const { plaintextBytes } = data.usage();
    expect(plaintextBytes).toBeGreaterThan(0);
    const held = store.snapshot();
    const resealed = data.reseal().then(() => held.isReleased);
    await until(() => data.usage().bytesByMasterKey['a'] === store.statistics.segmentBytes);
    expect(data.usage().plaintextBytes).toBe(plaintextBytes);
    held.release();
    expect(await resealed).toBe(true);
    expect(data.usage().plaintextBytes).toBe(0);
    expect(plainFiles(root)).toEqual([]);
    expectEntries(store);
    await expectSoundFiles(root);
    await store.close();
  });

  test('changes the master key without rewriting a file, and leaves no old wrapped key', async () => {
    const [root, keyring] = [copyOf(encrypted), new MemoryKeyring('b', ['a'])];
    const store = await open(root, keyring);
    const before = store.files;
    await encryptionOf(store, keyring).reseal();
    expect(masterKeysOf(store)).toEqual(['b']);
    expect(store.files.map(({ sha256 }) => sha256)).toEqual(before.map(({ sha256 }) => sha256));
    const manifest = readFileSync(join(root, DIRECTORY, 'manifest.db'), 'latin1');
    for (const { dataKey } of before) {
      expect(manifest).not.toContain(Buffer.from(dataKey!).toString('base64'));
    }
    await store.close();
    const again = await open(root, new MemoryKeyring('b'));
    expectEntries(again);
    await again.close();
  });
});
