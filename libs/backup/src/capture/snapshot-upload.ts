/**
 * Uploads a snapshot into a backup repository. `SnapshotReceiver` fetches the snapshot from a
 * storage, and normally writes it to a `ReplicaStore`. This class takes the place of that store.
 * Files that the repository already has are not fetched again.
 *
 * The receiver first passes the manifest to `receive`, which returns an `IncomingFiles`. There it
 * calls `write` and `finish` for each missing file, and `install` at the end.
 */
import { createHash } from 'node:crypto';
import type { Keyring } from '@kvstore/encryption';
import { Compression, decodeSnapshotManifest, type SnapshotSegment } from '@kvstore/lsm';
import type { IncomingSnapshot, ReplicaStore } from '@kvstore/replica';
import { assert, crash, type LogPosition, revision, type Revision } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { FRAME_BYTES } from '../objects/frame-compression.ts';
import { ObjectCompression } from '../objects/object-header.ts';
import { onePart } from '../objects/parts.ts';
import { type BackupFile, backupIdOf } from '../repository/backup-record.ts';
import { forEachConcurrently } from '../repository/concurrent-requests.ts';
import type { Repository } from '../repository/repository.ts';
import { rewrapManifestForBackup } from './backup-manifest.ts';
import { Handoff } from './handoff.ts';

/** A snapshot that is completely uploaded to the repository. */
export interface UploadedSnapshot {
  readonly id: string;
  readonly position: LogPosition;
  /**
   * The revision of the snapshot's last change, or 0 for data from before feature level 5. The
   * store's own revision is higher if its counter has jumped ahead since the last write.
   */
  readonly revision: Revision;
  /** The SHA-256 of the snapshot's manifest, under which the repository stores the manifest. */
  readonly manifest: string;
  readonly files: readonly BackupFile[];
  /** Total size of the files that this backup had to upload. */
  readonly sentBytes: number;
}

/** A file upload in progress, fed through `parts`. */
interface FileUpload {
  readonly parts: Handoff;
  /** Resolves to the error, or to undefined on success. */
  readonly done: Promise<Error | undefined>;
}

export class SnapshotUpload implements Pick<ReplicaStore, 'receive'> {
  readonly #repository: Repository;
  readonly #timeMs: number;
  readonly #keyring: Keyring | undefined;
  #backupId: string | undefined;
  #uploaded: UploadedSnapshot | undefined;
  #sentBytes = 0;
  #incoming: IncomingFiles | undefined;

  /** `timeMs` is the time of the backup. `keyring` opens the data keys of an encrypted store. */
  constructor(repository: Repository, timeMs: number, keyring?: Keyring) {
    this.#keyring = keyring;
    this.#repository = repository;
    this.#timeMs = timeMs;
  }

  /** Undefined until the upload is complete. */
  get uploaded(): UploadedSnapshot | undefined {
    return this.#uploaded;
  }

  /** Aborts the backup. Uploaded files are kept for the next backup to reuse. */
  async abandon(): Promise<void> {
    await this.#incoming?.abandon();
    if (this.#backupId !== undefined)
      await this.#repository.backups.removeInProgressMarker(this.#backupId);
  }

  /**
   * Begins a backup from the snapshot's encoded manifest. Returns the object to which the receiver
   * writes the files.
   */
  async receive(encodedManifest: Uint8Array): Promise<IncomingSnapshot> {
    // For an encrypted store, this wraps the manifest's data keys with the backup key instead of
    // the master key.
    const manifest = await rewrapManifestForBackup(
      encodedManifest,
      this.#keyring,
      this.#repository.folder.keys,
    );
    const { segments, position, historyFrom } = decodeSnapshotManifest(manifest);
    // Find the revision of the last change. That change may be a deletion that was compacted away,
    // and so is in no segment. Such a deletion is no newer than `historyFrom`, the start of the
    // retained history, so `historyFrom` is included in the maximum.
    const revisions = segments.map(({ newestRevision }) => newestRevision);
    const lastChangeRevision = revision(Math.max(historyFrom, ...revisions));
    const id = backupIdOf(this.#timeMs, lastChangeRevision);
    const manifestHash = createHash('sha256').update(manifest).digest('hex');
    const files = segments.map(({ sha256, bytes }) => ({ sha256, bytes }));
    const { backups, files: storedFiles } = this.#repository;
    this.#backupId = id;
    await backups.writeInProgressMarker(
      id,
      [manifestHash, ...files.map(({ sha256 }) => sha256)],
      this.#timeMs,
    );
    await storedFiles.put(manifestHash, onePart(manifest), manifest.length);
    const storedHashes = new Set<string>();
    await forEachConcurrently(files, async ({ sha256 }) => {
      if (await storedFiles.canReuse(sha256)) storedHashes.add(sha256);
    });
    const onComplete = (sentBytes: number): void => {
      this.#sentBytes += sentBytes;
      const sent = this.#sentBytes;
      this.#uploaded = {
        id,
        position,
        revision: lastChangeRevision,
        manifest: manifestHash,
        files,
        sentBytes: sent,
      };
    };
    this.#incoming = new IncomingFiles(
      this.#repository,
      segments,
      storedHashes,
      position,
      onComplete,
    );
    return this.#incoming;
  }
}

/**
 * Streams a snapshot's files into the repository, one at a time. The files whose hashes are in
 * `storedHashes` are reported as already received, so that the receiver skips them.
 */
class IncomingFiles implements IncomingSnapshot {
  readonly position: LogPosition;
  readonly files: IncomingSnapshot['files'];
  readonly #repository: Repository;
  readonly #segments: readonly SnapshotSegment[];
  readonly #onComplete: (sentBytes: number) => void;
  #currentUpload: FileUpload | undefined;
  #sentBytes = 0;

  constructor(
    repository: Repository,
    segments: readonly SnapshotSegment[],
    storedHashes: ReadonlySet<string>,
    position: LogPosition,
    onComplete: (sentBytes: number) => void,
  ) {
    this.#repository = repository;
    this.#segments = segments;
    this.#onComplete = onComplete;
    this.position = position;
    this.files = segments.map(({ sha256, bytes }) => ({
      bytes,
      received: storedHashes.has(sha256) ? bytes : 0,
    }));
  }

  async write(fileIndex: number, offset: number, bytes: Uint8Array): Promise<void> {
    if (offset === 0) this.#currentUpload = this.#startUpload(this.#segment(fileIndex));
    assert(this.#currentUpload !== undefined, 'a file must be written from its beginning');
    this.#sentBytes += bytes.length;
    await this.#currentUpload.parts.write(bytes);
  }

  /** Completes the upload of the current file. Returns false if its content does not match the manifest. */
  async finish(): Promise<boolean> {
    const upload = this.#currentUpload;
    this.#currentUpload = undefined;
    if (upload === undefined) return true;
    upload.parts.end();
    const error = await upload.done;
    if (error === undefined) return true;
    if (error instanceof BackupError && error.code === 'DAMAGED') return false;
    throw error;
  }

  /** Aborts the current upload, which would otherwise wait forever. */
  async abandon(): Promise<void> {
    const upload = this.#currentUpload;
    this.#currentUpload = undefined;
    upload?.parts.fail(new Error('the backup was aborted'));
    await upload?.done;
  }

  /**
   * Called when every file is finished. A backup has nothing to install, so this only reports
   * completion.
   */
  install(): Promise<void> {
    this.#onComplete(this.#sentBytes);
    return Promise.resolve();
  }

  #segment(fileIndex: number): SnapshotSegment {
    const segment = this.#segments[fileIndex];
    assert(segment !== undefined, 'the file must belong to the snapshot');
    return segment;
  }

  #startUpload(segment: SnapshotSegment): FileUpload {
    const { sha256, bytes } = segment;
    const parts = new Handoff();
    const done = this.#repository.files.put(sha256, parts, bytes, compressionFor(segment)).then(
      () => undefined,
      (error: unknown) => (error instanceof Error ? error : new Error(String(error))),
    );
    // A failed upload stops reading `parts`. Detach the reader, so that `write` does not wait for
    // ever. `finish` reports the error.
    done.then(() => parts.detachReader()).catch(crash);
    return { parts, done };
  }
}

/** Compressed or encrypted files do not shrink further, except small ones, which are largely padding. */
function compressionFor({ compression, dataKey, bytes }: SnapshotSegment): ObjectCompression {
  const isIncompressible = compression !== Compression.none || dataKey !== undefined;
  return isIncompressible && bytes > FRAME_BYTES ? ObjectCompression.none : ObjectCompression.zstd;
}
