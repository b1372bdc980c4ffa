/** What each release has built and written: `testdata/release-COMMIT`, made by `make-fixtures.ts`. */
import { execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { zstdDecompressSync } from 'node:zlib';
import { root } from '../support/node-process.ts';
import type { Answers } from './every-record.ts';

/** The highest feature level of each release. */
export const RELEASED_LEVELS = { '540eda48': 7, '2176e1d4': 17 } as const;
export type Release = keyof typeof RELEASED_LEVELS;

export interface ReleasedStore {
  readonly release: Release;
  readonly kind: 'plain' | 'encrypted';
}

/** These also have audit files, a standby and a witness. */
export const STORES_WITH_DEFINITIONS: readonly ReleasedStore[] = [
  { release: '2176e1d4', kind: 'encrypted' },
  { release: '2176e1d4', kind: 'plain' },
];
export const STORES: readonly ReleasedStore[] = [
  ...STORES_WITH_DEFINITIONS,
  { release: '540eda48', kind: 'plain' },
];

const BACKUP_KEY = Buffer.alloc(32, 'fixture').toString('base64');
/** The archive of a package lacks this folder: the project has the same version of the driver. */
export const ADDONS = 'better-sqlite3/prebuilds';

export interface Recording {
  /** When the node was killed. */
  readonly timeMs: number;
  readonly lease: number;
  readonly answers: Answers;
  /** Absent if the release has no definitions. */
  readonly definitions?: {
    /** Those that the sources of the release declare. */
    readonly kinds: readonly string[];
    readonly answers: Answers;
    readonly regions: object;
    readonly etcd: object;
  };
}

export function fixturePath(
  release: string,
  name: string,
  kind: ReleasedStore['kind'] = 'plain',
): string {
  return join(root, `testdata/release-${release}`, kind === 'plain' ? name : `${kind}-${name}`);
}

export function recording({ release, kind }: ReleasedStore): Recording {
  return JSON.parse(
    readFileSync(fixturePath(release, 'recording.json', kind), 'utf8'),
  ) as Recording;
}

/** The variables that open the data and the backups in this folder. */
export function storeSettings(folder: string, kind: ReleasedStore['kind']): Record<string, string> {
  return {
    KVSTORE_BACKUP_FOLDER: join(folder, 'backups'),
    KVSTORE_BACKUP_KEY: BACKUP_KEY,
    ...(kind === 'encrypted' && { KVSTORE_ENCRYPTION_KEY_FILE: join(folder, 'master.key') }),
  };
}

/** Sets the clock of a process back to the day of the recording: leases and idempotency keys last a day. */
export function clockAt(timeMs: number): Record<string, string> {
  const script = `const{now}=Date;Date.now=()=>now()+${timeMs - Date.now()}`;
  return { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(script)}` };
}

/** Makes `data`, `backups` and `export.jsonl` in the folder. */
export function unpackStore({ release, kind }: ReleasedStore, folder: string): void {
  unpack(fixturePath(release, 'store.tar.zst', kind), folder);
}

/** The installed package: `dist/standalone/main.js` and so on below it. */
export function releasedPackage(release: Release): string {
  const installed = join(root, 'dist/release', release);
  if (existsSync(installed)) return installed;
  mkdirSync(dirname(installed), { recursive: true });
  const unpacked = mkdtempSync(`${installed}-`);
  unpack(fixturePath(release, 'package.tar.zst'), unpacked);
  cpSync(join(root, 'node_modules', ADDONS), join(unpacked, 'modules', ADDONS), {
    recursive: true,
  });
  try {
    renameSync(unpacked, installed);
  } catch (error) {
    // Another test file was quicker.
    if (!existsSync(installed)) throw error;
    rmSync(unpacked, { recursive: true });
  }
  return installed;
}

function unpack(archive: string, folder: string): void {
  const input = zstdDecompressSync(readFileSync(archive));
  execFileSync('tar', ['-xf', '-', '-C', folder], { input });
}
