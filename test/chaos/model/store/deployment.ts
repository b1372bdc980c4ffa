/** The processes of a seed, in any layout. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Circumstances } from '../circumstances.ts';
import { Rights } from '../people.ts';
import { type Logins, prepareLogins, type Surroundings } from './logins.ts';

export interface Deployment {
  /** Holds the settings of the preloaded modules. */
  readonly folder: string;
  readonly logins: Logins;
  readonly gateways: readonly { readonly http: string; readonly grpc: string }[];
  /** Stops all processes, and starts them from this build. */
  restart(build: string): Promise<void>;
  /** Replaces the processes by those of this build, as an operator would, and holds the feature level if one is given. */
  roll(build: string, heldLevel?: number): Promise<void>;
  /** Injects the outage of the seed, if it has one, and repairs it. */
  disturb(): Promise<void>;
  /** Resolves when all members serve the same data. Rejects if a process has ended by itself. */
  untilWhole(): Promise<void>;
  saveLogs(directory: string): void;
  stop(): Promise<void>;
}

/** How long a fault of the processes lasts, unless the catalogue names a time. */
export const FAULT_MS = 1_000;

/** Clocks jump before a store is compacted, and in the guest phase. */
export function needsClocks({ age, login }: Circumstances): boolean {
  return age === 'compacted' || new Rights(login).hasRoles;
}

/** Writes the configuration file of the processes, and returns its path. */
export function holdLevel(folder: string, level?: number): string {
  const file = join(folder, 'model.yaml');
  writeFileSync(file, JSON.stringify({ feature_level_limit: level }));
  return file;
}

/** Turns the circumstances into files and variables. */
export function configure(
  circumstances: Circumstances,
  surroundings: Surroundings,
): Promise<Logins> {
  const { layout, threads, encryption, memory, age } = circumstances;
  const { folder, setVariables } = surroundings;
  setVariables({ KVSTORE_CONFIG: holdLevel(folder) });
  if (layout !== 'services') setVariables({ KVSTORE_GATEWAY_THREADS: String(threads) });
  if (memory === 'small') {
    // Threads take their share of the limit.
    setVariables({
      KVSTORE_MEMORY_LIMIT: layout !== 'services' && threads > 1 ? '512MiB' : '256MiB',
    });
  }
  if (age === 'flushed' || age === 'compacted') {
    setVariables({ KVSTORE_MEMTABLE_SIZE: '1MB', KVSTORE_LOG_RESERVE: '1MB' });
  }
  if (encryption) {
    const file = join(folder, 'master.key');
    writeFileSync(file, randomBytes(32).toString('hex'), { mode: 0o600 });
    setVariables({ KVSTORE_ENCRYPTION_KEY_FILE: file });
  }
  if (age === 'restored') {
    const backups = join(folder, 'backups');
    mkdirSync(backups);
    setVariables({
      KVSTORE_BACKUP_FOLDER: backups,
      KVSTORE_BACKUP_KEY: randomBytes(32).toString('base64'),
    });
  }
  return prepareLogins(circumstances, surroundings);
}
