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
 * `Authorizer` decides. `GuardedWatches` and `GuardedAdmin` guard watches and administration,
 * `GuardedHistory` earlier values, and `GuardedTimes` the times of revisions.
 *
 * A caller's `Standing` can change at each `await`, also after it was authorized. An isolated user
 * is a guest, or one confined by permissions that refer to the claims in its token.
 *
 * Invariant: every write and every read is allowed by the rules in force when it takes effect.
 */
import type {
  GetRequest,
  GetResult,
  KvAdmin,
  KvCluster,
  QueryAnswer,
  QueryOptions,
  RequestStep,
  Watch,
  WatchRequest,
  WatchSink,
  WriteResult,
} from '@kvstore/cluster-client';
import { type Failure, failure, isFailure } from '@kvstore/contract';
import {
  type DefinitionKinds,
  type IndexResult,
  type LeaseResult,
  type NamespacesResult,
  type Query,
  type ReadPoint,
  RejectCode,
  type ResultOf,
  type WriteRequest,
} from '@kvstore/state-machine';
import type { Revision, Share } from '@kvstore/std';
import type { Caller } from '../../auth/authenticator.ts';
import { readCurrentPoint } from '../../kv/current-point.ts';
import {
  decideFromSnapshot,
  isReadOnlyTransaction,
  type Transaction,
} from '../../kv/read-only-transaction.ts';
import { needsRangeScan, withRangeScan } from '../../kv/scan-ranges.ts';
import type { Access } from '../access.ts';
import { Authorizer, mayList, type NeedsOf } from './authorizer.ts';
import { GuardedAdmin } from './guarded-admin.ts';
import { GuardedWatches } from './guarded-watches.ts';
import { GuardedHistory } from '../history/guarded-history.ts';
import { GuardedTimes } from '../history/guarded-times.ts';
import type { HistoryHorizon } from '../history/history-horizon.ts';
import { refusalOfExistingKey, refusalOfFullQuota, withAbsenceChecks } from '../rights/creation.ts';
import { refusalOfGuestIdempotencyKey, withGuestIdempotencyKey } from '../rights/guests.ts';
import type { KeyMonitor, SampledKeys } from './key-monitor.ts';
import { ALL_KEYS, type KeyRange, onlyKey } from '../rights/key-range.ts';
import type { KnownUser } from '../rights/known-user.ts';
import { isLeaseChange, refusalOfLeaseChange } from '../rights/lease-access.ts';
import {
  type Need,
  needsOfGet,
  needsOfIndex,
  needsOfQuery,
  needsOfClusterWrite,
  needsOfStatus,
  needsOfWrite,
  replacedGetOf,
  putNeed,
} from '../rights/need.ts';
import type { Limits } from '../rate-limits/limits.ts';
import { OwnLeases, refusalOfLeaseQuery } from '../rights/own-leases.ts';
import { allows, isIsolated } from '../rights/rules.ts';
import {
  type Holding,
  type Resource,
  type ShareHolder,
  shareOf,
  type Shares,
  UNCOUNTED,
} from '../shares/shares.ts';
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

const RETRY_AFTER_MS = 1_000;
/**
 * Maximum attempts of a write while the rules keep changing. Rules are changed manually, so retries
 * are rare.
 */
const ATTEMPTS_MAX = 10;

export class GuardedClient implements KvCluster, ShareHolder {
  readonly admin: KvAdmin;
  readonly times: GuardedTimes;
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
  readonly #authorizer: Authorizer;
  readonly #history: GuardedHistory;
  readonly #watches: GuardedWatches;
  #ownLeases: OwnLeases | undefined;

  constructor(
    client: KvCluster,
    access: Access,
    limits: Limits,
    shares: Shares,
    gate: WriteGate,
    keyMonitor: KeyMonitor,
    horizon: HistoryHorizon,
    caller: Caller,
  ) {
    this.#client = client;
    this.#access = access;
    this.#limits = limits;
    this.#shares = shares;
    this.#writeGate = gate;
    this.#keyMonitor = keyMonitor;
    this.#authorizer = new Authorizer(client, access, caller);
    this.#history = new GuardedHistory(client, this.#authorizer, horizon);
    this.#watches = new GuardedWatches(
      client,
      access,
      limits,
      this.#authorizer,
      this.#history,
      this,
    );
    this.admin = new GuardedAdmin(client, this.#authorizer);
    this.times = new GuardedTimes(client, this.#authorizer);
  }

  /** The caller's name. The name changes if the credentials are checked late. */
  get principal(): string {
    return this.#authorizer.caller.principal;
  }

  get caller(): Caller {
    return this.#authorizer.caller;
  }

  /** The values of those claims in the caller's token that its roles refer to. */
  get claimValues(): KnownUser['claimValues'] {
    return this.#authorizer.limitedUser?.claimValues;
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
    const user = this.#authorizer.limitedUser;
    return user && this.#limits.chargeRequest(user);
  }

  /** Charges the opening of a watch, or a further page of its snapshot. */
  chargeWatch(namespace: string): Failure | undefined {
    return this.#limits.chargeWatch(this.#authorizer.limitedUser, namespace);
  }

  get share(): Share | undefined {
    const user = this.#authorizer.limitedUser;
    return user && shareOf(user);
  }

  hold(resource: Resource, amount?: number, key?: object): Holding | Failure {
    const user = this.#authorizer.limitedUser;
    return user === undefined ? UNCOUNTED : this.#shares.hold(user, resource, amount, key);
  }

  /**
   * Checks the idempotency key of a guest's request. Called before the keys for the individual
   * writes are derived from it.
   */
  refusalOfIdempotencyKey(key = ''): Failure | undefined {
    return this.#authorizer.limitedUser?.isGuest === true
      ? refusalOfGuestIdempotencyKey(key)
      : undefined;
  }

  /** Checks `cluster:read` by the cached rules, for status pages that bypass this client. */
  get refusalOfStatus(): Failure | undefined {
    return this.#authorizer.cachedRefusal(needsOfStatus, undefined);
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
    return this.#authorizer.authorize(needsOfQuery, query);
  }

  /** Checks that the caller's history of a query's keys reaches back to `revision`. */
  refusalOfHistory(query: Query, revision: Revision): Promise<Failure | undefined> {
    return this.#history.refusalAt(revision, () => needsOfQuery(query, this.definitionKinds));
  }

  /** Whether the caller may see who changed a query's keys, and why, by the cached rules. */
  maySeeAuthors(query: Query): boolean {
    if (this.#authorizer.standing.kind === 'failure') return false;
    return !this.#history.isLimited(() => needsOfQuery(query, this.definitionKinds));
  }

  /** Checks the permission `cluster:write`. */
  refusalOfClusterWrite(timeoutMs: number): Promise<Failure | undefined> {
    return this.#authorizer.authorizeByLatestRules(needsOfClusterWrite, undefined, timeoutMs);
  }

  /** Checks permissions for an operation that sends no command or query. */
  refusalOfNeeds(needs: readonly Need[], timeoutMs: number): Promise<Failure | undefined> {
    return this.#authorizer.authorizeByLatestRules(() => needs, undefined, timeoutMs);
  }

  /** Whether the caller has `kvstore:create` for all of these keys, but not `kvstore:write`. */
  async mayOnlyCreate(namespace: string, keys: KeyRange): Promise<boolean> {
    const needsOf = (orCreate: boolean) => [putNeed(namespace, keys, orCreate)];
    const refusal = await this.#authorizer.authorize(needsOf, true);
    return refusal === undefined && this.#authorizer.cachedRefusal(needsOf, false) !== undefined;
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
      // Check synchronously first, so that an allowed write need not await `authorize`.
      if (this.#authorizer.cachedRefusal(needsOfWrite, request) !== undefined) {
        const refusal = await this.#authorizer.authorize(needsOfWrite, request);
        if (refusal !== undefined) return refusal;
      }
      const standing = this.#authorizer.standing;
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
      const pendingRangeCheck = user && this.#history.checkRanges(request);
      if (pendingRangeCheck !== undefined) {
        const rangeRefusal = await pendingRangeCheck;
        if (rangeRefusal !== undefined) return rangeRefusal;
      }
      const refusal =
        this.refusalOfIdempotencyKey(request.idempotencyKey) ??
        this.#limits.chargeWrite(user, request);
      if (refusal !== undefined) return refusal;
      if (attempt === 0) this.#keyMonitor.recordWrite(request);
      let checked: WriteRequest & RequestStep = creation ?? request;
      if (needsRangeScan(this.#client, checked)) {
        const scanned = await withRangeScan(this.#client, checked, leftMs);
        if (isFailure(scanned)) return scanned;
        checked = scanned;
        leftMs = Math.max(1, Math.floor(deadlineMs - performance.now()));
      }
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
      if (user && request.kind === 'transaction' && request.idempotencyKey !== undefined)
        result = await this.#history.checkedReplay(request, result);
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
   * the namespace.
   */
  #skipsLog(user: KnownUser, { namespace }: Transaction): boolean {
    return !allows(user, { service: 'kvstore', verb: 'write', namespace, keys: 'some' });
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
    return (await this.#authorizer.authorize(needsOfWrite, request)) ?? result;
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
    if (this.#authorizer.cachedRefusal(needsOfGet, request) !== undefined) {
      const refusal = await this.#authorizer.authorize(needsOfGet, request);
      if (refusal !== undefined) return refusal;
    }
    const rateLimited = this.#limits.chargeRead(request.namespace, request);
    if (rateLimited !== undefined) return rateLimited;
    this.#keyMonitor.read(request.namespace, request.key);
    const result = await this.#client.get(request, timeoutMs);
    if (this.#access.revision !== revision) {
      const lateRefusal = await this.#authorizer.authorize(needsOfGet, request);
      if (lateRefusal !== undefined) return lateRefusal;
    }
    if (request.atRevision === undefined || request.isWithinWatch === true) return result;
    return this.#history.checkedGet(request, request.atRevision, result, timeoutMs);
  }

  async query<Subject extends Query>(
    query: Subject,
    options: QueryOptions,
    timeoutMs: number,
  ): Promise<QueryAnswer<Subject>> {
    const get = options.replacesGet === true ? replacedGetOf(query) : undefined;
    const needsOf: NeedsOf<Query> = get === undefined ? needsOfQuery : () => needsOfGet(get);
    const refusal = await this.#authorizer.authorize(needsOf, query);
    if (refusal !== undefined) return refusal;
    const rateLimited =
      'namespace' in query ? this.#limits.chargeRead(query.namespace, options) : undefined;
    if (rateLimited !== undefined) return rateLimited;
    if (get !== undefined) this.#keyMonitor.read(get.namespace, get.key);
    const answer = await this.#client.query(query, options, timeoutMs);
    // Authorize again, because the rules may have changed while the query ran.
    const lateRefusal = await this.#authorizer.authorize(needsOf, query);
    if (lateRefusal !== undefined) return lateRefusal;
    if (isFailure(answer)) return answer;
    // An index query needs a further check. Its permissions depend on the prefix that the index
    // covers, which is known only from the answer.
    const needs = () =>
      query.kind === 'index'
        ? needsOfIndex(query, answer.result as IndexResult)
        : needsOf(query, this.definitionKinds);
    const indexRefusal =
      query.kind === 'index' ? this.#authorizer.cachedRefusal(needs, undefined) : undefined;
    if (indexRefusal !== undefined) return indexRefusal;
    const standing = this.#authorizer.standing;
    if (standing.kind === 'failure') return standing;
    if (standing.kind === 'unrestricted') return answer;
    const leaseRefusal = refusalOfLeaseQuery(standing.user, query);
    if (leaseRefusal !== undefined) return leaseRefusal;
    const filtered = { ...answer, result: filterResult(standing.user, query, answer.result) };
    if (options.isWithinWatch === true) return filtered;
    return this.#history.checkedAnswer(query, filtered, needs, timeoutMs);
  }

  watch(request: WatchRequest, sink: WatchSink): Watch {
    return this.#watches.watch(request, sink);
  }

  /** Returns the keys that this gateway has sampled, filtered to those that the caller may list. */
  async sampledKeys(): Promise<SampledKeys | Failure> {
    const report = await this.#authorizer.runWithLeaderlessAuthorization(
      needsOfStatus,
      undefined,
      () => this.#keyMonitor.reportOfAllThreads(),
    );
    if (isFailure(report)) return report;
    return { ...report, keys: report.keys.filter((key) => this.#authorizer.mayList(key)) };
  }

  /** The caller's principal, roles and permissions. */
  async whoAmI(): Promise<CallerInfo | Failure> {
    const refusal = await this.#authorizer.runWithLeaderlessAuthorization(
      needsNothing,
      undefined,
      async () => undefined,
    );
    return refusal ?? this.#callerInfo;
  }

  get #callerInfo(): CallerInfo | Failure {
    const standing = this.#authorizer.standing;
    if (standing.kind === 'failure') return standing;
    const user = standing.kind === 'restricted' ? standing.user : undefined;
    const { principal, claims } = this.#authorizer.caller;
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

  /** Updates the principal, which changes if the credentials are verified late. */
  #withCurrentPrincipal(request: WriteRequest): WriteRequest {
    const { principal } = this.#authorizer.caller;
    return request.principal === principal ? request : { ...request, principal };
  }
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
