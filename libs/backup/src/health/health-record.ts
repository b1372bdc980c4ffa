/**
 * The result of the last health check of a backup destination. The record is stored in the
 * destination's `health.json`, not in a data directory, so that it outlives the node that made the
 * backups.
 */
import * as z from 'zod';
import { BackupError } from '../backup-error.ts';
import { positionSchema } from '../repository/backup-record.ts';
import type { ClusterFolder } from '../repository/cluster-folder.ts';

const NAME = 'health.json';
/** Errors that concern one object, and not the destination as a whole. */
const FAULT_CODES = [
  'DAMAGED',
  'NOT_FOUND',
  'OUT_OF_RANGE',
  'FOREIGN_LOG',
  'WRONG_KEY',
  'NEWER_FORMAT',
] as const;

const faultSchema = z.object({ code: z.enum(FAULT_CODES), message: z.string() });

/**
 * A state that can be restored: a backup, plus the archived log up to `position`, whose time is
 * `timeMs`.
 */
const pointSchema = z.object({
  /** Id of a backup whose files were read. */
  backup: z.string(),
  /** The log after that backup was read up to this entry. */
  position: positionSchema,
  timeMs: z.number(),
  /**
   * The log index from which later checks list the archive. For example, if the backup ends at
   * entry 120, and entry 121 is in a file with the entries 100 to 150, this is 100. It is 0 until
   * that file is found.
   */
  listFrom: z.number(),
});

const recordSchema = z.object({
  /** When the files of the newest backup were last read. */
  verifiedAtMs: z.number().optional(),
  /** Ids of the encryption keys that the check used. The result is valid only for these keys. */
  keyIds: z.array(z.string()),
  /** The newest point that is proven restorable. */
  point: pointSchema.optional(),
  /** Why a restore of the latest state would fail, or would skip the newest backup. */
  fault: faultSchema.optional(),
  /**
   * The faults found. A damaged file is keyed by its SHA-256. A backup that failed the check
   * although its files are intact is keyed by its id.
   */
  damage: z.record(z.string(), faultSchema),
  /** Ids of the backups that a fault in `damage` affects, or that lack a file. */
  damagedBackups: z.array(z.string()),
  /**
   * The log indexes at which the archive was found damaged. A new backup makes the latest state
   * restorable again, but does not fill these gaps, so they stay listed.
   */
  damagedEntries: z.array(z.number()).optional(),
  /** The most recently resolved fault. */
  repaired: z.object({ atMs: z.number(), message: z.string() }).optional(),
});

export type Fault = z.infer<typeof faultSchema>;
export type ProvenPoint = z.infer<typeof pointSchema>;
export type HealthRecord = z.infer<typeof recordSchema>;

export const UNCHECKED: HealthRecord = { keyIds: [], damage: {}, damagedBackups: [] };

/**
 * Returns `UNCHECKED` if the record is missing or damaged. Throws `BackupError` if the destination
 * as a whole fails.
 */
export async function readHealth(folder: ClusterFolder): Promise<HealthRecord> {
  try {
    return await folder.readJson(NAME, recordSchema);
  } catch (error) {
    if (isFault(error)) return UNCHECKED;
    throw error;
  }
}

export function writeHealth(folder: ClusterFolder, record: HealthRecord): Promise<void> {
  return folder.writeJson(NAME, record, folder.encryptionKey);
}

export function isFault(error: unknown): error is BackupError & Fault {
  return error instanceof BackupError && FAULT_CODES.some((code) => code === error.code);
}

/** Rethrows `error` unless it concerns a single object. */
export function faultOrRethrow(error: unknown): Fault {
  if (!isFault(error)) throw error;
  return { code: error.code, message: error.message };
}

/**
 * Whether the fault may come from the backup service's encryption key or software version rather
 * than from a damaged object.
 */
export function isSetupFault({ code }: Fault): boolean {
  return code === 'WRONG_KEY' || code === 'NEWER_FORMAT';
}
