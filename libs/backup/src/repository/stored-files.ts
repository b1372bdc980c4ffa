/**
 * Stores snapshot segments and manifests as `files/<sha256>`, named by the SHA-256 of their plain
 * content. A file that several backups have in common is stored once.
 *
 * `sealObject` converts plain content to its stored form, which may be compressed and encrypted.
 * `openSealedObject` converts it back.
 *
 * There are two ways to read a file. `get` checks its SHA-256. `getSegment` is faster, because it
 * reuses its buffers and leaves that check to the caller.
 */
import { createHash } from 'node:crypto';
import { BackupError } from '../backup-error.ts';
import { damaged } from '../objects/damage.ts';
import { FRAME_BYTES } from '../objects/frame-compression.ts';
import type { ObjectCompression } from '../objects/object-header.ts';
import { readKeyId, openSealedObject } from '../objects/open.ts';
import { readAhead } from '../objects/read-ahead.ts';
import { sealObject } from '../objects/seal.ts';
import type { ClusterFolder } from './cluster-folder.ts';

const FILE = /^files\/([0-9a-f]{64})$/;

export const fileName = (sha256: string): string => `files/${sha256}`;

/** Returns undefined unless the name has the form `files/<sha256>`. */
export function sha256OfName(name: string): string | undefined {
  return FILE.exec(name)?.[1];
}

export class StoredFiles {
  readonly #folder: ClusterFolder;
  #damagedFiles: ReadonlySet<string> = new Set();

  constructor(folder: ClusterFolder) {
    this.#folder = folder;
  }

  /** Marks files as damaged, so that they are replaced when a backup needs them. */
  setDamagedFiles(files: Iterable<string>): void {
    this.#damagedFiles = new Set(files);
  }

  /**
   * Reads the whole file only to check its SHA-256, and discards the content. Throws `BackupError`
   * like `get`.
   */
  async verify(sha256: string): Promise<void> {
    const path = this.#folder.pathOf(fileName(sha256));
    for await (const _ of verifyHash(this.getSegment(sha256, 0), sha256, path));
  }

  /**
   * Whether the file is already stored with the current encryption key (or unencrypted, if there is
   * no key), so that it need not be uploaded. After a key change, the next backup therefore uploads
   * everything again and depends only on the new key.
   */
  async canReuse(sha256: string): Promise<boolean> {
    if (this.#damagedFiles.has(sha256)) return false;
    const path = this.#folder.pathOf(fileName(sha256));
    try {
      return (
        (await readKeyId(this.#folder.target.get(path), path)) === this.#folder.encryptionKey?.id
      );
    } catch (error) {
      const code = error instanceof BackupError ? error.code : undefined;
      if (code === 'NOT_FOUND' || code === 'DAMAGED' || code === 'NEWER_FORMAT') return false;
      throw error;
    }
  }

  /**
   * Stores a file, whose approximate size is `bytes`. Returns false without reading `parts` if the
   * stored file can be reused. Throws `BackupError` and stores nothing on failure, including a
   * SHA-256 mismatch.
   */
  async put(
    sha256: string,
    parts: AsyncIterable<Uint8Array>,
    bytes?: number,
    compression?: ObjectCompression,
  ): Promise<boolean> {
    if (await this.canReuse(sha256)) return false;
    const path = this.#folder.pathOf(fileName(sha256));
    const sealed = sealObject(verifyHash(parts, sha256, path), {
      path,
      key: this.#folder.encryptionKey,
      compression,
    });
    await this.#folder.put(fileName(sha256), readAhead(sealed), bytes);
    return true;
  }

  /** Throws `BackupError` at the end if the content does not have this SHA-256. */
  get(sha256: string): AsyncIterable<Uint8Array> {
    const path = this.#folder.pathOf(fileName(sha256));
    const opened = openSealedObject(this.#folder.target.get(path), {
      path,
      keys: this.#folder.keys,
    });
    return verifyHash(opened, sha256, path);
  }

  /**
   * Reads a segment from byte offset `from`, verifying only the checksum of each stored chunk
   * (frame). The receiving store checks the SHA-256 of the file on disk, in another thread.
   *
   * Two buffers alternate, so part n is overwritten by part n + 2. Buffers are reused because
   * allocating one per part causes page faults and full garbage collections.
   */
  getSegment(sha256: string, from: number): AsyncIterable<Uint8Array> {
    const path = this.#folder.pathOf(fileName(sha256));
    // Read from offset 0, because `from` is an offset in the plain content, not in the stored form.
    const storedBuffer = Buffer.allocUnsafe(FRAME_BYTES);
    const storedParts = this.#folder.target.get(path, 0, storedBuffer);
    const { keys } = this.#folder;
    const plainParts = openSealedObject(storedParts, { path, keys, allocate: doubleBuffer() });
    return skipBytes(plainParts, from);
  }

  /** Returns the files that are missing from the target's listing. */
  async findMissing(files: Iterable<string>): Promise<readonly string[]> {
    const remaining = new Set(files);
    for await (const name of this.#folder.list('files/'))
      remaining.delete(sha256OfName(name) ?? '');
    return [...remaining];
  }
}

/** Returns an allocator that alternates between two reused buffers. */
function doubleBuffer(): (bytes: number) => Uint8Array {
  let [last, next] = [Buffer.alloc(0), Buffer.alloc(0)];
  return (bytes) => {
    if (next.length < bytes) next = Buffer.allocUnsafe(bytes);
    [last, next] = [next, last];
    return last.subarray(0, bytes);
  };
}

async function* skipBytes(
  parts: AsyncIterable<Uint8Array>,
  bytes: number,
): AsyncGenerator<Uint8Array, void, undefined> {
  let remaining = bytes;
  for await (const part of parts) {
    if (part.length > remaining) yield part.subarray(remaining);
    remaining = Math.max(0, remaining - part.length);
  }
}

async function* verifyHash(
  parts: AsyncIterable<Uint8Array>,
  sha256: string,
  path: string,
): AsyncGenerator<Uint8Array, void, undefined> {
  const hash = createHash('sha256');
  for await (const part of parts) {
    hash.update(part);
    yield part;
  }
  if (hash.digest('hex') !== sha256) throw damaged(path, 'does not match the SHA-256 in its name');
}
