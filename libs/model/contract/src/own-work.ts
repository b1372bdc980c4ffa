/**
 * The one rule for work that writes without a client, such as an index build, a restore or a
 * verification (ADR 53):
 *
 *   1. If it knows what it needs, it asks `shortageOf` before its first write.
 *   2. It waits or gives up while writes that add data are refused, and never takes the reserve.
 *   3. It is listed as an `OwnWork` in the status of the storages. From there it reaches
 *      `kvstore status`, and the refusals of a full store.
 */
import { sizeText } from '@kvstore/std';

export interface OwnWork {
  /** The subject of a sentence, in lower case: "the build of the index owners". */
  readonly name: string;
  /** Set while the work waits, or after it was left out, because its need exceeds the room. */
  readonly shortage?: Shortage | undefined;
  /** Set if the status names the work even while there is room for it. */
  readonly isAlwaysShown?: boolean;
  /** One sentence: how to cancel the work, or what follows from leaving it out. */
  readonly remedy: string;
}

export interface Shortage {
  readonly needsBytes: number;
  readonly roomBytes: number;
}

/** The work of a process other than a storage. It replaces that process's previous report. */
export interface WorkReport {
  readonly reporter: string;
  readonly work: readonly OwnWork[];
}

/** A storage forgets a `WorkReport` that is not repeated within this time. */
export const WORK_REPORT_MS_MAX = 15_000;

/** Undefined if the work fits. */
export function shortageOf(needsBytes: number, roomBytes: number): Shortage | undefined {
  const fits = needsBytes <= Math.max(roomBytes, 0);
  return fits ? undefined : { needsBytes, roomBytes: Math.max(roomBytes, 0) };
}

/** For example "the restore needs about 48 MB of disk space, and 12 MB can be spared". */
export function describeShortage(name: string, { needsBytes, roomBytes }: Shortage): string {
  return `${name} needs about ${sizeText(needsBytes)} of disk space, and ${sizeText(roomBytes)} can be spared`;
}
