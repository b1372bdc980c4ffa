/** The machines of a store's life: nodes with their data directories, copies of these, and the folder of backups. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { NodeProcess } from '../support/node-process.ts';
import { loginOf, StoreApi, TOKEN } from './store-api.ts';

export interface Node {
  readonly folder: string;
  readonly process: NodeProcess;
  readonly api: StoreApi;
}

export class Site {
  readonly #root: string;
  readonly #place: string;
  readonly #tokenFile: string;
  #folders = 0;

  constructor(root: string) {
    this.#root = root;
    this.#place = this.newFolder();
    this.#tokenFile = join(root, 'token');
    writeFileSync(this.#tokenFile, TOKEN, { mode: 0o600 });
  }

  newFolder(): string {
    const folder = join(this.#root, String(this.#folders++));
    mkdirSync(folder);
    return folder;
  }

  /** Of a folder whose node is stopped. */
  copy(folder: string): string {
    const copy = this.newFolder();
    cpSync(folder, copy, { recursive: true, preserveTimestamps: true });
    return copy;
  }

  putBack(copy: string, folder: string): void {
    rmSync(folder, { recursive: true });
    cpSync(copy, folder, { recursive: true, preserveTimestamps: true });
  }

  /** With a token, because a node joins a store with users by it. */
  async start(folder: string, ...args: readonly string[]): Promise<Node> {
    const env = { KVSTORE_BACKUP_FOLDER: this.#place, KVSTORE_AUTH_TOKEN_FILE: this.#tokenFile };
    const process = await NodeProcess.start({ dataDir: folder, env, args });
    return { folder, process, api: new StoreApi(process.rest, `Bearer ${TOKEN}`) };
  }

  /** A new node that only restored users protect. */
  async startOpen(): Promise<Node> {
    const folder = this.newFolder();
    const env = { KVSTORE_BACKUP_FOLDER: this.#place };
    const process = await NodeProcess.start({ dataDir: folder, env });
    return { folder, process, api: new StoreApi(process.rest, undefined, loginOf('ann')) };
  }

  /** Folders of the place that have backups: what `from` of a restore can name. */
  sources(): readonly string[] {
    return readdirSync(this.#place).filter((id) => existsSync(join(this.#place, id, 'backups')));
  }

  sourceOf(backup: string): string | undefined {
    return this.sources().find((id) =>
      existsSync(join(this.#place, id, 'backups', `${backup}.json`)),
    );
  }

  /** The last entry of the log that the files of a source have, by their names. */
  archivedIndex(source: string): number {
    const folder = join(this.#place, source, 'log');
    const pieces = existsSync(folder) ? readdirSync(folder) : [];
    return Math.max(0, ...pieces.map((name) => Number(/^\d+-(\d+)$/.exec(name)?.[1] ?? 0)));
  }

  /** As an operator does when a store is gone for good. */
  removeSourcesBut(kept: readonly string[]): void {
    for (const id of this.sources()) {
      if (!kept.includes(id)) rmSync(join(this.#place, id), { recursive: true });
    }
  }

  /** Leaves the bare mount point. The result mounts it again, and returns what was written below it. */
  unmount(): () => readonly string[] {
    const away = join(this.#root, 'unmounted');
    renameSync(this.#place, away);
    mkdirSync(this.#place);
    return () => {
      const written = readdirSync(this.#place);
      rmSync(this.#place, { recursive: true });
      renameSync(away, this.#place);
      return written;
    };
  }
}

/** Of the first node that has it. */
export async function metric(nodes: readonly Node[], name: string): Promise<number | undefined> {
  for (const { process } of nodes) {
    const page = await (await fetch(process.metrics)).text();
    const value = new RegExp(`^kvstore_backup_${name}(?:\\{.*\\})? (\\S+)$`, 'm').exec(page)?.[1];
    if (value !== undefined) return Number(value);
  }
  return undefined;
}
