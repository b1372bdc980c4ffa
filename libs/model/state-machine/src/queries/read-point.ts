/**
 * A read point identifies the state that a query reads. Later pages of a listing pass the read
 * point of the first page. So all pages belong to one state, whatever is written or expires
 * meanwhile.
 *
 * The encoding has two forms:
 *   the current state   u8 0
 *   a given point       u8 1 · u64 revision · u64 log time (0 if undefined)
 */
import {
  type ByteReader,
  type ByteWriter,
  converted,
  DecodeError,
  layout,
  type Layout,
  type LogTimeMs,
  type Revision,
} from '@kvstore/std';
import type { AccessRules } from '../access-rules.ts';
import type { CompactionMarks } from '../history/compaction-marks.ts';
import type { TrackedStore } from '../dead-ranges/tracked-store.ts';
import type { ExpiryIndex } from '../expiry/expiry-index.ts';
import type { LeaseTable } from '../leases/lease-table.ts';
import type { Retention } from '../history/retention.ts';
import type { SystemState } from '../system-state.ts';
import type { UploadTable } from '../uploads/upload-table.ts';

/** The parts of the state that queries can read. */
export interface QueryableState {
  readonly store: TrackedStore;
  readonly state: SystemState;
  readonly expiry: ExpiryIndex;
  readonly leases: LeaseTable;
  readonly retention: Retention;
  readonly uploads: UploadTable;
  readonly access: AccessRules;
  readonly compactionMarks: CompactionMarks;
}

export interface ReadPoint {
  readonly revision: Revision;
  /**
   * Keys that had expired by this time are hidden, even if they were removed at a later revision.
   * If undefined, only removals hide a key, as in a read of one key at a revision.
   */
  readonly logTime: LogTimeMs | undefined;
}

/** Why a point cannot be read. */
export type Unreadable =
  /** The history at that revision was dropped. */
  | { readonly kind: 'compacted'; readonly oldest: Revision }
  /** The revision does not exist yet. */
  | { readonly kind: 'future' };

/** Returns `at` if it is readable, or else the reason why not. `at` defaults to the current state. */
export function resolveReadPoint(
  { revision: currentRevision, watermark: oldestRevision, logTime }: SystemState,
  at: ReadPoint | undefined,
): ReadPoint | Unreadable {
  if (at === undefined) return { revision: currentRevision, logTime };
  if (at.revision > currentRevision) return { kind: 'future' };
  return at.revision < oldestRevision ? { kind: 'compacted', oldest: oldestRevision } : at;
}

/** Whether any key may have expired without having been removed yet. */
export function mayHaveExpiredKeys({ expiry, state }: QueryableState): boolean {
  return (expiry.earliestDueAt ?? Infinity) <= state.logTime;
}

/** The point that a query asks for. Undefined means the current state. */
export const READ_POINT = layout({ read: readReadPoint, write: writeReadPoint });

/** The point that a result was read at. `missingReason` is the error for a result without one. */
export function resultPoint(missingReason: string): Layout<ReadPoint> {
  return converted(READ_POINT, {
    fromStored(at) {
      if (at === undefined) throw new DecodeError(missingReason);
      return at;
    },
    toStored: (at) => at,
  });
}

export function writeReadPoint(writer: ByteWriter, at: ReadPoint | undefined): void {
  if (at === undefined) writer.u8(0);
  else
    writer
      .u8(1)
      .u64(at.revision)
      .u64(at.logTime ?? 0);
}

export function readReadPoint(reader: ByteReader): ReadPoint | undefined {
  if (!reader.flag()) return undefined;
  const revision = reader.u64() as Revision;
  const logTime = reader.u64() as LogTimeMs;
  return { revision, logTime: logTime === 0 ? undefined : logTime };
}
