/** How short of disk space a member is, and which writes it admits then (ADR 48). */
import { Pause } from '@kvstore/state-machine';

/** A higher level includes the measures of the lower ones. */
export const SpaceLevel = {
  ample: 0,
  /** The log gives up its reserve. */
  tight: 1,
  /** Growing writes are refused. */
  low: 2,
  /** Deletes are refused too, because compaction needs the space that is left. */
  critical: 3,
} as const;
export type SpaceLevel = (typeof SpaceLevel)[keyof typeof SpaceLevel];

/** An unknown level counts as the highest. */
export function spaceLevelOf(reported: number): SpaceLevel {
  return Math.min(reported, SpaceLevel.critical) as SpaceLevel;
}

/** What a write does to the disk. The gateway declares it, because the leader decodes no command. */
export const WriteClass = {
  growing: 0,
  /** Takes a little space now, and frees more once history is compacted. */
  deleting: 1,
  /** Small, and needed to free space or to keep the store safe. */
  essential: 2,
} as const;
export type WriteClass = (typeof WriteClass)[keyof typeof WriteClass];

export function admitsWrite(level: SpaceLevel, writeClass: WriteClass): boolean {
  if (level < SpaceLevel.low || writeClass === WriteClass.essential) return true;
  return level === SpaceLevel.low && writeClass === WriteClass.deleting;
}

/** Background work in apply is admitted like the writes of clients (ADR 53). */
export function pauseAt(level: SpaceLevel): Pause {
  if (!admitsWrite(level, WriteClass.deleting)) return Pause.deleting;
  return admitsWrite(level, WriteClass.growing) ? Pause.none : Pause.growing;
}

/** A process reports this only if it accepts a `WriteClass` in proposals. */
export interface ConsensusSpace {
  /** The level of this member: that of the log's disk, or of its storage's if that is higher. */
  readonly level: SpaceLevel;
  /** The level by which this member admits writes. Only the leader sets it. */
  readonly admission?: SpaceLevel | undefined;
  /** Whether the log keeps files because no backup has archived them. */
  readonly isHeldForBackup: boolean;
}

/** The disk space that the store's own work may take (ADR 53). */
export interface DiskRoom {
  /** Equal for the directories of one volume. */
  readonly volume: number;
  /** Whether a limit of this directory applies, and not the space that it shares with others. */
  readonly isLimited: boolean;
  readonly roomBytes: number;
}

/** The disk of a storage that has no room for more data. */
export interface ShortDisk {
  readonly sizeBytes: number;
  readonly usedBytes: number;
  /** The free space that even an empty store needs in order to resume writes. */
  readonly freeBytesMin: number;
  /** Less history than this is not worth a compaction. */
  readonly historyBytesMin: number;
}

/** A sink that keeps history from being compacted. */
export interface HistoryHold {
  readonly sink: string;
  /** The history after this revision is kept. */
  readonly cursor: number;
  readonly isStandby: boolean;
}
