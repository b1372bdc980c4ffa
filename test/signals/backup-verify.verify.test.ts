/** `backup verify` succeeds only if the latest write can be restored. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { startInstalled } from '../support/installed-package.ts';
import type { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { fillDisk, mountTmpfs } from '../support/host/tmpfs.ts';
import { run, succeed } from './backup-steps.ts';

const directory = directoryForEachTest();
const path = (...names: readonly string[]): string => join(directory.path, ...names);

/** A remount fails while a file is open for writing. */
async function remount(disk: string, mode: 'ro' | 'rw'): Promise<void> {
  await eventually(
    'it is remounted',
    () => spawnSync('mount', ['-o', `remount,${mode}`, disk]).status === 0,
  );
}

async function expectFailure(node: Member, code: string): Promise<void> {
  await succeed(node, `put ${code} 1`);
  const failed = { code: 1, output: expect.stringMatching(`failing[^]*${code}`) };
  expect(await run(node, 'backup verify -o json')).toEqual(failed);
}

test.each([
  ['first', 'the log is archived again'],
  ['second', 'copying the backups has resumed'],
])('verification fails while the %s destination is read-only or full', async (name, line) => {
  for (const each of ['first', 'second']) mkdirSync(path(each));
  using _disk = mountTmpfs(path(name), 'size=8m');
  const env = {
    KVSTORE_BACKUP_FOLDER: path('first'),
    KVSTORE_BACKUP_COPY_FOLDER: path('second'),
  };
  const node = await startInstalled({ dataDir: path('node'), env });
  await succeed(node, 'backup verify');
  expect(node.output).not.toContain(line);

  await remount(path(name), 'ro');
  await expectFailure(node, 'TARGET_DENIED');
  await remount(path(name), 'rw');
  await succeed(node, 'backup verify');
  expect(node.output).toContain(line);

  await fillDisk(path(name, 'ballast'));
  await expectFailure(node, 'TARGET_FULL');
  rmSync(path(name, 'ballast'));
  await succeed(node, 'put last 1');
  await succeed(node, 'backup verify');
  await node.kill();
  expect(
    await succeed(node, `restore --data-dir ${path('new')} --backup-folder ${path(name)}`),
  ).toContain(' 3 keys');
});
