/** Encryption at rest of one node, with a key file. */
import { createHash, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, filesBelow, longTest } from '@kvstore/testing';
import { CLI_MAIN, kvstore } from '../../support/command-line.ts';
import {
  encryptionOf,
  expectMarkers,
  filesWithMarker,
  keysInUse,
  newKeyFile,
  reseal,
  writeMarkers,
} from '../../support/stored/encrypted-data.ts';
import { Member } from '../../support/member.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';

const directory = directoryForEachTest();
let data: string;
let key: string;

beforeEach(() => {
  data = join(directory.path, 'data');
  key = newKeyFile(directory.path, 'master.key');
});

const start = (...args: readonly string[]): Promise<Member> =>
  Member.start({ dataDir: directory.path, args });

/** Returns the one-line error of a node that refuses to start. */
async function refusal(...args: readonly string[]): Promise<string> {
  const { code, output } = await Member.startFails({ dataDir: directory.path, args });
  expect([code, output]).toEqual([1, expect.stringMatching(/^kvstore: .*\n$/)]);
  return output;
}

/** Checksums of all files except the start counter and the shared memory of SQLite, which has no data. */
function checksums(): object {
  const files = [...filesBelow(data)].filter(([path]) => !/identity\.json|-shm$/.test(path));
  return Object.fromEntries(
    files.map(([path, text]) => [path, createHash('sha256').update(text).digest('hex')]),
  );
}

test('a node with a key stores no plain text', async () => {
  const node = await start('--encryption-key-file', key);
  await writeMarkers(node.rest, 'first');
  await expectMarkers(node.rest, 'first');
  expect(await encryptionOf(node.rest)).toMatchObject({ enabled: true, complete: true });
  expect(await node.stop()).toBe(0);
  expect(filesWithMarker(data)).toEqual([]);
});

longTest()(
  'a wrong or missing key changes nothing, and the right key opens everything',
  async () => {
    let node = await start('--encryption-key-file', key);
    await writeMarkers(node.rest, 'flushed');
    await node.stop();
    node = await start('--encryption-key-file', key);
    await writeMarkers(node.rest, 'logged');
    const [name = ''] = await keysInUse(node.rest);
    await node.kill();

    const before = checksums();
    const other = newKeyFile(directory.path, 'other.key');
    for (const args of [[], ['--encryption-key-file', other]]) {
      expect(await refusal(...args)).toMatch(
        new RegExp(`master key ${name}.* [KM]B still need that key \\(KEY_UNAVAILABLE\\)`),
      );
      expect(checksums()).toEqual(before);
    }
    node = await start('--encryption-key-file', key);
    await expectMarkers(node.rest, 'flushed', 'logged');
  },
  120_000,
);

longTest()(
  'an idle store is encrypted, and its old key is needed until a reseal',
  async () => {
    let node = await start();
    await writeMarkers(node.rest, 'plain');
    expect(await kvstore(node.rest, 'encryption', 'reseal')).toEqual({
      code: expect.any(Number),
      output: expect.stringContaining('no member that answers has an encryption key'),
    });
    await node.stop();
    expect(filesWithMarker(data)).not.toEqual([]);

    node = await start('--encryption-key-file', key);
    expect((await kvstore(node.rest, 'encryption', 'status')).output).toContain(
      'may be plain text',
    );
    await reseal(node.rest);
    expect(filesWithMarker(data)).toEqual([]);
    const [old = ''] = await keysInUse(node.rest);
    await node.kill();

    const next = ['--encryption-key-file', newKeyFile(directory.path, 'next.key')];
    node = await start(...next, '--encryption-previous', key);
    await writeMarkers(node.rest, 'next');
    expect(await keysInUse(node.rest)).toContain(old);
    await node.stop();
    expect(await refusal(...next)).toMatch(new RegExp(`${old}.*B still need.*encryption.previous`));

    node = await start(...next, '--encryption-previous', key);
    await reseal(node.rest);
    await node.kill();
    node = await start(...next);
    await expectMarkers(node.rest, 'plain', 'next');
    expect(filesWithMarker(data)).toEqual([]);
  },
  120_000,
);

longTest()('a short key file is refused before there is a data directory', async () => {
  writeFileSync(key, 'c2hvcnQ=\n');
  expect(await refusal('--encryption-key-file', key)).toContain('5 bytes, but 32 are needed');
  expect(existsSync(data)).toBe(false);
});

longTest()('backups of encrypted data need a key of their own', async () => {
  const backups = join(directory.path, 'backups');
  mkdirSync(backups);
  const args = ['--encryption-key-file', key, '--backup-folder', backups];
  expect(await refusal(...args)).toContain('without backup_key');
});

longTest()(
  'recover needs the key, and writes no plain text',
  async () => {
    let node = await start('--encryption-key-file', key);
    await writeMarkers(node.rest, 'first');
    await node.kill();
    const program = [process.execPath, CLI_MAIN, 'recover', '--yes'] as const;
    const recover = (...args: readonly string[]) =>
      Member.startFails({ dataDir: directory.path, program, args });
    expect(await recover()).toEqual({
      code: 1,
      output: expect.stringContaining('KEY_UNAVAILABLE'),
    });
    expect(await recover('--encryption-key-file', key)).toMatchObject({ code: 0 });
    expect(filesWithMarker(data)).toEqual([]);
    node = await start('--encryption-key-file', key);
    await expectMarkers(node.rest, 'first');
  },
  120_000,
);

longTest()(
  'a reseal that is killed loses nothing, and can be repeated',
  async () => {
    const rounds = ['a', 'b', 'c', 'd'];
    let node = await start('--memtable-size', '1MB');
    for (const round of rounds) await writeMarkers(node.rest, round);
    await node.stop();
    node = await start('--encryption-key-file', key);
    const begun = await fetch(`${node.rest}/api/v1/admin/encryption/reseal`, { method: 'POST' });
    expect(await begun.text()).toContain('"resealing":true');
    await eventually('the storage has begun', async () => {
      const { processes = [] } = await encryptionOf(node.rest);
      return processes.some(({ part, encrypted }) => part === 'storage' && encrypted?.length);
    });
    await node.kill();
    node = await start('--encryption-key-file', key);
    await reseal(node.rest);
    await expectMarkers(node.rest, ...rounds);
    expect(filesWithMarker(data)).toEqual([]);
  },
  120_000,
);

longTest()(
  'a restore needs no old master key, and leaves no plain text when it is killed',
  async () => {
    const backups = join(directory.path, 'backups');
    mkdirSync(backups);
    const env = {
      KVSTORE_BACKUP_FOLDER: backups,
      KVSTORE_BACKUP_KEY: randomBytes(32).toString('base64'),
    };
    const startWith = (file: string): Promise<Member> =>
      Member.start({ dataDir: directory.path, env, args: ['--encryption-key-file', file] });
    const rounds = Array.from({ length: 12 }, (_, round) => String(round));
    let node = await startWith(key);
    for (const round of rounds) await writeMarkers(node.rest, round);
    expect(await kvstore(node.rest, 'backup', 'now')).toMatchObject({ code: 0 });
    await node.stop();
    rmSync(data, { recursive: true });

    const other = newKeyFile(directory.path, 'other.key');
    node = await startWith(other);
    const restoreState = async () => (await fetch(`${node.rest}/api/v1/admin/backups`)).text();
    const begun = await fetch(`${node.rest}/api/v1/admin/restore`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: '{}',
    });
    expect(begun.status).toBe(200);
    // Polls without a pause, so that the phase is not missed.
    let state = '';
    while (!/"phase":"(copying|comparing|done|failed)"/.test(state)) state = await restoreState();
    await node.kill();
    expect(
      readdirSync(join(data, 'standalone/backup/restore'), { recursive: true }),
    ).toContainEqual(expect.stringContaining('manifest.db'));
    expect(filesWithMarker(directory.path)).toEqual([]);
    node = await startWith(other);
    await eventually(
      'the restore ends',
      async () => (await restoreState()).includes('"phase":"done"'),
      60_000,
    );
    await expectMarkers(node.rest, ...rounds);
  },
  180_000,
);

longTest()(
  'a node joins an encrypted store only with its key, and stores nothing before',
  async () => {
    const first = await start('--encryption-key-file', key);
    await writeMarkers(first.rest, 'first');
    const dataDir = join(directory.path, 'second');
    const joining = (...args: readonly string[]) => ({
      dataDir,
      args: ['--join', first.rest, ...args],
    });
    const other = newKeyFile(directory.path, 'other.key');
    for (const args of [[], ['--encryption-key-file', other]]) {
      const { code, output } = await Member.startFails(joining(...args));
      expect([code, output]).toEqual([1, expect.stringContaining('this node cannot join')]);
      expect((await kvstore(first.rest, 'member', 'list')).output).not.toContain('node-2');
      expect(readdirSync(dataDir)).toEqual([]);
    }
    const second = await Member.start(joining('--encryption-key-file', key));
    await eventually('it votes', () => second.output.includes('and votes'), 60_000);
    await expectMarkers(second.rest, 'first');
    expect(await second.stop()).toBe(0);
    expect(filesWithMarker(dataDir)).toEqual([]);
  },
  180_000,
);
