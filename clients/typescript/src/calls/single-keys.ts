/**
 * Builds the requests for single-key calls, which are sent individually or batched. Reads are
 * combined into a batch, in which each read has its own result. Writes are combined into one
 * transaction, so the store keeps one generated idempotency key for all of them, and a retry
 * applies none twice.
 *
 * Each call becomes an item, and only items with the same `scope` share a batch. An item with
 * `needsOwnRequest` shares none. An item that ends up alone is sent by its `singleKeyCall`, such as
 * a plain PUT. Two kinds of items have no `singleKeyCall`, and are sent as a batch of one:
 *   - Increments, for which there is no single-key request.
 *   - Calls on the keys `.` and `..` (dot segments), provided that a batch can express the call.
 *     A URL path cannot hold those keys.
 */
import type {
  Conditions,
  OperationCondition,
  TransactionOperation,
  TransactionResult,
} from '../gen/operations.ts';
import { JSON_TYPE } from '../gen/value-kind.ts';
import type { Answer } from '../http/fetch.ts';
import { buildHttpCall, isDotSegment } from '../http/operation-call.ts';
import { checkInteger, checkName, checkOptions, givenOptions } from '../model/checks.ts';
import { millisecondsOf, wholeSeconds } from '../model/duration.ts';
import { Entry, type JsonEntry } from '../model/entry.ts';
import { errorFromProblem, KvError, type Problem } from '../model/errors.ts';
import {
  callOptionsOf,
  conditionsOf,
  type DeleteOptions,
  INCREMENT_RULES,
  type IncrementOptions,
  leaseField,
  messageField,
  type MessageOptions,
  PUT_RULES,
  type PutOptions,
  READ_RULES,
  type ReadOptions,
  readRequestFields,
  WRITE_RULES,
  type WriteOptions,
} from '../model/options.ts';
import { bytesOf, encodeValue, jsonBytesOf } from '../model/value.ts';
import type { Written } from '../model/written.ts';
import type { BatchItem, BatchKind } from './batches.ts';

export interface NamespacedKey {
  readonly namespace: string;
  readonly key: string;
}

type KeyItem = BatchItem & NamespacedKey;

export interface WriteItem extends KeyItem {
  /**
   * An idempotency key that the caller chose, as a request field. A write that has one never shares
   * a batch, but may be a batch of one. So a batch takes this field from its first item.
   */
  readonly idempotency?: { readonly idempotency_key?: string };
  /** It is a part of the scope, so all items of a batch have the same one. */
  readonly message?: string | undefined;
  /**
   * Builds the write for a transaction. A large value that is sent alone is never converted to text.
   * Why a function: V8 creates an object literal with a getter slowly.
   */
  readonly buildOperation: () => TransactionOperation;
  /** The write to send instead if a schema of the store refuses this one. */
  readonly jsonFallback?: (() => WriteItem) | undefined;
}

export interface GetItem extends KeyItem {
  /** The read options, such as the consistency, as request fields. */
  readonly requestFields: ReturnType<typeof readRequestFields>;
}

const KIB = 1_024;
/** The size of a write in a transaction, apart from its key, value and tags. */
const FIELDS_BYTES = 200;
const TAG_BYTES = 330;

export const WRITE_BATCH_KIND: BatchKind<WriteItem> = {
  itemsMax: 512,
  bytesMax: 340 * KIB,
  // An estimate: a UTF-16 code unit takes up to three bytes in UTF-8.
  estimateBytes: ({ key, buildOperation }) => {
    const { value = '', tags = {} } = buildOperation();
    return FIELDS_BYTES + 3 * (key.length + value.length) + TAG_BYTES * Object.keys(tags).length;
  },
  buildRequest: (items) =>
    buildHttpCall('Transaction', {
      namespace: items[0]?.namespace ?? '',
      operations: items.map(({ buildOperation }) => buildOperation()),
      ...items[0]?.idempotency,
      ...messageField(items[0] ?? {}),
    }),
  parseResults: ({ text }) => {
    const { revision, results } = JSON.parse(text) as {
      readonly revision: number;
      readonly results: readonly TransactionResult[];
    };
    return results.map((result) => resultOf(result, revision));
  },
};

/**
 * Converts the result of one operation to what its call returns: whether the key existed for a
 * delete, the new number for an `add`, and the version and revision for a put.
 */
export function resultOf(
  { type, version = 0, existed, number }: TransactionResult,
  revision: number,
) {
  if (type === 'delete') return existed === true;
  return type === 'add' ? number : ({ version, revision } satisfies Written);
}

/** The result of one item in a batch response. */
export interface JsonResult extends Problem {
  readonly key: string;
  readonly status: 'ok' | 'error';
}

export const GET_BATCH_KIND: BatchKind<GetItem> = {
  // Batches stay small, so that later reads are sent while earlier ones are being answered.
  itemsMax: 256,
  bytesMax: 1_000 * KIB,
  // A key takes up to three bytes per UTF-16 code unit, plus two quotes and a comma.
  estimateBytes: ({ key }) => 3 * key.length + 3,
  buildRequest: (items) =>
    buildHttpCall('BatchGet', {
      namespace: items[0]?.namespace ?? '',
      ...items[0]?.requestFields,
      keys: items.map(({ key }) => key),
    }),
  parseResults: ({ text }) => {
    const { results } = JSON.parse(text) as { readonly results: readonly JsonResult[] };
    return results.map(entryOrError);
  },
};

/** Batch items carry only an error code, so the retryable codes of the error table are repeated here. */
const RETRYABLE_CODES: ReadonlySet<unknown> = new Set([
  'RATE_LIMITED',
  'OVERLOADED',
  'NO_LEADER',
  'NOT_PRIMARY',
  'UNAVAILABLE',
  'DEADLINE_EXCEEDED',
]);

export function entryOrError(result: JsonResult): Entry | KvError | undefined {
  if (result.status === 'ok') return new Entry(result);
  if (result.code === 'KEY_NOT_FOUND') return undefined;
  return errorFromProblem({ ...result, retryable: RETRYABLE_CODES.has(result.code) });
}

/** The largest binary value (sent in base64) and the longest text that may share a batch. */
const SHARING_BYTES_MAX = 8 * KIB;
const SHARING_CODE_UNITS_MAX = 64 * KIB;
/**
 * A value above this size fits no batch, not even a batch of one. The store receives such values in
 * parts, and accepts only a few of them concurrently. Their items are marked `isLarge`, which
 * limits how many are sent at once.
 */
const SMALL_VALUE_BYTES_MAX = 320 * KIB;

/** How a string without a content type is stored: as text, or as JSON if a schema refuses text. */
export type StringForm = 'text' | 'text-or-json';

export function buildPutItem(
  target: NamespacedKey,
  value: unknown,
  written: PutOptions,
  strings: StringForm = 'text',
): WriteItem {
  checkName(target.key, 'the key');
  const options = givenOptions(written, PUT_RULES);
  const encoded = encodeValue(value, options.contentType);
  const { ttl, tags, contentEncoding } = options;
  const keepsTtl = ttl === 'keep';
  const ttlSeconds = ttl === undefined || keepsTtl ? undefined : millisecondsOf(ttl) / 1_000;
  const conditions = conditionsOf(options);
  const idempotency = idempotencyField(options);
  const message = messageField(options);
  const fields = {
    content_type: encoded.contentType,
    ...(contentEncoding !== undefined && { content_encoding: contentEncoding }),
    ...(ttlSeconds !== undefined && { ttl_seconds: ttlSeconds }),
    ...(tags && { tags: { ...tags } }),
    ...leaseField(options),
  };
  // Binary values are measured in bytes, and text in UTF-16 code units.
  const binaryLength = encoded.bytes?.length ?? 0;
  const codeUnits = encoded.text?.length ?? 0;
  const isTooLargeToShareBatch =
    binaryLength > SHARING_BYTES_MAX || codeUnits > SHARING_CODE_UNITS_MAX;
  // A put in a batch can have a TTL only in whole seconds, and cannot keep the key's current TTL.
  const hasWholeSeconds = ttlSeconds === undefined || Number.isInteger(ttlSeconds);
  const isTtlBatchable = hasWholeSeconds && !keepsTtl;
  // A batch of one can carry a value that is too large to share a batch.
  const prefersBatchOfOne =
    isDotSegment(target.key) && isTtlBatchable && bytesOf(encoded).length <= SMALL_VALUE_BYTES_MAX;
  const isPlainString = encoded.text === value && options.contentType === undefined;
  const mayResendAsJson = strings === 'text-or-json' && isPlainString;
  // Why no spread of `baseWriteOf`: V8 is slow to add members to a copy, and puts are frequent.
  return {
    namespace: target.namespace,
    key: target.key,
    scope: writeScopeOf(target, options),
    message: options.message,
    options: callOptionsOf(options),
    needsOwnRequest: needsOwnRequest(options) || isTooLargeToShareBatch || !isTtlBatchable,
    // A string can take up to three bytes for each UTF-16 code unit.
    isLarge: binaryLength > SMALL_VALUE_BYTES_MAX || codeUnits > SMALL_VALUE_BYTES_MAX / 3,
    idempotency,
    jsonFallback: mayResendAsJson
      ? () => buildPutItem(target, value, { ...options, contentType: JSON_TYPE })
      : undefined,
    buildOperation: () => ({
      type: 'put',
      key: target.key,
      ...jsonBytesOf(encoded),
      ...fields,
      ...transactionConditions(conditions),
    }),
    singleKeyCall: prefersBatchOfOne
      ? undefined
      : {
          buildRequest: () => {
            const request = {
              ...target,
              ...fields,
              ...idempotency,
              ...message,
              ...(conditions && { conditions }),
              // The body is set below, without another copy of the value.
              value: '',
            };
            // Text stays a string, which a mock can match.
            const body = encoded.bytes ?? encoded.text ?? '';
            return { ...buildHttpCall('Put', request, { keepsTtl }), body };
          },
          parseResult: ({ text }) => {
            const { version, revision } = JSON.parse(text) as Written;
            return { version, revision };
          },
        },
  };
}

export function buildDeleteItem(target: NamespacedKey, written: DeleteOptions): WriteItem {
  checkName(target.key, 'the key');
  const options = givenOptions(written, WRITE_RULES);
  const idempotency = idempotencyField(options);
  const message = messageField(options);
  const conditions = conditionsOf(options);
  return {
    ...baseWriteOf(target, options),
    needsOwnRequest: needsOwnRequest(options),
    freesSpace: true,
    idempotency,
    buildOperation: () => ({
      type: 'delete',
      key: target.key,
      ...transactionConditions(conditions),
    }),
    // With `strict`, deleting a missing key fails with KEY_NOT_FOUND. So a success means that the
    // key existed.
    singleKeyCall: isDotSegment(target.key)
      ? undefined
      : {
          buildRequest: () =>
            buildHttpCall('Delete', {
              ...target,
              strict: true,
              ...idempotency,
              ...message,
              ...(conditions && { conditions }),
            }),
          parseResult: () => true,
        },
  };
}

export function buildIncrementItem(
  target: NamespacedKey,
  by: number,
  written: IncrementOptions,
): WriteItem {
  checkName(target.key, 'the key');
  checkInteger(by, 'the amount');
  const options = givenOptions(written, INCREMENT_RULES);
  const { ttl = 'keep' } = options;
  const operation = {
    type: 'add',
    key: target.key,
    by,
    ...(ttl !== 'keep' && { ttl_seconds: wholeSeconds(ttl) }),
  } as const;
  return {
    ...baseWriteOf(target, options),
    buildOperation: () => operation,
    singleKeyCall: undefined,
  };
}

/** Builds the item for a read. A read at a given `revision` or `time` always uses the single-key request. */
export function buildGetItem(target: NamespacedKey, options: ReadOptions): GetItem {
  checkName(target.key, 'the key');
  checkOptions(options, READ_RULES);
  const read = readRequestFields(options);
  const { consistency = '', min_revision: minRevision = '' } = read;
  const readsPast = read.revision !== undefined || read.time !== undefined;
  return {
    namespace: target.namespace,
    key: target.key,
    scope: `${target.namespace} ${consistency} ${minRevision}`,
    options: callOptionsOf(options),
    needsOwnRequest: readsPast,
    requestFields: read,
    singleKeyCall:
      isDotSegment(target.key) && !readsPast
        ? undefined
        : {
            buildRequest: () => ({
              ...buildHttpCall('Get', { ...target, ...read }),
              expectedCode: 'KEY_NOT_FOUND',
            }),
            parseResult: parseEntry,
          },
  };
}

/** The only error that gets here is KEY_NOT_FOUND. */
function parseEntry({ status, text }: Answer): Entry | undefined {
  return status >= 400 ? undefined : new Entry(JSON.parse(text) as JsonEntry);
}

/**
 * A write with a condition or an idempotency key needs its own request, so that these do not affect
 * other writes.
 */
function needsOwnRequest(options: WriteOptions): boolean {
  return conditionsOf(options) !== undefined || options.idempotencyKey !== undefined;
}

function idempotencyField({ idempotencyKey }: WriteOptions) {
  return idempotencyKey === undefined ? {} : { idempotency_key: idempotencyKey };
}

function baseWriteOf(target: NamespacedKey, options: MessageOptions) {
  return {
    ...target,
    scope: writeScopeOf(target, options),
    message: options.message ?? undefined,
    needsOwnRequest: false,
    options: callOptionsOf(options),
  };
}

/** A revision has one message, so writes with different ones never share a transaction. */
function writeScopeOf({ namespace }: NamespacedKey, { message }: MessageOptions): string {
  return message ? JSON.stringify([namespace, message]) : namespace;
}

/** Converts the conditions to the form that a transaction uses. */
function transactionConditions(
  conditions: Conditions | undefined,
): Pick<TransactionOperation, 'conditions'> {
  if (conditions === undefined) return {};
  const { exists, version, mod_revision_in: [revision] = [] } = conditions;
  const all: OperationCondition = {
    ...(exists !== undefined && { if_exists: exists }),
    ...(version !== undefined && { if_version_match: version }),
    ...(revision !== undefined && { if_revision_match: revision }),
  };
  return { conditions: [all] };
}

export async function undefinedIfNotFound<Found>(
  found: Promise<Found>,
): Promise<Found | undefined> {
  try {
    return await found;
  } catch (thrown) {
    if (KvError.is(thrown, 'KEY_NOT_FOUND')) return undefined;
    throw thrown;
  }
}
