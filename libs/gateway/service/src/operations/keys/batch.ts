/**
 * `BatchPut`, `BatchGet`, `BatchDelete`: many single operations in one request. Each has its own
 * result, in the same order. If one fails, the others are not affected. The request fails as a
 * whole if it is invalid, if its answer would be too large, if a rate limit refuses it, or if an
 * outage lets no item succeed. A `BatchPut` with `in_order` ends at its first failure instead.
 */
import { type BatchPutEntry, type BatchPutResult, type Draft, hasNames } from '@kvstore/api';
import { followUpOptions, type PutRequest } from '@kvstore/cluster-client';
import {
  errorRow,
  type Failure,
  failure,
  FailureException,
  isFailure,
  Limits,
  orThrow,
  refuse,
} from '@kvstore/contract';
import { phrase, type Revision } from '@kvstore/std';
import { EntryReads } from '../../answers/counted-reads.ts';
import { existsAt } from '../../kv/current-point.ts';
import { checkIdempotencyKey, checkMessage } from '../../kv/kv-input.ts';
import { entryOf } from '../entry.ts';
import {
  bytesOf,
  conditionsOf,
  contentOf,
  readOptionsOf,
  revisionOf,
  validatedNamespace,
} from '../fields.ts';
import { partKey } from './idempotency.ts';
import type { DeleteInput, Handler, OperationContext } from '../operation.ts';
import { TimeLeft } from '../time-left.ts';

type DeleteCommand = DeleteInput['command'];
/** The fields that all writes of a batch share. */
type Origin = Pick<DeleteCommand, 'namespace' | 'principal' | 'message'>;
type ItemResult = Draft<BatchPutResult> & { readonly status: string };

/** The number of keys that are read concurrently. Limits how many values are loaded into memory at once. */
const READS_AT_ONCE = 64;
const NOT_FOUND = failure('KEY_NOT_FOUND', 'There is no such key in this namespace.');
const TOO_LARGE = failure(
  'INVALID_ARGUMENT',
  'The values of these keys exceed 3.5 MiB: request fewer keys.',
);

export const batchPut: Handler<'BatchPut'> = async (request, context) => {
  const { principal, timeoutMs } = context;
  const { entries, idempotency_key: idempotencyKey, in_order: isInOrder } = request;
  checkBatch(entries, idempotencyKey);
  orThrow(context.client.refusalOfIdempotencyKey(idempotencyKey));
  const origin = originOf(request, principal);
  const summary = new BatchSummary();
  // Convert all entries before the first write: one of them may make the whole request invalid.
  // `summary` doubles as `partOf`: an object by which the gateway groups the writes of a request.
  const writes = entries.map((entry, n) => {
    const ownKey = partKey(idempotencyKey, n);
    // Writes in order can stop anywhere, so a rate limit admits each by itself, and no debt arises.
    const partOf = isInOrder ? {} : summary;
    if (!entry.delete) return putOf(entry, origin, ownKey, partOf);
    checkDeleteEntry(entry, n, isInOrder);
    return deleteOf(entry.key, origin, ownKey, partOf);
  });
  const write = (n: number, ms: number): Promise<ItemResult> => {
    const { key } = entries[n] as BatchPutEntry;
    const command = writes[n] as PutRequest | DeleteCommand;
    return command.kind === 'put'
      ? putItem(key, command, context, ms, summary)
      : deleteItem(key, command, context, ms, summary);
  };
  const results = isInOrder
    ? await writeInOrder(entries.length, write, timeoutMs)
    : await Promise.all(entries.map((_entry, n) => write(n, timeoutMs)));
  return summary.reply(results);
};

/**
 * Invariant: a write is sent only when the one before it is known to be applied. Each has its own
 * idempotency key, so the order also holds between attempts of one request that run at once.
 * Writes that are sent together could pass each other when the leader changes.
 */
async function writeInOrder(
  count: number,
  write: (n: number, timeoutMs: number) => Promise<ItemResult>,
  timeoutMs: number,
): Promise<ItemResult[]> {
  const time = new TimeLeft(timeoutMs);
  const results = [await write(0, timeoutMs)];
  // A write that starts just before the deadline would end with an unknown outcome.
  while (results.length < count && results.at(-1)?.status === 'ok' && time.ms > timeoutMs / 2)
    results.push(await write(results.length, time.ms));
  return results;
}

async function putItem(
  key: string,
  put: PutRequest,
  { kv }: OperationContext,
  timeoutMs: number,
  summary: BatchSummary,
): Promise<ItemResult> {
  const outcome = await kv.put(put, timeoutMs);
  if (isFailure(outcome)) return summary.recordFailure(key, outcome);
  summary.recordSuccess(outcome.revision);
  return {
    key,
    version: outcome.version,
    create_revision: outcome.createRevision,
    created_at: outcome.createdAt,
    updated_at: outcome.updatedAt,
    expires_at: outcome.expiresAt,
    mod_revision: outcome.revision,
    status: 'ok',
  };
}

async function deleteItem(
  key: string,
  command: DeleteCommand,
  { kv }: OperationContext,
  timeoutMs: number,
  summary: BatchSummary,
) {
  const outcome = await kv.delete(command, timeoutMs);
  if (isFailure(outcome)) return summary.recordFailure(key, outcome);
  summary.recordSuccess(outcome.revision);
  return { key, status: 'ok', existed: outcome.existed };
}

function checkDeleteEntry(entry: BatchPutEntry, n: number, isInOrder: boolean): void {
  if (!isInOrder)
    refuse(phrase`${{ field: `entries[${n}]` }} has delete: set {in_order}, or use BatchDelete.`);
  const { value, content_type, content_encoding, ttl_seconds, lease, keep_ttl } = entry;
  const putFields = [value.length, content_type, content_encoding, ttl_seconds, lease, keep_ttl];
  if (putFields.some(Boolean) || hasNames(entry.tags) || entry.if_version !== undefined)
    refuse(`entries[${n}] has delete and a field of a put: a delete takes only a key.`);
}

/**
 * Builds the put for one entry. `partOf` identifies the request: any object will do, as long as all
 * writes of the request have the same one. The gateway groups writes by `partOf`, so that a large
 * request takes turns with other requests.
 *
 * Fields are copied one by one, because object spreads cost several times as much, and a request
 * has up to a thousand entries.
 */
function putOf(
  entry: BatchPutEntry,
  { namespace, principal, message }: Origin,
  idempotencyKey: string | undefined,
  partOf: object,
): PutRequest {
  const { if_version: version } = entry;
  const conditions = conditionsOf(
    version === undefined
      ? undefined
      : { exists: undefined, version, mod_revision_in: [], mod_revision_not_in: [] },
  );
  const { value, contentType, tags, ttlMs, contentEncoding, lease } = contentOf(entry);
  return {
    kind: 'put',
    namespace,
    key: bytesOf(entry.key),
    conditions,
    principal,
    idempotencyKey,
    message,
    value,
    contentType,
    tags,
    ttlMs,
    contentEncoding,
    lease,
    partOf,
  };
}

function deleteOf(
  key: string,
  { namespace, principal, message }: Origin,
  idempotencyKey: string | undefined,
  partOf: object,
): DeleteCommand {
  const kind = 'delete';
  return {
    kind,
    namespace,
    key: bytesOf(key),
    conditions: [],
    principal,
    idempotencyKey,
    message,
    partOf,
  };
}

export const batchDelete: Handler<'BatchDelete'> = async (request, context) => {
  const { principal, timeoutMs } = context;
  const { keys, idempotency_key: idempotencyKey } = request;
  checkBatch(keys, idempotencyKey);
  orThrow(context.client.refusalOfIdempotencyKey(idempotencyKey));
  const origin = originOf(request, principal);
  const summary = new BatchSummary();
  const results = await Promise.all(
    keys.map(async (key, n) => {
      const command = deleteOf(key, origin, partKey(idempotencyKey, n), summary);
      return deleteItem(key, command, context, timeoutMs, summary);
    }),
  );
  return summary.reply(results);
};

/**
 * Reads the keys in groups of `READS_AT_ONCE`. The first group uses the requested consistency.
 * Once a read has returned a revision, later groups only wait for the newest such revision. With
 * `snapshot`, the requested consistency chooses a read point, and all keys are read there.
 */
export const batchGet: Handler<'BatchGet'> = async (request, context) => {
  const { keys } = request;
  checkBatch(keys, '');
  const atRevision = revisionOf(request.revision, 'revision');
  if (request.snapshot && atRevision !== undefined)
    refuse('A batch takes snapshot or revision, not both: revision alone reads one state.');
  const namespace = validatedNamespace(request);
  const time = new TimeLeft(context.timeoutMs);
  // `reads.get` returns `TOO_LARGE` once the values together exceed the limit of an answer. Unlike
  // other failures, that fails the whole request.
  const reads = new EntryReads(context, time, TOO_LARGE);
  const summary = new BatchSummary();
  let options = readOptionsOf(request);
  const point = request.snapshot
    ? await context.client.currentPoint(namespace, options, context.timeoutMs)
    : undefined;
  if (point !== undefined) options = followUpOptions(point.revision);
  let knowsStoreRevision = false;
  const readKey = async (key: string) => {
    const { consistency, minRevision } = options;
    const get = {
      namespace,
      key: bytesOf(key),
      consistency,
      minRevision,
      atRevision: point?.revision || atRevision,
      partOf: summary,
    };
    const found = await reads.get(get);
    if (found === TOO_LARGE) throw new FailureException(TOO_LARGE);
    // KEY_NOT_FOUND reports the store's revision, just as a successful read does.
    knowsStoreRevision ||= !isFailure(found) || found.code === 'KEY_NOT_FOUND';
    if (isFailure(found)) return summary.recordFailure(key, found);
    if (point && !existsAt(found.entry, point)) return summary.recordFailure(key, NOT_FOUND);
    summary.recordSuccess(found.revision);
    return { ...entryOf(namespace, key, found.entry), status: 'ok' };
  };
  const results: Awaited<ReturnType<typeof readKey>>[] = [];
  for (let at = 0; at < keys.length; at += READS_AT_ONCE) {
    results.push(...(await Promise.all(keys.slice(at, at + READS_AT_ONCE).map(readKey))));
    // If every read has failed, no current revision is known, so the requested consistency stays.
    if (!knowsStoreRevision) continue;
    const { revision: minRevision } = summary;
    // Later reads need no ReadIndex round: this revision includes every write that completed before
    // the request arrived.
    options = { consistency: { kind: 'session', minRevision }, minRevision };
  }
  const reply = summary.reply(results);
  // A caller who may read none of the keys is not told the read point.
  if (point === undefined || isFailure(reply) || !knowsStoreRevision) return reply;
  return { results, revision: point.revision, log_time: point.logTime };
};

function originOf(
  request: { readonly namespace: string; readonly message: string },
  principal: string,
): Origin {
  const message = request.message || undefined;
  orThrow(checkMessage(message));
  return { namespace: validatedNamespace(request), principal, message };
}

function checkBatch(items: readonly unknown[], idempotencyKey: string): void {
  const { batchItemsMax: max } = Limits;
  if (items.length === 0 || items.length > max) {
    refuse(`The batch has ${items.length} items: it must have 1 to ${max}.`);
  }
  orThrow(checkIdempotencyKey(idempotencyKey || undefined));
}

/** Tracks the newest revision of a batch, and whether it has failed as a whole. */
class BatchSummary {
  /** The newest revision in any result. */
  revision = 0 as Revision;
  #hasAnySucceeded = false;
  /** The number of items that may have been applied. */
  #unknownCount = 0;
  /**
   * The first outage: a failure of the cluster rather than of one item, so the same request may
   * succeed later.
   */
  #firstOutage: Failure | undefined;

  recordSuccess(revision: Revision): void {
    this.#hasAnySucceeded = true;
    this.#noteRevision(revision);
  }

  #noteRevision(revision: unknown): void {
    if (typeof revision === 'number' && revision > this.revision) {
      this.revision = revision as Revision;
    }
  }

  /** Records the result of an item that failed. */
  recordFailure(key: string, itemFailure: Failure) {
    const { code, detail, extra } = itemFailure;
    this.#noteRevision(extra?.['revision']);
    if (code === 'COMMIT_UNKNOWN') this.#unknownCount += 1;
    if (errorRow(code).retryable) this.#firstOutage ??= itemFailure;
    // The name of the unique index that the write violates, if any.
    const index = extra?.['index'];
    const reason = extra?.['reason'];
    return {
      key,
      status: 'error',
      code,
      detail,
      ...(typeof index === 'string' && { index }),
      ...(typeof reason === 'string' && { reason }),
    };
  }

  /**
   * Fails the whole batch if there was an outage and no item succeeded. Clients and proxies decide
   * whether to retry by the status of the whole response, not of its items. The outage itself is
   * the answer only if no item can have been applied.
   */
  reply<Result>(results: readonly Result[]) {
    const outage = this.#firstOutage;
    if (this.#hasAnySucceeded || outage === undefined) return { results, revision: this.revision };
    if (this.#unknownCount === 0) return outage;
    const detail = `${this.#unknownCount} of ${results.length} items may have been applied, and others failed with ${outage.code}: read the keys, or retry with the same idempotency key.`;
    return failure('COMMIT_UNKNOWN', detail);
  }
}
