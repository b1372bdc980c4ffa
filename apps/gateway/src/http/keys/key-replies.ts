/**
 * Encodes the results of single-key operations as HTTP responses. Headers are built as one string,
 * which the hot edge (the fast path that bypasses Fastify) sends unchanged. That string is named
 * `fields` or `lines`.
 *
 * Invariant: no header value contains a line break. Numbers, times and encoded text cannot contain
 * one, the request id was validated earlier, and stored text is validated here (`expectSendable`).
 */
import { type Entry, jsonParts, type MessageSchema, operationOf, piecesOf } from '@kvstore/api';
import { checkTags, type Failure } from '@kvstore/contract';
import { closesConnection, problemResponse, REQUEST_ID_HEADER } from '@kvstore/nest-kit';
import {
  type AnswerMemory,
  checkContentType,
  checksumOf,
  entryOf,
  type Found,
  type OperationContext,
  type OutgoingValue,
  storedChecksumOf,
  decodeKey,
} from '@kvstore/service';
import type { Tag } from '@kvstore/state-machine';
import type { DeletedOutcome, PutOutcome } from '@kvstore/state-machine';
import { ENTRY_TYPE } from '../accept.ts';
import { entityTag, withWeakTagHint, currentEntityTag } from '../conditions.ts';
import { sendBytes, sendJson } from '../send-answer.ts';
import type { KeyExchange } from './key-exchange.ts';
import { shownType } from './shown-type.ts';
import { httpDate, isoTime } from './times.ts';

const ENTRY_SCHEMA = operationOf('List').reply.byName.get('entries')?.type as MessageSchema<Entry>;

const REVALIDATE_LINES = 'cache-control: no-cache\r\nvary: Accept\r\n';
const NO_STORE_LINES = 'cache-control: no-store\r\nvary: Accept\r\n';

/**
 * The `kv-tag-*` headers are added only while all headers fit in this size. Many proxies allow 4
 * KiB; the remainder is reserved for headers that the hot edge, CORS and caches add.
 */
const HEADER_BYTES_MAX = 3 * 1024;

/** Without CORS, any page could include a value of these types with `<script>` or `<link>`, and read it. */
const INCLUDABLE_TYPE = /script|css/i;

export interface KeyName {
  readonly namespace: string;
  readonly key: Uint8Array;
}

export function answerPut(exchange: KeyExchange, outcome: PutOutcome, name: KeyName): void {
  const key = decodeKey(name.key);
  const expires =
    outcome.expiresAt === undefined ? '' : `,"expires_at":"${isoTime(outcome.expiresAt)}"`;
  const body =
    `{"key":${JSON.stringify(key)},"namespace":"${name.namespace}","version":${outcome.version},` +
    `"revision":${outcome.revision},"created_at":"${isoTime(outcome.createdAt)}",` +
    `"updated_at":"${isoTime(outcome.updatedAt)}"${expires}}`;
  const fields =
    `content-type: application/json\r\netag: ${entityTag(outcome.revision)}\r\n` +
    `kv-revision: ${outcome.revision}\r\n${requestIdLine(exchange)}`;
  // `respond` writes a string as one byte per character, so only an ASCII body can be passed as a
  // string. The key is the one part that may not be ASCII. Such a key has more bytes than
  // characters.
  const isAscii = key.length === name.key.length;
  exchange.respond(outcome.version === 1 ? 201 : 200, fields, isAscii ? body : Buffer.from(body));
}

export function answerDeleted(exchange: KeyExchange, outcome: DeletedOutcome): void {
  exchange.respond(
    204,
    `kv-revision: ${outcome.revision}\r\n${requestIdLine(exchange)}`,
    undefined,
  );
}

export function answerValue(
  exchange: KeyExchange,
  found: Found,
  memory: AnswerMemory,
): Promise<void> | void {
  const { entry } = found;
  // The content type is normally the stored one. A browser that opens a UTF-8 value with a generic
  // type gets `text/plain`, so that it displays the value.
  const contentType = shownType(exchange.field('accept'), entry);
  const fields = entryHeaderLines(exchange, found, contentType);
  return sendBytes(exchange, { status: 200, fields }, entry.value, memory);
}

/** Sends a large value as it is stored. Propagates errors from reading the parts. */
export async function answerValueInParts(
  exchange: KeyExchange,
  found: Found,
  value: OutgoingValue,
): Promise<void> {
  const { contentType, contentEncoding } = found.entry;
  const coding = contentEncoding === undefined ? '' : encodingHeaderLines(contentEncoding);
  const lines = `${entryHeaderLines(exchange, found, contentType)}${coding}`;
  await exchange.respondParts(200, lines, value);
}

/**
 * The header lines for a value that is stored compressed. `coding` is the response's
 * `Content-Encoding`, or undefined if the value is sent decompressed.
 */
function encodingHeaderLines(coding: string | undefined): string {
  expectSendable(coding === undefined || /^[a-z]+$/.test(coding), 'content encoding');
  const line = coding === undefined ? '' : `content-encoding: ${coding}\r\n`;
  return `vary: Accept-Encoding\r\n${line}`;
}

/**
 * Sends a value that is stored compressed. The value in `found` is already in an encoding that the
 * client accepts. That may differ from the stored encoding, so the checksum is computed here.
 */
export function answerValueWithEncoding(
  exchange: KeyExchange,
  found: Found,
  memory: AnswerMemory,
): Promise<void> | void {
  const { contentType, contentEncoding, value } = found.entry;
  const lines = entryHeaderLines(exchange, found, contentType, checksumOf(value));
  const fields = `${lines}${encodingHeaderLines(contentEncoding)}`;
  return sendBytes(exchange, { status: 200, fields }, value, memory);
}

/** Sends the whole entry, with its value and metadata, as JSON. */
export function answerEntry(
  exchange: KeyExchange,
  name: KeyName,
  found: Found,
  context: OperationContext,
): Promise<void> | void {
  const entry = entryOf(name.namespace, decodeKey(name.key), found.entry);
  const fields = entryHeaderLines(exchange, found, ENTRY_TYPE, entry.checksum ?? undefined);
  const pieces = () => piecesOf(jsonParts(ENTRY_SCHEMA, entry));
  return sendJson(exchange, { status: 200, fields, pieces, isWrite: false }, context);
}

export function answerNotModified(exchange: KeyExchange, found: Found): void {
  const fields =
    `etag: ${entityTag(found.entry.modRevision)}\r\n${cacheLines(exchange)}` +
    `kv-revision: ${found.revision}\r\n${requestIdLine(exchange)}`;
  exchange.respond(304, fields, undefined);
}

/** A failed condition includes the current entity tag, so that the client can retry with it. */
export function answerFailure(exchange: KeyExchange, why: Failure): void {
  const failure = why.code === 'CONDITION_FAILED' ? withWeakTagHint(exchange, why) : why;
  const etag = currentEntityTag(failure);
  answerProblem(exchange, failure, etag === undefined ? '' : `etag: ${etag}\r\n`);
}

/** `extraHeaders` holds additional complete header lines. */
export function answerProblem(exchange: KeyExchange, failure: Failure, extraHeaders = ''): void {
  // Once part of a streamed value has been sent, no other response can follow.
  if (exchange.hasBegun) return;
  const { status, headers, body } = problemResponse(failure, exchange.requestId);
  let fields = '';
  for (const name in headers) fields += `${name}: ${headers[name]}\r\n`;
  if (closesConnection(failure)) exchange.closeAfterResponse();
  exchange.respond(status, fields + extraHeaders, body);
}

function entryHeaderLines(
  exchange: KeyExchange,
  found: Found,
  contentType: string,
  checksum = storedChecksumOf(found.entry),
): string {
  const { entry } = found;
  expectSendable(checkContentType(contentType) === undefined, 'content type');
  expectSendable(checkTags(entry.tags) === undefined, 'tags');
  let lines =
    `content-type: ${contentType}\r\netag: ${entityTag(entry.modRevision)}\r\n` +
    `last-modified: ${httpDate(entry.updatedAt)}\r\n${cacheLines(exchange)}` +
    `kv-version: ${entry.version}\r\nkv-create-revision: ${entry.createRevision}\r\n` +
    `kv-mod-revision: ${entry.modRevision}\r\nkv-created-at: ${isoTime(entry.createdAt)}\r\n` +
    `kv-checksum: ${checksum}\r\n` +
    `kv-revision: ${found.revision}\r\nx-content-type-options: nosniff\r\n` +
    `content-security-policy: sandbox\r\n${requestIdLine(exchange)}`;
  if (INCLUDABLE_TYPE.test(contentType)) lines += 'cross-origin-resource-policy: same-origin\r\n';
  if (entry.expiresAt !== undefined) lines += `kv-expires-at: ${isoTime(entry.expiresAt)}\r\n`;
  return entry.tags.length === 0 ? lines : withTags(lines, entry.tags);
}

/**
 * Adds a header for each tag that fits, and reports the number of omitted tags. A client can get
 * all tags by requesting the entry as JSON.
 */
function withTags(lines: string, tags: readonly Tag[]): string {
  let linesWithTags = lines;
  let omitted = 0;
  for (const { name, value } of tags) {
    const line = `kv-tag-${name}: ${encodeURIComponent(value)}\r\n`;
    if (linesWithTags.length + line.length <= HEADER_BYTES_MAX) linesWithTags += line;
    else omitted++;
  }
  return omitted === 0 ? linesWithTags : `${linesWithTags}kv-tags-omitted: ${omitted}\r\n`;
}

/**
 * A cache may keep a value that anyone can read, but must validate it each time. It must not keep
 * one that was read with credentials: a browser would still have it on disk after a logout.
 */
function cacheLines({ credentials }: KeyExchange): string {
  return credentials === undefined ? REVALIDATE_LINES : NO_STORE_LINES;
}

function requestIdLine({ requestId }: KeyExchange): string {
  return `${REQUEST_ID_HEADER}: ${requestId}\r\n`;
}

/**
 * Throws if a stored attribute is not valid in a header, which is possible for data from another
 * region or a backup. An ordinary error fails only this request, whereas an assertion would stop
 * the process.
 */
function expectSendable(isValid: boolean, attribute: string): void {
  if (!isValid) throw new Error(`the stored ${attribute} of this key cannot be sent in a header`);
}
