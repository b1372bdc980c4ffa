/**
 * Records which service writes to a history (a folder of backups and archived log): `writer.json`
 * holds the token of one running service. Writing the file claims the history, taking it over from
 * the previous writer.
 *
 * Targets (folders and S3 buckets) have no locks, so the claim is read before every change, and
 * again after writing each log piece or backup record. A new writer claims first and reads the end
 * of the history second. So if two writers race, at least one notices: either the new writer sees
 * the object just written, or the old writer finds its claim gone and removes the object. In the
 * second case, the old writer also voids the new writer's claim, so that the history is checked
 * again.
 */
import * as z from 'zod';
import { BackupError } from '../backup-error.ts';
import type { ClusterFolder, WriteGuard } from './cluster-folder.ts';

export interface Writer {
  /** A random token, generated at each start of a service. */
  readonly token: string;
  /** Host and data directory, by which an operator can distinguish an original from its copy. */
  readonly location: string;
}

const WRITER = 'writer.json';
const writerSchema = z.object({ token: z.string(), location: z.string() });
/** Stands for an unreadable `writer.json`. Its empty token matches no service. */
const UNKNOWN_WRITER: Writer = { token: '', location: 'an unknown location' };

/**
 * Returns undefined if there is no `writer.json`: the history is empty, or was written by release
 * 0.1. Throws `BackupError` if the target fails.
 */
export async function readWriter(folder: ClusterFolder): Promise<Writer | undefined> {
  try {
    return await folder.readJson(WRITER, writerSchema);
  } catch (error) {
    const code = error instanceof BackupError ? error.code : undefined;
    if (code === 'NOT_FOUND') return undefined;
    if (code === 'DAMAGED' || code === 'NEWER_FORMAT') return UNKNOWN_WRITER;
    throw error;
  }
}

export class WriterClaim implements WriteGuard {
  readonly #folder: ClusterFolder;
  readonly #writer: Writer;
  readonly #onLost: (error: BackupError) => void;
  /** Once set, this object never regains the claim. */
  #lossError: BackupError | undefined;

  /** `folder` must not have a `WriteGuard` of its own. `onLost` is called at most once. */
  constructor(folder: ClusterFolder, writer: Writer, onLost: (error: BackupError) => void) {
    this.#folder = folder;
    this.#writer = writer;
    this.#onLost = onLost;
  }

  async take(): Promise<void> {
    await this.#folder.writeJson(WRITER, this.#writer, this.#folder.encryptionKey);
  }

  async check(): Promise<void> {
    if (this.#lossError !== undefined) throw this.#lossError;
    const found = await readWriter(this.#folder);
    if (found?.token !== this.#writer.token) throw this.#recordLoss(found);
  }

  /**
   * Called after the object `name` was written. Throws if the claim is lost, and removes the object
   * if another writer holds the claim.
   */
  async confirm(name: string): Promise<void> {
    const found = await readWriter(this.#folder);
    if (found?.token === this.#writer.token) return;
    if (found !== undefined) {
      await this.#folder.remove([name]);
      // This writer may just have overwritten and removed the other writer's object of the same
      // name, leaving a gap in the history. Clear the token in `writer.json`, so that the other
      // writer loses its claim too, and checks the history again.
      await this.#folder.writeJson(
        WRITER,
        { ...found, token: UNKNOWN_WRITER.token },
        this.#folder.encryptionKey,
      );
    }
    throw this.#recordLoss(found);
  }

  #recordLoss(found: Writer | undefined): BackupError {
    if (this.#lossError !== undefined) return this.#lossError;
    const { target, historyId } = this.#folder;
    this.#lossError =
      found === undefined
        ? archiveLostError(target.name, historyId)
        : new BackupError(
            'SECOND_WRITER',
            `another backup service, at ${found.location}, writes to the history ${historyId} in ${target.name}`,
            'If that is a copy of this store, give it its own backup destination.',
          );
    this.#onLost(this.#lossError);
    return this.#lossError;
  }
}

export function archiveLostError(targetName: string, history: string): BackupError {
  return new BackupError(
    'ARCHIVE_LOST',
    `the backups of ${history} are gone from ${targetName}`,
    'Find out what removed them. `kvstore backup list` shows whether backups have resumed.',
  );
}
