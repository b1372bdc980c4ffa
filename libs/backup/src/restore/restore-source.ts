/**
 * Finds the cluster and the backups from which a restore can begin. A cluster's backups and
 * archived log form a history. If its log diverges, as after a rollback, a new history branches off
 * (a fork). Each history is offered as a separate source cluster.
 */
import { BackupError } from '../backup-error.ts';
import type { BackupKey } from '../objects/backup-key.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import { Forks } from '../repository/forks.ts';
import { historyIdsIn, Repository } from '../repository/repository.ts';
import { readWriter } from '../repository/writer-claim.ts';
import type { BackupTarget } from '../target/backup-target.ts';

export interface SourceOptions {
  /** The backup target: the folder or bucket that the restore reads from. */
  readonly target: BackupTarget;
  readonly keys: readonly BackupKey[];
  /**
   * Identifies the destination cluster, which receives the restored data. This is the id of its
   * current history.
   */
  readonly clusterId: string;
  /** No user has written to the destination cluster, so its own backups have nothing to restore. */
  readonly isNew: boolean;
  /**
   * If true and the destination cluster has its own backups, they are used without looking for
   * those of other clusters.
   */
  readonly prefersOwn: boolean;
  /** Id or name of the source cluster that the user asked for. */
  readonly from: string | undefined;
}

export interface SourceCluster {
  /** The history's id. For a cluster's first history it is the cluster id. */
  readonly id: string;
  readonly name: string;
  /**
   * Host and data directory of the backup service that last wrote to this history. They help the
   * user to tell a store from a copy of that store.
   */
  readonly writer?: string | undefined;
  readonly repository: Repository;
  /** The history's backups, newest first. Never empty. */
  readonly backups: readonly BackupRecord[];
  /** The errors of backup records that are damaged, or that a later version of KVStore wrote. */
  readonly unreadable: readonly BackupError[];
  /** Warnings about histories that have branched from this one. */
  readonly warnings?: readonly string[];
}

const LISTED_MAX = 10;

/** Throws `BackupError` unless exactly one cluster matches. */
export async function findSourceCluster(options: SourceOptions): Promise<SourceCluster> {
  const { target, clusterId, isNew, prefersOwn, from } = options;
  if (prefersOwn && !isNew) {
    const own = await readHistory(options, clusterId);
    if (own !== undefined) return own;
  }
  const found: SourceCluster[] = [];
  for (const id of await historyIdsIn(target)) {
    const isOwnEmptyHistory = id === clusterId && isNew;
    if (isOwnEmptyHistory && from !== id) continue;
    const cluster = await readHistory(options, id);
    if (cluster !== undefined) found.push(cluster);
  }
  const wanted = found.filter(({ id, name }) => from === undefined || from === id || from === name);
  const [first] = wanted;
  if (first !== undefined && wanted.length === 1) {
    return { ...first, warnings: await branchWarnings(options, first, found) };
  }
  if (wanted.length > 1) {
    throw new BackupError(
      'SEVERAL_CLUSTERS',
      `${target.name} has backups of ${wanted.length} clusters: ${describeClusters(wanted, clusterId)}`,
      'Specify the id of the cluster to restore: "From cluster" in the console, `--from` on the command line, or `from` in a request.',
    );
  }
  const others =
    found.length === 0 ? '' : `. It has backups of ${describeClusters(found, clusterId)}`;
  const what = from === undefined ? 'to restore here' : `of the cluster ${JSON.stringify(from)}`;
  throw new BackupError(
    'NOT_FOUND',
    `${target.name} has no backup ${what}${others}`,
    'Check where the old cluster kept its backups: backup_folder, or backup_bucket and backup_prefix.',
  );
}

/**
 * Warns if other histories have branched from `source`. A user who passes a cluster's id gets its
 * first history, which lacks the writes archived after a fork.
 */
async function branchWarnings(
  { target, keys, clusterId }: SourceOptions,
  source: SourceCluster,
  found: readonly SourceCluster[],
): Promise<readonly string[]> {
  const sameName = found.filter(({ name }) => name === source.name);
  if (sameName.length === 1) return [];
  const branchIds = new Set<string>();
  for (const { id } of sameName) {
    const forks = await new Forks(target, id, keys).list();
    for (const fork of forks) if (fork.parent === source.id) branchIds.add(fork.id);
  }
  const branches = sameName.filter(({ id }) => branchIds.has(id));
  if (branches.length === 0) return [];
  return [
    `Later writes may be in a history that has branched from the restored one: ${describeClusters(branches, clusterId)}. To restore that history, pass its id to \`--from\`.`,
  ];
}

/**
 * Reads the history `id`. Returns undefined if it has no backups, and throws if it has only
 * unreadable ones.
 */
export async function readHistory(
  { target, keys }: Pick<SourceOptions, 'target' | 'keys'>,
  id: string,
): Promise<SourceCluster | undefined> {
  const repository = new Repository(target, id, keys);
  const { backups, unreadable } = await repository.backups.list();
  const [newest] = backups;
  if (newest !== undefined) {
    const writer = (await readWriter(repository.folder))?.location;
    return { id, name: newest.cluster.name, writer, repository, backups, unreadable };
  }
  if (unreadable[0] !== undefined) throw unreadable[0];
  return undefined;
}

function describeClusters(clusters: readonly SourceCluster[], ownId: string): string {
  const lines = clusters.slice(0, LISTED_MAX).map(({ id, name, writer, backups: [newest] }) => {
    const half = newest?.isHalfRestored === true ? ', half restored' : '';
    const own = id === ownId ? ', this cluster' : '';
    const at = writer === undefined ? '' : `, written at ${writer}`;
    return `${id} (${name}${own}, newest backup ${newest?.time}${half}${at})`;
  });
  const more = clusters.length - lines.length;
  return `${lines.join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}
