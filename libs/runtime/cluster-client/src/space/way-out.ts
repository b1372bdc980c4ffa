/** The one message about a full store, for refusals, the status and the console. */
import { type HistoryHold, SpaceLevel } from '@kvstore/contract';
import { sizeText } from '@kvstore/std';
import type { NodeStatus } from '../kv-cluster.ts';

/** The status of the leader's consensus. A deposed leader may not know that it is one. */
export function leaderOf(nodes: readonly NodeStatus[]): NodeStatus['consensus'] {
  const leaders = nodes.flatMap(({ consensus }) => (consensus?.role === 'leader' ? consensus : []));
  return leaders.toSorted((a, b) => b.term - a.term)[0];
}

/** The status of the storage that has applied the most. */
export function newestStorageOf(nodes: readonly NodeStatus[]): NodeStatus['storage'] {
  const storages = nodes.flatMap(({ storage }) => storage ?? []);
  return storages.toSorted((a, b) => b.appliedIndex - a.appliedIndex)[0];
}

export interface FullStoreMessage {
  /** What is refused. Any caller may see it. */
  readonly cause: string;
  /** What takes the space, and how to free it. Only for callers who may read the status. */
  readonly remedy: string;
}

/** Undefined if nothing is refused. */
export function fullStoreMessage(nodes: readonly NodeStatus[]): FullStoreMessage | undefined {
  const { admission = SpaceLevel.ample } = leaderOf(nodes)?.space ?? {};
  if (admission < SpaceLevel.low) return undefined;
  const cause =
    admission === SpaceLevel.low
      ? 'the disk is full: writes that add data are refused, but deletes and compaction work.'
      : 'the disk is full: writes are refused, and deletes too until history is compacted.';
  return { cause, remedy: wayOut(nodes) };
}

export function wayOut(nodes: readonly NodeStatus[]): string {
  const storage = newestStorageOf(nodes);
  const { bytes = 0, historyBytes, historyHolds = [], revision = 'REVISION' } = storage ?? {};
  const heldLogBytes = Math.max(
    0,
    ...nodes.map(({ consensus }) => (consensus?.space?.isHeldForBackup ? consensus.logBytes : 0)),
  );
  return [
    historyBytes !== undefined &&
      `Keys take ${sizeText(bytes)}, and history about ${sizeText(historyBytes)}.`,
    'Find the largest prefixes with `kvstore du`, and remove one with `kvstore del --prefix`.',
    `Two minutes later, \`kvstore compact\` with the current revision (now ${revision}) frees the space.`,
    ...historyHolds.map(describeHold),
    heldLogBytes > 0 &&
      `The log (${sizeText(heldLogBytes)}) is kept until the backup service archives it: get backups running, or add \`--discard-unarchived\` to \`kvstore compact\`.`,
    'Or enlarge the disk. Writes resume automatically.',
  ]
    .filter((sentence) => sentence !== false)
    .join(' ');
}

export function describeHold({ sink, cursor, isStandby }: HistoryHold): string {
  const holder = isStandby ? 'A standby' : `The sink ${sink}`;
  return `${holder} holds the history after revision ${cursor}: let it catch up, or run \`kvstore sink remove ${sink}\`.`;
}
