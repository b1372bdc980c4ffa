/**
 * A cluster client that enforces one caller's permissions. The client also charges rate limits, and
 * removes from results what the caller may not see. An operation either reaches the store through
 * this client, or first asks one of the members named `refusalOf…`. These return the failure to
 * answer with, or undefined if the caller may proceed.
 *
 * The rules may change between an authorization and its effect. So a command carries the revision
 * of the rules that allowed it. If that revision is outdated, the store rejects the command, which
 * is then authorized again. A read is authorized again if the rules changed while it ran.
 *
 * The gateway has only a cached copy of the rules. Four methods authorize a request:
 *   - `#cachedRefusal` uses that copy, and is synchronous.
 *   - `#authorize` reloads the rules before it denies. Reads and writes use it.
 *   - `#authorizeByLatestRules` also reloads before it allows, for requests that reach no storage.
 *     For other requests, the storage's answer reveals that the copy is outdated.
 *   - `#runWithLeaderlessAuthorization` is for reports that must work without a leader.
 *
 * Each takes a function `needsOf…`, which lists the required permissions, and its argument
 * (undefined if it takes none).
 *
 * While the cached rules have no users, a caller's credentials stay unchecked. If the store turns
 * out to have users, `#authorize` checks them then (`Caller.verify`), and replaces the caller.
 *
 * A caller's `Standing` can change at each `await`, also after it was authorized. An isolated user
 * is a guest, or one confined by permissions that refer to the claims in its token.
 *
 * Invariant: every write and every read is allowed by the rules in force when it takes effect.
 */
import {
  type GetRequest,
  type GetResult,
  type InitResult,
  type KvAdmin,
  type KvCluster,
  type NodeStatus,
  type QueryAnswer,
  type QueryOptions,
  type RequestStep,
  type Watch,
  type WatchRequest,
  type WatchSink,
  type WriteResult,
} from '@kvstore/cluster-client';
import {
  type BackupReport,
  type BackupRequest,
  type EncryptionRequest,
  type Failure,
  failure,
  isFailure,
  type MemberList,
  type MemberRequest,
} from '@kvstore/contract';
import {
  type DefinitionKinds,
  type IndexResult,
  type LeaseResult,
  MIRRORS_LEVEL,
  type NamespacesResult,
  type Query,
  type ReadPoint,
  RejectCode,
  type ResultOf,
  type WriteRequest,
} from '@kvstore/state-machine';
import { crashIfInvariant, type Revision, type Share } from '@kvstore/std';
import type { Caller } from '../auth/authenticator.ts';
import { readCurrentPoint } from '../kv/current-point.ts';
import {
  decideFromSnapshot,
  isReadOnlyTransaction,
  type Transaction,
} from '../kv/read-only-transaction.ts';
import type { Access } from './access.ts';
import { refusalOfExistingKey, refusalOfFullQuota, withAbsenceChecks } from './creation.ts';
import { refusalOfGuestIdempotencyKey, withGuestIdempotencyKey } from './guests.ts';
import type { KeyMonitor, SampledKeys } from './key-monitor.ts';
import { ALL_KEYS, type KeyRange, onlyKey } from './key-range.ts';
import type { KnownUser } from './known-user.ts';
import { isLeaseChange, refusalOfLeaseChange } from './lease-access.ts';
import {
  type Need,
  needsOfBackupRelease,
  needsOfBackups,
  needsOfEncryption,
  needsOfGet,
  needsOfIndex,
  needsOfInit,
  needsOfMembers,
  needsOfQuery,
  needsOfClusterWrite,
  needsOfStatus,
  needsOfWatch,
  needsOfWrite,
  replacedGetOf,
  putNeed,
} from './need.ts';
import type { Limits } from './limits.ts';
import { OwnLeases, refusalOfLeaseQuery } from './own-leases.ts';
import { permissionDenied } from './refused.ts';
import { allows, isIsolated } from './rules.ts';
import {
  type Holding,
  type Resource,
  type ShareHolder,
  shareOf,
  type Shares,
  UNCOUNTED,
} from './shares.ts';
import type { WriteGate } from './write-gate.ts';

/** The reply to `WhoAmI`. */
export interface CallerInfo {
  readonly principal: string;
  readonly roles: readonly string[];
  readonly permissions: readonly string[];
  readonly everything_allowed: boolean;
  readonly namespace_prefix: string | undefined;
  /** Empty means all namespaces. */
  readonly namespaces: readonly string[];
  readonly sub: string | undefined;
  readonly guest: boolean;
  readonly warnings: readonly string[];
}

/**
 * What the cached rules make of a caller. Unrestricted is the owner, and any caller of a store
 * without users. A failure means that the login is not valid, or no longer.
 */
type Standing =
  | { readonly kind: 'unrestricted' }
  | { readonly kind: 'restricted'; readonly user: KnownUser }
  | Failure;

const UNRESTRICTED: Standing = { kind: 'unrestricted' };

/** Returns the permissions that a request (the subject) requires. */
type NeedsOf<Subject> = (subject: Subject, kinds: DefinitionKinds) => readonly Need[];

/** The timeout for refreshing the rules through a leader. After it, the cached rules decide. */
const RULES_REFRESH_TIMEOUT_MS = 1_000;
const RETRY_AFTER_MS = 1_000;
/**
 * Maximum attempts of a write while the rules keep changing. Rules are changed manually, so retries
 * are rare.
 */
const ATTEMPTS_MAX = 10;

export class GuardedClient implements KvCluster, KvAdmin, ShareHolder {
  readonly #client: KvCluster;
  readonly #access: Access;
  readonly #limits: Limits;
  readonly #shares: Shares;
  /**
   * The gate sends authorized writes to the cluster. It may check them further first, for example
   * against schemas.
   */
  readonly #writeGate: WriteGate;
  /** Samples the keys that are read and written, for `sampledKeys`. */
  readonly #keyMonitor: KeyMonitor;
  #caller: Caller;
  #ownLeases: OwnLeases | undefined;

  constructor(
    client: KvCluster,
    access: Access,
    limits: Limits,
    shares: Shares,
    gate: WriteGate,
    keyMonitor: KeyMonitor,
    caller: Caller,
  ) {
    this.#client = client;
    this.#access = access;
    this.#limits = limits;
    this.#shares = shares;
    this.#writeGate = gate;
    this.#keyMonitor = keyMonitor;
    this.#caller = caller;
  }

  /** The caller's name. The name changes if the credentials are checked late. */
  get principal(): string {
    return this.#caller.principal;
  }

  get caller(): Caller {
    return this.#caller;
  }

  /** The values of those claims in the caller's token that its roles refer to. */
  get claimValues(): KnownUser['claimValues'] {
    return this.#limitedUser?.claimValues;
  }

  get notReadyReason(): string | undefined {
    return this.#client.notReadyReason;
  }

  get definitionKinds(): DefinitionKinds {
    return this.#client.definitionKinds;
  }

  get featureLevel(): number {
    return this.#client.featureLevel;
  }

  get logTimeMs(): number {
    return this.#client.logTimeMs;
  }

  get upgradePending(): readonly string[] {
    return this.#client.upgradePending;
  }

  /**
   * Counts one request against the caller's rate limit, however many cluster calls it needs.
   * Returns a failure if the limit is exceeded.
   */
  chargeRequest(): Failure | undefined {
    const user = this.#limitedUser;
    return user && this.#limits.chargeRequest(user);
  }

  /** Charges the opening of a watch, or a further page of its snapshot. */
  chargeWatch(namespace: string): Failure | undefined {
    return this.#limits.chargeWatch(this.#limitedUser, namespace);
  }

  /** Whether `chargeWatch` counts anything. */
  get paysForWatches(): boolean {
    return this.#limits.isChargedInFull(this.#limitedUser);
  }

  get share(): Share | undefined {
    const user = this.#limitedUser;
    return user && shareOf(user);
  }

  hold(resource: Resource, amount?: number, key?: object): Holding | Failure {
    const user = this.#limitedUser;
    return user === undefined ? UNCOUNTED : this.#shares.hold(user, resource, amount, key);
  }

  /**
   * Checks the idempotency key of a guest's request. Called before the keys for the individual
   * writes are derived from it.
   */
  refusalOfIdempotencyKey(key = ''): Failure | undefined {
    return this.#limitedUser?.isGuest === true ? refusalOfGuestIdempotencyKey(key) : undefined;
  }

  /** Checks `cluster:read` by the cached rules, for status pages that bypass this client. */
  get refusalOfStatus(): Failure | undefined {
    return this.#cachedRefusal(needsOfStatus, undefined);
  }

  /**
   * Chooses the state from which several keys are read. It needs no permission, so show it only to a
   * caller whose read has been permitted. Throws `FailureException`.
   */
  currentPoint(namespace: string, options: QueryOptions, timeoutMs: number): Promise<ReadPoint> {
    return readCurrentPoint(this.#client, namespace, options, timeoutMs);
  }

  /** Authorizes a query that the change feed runs without this client. */
  refusalOfQuery(query: Query): Promise<Failure | undefined> {
    return this.#authorize(needsOfQuery, query);
  }

  /** Checks the permission `cluster:write`. */
  refusalOfClusterWrite(timeoutMs: number): Promise<Failure | undefined> {
    return this.#authorizeByLatestRules(needsOfClusterWrite, undefined, timeoutMs);
  }

  /** Checks permissions for an operation that sends no command or query. */
  refusalOfNeeds(needs: readonly Need[], timeoutMs: number): Promise<Failure | undefined> {
    return this.#authorizeByLatestRules(() => needs, undefined, timeoutMs);
  }

  /** Whether the caller has `kvstore:create` for all of these keys, but not `kvstore:write`. */
  async mayOnlyCreate(namespace: string, keys: KeyRange): Promise<boolean> {
    const needsOf = (orCreate: boolean) => [putNeed(namespace, keys, orCreate)];
    const refusal = await this.#authorize(needsOf, true);
    return refusal === undefined && this.#cachedRefusal(needsOf, false) !== undefined;
  }

  /**
   * Checks the permissions, the use of leases and the rate limits, and then sends the write. Starts
   * over if the store rejects the write because the rules have changed.
   */
  async write(request: WriteRequest & RequestStep, timeoutMs: number): Promise<WriteResult> {
    const deadlineMs = performance.now() + timeoutMs;
    let leftMs = timeoutMs;
    for (let attempt = 0; attempt < ATTEMPTS_MAX && leftMs > 0; attempt++) {
      // Read the revision first: the rules may change during the authorization.
      const { revision } = this.#access;
      // Check synchronously first, so that an allowed write need not await `#authorize`.
      if (this.#cachedRefusal(needsOfWrite, request) !== undefined) {
        const refusal = await this.#authorize(needsOfWrite, request);
        if (refusal !== undefined) return refusal;
      }
      const standing = this.#standing;
      // The login has just become invalid. The next attempt refuses it.
      if (standing.kind === 'failure') continue;
      const user = standing.kind === 'restricted' ? standing.user : undefined;
      if (user !== undefined && isReadOnlyTransaction(request) && this.#skipsLog(user, request))
        return this.#readTransaction(request, leftMs);
      const creation = user && withAbsenceChecks(user, request);
      if (creation !== undefined && isFailure(creation)) return creation;
      const pendingLeaseCheck = user && this.#checkLeases(user, request, leftMs);
      if (pendingLeaseCheck !== undefined) {
        const leaseRefusal = await pendingLeaseCheck;
        if (leaseRefusal !== undefined) return leaseRefusal;
      }
      const refusal =
        this.refusalOfIdempotencyKey(request.idempotencyKey) ??
        this.#limits.chargeWrite(user, request);
      if (refusal !== undefined) return refusal;
      if (attempt === 0) this.#keyMonitor.recordWrite(request);
      const checked = creation ?? request;
      // A guest's idempotency key is hashed together with the command, so that guests who choose
      // the same key do not conflict.
      const command = this.#withCurrentPrincipal(
        user?.isGuest === true ? withGuestIdempotencyKey(checked) : checked,
      );
      let result = await this.#writeGate.write(command, leftMs, revision);
      // The gate may resend the write, for example after validating it against newer schemas.
      const retried = this.#writeGate.retry?.(command, result, deadlineMs, revision);
      if (retried !== undefined) result = await retried;
      if (isFailure(result)) return this.#withPermittedDetail(result);
      if (result.outcome.kind === 'access-set') {
        // This write changed the rules, and `outcome.access` is their new revision. Answer only
        // when they are in force at this gateway too.
        await this.#access.loadRevisionOnAllThreads(result.outcome.access);
      }
      if (user && creation) result = refusalOfExistingKey(user, creation, result) ?? result;
      if (user && isIsolated(user)) result = withoutQuotaUsage(result);
      if (user) result = refusalOfFullQuota(user, request, this.definitionKinds, result) ?? result;
      if (!hadOutdatedRules(result)) return result;
      // The next attempt uses the new rules, which the cluster client has already loaded.
      leftMs = Math.floor(deadlineMs - performance.now());
    }
    const detail = 'The access rules kept changing. Nothing was written. Try again.';
    return failure('UNAVAILABLE', detail, { retryAfterMs: RETRY_AFTER_MS });
  }

  #withPermittedDetail({ operatorDetail, ...refusal }: Failure): Failure {
    const isShown = operatorDetail !== undefined && this.refusalOfStatus === undefined;
    return isShown ? { ...refusal, detail: operatorDetail } : refusal;
  }

  /**
   * Whether the user's read-only transactions stay out of the log, because it may write no key of
   * the namespace. Below `MIRRORS_LEVEL`, storages cannot be asked for the role of the store.
   */
  #skipsLog(user: KnownUser, { namespace }: Transaction): boolean {
    const mayWrite = allows(user, { service: 'kvstore', verb: 'write', namespace, keys: 'some' });
    return !mayWrite && this.#client.featureLevel >= MIRRORS_LEVEL;
  }

  /** Answers an authorized transaction as a read. */
  async #readTransaction(
    request: Transaction & RequestStep,
    timeoutMs: number,
  ): Promise<WriteResult> {
    const refusal =
      this.refusalOfIdempotencyKey(request.idempotencyKey) ??
      this.#limits.chargeRead(request.namespace, request);
    if (refusal !== undefined) return refusal;
    this.#keyMonitor.recordWrite(request);
    const result = await decideFromSnapshot(this.#client, request, timeoutMs);
    // Authorize again, because the rules may have changed while the keys were read.
    return (await this.#authorize(needsOfWrite, request)) ?? result;
  }

  /**
   * Checks the user's right to the leases in a write. An isolated user may use no lease of another
   * user. Returns undefined if the write can be sent at once.
   */
  #checkLeases(
    user: KnownUser,
    request: WriteRequest,
    timeoutMs: number,
  ): Promise<Failure | undefined> | undefined {
    if (isIsolated(user)) {
      this.#ownLeases ??= new OwnLeases(this.#client);
      return this.#ownLeases.check(user, request, timeoutMs);
    }
    if (!isLeaseChange(request)) return undefined;
    return refusalOfLeaseChange(this.#client, user, request, timeoutMs);
  }

  async get(request: GetRequest, timeoutMs: number): Promise<GetResult> {
    const { revision } = this.#access;
    if (this.#cachedRefusal(needsOfGet, request) !== undefined) {
      const refusal = await this.#authorize(needsOfGet, request);
      if (refusal !== undefined) return refusal;
    }
    const rateLimited = this.#limits.chargeRead(request.namespace, request);
    if (rateLimited !== undefined) return rateLimited;
    this.#keyMonitor.read(request.namespace, request.key);
    const result = await this.#client.get(request, timeoutMs);
    if (this.#access.revision === revision) return result;
    return (await this.#authorize(needsOfGet, request)) ?? result;
  }

  async query<Subject extends Query>(
    query: Subject,
    options: QueryOptions,
    timeoutMs: number,
  ): Promise<QueryAnswer<Subject>> {
    const get = options.replacesGet === true ? replacedGetOf(query) : undefined;
    const needsOf: NeedsOf<Query> = get === undefined ? needsOfQuery : () => needsOfGet(get);
    const refusal = await this.#authorize(needsOf, query);
    if (refusal !== undefined) return refusal;
    const rateLimited =
      'namespace' in query ? this.#limits.chargeRead(query.namespace, options) : undefined;
    if (rateLimited !== undefined) return rateLimited;
    if (get !== undefined) this.#keyMonitor.read(get.namespace, get.key);
    const answer = await this.#client.query(query, options, timeoutMs);
    // Authorize again, because the rules may have changed while the query ran.
    const lateRefusal = await this.#authorize(needsOf, query);
    if (lateRefusal !== undefined) return lateRefusal;
    if (isFailure(answer)) return answer;
    // An index query needs a further check. Its permissions depend on the prefix that the index
    // covers, which is known only from the answer.
    if (query.kind === 'index') {
      const needs = () => needsOfIndex(query, answer.result as IndexResult);
      return this.#cachedRefusal(needs, undefined) ?? answer;
    }
    const standing = this.#standing;
    if (standing.kind === 'failure') return standing;
    if (standing.kind === 'unrestricted') return answer;
    const leaseRefusal = refusalOfLeaseQuery(standing.user, query);
    return leaseRefusal ?? { ...answer, result: filterResult(standing.user, query, answer.result) };
  }

  /**
   * Opens a watch, which ends as soon as the caller loses its permission. If the cached rules deny
   * the watch, they are refreshed first, because the permission may have just been granted.
   */
  watch(request: WatchRequest, sink: WatchSink): Watch {
    if (this.#cachedRefusal(needsOfWatch, request)?.code !== 'PERMISSION_DENIED')
      return this.#openWatch(request, sink);
    let watch: Watch | undefined;
    let isClosed = false;
    this.#access
      .refresh(RULES_REFRESH_TIMEOUT_MS)
      .then(() => {
        if (!isClosed) watch = this.#openWatch(request, sink);
      })
      .catch((error: unknown) => {
        crashIfInvariant(error);
        if (!isClosed)
          sink.end(
            failure('INTERNAL', `The watch could not be opened: ${String(error)}`),
            undefined,
          );
      });
    return {
      get delivered() {
        return watch?.delivered;
      },
      resume: () => watch?.resume(),
      close() {
        isClosed = true;
        watch?.close();
      },
    };
  }

  /**
   * Opens a watch, and authorizes it again whenever the rules change. The watch takes one of the
   * user's limited watch slots, and one of its share. Failures are reported through `sink.end`, so even a refused watch
   * is opened, and then ended at once.
   *
   * A watch ends in one of three ways, each of which runs `cleanUp`:
   *   - The caller closes it (`close`).
   *   - This class refuses it (`endWithRefusal`).
   *   - The cluster client ends it.
   */
  #openWatch(request: WatchRequest, sink: WatchSink): Watch {
    let hasEnded = false;
    const limitedUser = this.#limitedUser;
    const rateLimited = limitedUser && this.#limits.acquireWatch(limitedUser);
    const holding = rateLimited ?? this.hold('open watches');
    const unsubscribe = this.#access.onChange(() => {
      const reason = this.#cachedRefusal(needsOfWatch, request);
      if (reason !== undefined) endWithRefusal(reason);
    });
    const cleanUp = (): void => {
      const holdsSlot = !hasEnded && limitedUser !== undefined && rateLimited === undefined;
      if (holdsSlot) this.#limits.releaseWatch(limitedUser);
      if (!isFailure(holding)) holding.release();
      hasEnded = true;
      unsubscribe();
    };
    const close = (): void => {
      cleanUp();
      watch.close();
    };
    const endWithRefusal = (reason: Failure): void => {
      if (hasEnded) return;
      const { delivered } = watch;
      close();
      sink.end(reason, delivered);
    };
    const watch = this.#client.watch(request, {
      open: (revision: Revision) => sink.open(revision),
      deliver: (revision) => sink.deliver(revision),
      end: (reason, delivered) => {
        cleanUp();
        sink.end(reason, delivered);
      },
    });
    const refusal = isFailure(holding) ? holding : this.#cachedRefusal(needsOfWatch, request);
    // Deferred, so that the caller has the watch before being notified that it has ended.
    if (refusal !== undefined) queueMicrotask(() => endWithRefusal(refusal));
    return {
      get delivered() {
        return watch.delivered;
      },
      resume: () => watch.resume(),
      close,
    };
  }

  get admin(): KvAdmin {
    return this;
  }

  async status(timeoutMs: number): Promise<readonly NodeStatus[] | Failure> {
    return this.#runWithLeaderlessAuthorization(needsOfStatus, undefined, () =>
      this.#client.admin.status(timeoutMs),
    );
  }

  async encryption(
    request: EncryptionRequest,
    timeoutMs: number,
  ): Promise<readonly NodeStatus[] | Failure> {
    const send = () => this.#client.admin.encryption(request, timeoutMs);
    if (request === 'status')
      return this.#runWithLeaderlessAuthorization(needsOfEncryption, request, send);
    return (await this.#authorizeByLatestRules(needsOfEncryption, request, timeoutMs)) ?? send();
  }

  async releaseBackupHold(timeoutMs: number): Promise<readonly NodeStatus[] | Failure> {
    const refusal = await this.#authorizeByLatestRules(needsOfBackupRelease, undefined, timeoutMs);
    return refusal ?? this.#client.admin.releaseBackupHold(timeoutMs);
  }

  /**
   * Unlike other changes, `init` does not confirm the rules with a leader. Before the cluster is
   * founded there are no rules to read, and afterwards `init` changes nothing.
   */
  async init(timeoutMs: number): Promise<InitResult> {
    return this.#runWithLeaderlessAuthorization(needsOfInit, undefined, () =>
      this.#client.admin.init(timeoutMs),
    );
  }

  async members(request: MemberRequest, timeoutMs: number): Promise<MemberList | Failure> {
    const send = (): Promise<MemberList | Failure> =>
      this.#client.admin.members(request, timeoutMs);
    if (request.kind === 'list')
      return this.#runWithLeaderlessAuthorization(needsOfMembers, request, send);
    return (await this.#authorizeByLatestRules(needsOfMembers, request, timeoutMs)) ?? send();
  }

  async backups(request: BackupRequest, timeoutMs: number): Promise<BackupReport | Failure> {
    const send = (): Promise<BackupReport | Failure> =>
      this.#client.admin.backups(request, timeoutMs);
    let report: BackupReport | Failure;
    if (request.kind === 'list') {
      report = await this.#runWithLeaderlessAuthorization(needsOfBackups, request, send);
    } else {
      const refusal = await this.#authorizeByLatestRules(needsOfBackups, request, timeoutMs);
      if (refusal !== undefined) return refusal;
      report = await send();
    }
    return isFailure(report) ? report : this.#filterBackupReport(report);
  }

  /** Returns the keys that this gateway has sampled, filtered to those that the caller may list. */
  async sampledKeys(): Promise<SampledKeys | Failure> {
    const report = await this.#runWithLeaderlessAuthorization(needsOfStatus, undefined, () =>
      this.#keyMonitor.reportOfAllThreads(),
    );
    if (isFailure(report)) return report;
    return { ...report, keys: report.keys.filter((key) => this.#mayList(key)) };
  }

  /** The caller's principal, roles and permissions. */
  async whoAmI(): Promise<CallerInfo | Failure> {
    const refusal = await this.#runWithLeaderlessAuthorization(
      needsNothing,
      undefined,
      async () => undefined,
    );
    return refusal ?? this.#callerInfo;
  }

  get #callerInfo(): CallerInfo | Failure {
    const standing = this.#standing;
    if (standing.kind === 'failure') return standing;
    const user = standing.kind === 'restricted' ? standing.user : undefined;
    const { principal, claims } = this.#caller;
    return {
      principal,
      everything_allowed: standing.kind === 'unrestricted',
      roles: user?.roles ?? [],
      permissions: user?.permissionTexts ?? [],
      namespace_prefix: user?.namespace_prefix,
      namespaces: user?.namespaces ?? [],
      sub: claims && this.#access.rules.roles.usableSubClaimOf(claims),
      guest: user?.isGuest ?? false,
      warnings: user?.warnings ?? [],
    };
  }

  /** Checks the request against the cached rules only. Returns undefined if they allow it. */
  #cachedRefusal<Subject>(needsOf: NeedsOf<Subject>, subject: Subject): Failure | undefined {
    const standing = this.#standing;
    if (standing.kind === 'failure') return standing;
    if (standing.kind === 'unrestricted') return undefined;
    const { user } = standing;
    const missing = needsOf(subject, this.definitionKinds).find((need) => !allows(user, need));
    return missing && permissionDenied(user, missing);
  }

  /** Like `#cachedRefusal`, but first loads newer rules or verifies deferred credentials if needed. */
  async #authorize<Subject>(
    needsOf: NeedsOf<Subject>,
    subject: Subject,
  ): Promise<Failure | undefined> {
    const refusal = this.#cachedRefusal(needsOf, subject);
    if (refusal?.code === 'PERMISSION_DENIED') {
      // The permission may have just been granted through another gateway. A denied request never
      // reaches the store, so it would not discover the newer rules. Reload them before refusing.
      await this.#access.refresh(RULES_REFRESH_TIMEOUT_MS);
      return this.#cachedRefusal(needsOf, subject);
    }
    // `verify` is set if the caller's credentials were not checked, because the store seemed to
    // have no users. A refusal as UNAUTHENTICATED shows that it has users, so check them now.
    const { verify } = this.#caller;
    if (refusal?.code !== 'UNAUTHENTICATED' || verify === undefined) return refusal;
    const verifiedCaller = await verify();
    if (isFailure(verifiedCaller)) return verifiedCaller;
    this.#caller = verifiedCaller;
    return this.#cachedRefusal(needsOf, subject);
  }

  /** Like `#authorize`, but also checks for newer rules before it allows. */
  async #authorizeByLatestRules<Subject>(
    needsOf: NeedsOf<Subject>,
    subject: Subject,
    timeoutMs: number,
  ): Promise<Failure | undefined> {
    const refusal = await this.#authorize(needsOf, subject);
    if (refusal !== undefined || this.#caller.isOwner === true) return refusal;
    return (await this.#access.refresh(timeoutMs)) ?? this.#authorize(needsOf, subject);
  }

  /**
   * Authorizes and runs a request, usually for a report about the cluster. While the request runs,
   * the rules are refreshed from a single storage (`Access.refreshFromReplica`), and the caller is
   * then authorized again. That refresh needs no leader, so this works even if the cluster has no
   * majority.
   */
  async #runWithLeaderlessAuthorization<Subject, Report>(
    needsOf: NeedsOf<Subject>,
    subject: Subject,
    send: () => Promise<Report>,
  ): Promise<Report | Failure> {
    const refusal = await this.#authorize(needsOf, subject);
    if (refusal !== undefined) return refusal;
    if (this.#caller.isOwner === true) return send();
    const [, report] = await Promise.all([this.#access.refreshFromReplica(), send()]);
    return (await this.#authorize(needsOf, subject)) ?? report;
  }

  /** Updates the principal, which changes if the credentials are verified late. */
  #withCurrentPrincipal(request: WriteRequest): WriteRequest {
    const { principal } = this.#caller;
    return request.principal === principal ? request : { ...request, principal };
  }

  get #standing(): Standing {
    const { isOwner, revoked, isKnown, mapped } = this.#caller;
    if (revoked !== undefined) return revoked;
    const { rules } = this.#access;
    // A `mapped` caller is not a user of the store. It gets roles from its groups, or as a guest.
    const isMapped = mapped !== undefined;
    if (!isMapped && (isOwner === true || !rules.hasUsers)) return UNRESTRICTED;
    const user = isMapped || isKnown === true ? rules.resolve(this.#caller) : undefined;
    return user === undefined ? unknownCallerFailure(this.#caller) : { kind: 'restricted', user };
  }

  /**
   * The user whose limits and shares apply, if there is one. Its absence permits nothing: what a
   * caller may do or see is decided by `#standing`.
   */
  get #limitedUser(): KnownUser | undefined {
    const standing = this.#standing;
    return standing.kind === 'restricted' ? standing.user : undefined;
  }

  #mayList({ namespace, key }: { readonly namespace: string; readonly key: string }): boolean {
    const standing = this.#standing;
    if (standing.kind === 'restricted')
      return mayList(standing.user, namespace, onlyKey(Buffer.from(key)));
    return standing.kind === 'unrestricted';
  }

  /**
   * Leaves out the name of a key that the caller may not list. A caller whose login has ended gets
   * the rest, because its request was carried out.
   */
  #filterBackupReport(report: BackupReport): BackupReport {
    const { restore } = report;
    if (restore?.changedKey === undefined || this.#mayList(restore.changedKey)) return report;
    return { ...report, restore: { ...restore, changedKey: undefined } };
  }
}

function mayList(user: KnownUser, namespace: string, keys: KeyRange): boolean {
  return allows(user, { service: 'kvstore', verb: 'list', namespace, keys });
}

/** Filters out the namespaces and keys that the user may not list. */
function filterResult<Subject extends Query>(
  user: KnownUser,
  query: Subject,
  result: ResultOf<Subject>,
): ResultOf<Subject> {
  if (query.kind === 'namespaces') {
    const { namespaces, ...more } = result as NamespacesResult;
    const visible = namespaces.filter(({ name }) => mayList(user, name, ALL_KEYS));
    return { ...more, namespaces: visible } as unknown as ResultOf<Subject>;
  }
  if (query.kind !== 'lease') return result;
  const { lease } = result as LeaseResult;
  const keys = lease?.keys.filter((key) => mayList(user, query.namespace, onlyKey(key))) ?? [];
  const isHidden = lease === undefined || (isIsolated(user) && lease.owner !== user.username);
  const shown = isHidden ? undefined : { ...lease, keys, count: keys.length };
  return { lease: shown } as unknown as ResultOf<Subject>;
}

const needsNothing = (): readonly Need[] => [];

function hadOutdatedRules(result: WriteResult): boolean {
  if (isFailure(result) || result.outcome.kind !== 'rejected') return false;
  return result.outcome.code === RejectCode.accessChanged;
}

/** Removes the namespace totals from a quota rejection, because they include other users' keys. */
function withoutQuotaUsage(result: WriteResult): WriteResult {
  if (isFailure(result) || result.outcome.kind !== 'rejected') return result;
  if (result.outcome.code !== RejectCode.quotaExceeded) return result;
  const detail = 'the write would exceed the quota of the namespace';
  return { ...result, outcome: { ...result.outcome, detail } };
}

export function unknownCallerFailure({ principal, isKnown }: Caller): Failure {
  const detail =
    isKnown === true
      ? `There is no user ${principal} any more.`
      : "The store has users: send a user's credentials.";
  return failure('UNAUTHENTICATED', detail);
}
