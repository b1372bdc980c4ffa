/**
 * Backups in a cluster of nodes. Each node with a destination answers at `backup.<node>.backup` whether it runs the
 * service. Its main thread answers, so a service that is busy is not taken for gone.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { ClusterClient } from '@kvstore/cluster-client';
import {
  askControl,
  type Bus,
  ControlOperation,
  decodeControl,
  encodeControl,
  type FrameCodec,
  FrameKind,
  requestHello,
  SenderRole,
  type Subjects,
} from '@kvstore/contract';
import type { BackupDuties } from '@kvstore/service';
import type { MetricFamily } from '@kvstore/metrics';
import { BackupThread, hasBackups, type NodeContext, type ServiceStart } from '@kvstore/process';
import { crash, type NodeId, term } from '@kvstore/std';
import { BackupDuty } from './backup-duty.ts';

export interface NodeBackupsOptions {
  readonly start: ServiceStart;
  readonly context: NodeContext;
  readonly client: Pick<ClusterClient, 'memberNames' | 'notReady'>;
  /** Reaches the other processes, and not this one. */
  readonly outside: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
}

interface DutyAnswer {
  readonly isRunning: boolean;
}

const ANSWER_MS = 750;
const REVIEW_MS = 2_000;
/** Until the node is ready, so that the first service starts without delay. */
const STARTING_REVIEW_MS = 250;

export class NodeBackups {
  readonly #options: NodeBackupsOptions;
  /** Undefined: this node has no backup destination. */
  #duty: BackupDuty | undefined;
  #thread: BackupThread | undefined;

  constructor(options: NodeBackupsOptions) {
    this.#options = options;
  }

  /** Stands by, if this node has a destination. Stopping is registered with the shutdown. */
  start(): void {
    const { start, context, client, outside, frames } = this.#options;
    const { config, log, shutdown } = start;
    if (!hasBackups(config)) return;
    const duty = new BackupDuty({
      log,
      node: context.node,
      named: config.backupNode,
      clock: context.clock,
      cluster: { members: () => client.memberNames, isReady: () => client.notReady === undefined },
      others: () => this.#others(),
      startService: () => {
        const host = { nodes: client.memberNames, clusterId: undefined, outside };
        this.#thread = new BackupThread(start, { ...context, ...host, mayEnd: true });
        this.#thread.begin().catch(crash);
        return this.#thread;
      },
    });
    this.#duty = duty;
    const answering = outside.subscribe(this.#subjectOf(context.node), (message) => {
      if (!frames.receive(message.payload, FrameKind.controlRequest, decodeControl)) return;
      const answer: DutyAnswer = { isRunning: duty.isRunning };
      message.respond(frames.seal(FrameKind.controlReply, term(0), encodeControl(answer)));
    });
    let isStopped = false;
    shutdown.add('backup', async () => {
      isStopped = true;
      await duty.stop();
      answering.unsubscribe();
    });
    const review = async (): Promise<void> => {
      await duty.review();
      const ms = client.notReady === undefined ? REVIEW_MS : STARTING_REVIEW_MS;
      await pause(ms, undefined, { ref: false });
      if (!isStopped) review().catch(context.onFatal);
    };
    review().catch(context.onFatal);
  }

  /** Those of the service, while it runs here. */
  async families(): Promise<readonly MetricFamily[]> {
    return this.#duty?.isRunning === true ? ((await this.#thread?.families()) ?? []) : [];
  }

  /** Of all members. */
  async duties(): Promise<BackupDuties> {
    const { context, client } = this.#options;
    const { node } = context;
    const others = await this.#others();
    if (this.#duty === undefined || !client.memberNames.includes(node)) return others;
    if (this.#duty.isRunning) return { ...others, isRunning: true, node };
    return { ...others, standby: [...others.standby, node].toSorted() };
  }

  async #others(): Promise<BackupDuties> {
    const { start, context, client, outside, frames, subjects } = this.#options;
    const nodes = client.memberNames.filter((node) => node !== context.node).toSorted();
    const ask = (node: NodeId): Promise<DutyAnswer | undefined> =>
      askControl<DutyAnswer>(outside, frames, this.#subjectOf(node), {}, ANSWER_MS);
    // Why also the service itself: a node of version 0.1 runs it, and does not answer for it.
    const service = subjects.control(
      SenderRole.backup,
      start.config.backupName,
      ControlOperation.hello,
    );
    const [hello, answers] = await Promise.all([
      requestHello(outside, frames, service, context.node, ANSWER_MS),
      Promise.all(nodes.map(ask)),
    ]);
    const node = nodes.find((_, at) => answers[at]?.isRunning === true);
    const standby = nodes.filter((_, at) => answers[at]?.isRunning === false);
    return { isRunning: node !== undefined || hello !== undefined, node, standby };
  }

  #subjectOf(node: NodeId): string {
    return this.#options.subjects.control(SenderRole.backup, node, ControlOperation.backup);
  }
}
