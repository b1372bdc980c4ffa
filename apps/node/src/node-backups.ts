/**
 * Backups in a cluster of nodes. One node runs the backup service, and the others stand by. In a
 * periodic review, each node decides whether to start or stop its service. A standby also checks
 * that it can use the destinations (the folders or buckets for backups), and so could take over.
 *
 * The service runs in a thread of its own. Each node with a destination can be asked whether it
 * runs the service, on the subject `backup.<node>.backup`. The main thread answers, so a busy
 * service is not mistaken for a stopped one.
 *
 * The answer also has the node's "trouble", which is the first of these that applies: its data
 * directory is faulty, its service has hung, or a destination has a problem.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { ClusterClient } from '@kvstore/cluster-client';
import { hasBackups } from '@kvstore/config';
import {
  tryRequestControl,
  type Bus,
  ControlOperation,
  decodeControl,
  type DestinationTrouble,
  encodeControl,
  type FrameCodec,
  FrameKind,
  requestHello,
  SenderRole,
  type Subjects,
} from '@kvstore/contract';
import type { BackupDuties } from '@kvstore/service';
import { type MetricFamily, MetricRegistry } from '@kvstore/metrics';
import { BackupThread, type NodeContext, type ServiceStart } from '@kvstore/process';
import { crash, type NodeId, term } from '@kvstore/std';
import { BackupDuty, type PeerBackupState } from './backup-duty.ts';
import { BackupStandby } from './backup-standby.ts';

export interface NodeBackupsOptions {
  readonly start: ServiceStart;
  readonly context: NodeContext;
  readonly client: ClusterClient;
  /** The bus to the other processes. Its messages do not reach this process. */
  readonly externalBus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
}

/**
 * A node's trouble:
 *   - an object describes a problem.
 *   - 'none' means that there is no problem.
 *   - undefined means unknown, before the first check.
 */
type TroubleState = DestinationTrouble | 'none' | undefined;

interface DutyAnswer {
  readonly isRunning: boolean;
  readonly trouble?: TroubleState;
}

const REPLY_TIMEOUT_MS = 750;
const REVIEW_INTERVAL_MS = 2_000;
/** The review interval until the node is ready, so that the first service starts without delay. */
const STARTING_REVIEW_MS = 250;
/**
 * The service counts as hung after failing to answer in this many consecutive reviews, which take
 * about half a minute.
 */
const SILENT_REVIEWS_MAX = 10;

const SILENT_SERVICE_TROUBLE: DestinationTrouble = {
  code: 'UNAVAILABLE',
  message: 'its backup service does not answer',
  remedy: 'Check the disks of that node, and read its log.',
  blocksBackups: true,
};
const FAULTY_DISK_TROUBLE: DestinationTrouble = {
  code: 'SCRATCH_FAILED',
  message: 'its data directory, which the backup service needs, does not work',
  remedy: '`kvstore member list` shows the fault.',
  blocksBackups: true,
};

export class NodeBackups {
  readonly #options: NodeBackupsOptions;
  /**
   * Decides in each review whether this node runs the service. Undefined if this node has no backup
   * destination.
   */
  #duty: BackupDuty | undefined;
  #thread: BackupThread | undefined;
  /** The latest destination status, from the service or from the standby check. */
  #destinationTrouble: TroubleState;
  /** The number of consecutive reviews in which the service has not answered. */
  #silentReviews = 0;
  readonly #standbyMetrics = new MetricRegistry();

  constructor(options: NodeBackupsOptions) {
    this.#options = options;
  }

  /** Starts the periodic reviews, if this node has a backup destination. They stop at shutdown. */
  start(): void {
    const { start: serviceStart, context, client, externalBus, frames } = this.#options;
    const { config, log, shutdown } = serviceStart;
    if (!hasBackups(config)) return;
    // The latest answers of the other members. `duty.review()` updates them through
    // `fetchOtherNodes`.
    let others: PeerBackupState | undefined;
    const duty = new BackupDuty({
      log,
      node: context.node,
      designatedNode: config.backupNode,
      clock: context.clock,
      cluster: {
        members: () => client.memberNames,
        isReady: () => client.notReadyReason === undefined,
      },
      fetchOtherNodes: async () => {
        others = await this.#queryMembers();
        return others;
      },
      isBlocked: () => isBlocking(this.#currentTrouble),
      startService: () => this.#startThread(),
    });
    this.#duty = duty;
    const standbyChecker = new BackupStandby({
      ...this.#options,
      onResult: (result) => this.#onStandbyChecked(result),
    });
    this.#registerStandbyMetrics();
    const subscription = externalBus.subscribe(this.#subjectOf(context.node), (message) => {
      if (!frames.receive(message.payload, FrameKind.controlRequest, decodeControl)) return;
      const answer: DutyAnswer = { isRunning: duty.isRunning, trouble: this.#currentTrouble };
      message.respond(frames.seal(FrameKind.controlReply, term(0), encodeControl(answer)));
    });
    let isStopped = false;
    shutdown.add('backup', async () => {
      isStopped = true;
      await duty.stop();
      subscription.unsubscribe();
      await standbyChecker.close();
    });
    // Runs one review, and schedules the next. `duty` first starts or stops the service. Then a
    // running service is asked for its health, or a standby checks its destinations.
    const review = async (): Promise<void> => {
      await duty.review();
      await this.#pollServiceHealth();
      if (!duty.isRunning && client.notReadyReason === undefined && !isStopped) {
        const forcesTestWrite = runnerHasTrouble(others) || isTrouble(this.#currentTrouble);
        standbyChecker.checkIfDue(forcesTestWrite).catch(context.onFatal);
      }
      const intervalMs =
        client.notReadyReason === undefined ? REVIEW_INTERVAL_MS : STARTING_REVIEW_MS;
      await pause(intervalMs, undefined, { ref: false });
      if (!isStopped) review().catch(context.onFatal);
    };
    review().catch(context.onFatal);
  }

  /**
   * The service's metrics while it runs here, and otherwise the standby's. The standby's are also
   * used if the service gives no metrics and a trouble blocks backups.
   */
  async families(): Promise<readonly MetricFamily[]> {
    if (this.#duty?.isRunning !== true) return this.#standbyMetrics.families();
    const serviceFamilies = (await this.#thread?.families()) ?? [];
    const isSilentAndBlocked = serviceFamilies.length === 0 && isBlocking(this.#currentTrouble);
    return isSilentAndBlocked ? this.#standbyMetrics.families() : serviceFamilies;
  }

  /** Returns which member runs the service, which members stand by, and their problems. */
  duties(): Promise<BackupDuties> {
    return this.#queryMembers(
      this.#duty && { isRunning: this.#duty.isRunning, trouble: this.#currentTrouble },
    );
  }

  get #currentTrouble(): TroubleState {
    // `probe` checks that this node's data directory works.
    if (this.#options.context.probe?.fault !== undefined) return FAULTY_DISK_TROUBLE;
    return this.#silentReviews >= SILENT_REVIEWS_MAX
      ? SILENT_SERVICE_TROUBLE
      : this.#destinationTrouble;
  }

  #startThread(): BackupThread {
    const { start: serviceStart, context, client, externalBus } = this.#options;
    const host = { nodes: client.memberNames, clusterId: undefined, externalBus };
    // With `mayEnd`, the process keeps running when the backup thread ends.
    this.#thread = new BackupThread(serviceStart, { ...context, ...host, mayEnd: true });
    this.#thread.begin().catch(crash);
    return this.#thread;
  }

  #registerStandbyMetrics(): void {
    this.#standbyMetrics.gauge(
      'kvstore_backup_archive_failing',
      '1 while this standby node cannot use one of its backup destinations.',
      () =>
        this.#currentTrouble === undefined ? undefined : Number(this.#currentTrouble !== 'none'),
      { role: 'standby' },
    );
  }

  async #pollServiceHealth(): Promise<void> {
    const thread = this.#duty?.isRunning === true ? this.#thread : undefined;
    const answer = await thread?.checkDestination();
    this.#destinationTrouble = answer ?? this.#destinationTrouble;
    const isSilent = thread !== undefined && answer === undefined;
    this.#silentReviews = isSilent ? this.#silentReviews + 1 : 0;
  }

  #onStandbyChecked(result: DestinationTrouble | 'none'): void {
    if (this.#duty?.isRunning === true) return;
    const { log } = this.#options.start;
    const previousTroubleCode = isTrouble(this.#destinationTrouble)
      ? this.#destinationTrouble.code
      : undefined;
    this.#destinationTrouble = result;
    if (result === 'none') {
      if (previousTroubleCode !== undefined)
        log.event('info', 'this node can use its backup destinations again');
    } else if (result.code !== previousTroubleCode) {
      log.event('warn', 'this standby node cannot use a backup destination', {
        cause: result.message,
        code: result.code,
        remedy: result.remedy,
      });
    }
  }

  /**
   * Asks the other members for their backup state. `ownAnswer` is this node's state, which is
   * included in the result if given.
   */
  async #queryMembers(ownAnswer?: DutyAnswer): Promise<PeerBackupState> {
    const { start: serviceStart, context, client, externalBus, frames, subjects } = this.#options;
    const nodes = client.memberNames.toSorted();
    const ask = async (node: NodeId): Promise<DutyAnswer | undefined> =>
      node === context.node
        ? ownAnswer
        : tryRequestControl<DutyAnswer>(
            externalBus,
            frames,
            this.#subjectOf(node),
            {},
            REPLY_TIMEOUT_MS,
          );
    // Also ping the backup service directly, because a node of version 0.1 may run the service
    // without answering the query above.
    const serviceSubject = subjects.control(
      SenderRole.backup,
      serviceStart.config.backupName,
      ControlOperation.hello,
    );
    const [hello, answers] = await Promise.all([
      requestHello(externalBus, frames, serviceSubject, context.node, REPLY_TIMEOUT_MS),
      Promise.all(nodes.map(ask)),
    ]);
    const runner = nodes.find((_, index) => answers[index]?.isRunning === true);
    return {
      isRunning: runner !== undefined || hello !== undefined,
      node: runner,
      standby: nodes.filter((_, index) => isUsableStandby(answers[index])),
      hasCheckedStandby: answers.some(
        (each) => isUsableStandby(each) && each?.trouble !== undefined,
      ),
      troubles: nodes.flatMap((name, index) => {
        const trouble = answers[index]?.trouble;
        return isTrouble(trouble) ? { ...trouble, node: name } : [];
      }),
    };
  }

  #subjectOf(node: NodeId): string {
    return this.#options.subjects.control(SenderRole.backup, node, ControlOperation.backup);
  }
}

function isUsableStandby(answer: DutyAnswer | undefined): boolean {
  return answer?.isRunning === false && !isBlocking(answer.trouble);
}

/** Whether another node runs the service, and has reported a problem. */
function runnerHasTrouble(others: PeerBackupState | undefined): boolean {
  const runner = others?.node;
  return others?.troubles?.some(({ node }) => node === runner) === true;
}

function isTrouble(state: TroubleState): state is DestinationTrouble {
  return typeof state === 'object';
}

function isBlocking(trouble: TroubleState): boolean {
  return isTrouble(trouble) && trouble.blocksBackups;
}
