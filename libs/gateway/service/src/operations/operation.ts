/**
 * The types shared by the operations of the public API. An operation takes a request, asks the
 * cluster, and returns the reply. All protocols call the same operations, so operations do not
 * parse headers or build responses. The few headers that matter to them go through optional members
 * of `Call`. A protocol's `Codec` decodes before the operation and encodes after it.
 */
import type { OperationName, ReplyOf, RequestOf, ValueForm } from '@kvstore/api';
import type {
  DeleteRequest,
  FeedSource,
  GetRequest,
  KvCluster,
  NodeStatus,
  PutRequest,
} from '@kvstore/cluster-client';
import type { Failure } from '@kvstore/contract';
import type { DeletedOutcome, PutOutcome } from '@kvstore/state-machine';
import type { Instances, Revision } from '@kvstore/std';
import type { Logins } from '../access/logins.ts';
import type { RestoreAccess } from '../access/restore/restore-access.ts';
import type { Store, Stores } from '../access/stores.ts';
import type { AnswerBudget, Recipient } from '../answers/answer-budget.ts';
import type { AnswerMemory } from '../answers/answer-memory.ts';
import type { Credentials } from '../auth/authenticator.ts';
import type { DeleteOptions, Found } from '../kv/kv-api.ts';
import type { RequestFacts } from '../monitoring/request-log.ts';
import type { RequestMonitor } from '../monitoring/request-monitor.ts';
import type { GatewayIdentity } from '../status/cluster-status.ts';
import type { PutAttributes } from '../values/upload.ts';
import type { IncomingValue } from '../values/value-parts.ts';
import type { LockLines } from '../kv/lock-lines.ts';
import type { Waits } from '../waits.ts';
import type { ListPage } from './listings/list-page.ts';
import type { TransactionAnswer } from './transactions/transaction-answer.ts';

export interface Call extends RequestFacts, Recipient {
  readonly credentials: Credentials;
  /** The time of arrival, from `performance.now()`. */
  readonly arrivedMs: number;
  /** Time limit of the operation. It is read after `Codec.decode`, which may set it. */
  readonly timeoutMs: number;
  /** `KV-Retry-Age`: milliseconds since the first try of a write that may have been applied. */
  readonly retryAge?: string | undefined;
  /**
   * The memory reservation of a larger answer, if this call is part of one. The call shares the
   * reservation, and the owner of the larger answer closes it.
   */
  readonly memory?: AnswerMemory;
  /**
   * Closes `memory` once the answer has been written to the socket. If this method is absent,
   * `Codec.encode` waits for the write itself.
   */
  holdUntilSent?(memory: AnswerMemory): void;
  /**
   * Adds a header field to the answer, or a trailer in gRPC. The value needs no escaping. Each name
   * is set at most once.
   */
  setHeader?(name: `kv-${string}`, value: HeaderValue): void;
}

export type HeaderValue = number | 'eventual' | 'regional';

/** The value of a put is either a single buffer or a stream of parts. */
export type PutInput = PutRequest | (PutAttributes & { readonly value: IncomingValue });

export interface GetInput {
  readonly read: GetRequest;
  /** The request's `time`, if any. The handler gets its revision in `read` instead. */
  readonly time?: string | undefined;
  /**
   * Long polling: if the client already has the key's current mod revision, the read waits up to
   * `ms` for a change.
   */
  readonly wait?:
    { readonly ms: number; clientHasRevision(modRevision: Revision): boolean } | undefined;
}

export interface DeleteInput extends DeleteOptions {
  readonly command: DeleteRequest;
}

export interface WholeListing {
  readonly revision: Revision;
  /** Lines of JSON, one for each entry. Throws `FailureException` if the rest cannot be read. */
  readonly parts: (form: ValueForm) => AsyncIterable<Uint8Array>;
}

/** The state of the gateway that all callers share. */
export interface GatewayContext {
  readonly answers: AnswerBudget;
  /**
   * A client without access checks. A handler must first authorize the request through
   * `OperationContext.client`, which enforces the caller's permissions.
   */
  readonly client: KvCluster & FeedSource;
  /** Checks the permissions of a principal other than the caller. */
  readonly stores: Stores;
  /** Aborts when the gateway stops. */
  readonly stopping: AbortSignal;
  readonly waits: Waits;
  readonly lockLines: LockLines;
}

/**
 * Everything that a handler needs for one call. The field `kv`, inherited from `Store`, provides
 * the single-key operations, with full input validation.
 */
export interface OperationContext extends Store {
  readonly call: Call;
  /** Reserves memory for the data that the handler has read, until the answer is sent. */
  readonly memory: AnswerMemory;
  readonly identity: GatewayIdentity;
  /** Statistics on this gateway's requests within the last minute. */
  readonly recentRequests: Pick<RequestMonitor, 'lastMinute'>;
  /** The principal of the request. */
  readonly principal: string;
  /** The login methods that this gateway is configured for. See `Authenticator`. */
  readonly logins?: Logins | undefined;
  /** Determines who can log in after a restore. */
  readonly restoreAccess: RestoreAccess;
  readonly features: readonly StatusSource[];
  /** The per-gateway state objects of the features. */
  readonly featureState: Instances;
  readonly gateway: GatewayContext;
  /** Time limit for the whole operation. The value has been validated. */
  readonly timeoutMs: number;
}

/**
 * Returns the reply or a `Failure`. Missing fields of the reply are unset. A handler may also throw
 * `FailureException`. Any other exception is a bug: it is logged, and the client gets INTERNAL.
 */
export type Handler<Name extends HandlerName> = (
  request: InputOf<Name>,
  context: OperationContext,
) => Promise<OutputOf<Name> | Failure>;

/** The features' fields of the `Status` reply, and further facts for its list of problems. */
export interface FeatureStatus extends Pick<
  ReplyOf<'Status'>,
  'quotas' | 'mirror' | 'failover' | 'active'
> {
  readonly isFailoverImpaired?: boolean;
  readonly sinks?: ReplyOf<'SinkList'>['sinks'];
}

/** A feature that contributes fields to the `Status` reply. */
export interface StatusSource {
  /** Returns the fields that the feature derives from the nodes' answers. */
  status?(nodes: readonly NodeStatus[]): FeatureStatus;
  /**
   * Returns the fields that the feature has to read itself. Runs while the nodes are being queried.
   * Must answer within the timeout, even without a quorum.
   */
  readStatus?(context: OperationContext): Promise<FeatureStatus>;
}

export type Endpoint<C extends Call, Answer = void> = (call: C) => Promise<Answer>;

export type Handlers = { readonly [Name in HandlerName]: Handler<Name> };

/**
 * The input and output types of the handlers that bypass the declared proto messages. All other
 * handlers use those messages.
 */
interface Signatures {
  readonly Put: [PutInput, PutOutcome];
  readonly Get: [GetInput, Found];
  readonly Delete: [DeleteInput, DeletedOutcome];
  readonly List: [RequestOf<'List'>, ListPage];
  readonly Transaction: [RequestOf<'Transaction'>, TransactionAnswer];
  /** `List` without pages. */
  readonly ListAll: [RequestOf<'List'>, WholeListing];
}

export type HandlerName = OperationName | keyof Signatures;
export type InputOf<Name extends HandlerName> = SignatureOf[Name][0];
export type OutputOf<Name extends HandlerName> = SignatureOf[Name][1];

type SignatureOf = Signatures & {
  readonly [Name in DeclaredName]: [RequestOf<Name>, ReplyOf<Name>];
};
export type DeclaredName = Exclude<OperationName, keyof Signatures>;
