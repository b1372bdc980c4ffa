/**
 * How a process divides its limit of open files. The highest numbers are kept from connections of
 * clients, for segments, merges, the log, links and backups. The caches of open segments leave
 * most of them free.
 */
import { readProc } from './linux.ts';

export interface DescriptorBudget {
  /** Connections of clients get only the descriptors below this number. */
  readonly connectionsBelow: number;
  /** The segment files that a store keeps open for reads. */
  readonly segments: number;
  /** The segment files that a merge keeps open. It reads them front to back, so it needs few. */
  readonly mergeInputs: number;
  /** Connections to the metrics port, which must answer also while clients are refused. */
  readonly monitors: number;
}

/** Below a fifth, so that the alert at 80 % of the limit fires before connections are closed. */
const RESERVED_SHARE = 3 / 16;
const RESERVED_MAX = 2_048;
const SEGMENTS_MAX = 512;
const MERGE_INPUTS_MAX = 64;

/** Reading the limit takes a descriptor. While none is free, the last value stands. */
let lastLimit: number | undefined;

/** Undefined if the system does not report it. */
export function openFilesMax(): number | undefined {
  const limits = readProc('self/limits')?.toString() ?? '';
  const soft = /^Max open files\s+(\d+)/m.exec(limits)?.[1];
  if (soft !== undefined) lastLimit = Number(soft);
  return lastLimit;
}

export function descriptorBudget(limit = openFilesMax() ?? Infinity): DescriptorBudget {
  const reserved = Math.min(Math.floor(limit * RESERVED_SHARE), RESERVED_MAX);
  // A restore or a verification opens a second store, with merges of its own.
  return {
    connectionsBelow: limit - reserved,
    segments: Math.min(Math.ceil(reserved / 4), SEGMENTS_MAX),
    mergeInputs: Math.min(Math.ceil(reserved / 12), MERGE_INPUTS_MAX),
    monitors: Math.ceil(reserved / 6),
  };
}

/** -1 for a closed socket. Node has no public API for a socket's file descriptor. */
export function descriptorOf(socket: object): number {
  return (socket as { _handle?: { fd?: number } | null })._handle?.fd ?? -1;
}
