/**
 * Removes multipart uploads abandoned by killed processes. Their parts do not appear in object
 * listings, but take space and cost money.
 *
 * Only uploads at least a day old are removed, because other processes may still be writing newer
 * ones. Cleanup is limited to the folder that this process writes to, because the bucket may have
 * other users.
 */
import { ABANDONED_AFTER_MS, Leftovers } from './leftovers.ts';
import type { S3Access } from './s3-client.ts';

export class AbandonedUploads {
  readonly #access: S3Access;
  readonly #bucket: string;
  #folder: string | undefined;
  #leftovers = new Leftovers();

  constructor(access: S3Access, bucket: string) {
    this.#access = access;
    this.#bucket = bucket;
  }

  /**
   * Cleans `folder`, which ends with a slash, if a scan is due: once a day, or an hour after a scan
   * that found old uploads. `#leftovers` remembers the previous scan.
   */
  async clean(folder: string): Promise<void> {
    if (folder !== this.#folder) this.#leftovers = new Leftovers();
    this.#folder = folder;
    if (!this.#leftovers.tryBeginScan()) return;
    // Errors are ignored, because a failed cleanup must not block a backup. Some servers cannot
    // list uploads, and some users lack the permission.
    await this.#clean(folder).catch(() => undefined);
  }

  /** Handles one listing page of up to 1,000 uploads, and leaves the rest for later. */
  async #clean(folder: string): Promise<void> {
    const { client, sdk } = this.#access;
    const Bucket = this.#bucket;
    const listing = new sdk.ListMultipartUploadsCommand({ Bucket, Prefix: folder });
    const { Uploads = [] } = await client.send(listing);
    const cutoffMs = Date.now() - ABANDONED_AFTER_MS;
    const old = Uploads.filter(({ Initiated }) => Initiated && Initiated.getTime() <= cutoffMs);
    // Abort only uploads that also looked abandoned in the previous scan, because a jump of the
    // wall clock can make a running upload look a day old.
    const abandoned = this.#leftovers.confirmAbandoned(
      old.flatMap(({ UploadId }) => UploadId ?? []),
    );
    for (const { Key, UploadId = '' } of old) {
      if (!abandoned.includes(UploadId)) continue;
      await client.send(new sdk.AbortMultipartUploadCommand({ Bucket, Key, UploadId }));
    }
  }
}
