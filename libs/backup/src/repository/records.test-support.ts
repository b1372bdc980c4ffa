/** Records of backups for tests. */
import { createHash } from 'node:crypto';
import { chain, logIndex, revision, term } from '@kvstore/std';
import { partsOf } from '../objects/parts.test-support.ts';
import { type BackupRecord, backupIdOf } from './backup-record.ts';
import type { Repository } from './repository.ts';

export const CLUSTER = '01234567-89ab-cdef-0123-456789abcdef';

export const sha256Of = (content: string): string =>
  createHash('sha256').update(content).digest('hex');

/** A backup with the files `contents`, the first of which is its manifest. */
export function recordOf(
  time: string,
  index: number,
  contents: readonly string[] = ['manifest'],
): BackupRecord {
  const [manifest = '', ...files] = contents;
  return {
    id: backupIdOf(Date.parse(time), revision(index)),
    cluster: { id: CLUSTER, name: 'shop' },
    version: '0.1.0',
    position: { index: logIndex(index), term: term(1), chain: chain(2 ** 53 - 1) },
    revision: revision(index),
    time: new Date(time).toISOString(),
    manifest: sha256Of(manifest),
    files: files.map((each) => ({ sha256: sha256Of(each), bytes: each.length })),
  };
}

/** Makes the backup. Resolves with the contents that were sent. */
export async function store(
  repository: Repository,
  record: BackupRecord,
  contents: readonly string[] = ['manifest'],
): Promise<readonly string[]> {
  await repository.backups.writeInProgressMarker(
    record.id,
    contents.map(sha256Of),
    Date.parse(record.time),
  );
  const sent: string[] = [];
  for (const each of contents) {
    if (await repository.files.put(sha256Of(each), partsOf(Buffer.from(each)))) sent.push(each);
  }
  await repository.backups.finish(record);
  return sent;
}
