/** The stored data of each release, and the build of the newest one: `test/releases/testdata/release-COMMIT`, made by `make-fixtures.ts`. */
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
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { gunzipSync, zstdDecompressSync } from 'node:zlib';
import type * as client from '@kvstore/client';
import { root } from '../support/member.ts';
import type { Answers } from './records/every-record.ts';
import { shortenSessions } from './short-sessions.ts';

/** The highest feature level of each release. */
export const RELEASED_LEVELS = {
  '66b2b92': 1,
  '540eda48': 7,
  '2176e1d4': 17,
  f2b7a88e: 24,
  de9cc9d3: 26,
  '5aa8b6ef': 30,
  b06a07b4: 31,
  '74470262': 34,
} as const;
export type Release = keyof typeof RELEASED_LEVELS;

/** The only release whose programs are kept, and the only one that may run beside this version. */
export const NEWEST_RELEASE = '74470262' satisfies Release;
export const NEWEST_VERSION = '0.7.0';
export const NEWEST_LEVEL = RELEASED_LEVELS[NEWEST_RELEASE];
/** Releases that have the definitions of `every-definition.ts`, audit files, regions and a recorded GraphQL schema. */
export const RELEASES_WITH_DEFINITIONS = [
  NEWEST_RELEASE,
  'b06a07b4',
  '5aa8b6ef',
  'de9cc9d3',
  'f2b7a88e',
  '2176e1d4',
] as const;

/** The releases that have a store with this name, such as `job`. */
export function releasesWith(name: string): readonly Release[] {
  const releases = Object.keys(RELEASED_LEVELS) as Release[];
  return releases.filter((release) => existsSync(fixturePath(release, `${name}-store.tar.zst`)));
}

export interface ReleasedStore {
  readonly release: Exclude<Release, '66b2b92'>;
  readonly kind: 'plain' | 'encrypted';
}

/** The stores of 66b2b92 have another form: see `first-release-data.ts`. */
export const STORES: readonly ReleasedStore[] = [
  ...RELEASES_WITH_DEFINITIONS.flatMap((release): ReleasedStore[] => [
    { release, kind: 'encrypted' },
    { release, kind: 'plain' },
  ]),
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
    /** The kinds of definition that the sources of the release declare. */
    readonly kinds: readonly string[];
    readonly answers: Answers;
    readonly regions: object;
    readonly etcd: object;
  };
  /** Absent if the release is below `LATER_RECORDS_LEVEL`. */
  readonly later?: {
    readonly keys: Answers;
    readonly definitions: Answers;
    readonly importedLeases: object;
  };
  /** Absent if the release is below `CLAIMS_AND_WORK_LEVEL`. */
  readonly claims?: Answers;
  /** Absent if the release is below `FOLDERS_AND_ORDER_LEVEL`. */
  readonly foldersAndOrder?: Answers;
  /** Absent if the release stores no authors. */
  readonly authors?: Answers;
}

/** What `kvstore/client` exports. */
export type ClientLibrary = typeof client;

export function fixturePath(
  release: string,
  name: string,
  kind: ReleasedStore['kind'] = 'plain',
): string {
  return join(
    root,
    `test/releases/testdata/release-${release}`,
    kind === 'plain' ? name : `${kind}-${name}`,
  );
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

/** Unpacks one of the stores that have a single subject, such as `job`, and returns its recording. */
export function unpackNamedStore<Recorded = Pick<Recording, 'timeMs'>>(
  release: Release,
  name: string,
  folder: string,
): Recorded {
  unpack(fixturePath(release, `${name}-store.tar.zst`), folder);
  return JSON.parse(
    readFileSync(fixturePath(release, `${name}-recording.json`), 'utf8'),
  ) as Recorded;
}

/** The installed package of the newest release: `dist/standalone/main.js` and so on below it. */
export function releasedPackage(): string {
  const installed = join(root, 'dist/release', NEWEST_RELEASE);
  if (existsSync(installed)) return installed;
  mkdirSync(dirname(installed), { recursive: true });
  const unpacked = mkdtempSync(`${installed}-`);
  unpack(fixturePath(NEWEST_RELEASE, 'package.tar.zst'), unpacked);
  cpSync(join(root, 'node_modules', ADDONS), join(unpacked, 'modules', ADDONS), {
    recursive: true,
  });
  shortenSessions(unpacked);
  try {
    renameSync(unpacked, installed);
  } catch (error) {
    // Another test file may have unpacked the release first.
    if (!existsSync(installed)) throw error;
    rmSync(unpacked, { recursive: true });
  }
  return installed;
}

/** The entry point of one of the newest release's programs. */
export function releasedMain(app = 'standalone'): string {
  return join(releasedPackage(), `dist/${app}/main.js`);
}

/** The `kvstore/client` of the newest release. */
export function releasedClient(): ClientLibrary {
  return loadClient(releasedPackage());
}

/** Loads the client from the folder `library` in this folder. */
export function loadClient(folder: string): ClientLibrary {
  const main = join(folder, 'library/src/index.js');
  return createRequire(main)(main) as ClientLibrary;
}

/** Unpacks a `.tar.gz` or a `.tar.zst`, and creates the folder if it is missing. */
export function unpack(archive: string, folder: string): void {
  const decompress = archive.endsWith('.gz') ? gunzipSync : zstdDecompressSync;
  mkdirSync(folder, { recursive: true });
  execFileSync('tar', ['-xf', '-', '-C', folder], { input: decompress(readFileSync(archive)) });
}
