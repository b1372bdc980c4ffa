/**
 * Gives access to the files of one backup history in a target (a folder or bucket). A history is a
 * series of backups and their archived log. A cluster starts a new history when, for example, its
 * data was cloned or rolled back.
 *
 * Each history has its own folder (a `ClusterFolder`), with the following files. "Sealed" means
 * encrypted or checksummed.
 *
 *   about.json              which cluster it is
 *   writer.json             which service writes to it
 *   health.json             what is proven restorable, and what is damaged
 *   backups/<id>.json       records, written last
 *   files/<sha256>          segments and manifests of snapshots, sealed
 *   log/<first>-<last>      committed entries, sealed
 *   unfinished/<id>.json    the files needed by a backup in progress
 */
import * as z from 'zod';
import type { BackupKey } from '../objects/backup-key.ts';
import type { BackupTarget } from '../target/backup-target.ts';
import { BackupRecords } from './backup-records.ts';
import { ClusterFolder, type WriteGuard } from './cluster-folder.ts';
import { LogArchive } from './log-archive.ts';
import { StoredFiles } from './stored-files.ts';

export interface About {
  /** Name of the cluster. */
  readonly name: string;
  /** The version of kvstore that wrote this file. */
  readonly version: string;
}

const ABOUT = 'about.json';
const aboutSchema = z.object({ name: z.string(), version: z.string() });

export class Repository {
  readonly folder: ClusterFolder;
  readonly files: StoredFiles;
  readonly log: LogArchive;
  readonly backups: BackupRecords;

  /**
   * A cluster's first history has the cluster's own id. The first of `keys` encrypts, and any of
   * them can decrypt. Without keys, nothing is encrypted.
   */
  constructor(
    target: BackupTarget,
    historyId: string,
    keys: readonly BackupKey[],
    guard?: WriteGuard,
  ) {
    this.folder = new ClusterFolder(target, historyId, keys, guard);
    this.files = new StoredFiles(this.folder);
    this.log = new LogArchive(this.folder);
    this.backups = new BackupRecords(this.folder, this.files);
  }

  /** Writes `about.json`. */
  async writeAbout(about: About): Promise<void> {
    await this.folder.writeJson(ABOUT, about, this.folder.encryptionKey);
  }

  /**
   * Throws `BackupError`. The code is NOT_FOUND if the target has no `about.json` for this history.
   */
  readAbout(): Promise<About> {
    return this.folder.readJson(ABOUT, aboutSchema);
  }
}

/**
 * Returns the ids of the histories that have a folder in the target. This lists every object in the
 * target.
 */
export async function historyIdsIn(target: BackupTarget): Promise<readonly string[]> {
  const ids = new Set<string>();
  for await (const { path } of target.list('')) {
    const [id = '', name] = path.split('/', 2);
    // A folder with backup records counts even if its `about.json` is lost, because a restore does
    // not need that file.
    if (name === ABOUT || name === 'backups') ids.add(id);
  }
  return [...ids];
}
