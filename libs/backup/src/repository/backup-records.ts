/**
 * The backups of a cluster in the target (the backup destination). A backup exists once it has a
 * record, `backups/<id>.json`, which is written last.
 *
 * Before it uploads any file, a backup writes an in-progress marker, `unfinished/<id>.json`. The
 * marker lists all files that the backup needs, including those already in the target. No process
 * removes a file while a marker lists it. The marker is removed when the backup ends, or once it
 * counts as abandoned.
 */
import * as z from 'zod';
import { assert, plural } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { keyOf } from '../objects/backup-key.ts';
import {
  type BackupRecord,
  fileHashesOf,
  isBackupId,
  newestFirst,
  recordSchema,
  type Verification,
} from './backup-record.ts';
import type { ClusterFolder } from './cluster-folder.ts';
import { forEachConcurrently } from './concurrent-requests.ts';
import type { StoredFiles } from './stored-files.ts';

export interface BackupList {
  /** Sorted newest first. */
  readonly backups: readonly BackupRecord[];
  /** Records that are damaged, or that a later version wrote. */
  readonly unreadable: readonly BackupError[];
}

/** A backup still unfinished after this time counts as abandoned by a crashed process. */
const UNFINISHED_MS_MAX = 48 * 3_600_000;

export const recordName = (id: string): string => `backups/${id}.json`;
const unfinishedName = (id: string): string => `unfinished/${id}.json`;
const idOf = (name: string): string => name.replace(/^\w+\//, '').replace(/[.]json$/, '');

const unfinishedSchema = z.object({ sinceMs: z.number(), files: z.array(z.string()) });

export class BackupRecords {
  readonly #folder: ClusterFolder;
  readonly #files: StoredFiles;

  constructor(folder: ClusterFolder, files: StoredFiles) {
    this.#folder = folder;
    this.#files = files;
  }

  /** Must be called before any of the backup's files is uploaded or looked up. */
  async writeInProgressMarker(id: string, files: readonly string[], nowMs: number): Promise<void> {
    assert(isBackupId(id), 'the backup id must be valid');
    await this.#folder.writeJson(
      unfinishedName(id),
      { sinceMs: nowMs, files },
      this.#folder.encryptionKey,
    );
  }

  /**
   * If the backup has no record, its uploaded files are later reused by the next backup, or
   * removed.
   */
  async removeInProgressMarker(id: string): Promise<void> {
    await this.#folder.remove([unfinishedName(id)]);
  }

  /** Writes the record. Throws `BackupError` NOT_FOUND if a file of the backup is not in the target. */
  async finish(record: BackupRecord): Promise<void> {
    const missing = await this.#files.findMissing(fileHashesOf(record));
    if (missing.length > 0) {
      throw new BackupError(
        'NOT_FOUND',
        `${plural(missing.length, 'file')} of the backup ${record.id} ${missing.length === 1 ? 'is' : 'are'} gone from ${this.#folder.target.name}`,
        'Run the backup again. Check whether something else deletes objects there, such as a lifecycle rule.',
      );
    }
    await this.#folder.writeJson(recordName(record.id), record, this.#folder.encryptionKey);
    // `undoWriteIfClaimLost` removes the record again, and throws, if another writer has taken over the folder
    // meanwhile.
    await this.#folder.undoWriteIfClaimLost(recordName(record.id));
    await this.removeInProgressMarker(record.id);
  }

  /** Records how a backup was verified. Needs the backup key if the backup is encrypted. */
  async recordVerified(id: string, verified: Verification): Promise<void> {
    const record = await this.read(id);
    const name = recordName(id);
    const { keyId } = record;
    const key =
      keyId === undefined ? undefined : keyOf(this.#folder.pathOf(name), keyId, this.#folder.keys);
    await this.#folder.writeJson(name, { ...record, verified }, key);
  }

  /** Throws `BackupError`, with NOT_FOUND if there is no such backup. */
  async read(id: string): Promise<BackupRecord> {
    if (!isBackupId(id)) {
      throw new BackupError(
        'NOT_FOUND',
        `"${id}" is not the id of a backup`,
        'Use an id from the list of backups, such as 20261223T020000Z-1042.',
      );
    }
    return this.#folder.readJson(recordName(id), recordSchema);
  }

  /** Throws `BackupError` if the target fails. */
  async list(): Promise<BackupList> {
    const backups: BackupRecord[] = [];
    const unreadable: BackupError[] = [];
    await forEachConcurrently(await this.ids(), async (id) => {
      try {
        backups.push(await this.read(id));
      } catch (error) {
        if (!(error instanceof BackupError)) throw error;
        if (error.code === 'DAMAGED' || error.code === 'NEWER_FORMAT') unreadable.push(error);
        // NOT_FOUND is ignored: the record was removed after it was listed.
        else if (error.code !== 'NOT_FOUND') throw error;
      }
    });
    return { backups: backups.sort(newestFirst), unreadable };
  }

  /** The ids of all records, without reading them. */
  ids(): Promise<readonly string[]> {
    return this.#ids('backups/');
  }

  async remove(ids: readonly string[]): Promise<void> {
    await this.#folder.remove(ids.map(recordName));
  }

  /** The files needed by backups in progress. Also removes the markers of abandoned backups. */
  async filesOfUnfinished(nowMs: number): Promise<ReadonlySet<string>> {
    const files = new Set<string>();
    await forEachConcurrently(await this.#ids('unfinished/'), async (id) => {
      const unfinished = await this.#folder
        .readJson(unfinishedName(id), unfinishedSchema)
        .catch(ignoreNotFound);
      if (unfinished === undefined) return;
      if (unfinished.sinceMs + UNFINISHED_MS_MAX < nowMs) await this.removeInProgressMarker(id);
      else for (const each of unfinished.files) files.add(each);
    });
    return files;
  }

  async #ids(prefix: string): Promise<readonly string[]> {
    const ids: string[] = [];
    for await (const name of this.#folder.list(prefix))
      if (isBackupId(idOf(name))) ids.push(idOf(name));
    return ids;
  }
}

function ignoreNotFound(error: unknown): undefined {
  if (error instanceof BackupError && error.code === 'NOT_FOUND') return undefined;
  throw error;
}
