/**
 * The protocol-independent key-value API. It validates a request, asks the cluster, and converts
 * every outcome to a result or a `Failure`. REST, gRPC and GraphQL only decode and encode, so they
 * cannot behave differently. This file knows no header, status code or framework.
 *
 * `write` sends exactly one command, and refuses a value that is too large for it. `put`,
 * `putParts` and `transact` upload such a value in chunks first. The class also passes on requests
 * for status and members, and reports the gateway's readiness.
 *
 * Invalid input never throws here. A rejected promise means a bug in the `KvCluster`.
 */
import type {
  DeleteRequest,
  GetRequest,
  GetResult,
  KvCluster,
  NodeStatus,
  PutRequest,
} from '@kvstore/cluster-client';
import {
  checkMemberRequest,
  type Failure,
  isFailure,
  Limits,
  type MemberList,
  type MemberRequest,
} from '@kvstore/contract';
import type {
  DeletedOutcome,
  LeasedOutcome,
  LeaseRevokedOutcome,
  CompactionMarkedOutcome,
  NestedOutcome,
  PutOutcome,
  RangeDeletedOutcome,
  RetainedOutcome,
  TransactionOutcome,
  UploadOutcome,
  WorkLimitOutcome,
} from '@kvstore/state-machine';
import { assert, type Revision } from '@kvstore/std';
import type { PutAttributes, UploadSteps } from '../values/upload.ts';
import { type IncomingValue, inOnePart } from '../values/value-parts.ts';
import { Values } from '../values/values.ts';
import type { Waits } from '../waits.ts';
import { checkWrite, type ClientWrite, type TransactionRequest } from './check-write.ts';
import { keyChange } from './key-change.ts';
import { checkKey, checkNamespace, checkTimeout } from './kv-input.ts';
import { memberWaitMs } from './member-wait.ts';
import { keyNotFound, failureOfRejection } from './rejection.ts';

/** The outcome of each kind of write. */
interface OutcomeByKind {
  readonly put: PutOutcome;
  readonly patch: PutOutcome;
  readonly 'set-ttl': PutOutcome;
  readonly delete: DeletedOutcome;
  readonly 'delete-range': RangeDeletedOutcome;
  readonly transaction: TransactionOutcome;
  readonly 'nested-transaction': NestedOutcome;
  readonly 'lease-grant': LeasedOutcome;
  readonly 'lease-import': LeasedOutcome;
  readonly 'lease-keep-alive': LeasedOutcome;
  readonly 'lease-revoke': LeaseRevokedOutcome;
  readonly compact: RetainedOutcome;
  readonly 'mark-compacted': CompactionMarkedOutcome;
  readonly 'set-retention': RetainedOutcome;
  readonly 'set-work-limit': WorkLimitOutcome;
  readonly 'upload-begin': UploadOutcome;
  readonly 'upload-chunk': UploadOutcome;
  readonly 'put-upload': PutOutcome;
  readonly 'upload-discard': UploadOutcome;
}
/** The run-time counterpart of `OutcomeByKind`, for the assertion in `#send`. */
const OUTCOME_KINDS: { readonly [Kind in keyof OutcomeByKind]: OutcomeByKind[Kind]['kind'] } = {
  put: 'put',
  patch: 'put',
  'set-ttl': 'put',
  delete: 'deleted',
  'delete-range': 'range-deleted',
  transaction: 'transaction',
  'nested-transaction': 'nested',
  'lease-grant': 'leased',
  'lease-import': 'leased',
  'lease-keep-alive': 'leased',
  'lease-revoke': 'lease-revoked',
  compact: 'retained',
  'mark-compacted': 'marked',
  'set-retention': 'retained',
  'set-work-limit': 'work-limit',
  'upload-begin': 'upload',
  'upload-chunk': 'upload',
  'put-upload': 'put',
  'upload-discard': 'upload',
};

export type Found = Extract<GetResult, { kind: 'found' }>;

export interface DeleteOptions {
  /** Whether a missing key is KEY_NOT_FOUND instead of a success. */
  readonly strict: boolean;
}

export class KvApi {
  readonly values: Values;
  readonly #client: KvCluster;
  readonly #uploadSteps: UploadSteps = {
    // The commands that begin, fill or discard an upload skip validation, because the request that
    // they belong to has passed it.
    stage: (command, timeoutMs) => this.#send(command, timeoutMs),
    put: (command, timeoutMs) => this.write(command, timeoutMs),
  };
  #isStopping = false;

  /**
   * `values` handles values that are large enough to be stored in chunks. Two instances of `KvApi`
   * that use the same `values` share its concurrency limits.
   */
  constructor(client: KvCluster, values = new Values(client)) {
    this.#client = client;
    this.values = values;
  }

  get featureLevel(): number {
    return this.#client.featureLevel;
  }

  /** Checks the request and carries out its write. */
  write<Request extends ClientWrite>(
    request: Request,
    timeoutMs: number,
  ): Promise<OutcomeByKind[Request['kind']] | Failure> {
    const refusal = checkWrite(request) ?? checkTimeout(timeoutMs);
    return refusal === undefined ? this.#send(request, timeoutMs) : Promise.resolve(refusal);
  }

  async #send<Request extends ClientWrite>(
    request: Request,
    timeoutMs: number,
  ): Promise<OutcomeByKind[Request['kind']] | Failure> {
    const result = await this.#client.write(request, timeoutMs);
    if (isFailure(result)) return result;
    const { outcome } = result;
    if (outcome.kind === 'rejected') return failureOfRejection(outcome);
    assert(
      outcome.kind === OUTCOME_KINDS[request.kind],
      'the outcome of a write must match the kind of its request',
    );
    return outcome as OutcomeByKind[Request['kind']];
  }

  /**
   * Like `write`, but each value may be up to 16 MiB. If the transaction is too large for one
   * command, its largest values are uploaded beforehand until the rest fits. Each upload command,
   * and then the transaction, gets the full timeout.
   */
  transact<Request extends TransactionRequest>(
    request: Request,
    timeoutMs: number,
  ): Promise<OutcomeByKind[Request['kind']] | Failure> {
    const refusal = checkTimeout(timeoutMs) ?? checkWrite(request);
    if (refusal === undefined) return this.#send(request, timeoutMs);
    if (refusal.code !== 'VALUE_TOO_LARGE') return Promise.resolve(refusal);
    const send = (reducedRequest: Request) => this.#send(reducedRequest, timeoutMs);
    return this.values.transact(request, this.#uploadSteps, send, timeoutMs);
  }

  /** The value may be up to 16 MiB. A large value is written in chunks. */
  put(request: PutRequest, timeoutMs: number): Promise<PutOutcome | Failure> {
    if (request.value.length <= Limits.inlineBytesMax) return this.write(request, timeoutMs);
    const { value, ...attributes } = request;
    // Validate everything except the value, which `checkWrite` would refuse as too large for one
    // command.
    const refusal = checkWrite({ ...request, value: value.subarray(0, 0) });
    if (refusal !== undefined) return Promise.resolve(refusal);
    const incomingValue = { bytes: value.length, parts: inOnePart(value) };
    return this.values.put(attributes, incomingValue, this.#uploadSteps, timeoutMs);
  }

  /**
   * Like `put`, but for a streamed value. The timeout applies to each step of a large value, not to
   * the time that the client takes to send it.
   */
  async putParts(
    put: PutAttributes,
    value: IncomingValue,
    timeoutMs: number,
  ): Promise<PutOutcome | Failure> {
    const refusal = checkWrite({ ...put, value: new Uint8Array(0) }) ?? checkTimeout(timeoutMs);
    return refusal ?? (await this.values.put(put, value, this.#uploadSteps, timeoutMs));
  }

  async delete(
    request: DeleteRequest,
    timeoutMs: number,
    options: DeleteOptions = { strict: false },
  ): Promise<DeletedOutcome | Failure> {
    const outcome = await this.write(request, timeoutMs);
    if (isFailure(outcome)) return outcome;
    return outcome.existed || !options.strict ? outcome : keyNotFound(outcome.revision);
  }

  async get(request: GetRequest, timeoutMs: number): Promise<Found | Failure> {
    const refusal =
      checkNamespace(request.namespace) ?? checkKey(request.key) ?? checkTimeout(timeoutMs);
    if (refusal !== undefined) return refusal;
    const result = await this.#client.get(request, timeoutMs);
    return result.kind === 'not-found' ? keyNotFound(result.revision) : result;
  }

  /** Whether the key was written after revision `after`. Waits up to `waitMs` for such a write, or until the gateway stops. */
  async waitForChange(
    key: GetRequest,
    after: Revision,
    waitMs: number,
    waits: Waits,
  ): Promise<boolean | Failure> {
    const change = await keyChange(this.#client, waits, key, after, waitMs);
    return typeof change === 'string' ? change === 'changed' : change;
  }

  async status(timeoutMs: number): Promise<readonly NodeStatus[] | Failure> {
    return checkTimeout(timeoutMs) ?? (await this.#client.admin.status(memberWaitMs(timeoutMs)));
  }

  async members(request: MemberRequest, timeoutMs: number): Promise<MemberList | Failure> {
    return (
      checkMemberRequest(request) ??
      checkTimeout(timeoutMs) ??
      (await this.#client.admin.members(request, timeoutMs))
    );
  }

  /** Reports the gateway as not ready from now on. Requests are still served. */
  reportNotReady(): void {
    this.#isStopping = true;
  }

  /** Why the gateway reports itself as not ready, in one line. Undefined if it is ready. */
  get notReadyReason(): string | undefined {
    return this.#isStopping ? 'the gateway is about to stop' : this.#client.notReadyReason;
  }

  /** Processes that may be too old for some features of this gateway. */
  get upgradePending(): readonly string[] {
    return this.#client.upgradePending;
  }
}
