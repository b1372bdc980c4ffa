/** Administers a cluster over the bus: status, encryption, `kvstore init`, members and backups. */
import {
  type BackupReport,
  type BackupRequest,
  type ConsensusStatus,
  type EncryptionRequest,
  type Failure,
  type MemberList,
  type MemberRequest,
  type Protection,
  type ReportedProtection,
  SenderRole,
  type WorkReport,
} from '@kvstore/contract';
import { LEVEL_FLOOR } from '@kvstore/state-machine';
import { BackupClient, type BackupClientOptions } from './backup-client.ts';
import type { FeatureLevelTracker } from './features.ts';
import { InitClient } from './init-client.ts';
import type { InitResult, KvAdmin, NodeStatus } from './kv-cluster.ts';
import { MemberClient, type MemberClientOptions } from './member-client.ts';
import type { Routing } from './routing.ts';
import type { StatusRequests } from './status-requests.ts';
import type { Writer } from './writer.ts';

const REPORT_TIMEOUT_MS = 1_000;

interface ClusterAdminOptions extends MemberClientOptions, BackupClientOptions {
  /** Identifies this run of the gateway. */
  readonly process: string;
  readonly routing: Routing;
  readonly statuses: StatusRequests;
  readonly featureLevels: FeatureLevelTracker;
  readonly writer: Pick<Writer, 'write'>;
}

export class ClusterAdmin implements KvAdmin {
  readonly #options: ClusterAdminOptions;
  readonly #memberClient: MemberClient;
  readonly #initClient: InitClient;
  readonly #backupClient: BackupClient;

  constructor(options: ClusterAdminOptions) {
    this.#options = options;
    this.#memberClient = new MemberClient(options);
    this.#initClient = new InitClient({
      ...options,
      requestStatus: (...question) => options.statuses.ofProcess(SenderRole.consensus, ...question),
    });
    this.#backupClient = new BackupClient(options);
  }

  async status(timeoutMs: number): Promise<readonly NodeStatus[]> {
    const { statuses, featureLevels, routing } = this.#options;
    const nodes = await statuses.ofMembers(timeoutMs);
    // The replies also show which feature levels the other processes support.
    featureLevels.updateView(nodes);
    const leader = nodes.find(({ node }) => node === routing.leader);
    // The leader is unknown or silent. The followers of an idle cluster may not have noticed, so
    // wake them to elect another (ADR 18).
    if (leader?.consensus === undefined) routing.wakeFollowers();
    return nodes;
  }

  encryption(
    request: EncryptionRequest,
    timeoutMs: number,
  ): Promise<readonly NodeStatus[] | Failure> {
    const { featureLevels, statuses } = this.#options;
    const ask = () => statuses.ofMembers(timeoutMs, { encryption: request });
    return request === 'reseal'
      ? featureLevels.sendOnceReached(LEVEL_FLOOR, timeoutMs, ask)
      : ask();
  }

  /** Tells the storages what this process does without a client. A lost report is not repeated. */
  async sendWorkReport(work: WorkReport): Promise<void> {
    const { routing, statuses } = this.#options;
    await Promise.all(
      routing.members.map((node) =>
        statuses.ofProcess(SenderRole.storage, node, { work }, REPORT_TIMEOUT_MS),
      ),
    );
  }

  releaseBackupHold(timeoutMs: number): Promise<readonly NodeStatus[]> {
    return this.#options.statuses.ofMembers(timeoutMs, { releasesBackupHold: true });
  }

  /**
   * Tells each consensus process whether this gateway requires credentials, and returns the reports
   * that they hold for all gateways.
   */
  async exchangeProtection(
    protection: Protection,
    timeoutMs: number,
  ): Promise<readonly ReportedProtection[]> {
    const { routing, statuses } = this.#options;
    const replies = routing.members.map((node) =>
      statuses.ofProcess<ConsensusStatus>(SenderRole.consensus, node, { protection }, timeoutMs),
    );
    return (await Promise.all(replies)).flatMap((status) => status?.protections ?? []);
  }

  init(timeoutMs: number): Promise<InitResult> {
    return this.#initClient.run(this.#options.routing.members, timeoutMs);
  }

  /**
   * Lists or changes the members. A listing with `afterNewEntry` first appends a log entry, because
   * a stuck member of an idle cluster would otherwise look up to date.
   */
  async members(request: MemberRequest, timeoutMs: number): Promise<MemberList | Failure> {
    if (request.kind !== 'list' || !request.afterNewEntry)
      return this.#memberClient.request(request, timeoutMs);
    const halfMs = Math.ceil(timeoutMs / 2);
    // Write a keep-alive only to create a new log entry. Its outcome is ignored, because the member
    // list shows which members have stored the entry.
    await this.#options.writer.write({ kind: 'keep-alive' }, halfMs);
    return this.#memberClient.request({ kind: 'list' }, halfMs);
  }

  backups(request: BackupRequest, timeoutMs: number): Promise<BackupReport | Failure> {
    return this.#backupClient.request(request, timeoutMs);
  }
}
