/**
 * `node --conditions=kvstore-source test/releases/make-fixtures.ts PACKAGE FOLDER` writes the fixtures of a release.
 * PACKAGE is its `dist/package`, after `npm run package` in a checkout of it.
 *
 * The store has segments, a backup, archived log after it, and a write that only its log has, because it is killed.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { constants, zstdCompressSync } from 'node:zlib';
import { eventually } from '@kvstore/testing';
import { NodeProcess } from '../support/node-process.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { backUp, untilArchived } from './backups.ts';
import { ADMIN, call, readEveryRecord, writeEveryRecord } from './every-record.ts';
import { ADDONS, BACKUP_KEY, type Recording } from './fixtures.ts';

const [released, out] = process.argv.slice(2).map((path) => resolve(path));
if (released === undefined || out === undefined) throw new Error('usage: PACKAGE FOLDER');

function archive(file: string, folder: string, ...words: readonly string[]): void {
  const tar = execFileSync('tar', ['-cf', '-', '-C', folder, ...words], { maxBuffer: 2 ** 30 });
  // The programs of a package share most of their code, megabytes apart.
  const params = {
    [constants.ZSTD_c_compressionLevel]: 15,
    [constants.ZSTD_c_enableLongDistanceMatching]: 1,
    [constants.ZSTD_c_windowLog]: 26,
  };
  writeFileSync(file, zstdCompressSync(tar, { params }));
}

const directory = temporaryDirectory();
const dataDir = directory.path;
mkdirSync(join(dataDir, 'backups'));
const node = await NodeProcess.start({
  dataDir,
  program: [process.execPath, join(released, 'dist/standalone/main.js')],
  env: { KVSTORE_BACKUP_FOLDER: join(dataDir, 'backups'), KVSTORE_BACKUP_KEY: BACKUP_KEY },
});
try {
  const lease = await writeEveryRecord(node.rest);
  // The last two minutes of history are always kept.
  const isCompacted = async (): Promise<boolean> => {
    const answer = await call(node.rest, 'admin/compact', {
      method: 'POST',
      json: { revision: 2 },
    });
    return ((await answer.json()) as { oldest: number }).oldest > 0;
  };
  await eventually('history is compacted', isCompacted, 300_000);
  await backUp(node.rest);
  await call(node.rest, 'keys/tail', { method: 'PUT', body: 'after the backup' });
  const answers = await readEveryRecord(node.rest, lease);
  writeFileSync(join(dataDir, 'password'), ADMIN.password);
  const login = ['--user', ADMIN.username, '--password-file', join(dataDir, 'password')];
  const words = [join(released, 'dist/cli/main.js'), 'export', '--endpoints', node.rest, ...login];
  const exported = execFileSync(process.execPath, words, { maxBuffer: 2 ** 30 });
  writeFileSync(join(dataDir, 'export.jsonl'), exported);
  await untilArchived(node.metrics);
  await node.kill();

  mkdirSync(out, { recursive: true });
  const recorded: Recording = { timeMs: Date.now(), lease, answers };
  writeFileSync(join(out, 'recording.json'), `${JSON.stringify(recorded, undefined, 2)}\n`);
  archive(join(out, 'store.tar.zst'), dataDir, 'data', 'backups', 'export.jsonl');
  archive(join(out, 'package.tar.zst'), released, `--exclude=${ADDONS}`, '.');
} finally {
  await node.kill();
  directory.remove();
}
