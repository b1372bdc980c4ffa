/**
 * Implements etcd's KV service: Range, Put, DeleteRange, Txn and Compact. The methods throw
 * `FailureException`.
 *
 * A Txn that writes runs in two steps: it is committed, and then the keys for its response are read
 * from history. So the request can fail although its write was committed.
 *
 * DeleteRange, and a Put that is not plain (`isPlainPut`), run as a Txn with one operation.
 */
import { LINEARIZABLE, type QueryOptions } from '@kvstore/cluster-client';
import { FailureException, Limits, orThrow } from '@kvstore/contract';
import {
  readFailedAfterCommit,
  checkKey,
  DEFAULT_CONTENT_TYPE,
  type OperationContext,
  type TransactionRequest,
} from '@kvstore/service';
import type { Branch } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import { EtcdErrors } from '../errors.ts';
import type { EtcdKeyspace } from '../keyspace.ts';
import { ifRegionIsCurrent } from '../region-fence.ts';
import { decisionOf, toFlatTransaction } from './flat-txn.ts';
import { checkReadable, historyOf } from './history.ts';
import { checkRange, readRange } from './range.ts';
import { decideReadOnlyTxn, isSerializable } from './read-only-txn.ts';
import { markActiveAnswer } from '../../../regions/api/index.ts';
import { type Delivery, RequestReader } from './reads.ts';
import { TxnResponseBuilder } from './txn-answer.ts';
import { commandOf, clampToSafeInteger } from './txn-command.ts';
import type * as m from '../messages.ts';

const NONE = [] as const;

export class KvService {
  readonly #keyspace: EtcdKeyspace;
  /** Whether the caller needs whole responses, or also accepts ones whose rows are read in pages. */
  readonly #delivery: Delivery;

  constructor(keyspace: EtcdKeyspace, delivery: Delivery) {
    this.#delivery = delivery;
    this.#keyspace = keyspace;
  }

  range(request: m.RangeRequest, context: OperationContext): Promise<m.RangeResponse> {
    markActiveAnswer(context, this.#keyspace.namespace);
    const response = this.#range(request, context);
    // In etcd, a serializable read accepts stale data. For any other read, `ifRegionIsCurrent`
    // fails in a region whose data may be stale, such as a standby.
    return request.serializable ? response : ifRegionIsCurrent(context, response);
  }

  async #range(request: m.RangeRequest, context: OperationContext): Promise<m.RangeResponse> {
    checkRange(request);
    const keyspace = this.#keyspace;
    const options = request.serializable ? keyspace.serializableReadOptions : LINEARIZABLE;
    const revision = request.revision as Revision;
    const readPoint = revision > 0 ? { revision, logTime: undefined } : undefined;
    const keyReader = this.#openKeyReader(context, options);
    try {
      if (readPoint !== undefined) {
        const historyBounds = await historyOf(keyspace, context, options);
        checkReadable(revision, historyBounds);
        keyReader.continueFromRevision(historyBounds.currentRevision);
      }
      return await readRange(
        request,
        readPoint,
        () => keyspace.header(keyReader.revision),
        keyReader,
      );
    } finally {
      keyReader.close();
    }
  }

  async put(request: m.PutRequest, context: OperationContext): Promise<m.PutResponse> {
    if (!isPlainPut(request)) {
      const { header, responses } = await this.txn(
        singleOperationTxn({ request_put: request }),
        context,
      );
      return { ...responses?.[0]?.response_put, header };
    }
    const put = plainPut(this.#keyspace.namespace, context.principal, request.key, request.value);
    const { revision } = orThrow(await context.kv.write(put, context.timeoutMs));
    return { header: this.#keyspace.header(revision) };
  }

  async deleteRange(
    request: m.DeleteRangeRequest,
    context: OperationContext,
  ): Promise<m.DeleteRangeResponse> {
    const { header, responses } = await this.txn(
      singleOperationTxn({ request_delete_range: request }),
      context,
    );
    return { ...responses?.[0]?.response_delete_range, header };
  }

  async txn(request: m.TxnRequest, context: OperationContext): Promise<m.TxnResponse> {
    markActiveAnswer(context, this.#keyspace.namespace);
    // `root` is the Txn in the state machine's form: its comparisons and both branches, which may
    // nest further Txns.
    const { root: rootBranch, isWrite } = commandOf(request);
    if (!isWrite) {
      const response = this.#readOnlyTxn(request, rootBranch, context);
      return isSerializable(request) ? response : ifRegionIsCurrent(context, response);
    }
    const { namespace } = this.#keyspace;
    const { kv, principal, timeoutMs } = context;
    // A Txn on single keys without nesting can run as a cheaper native transaction.
    const flatTxn = toFlatTransaction(rootBranch);
    const command: TransactionRequest = flatTxn
      ? { kind: 'transaction', namespace, principal, idempotencyKey: undefined, ...flatTxn }
      : {
          kind: 'nested-transaction',
          namespace,
          principal,
          idempotencyKey: undefined,
          ...rootBranch,
        };
    const outcome = orThrow(await kv.transact(command, timeoutMs));
    const decision = outcome.kind === 'nested' ? outcome : decisionOf(outcome);
    const { before, revision } = decision;
    const hasChangedKeys = revision !== before.revision;
    const keyReader = this.#openKeyReader(context, LINEARIZABLE);
    // The rows of a large response are read while it is sent, after this method has returned.
    // `mapFailureWhileSending` makes a failure at that stage also say that the write was committed.
    if (hasChangedKeys)
      keyReader.mapFailureWhileSending = (why) => readFailedAfterCommit(revision, why);
    try {
      keyReader.continueFromRevision(revision);
      return await new TxnResponseBuilder(decision, keyReader).buildResponse(
        request,
        this.#keyspace.header(revision),
      );
    } catch (error) {
      if (!(error instanceof FailureException) || !hasChangedKeys) throw error;
      throw new FailureException(readFailedAfterCommit(revision, error.failure));
    } finally {
      keyReader.close();
    }
  }

  /** Marks revisions as compacted, without deleting history: see `compaction-marks.ts` of the state machine. */
  async compact(request: m.CompactionRequest, context: OperationContext): Promise<m.HeaderOnly> {
    if (request.revision < 0) throw new FailureException(EtcdErrors.compacted);
    const revision = clampToSafeInteger(request.revision) as Revision;
    const mark = {
      kind: 'mark-compacted',
      ...this.#keyspace.commandFields(context),
      revision,
    } as const;
    const marked = orThrow(await context.kv.write(mark, context.timeoutMs));
    return { header: this.#keyspace.header(marked.revision) };
  }

  /**
   * Runs a Txn without writes. Nothing is committed: the gateway evaluates the comparisons itself,
   * by reading.
   */
  async #readOnlyTxn(
    request: m.TxnRequest,
    rootBranch: Branch,
    context: OperationContext,
  ): Promise<m.TxnResponse> {
    const keyspace = this.#keyspace;
    const options = isSerializable(request) ? keyspace.serializableReadOptions : LINEARIZABLE;
    const keyReader = this.#openKeyReader(context, options);
    try {
      const historyBounds = await historyOf(keyspace, context, options);
      keyReader.continueFromRevision(historyBounds.currentRevision);
      const decision = await decideReadOnlyTxn(rootBranch, historyBounds, keyReader);
      return await new TxnResponseBuilder(decision, keyReader).buildResponse(
        request,
        keyspace.header(historyBounds.currentRevision),
      );
    } finally {
      keyReader.close();
    }
  }

  /** Creates the object through which one request reads its keys. */
  #openKeyReader(context: OperationContext, options: QueryOptions): RequestReader {
    return new RequestReader(this.#keyspace.namespace, context, options, this.#delivery);
  }
}

export function plainPut(namespace: string, principal: string, key: Uint8Array, value: Uint8Array) {
  return {
    kind: 'put',
    namespace,
    principal,
    idempotencyKey: undefined,
    key,
    conditions: NONE,
    value,
    contentType: DEFAULT_CONTENT_TYPE,
    tags: NONE,
    ttlMs: undefined,
  } as const;
}

/** Whether the request can run as a native put, which is cheaper than a transaction. */
function isPlainPut(put: m.PutRequest): boolean {
  const hasOptions = put.lease !== 0n || put.prev_kv || put.ignore_value || put.ignore_lease;
  return (
    !hasOptions && put.value.length <= Limits.inlineBytesMax && checkKey(put.key) === undefined
  );
}

function singleOperationTxn(operation: m.RequestOp): m.TxnRequest {
  return { compare: NONE, success: [operation], failure: NONE };
}
