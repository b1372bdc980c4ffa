/**
 * A history is one sequence of backups with their archived log. A fork is a new history, started
 * because the previous one could not be continued.
 *
 * Each fork of a cluster is recorded in a file `histories/<cluster id>/<history id>.json`, so that
 * forks can be found without listing the whole backup target. Such a file is ignored if an operator
 * has removed the history that it names. If the file is damaged, the fork is still listed, with an
 * empty `parent` and zeros.
 */
import * as z from 'zod';
import { BackupError } from '../backup-error.ts';
import type { BackupKey } from '../objects/backup-key.ts';
import { onePart } from '../objects/parts.ts';
import type { BackupTarget } from '../target/backup-target.ts';
import { encodeCheckedJson } from './checked-json.ts';
import { ClusterFolder, isHistoryId, readJson } from './cluster-folder.ts';
import { readWriter } from './writer-claim.ts';

export interface Fork {
  /** Id of the new history. */
  readonly id: string;
  /** The history that could not be continued. */
  readonly parent: string;
  /** The parent's last log index at the time of the fork. Both histories may share the entries up to it. */
  readonly parentEnd: number;
  /** Time of the fork, on the wall clock. */
  readonly sinceMs: number;
}

const forkSchema = z.object({ parent: z.string(), parentEnd: z.number(), sinceMs: z.number() });

export class Forks {
  readonly #target: BackupTarget;
  readonly #prefix: string;
  readonly #keys: readonly BackupKey[];

  constructor(target: BackupTarget, clusterId: string, keys: readonly BackupKey[]) {
    this.#target = target;
    this.#prefix = `histories/${clusterId}/`;
    this.#keys = keys;
  }

  /**
   * Must be called after the new history has its `writer.json`, because `list` treats a history
   * without one as removed.
   */
  async add({ id, ...fields }: Fork): Promise<void> {
    const path = `${this.#prefix}${id}.json`;
    const bytes = encodeCheckedJson(path, fields, this.#keys[0]);
    await this.#target.put(path, onePart(bytes), bytes.length);
  }

  /** Throws `BackupError` if the target fails. */
  async list(): Promise<readonly Fork[]> {
    const forks: Fork[] = [];
    for await (const { path } of this.#target.list(this.#prefix)) {
      const id = path.slice(this.#prefix.length).replace(/[.]json$/, '');
      if (!isHistoryId(id)) continue;
      const writer = await readWriter(new ClusterFolder(this.#target, id, this.#keys));
      if (writer !== undefined) forks.push({ id, ...(await this.#read(path)) });
    }
    return forks;
  }

  async #read(path: string): Promise<Omit<Fork, 'id'>> {
    try {
      return await readJson(this.#target, path, forkSchema, this.#keys);
    } catch (error) {
      if (!(error instanceof BackupError && error.code === 'DAMAGED')) throw error;
      // A damaged file is tolerated, and its fields get placeholder values: the file's name is
      // enough to find the history, and backups must continue.
      return { parent: '', parentEnd: 0, sinceMs: 0 };
    }
  }
}

/** Returns the last log index that `history` may share with any of its forks, or -1 if it has no forks. */
export function lastIndexSharedWithForks(forks: readonly Fork[], history: string): number {
  const children = forks.filter(({ parent }) => parent === history);
  return Math.max(-1, ...children.map(({ parentEnd }) => parentEnd));
}
