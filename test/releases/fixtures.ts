/** What the release 540eda48 has built and written: `testdata/release-540eda48`, made by `make-fixtures.ts`. */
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

const FIXTURES = join(root, 'testdata/release-540eda48');
const PACKAGE = join(root, 'dist/release/540eda48');

/** The highest feature level of the release. */
export const RELEASED_LEVEL = 7;
/** Of its backups. */
export const BACKUP_KEY = Buffer.alloc(32, 'fixture').toString('base64');
/** The archive of the package lacks this folder: the project has the same version of the driver. */
export const ADDONS = 'better-sqlite3/prebuilds';

export interface Recording {
  /** When the node was killed. */
  readonly timeMs: number;
  readonly lease: number;
  readonly answers: Answers;
}

export function recording(): Recording {
  return JSON.parse(readFileSync(join(FIXTURES, 'recording.json'), 'utf8')) as Recording;
}

/** Makes `data`, `backups` and `export.jsonl` in the folder. */
export function unpackStore(folder: string): void {
  unpack('store', folder);
}

/** The installed package: `dist/standalone/main.js` and so on below it. */
export function releasedPackage(): string {
  if (existsSync(PACKAGE)) return PACKAGE;
  mkdirSync(dirname(PACKAGE), { recursive: true });
  const unpacked = mkdtempSync(`${PACKAGE}-`);
  unpack('package', unpacked);
  cpSync(join(root, 'node_modules', ADDONS), join(unpacked, 'modules', ADDONS), {
    recursive: true,
  });
  try {
    renameSync(unpacked, PACKAGE);
  } catch (error) {
    // Another test file was quicker.
    if (!existsSync(PACKAGE)) throw error;
    rmSync(unpacked, { recursive: true });
  }
  return PACKAGE;
}

function unpack(name: string, folder: string): void {
  const input = zstdDecompressSync(readFileSync(join(FIXTURES, `${name}.tar.zst`)));
  execFileSync('tar', ['-xf', '-', '-C', folder], { input });
}
