/** Damage in either destination is found and repaired, and what is reported as restorable restores. */
import { randomBytes } from 'node:crypto';
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { kvstore } from '../support/command-line.ts';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const WAIT_MS = 90_000;
const directory = directoryForEachTest();
const path = (...names: readonly string[]): string => join(directory.path, ...names);
let node: Member;

async function start(): Promise<void> {
  const env = { KVSTORE_BACKUP_FOLDER: path('first'), KVSTORE_BACKUP_COPY_FOLDER: path('second') };
  node = await Member.start({ dataDir: path('node'), env });
}

beforeEach(async () => {
  for (const name of ['first', 'second', 'node']) mkdirSync(path(name));
  await start();
  await fetch(node.url('large'), { method: 'PUT', body: randomBytes(3 << 20) });
  await backUp();
});
afterEach(() => node.stop());

async function backUp(): Promise<void> {
  expect(await kvstore(node.rest, 'backup', 'now')).toMatchObject({ code: 0 });
  const isCopied = async (): Promise<boolean> => {
    const { backups } = await new KvClient(node.rest).call('BackupList', {});
    return !backups?.running && backups?.copy?.newest === backups?.backups?.[0]?.id;
  };
  await eventually('the backup is copied', isCopied, WAIT_MS);
}

function objects(destination: string, kind: 'files' | 'log'): string[] {
  const names = readdirSync(path(destination), { recursive: true, encoding: 'utf8' });
  return names
    .filter((name) => name.includes(`/${kind}/`))
    .map((name) => path(destination, name))
    .sort();
}

function largestFile(destination: string): string {
  return objects(destination, 'files').sort((a, b) => statSync(b).size - statSync(a).size)[0]!;
}

async function expectRestorable(destination: string, keys: number): Promise<void> {
  const flags = ['--data-dir', path(`from-${destination}`), '--backup-folder', path(destination)];
  const { code, output } = await kvstore('', 'restore', ...flags);
  expect({ code, output }).toEqual({ code: 0, output: expect.stringContaining(` ${keys} key`) });
  expect(output).not.toContain('was skipped');
}

test('a file with a flipped bit is sent again, also after a restart', async () => {
  const file = largestFile('first');
  const bytes = readFileSync(file);
  bytes[bytes.length >> 1]! ^= 1;
  writeFileSync(file, bytes);
  await kvstore(node.rest, 'backup', 'now');
  await node.stop();
  await start();
  await eventually('the file is replaced', () => !readFileSync(file).equals(bytes));
  expect(await kvstore(node.rest, 'backup', 'verify')).toMatchObject({ code: 0 });
  await expectRestorable('first', 1);
  expect(await node.metricsPage()).toMatch(/^kvstore_backup_restorable 1$/m);
});

test('a truncated file of the copy is replaced with the next backup', async () => {
  const file = largestFile('second');
  truncateSync(file, 1_000);
  await backUp();
  await eventually('the file is replaced', () => statSync(file).size > 1_000);
  await expectRestorable('second', 1);
});

test('`backup verify` finds a missing piece of the log, and succeeds once it is repaired', async () => {
  for (const key of ['a', 'b', 'c']) {
    const pieces = objects('first', 'log').length;
    await fetch(node.url(key), { method: 'PUT', body: key });
    await eventually('the log grows', () => objects('first', 'log').length > pieces);
  }
  rmSync(objects('first', 'log').at(-2)!);
  const verified = await kvstore(node.rest, 'backup', 'verify');
  await expectRestorable('first', 4);
  await expectRestorable('second', 4);
  expect(verified).toEqual({ code: 0, output: expect.stringMatching(/repaired: .*the entries/) });
  const { output } = await kvstore(node.rest, 'backup', 'list');
  expect(output).toMatch(/first: restorable up to .*\n.*second: restorable up to /);
});

test('`backup verify` fails if a destination cannot be restored from', async () => {
  rmSync(path('second'), { recursive: true, maxRetries: 5 });
  expect(await kvstore(node.rest, 'backup', 'verify')).toEqual({
    code: 1,
    output: expect.stringContaining('Create the folder'),
  });
  expect(await node.metricsPage()).toMatch(/^kvstore_backup_copy_restorable 0$/m);
});
