/**
 * The cluster as one caller may use it. Every protocol and operation reaches the store through this.
 *
 * Rules may change between a decision and its effect. A command names the rules that allowed it, and
 * is refused by the store if they are not the present ones: then it is judged anew. A read is judged
 * again if other rules came meanwhile, because its answer may have been read under them.
 *
 * Invariant: nothing is written or told that the rules forbid which were in force when it was.
 */
import {
  type GetRequest,
  type GetResult,
  type InitResult,
  type KvClient,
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
  type IndexResult,
  type LeaseResult,
  type NamespacesResult,
  type Query,
  RejectCode,
  type ResultOf,
  type WriteRequest,
} from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import type { Caller } from '../auth/authenticator.ts';
import type { Access } from './access.ts';
import type { KeyMonitor, SampledKeys } from './key-monitor.ts';
import { ALL_KEYS, onlyKey } from './key-range.ts';
import { isLeaseChange, refusalOfLeaseChange } from './lease-access.ts';
import {
  type Need,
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
} from './need.ts';
import type { Limits } from './limits.ts';
import { permissionDenied } from './refused.ts';
import { allows, type KnownUser } from './rules.ts';
import type { WriteGate } from './write-gate.ts';

/** As `WhoAmI` tells it. */
export interface Standing {
  readonly principal: string;
  readonly roles: readonly string[];
  readonly permissions: readonly string[];
  readonly everything_allowed: boolean;
  readonly namespace_prefix: string | undefined;
  /** None: all. */
  readonly namespaces: readonly string[];
}

type NeedsOf<Asked> = (asked: Asked) => readonly Need[];

/** After this time without a leader, the known rules decide. */
const CONFIRM_MS = 1_000;
const RETRY_AFTER_MS = 1_000;
/** Rules are changed by hand. */
const CHANGES_MAX = 10;

export class GuardedClient implements KvClient {
  readonly #client: KvClient;
  readonly #access: Access;
  readonly #limits: Limits;
  readonly #gate: WriteGate;
  readonly #keyMonitor: KeyMonitor;
  #caller: Caller;

  constructor(
    client: KvClient,
    access: Access,
    limits: Limits,
    gate: WriteGate,
    keyMonitor: KeyMonitor,
    caller: Caller,
  ) {
    this.#client = client;
    this.#access = access;
    this.#limits = limits;
    this.#gate = gate;
    this.#keyMonitor = keyMonitor;
    this.#caller = caller;
  }

  /** It changes when credentials are checked that were not looked at before. */
  get principal(): string {
    return this.#caller.principal;
  }

  get caller(): Caller {
    return this.#caller;
  }

  get notReady(): string | undefined {
    return this.#client.notReady;
  }

  get featureLevel(): number {
    return this.#client.featureLevel;
  }

  get upgradePending(): readonly string[] {
    return this.#client.upgradePending;
  }

  /** Counts a request, whatever it needs of the cluster. */
  refusalOfRequest(): Failure | undefined {
    const user = this.#known;
    return user && this.#limits.request(user);
  }

  /** For what tells of the cluster without asking it here. By the rules that are known. */
  get refusalOfStatus(): Failure | undefined {
    return this.#refusal(needsOfStatus, undefined);
  }

  /** For what the feed has read without this client. By the rules that are known. */
  refusalOfQuery(query: Query): Promise<Failure | undefined> {
    return this.#judge(needsOfQuery, query);
  }

  /** Checks the permission `cluster:write`. */
  refusalOfClusterWrite(timeoutMs: number): Promise<Failure | undefined> {
    return this.#judgeNow(needsOfClusterWrite, undefined, timeoutMs);
  }

  /** For what is answered only to those who have these permissions, but needs no command or query. */
  refusalOfNeeds(needs: readonly Need[], timeoutMs: number): Promise<Failure | undefined> {
    return this.#judgeNow(() => needs, undefined, timeoutMs);
  }

  async write(request: WriteRequest & RequestStep, timeoutMs: number): Promise<WriteResult> {
    const endMs = performance.now() + timeoutMs;
    for (let changes = 0, leftMs = timeoutMs; changes < CHANGES_MAX && leftMs > 0; changes++) {
      // Why first: the rules may change while the request is judged.
      const { revision } = this.#access;
      if (this.#refusal(needsOfWrite, request) !== undefined) {
        const refusal = await this.#judge(needsOfWrite, request);
        if (refusal !== undefined) return refusal;
      }
      if (isLeaseChange(request)) {
        const user = this.#known;
        const refusal = user && (await refusalOfLeaseChange(this.#client, user, request, leftMs));
        if (refusal !== undefined) return refusal;
      }
      const excess = this.#limits.write(this.#known, request);
      if (excess !== undefined) return excess;
      if (changes === 0) this.#keyMonitor.write(request);
      const signed = this.#signed(request);
      let result = await this.#gate.write(signed, leftMs, revision);
      const retried = this.#gate.retry?.(signed, result, endMs, revision);
      if (retried !== undefined) result = await retried;
      if (result.kind === 'decided' && result.outcome.kind === 'access-set') {
        // So that the answer comes when the rules are in force here, too.
        await this.#access.reach(result.outcome.access);
      }
      if (!isUnderFormerRules(result)) return result;
      leftMs = Math.floor(endMs - performance.now());
    }
    const detail = 'The access rules changed all the time. Nothing was written.';
    return failure('UNAVAILABLE', detail, { retryAfterMs: RETRY_AFTER_MS });
  }

  async get(request: GetRequest, timeoutMs: number): Promise<GetResult> {
    const { revision } = this.#access;
    if (this.#refusal(needsOfGet, request) !== undefined) {
      const refusal = await this.#judge(needsOfGet, request);
      if (refusal !== undefined) return refusal;
    }
    const excess = this.#limits.read(request.namespace, request);
    if (excess !== undefined) return excess;
    this.#keyMonitor.read(request.namespace, request.key);
    const result = await this.#client.get(request, timeoutMs);
    if (this.#access.revision === revision) return result;
    return (await this.#judge(needsOfGet, request)) ?? result;
  }

  async query<Asked extends Query>(
    query: Asked,
    options: QueryOptions,
    timeoutMs: number,
  ): Promise<QueryAnswer<Asked>> {
    const refusal = await this.#judge(needsOfQuery, query);
    if (refusal !== undefined) return refusal;
    const excess = 'namespace' in query ? this.#limits.read(query.namespace, options) : undefined;
    if (excess !== undefined) return excess;
    const answer = await this.#client.query(query, options, timeoutMs);
    const late = await this.#judge(needsOfQuery, query);
    if (late !== undefined || isFailure(answer)) return late ?? answer;
    if (query.kind === 'index') {
      const needs = () => needsOfIndex(query, answer.result as IndexResult);
      return this.#refusal(needs, undefined) ?? answer;
    }
    return { ...answer, result: this.#visible(query, answer.result) };
  }

  /** It ends as soon as it is not allowed any more. */
  watch(request: WatchRequest, sink: WatchSink): Watch {
    if (this.#refusal(needsOfWatch, request)?.code !== 'PERMISSION_DENIED')
      return this.#watch(request, sink);
    let watch: Watch | undefined;
    let isClosed = false;
    void this.#access.confirm(CONFIRM_MS).then(() => {
      if (!isClosed) watch = this.#watch(request, sink);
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

  #watch(request: WatchRequest, sink: WatchSink): Watch {
    let isOver = false;
    const counted = this.#known;
    const excess = counted && this.#limits.watch(counted);
    const release = this.#access.onChange(() => {
      const why = this.#refusal(needsOfWatch, request);
      if (why !== undefined) end(why);
    });
    const over = (): void => {
      if (!isOver && counted !== undefined && excess === undefined) this.#limits.release(counted);
      isOver = true;
      release();
    };
    const close = (): void => {
      over();
      watch.close();
    };
    const end = (why: Failure): void => {
      if (isOver) return;
      const { delivered } = watch;
      close();
      sink.end(why, delivered);
    };
    const watch = this.#client.watch(request, {
      open: (revision: Revision) => sink.open(revision),
      deliver: (revision) => sink.deliver(revision),
      end: (why, delivered) => {
        over();
        sink.end(why, delivered);
      },
    });
    const refusal = excess ?? this.#refusal(needsOfWatch, request);
    // Why later: the caller has no watch yet that `end` could be about.
    if (refusal !== undefined) queueMicrotask(() => end(refusal));
    return {
      get delivered() {
        return watch.delivered;
      },
      resume: () => watch.resume(),
      close,
    };
  }

  async status(timeoutMs: number): Promise<readonly NodeStatus[] | Failure> {
    return this.#report(needsOfStatus, undefined, () => this.#client.status(timeoutMs));
  }

  async encryption(
    request: EncryptionRequest,
    timeoutMs: number,
  ): Promise<readonly NodeStatus[] | Failure> {
    const ask = () => this.#client.encryption(request, timeoutMs);
    if (request === 'status') return this.#report(needsOfEncryption, request, ask);
    return (await this.#judgeNow(needsOfEncryption, request, timeoutMs)) ?? ask();
  }

  /** Why by the known rules: without a cluster there are no others to ask for, and with one it changes nothing. */
  async init(timeoutMs: number): Promise<InitResult> {
    return this.#report(needsOfInit, undefined, () => this.#client.init(timeoutMs));
  }

  async members(request: MemberRequest, timeoutMs: number): Promise<MemberList | Failure> {
    const ask = (): Promise<MemberList | Failure> => this.#client.members(request, timeoutMs);
    if (request.kind === 'list') return this.#report(needsOfMembers, request, ask);
    return (await this.#judgeNow(needsOfMembers, request, timeoutMs)) ?? ask();
  }

  async backups(request: BackupRequest, timeoutMs: number): Promise<BackupReport | Failure> {
    const ask = (): Promise<BackupReport | Failure> => this.#client.backups(request, timeoutMs);
    const report =
      request.kind === 'list'
        ? await this.#report(needsOfBackups, request, ask)
        : ((await this.#judgeNow(needsOfBackups, request, timeoutMs)) ?? (await ask()));
    return isFailure(report) ? report : this.#visibleReport(report);
  }

  /** Of the keys that this gateway has sampled, those that the caller may list. */
  async sampledKeys(): Promise<SampledKeys | Failure> {
    const report = await this.#report(needsOfStatus, undefined, async () =>
      this.#keyMonitor.report(),
    );
    const user = this.#known;
    if (isFailure(report) || user === undefined) return report;
    const keys = report.keys.filter(({ namespace, key }) =>
      allows(user, {
        service: 'kvstore',
        verb: 'list',
        namespace,
        keys: onlyKey(Buffer.from(key)),
      }),
    );
    return { ...report, keys };
  }

  /** What this caller is to the store. */
  async standing(): Promise<Standing | Failure> {
    const refusal = await this.#report(needsNothing, undefined, async () => undefined);
    return refusal ?? this.#standing;
  }

  get #standing(): Standing {
    const user = this.#known;
    const { principal } = this.#caller;
    const { roles, allowed: permissions } = user ?? { roles: [], allowed: [] };
    const within = { namespace_prefix: user?.namespace_prefix, namespaces: user?.namespaces ?? [] };
    return { principal, everything_allowed: user === undefined, roles, permissions, ...within };
  }

  #refusal<Asked>(needsOf: NeedsOf<Asked>, asked: Asked): Failure | undefined {
    const user = this.#user;
    if (user === undefined || isFailure(user)) return user;
    const missing = needsOf(asked).find((need) => !allows(user, need));
    return missing && permissionDenied(user, missing);
  }

  /** Also looks at credentials that nothing has asked for yet, and for newer rules before it denies. */
  async #judge<Asked>(needsOf: NeedsOf<Asked>, asked: Asked): Promise<Failure | undefined> {
    const refusal = this.#refusal(needsOf, asked);
    if (refusal?.code === 'PERMISSION_DENIED') {
      // Why: only answers of the store show a grant at another gateway, and a denied request gets none.
      await this.#access.confirm(CONFIRM_MS);
      return this.#refusal(needsOf, asked);
    }
    const { verify } = this.#caller;
    if (refusal?.code !== 'UNAUTHENTICATED' || verify === undefined) return refusal;
    const proven = await verify();
    if (isFailure(proven)) return proven;
    this.#caller = proven;
    return this.#refusal(needsOf, asked);
  }

  /** For what is not asked of storages, whose answers would tell of other rules. */
  async #judgeNow<Asked>(
    needsOf: NeedsOf<Asked>,
    asked: Asked,
    timeoutMs: number,
  ): Promise<Failure | undefined> {
    const refusal = await this.#judge(needsOf, asked);
    if (refusal !== undefined || this.#caller.isOwner === true) return refusal;
    return (await this.#access.confirm(timeoutMs)) ?? this.#judge(needsOf, asked);
  }

  /** Of the cluster, not of what is stored. The rules are those of a storage (`Access.glance`). */
  async #report<Asked, Report>(
    needsOf: NeedsOf<Asked>,
    asked: Asked,
    ask: () => Promise<Report>,
  ): Promise<Report | Failure> {
    const refusal = await this.#judge(needsOf, asked);
    if (refusal !== undefined) return refusal;
    if (this.#caller.isOwner === true) return ask();
    const [, report] = await Promise.all([this.#access.glance(), ask()]);
    return (await this.#judge(needsOf, asked)) ?? report;
  }

  /** The principal is known only after the credentials were looked at. */
  #signed(request: WriteRequest): WriteRequest {
    const { principal } = this.#caller;
    return request.principal === principal ? request : { ...request, principal };
  }

  /** Undefined: it may do everything. */
  get #user(): KnownUser | Failure | undefined {
    const { isOwner, revoked, principal, isKnown, mapped } = this.#caller;
    if (revoked !== undefined) return revoked;
    const { rules } = this.#access;
    if (mapped !== undefined) return rules.mappedUserOf(mapped) ?? unknownCaller(this.#caller);
    if (isOwner === true || !rules.hasUsers) return undefined;
    return (isKnown === true ? rules.userOf(principal) : undefined) ?? unknownCaller(this.#caller);
  }

  /** Of a request that was not refused. Undefined: it may do everything. */
  get #known(): KnownUser | undefined {
    const user = this.#user;
    return user === undefined || isFailure(user) ? undefined : user;
  }

  /** Leaves out the name of a key that the caller may not list. */
  #visibleReport(report: BackupReport): BackupReport {
    const [user, { restore }] = [this.#known, report];
    if (user === undefined || restore?.changedKey === undefined) return report;
    const { namespace, key } = restore.changedKey;
    const keys = onlyKey(Buffer.from(key));
    if (allows(user, { service: 'kvstore', verb: 'list', namespace, keys })) return report;
    return { ...report, restore: { ...restore, changedKey: undefined } };
  }

  /** Leaves out what the caller may not know of. */
  #visible<Asked extends Query>(query: Asked, result: ResultOf<Asked>): ResultOf<Asked> {
    const user = this.#known;
    if (user === undefined) return result;
    const mayList = (namespace: string, key?: Uint8Array): boolean =>
      allows(user, {
        service: 'kvstore',
        verb: 'list',
        namespace,
        keys: key === undefined ? ALL_KEYS : onlyKey(key),
      });
    if (query.kind === 'namespaces') {
      const { namespaces, ...more } = result as NamespacesResult;
      const visible = namespaces.filter(({ name }) => mayList(name));
      return { ...more, namespaces: visible } as unknown as ResultOf<Asked>;
    }
    if (query.kind !== 'lease') return result;
    const { lease } = result as LeaseResult;
    const keys = lease?.keys.filter((key) => mayList(query.namespace, key)) ?? [];
    const shown = lease && { ...lease, keys, count: keys.length };
    return { lease: shown } as unknown as ResultOf<Asked>;
  }
}

const needsNothing = (): readonly Need[] => [];

function isUnderFormerRules(result: WriteResult): boolean {
  if (isFailure(result) || result.outcome.kind !== 'rejected') return false;
  return result.outcome.code === RejectCode.accessChanged;
}

export function unknownCaller({ principal, isKnown }: Caller): Failure {
  const detail =
    isKnown === true
      ? `There is no user ${principal} any more.`
      : 'The store has users: send the credentials of one.';
  return failure('UNAUTHENTICATED', detail);
}
