/**
 * The REST API as an OpenAPI 3.1 document. It is generated from the API's proto declaration and
 * from the tables that the routes use, so it describes what is really served.
 *
 * Invariant: an operation's id is the name of its gRPC method, and a component's name is that of
 * its message. Generated clients use these names. A method's further routes get a number after the
 * name, and the HEAD form of `Get` has the id `Head`.
 *
 * One case is special. OpenAPI allows only one operation per route, but the gRPC method `Patch` has
 * two routes, and shares the first with the method `SetTtl`:
 *   - The shared route has the id `SetTtl`, which earlier releases published. Its texts and
 *     parameters are those of `Patch`.
 *   - The second route has the id `Patch`.
 *
 * Invariant: a response has one media type. Given several, generated clients put all of them into
 * `Accept`, or choose one, and their types become unions. Other representations are named in the
 * description.
 */
import {
  declarationTexts,
  type MessageSchema,
  type OperationName,
  operationNames,
  operationOf,
  type Route,
} from '@kvstore/api';
import { STREAM_TYPE } from '../json/entry-stream.ts';
import { MERGE_PATCH_TYPE } from '../json/patch-body.ts';
import { pathFields, queryFields } from '../json/query-fields.ts';
import { KEY_PATHS } from '../json/send-reply.ts';
import {
  answerHeaders,
  headerComponents,
  PROBLEM,
  problemComponents,
  problemResponsesFor,
  type ProblemStatus,
} from './answers.ts';
import { healthPaths } from './health-paths.ts';
import {
  type HeaderName,
  headerParameters,
  pathParameters,
  queryParameters,
} from './parameters.ts';
import { type Schema, Schemas } from './schemas.ts';
import { allTags, tagOf } from './tags.ts';
import { type ValueOperation, valueOperations } from './value-operations.ts';
import { watchPath } from './watch-path.ts';

type Fields = Readonly<Record<string, unknown>>;

// `Route.body` names the request field that is sent as the body, or has one of these two values.
/** The body holds all fields that are not in the path. */
const WHOLE_REQUEST = '*';
const NO_BODY = '';

const DESCRIPTION = `A durable, strictly serializable key-value store.

- Every response has \`X-Request-Id\`. Successful key operations and queries also have \`KV-Revision\`.
- Errors are \`application/problem+json\`: see the schema \`Problem\`.
- A duration is an integer followed by \`ms\`, \`s\`, \`m\`, \`h\` or \`d\`; without a unit it is seconds.
- Unknown query parameters and JSON members are rejected.
- For Postman or Bruno, import \`/postman.json\`. From OpenAPI, they make up a value for each optional parameter.`;

export function openApiDocument(version: string): Schema {
  const schemas = new Schemas();
  const paths: Record<string, Record<string, unknown>> = {};
  for (const name of operationNames) {
    for (const [i, route] of routesOf(name).entries()) {
      const id = i === 0 ? name : `${name}${i + 1}`;
      // OpenAPI has no wildcard parameters, so `{key=**}` (the rest of the path) becomes `{key}`.
      const path = route.path.replace('=**}', '}');
      const pathItem = paths[path] ?? {};
      paths[path] = pathItem;
      for (const [method, operation] of openApiOperationsOf(name, route, schemas)) {
        pathItem[method] = { operationId: method === 'head' ? 'Head' : id, ...operation };
      }
    }
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'KVStore REST API',
      version,
      description: DESCRIPTION,
    },
    // Relative, so that it works behind a proxy that serves the store under a path prefix.
    servers: [{ url: './' }],
    // The empty first entry allows anonymous access: only a store with `auth_token_file` or users
    // requires credentials.
    security: [{}, { token: [] }, { user: [] }],
    tags: allTags(),
    paths: { ...paths, ...watchPath(schemas), ...healthPaths },
    components: {
      securitySchemes: {
        token: {
          type: 'http',
          scheme: 'bearer',
          description: "The token from the gateway's `auth_token_file`, or a user's JWT.",
        },
        user: {
          type: 'http',
          scheme: 'basic',
          description: 'A user of the store, with a password.',
        },
      },
      schemas: { ...schemas.components, Problem: PROBLEM },
      responses: problemComponents,
      headers: headerComponents,
    },
  };
}

/**
 * Returns the gRPC method that supplies the texts and parameters for the operation `name`. `SetTtl`
 * takes them from `Patch`, with which it shares a route.
 */
const documentingNameOf = (name: OperationName): OperationName =>
  name === 'SetTtl' ? 'Patch' : name;

function routesOf(name: OperationName): readonly Route[] {
  const { routes } = operationOf(documentingNameOf(name));
  if (name === 'SetTtl') return routes.slice(0, 1);
  return name === 'Patch' ? routes.slice(1) : routes;
}

type MethodAndOperation = readonly [method: string, operation: Schema];

/** Returns the OpenAPI operations of a route: one, or GET and HEAD for `Get`. */
function openApiOperationsOf(
  name: OperationName,
  route: Route,
  schemas: Schemas,
): readonly MethodAndOperation[] {
  const documentingName = documentingNameOf(name);
  const { request } = operationOf(documentingName);
  const [example = {}] = declarationTexts().examples[name] ?? [];
  const common = { tags: [tagOf(name)], ...summaryAndDescriptionOf(documentingName) };
  const parametersInPath = pathParameters(route.path, example);
  const errors = problemResponsesFor(errorStatusesOf(documentingName, route, request));
  const method = route.method.toLowerCase();
  // The "value operations" are `Put`, `Get`, `Head` and `Delete` of one key. `valueOperations`
  // spells out their query parameters (`table`), headers, bodies and responses.
  const describeValueOperation = ({
    table,
    headers,
    requestBody,
    responses,
  }: ValueOperation): Schema => ({
    ...common,
    parameters: [
      ...parametersInPath,
      ...queryParameters(schemas, request, table, example),
      ...headerParameters(headers),
    ],
    ...(requestBody && { requestBody }),
    responses: { ...responses, ...errors },
  });
  if (name === 'Put' || name === 'Get' || name === 'Delete') {
    const operations = valueOperations(schemas, example);
    const mainEntry: MethodAndOperation = [method, describeValueOperation(operations[name])];
    if (name !== 'Get') return [mainEntry];
    const head = describeValueOperation(operations.Head);
    return [mainEntry, ['head', { ...head, summary: 'Reads only the metadata of a key' }]];
  }
  // Every other operation is derived from its request and reply messages.
  const operation = {
    ...common,
    parameters: [
      ...parametersInPath,
      ...queryParameters(
        schemas,
        request,
        queryFields(request, route).table,
        queryExampleOf(route, example),
      ),
      ...headerParameters(requestHeadersOf(request, route)),
    ],
    ...(route.body === WHOLE_REQUEST && { requestBody: requestBodyOf(name, route, schemas) }),
    ...(route.body === 'patch' && {
      requestBody: name === 'Patch' ? PATCH_BODY : OPTIONAL_PATCH_BODY,
    }),
    responses: { 200: successResponseOf(name, route, schemas), ...errors },
  };
  return [[method, operation]];
}

const MERGE_PATCH_DESCRIPTION =
  'A JSON merge patch: objects are merged, `null` removes a member, and any other value replaces the stored one.';
const PATCH_EXAMPLE = { theme: 'dark', trial: null };
const PATCH_BODY: Schema = {
  required: true,
  description: MERGE_PATCH_DESCRIPTION,
  content: { [MERGE_PATCH_TYPE]: { schema: {}, example: PATCH_EXAMPLE } },
};
/** The body on the route that `SetTtl` shares with `Patch`. */
const OPTIONAL_PATCH_BODY: Schema = {
  required: false,
  description: `${MERGE_PATCH_DESCRIPTION} Without a body, only the time to live changes, and the value need not be JSON. Setting a time to live detaches the key from its lease.`,
  content: { [MERGE_PATCH_TYPE]: { schema: { examples: [PATCH_EXAMPLE] } } },
};

/**
 * Splits the operation's comment in the proto: the first sentence becomes the summary, and the rest
 * the description.
 */
function summaryAndDescriptionOf(name: OperationName): Schema {
  const [title = '', ...rest] = (declarationTexts().comments[name] ?? '').split(/(?<=\.) /);
  const summary = title.replace(/\.$/, '');
  return { summary, ...(rest.length > 0 && { description: rest.join(' ') }) };
}

const queryExampleOf = ({ body }: Route, example: Fields): Fields =>
  body === WHOLE_REQUEST ? {} : example;

function requestHeadersOf({ byName }: MessageSchema, { body }: Route): readonly HeaderName[] {
  const hasConditions = body !== WHOLE_REQUEST && byName.has('conditions');
  return [
    ...(hasConditions ? (['If-Match', 'If-None-Match'] as const) : []),
    ...(byName.has('idempotency_key') ? (['Idempotency-Key'] as const) : []),
  ];
}

/** Fields in the path are left out of the body. */
function requestBodyOf(name: OperationName, route: Route, schemas: Schemas): Schema {
  const inPath = pathFields(route.path);
  const bodies = (declarationTexts().examples[name] ?? []).map((example) =>
    Object.fromEntries(Object.entries(example).filter(([field]) => !inPath.has(field))),
  );
  // Each example is named after its first field.
  const examples = bodies.map((value) => [Object.keys(value)[0] ?? '', { value }] as const);
  const schema = schemas.requestBodySchema(operationOf(name).request, inPath);
  return {
    required: true,
    content: { 'application/json': { schema, examples: Object.fromEntries(examples) } },
  };
}

function successResponseOf(name: OperationName, { path, answer }: Route, schemas: Schemas): Schema {
  const { reply } = operationOf(name);
  // `answer` names the reply field that is sent as the body. Empty means the whole reply.
  const bodyFieldSchema = reply.byName.get(answer)?.type as MessageSchema | undefined;
  // The rule `one` marks a single-valued field that is always present, even if it only has its
  // default value.
  const hasRevision = answer === '' && reply.byName.get('revision')?.rule === 'one';
  const isSingleKey = KEY_PATHS.has(path);
  return {
    description: name === 'List' ? LIST_DESCRIPTION : 'The request succeeded.',
    headers: answerHeaders([
      ...(isSingleKey ? (['ETag'] as const) : []),
      ...(hasRevision ? (['KV-Revision'] as const) : []),
    ]),
    content: { 'application/json': { schema: schemas.responseSchema(bodyFieldSchema ?? reply) } },
  };
}

const LIST_DESCRIPTION =
  `A page of keys. With \`Accept: ${STREAM_TYPE}\` the whole listing is streamed instead, one \`Entry\` per line. ` +
  'If a read fails during the stream, the connection is closed before the body is complete.';

/**
 * Returns the error statuses to document for a route. `byName` holds the fields of the request
 * message.
 */
function errorStatusesOf(
  name: OperationName,
  { path, body, method }: Route,
  { byName }: MessageSchema,
): readonly ProblemStatus[] {
  // A transaction can return 404 too, because one of its writes may name a lease that does not
  // exist.
  const canBeNotFound = /\{(key|lease|name)\b/.test(path) || name === 'Transaction';
  const hasConditions = body !== WHOLE_REQUEST && (byName.has('conditions') || name === 'Get');
  const isAdminChange = path.startsWith('/api/v1/admin/') && method !== 'GET';
  const candidates: readonly (readonly [ProblemStatus, boolean])[] = [
    [400, true],
    [404, canBeNotFound],
    [409, name === 'Transaction' || name === 'Patch' || name === 'LockAcquire'],
    [410, byName.has('revision')],
    [412, hasConditions || isAdminChange || name === 'LockRelease'],
    [413, body !== NO_BODY],
    [422, byName.has('idempotency_key')],
  ];
  return candidates.flatMap(([status, applies]) => (applies ? [status] : []));
}
