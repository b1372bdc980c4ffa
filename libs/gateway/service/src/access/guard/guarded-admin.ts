/** The administration of a cluster, as far as one caller's permissions allow it. */
import type { InitResult, KvAdmin, KvCluster, NodeStatus } from '@kvstore/cluster-client';
import {
  type BackupReport,
  type BackupRequest,
  type EncryptionRequest,
  type Failure,
  isFailure,
  type MemberList,
  type MemberRequest,
} from '@kvstore/contract';
import type { Authorizer } from './authorizer.ts';
import {
  needsOfBackupRelease,
  needsOfBackups,
  needsOfEncryption,
  needsOfInit,
  needsOfMembers,
  needsOfStatus,
} from '../rights/need.ts';

export class GuardedAdmin implements KvAdmin {
  readonly #client: KvCluster;
  readonly #authorizer: Authorizer;

  constructor(client: KvCluster, authorizer: Authorizer) {
    this.#client = client;
    this.#authorizer = authorizer;
  }

  async status(timeoutMs: number): Promise<readonly NodeStatus[] | Failure> {
    return this.#authorizer.runWithLeaderlessAuthorization(needsOfStatus, undefined, () =>
      this.#client.admin.status(timeoutMs),
    );
  }

  async encryption(
    request: EncryptionRequest,
    timeoutMs: number,
  ): Promise<readonly NodeStatus[] | Failure> {
    const send = () => this.#client.admin.encryption(request, timeoutMs);
    if (request === 'status')
      return this.#authorizer.runWithLeaderlessAuthorization(needsOfEncryption, request, send);
    return (
      (await this.#authorizer.authorizeByLatestRules(needsOfEncryption, request, timeoutMs)) ??
      send()
    );
  }

  async releaseBackupHold(timeoutMs: number): Promise<readonly NodeStatus[] | Failure> {
    const refusal = await this.#authorizer.authorizeByLatestRules(
      needsOfBackupRelease,
      undefined,
      timeoutMs,
    );
    return refusal ?? this.#client.admin.releaseBackupHold(timeoutMs);
  }

  /**
   * Unlike other changes, `init` does not confirm the rules with a leader. Before the cluster is
   * founded there are no rules to read, and afterwards `init` changes nothing.
   */
  async init(timeoutMs: number): Promise<InitResult> {
    return this.#authorizer.runWithLeaderlessAuthorization(needsOfInit, undefined, () =>
      this.#client.admin.init(timeoutMs),
    );
  }

  async members(request: MemberRequest, timeoutMs: number): Promise<MemberList | Failure> {
    const send = (): Promise<MemberList | Failure> =>
      this.#client.admin.members(request, timeoutMs);
    if (request.kind === 'list')
      return this.#authorizer.runWithLeaderlessAuthorization(needsOfMembers, request, send);
    return (
      (await this.#authorizer.authorizeByLatestRules(needsOfMembers, request, timeoutMs)) ?? send()
    );
  }

  async backups(request: BackupRequest, timeoutMs: number): Promise<BackupReport | Failure> {
    const send = (): Promise<BackupReport | Failure> =>
      this.#client.admin.backups(request, timeoutMs);
    let report: BackupReport | Failure;
    if (request.kind === 'list') {
      report = await this.#authorizer.runWithLeaderlessAuthorization(needsOfBackups, request, send);
    } else {
      const refusal = await this.#authorizer.authorizeByLatestRules(
        needsOfBackups,
        request,
        timeoutMs,
      );
      if (refusal !== undefined) return refusal;
      report = await send();
    }
    return isFailure(report) ? report : this.#filterBackupReport(report);
  }

  /**
   * Leaves out the name of a key that the caller may not list. A caller whose login has ended gets
   * the rest, because its request was carried out.
   */
  #filterBackupReport(report: BackupReport): BackupReport {
    const { restore } = report;
    if (restore?.changedKey === undefined || this.#authorizer.mayList(restore.changedKey))
      return report;
    return { ...report, restore: { ...restore, changedKey: undefined } };
  }
}
