/**
 * The pipeline of every call in every protocol: trace → authenticate → rate limit → decode → run →
 * encode, then map errors, record and audit. A protocol supplies a `Call` and a `Codec`, and this
 * pipeline does the rest. Authorization happens while the handler runs (invariant 1).
 *
 * `Calls` also offers single steps, such as authentication, for what is not a call: a connection,
 * or a request that was refused early.
 *
 * Invariants
 *   1. A handler reaches the cluster only through the `Store` of its caller, which checks every
 *      command and query against the access rules. The exception is handlers, such as those of
 *      sinks, that use `context.gateway` directly once that `Store` has authorized the request.
 *   2. Every call is answered once and recorded once, whatever is thrown.
 *   3. The handler is always awaited. To save time, other steps return a promise only if they have
 *      to wait.
 *   4. The memory of an answer is released when it is sent, however the call ends.
 */
import { FieldError, operationOf } from '@kvstore/api';
import {
  type Failure,
  failure,
  FailureException,
  invalidRequest,
  isFailure,
  Limits,
} from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { RequestCode } from '@kvstore/metrics';
import { crashIfInvariant, type Instances, type Share } from '@kvstore/std';
import type { Trace, TraceFields } from '@kvstore/tracing';
import type { RestoreAccess } from './access/restore/restore-access.ts';
import type { Store, Stores } from './access/stores.ts';
import { AnswerMemory } from './answers/answer-memory.ts';
import { withReplyReservation } from './answers/counted-reads.ts';
import type { ApiFeature, ApiHooks } from './api-feature.ts';
import type { OperationAudit, RequestAudit } from './audit/request-audit.ts';
import type { Subject } from './audit/subject.ts';
import {
  ANONYMOUS,
  type Authenticator,
  type Caller,
  type Credentials,
} from './auth/authenticator.ts';
import { checkTimeout } from './kv/kv-input.ts';
import type { Protocol } from './monitoring/request-log.ts';
import {
  endTrace,
  type OperationMonitor,
  type RequestMonitor,
} from './monitoring/request-monitor.ts';
import { coreHandlers } from './operations/handlers.ts';
import type {
  Call,
  Endpoint,
  Handler,
  HandlerName,
  InputOf,
  OperationContext,
  OutputOf,
  GatewayContext,
} from './operations/operation.ts';
import { withTime } from './operations/reads-at-time.ts';
import { coreTraits, type OperationTraits } from './operations/traits.ts';
import type { GatewayIdentity } from './status/cluster-status.ts';

/**
 * A call that may start a trace. Other calls, such as the fields of a GraphQL document, are part of
 * an existing trace.
 */
export interface TraceableCall extends Call, TraceFields {
  /** Adds `traceresponse` to the answer, whether the call succeeds or fails. */
  setTraceResponse(value: string): void;
}

/**
 * One operation in one protocol. `decode` and `encode` throw `FailureException` to fail the call.
 */
export interface Codec<C extends Call, Input, Output, Answer = void> {
  decode(call: C, principal: string): Input | Promise<Input>;
  encode(
    call: C,
    output: Output,
    input: Input,
    context: OperationContext,
  ): Answer | Promise<Answer>;
  /** Also called if `encode` throws after a part of the answer was sent. */
  fail(call: C, callFailure: Failure): Answer;
}

export interface CallsParts {
  readonly authenticator: Authenticator;
  readonly stores: Stores;
  readonly restoreAccess: RestoreAccess;
  readonly features: readonly ApiFeature[];
  readonly hooks: readonly ApiHooks[];
  readonly featureState: Instances;
  readonly gateway: GatewayContext;
  readonly identity: GatewayIdentity;
  readonly monitor: RequestMonitor;
  /** Undefined if there is no audit log. */
  readonly audit?: RequestAudit | undefined;
  readonly log: EventLog;
}

/** A data operation from another product's API, such as etcd's, which our API does not declare. */
export interface ForeignOperation<Input, Output> {
  readonly name: string;
  readonly handler: (input: Input, context: OperationContext) => Promise<Output | Failure>;
  /** See `OperationTraits`. */
  readonly isLongRunning: boolean;
  /** Returns the audit fields of a call. A failed call has no `output`. */
  readonly subjectOf: (input: object, output?: object) => Subject;
}

interface Route<C extends Call, Input, Output, Answer> {
  readonly name: string;
  readonly handler: ForeignOperation<Input, Output>['handler'];
  readonly codec: Codec<C, Input, Output, Answer>;
  readonly monitor: OperationMonitor;
  readonly audit: OperationAudit | undefined;
  readonly traits: OperationTraits;
}

export class Calls {
  readonly #parts: CallsParts;

  constructor(parts: CallsParts) {
    this.#parts = parts;
  }

  /**
   * Creates the function that runs calls of the operation `name` through the pipeline. `label`
   * names the operation in metrics, traces and the request log.
   */
  endpoint<C extends Call, Name extends HandlerName, Input extends InputOf<Name>, Answer>(
    protocol: Protocol,
    name: Name,
    codec: Codec<C, Input, OutputOf<Name>, Answer>,
    label = name.toLowerCase(),
  ): Endpoint<C, Answer> {
    const { features, hooks } = this.#parts;
    const core: Pick<ApiFeature, 'handlers' | 'traits'> = {
      handlers: coreHandlers,
      traits: coreTraits,
    };
    const owningFeature = features.find((each) => name in each.handlers) ?? core;
    let handler = owningFeature.handlers[name] as Handler<Name>;
    for (const each of hooks) handler = each.wrapHandler?.(name, handler) ?? handler;
    const traits: OperationTraits = owningFeature.traits?.[name] ?? {};
    // Reserve memory for the reply of a read, unless its handler does so itself.
    if (isDeclaredRead(name) && traits.reservesMemory !== true)
      handler = withReplyReservation(handler);
    handler = withTime(name, handler);
    const audit = this.#parts.audit?.forOperation(protocol, name, traits.audit);
    const monitor = this.#parts.monitor.monitorFor(protocol, label, traits);
    return this.#endpointOf({ name, handler, codec, monitor, audit, traits });
  }

  foreignEndpoint<C extends Call, Input extends object, Output extends object, Answer>(
    protocol: Protocol,
    { name, handler, isLongRunning, subjectOf }: ForeignOperation<Input, Output>,
    codec: Codec<C, Input, Output, Answer>,
  ): Endpoint<C, Answer> {
    const monitor = this.#parts.monitor.monitorFor(protocol, name.toLowerCase(), { isLongRunning });
    const audit = this.#parts.audit?.forOperation(protocol, name, {
      isAdministrative: false,
      subjectOf,
    });
    return this.#endpointOf({ name, handler, codec, monitor, audit, traits: {} });
  }

  #endpointOf<C extends Call, Input extends object, Output extends object, Answer>(
    route: Route<C, Input, Output, Answer>,
  ): Endpoint<C, Answer> {
    const { monitor, hooks } = this.#parts;
    const untraced: Endpoint<C, Answer> = (call) => this.#run(route, call, undefined);
    const traced: Endpoint<C, Answer> = (call) => {
      if (!isTraceable(call)) return untraced(call);
      return this.#withTrace(call, (trace) => this.#run(route, call, trace));
    };
    const run = monitor.tracer === undefined ? untraced : traced;
    return hooks.reduce((inner, each) => each.wrapEndpoint?.(inner) ?? inner, run);
  }

  /** Gives one trace to a request that consists of several calls. */
  traceGroup<Answer extends { readonly code: RequestCode }>(
    name: string,
    request: TraceableCall,
    work: () => Promise<Answer>,
  ): Promise<Answer> {
    if (this.#parts.monitor.tracer === undefined) return work();
    return this.#withTrace(request, async (trace) => {
      const answer = await work();
      if (trace !== undefined) endTrace(trace, name, answer.code, request.arrivedMs, request);
      return answer;
    });
  }

  /**
   * Identifies the caller. Protocols also use this method outside of a call, for a connection or
   * for the header of a request.
   *
   * `authenticator.verify` returns a promise only if slow checks are needed. In either case, the
   * result comes from `authenticator.admit`.
   */
  authenticate(credentials: Credentials): Caller | Failure | Promise<Caller | Failure> {
    const { authenticator } = this.#parts;
    const verification = authenticator.verify(credentials);
    if (verification === undefined) return authenticator.admit(credentials);
    return verification.then(() => authenticator.admit(credentials));
  }

  /**
   * Authenticates a connection that carries watches. A gateway that has just started knows no users
   * yet, and would treat a user as anonymous. An ordinary request recovers from this, because it is
   * authenticated again when it is refused. A watch connection gets no second try. So if the
   * credentials are still unchecked (`caller.verify` is set), the access rules are read first.
   */
  async authenticateWatcher(credentials: Credentials): Promise<Caller | Failure> {
    const caller = await this.authenticate(credentials);
    if (isFailure(caller) || caller.verify === undefined) return caller;
    const outage = await this.#parts.stores.access.refresh(Limits.timeoutMsDefault);
    return outage ?? this.authenticate(credentials);
  }

  /**
   * The caller's share of the memory for request bodies. Undefined if the credentials are invalid,
   * or their check has not ended.
   */
  shareOf(credentials: Credentials): Share | undefined {
    const caller = this.#parts.authenticator.admit(credentials);
    return isFailure(caller) ? undefined : this.#parts.stores.of(caller).client.share;
  }

  /**
   * Charges the user's rate limit for a request that was refused before it became a call. Returns a
   * failure if that limit is exceeded.
   */
  async chargeRefusedRequest(credentials: Credentials): Promise<Failure | undefined> {
    const caller = await this.authenticate(credentials);
    const store = isFailure(caller) ? undefined : this.#parts.stores.admitRequest(caller);
    return isFailure(store) ? store : undefined;
  }

  /**
   * Runs a call that nothing awaits. If even its error cannot be sent, its connection is closed.
   */
  serve<C extends Call>(endpoint: (call: C) => Promise<unknown>, call: C): void {
    endpoint(call).catch((error: unknown) => {
      this.handleException(error, call.requestId);
      call.socket?.destroy();
    });
  }

  /** Converts an exception for the client. Anything but a refusal is a bug, and is logged. */
  handleException(error: unknown, requestId: string, operation?: string): Failure {
    if (error instanceof FailureException) return error.failure;
    if (error instanceof FieldError) return invalidRequest(error.sentence);
    crashIfInvariant(error);
    const fields = { operation, request_id: requestId, err: error };
    this.#parts.log.event('error', 'request failed', fields);
    return failure('INTERNAL', 'An unexpected error occurred; search the log for the request id.');
  }

  #withTrace<Result>(call: TraceableCall, work: (trace: Trace | undefined) => Result): Result {
    const { tracer } = this.#parts.monitor;
    if (tracer === undefined) return work(undefined);
    const trace = tracer.begin(call);
    if (trace !== undefined) call.setTraceResponse(trace.responseHeader);
    return tracer.runWithTrace(trace, () => work(trace));
  }

  async #run<C extends Call, Input extends object, Output extends object, Answer>(
    { name, handler, codec, monitor, audit, traits }: Route<C, Input, Output, Answer>,
    call: C,
    trace: Trace | undefined,
  ): Promise<Answer> {
    // Every path that fails the call sets `callFailure`, so that the `finally` block can record it.
    let callFailure: Failure | undefined;
    const callAudit = audit?.begin(call);
    const memory = call.memory ?? new AnswerMemory(this.#parts.gateway.answers, call);
    try {
      // Some operations accept a ticket (a token in the input) instead of credentials. The call
      // then runs as anonymous, and its handler verifies the ticket. Such input is decoded early,
      // without a principal, to look for the ticket. Without the trait, `?.` skips this decoding
      // and its `await`.
      const hasTicket = traits.hasTicket?.(await codec.decode(call, ''));
      const authentication = hasTicket ? ANONYMOUS : this.authenticate(call.credentials);
      const caller = authentication instanceof Promise ? await authentication : authentication;
      callAudit?.setAuthentication(caller);
      // `admitRequest` charges the user's rate limit, and returns the caller's `Store` (invariant
      // 1) or a refusal.
      const store = isFailure(caller) ? caller : this.#parts.stores.admitRequest(caller);
      if (isFailure(store)) {
        callFailure = store;
        return codec.fail(call, callFailure);
      }
      memory.assignTo(store.client);
      const decoded = codec.decode(call, store.caller.principal);
      const input = decoded instanceof Promise ? await decoded : decoded;
      const context = this.#contextOf(call, store, memory);
      callAudit?.setInput(input, store.client);
      let refusal = checkTimeout(context.timeoutMs);
      // An audited change is written to the audit log before it runs, and is refused if that fails.
      if (refusal === undefined && callAudit?.isAuditedAdminChange === true) {
        refusal = await callAudit.recordBeforeRun();
      }
      const output = refusal ?? (await handler(input, context));
      if (isFailure(output)) {
        callFailure = output;
        return codec.fail(call, callFailure);
      }
      callAudit?.setOutput(output);
      const answer = codec.encode(call, output, input, context);
      return answer instanceof Promise ? await answer : answer;
    } catch (error) {
      callFailure = this.handleException(error, call.requestId, name);
      return codec.fail(call, callFailure);
    } finally {
      // If `call.memory` is set, this call is part of a larger answer, and the owner of that answer
      // releases the memory.
      if (memory !== call.memory) releaseWhenSent(memory, call);
      monitor.record(callFailure?.code ?? 'OK', call.arrivedMs, call, trace);
      callAudit?.end(callFailure);
    }
  }

  #contextOf(call: Call, { caller, client, kv }: Store, memory: AnswerMemory): OperationContext {
    const { authenticator, identity, monitor, restoreAccess, gateway } = this.#parts;
    return {
      call,
      memory,
      caller,
      client,
      kv,
      principal: caller.principal,
      timeoutMs: call.timeoutMs,
      identity,
      logins: authenticator.logins,
      recentRequests: monitor,
      restoreAccess,
      features: this.#parts.features,
      featureState: this.#parts.featureState,
      gateway,
    };
  }
}

function isTraceable(call: Call): call is TraceableCall {
  return 'setTraceResponse' in call;
}

/**
 * Whether the API declares a GET route for the operation. `ListAll`, the streamed form of `List`,
 * has no declaration of its own.
 */
function isDeclaredRead(name: HandlerName): boolean {
  return name !== 'ListAll' && operationOf(name).routes.some(({ method }) => method === 'GET');
}

/**
 * Releases an answer's memory. If the call has no `holdUntilSent`, its codec has already waited for
 * the write, so the memory is released at once.
 */
function releaseWhenSent(memory: AnswerMemory, call: Call): void {
  if (call.holdUntilSent === undefined) return memory.close();
  memory.finishGrowing();
  call.holdUntilSent(memory);
}
