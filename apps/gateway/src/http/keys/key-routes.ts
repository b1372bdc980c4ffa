/**
 * The request decoders and response encoders of `/api/v1/keys/{key}`, independent of any framework.
 * `KeysController` calls them for requests that come through Nest, and `Gateway` calls them for the
 * hot routes, which bypass Nest.
 *
 * Encoding a GET does more than format the result. It evaluates the conditional headers, reads the
 * chunks of a large value, and decompresses a stored value whose encoding the client does not
 * accept.
 */
import type { GetRequest, PutRequest } from '@kvstore/cluster-client';
import {
  conditionFailed,
  failure,
  FailureException,
  isFailure,
  orThrow,
  refuse,
} from '@kvstore/contract';
import {
  type Calls,
  DEFAULT_CONTENT_TYPE,
  type DeleteInput,
  type Endpoint,
  type Found,
  type GetInput,
  isChunked,
  lengthOnlyValue,
  type OperationContext,
  type PutInput,
  TimeLeft,
  readWholeChunkedValue,
  streamChunkedValue,
  WAIT,
} from '@kvstore/service';
import { Semaphore } from '@kvstore/std';
import { wantsEntry } from '../accept.ts';
import type { BodyReadResult } from '../body.ts';
import { evaluateRead, parseReadConditions, parseWriteConditions } from '../conditions.ts';
import { codingOf, needsDecompression, decompressedFor } from '../content-coding.ts';
import { digestsIn, verifiedParts, verifyBody } from '../digests.ts';
import type { KeyExchange, KeyFields } from './key-exchange.ts';
import {
  answerValueWithEncoding,
  answerDeleted,
  answerEntry,
  answerFailure,
  answerNotModified,
  answerValueInParts,
  answerPut,
  answerValue,
} from './key-replies.ts';
import {
  booleanOf,
  consistencyOf,
  durationOf,
  integerOf,
  namespaceOf,
  refuseEmptyTime,
  revisionOf,
  tagsOf,
  timeoutOf,
} from '../parameters.ts';
import { parseQuery, type ParameterTable, type Query } from '../query.ts';
import { parseKeyTarget } from '../request-target.ts';

export const PUT_PARAMETERS: ParameterTable = {
  namespace: 'single',
  ttl: 'single',
  tag: 'repeated',
  if_version: 'single',
  lease: 'single',
  message: 'single',
  timeout: 'single',
};
export const GET_PARAMETERS: ParameterTable = {
  namespace: 'single',
  revision: 'single',
  time: 'single',
  consistency: 'single',
  min_revision: 'single',
  wait: 'single',
  timeout: 'single',
};
export const DELETE_PARAMETERS: ParameterTable = {
  namespace: 'single',
  strict: 'single',
  if_version: 'single',
  message: 'single',
  timeout: 'single',
};

/**
 * The memory for a decompression (window and output) is not known in advance, so a process runs
 * only two at a time.
 */
const decompressionSlots = new Semaphore(2);
const DECOMPRESSION_BUSY = failure(
  'OVERLOADED',
  'Too many values are being decompressed. Try again, or send Accept-Encoding.',
  { retryAfterMs: 1_000 },
);

const HAS_WAIT = /^[^?]*\?(.*&)?wait=/;

export class KeyRoutes {
  readonly put: Endpoint<KeyExchange>;
  readonly delete: Endpoint<KeyExchange>;
  readonly #get: Endpoint<KeyExchange>;
  readonly #longPoll: Endpoint<KeyExchange>;

  constructor(calls: Calls) {
    const fail = answerFailure;
    const get = { decode: decodeGet, encode: encodeGet, fail };
    this.put = calls.endpoint('rest', 'Put', { decode: decodePut, encode: answerPut, fail });
    this.#get = calls.endpoint('rest', 'Get', get);
    // Long polls (`?wait=`) get their own metric label, so that they do not distort the latency of
    // reads.
    this.#longPoll = calls.endpoint('rest', 'Get', get, WAIT);
    const remove = { decode: decodeDelete, encode: answerDeleted, fail };
    this.delete = calls.endpoint('rest', 'Delete', remove);
  }

  /** Also serves HEAD. */
  get(exchange: KeyExchange): Promise<void> {
    return HAS_WAIT.test(exchange.target) ? this.#longPoll(exchange) : this.#get(exchange);
  }
}

const EMPTY_KEY_MESSAGE =
  'The key is empty. To list or delete multiple keys, omit the trailing slash, as in /api/v1/keys?prefix=users/.';

/** Parses the key and the query from the request's URL. Also sets `exchange.timeoutMs` from the query. */
function decodeTarget(
  exchange: KeyExchange,
  parameters: ParameterTable,
): { readonly key: Uint8Array; readonly query: Query } {
  const target = orThrow(parseKeyTarget(exchange.target));
  // A GET or DELETE with an empty key probably meant `/api/v1/keys`, without the trailing slash.
  // Say so before parsing the query, which would fail with a less helpful error.
  const isPut = parameters === PUT_PARAMETERS;
  if (target.key.length === 0 && !isPut) refuse(EMPTY_KEY_MESSAGE, 'key');
  const query = orThrow(parseQuery(target.query, parameters));
  exchange.timeoutMs = timeoutOf(query);
  return { key: target.key, query };
}

function decodePut(exchange: KeyExchange, principal: string): PutInput | Promise<PutInput> {
  const { key, query } = decodeTarget(exchange, PUT_PARAMETERS);
  const put = putAttributesOf(exchange, key, query, principal);
  // The checksums of the body that the client has sent in headers, if any.
  const digests = digestsIn(exchange);
  // Completes the put with the body, which is a whole value, a failure, or a large value that
  // arrives in parts.
  const withValue = (value: BodyReadResult): PutInput => {
    if (value instanceof Uint8Array) {
      if (digests !== undefined) verifyBody(value, digests);
      put.value = value;
      return put;
    }
    if (isFailure(value)) throw new FailureException(value);
    const parts = digests === undefined ? value.parts : verifiedParts(value.parts, digests);
    return { ...put, value: { ...value, parts } };
  };
  const body = exchange.readValue();
  return body instanceof Promise ? body.then(withValue) : withValue(body);
}

const NO_VALUE = new Uint8Array(0);

/**
 * Builds a put request with an empty `value`, which the caller sets once the body is read.
 * Assigning to an existing field is faster than copying the object with a spread.
 */
function putAttributesOf(
  headers: KeyFields,
  key: Uint8Array,
  query: Query,
  principal: string,
): Omit<PutRequest, 'value'> & { value: Uint8Array } {
  const lease = integerOf(query, 'lease');
  const attributes = {
    kind: 'put' as const,
    namespace: namespaceOf(query),
    key,
    conditions: parseWriteConditions(headers, integerOf(query, 'if_version')),
    principal,
    idempotencyKey: headers.field('idempotency-key'),
    message: query.get('message') || undefined,
    contentType: headers.field('content-type') ?? DEFAULT_CONTENT_TYPE,
    tags: tagsOf(query),
    ttlMs: query.get('ttl') === 'keep' ? ('keep' as const) : durationOf(query, 'ttl'),
    value: NO_VALUE,
  };
  const withLease = lease === undefined ? attributes : { ...attributes, lease };
  if (headers.field('content-range') !== undefined) {
    refuse('Content-Range is not supported: a PUT replaces the whole value.');
  }
  const contentEncoding = codingOf(headers.field('content-encoding'));
  return contentEncoding === undefined ? withLease : { ...withLease, contentEncoding };
}

interface HttpGet extends GetInput {
  readonly conditions: ReturnType<typeof parseReadConditions>;
  /** Whether the client wants the value and its metadata as JSON, instead of the raw value. */
  readonly isEntryView: boolean;
}

function decodeGet(exchange: KeyExchange): HttpGet {
  const { key, query } = decodeTarget(exchange, GET_PARAMETERS);
  const minRevision = revisionOf(query, 'min_revision');
  const read = {
    namespace: namespaceOf(query),
    key,
    consistency: consistencyOf(query, minRevision),
    minRevision,
    atRevision: revisionOf(query, 'revision'),
  };
  const time = query.get('time');
  if (time === '') refuseEmptyTime();
  const conditions = parseReadConditions(exchange);
  const isEntryView = wantsEntry(exchange.field('accept'));
  const ms = waitMsOf(exchange, read, query);
  // A long poll waits as long as `clientHasRevision` says that the client already has the key's current
  // version.
  const wait: GetInput['wait'] =
    ms === 0
      ? undefined
      : {
          ms,
          clientHasRevision: (modRevision) =>
            evaluateRead(conditions, modRevision) === 'not-modified',
        };
  return { read, time, wait, conditions, isEntryView };
}

function encodeGet(
  exchange: KeyExchange,
  found: Found,
  { read, conditions, isEntryView }: HttpGet,
  context: OperationContext,
): void | Promise<void> {
  const { entry, revision } = found;
  const verdict = evaluateRead(conditions, entry.modRevision);
  if (verdict === 'failed') {
    const extra = { mod_revision: entry.modRevision, version: entry.version, revision };
    throw new FailureException(conditionFailed('mismatch', 'If-Match does not hold.', { extra }));
  }
  if (verdict === 'not-modified') return answerNotModified(exchange, found);
  if (isEntryView) return answerEntry(exchange, read, found, context);
  const isCompressed = entry.contentEncoding !== undefined;
  if (isCompressed && needsDecompression(exchange.field('accept-encoding'), entry))
    return answerDecompressed(exchange, found, context);
  if (isChunked(entry)) return answerChunked(exchange, found, context);
  if (isCompressed) return answerValueWithEncoding(exchange, found, context.memory);
  return answerValue(exchange, found, context.memory);
}

async function answerDecompressed(
  exchange: KeyExchange,
  found: Found,
  context: OperationContext,
): Promise<void> {
  const { memory, timeoutMs } = context;
  const value = isChunked(found.entry)
    ? orThrow(await readWholeChunkedValue(found, context))
    : found.entry.value;
  const timeLeft = new TimeLeft(timeoutMs);
  // Give up if the timeout has expired while waiting for the semaphore.
  const decompress = async () =>
    timeLeft.ms < 1
      ? DECOMPRESSION_BUSY
      : decompressedFor(exchange.field('accept-encoding'), { ...found.entry, value });
  // `memory.read` reserves memory for the decompressed value. If the value does not fit, it is
  // dropped, and decompressed again once there is room.
  const entry = orThrow(
    await memory.read<Found['entry']>(
      () => decompressionSlots.run(decompress),
      (plain) => plain.value.length,
      timeoutMs,
    ),
  );
  return answerValueWithEncoding(exchange, { ...found, entry }, memory);
}

async function answerChunked(
  exchange: KeyExchange,
  found: Found,
  context: OperationContext,
): Promise<void> {
  const isHead = exchange.method === 'HEAD';
  const value = isHead
    ? lengthOnlyValue(found.entry)
    : orThrow(await streamChunkedValue(found, context));
  return answerValueInParts(exchange, found, value);
}

const WAIT_MS_MAX = 60_000;

/**
 * How long the answer may wait if the client already has the current value, in milliseconds. 0
 * means no wait.
 */
function waitMsOf(headers: KeyFields, { atRevision }: GetRequest, query: Query): number {
  if (query.get('wait') === undefined) return 0;
  const waitMs = durationOf(query, 'wait') ?? 0;
  if (waitMs > WAIT_MS_MAX) refuseWait('must be at most 60 s');
  if (headers.field('if-none-match') === undefined) refuseWait('needs If-None-Match with an ETag');
  if (atRevision !== undefined || query.get('time') !== undefined)
    refuseWait('cannot be combined with revision or time: the past never changes');
  return waitMs;
}

function refuseWait(why: string): never {
  refuse(`The query parameter wait ${why}.`);
}

function decodeDelete(exchange: KeyExchange, principal: string): DeleteInput {
  const { key, query } = decodeTarget(exchange, DELETE_PARAMETERS);
  const strict = booleanOf(query, 'strict');
  const command = {
    kind: 'delete' as const,
    namespace: namespaceOf(query),
    key,
    conditions: parseWriteConditions(exchange, integerOf(query, 'if_version')),
    principal,
    idempotencyKey: exchange.field('idempotency-key'),
    message: query.get('message') || undefined,
  };
  return { command, strict };
}
