/**
 * Backups in a bucket of S3, or of a server that speaks its protocol.
 *
 * Invariants
 *   1. An object is complete or absent: it appears only once its last part is accepted. An upload
 *      that fails is aborted; one whose process was killed is removed by a later `put`, once it is
 *      a day old.
 *   2. At most four parts of an object are in memory.
 *   3. Every request has a timeout and a limited number of attempts.
 *   4. A listing that is unsorted or does not advance is an error, because it may omit a backup.
 *      Pruning would then take that backup's files for unused, and delete them.
 */
import { Readable } from 'node:stream';
import { BackupError } from '../backup-error.ts';
import type { BackupTarget, StoredObject } from './backup-target.ts';
import { checkObjectPath, checkPathPrefix, isObjectPath } from './object-path.ts';
import { AbandonedUploads } from './s3-abandoned.ts';
import { s3Access, S3_LIMITS, type S3Access, type S3Limits, type S3Settings } from './s3-client.ts';
import { download } from './s3-download.ts';
import { notS3Error, s3Error, s3Status } from './s3-errors.ts';

const PART_BYTES = 8 * 1024 * 1024;
/** Below S3's limit of 10,000 parts, to leave room for an object that exceeds its estimated size. */
const PARTS_MAX = 8000;
const PART_CONCURRENCY = 2;

export async function openS3Target(
  settings: S3Settings,
  limits: S3Limits = S3_LIMITS,
): Promise<BackupTarget> {
  const { bucket, prefix = '' } = settings;
  if (!/^(arn:.+|\w[\w.-]+)$/.test(bucket)) {
    const remedy = 'Specify only the bucket name. Use the prefix for a folder in the bucket.';
    throw new BackupError(
      'TARGET_INVALID',
      `${JSON.stringify(bucket)} is not a valid bucket name`,
      remedy,
    );
  }
  const folders = prefix.split('/').filter((name) => name !== '');
  if (folders.some((name) => name === '.' || name === '..')) {
    const remedy = 'Use folder names separated by slashes.';
    throw new BackupError(
      'TARGET_INVALID',
      `${JSON.stringify(prefix)} is not a valid prefix`,
      remedy,
    );
  }
  return new S3Target(await s3Access(settings, limits), bucket, folders, limits.attempts);
}

class S3Target implements BackupTarget {
  readonly name: string;
  readonly #access: S3Access;
  readonly #bucket: string;
  /** Empty, or ends with a slash. */
  readonly #prefix: string;
  readonly #attemptsMax: number;
  readonly #abandonedUploads: AbandonedUploads;

  constructor(access: S3Access, bucket: string, folders: readonly string[], attempts: number) {
    this.#access = access;
    this.#bucket = bucket;
    this.#prefix = folders.map((name) => `${name}/`).join('');
    this.#attemptsMax = attempts;
    this.#abandonedUploads = new AbandonedUploads(access, bucket);
    this.name = `s3://${[bucket, ...folders].join('/')}`;
  }

  /** `estimatedBytes` determines the size of the upload's parts. */
  async put(path: string, chunks: AsyncIterable<Uint8Array>, estimatedBytes = 0): Promise<void> {
    checkObjectPath(path);
    const [folder, ...restOfPath] = path.split('/');
    // If the path is in a folder, remove the uploads that killed processes left there (invariant
    // 1). `clean` does nothing unless a scan is due.
    if (restOfPath.length > 0) await this.#abandonedUploads.clean(`${this.#prefix}${folder}/`);
    // Remember an error from reading `chunks`, to distinguish it from an S3 error below.
    let sourceFailure: unknown;
    async function* source(): AsyncGenerator<Uint8Array> {
      try {
        yield* chunks;
      } catch (error) {
        sourceFailure = error;
        throw error;
      }
    }
    const upload = new this.#access.storage.Upload({
      client: this.#access.client,
      params: {
        ...this.#locationOf(path),
        Body: Readable.from(source(), { highWaterMark: 1 }),
      },
      partSize: Math.max(PART_BYTES, Math.ceil(estimatedBytes / PARTS_MAX)),
      queueSize: PART_CONCURRENCY,
    });
    let etag: string | undefined;
    try {
      etag = (await upload.done()).ETag;
    } catch (error) {
      // An error from reading `chunks` is rethrown unchanged. Any other error is reported as an S3
      // error. The errors are compared because an S3 failure sets `sourceFailure` too: the upload
      // then aborts `source` with a different error.
      throw error === sourceFailure ? error : s3Error(error, this.name);
    }
    // S3 confirms every upload with an ETag, so success without one came from another kind of
    // server.
    if (etag === undefined) throw notS3Error(this.name);
  }

  async *get(path: string, offset = 0): AsyncGenerator<Uint8Array> {
    checkObjectPath(path);
    const { client, sdk } = this.#access;
    try {
      yield* download(
        (range) => client.send(new sdk.GetObjectCommand({ ...this.#locationOf(path), ...range })),
        offset,
        this.#attemptsMax,
      );
    } catch (error) {
      if (!(error instanceof sdk.NoSuchKey)) throw s3Error(error, this.name);
      const remedy = 'Check that the prefix is correct and that nothing was removed.';
      throw new BackupError('NOT_FOUND', `${this.name} has no ${path}`, remedy, error);
    }
  }

  async *list(prefix: string, after = ''): AsyncGenerator<StoredObject> {
    checkPathPrefix(prefix);
    const { client, sdk } = this.#access;
    const listParams = {
      Bucket: this.#bucket,
      Prefix: this.#prefix + prefix,
      ...(after && { StartAfter: this.#prefix + after }),
    };
    let ContinuationToken: string | undefined;
    let previousPath = '';
    do {
      const command = new sdk.ListObjectsV2Command({ ...listParams, ContinuationToken });
      const page = await this.#withS3Errors(client.send(command));
      // The SDK parses a response from a non-S3 server as a listing with all fields absent.
      if (page.IsTruncated === undefined) throw notS3Error(this.name);
      for (const { Key = '', Size = 0 } of page.Contents ?? []) {
        const path = Key.slice(this.#prefix.length);
        // Skip unrelated objects, such as the empty folder markers that web consoles create.
        if (!isObjectPath(path)) continue;
        if (path <= previousPath) throw this.#badListingError('its listing is not sorted');
        previousPath = path;
        if (path > after) yield { path, bytes: Size };
      }
      const { IsTruncated, NextContinuationToken: nextToken } = page;
      if (IsTruncated && (!nextToken || nextToken === ContinuationToken)) {
        throw this.#badListingError('its listing does not advance to the next page');
      }
      ContinuationToken = IsTruncated ? nextToken : undefined;
    } while (ContinuationToken !== undefined);
  }

  async remove(path: string): Promise<void> {
    checkObjectPath(path);
    const { client, sdk } = this.#access;
    try {
      await client.send(new sdk.DeleteObjectCommand(this.#locationOf(path)));
    } catch (error) {
      // Amazon answers 204 for an object that is not there. Others answer 404, with or without a code.
      const isGone = s3Status(error) === 404 && (error as Error).name !== 'NoSuchBucket';
      if (!isGone) throw s3Error(error, this.name);
    }
  }

  close(): Promise<void> {
    this.#access.client.destroy();
    return Promise.resolve();
  }

  #locationOf(path: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#bucket, Key: this.#prefix + path };
  }

  async #withS3Errors<Result>(call: Promise<Result>): Promise<Result> {
    try {
      return await call;
    } catch (error) {
      throw s3Error(error, this.name);
    }
  }

  #badListingError(reason: string): BackupError {
    const remedy = 'Use a general purpose bucket, and a server that lists as S3 does.';
    return new BackupError('TARGET_INVALID', `${this.name}: ${reason}`, remedy);
  }
}
