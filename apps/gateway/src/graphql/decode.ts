/**
 * Decodes a GraphQL request over HTTP (graphql.github.io/graphql-over-http): JSON in a POST, or a
 * query in the URL of a GET. The JSON may be a batch: a list of calls. Decoding has two steps:
 * `decodeRequest` parses the JSON, and `decodeCall` later validates each call in it. To save
 * memory, the first step may leave the variables of a large body as text.
 *
 * To prevent cross-site request forgery, a POST must be JSON and a GET may only read. Browsers let
 * a page of any origin send a GET or a form POST without a CORS preflight, so neither must be able
 * to write.
 *
 * An invalid request causes a `FailureException`, which says what to send instead.
 */
import { BodyError, parseJson } from '@kvstore/api';
import { FailureException, refuse } from '@kvstore/contract';
import { checkTimeout } from '@kvstore/service';
import { isExactNumber, nearestName, phrase, WHOLE_TEXT } from '@kvstore/std';
import { refuseCoding } from '../http/content-coding.ts';
import { digestsIn, verifyBody } from '../http/digests.ts';
import type { KeyExchange } from '../http/keys/key-exchange.ts';
import { timeoutOf } from '../http/parameters.ts';
import type { ParameterTable } from '../http/query.ts';
import type { GraphqlCall } from './execution/document-cache.ts';
import type { PersistedQueries } from './persisted-queries.ts';
import { parseOuterLevel } from './resolvers/json-scalar.ts';
import { urlParameters } from './url-parameters.ts';

export interface GraphqlRequest {
  /**
   * The parsed JSON: one call (a GraphQL document with its variables), or a batch, which is a list
   * of calls. `decodeCall` validates each call.
   */
  readonly body: unknown;
  /** Time limit for all documents of the request. */
  readonly timeoutMs: number;
  readonly mayWrite: boolean;
}

interface DecodedCall extends GraphqlCall {
  /**
   * Whether the gateway should store the document as a persisted query. The client has sent both
   * its text and its hash, and will send only the hash from now on.
   */
  readonly shouldPersist: boolean;
}

/** The default batch size of Apollo Client. */
const BATCH_MAX = 10;
const POST_PARAMETERS: ParameterTable = { timeout: 'single' };
const GET_PARAMETERS: ParameterTable = {
  query: 'single',
  variables: 'single',
  operationName: 'single',
  extensions: 'single',
  timeout: 'single',
};
const KNOWN_MEMBERS = ['query', 'variables', 'operationName', 'extensions'];
/** Some clients label each request with an id of their own. The id does not affect the request. */
const IGNORED_MEMBER = 'id';
const EXAMPLE = '{"query": "{ status { version } }"}';

export function decodeRequest(request: KeyExchange, body: Uint8Array): GraphqlRequest {
  const decoded = request.method === 'POST' ? decodePost(request, body) : decodeGet(request);
  const refusal = checkTimeout(decoded.timeoutMs);
  if (refusal !== undefined) throw new FailureException(refusal);
  return decoded;
}

function decodeGet({ target }: KeyExchange): GraphqlRequest {
  const query = urlParameters(target, GET_PARAMETERS);
  const jsonParameter = (name: string): unknown => {
    const text = query.get(name);
    return text
      ? parseStrictJson(Buffer.from(text), `The parameter ${name}`, WHOLE_TEXT)
      : undefined;
  };
  const body = {
    query: query.get('query'),
    variables: jsonParameter('variables'),
    operationName: query.get('operationName'),
    extensions: jsonParameter('extensions'),
  };
  if (body.query === undefined && body.extensions === undefined) {
    return refuse(
      `A query is sent as POST with a JSON body such as ${EXAMPLE}, or as GET with ?query=. ` +
        'A WebSocket connects to /graphql without parameters. A browser that opens this address gets a page.',
    );
  }
  return { body, timeoutMs: timeoutOf(query), mayWrite: false };
}

function decodePost(request: KeyExchange, body: Uint8Array): GraphqlRequest {
  const timeoutMs = timeoutOf(urlParameters(request.target, POST_PARAMETERS));
  checkContentType(request.field('content-type'));
  refuseCoding(request.field('content-encoding'));
  const digests = digestsIn(request);
  if (digests !== undefined) verifyBody(body, digests);
  if (body.length === 0) return refuse(`The body is empty: send JSON such as ${EXAMPLE}.`);
  const parsedJson = parseStrictJson(body, 'The body', 'variables');
  if (Array.isArray(parsedJson) && (parsedJson.length === 0 || parsedJson.length > BATCH_MAX)) {
    return refuse(
      `The body is a list of ${parsedJson.length} requests: a batch must have 1 to ${BATCH_MAX}.`,
    );
  }
  return { body: parsedJson, timeoutMs, mayWrite: true };
}

export function decodeCall(parsedJson: unknown, persistedQueries: PersistedQueries): DecodedCall {
  if (typeof parsedJson !== 'object' || parsedJson === null || Array.isArray(parsedJson)) {
    return refuse(`The body must be a JSON object such as ${EXAMPLE}.`);
  }
  for (const name of Object.keys(parsedJson)) {
    if (KNOWN_MEMBERS.includes(name) || name === IGNORED_MEMBER) continue;
    const nearest = nearestName(name, KNOWN_MEMBERS);
    refuse(
      `The body has an unknown member ${JSON.stringify(name.slice(0, 64))}; the nearest is "${nearest}".`,
    );
  }
  return decodeCallMembers(parsedJson, persistedQueries);
}

function decodeCallMembers(
  parsedJson: {
    readonly query?: unknown;
    variables?: unknown;
    readonly operationName?: unknown;
    readonly extensions?: unknown;
  },
  persistedQueries: PersistedQueries,
): DecodedCall {
  const { query, operationName = null, extensions } = parsedJson;
  // The variables may still be unparsed JSON text. `parseOuterLevel` parses their outer level.
  const variables = parseOuterLevel(parsedJson.variables ?? null);
  // Drop the body's reference to the parsed variables. The body stays in memory until it is
  // answered, and parsed JSON can be many times larger than its text.
  parsedJson.variables = undefined;
  // With a persisted query, a client sends the hash of a document that it has sent before.
  const { persistedQuery } = (extensions ?? {}) as { readonly persistedQuery?: object };
  const hasText = (query ?? '') !== '';
  const document =
    persistedQuery && !hasText ? persistedQueries.textOf(hashOf(persistedQuery)) : query;
  if (typeof document !== 'string') {
    return refuse(`The member query is missing or not a string: send JSON such as ${EXAMPLE}.`);
  }
  // A number that keeps all its digits is wrapped in an object, so `typeof` alone would let it
  // pass. `null` passes on purpose, and means no variables.
  if (typeof variables !== 'object' || Array.isArray(variables) || isExactNumber(variables)) {
    return refuse('The variables must be a JSON object, such as {"key": "greeting"}.');
  }
  if (operationName !== null && typeof operationName !== 'string') {
    return refuse('The operationName must be a string.');
  }
  return {
    document,
    shouldPersist: Boolean(query && persistedQuery),
    variables: { ...variables },
    // Some clients send an empty name instead of none.
    operationName: operationName || undefined,
  };
}

function hashOf({
  version,
  sha256Hash,
}: {
  readonly version?: unknown;
  readonly sha256Hash?: unknown;
}): string {
  if (version === 1 && typeof sha256Hash === 'string') return sha256Hash;
  // This exact message is part of the protocol of persisted queries: it makes the client send whole
  // documents instead of hashes.
  return refuse('PersistedQueryNotSupported');
}

function checkContentType(contentType: string | undefined): void {
  if (contentType === 'application/json') return;
  const [type = '', ...parameters] = (contentType ?? '').toLowerCase().split(';');
  if (type.trim() !== 'application/json') {
    const givenType = type.trim() === '' ? 'none' : JSON.stringify(type.trim().slice(0, 64));
    refuse(
      `Send the request as JSON, with Content-Type: application/json; this request has ${givenType}.`,
    );
  }
  const charset = parameters.find((each) => each.trim().startsWith('charset='));
  if (charset !== undefined && !/=\s*"?utf-?8"?\s*$/.test(charset)) {
    refuse('The only supported charset is UTF-8.');
  }
}

/**
 * Parses JSON strictly, as REST does: a member that occurs twice is refused, because one of its
 * values would be lost. Numbers within the member `exactMember` keep all their digits, so that
 * values of the scalar `JSON` are not rounded. If `exactMember` is `WHOLE_TEXT`, all numbers keep
 * their digits.
 */
function parseStrictJson(bytes: Uint8Array, subjectInErrors: string, exactMember: string): unknown {
  try {
    return parseJson(bytes, exactMember);
  } catch (error) {
    if (error instanceof BodyError) return refuse(phrase`${subjectInErrors} ${error.fault}.`);
    throw error;
  }
}
