/**
 * The metadata of a backup, in `backups/<id>.json`. It has no user data.
 *
 * Numbers are JSON numbers: index, term and chain never exceed 2^53-1. Fields that this version
 * does not know are kept.
 */
import * as z from 'zod';
import { BACKUP_ID } from '@kvstore/contract';
import { chain, type LogPosition, logIndex, revision, type Revision, term } from '@kvstore/std';

export interface BackupFile {
  /** The hash of the unencrypted content. It is also the file's name in the backup destination. */
  readonly sha256: string;
  /** The size of the unencrypted content. */
  readonly bytes: number;
}

export interface Verification {
  /** ISO 8601, in UTC. */
  readonly time: string;
  /**
   * The verification method: `read` checked the files alone, `restored` also compared keys with the
   * cluster.
   */
  readonly how: string;
}

export interface Protection {
  /** The revision of the access rules that this describes. */
  readonly rulesRevision: number;
  /** Whether they have users, or the mark that the store needs credentials. */
  readonly needsCredentials: boolean;
}

export interface BackupRecord {
  readonly id: string;
  readonly cluster: { readonly id: string; readonly name: string };
  /** The version of kvstore that wrote the backup. */
  readonly version: string;
  /** The backup holds everything up to this entry. */
  readonly position: LogPosition;
  readonly revision: Revision;
  /** ISO 8601, in UTC. */
  readonly time: string;
  /** Number of live keys. */
  readonly keys?: number | undefined;
  /** SHA-256 of the snapshot's manifest, which is a file of its own. */
  readonly manifest: string;
  /** The segments, in the order of the manifest. */
  readonly files: readonly BackupFile[];
  /**
   * Id of the key that encrypts the backup, set by the repository. Undefined if the backup is not
   * encrypted.
   */
  readonly keyId?: string | undefined;
  /** Set if a restore into the cluster was unfinished. */
  readonly isHalfRestored?: boolean | undefined;
  /** Absent before version 0.8.0, and if the access rules could not be read. */
  readonly protection?: Protection | undefined;
  readonly verified?: Verification | undefined;
}

const count = z.int().nonnegative();
const sha256 = z.string().regex(/^[0-9a-f]{64}$/);
const time = z.iso.datetime();

export const positionSchema: z.ZodType<LogPosition> = z.looseObject({
  index: count.transform(logIndex),
  term: count.transform(term),
  chain: count.transform(chain),
});

export const recordSchema: z.ZodType<BackupRecord> = z.looseObject({
  id: z.string().regex(BACKUP_ID),
  cluster: z.looseObject({ id: z.string(), name: z.string() }),
  version: z.string(),
  position: positionSchema,
  revision: count.transform(revision),
  time,
  keys: count.optional(),
  manifest: sha256,
  files: z.array(z.looseObject({ sha256, bytes: count })),
  keyId: z.string().optional(),
  isHalfRestored: z.boolean().optional(),
  protection: z.looseObject({ rulesRevision: count, needsCredentials: z.boolean() }).optional(),
  verified: z.looseObject({ time, how: z.string() }).optional(),
});

/**
 * Returns an id like `20261223T020000Z-<revision>`, which sorts by time. To find the newest backup,
 * use `newestFirst` instead.
 */
export function backupIdOf(timeMs: number, at: Revision): string {
  const [seconds = ''] = new Date(timeMs).toISOString().replaceAll(/[-:]/g, '').split('.');
  return `${seconds}Z-${at}`;
}

export function isBackupId(text: string): boolean {
  return BACKUP_ID.test(text);
}

/** SHA-256 of every file that a backup needs. */
export function fileHashesOf({
  manifest,
  files,
}: Pick<BackupRecord, 'manifest' | 'files'>): readonly string[] {
  return [manifest, ...files.map(({ sha256 }) => sha256)];
}

/** Sorts by log position rather than time, because the cluster's clock may have been wrong. */
export function newestFirst(
  a: Pick<BackupRecord, 'id' | 'position'>,
  b: Pick<BackupRecord, 'id' | 'position'>,
): number {
  return b.position.index - a.position.index || (a.id < b.id ? 1 : -1);
}
