/**
 * The members of the group: the value of one configuration entry (thesis chapter 4). Immutable.
 *
 * Invariants
 *   1. No id is listed twice among voters, learners and joining. The outgoing voters of a joint configuration may be on
 *      those lists too.
 *   2. A removed id never becomes a voter or learner again, as far as `removed` remembers it. An id
 *      names one disk; a member that lost its disk comes back under another id.
 *   3. A configuration has voters, except that of a replica which waits to be admitted.
 *   4. The disk of a member never changes. Its record in `disks` is dropped when the member leaves.
 */
import { isCount, isNodeId, type LogIndex, type LogPosition, type NodeId } from '@kvstore/std';

export interface Priority {
  readonly node: NodeId;
  /** Leadership moves to the voter with the highest priority. 0 for members that are not listed. */
  readonly priority: number;
}

/**
 * Binds the id of an admitted member to one disk. `disk` is opaque to the core. Founding members
 * have no such record.
 */
export interface MemberDisk {
  readonly node: NodeId;
  readonly disk: string;
}

export interface Configuration {
  readonly voters: readonly NodeId[];
  /**
   * Empty unless the configuration is joint. A joint configuration lists all previous voters here,
   * including those that stay. Decisions then need a majority of `outgoing` and a majority of
   * `voters`.
   */
  readonly outgoing: readonly NodeId[];
  /** Learners receive the log, never count towards a quorum, and are not promoted without a request. */
  readonly learners: readonly NodeId[];
  /** Learners that the leader promotes once their log and storage have caught up. */
  readonly joining: readonly NodeId[];
  /** The last `REMOVED_MAX` ids that were removed. They can never rejoin. */
  readonly removed: readonly NodeId[];
  readonly priorities: readonly Priority[];
  readonly disks: readonly MemberDisk[];
}

/**
 * A configuration and the index of the log entry that holds it. If that entry was compacted away,
 * `index` is that of the `LogBase`.
 */
export interface ConfigurationAt {
  readonly index: LogIndex;
  readonly configuration: Configuration;
}

/**
 * The state before the first entry of a log: the position of the last entry that compaction
 * removed, the configuration there, and a note from the driver (the code that runs the core). The
 * note is opaque to the core.
 */
export interface LogBase {
  readonly position: LogPosition;
  readonly configuration: Configuration;
  readonly note: Uint8Array;
}

/** Encodes and decodes configuration entries; the core has no codec of its own. */
export interface ConfigurationCodec {
  /** Returns the body of the entry. Called when the entry is appended. */
  encode(configuration: Configuration): Uint8Array;
  /** Undefined when the body is not a configuration. */
  decode(body: Uint8Array): Configuration | undefined;
}

/** The maximum number of members, including learners. */
export const MEMBERS_MAX = 64;
/** How many removed ids a configuration remembers. The newest come last. */
export const REMOVED_MAX = 256;
/** Codecs have 32 bits for a priority. */
const PRIORITY_MAX = 0xffff_ffff;
const DISK_LENGTH_MAX = 64;

/** The configuration of a replica that waits to be admitted. */
export const NO_CONFIGURATION: Configuration = configurationOf([]);

/** The simple configuration with which a group of these voters is founded. */
export function configurationOf(
  voters: readonly NodeId[],
  priorities: readonly Priority[] = [],
): Configuration {
  return { voters, outgoing: [], learners: [], joining: [], removed: [], priorities, disks: [] };
}

export function isJoint(configuration: Configuration): boolean {
  return configuration.outgoing.length > 0;
}

/** Lists every replica that receives the log, without duplicates. */
export function replicasOf(configuration: Configuration): readonly NodeId[] {
  const { voters, outgoing, learners, joining } = configuration;
  return [...new Set([...voters, ...outgoing, ...learners, ...joining])];
}

export function votesIn({ voters, outgoing }: Configuration, node: NodeId): boolean {
  return voters.includes(node) || outgoing.includes(node);
}

export function priorityOf({ priorities }: Configuration, node: NodeId): number {
  return priorities.find((each) => each.node === node)?.priority ?? 0;
}

/** Checks invariants 1 to 3, bounds and ranges of a configuration that came from a message or a disk. */
export function isValidConfiguration(configuration: Configuration): boolean {
  const { voters, outgoing, learners, joining, removed, priorities, disks } = configuration;
  const current = [...voters, ...learners, ...joining];
  if (current.length > MEMBERS_MAX || outgoing.length > MEMBERS_MAX) return false;
  if (removed.length > REMOVED_MAX || priorities.length > MEMBERS_MAX) return false;
  // A configuration without voters must have no members at all (invariant 3).
  if (voters.length === 0 && current.length + outgoing.length > 0) return false;
  const [nodesWithPriority, nodesWithDisk] = [priorities, disks].map((list) =>
    list.map(({ node }) => node),
  );
  for (const list of [current, outgoing, removed, nodesWithPriority, nodesWithDisk]) {
    if (!list?.every(isNodeId) || new Set(list).size !== list.length) return false;
  }
  // Twice the maximum, because a joint configuration also keeps the disks of its outgoing voters.
  if (disks.length > 2 * MEMBERS_MAX || !disks.every(({ disk }) => isDiskName(disk))) return false;
  if (current.some((node) => removed.includes(node))) return false;
  return priorities.every(({ priority }) => isCount(priority) && priority <= PRIORITY_MAX);
}

function isDiskName(disk: string): boolean {
  return disk.length > 0 && disk.length <= DISK_LENGTH_MAX;
}
