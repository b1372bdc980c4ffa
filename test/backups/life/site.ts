/** The machines of a store's life: nodes with their data directories, copies of these, their keys, and the two destinations of backups. */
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
import { runCli } from '../../support/command-line.ts';
import { newKeyFile } from '../../support/stored/encrypted-data.ts';
import { Member } from '../../support/member.ts';
import { loginOf, StoreApi, TOKEN } from './store-api.ts';

export interface Node {
  readonly folder: string;
  readonly process: Member;
  readonly api: StoreApi;
}

export type Destination = 'first' | 'copy';

export class BackupSite {
  /** The master key files. The first is the current key, and the others are `previous`. */
  masterKeys: readonly string[] = [];
  readonly #root: string;
  readonly #place: string;
  readonly #copyPlace: string;
  readonly #backupKey: string;
  readonly #tokenFile: string;
  #folders = 0;

  constructor(root: string) {
    this.#root = root;
    this.#place = this.newFolder();
    this.#copyPlace = this.newFolder();
    this.#backupKey = this.newKey();
    this.#tokenFile = join(root, 'token');
    writeFileSync(this.#tokenFile, TOKEN, { mode: 0o600 });
  }

  newFolder(): string {
    const folder = join(this.#root, String(this.#folders++));
    mkdirSync(folder);
    return folder;
  }

  newKey(): string {
    return newKeyFile(this.newFolder(), 'key');
  }

  /** Copies a folder whose node is stopped. */
  copy(folder: string): string {
    const copy = this.newFolder();
    cpSync(folder, copy, { recursive: true, preserveTimestamps: true });
    return copy;
  }

  putBack(copy: string, folder: string): void {
    rmSync(folder, { recursive: true });
    cpSync(copy, folder, { recursive: true, preserveTimestamps: true });
  }

  /** Starts a node with a token, which a node needs to join a store with users. */
  async start(folder: string, ...args: readonly string[]): Promise<Node> {
    const env = {
      ...this.#keyVariables,
      KVSTORE_BACKUP_FOLDER: this.#place,
      KVSTORE_BACKUP_COPY_FOLDER: this.#copyPlace,
      KVSTORE_AUTH_TOKEN_FILE: this.#tokenFile,
    };
    const process = await Member.start({ dataDir: folder, env, args });
    return { folder, process, api: new StoreApi(process.rest, `Bearer ${TOKEN}`) };
  }

  async startWithoutBackups(folder: string): Promise<Node> {
    const { KVSTORE_BACKUP_KEY_FILE: _, ...keys } = this.#keyVariables;
    const env = { ...keys, KVSTORE_AUTH_TOKEN_FILE: this.#tokenFile, KVSTORE_BACKUP_TYPE: 'none' };
    const process = await Member.start({ dataDir: folder, env });
    return { folder, process, api: new StoreApi(process.rest, `Bearer ${TOKEN}`) };
  }

  /** A new node that only restored users protect. */
  async startOpen(folder = this.newFolder(), ...args: readonly string[]): Promise<Node> {
    const env = {
      ...this.#keyVariables,
      KVSTORE_BACKUP_FOLDER: this.#place,
      KVSTORE_OPEN_ACCESS: 'true',
    };
    const process = await Member.start({ dataDir: folder, env, args });
    return { folder, process, api: new StoreApi(process.rest, undefined, loginOf('ann')) };
  }

  /** Runs `kvstore` on the data of a folder whose node is stopped. Rejects if it fails. */
  async run(folder: string, ...words: readonly string[]): Promise<string> {
    const line = [...words, '--data-dir', join(folder, 'data')];
    const { stdout, stderr } = await runCli(line, { env: this.#keyVariables });
    return stdout + stderr;
  }

  placeOf(destination: Destination): string {
    return destination === 'first' ? this.#place : this.#copyPlace;
  }

  /** An encrypted store needs a key for its backups. */
  get #keyVariables(): Record<string, string> {
    const [present, ...previous] = this.masterKeys;
    if (present === undefined) return {};
    return {
      KVSTORE_BACKUP_KEY_FILE: this.#backupKey,
      KVSTORE_ENCRYPTION_KEY_FILE: present,
      ...(previous.length > 0 && { KVSTORE_ENCRYPTION_PREVIOUS: previous.join(',') }),
    };
  }

  /** Folders in the destination that have backups: what `from` of a restore can name. */
  sources(): readonly string[] {
    return readdirSync(this.#place).filter((id) => existsSync(join(this.#place, id, 'backups')));
  }

  sourceOf(backup: string): string | undefined {
    return this.sources().find((id) =>
      existsSync(join(this.#place, id, 'backups', `${backup}.json`)),
    );
  }

  /** The index of the last archived log entry of a source, according to its file names. */
  archivedIndex(source: string): number {
    const folder = join(this.#place, source, 'log');
    const pieces = existsSync(folder) ? readdirSync(folder) : [];
    return Math.max(0, ...pieces.map((name) => Number(/^\d+-(\d+)$/.exec(name)?.[1] ?? 0)));
  }

  /** Removes all other sources, as an operator does when a store is permanently gone. */
  removeSourcesBut(kept: readonly string[]): void {
    for (const id of this.sources()) {
      if (!kept.includes(id)) rmSync(join(this.#place, id), { recursive: true });
    }
  }

  /**
   * Leaves the bare mount point. The returned function mounts it again, and returns what was
   * written below it.
   */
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

/** Reads a metric from the first node that has it. */
export async function metric(nodes: readonly Node[], name: string): Promise<number | undefined> {
  for (const { process } of nodes) {
    const page = await process.metricsPage();
    const value = new RegExp(`^kvstore_backup_${name}(?:\\{.*\\})? (\\S+)$`, 'm').exec(page)?.[1];
    if (value !== undefined) return Number(value);
  }
  return undefined;
}
