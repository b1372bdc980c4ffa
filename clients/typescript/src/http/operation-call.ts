/** Builds the HTTP request for any declared operation, and parses its reply. */
import { type Operations, routes } from '../gen/operations.ts';
import {
  checkArray,
  checkBoolean,
  checkCount,
  checkMembers,
  checkObject,
  checkPrintable,
  checkText,
  describeValue,
  invalid,
  rule,
  type Rules,
} from '../model/checks.ts';
import { checkDuration } from '../model/duration.ts';
import type { KvErrorCode } from '../model/errors.ts';
import { toJson } from '../model/json.ts';
import { type CallOptions, checkTags } from '../model/options.ts';
import { fromJsonBytes } from '../model/value.ts';
import { REMEMBERED_CODES, withUnknownItems } from './failed-attempts.ts';
import type { Answer } from './fetch.ts';
import type { HttpCall } from './http-call.ts';
import type { LaneName } from './lane.ts';

export type OperationName = keyof Operations;
export type RequestOf<Name extends OperationName> = Operations[Name]['request'];
export type ReplyOf<Name extends OperationName> = Operations[Name]['reply'];

export type Call = <Name extends OperationName>(
  name: Name,
  request: RequestOf<Name>,
  options?: CallOptions,
) => Promise<ReplyOf<Name>>;

type Fields = Record<string, unknown>;

const ENTRY_MEDIA_TYPE = 'application/vnd.kvstore.entry+json';
/** These operations are not sent as GET, but they change nothing, so they are retried like any read. */
const READS_WITH_A_BODY: ReadonlySet<OperationName> = new Set([
  'BatchGet',
  'SchemaCheck',
  'SchemaValidate',
  'SchemaValidateBatch',
  'Traverse',
]);

/** These operations do a bounded amount of work, unless they are asked to wait or to count. */
const QUICK_OPERATION =
  /^(?:Get|Put|Delete|Patch|SetTtl|List|History|Transaction|SeriesAppend)$|^(?:Batch|Lease|Lock)/;

/** The errors of leases and locks that are true whatever an earlier attempt did. */
const FINAL_LEASE_CODES: Partial<Record<OperationName, readonly KvErrorCode[]>> = {
  LeaseKeepAlive: ['LEASE_NOT_FOUND'],
  // The lease may be missing because an earlier attempt has revoked it.
  LeaseRevoke: REMEMBERED_CODES.filter((code) => code !== 'LEASE_NOT_FOUND'),
  LockAcquire: ['LEASE_NOT_FOUND', 'CONDITION_FAILED'],
};

interface Conditions {
  readonly exists?: boolean;
  readonly version?: number;
  readonly mod_revision_in?: readonly number[];
  readonly mod_revision_not_in?: readonly number[];
}

function checkRevisions(revisions: unknown, name: string): void {
  checkArray(revisions, name);
  for (const revision of revisions as readonly unknown[]) checkCount(revision, name);
}

const CONDITION_RULES: Rules = {
  exists: checkBoolean,
  version: checkCount,
  mod_revision_in: checkRevisions,
  mod_revision_not_in: checkRevisions,
};

/**
 * Checks a value that is not a string. The error message also mentions strings, because the caller,
 * `scalarText`, accepts them too.
 */
const checkScalar = rule(
  'a string, a finite number or a boolean',
  (value) => typeof value === 'boolean' || Number.isFinite(value),
);
const checkEncoding = rule('utf8 or base64', (value) => value === 'utf8' || value === 'base64');

interface CallDefaults {
  /** The default namespace, if the operation takes one and the request names none. */
  readonly namespace?: string;
  /** Whether a put keeps the key's existing expiry. */
  readonly keepsTtl?: boolean;
}

/**
 * Distributes the fields of a request over an HTTP call. Fields for the path, the headers and a raw
 * body are taken out of `remainingFields` one by one. The rest becomes the JSON body if the route has
 * one, and otherwise the query string.
 */
export function buildHttpCall<Name extends OperationName>(
  name: Name,
  request: RequestOf<Name>,
  { namespace = '', keepsTtl = false }: CallDefaults = {},
): HttpCall {
  if (!Object.hasOwn(routes, name)) throw invalid(`there is no operation ${describeValue(name)}`);
  checkObject(request, 'the request');
  // `bodyField` names the field that becomes the body. With '*', all remaining fields are sent as a
  // JSON body. With '', there is no body.
  const {
    method,
    path: template,
    body: bodyField,
    once: takesIdempotencyKey,
    namespaced,
    hasConsistency,
    proof,
  } = routes[name];
  const hasJsonBody = bodyField === '*';
  const remainingFields: Fields = {};
  if (namespaced && namespace !== '') remainingFields['namespace'] = namespace;
  for (const field of Object.keys(request)) {
    const each = (request as Fields)[field];
    // Only a JSON body can carry a null.
    const isAbsent = each === undefined || (each === null && !hasJsonBody);
    if (!isAbsent) remainingFields[field] = each;
  }
  const query = new URLSearchParams();
  const path = takePath(remainingFields, template, query);
  const headers: Record<string, string> = {};
  const idempotencyKey = takesIdempotencyKey ? takeField(remainingFields, 'idempotency_key') : '';
  if (idempotencyKey !== '') headers['idempotency-key'] = idempotencyKey;
  const isWrite = method !== 'GET' && !READS_WITH_A_BODY.has(name);
  const needsIdempotencyKey = takesIdempotencyKey && idempotencyKey === '';
  const finalCodes = FINAL_LEASE_CODES[name] ?? (takesIdempotencyKey ? REMEMBERED_CODES : []);
  const takesConsistency = hasConsistency && remainingFields['consistency'] === undefined;
  const lane = laneOf(name, request);
  const mayWait = lane === 'long-poll' || lane === 'catch-up';
  const isQuick = !mayWait && !remainingFields['count_only'] && QUICK_OPERATION.test(name);
  const traits = {
    isWrite,
    needsIdempotencyKey,
    finalCodes,
    lane,
    takesConsistency,
    isQuick,
    proof,
  };
  if (hasJsonBody) {
    headers['content-type'] = 'application/json';
    return {
      method,
      path: targetOf(path, query),
      headers,
      body: toJson(remainingFields) ?? '',
      ...traits,
    };
  }
  let body: string | Uint8Array | undefined;
  if (bodyField === 'patch') body = takePatchBody(remainingFields, headers);
  else if (bodyField !== '') body = takeValueBody(remainingFields, headers);
  if (name === 'Get') headers['accept'] = ENTRY_MEDIA_TYPE;
  if (keepsTtl) query.set('ttl', 'keep');
  const conditions = remainingFields['conditions'] as Conditions | undefined;
  if (conditions !== undefined) addConditions(headers, query, conditions);
  remainingFields['conditions'] = undefined;
  for (const field of Object.keys(remainingFields)) {
    const each = remainingFields[field];
    if (each !== undefined) addQueryParameter(query, name, field, each);
  }
  return {
    method,
    path: targetOf(path, query),
    headers,
    ...traits,
    ...(body !== undefined && { body }),
  };
}

function laneOf(name: OperationName, request: object): LaneName {
  const { wait, wait_seconds, wait_ms, min_revision } = request as Fields;
  if (wait || wait_seconds || wait_ms) return 'long-poll';
  if (name === 'LeaseKeepAlive') return 'renewal';
  return min_revision ? 'catch-up' : 'ordinary';
}

/** Unsets a field of `fields`, checks it, and returns it as text. An absent field gives ''. */
function takeField(fields: Fields, field: string, check = checkPrintable): string {
  const value = fields[field] ?? '';
  fields[field] = undefined;
  check(value, field);
  return scalarText(value, field);
}

/** A path template, split into text, a placeholder's field, its pattern, text, and so on. */
const partsByTemplate = new Map<string, readonly string[]>();

/** Fills the placeholders of a path template, such as `{name}` or `{key=**}`, from `fields`. */
function takePath(fields: Fields, template: string, query: URLSearchParams): string {
  const parts = partsByTemplate.get(template) ?? template.split(/\{(\w+)([^}]*)\}/);
  partsByTemplate.set(template, parts);
  let path = parts[0] as string;
  for (let at = 1; at < parts.length; at += 3) {
    const segment = takeSegment(fields, parts[at] as string, parts[at + 1] as string, query);
    path += segment + (parts[at + 2] as string);
  }
  return path;
}

function takeSegment(
  fields: Fields,
  field: string,
  pattern: string,
  query: URLSearchParams,
): string {
  const text = takeField(fields, field, scalarText);
  if (text === '' && pattern === '') throw invalid(`this operation needs the field ${field}`);
  if (!isDotSegment(text)) return encodeURIComponent(text);
  // A URL path cannot hold `.` or `..`, so such a value goes in the query, and its placeholder is
  // left empty. Only a placeholder with a pattern, such as `=**`, may be empty.
  if (pattern === '')
    throw invalid(
      `this operation has its ${field} in a URL, which cannot hold ${describeValue(text)}`,
    );
  query.set(field, text);
  return '';
}

function takePatchBody(fields: Fields, headers: Record<string, string>): string {
  const patch = takeField(fields, 'patch', checkText);
  if (patch === '')
    throw invalid('patch is empty: it must be JSON text, such as {"theme": "dark"}');
  headers['content-type'] = 'application/merge-patch+json';
  return patch;
}

function takeValueBody(fields: Fields, headers: Record<string, string>): Uint8Array {
  const bytes = valueBytesIn(fields);
  fields['value'] = undefined;
  fields['encoding'] = undefined;
  headers['content-type'] = takeField(fields, 'content_type') || 'application/octet-stream';
  const contentEncoding = takeField(fields, 'content_encoding');
  if (contentEncoding !== '') headers['content-encoding'] = contentEncoding;
  return bytes;
}

function scalarText(value: unknown, field: string): string {
  if (typeof value === 'string') checkText(value, field);
  else checkScalar(value, field);
  return String(value);
}

function valueBytesIn(fields: Fields): Uint8Array {
  checkText(fields['value'], 'value');
  checkEncoding(fields['encoding'] ?? 'utf8', 'encoding');
  try {
    return fromJsonBytes(fields);
  } catch (thrown) {
    throw invalid('value is not base64', thrown);
  }
}

/** `followsUnknown`: an earlier attempt may have been applied. */
export function parseReply<Name extends OperationName>(
  name: Name,
  { text, headers }: Answer,
  followsUnknown = false,
): ReplyOf<Name> {
  const parsed = text === '' ? {} : (JSON.parse(text) as object);
  const hasItemOutcomes = name === 'BatchPut' || name === 'BatchDelete';
  const document = followsUnknown && hasItemOutcomes ? withUnknownItems(parsed) : parsed;
  const { answer: replyField } = routes[name];
  // `replyField` says what the response body holds:
  //   ''         the whole reply
  //   'value'    also the whole reply, because `buildHttpCall` asks for it through the Accept header
  //   otherwise  only the reply's field of that name
  if (replyField !== '' && replyField !== 'value') return { [replyField]: document };
  const revision = Number(headers.get('kv-revision') ?? 0);
  return { ...document, ...(revision > 0 && !('revision' in document) && { revision }) };
}

/**
 * Whether the key is `.` or `..`. URL parsers remove these path segments even if they are escaped,
 * so such a key is sent in the query string.
 */
export function isDotSegment(key: string): boolean {
  return key === '.' || key === '..';
}

function targetOf(path: string, query: URLSearchParams): string {
  const text = query.toString();
  return text === '' ? path : `${path}?${text}`;
}

function addConditions(
  headers: Record<string, string>,
  query: URLSearchParams,
  conditions: Conditions,
): void {
  checkMembers(conditions, 'conditions', CONDITION_RULES);
  const {
    exists,
    version,
    mod_revision_in: allowedRevisions = [],
    mod_revision_not_in: excludedRevisions = [],
  } = conditions;
  if (version !== undefined) query.set('if_version', String(version));
  if (exists === true) headers['if-match'] = '*';
  if (exists === false) headers['if-none-match'] = '*';
  // Where two conditions need the same header, the stricter one is sent: matching a revision
  // implies that the key exists, and an absent key has none of the excluded revisions.
  if (allowedRevisions.length > 0) headers['if-match'] = entityTagsOf(allowedRevisions);
  if (excludedRevisions.length > 0 && exists !== false)
    headers['if-none-match'] = entityTagsOf(excludedRevisions);
}

function entityTagsOf(revisions: readonly number[]): string {
  return revisions.map((revision) => `"${revision}"`).join(', ');
}

/** Fields with their default value are omitted, unless the omission would change the meaning. */
function addQueryParameter(
  query: URLSearchParams,
  operation: string,
  name: string,
  value: unknown,
): void {
  if (name === 'tags') {
    checkTags(value, name);
    for (const [tag, text] of Object.entries(value as object))
      query.append('tag', `${tag}=${text}`);
  } else if (name === 'eq') {
    checkArray(value, name);
    for (const each of value as readonly unknown[]) query.append(name, scalarText(each, name));
  } else if (name === 'keep_ttl' && value === true) {
    query.append('ttl', 'keep');
  } else if (name === 'ttl_seconds') {
    addTtlParameter(query, operation, value);
  } else if (operation === 'SeriesDelete' && ['from', 'to'].includes(name)) {
    // Send even an empty or zero bound, because omitting it would widen the range to delete.
    query.set(name, scalarText(value, name));
  } else if (value !== '' && value !== 0 && value !== false) {
    if (name === 'wait_seconds') query.set('wait', `${scalarText(value, name)}s`);
    else query.set(name, scalarText(value, name));
  }
}

function addTtlParameter(query: URLSearchParams, operation: string, ttl: unknown): void {
  const ms = checkDuration(ttl, 'ttl_seconds');
  if (ttl !== 0) {
    query.append('ttl', `${ms}ms`);
    return;
  }
  // A TTL of 0 (no expiry) is normally the default, and is omitted. But `SetTtl` requires a TTL,
  // and `Patch` without one keeps the key's expiry, so both get an explicit `none`.
  if (operation === 'SetTtl' || operation === 'Patch') query.append('ttl', 'none');
}
