/**
 * The consensus service of this process. Its files are opened at startup, and its sequencer is
 * created once the member belongs to a cluster. The class also holds the state that the startup
 * code and the request handlers share, such as the progress of founding.
 *
 * Invariant: the Raft core is created only after the list of the cluster's founders is stored
 * durably. On a founder, that list is the initial set of voters. Any other member starts with no
 * voters, and takes part only once a log entry admits it.
 */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type Config, hasBackups } from '@kvstore/config';
import type {
  ConsensusStatus,
  ConsensusUsage,
  DiskStart,
  FoundingStatus,
  StartRecord,
} from '@kvstore/contract';
import {
  openBackupHold,
  openHardState,
  openSegmentedLog,
  openStarts,
  type SegmentedLog,
} from '@kvstore/disk';
import { StartError } from '@kvstore/lifecycle';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import type { MetricRegistry } from '@kvstore/metrics';
import {
  DataEncryption,
  processWarnings,
  logTornTail,
  type MemoryBudget,
  type NodeContext,
  type OtherStoreAlarm,
  SpaceGauge,
} from '@kvstore/process';
import {
  checkAndRecordStart,
  type BackupHoldStore,
  type HardStateStore,
  LogError,
  Sequencer,
  type SequencerConfig,
  type SequencerNotice,
  type StartStore,
} from '@kvstore/sequencer';
import { assert, crash, type NodeId } from '@kvstore/std';
import { observeConsensus } from './consensus-metrics.ts';
import type { ArchiveReport } from './archive.ts';
import { LogEncryption } from './log-encryption.ts';
import { logSequencerNotice } from './logging/sequencer-logging.ts';

/** The files of this member. In contrast, "another store" below means another cluster. */
interface Stores {
  readonly log: SegmentedLog;
  readonly hardStates: HardStateStore;
  readonly starts: StartStore;
  readonly backupHold: BackupHoldStore;
}

/** The size of the random token that identifies one start of this member. */
const TOKEN_BYTES = 8;
/**
 * The data directory check keeps each pinned file open, and notices if a different file appears at
 * its path. That works only for files that a running consensus never replaces.
 */
const PINNED_FILES = ['hard-state', 'log/durable-mark'];

/**
 * The mutable public fields are set from outside this class, by the code that starts the service
 * and handles its requests.
 */
export class Consensus {
  /** The usage figures for the status. Undefined until the sequencer's metrics are registered. */
  usage: (() => ConsensusUsage) | undefined;
  /**
   * The component that manages the encryption at rest of the log and its archive. It runs in the
   * background from `createSequencer` until `close`.
   */
  readonly logEncryption: LogEncryption;
  /**
   * The operator's interface to `logEncryption`: reports its state, and runs reseals, which bring
   * the log and its archive under the current master key.
   */
  readonly encryption: DataEncryption;
  /** Measures the disk of the log. */
  readonly space: SpaceGauge;
  readonly warnings = () => [
    ...processWarnings(this.#logger, this.#context.keyring),
    ...(this.archive?.warnings() ?? []),
  ];
  /** Set once the archiver runs, which needs nats-servers. */
  archive: ArchiveReport | undefined;
  /** Lists the traffic that this process sends over the network without encryption. */
  plainTraffic: (() => readonly string[]) | undefined;
  /**
   * Called for each frame from a member of another store: a separately founded cluster with the
   * same name.
   */
  onOtherStore: ((sender: string) => void) | undefined;
  /**
   * True until another member has answered at startup. Until then, this member's master key has not
   * been checked against the cluster's.
   */
  awaitsFirstAnswer = true;
  /** The progress of founding or joining a cluster. Undefined once this member belongs to one. */
  founding: FoundingStatus | undefined;
  /** The nodes with which this node would found a new cluster if it lost its disk. */
  foundsWith: readonly string[] | undefined;
  /** The id of the `kvstore init` request that made this member found the cluster. */
  foundedBy: string | undefined;
  /**
   * The alarm about senders that belong to another store. Its `detail` is undefined unless it is
   * raised.
   */
  otherStoreAlarm: Pick<OtherStoreAlarm, 'detail'> | undefined;
  /** Asks the other members whether this member was removed. Set once the sequencer runs. */
  askIfRemoved: (() => Promise<boolean>) | undefined;
  /** True if this disk is new, and the cluster has removed a member of its name. */
  hasRemovedName = false;
  /** The last request of `kvstore init`, and its arrival time on the monotonic clock. */
  lastInitRequest: { readonly id: string; readonly atMs: number } | undefined;
  readonly #context: NodeContext;
  readonly #config: Partial<SequencerConfig>;
  readonly #stores: Stores;
  readonly #logger: KvLogger;
  #sequencer: Sequencer | undefined;
  /** Pending while the log line about a lost majority waits for the answer of `askIfRemoved`. */
  #pendingMajorityLostNotice: Promise<void> = Promise.resolve();

  private constructor(
    context: NodeContext,
    config: Partial<SequencerConfig>,
    stores: Stores,
    logger: KvLogger,
  ) {
    this.#context = context;
    this.#config = config;
    this.#stores = stores;
    this.#logger = logger;
    this.space = new SpaceGauge({
      path: context.dataPath,
      limitBytes: context.diskLimitBytes,
      isWriteFailing: () => stores.log.spaceError !== undefined,
    });
    this.logEncryption = new LogEncryption(context, stores.log);
    this.encryption = new DataEncryption('consensus', context.keyring, this.logEncryption, logger);
  }

  /**
   * Opens the files, or creates them. Once the data directory is set up (`context.established`), a
   * missing file counts as damage instead. Throws `StartError` or `KeyUnavailableError`.
   */
  static async open(
    context: NodeContext,
    config: Partial<SequencerConfig>,
    logger: KvLogger,
  ): Promise<Consensus> {
    const consensus = new Consensus(context, config, await openStores(context, logger), logger);
    await consensus.logEncryption.open();
    return consensus;
  }

  /** Stops the background work. The sequencer is stopped separately. */
  close(): void {
    this.logEncryption.stop();
    this.space.stop();
  }

  /** Undefined until the member belongs to a cluster. */
  get sequencer(): Sequencer | undefined {
    return this.#sequencer;
  }

  get stores(): Stores {
    return this.#stores;
  }

  /**
   * Creates the sequencer, but does not start it. Called once, after the founders have been stored
   * in the data directory's identity file.
   */
  createSequencer(): Sequencer {
    assert(this.#sequencer === undefined, 'the sequencer must be created only once');
    const { log, hardStates, backupHold } = this.#stores;
    this.#sequencer = new Sequencer({
      ...this.#context,
      config: this.#config,
      voters: initialVotersOf(this.#context),
      log,
      hardStates,
      backupHold,
      space: this.space,
      onNotice: (notice) => this.#logNotice(notice),
      onOtherStore: (sender) => this.onOtherStore?.(sender),
      onFatal: (cause) => void this.#onSequencerFailure(cause).catch(crash),
    });
    this.logEncryption.start(this.#sequencer);
    this.space.start().catch(crash);
    const { truncatedTail: tornTail } = this.#sequencer.log.recovered;
    if (tornTail !== undefined) logTornTail(this.#logger, tornTail);
    return this.#sequencer;
  }

  registerMetrics(metrics: MetricRegistry): void {
    assert(this.#sequencer !== undefined, 'the sequencer must be created before its metrics');
    this.usage = observeConsensus(metrics, this.#sequencer, this.#context.group);
    this.encryption.registerMetrics(metrics);
  }

  /**
   * Answers another member that announces its start. Members remember each other's starts. If the
   * caller's disk lacks a start that is remembered here, the disk is an older copy, and the
   * remembered start is returned.
   */
  async answerStart(start: DiskStart): Promise<StartRecord | undefined> {
    const { clusterId } = this.#context.directory.identity;
    if (start.clusterId === clusterId) return checkAndRecordStart(this.#stores.starts, start);
    // The caller belongs to another store. Only the sequencer can report that. If there is no
    // sequencer yet, the caller is reported when it asks again.
    if (clusterId !== undefined) this.#sequencer?.monitors.reportForeign(start.node);
    return undefined;
  }

  /** Whether the cluster has removed this member. May ask the other members. */
  async isRemoved(): Promise<boolean> {
    const removed = this.#sequencer?.committedConfiguration?.removed ?? [];
    if (this.hasRemovedName || removed.includes(this.#context.node)) return true;
    return (await this.askIfRemoved?.()) ?? false;
  }

  /**
   * To a removed member, the silence of the others looks like a lost majority. So a lost majority
   * is logged only after asking whether this member was removed. The notice that the majority is
   * back waits for that answer too, so that the two lines stay in order.
   */
  #logNotice(notice: SequencerNotice): void {
    const writeLine = (): void => logSequencerNotice(this.#logger, notice, this.#context);
    if (notice.kind === 'majority-lost' && this.askIfRemoved !== undefined) {
      this.#pendingMajorityLostNotice = this.askIfRemoved().then((isRemoved) =>
        isRemoved ? undefined : writeLine(),
      );
    } else if (notice.kind === 'majority-back') {
      this.#pendingMajorityLostNotice.then(writeLine).catch(crash);
    } else {
      writeLine();
    }
  }

  /**
   * Handles a fatal error of the sequencer. If the error shows that the data directory is an older
   * copy, that fact is saved first, so that the next start repairs the log.
   */
  async #onSequencerFailure(error: unknown): Promise<void> {
    const { onFatal } = this.#context;
    if (!(error instanceof LogError) || error.code !== 'LOG_OUTDATED') return onFatal(error);
    try {
      await this.#stores.starts.recordLostEntries();
    } catch (saveError) {
      // `onFatal` ends the process, so the error below is then not reported.
      onFatal(saveError);
    }
    const what = `the data directory is an older copy, put back: ${error.message}`;
    const remedy = 'Restart the process: it fetches what is missing from the other members.';
    onFatal(new StartError('DATA_DIR_DAMAGED', what, remedy, error));
  }

  /** Until the sequencer exists, the member reports itself as a follower without a leader. */
  status(): ConsensusStatus {
    if (this.#sequencer !== undefined) return this.#sequencer.status();
    const { log, hardStates } = this.#stores;
    const { base, last } = log.recovered;
    const baseIndex = base?.position.index ?? 0;
    return {
      node: this.#context.node,
      clusterId: undefined,
      term: hardStates.recovered.term,
      role: 'follower',
      leader: undefined,
      commitIndex: baseIndex,
      lastIndex: last.index,
      durableIndex: last.index,
      logBytes: log.sizeBytes,
      logFirstIndex: baseIndex + 1,
      spaceError: log.spaceError,
      progress: [],
    };
  }
}

/** The settings of the sequencer that depend on the configuration and the available memory. */
export function sequencerConfig(
  config: Config,
  { proposalBytes }: MemoryBudget,
): Partial<SequencerConfig> {
  return {
    queueBytesMax: proposalBytes,
    uncommittedBytesMax: proposalBytes,
    logReserveBytes: config.logReserve,
    logLagBytesMax: config.logLagLimit,
    logBytesMax: config.logLimit,
    expectsBackups: hasBackups(config),
  };
}

/**
 * The voters with which the log of this member begins: the founders if this disk is one of them,
 * and otherwise none. `founders` maps node names to disk names, so a node that has a founder's name
 * but a new disk is not a founder.
 */
export function initialVotersOf({ node, directory }: NodeContext): readonly NodeId[] {
  const { founders, disk } = directory.identity;
  assert(founders !== undefined, 'the founders must be known before a member starts');
  return founders[node] === disk ? (Object.keys(founders) as NodeId[]) : [];
}

async function openStores(context: NodeContext, logger: KvLogger): Promise<Stores> {
  const { disk, cluster, group, node, nodes, clock, timers, established, incarnation } = context;
  const isAlone = nodes.every((other) => other === node);
  const directory = `consensus/${group}`;
  const label = `${cluster}/${group}/${node}`;
  const commonOptions = { disk, label, clock, timers, mustExist: established };
  try {
    const hardStates = await openHardState({ ...commonOptions, directory });
    const log = await openSegmentedLog({
      ...commonOptions,
      keyring: context.keyring,
      directory: `${directory}/log`,
      onTornTail: (lastIndex) => hardStates.recordTornTail(lastIndex),
      // A single voter does not repair damage, because it has no other member from which to fetch
      // lost entries.
      ...(!isAlone && { onDamage: () => hardStates.beginRepair() }),
    });
    // Record the start only after the log has opened, so that a start rejected for a wrong key is
    // not recorded.
    const newToken = (): string => randomBytes(TOKEN_BYTES).toString('hex');
    const starts = await openStarts({ ...commonOptions, directory, incarnation, newToken });
    if (log.recovered.damage !== undefined) {
      logger.event('error', log.recovered.damage, {
        consequence:
          'the lost entries are fetched from the other members; until then this member does not vote',
        remedy: 'none; if it happens again, check the disk',
      });
    }
    for (const file of PINNED_FILES) {
      await context.directoryCheck?.pin(join(context.dataPath, directory, file));
    }
    const savedHold = await openBackupHold(disk, directory);
    // The backup hold keeps log entries until a backup service has archived them. `wasHeld` records
    // whether a service held the log before this start. If `wasHeld` was never saved, the sequencer
    // cautiously assumes that a service may be waiting for entries. Where that is impossible,
    // `wasHeld` defaults to false.
    const canServiceBeWaiting =
      mayHaveBackupService(context, isAlone) && log.recovered.last.index > 0;
    const backupHold = canServiceBeWaiting
      ? savedHold
      : { ...savedHold, wasHeld: savedHold.wasHeld ?? false };
    return { log, hardStates, starts, backupHold };
  } catch (error) {
    if (!(error instanceof LogError)) throw error;
    throw new StartError('DATA_DIR_DAMAGED', error.message, remedyOf(error, isAlone), error);
  }
}

function mayHaveBackupService({ hasNats, dataPath }: NodeContext, isAlone: boolean): boolean {
  if (!isAlone || hasNats === true) return true;
  // On a single node without NATS, a backup service would have created this folder.
  return existsSync(`${dataPath}/backup`);
}

function remedyOf({ code }: LogError, isAlone: boolean): string {
  if (code === 'LOG_FOREIGN')
    return 'Keep these files, and start this member with its own data directory.';
  if (code === 'FSYNC_FAILED') return 'Check and fix the disk, then start again.';
  if (isAlone)
    return 'Keep this data directory: only it has the newest writes. Restore another data_dir from a copy or a backup.';
  return (
    'This node must not vote with this data, nor with an older copy, which no longer records its votes and acknowledgements: ' +
    'start a node with an empty disk under a name that was never used, add it and remove this member. ' +
    'Keep this data directory until the new node has caught up.'
  );
}
