/**
 * The folder in a backup target that holds one history (the backups and archived log) of a cluster.
 * A cluster can have several histories, because its log diverges when a data directory is copied or
 * rolled back. Objects are addressed by their names relative to the folder.
 */
import type { z } from 'zod';
import { assert } from '@kvstore/std';
import type { BackupKey } from '../objects/backup-key.ts';
import { damaged } from '../objects/damage.ts';
import { onePart } from '../objects/parts.ts';
import type { BackupTarget, StoredObject } from '../target/backup-target.ts';
import { forEachConcurrently } from './concurrent-requests.ts';
import { checkedFields, decodeCheckedJson, encodeCheckedJson } from './checked-json.ts';

/**
 * The limit for reading a JSON object. For scale, the record that describes a backup of 100,000
 * files is about 10 MiB.
 */
const JSON_BYTES_MAX = 32 << 20;

/**
 * Keeps a second writer out of a folder. Both methods throw `BackupError` if this writer may not
 * write any more.
 */
export interface WriteGuard {
  /** Called before each change. */
  check(): Promise<void>;
  /**
   * Called after the backup record or log file `name` was written. Removes the object if another
   * writer has claimed the folder meanwhile.
   */
  confirm(name: string): Promise<void>;
}

export class ClusterFolder {
  readonly target: BackupTarget;
  /** The name of the folder. A cluster's first history has the cluster's own id. */
  readonly historyId: string;
  /**
   * The first key encrypts, and any key can decrypt. JSON objects are signed with a key instead. If
   * the list is empty, nothing is encrypted.
   */
  readonly keys: readonly BackupKey[];
  readonly #guard: WriteGuard | undefined;

  constructor(
    target: BackupTarget,
    historyId: string,
    keys: readonly BackupKey[],
    guard?: WriteGuard,
  ) {
    assert(isHistoryId(historyId), 'the folder name must be a cluster id or a history id');
    this.#guard = guard;
    this.target = target;
    this.historyId = historyId;
    this.keys = keys;
  }

  get encryptionKey(): BackupKey | undefined {
    return this.keys[0];
  }

  pathOf(name: string): string {
    return `${this.historyId}/${name}`;
  }

  /** Objects whose names begin with `prefix` and sort after `after`, in the order of their names. */
  async *list(prefix: string, after?: string): AsyncGenerator<string, void, undefined> {
    const prefixLength = this.pathOf('').length;
    const objects: AsyncIterable<StoredObject> = this.target.list(
      this.pathOf(prefix),
      after && this.pathOf(after),
    );
    for await (const { path } of objects) yield path.slice(prefixLength);
  }

  async put(name: string, parts: AsyncIterable<Uint8Array>, bytes?: number): Promise<void> {
    await this.#guard?.check();
    await this.target.put(this.pathOf(name), parts, bytes);
  }

  /**
   * Must be called after writing a backup record or a log file. Removes that object and throws if
   * another writer has taken over the folder meanwhile.
   */
  async undoWriteIfClaimLost(name: string): Promise<void> {
    await this.#guard?.confirm(name);
  }

  /** Removes the objects in the given order, a few concurrently. */
  async remove(names: readonly string[]): Promise<void> {
    if (names.length > 0) await this.#guard?.check();
    await forEachConcurrently(names, (name) => this.target.remove(this.pathOf(name)));
  }

  /** Writes a JSON object, signed with `key` if given. */
  async writeJson(name: string, fields: object, key: BackupKey | undefined): Promise<void> {
    const bytes = encodeCheckedJson(this.pathOf(name), fields, key);
    await this.put(name, onePart(bytes), bytes.length);
  }

  /** Throws `BackupError`. */
  readJson<Fields>(name: string, schema: z.ZodType<Fields>): Promise<Fields> {
    return readJson(this.target, this.pathOf(name), schema, this.keys);
  }
}

/** Whether the text has the form of a history id, which is also that of a cluster id. */
export function isHistoryId(text: string): boolean {
  return /^[0-9a-f-]{32,36}$/.test(text);
}

/** Throws `BackupError`. */
export async function readJson<Fields>(
  target: BackupTarget,
  path: string,
  schema: z.ZodType<Fields>,
  keys: readonly BackupKey[],
): Promise<Fields> {
  const parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const part of target.get(path)) {
    bytes += part.length;
    if (bytes > JSON_BYTES_MAX) throw damaged(path, 'is too large');
    parts.push(part);
  }
  return checkedFields(path, schema, decodeCheckedJson(path, Buffer.concat(parts), keys));
}
