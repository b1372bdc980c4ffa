/** The one message about a full store, for refusals, the status and the console. */
import { type HistoryHold, type OwnWork, SpaceLevel } from '@kvstore/contract';
import { lacksDescriptors, lacksDiskSpace, sizeText } from '@kvstore/std';
import type { NodeStatus } from '../kv-cluster.ts';

/** Other files are mentioned from this fraction of the disk on. */
const OTHER_FILES_SHARE = 0.25;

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

/**
 * Explains a refusal that is not due to a full disk, by the errors of the leader's log and of the
 * storages. Undefined if there is no such error.
 */
export function failedWriteMessage(nodes: readonly NodeStatus[]): FullStoreMessage | undefined {
  const leader = leaderOf(nodes);
  const failures = nodes.flatMap(({ node, consensus, storage }) =>
    [consensus === leader ? leader?.spaceError : undefined, storage?.flushError]
      .filter((error) => error !== undefined)
      .map((error) => `${node}: ${error}.`),
  );
  if (failures.length === 0 || failures.some(lacksDiskSpace)) return undefined;
  const [cause, step] = failures.some(lacksDescriptors)
    ? ['the store has run out of file descriptors.', 'Raise the limit of open files']
    : ['the store cannot write its files.', 'Fix that'];
  return { cause, remedy: `${failures.join(' ')} ${step}, and writes resume by themselves.` };
}

/** Undefined if nothing is refused. */
export function fullStoreMessage(nodes: readonly NodeStatus[]): FullStoreMessage | undefined {
  const { admission = SpaceLevel.ample } = leaderOf(nodes)?.space ?? {};
  if (admission < SpaceLevel.low) return undefined;
  return { cause: `the disk is full: ${refusedAt(admission, nodes)}.`, remedy: wayOut(nodes) };
}

function refusedAt(admission: SpaceLevel, nodes: readonly NodeStatus[]): string {
  if (admission === SpaceLevel.low)
    return 'writes that add data are refused, but deletes and compaction work';
  return hasHistory(nodes)
    ? 'writes are refused, and deletes too until history is compacted'
    : 'writes are refused, and deletes too';
}

/** Says what takes the space, and lists only the steps that can free enough of it. */
export function wayOut(nodes: readonly NodeStatus[]): string {
  const { archiveBytes = 0 } = leaderOf(nodes) ?? {};
  const others = nodes.flatMap((node) => otherFilesOf(node, nodes) ?? []);
  const shown = others.toSorted((a, b) => b.bytes - a.bytes)[0];
  const isCrowdedOut = others.length > 0 && others.every(({ leavesRoom }) => !leavesRoom);
  const steps = isCrowdedOut ? [] : [...stepsInStore(nodes), ...stepsForLog(nodes)];
  const namesOthers =
    shown !== undefined &&
    (!shown.leavesRoom || shown.bytes >= OTHER_FILES_SHARE * shown.diskBytes);
  const outside = namesOthers ? 'remove other files, or enlarge the disk' : 'enlarge the disk';
  return [
    ...describeData(nodes),
    archiveBytes > 0 &&
      `The archived log in NATS takes ${sizeText(archiveBytes)}, and shrinks by itself.`,
    namesOthers &&
      `Other files take about ${sizeText(shown.bytes)} of the ${sizeText(shown.diskBytes)} disk of ${shown.node}.`,
    ...ownWorkOf(nodes).flatMap((work) => (work.shortage ? [] : describeWork(work))),
    ...steps,
    steps.length > 0 ? `Or ${outside}.` : `The store cannot free enough by itself: ${outside}.`,
    'Writes resume automatically.',
  ]
    .filter((sentence) => sentence !== false)
    .join(' ');
}

function describeData(nodes: readonly NodeStatus[]): readonly string[] {
  const { bytes = 0, historyBytes, segmentBytes = 0, shortDisk } = newestStorageOf(nodes) ?? {};
  if (historyBytes === undefined) return [];
  const counted = `Keys take ${sizeText(bytes)}, and history about ${sizeText(historyBytes)}.`;
  const restBytes = segmentBytes - bytes - historyBytes;
  if (restBytes <= (shortDisk?.historyBytesMin ?? 0)) return [counted];
  return [
    counted,
    `Another ${sizeText(restBytes)} holds the rows of indexes, the metadata of keys, and recent deletes.`,
  ];
}

function describeWork({ name, remedy }: OwnWork): string {
  return `Waiting for space: ${name}. ${remedy}`;
}

/** Several storages list the same work. */
export function ownWorkOf(nodes: readonly NodeStatus[]): readonly OwnWork[] {
  const listed = nodes.flatMap(({ storage }) => storage?.work ?? []);
  return [...new Map(listed.map((work) => [work.name, work])).values()];
}

interface OtherFiles {
  readonly node: string;
  readonly bytes: number;
  readonly diskBytes: number;
  /** Whether writes would resume if the store were emptied. */
  readonly leavesRoom: boolean;
}

/** What is on a full disk besides the segments and logs of its members. Undefined if the disk has room. */
function otherFilesOf(
  { node, storage }: NodeStatus,
  nodes: readonly NodeStatus[],
): OtherFiles | undefined {
  if (storage?.shortDisk === undefined) return undefined;
  const { sizeBytes, usedBytes, freeBytesMin } = storage.shortDisk;
  const isOnSameDisk = ({ storage: other }: NodeStatus): boolean =>
    storage.disk?.isLimited === false && other?.disk?.volume === storage.disk.volume;
  const memberBytes = nodes
    .filter((each) => each.node === node || isOnSameDisk(each))
    .reduce(
      (sum, each) => sum + (each.storage?.segmentBytes ?? 0) + (each.consensus?.logBytes ?? 0),
      0,
    );
  const bytes = Math.max(0, usedBytes - memberBytes);
  return { node, bytes, diskBytes: sizeBytes, leavesRoom: sizeBytes - bytes >= freeBytesMin };
}

/** Whether a compaction would free a useful amount. True if that is not known. */
function hasHistory(nodes: readonly NodeStatus[]): boolean {
  const { historyBytes = Infinity, segmentBytes = 0, bytes = 0 } = newestStorageOf(nodes) ?? {};
  // `historyBytes` misses small values whose deletion has not been merged yet.
  const droppableBytes = Math.max(historyBytes, segmentBytes - bytes);
  return nodes.every(({ storage }) => droppableBytes >= (storage?.shortDisk?.historyBytesMin ?? 0));
}

function stepsInStore(nodes: readonly NodeStatus[]): readonly string[] {
  const { historyHolds = [], revision = 'REVISION' } = newestStorageOf(nodes) ?? {};
  const compact = `\`kvstore compact\` with the current revision (now ${revision})`;
  const remove =
    'the largest prefixes with `kvstore du`, and remove one with `kvstore del --prefix`.';
  const holds = historyHolds.map(describeHold);
  if (leaderOf(nodes)?.space?.admission !== SpaceLevel.critical)
    return [
      `Find ${remove}`,
      `Two minutes later, ${compact} frees the space.`,
      ...(hasHistory(nodes)
        ? ['After deletes or the removal of an index, that alone may be enough.']
        : []),
      ...holds,
    ];
  if (!hasHistory(nodes)) return [];
  return [
    `Run ${compact}: it frees history that is two minutes old.`,
    ...holds,
    `Then find ${remove}`,
  ];
}

function stepsForLog(nodes: readonly NodeStatus[]): readonly string[] {
  const heldBytes = Math.max(
    0,
    ...nodes.map(({ consensus }) => (consensus?.space?.isHeldForBackup ? consensus.logBytes : 0)),
  );
  if (heldBytes === 0) return [];
  return [
    `The log (${sizeText(heldBytes)}) is kept until the backup service archives it, which normally takes seconds. If backups are failing, get them running, or add \`--discard-unarchived\` to \`kvstore compact\`.`,
  ];
}

export function describeHold({ sink, cursor, isStandby }: HistoryHold): string {
  const holder = isStandby ? 'A standby' : `The sink ${sink}`;
  return `${holder} holds the history after revision ${cursor}: let it catch up, or run \`kvstore sink remove ${sink}\`.`;
}
