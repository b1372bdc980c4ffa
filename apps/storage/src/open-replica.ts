/**
 * Opens the LSM engine with its SQLite segments, and creates the replica over it.
 *
 * Damage can show at three points: when the store opens (`setsAside`), when the replica first reads
 * its state (`openOrSetAside`), and later (`onStoreFailure`). With other nodes, the damaged data is
 * moved aside and rebuilt from them.
 */
import { join } from 'node:path';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { type ApplyProgress, crash } from '@kvstore/std';
import { KeyUnavailableError, type EncryptableData } from '@kvstore/encryption';
import { Compression, type LsmStore, ManifestError, SegmentError } from '@kvstore/lsm';
import { collectConcurrently, StartError } from '@kvstore/lifecycle';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import type { NodeContext, ServiceStart } from '@kvstore/process';
import {
  type EntryArchive,
  Replica,
  type ReplicaNotice,
  type ReplicaStore,
} from '@kvstore/replica';
import { loadCodec, openLsmStore, StoreEncryption } from '@kvstore/sqlite';
import { FeatureLevelError, KEY_RULES, FIRST_RELEASE_LEVEL } from '@kvstore/state-machine';
import { leftoversOf } from './leftovers.ts';
import { freezeShare } from './freeze-share.ts';
import { UnfinishedEntries } from './unfinished-entries.ts';

const NEWER_VERSION_REMEDY =
  'Run the newer version, or run this version on a copy of the data from before the upgrade.';

export interface OpenedReplica {
  readonly replica: Replica;
  readonly store: Pick<
    LsmStore,
    'spaceNeeds' | 'setShortOfSpace' | 'statistics' | 'flush' | 'resealBytes' | 'cancelReseal'
  >;
  /** The interface through which encryption at rest inspects and re-encrypts the stored files. */
  readonly encryptedFiles: EncryptableData;
}

export async function openReplica(
  { config, memory, log }: ServiceStart,
  context: NodeContext,
  archive: EntryArchive | undefined,
  progress: ApplyProgress | undefined,
): Promise<OpenedReplica> {
  const { disk, dataPath, cluster, group, timers, clock, node, nodes, keyring } = context;
  requireCodec(config.compression);
  if (config.tuning === 'auto' && memory.poolBytes === 0) {
    log.event('warn', 'tuning is auto, but block_cache_size is set: memory is not rebalanced', {
      remedy: 'remove block_cache_size, or set tuning to off',
    });
  }
  // Each node freezes a memtable at a different fraction of the configured
  // size, so that the nodes do not all flush at once.
  const memtableFraction = freezeShare(node, nodes);
  const canRebuild = nodes.length > 1;
  let replica: Replica | undefined;
  // The store is opened before the replica exists, and a failure in between is fatal. For a later
  // failure, the replica decides whether the data can be rebuilt from other nodes.
  const onStoreFailure = (error: Error): void => {
    if (replica === undefined) context.onFatal(error);
    else replica.handleFailure(error);
  };
  try {
    const store = await openLsmStore({
      disk,
      root: dataPath,
      directory: `storage/${group}`,
      label: `${cluster}/${group}/${node}`,
      timers,
      clock,
      // Damaged data is moved aside and rebuilt from other nodes. A single node cannot rebuild, so
      // it fails instead.
      setsAside: canRebuild,
      // Flushed memtables have become garbage, so run V8's garbage collector.
      onGarbage: () => void collectConcurrently().catch(crash),
      progress,
      keys: KEY_RULES,
      keyring,
      config: {
        memtableBytes: Math.ceil(memory.memtableBytes * memtableFraction),
        memtableLogBytes: Math.ceil(memory.memtableLogBytes * memtableFraction),
        numMemtables: memory.numMemtables,
        blockCacheBytes: memory.blockCacheBytes,
        poolBytes: memory.poolBytes,
        indexCacheBytes: memory.indexCacheBytes,
        levelZeroSegments: config.numLevelZeroTables,
        levelSizeMultiplier: config.levelSizeMultiplier,
        compactors: memory.compactors,
        compression: Compression[config.compression],
        segmentBytes: memory.segmentBytes,
        valueThreshold: Math.max(1, config.valueThreshold),
        // Capped at the memtable size, because a value file is built in memory, like a flushed
        // segment.
        valueFileBytes: Math.min(config.valueLogFileSize, memory.memtableBytes),
      },
      openSegmentBytes: memory.openSegmentBytes,
      onFatal: onStoreFailure,
    });
    // The monitor detects a log entry at which this storage crashes repeatedly.
    const entryMonitor = new UnfinishedEntries(join(dataPath, 'storage'), memory.limitBytes, log);
    entryMonitor.reportCrashes(node, store.durable.index);
    const createReplica = (): Replica =>
      new Replica({
        features: APPLY_FEATURES,
        ...context,
        clusterTag: context.directory.clusterTag,
        consensusNodes: [node, ...nodes.filter((other) => other !== node)],
        store,
        entryMonitor,
        progress,
        aheadBytesMax: memory.aheadBytes,
        // The first release must be locked out once the feature level is too high for it. The level
        // is checked at startup (below), and after each notice, which may mean a rise.
        onNotice: (notice) => {
          handleNotice(context, log, notice);
          lockOutFirstRelease(context, replica);
        },
        ...(archive && { archive }),
      });
    replica = await openOrSetAside(createReplica, store, canRebuild);
    lockOutFirstRelease(context, replica);
    const manifestPath = join(dataPath, 'storage', group, 'manifest.db');
    // From now on, the check of the data directory reports a fault if the manifest is missing while
    // the replica is readable.
    context.directoryCheck?.requireWhileInUse(manifestPath, () => replica?.isReadable === true);
    // `leftoversOf` lists the folders of old data that have been set
    // aside, for example by a rebuild.
    return {
      replica,
      store,
      encryptedFiles: new StoreEncryption(store, keyring, () => leftoversOf(context)),
    };
  } catch (error) {
    throw explainOpenError(error, dataPath);
  }
}

/** Converts a known failure to a `StartError` with a remedy. Returns any other error unchanged. */
function explainOpenError(error: unknown, dataPath: string): unknown {
  if (error instanceof KeyUnavailableError) {
    return new StartError(error.code, `storage: ${error.message}`, error.remedy, error);
  }
  if (error instanceof FeatureLevelError) {
    return new StartError(
      'DATA_DIR_OF_NEWER_VERSION',
      `${dataPath} holds data that only a newer version of kvstore can read`,
      NEWER_VERSION_REMEDY,
      error,
    );
  }
  if (!(error instanceof ManifestError || error instanceof SegmentError)) return error;
  if (error.code === 'UNKNOWN_FORMAT') {
    return new StartError('DATA_DIR_OF_NEWER_VERSION', error.message, NEWER_VERSION_REMEDY, error);
  }
  return new StartError(
    'DATA_DIR_DAMAGED',
    error.message,
    'Keep this data directory: it may be the last copy. Restore the file from a copy, restore a backup into another data_dir, or replace this member if a majority of its cluster serves.',
    error,
  );
}

/** Checks the codec at startup, because the first compaction that needs it may come days later. */
function requireCodec(name: keyof typeof Compression): void {
  try {
    loadCodec(Compression[name]);
  } catch (error) {
    throw new StartError(
      'CONFIGURATION',
      `compression is ${name}, and its native package cannot be loaded`,
      'Reinstall kvstore on this machine, with optional dependencies.',
      error,
    );
  }
}

/**
 * Creates the replica, which reads its state and may find damage that opening the store did not. If
 * `maySetAside` is true, damaged data is moved aside, and the replica starts empty.
 */
async function openOrSetAside(
  createReplica: () => Replica,
  store: ReplicaStore,
  maySetAside: boolean,
): Promise<Replica> {
  try {
    return createReplica();
  } catch (error) {
    if (!maySetAside || !(error instanceof Error) || !store.isDamage(error)) throw error;
    await store.setAside(error);
    return createReplica();
  }
}

/**
 * The first release of kvstore can read only the feature level `FIRST_RELEASE_LEVEL`, and would
 * report newer data as damaged. Once the level is higher, this marks the directory so that the
 * first release refuses it cleanly.
 */
function lockOutFirstRelease({ directory }: NodeContext, replica: Replica | undefined): void {
  if (replica === undefined || replica.status().featureLevel === FIRST_RELEASE_LEVEL) return;
  // Ignore a failure: the data is just as safe without this, and the next start retries.
  directory.lockOutFirstRelease().catch(() => undefined);
}

function handleNotice(
  { directory, dataPath, onFatal, node }: NodeContext,
  log: KvLogger,
  notice: ReplicaNotice,
): void {
  switch (notice.kind) {
    case 'cluster-learned':
      directory.recordClusterTag(notice.clusterTag).catch(onFatal);
      return;
    case 'foreign-data':
      log.event(
        'error',
        `the data of ${node} belongs to a different cluster than the one that ${notice.leader} leads: it serves nothing`,
        {
          remedy:
            'keep the data directories of both clusters, and stop the node that was started with an empty or a wrong one',
        },
      );
      return;
    case 'fenced':
      log.event(
        'error',
        `the data of ${node} is damaged or has diverged from the leader: rebuilding it`,
        {
          cause: notice.reason,
          consequence:
            'the other storages keep serving; the old data is kept during the rebuild, then renamed with "aside" and a timestamp',
          remedy: 'none; if it happens again, check the disk',
        },
      );
      return;
    case 'slow-entry':
      log.event('warn', `${node} was slow to apply log entry ${notice.index}`, {
        index: notice.index,
        duration_ms: Math.round(notice.applyMs),
        consequence: 'its requests and later entries had to wait',
        remedy: 'check its CPU and disk; if all members were slow, report the request as a bug',
      });
      return;
    case 'read-failed':
      log.event('error', 'a read failed with an unexpected error', { err: notice.error });
      return;
    case 'differing':
      log.event('warn', 'the storages hold different data: each is now comparing its own copy', {
        consequence: 'a storage that differs from the majority logs an error, and is rebuilt',
        remedy: 'none; if it happens again, check its disk and memory',
      });
      return;
    case 'no-majority':
      log.event('error', `${notice.reason}: ${node} serves nothing, nor do the others`, {
        consequence: 'every storage keeps its data as it is',
        remedy:
          'stop the member whose data is right, delete storage/g0.fenced in its data directory and start it; then start the others again',
      });
      return;
    case 'snapshot-installed':
      log.event('info', `${node} holds a snapshot of ${notice.source} now`, {
        index: notice.index,
      });
      return;
    case 'missing-key':
      log.event('error', `${node} cannot decrypt the snapshot of ${notice.source}`, {
        cause: notice.reason,
        consequence: 'its own data is unchanged; it cannot catch up, and keeps trying',
        remedy: notice.remedy,
      });
      return;
    case 'level-raised':
      // Skip the notice for an empty state, which has nothing that an earlier version could fail to
      // read.
      if (notice.isEmpty) return;
      log.event(
        'info',
        `the data has feature level ${notice.level} now: earlier versions no longer open it`,
        { path: dataPath },
      );
      return;
    case 'rebuilt':
      log.event('info', `the data of ${node} has been rebuilt: it is serving again`, {
        index: notice.index,
      });
  }
}
