/**
 * Converts an HTTP request to the request message of its method, from path, query, header fields
 * and JSON body. Unknown parameters and fields are rejected. Throws `FieldError` for an invalid
 * JSON body, and `FailureException` for other problems.
 *
 * There are two decoders: `requestDecoder` for requests that come through Fastify, and
 * `hotRequestDecoder` for the hot edge (the fast path that bypasses Fastify).
 */
import { isUtf8 } from 'node:buffer';
import {
  type Conditions,
  decodeJson,
  type MessageSchema,
  newMessage,
  operationOf,
  parseJson,
  type Route,
} from '@kvstore/api';
import { FailureException, orThrow, refuse } from '@kvstore/contract';
import type { HttpRequest } from '@kvstore/nest-kit';
import { checkIdempotencyKey } from '@kvstore/service';
import type { Condition } from '@kvstore/state-machine';
import { readSmallBody } from '../body.ts';
import { refuseConditions, parseWriteConditions } from '../conditions.ts';
import { refuseCoding } from '../content-coding.ts';
import { digestsIn, verifyBody, verifyBodyAgainstHeaders } from '../digests.ts';
import type { HttpCall } from '../http-call.ts';
import { refuseBodyOfDelete } from '../ignored-body.ts';
import type { HotExchange, KeyFields } from '../keys/key-exchange.ts';
import { integerOf, timeoutOf } from '../parameters.ts';
import { parseQuery, type Query } from '../query.ts';
import { parseKeyTarget, queryOf } from '../request-target.ts';
import { leaseBody } from './lease-body.ts';
import { checkOperands, type WriteLists } from './missing-values.ts';
import { patchIn } from './patch-body.ts';
import { pathFields, queryFields } from './query-fields.ts';
import { transactionBody } from './transaction-body.ts';
import { valueFormOf } from './value-form.ts';

type MessageFields = Record<string, unknown>;

/** The wildcard field `{key=**}` at the end of a route, its value, and the query string that remains. */
interface PathWildcard {
  readonly field: string;
  readonly value: string;
  readonly query: string;
}

/**
 * Returns the decoder for a route. `route.body` names the request field that the body holds, and
 * `*` means all fields outside the path. The decoder also sets two fields of the call from the
 * query: `timeoutMs`, and `valueForm` (whether the answer shows JSON values as text or as JSON).
 */
export function requestDecoder<Message>(
  schema: MessageSchema,
  route: Route,
): (call: HttpCall) => Promise<Message> {
  const pathFieldNames = pathFields(route.path);
  const queryReader = queryFields(schema, route);
  const wildcardField = /\{(\w+)=\*\*\}$/.exec(route.path)?.[1];
  return async (call) => {
    const { request } = call;
    const wildcard =
      wildcardField === undefined ? undefined : wildcardOf(call.target, route.path, wildcardField);
    const query = orThrow(
      parseQuery(wildcard?.query ?? queryOf(call.target), queryReader.table, pathFieldNames),
    );
    // The fields that are set here, and do not go through `decodeBody`.
    const presetFields: MessageFields = {
      ...pathValues(request, schema, pathFieldNames, wildcard),
      ...queryReader.read(query),
      ...headerValues(call, schema, query),
    };
    if (!route.body && route.method === 'DELETE') await refuseBodyOfDelete(request.raw);
    if (route.body === 'patch')
      presetFields['patch'] = patchIn(call, await readVerifiedBody(request));
    const message =
      route.body === '*'
        ? decodeBody(await readVerifiedBody(request), schema, presetFields)
        : newMessage(schema);
    call.valueForm = valueFormOf(query.get('values'));
    call.timeoutMs = timeoutOf(query);
    return Object.assign(message as MessageFields, presetFields) as Message;
  };
}

/**
 * Like `requestDecoder`, but synchronous, because the body has already arrived. The caller reads
 * the fields of the path.
 */
export function hotRequestDecoder<Message>(
  schema: MessageSchema,
  route: Route,
): (exchange: HotExchange) => Message {
  const pathFieldNames = pathFields(route.path);
  const queryReader = queryFields(schema, route);
  return (exchange) => {
    const query = orThrow(parseQuery(queryOf(exchange.target), queryReader.table, pathFieldNames));
    const presetFields = Object.assign(
      queryReader.read(query),
      headerValues(exchange, schema, query),
    );
    const message =
      route.body === '*'
        ? decodeBody(bufferedBody(exchange), schema, presetFields)
        : newMessage(schema);
    exchange.valueForm = valueFormOf(query.get('values'));
    exchange.timeoutMs = timeoutOf(query);
    return Object.assign(message as MessageFields, presetFields) as Message;
  };
}

/**
 * Reads the path parameters. A trailing wildcard such as `{key=**}` is taken from the raw URL, so
 * that it is not normalised. Ordinary parameters such as `{node}` come from the router.
 */
function pathValues(
  request: HttpRequest,
  schema: MessageSchema,
  names: ReadonlySet<string>,
  wildcard: PathWildcard | undefined,
): MessageFields {
  const { params } = request as { readonly params?: Readonly<Record<string, string>> };
  const values: MessageFields = {};
  for (const name of names) {
    if (name === wildcard?.field) values[name] = wildcard.value;
    else
      values[name] = isUint64Field(schema, name) ? numberOf(params?.[name], name) : params?.[name];
  }
  return values;
}

function isUint64Field({ byName }: MessageSchema, name: string): boolean {
  return byName.get(name)?.type === 'uint64';
}

function numberOf(text = '', name: string): number {
  const value = /^\d{1,16}$/.test(text) ? Number(text) : NaN;
  if (Number.isSafeInteger(value)) return value;
  refuse(`The path must have a number from 1 to 2^53-1 for the ${name}.`);
}

/**
 * Extracts the wildcard `field` from the request's URL (`target`). The value begins after as many
 * slashes as the route's pattern (`path`) has.
 */
function wildcardOf(target: string, path: string, field: string): PathWildcard {
  const { key, query } = orThrow(parseKeyTarget(target, path.split('/').length - 1, field));
  if (!isUtf8(key)) refuse('The key is not UTF-8.');
  return { field, value: Buffer.from(key).toString('utf8'), query };
}

/**
 * Reads the idempotency key and the conditions of a write from the header fields. Reads nothing if
 * the message type does not declare the field `idempotency_key`.
 */
function headerValues(headers: KeyFields, schema: MessageSchema, query: Query): MessageFields {
  if (!schema.byName.has('idempotency_key')) return {};
  const values: MessageFields = {};
  const key = headers.field('idempotency-key');
  if (key !== undefined) {
    // Reject an empty header here. Once in the message, it would look like a missing idempotency
    // key, and a retried write would be applied twice.
    const refusal = checkIdempotencyKey(key);
    if (refusal !== undefined) throw new FailureException(refusal);
    values['idempotency_key'] = key;
  }
  if (schema.byName.has('conditions')) {
    values['conditions'] = toConditionsMessage(
      parseWriteConditions(headers, integerOf(query, 'if_version')),
    );
  } else refuseConditions(headers);
  return values;
}

/**
 * A revision that no key ever has. Used when no `If-Match` ETag can match, because an empty list
 * would mean "no condition".
 */
const IMPOSSIBLE_REVISION = Number.MAX_SAFE_INTEGER;

function toConditionsMessage(conditions: readonly Condition[]): Conditions | undefined {
  if (conditions.length === 0) return undefined;
  const version = conditions.find((each) => each.kind === 'version-is')?.version;
  const allowedRevisions = conditions.find((each) => each.kind === 'mod-revision-in')?.revisions;
  const excludedRevisions = conditions.find(
    (each) => each.kind === 'mod-revision-not-in',
  )?.revisions;
  const mustBeAbsent = conditions.some((each) => each.kind === 'absent');
  const mustExist = conditions.some((each) => each.kind === 'exists');
  const constrainsExistence = mustExist || mustBeAbsent;
  return {
    exists: constrainsExistence ? mustExist : undefined,
    // A request may demand both that the key exists and that it is absent, and must then fail. The
    // field `exists` can hold only one of the two demands, so absence is expressed as version 0.
    version: mustExist && mustBeAbsent ? 0 : version,
    mod_revision_in:
      allowedRevisions?.length === 0 ? [IMPOSSIBLE_REVISION] : (allowedRevisions ?? []),
    mod_revision_not_in: excludedRevisions ?? [],
  };
}

/** Converts the convenient JSON forms of transaction and lease bodies to the declared fields. */
function normalizeBody(schema: MessageSchema, body: unknown): unknown {
  if (schema === operationOf('Transaction').request) return transactionBody(body);
  return schema === operationOf('LeaseGrant').request ? leaseBody(body) : body;
}

/** Fastify has already read some bodies. Others are read here. */
async function readVerifiedBody(request: HttpRequest): Promise<Uint8Array> {
  refuseCoding(request.raw.headers['content-encoding']);
  const { body } = request as { readonly body?: unknown };
  const bytes = Buffer.isBuffer(body) ? body : await readSmallBody(request.raw);
  if (!(bytes instanceof Uint8Array)) throw new FailureException(bytes);
  verifyBodyAgainstHeaders(request.raw.headers, bytes);
  verifyBodyAgainstHeaders(request.raw.trailers, bytes);
  return bytes;
}

function bufferedBody(exchange: HotExchange): Uint8Array {
  refuseCoding(exchange.field('content-encoding'));
  const bytes = exchange.readValue();
  const digests = digestsIn(exchange);
  if (digests !== undefined) verifyBody(bytes, digests);
  return bytes;
}

/**
 * Decodes the body. `presetFields` holds the fields already read from the path, query and headers.
 * Only their names are used here: the caller adds their values to the result.
 */
function decodeBody(body: Uint8Array, schema: MessageSchema, presetFields: MessageFields): unknown {
  const names = Object.keys(presetFields);
  const parsed = normalizeBody(schema, parseJson(body));
  const message = decodeJson(schema, parsed, names.length === 0 ? undefined : new Set(names));
  if (schema === operationOf('Transaction').request || schema === operationOf('BatchPut').request)
    checkOperands(parsed as WriteLists);
  return message;
}
