/**
 * Runs the operation cases in GraphQL, which has its own schema. For each operation, gives the
 * document to send and where to find the reply.
 */
import { ask } from '../../test-support/graphql-client.ts';
import type { GatewayHarness } from '../../test-support/gateway-harness.ts';
import type { Fields, OperationCases } from './case.ts';

interface Tag {
  readonly name: string;
  readonly value: string;
}

interface Question {
  readonly document: string;
  readonly variables: Fields;
  /** Converts `data` to the reply with the declared names. */
  readonly reply: (data: Fields) => Fields;
}

const ENTRY = `namespace key value text omittedBytes contentType tags { name value } version createRevision
  modRevision createdAt updatedAt expiresAt checksum lease`;
const KEY = 'key version modRevision';

const WRITTEN = 'key version createRevision modRevision createdAt updatedAt expiresAt';
const PUT = 'namespace key version revision createRevision createdAt updatedAt expiresAt';
const LEASED = 'lease ttlSeconds expiresAt';
const RETENTION = 'ageSeconds revisions oldest oldestAt revision';
const SCHEMA = 'namespace prefix version oldestVersion compatibility warnings schema';
const VIOLATION = 'key prefix version pointer detail';
const ERROR = 'error { code detail reason }';
/** The error of the other protocols where GraphQL returns null. */
const NOT_FOUND = {
  status: 'error',
  code: 'KEY_NOT_FOUND',
  detail: 'There is no such key in this namespace.',
};

/** Builds the question for each operation. Returns undefined if the schema cannot express the request. */
const questions: Readonly<Record<string, (request: Fields) => Question | undefined>> = {
  List: ({ keys_only: keysOnly, count_only: countOnly, limit, cursor, ...rest }) => {
    if (countOnly === true && (keysOnly === true || 'every' in rest)) return undefined;
    return {
      document: `query (
      $prefix: String, $start: String, $end: String, $delimiter: String, $every: Int, $first: Int, $after: String, $reverse: Boolean,
      $namespace: String, $revision: BigInt, $time: String, $consistency: Consistency, $minRevision: BigInt
    ) {
      keys(
        prefix: $prefix, start: $start, end: $end, delimiter: $delimiter, every: $every, first: $first, after: $after, reverse: $reverse,
        namespace: $namespace, revision: $revision, time: $time, consistency: $consistency, minRevision: $minRevision
      ) {
        revision
        ${countOnly ? 'totalCount' : `prefixes pageInfo { hasNextPage endCursor } nodes { ${keysOnly ? KEY : ENTRY} }`}
      }
    }`,
      variables: { ...camelCase(rest), first: limit, after: cursor },
      reply: ({ keys }) => {
        const { nodes, pageInfo, totalCount, ...page } = keys as Readonly<Record<string, Fields>>;
        const next = pageInfo?.['hasNextPage'] === true ? pageInfo['endCursor'] : undefined;
        return { ...page, entries: nodes, next_cursor: next, count: totalCount };
      },
    };
  },
  IndexQuery: ({ limit, cursor, count_only: countOnly, ...rest }) => ({
    document: `query (
      $name: String!, $eq: [String!], $from: String, $to: String, $first: Int, $after: String, $reverse: Boolean,
      $namespace: String, $revision: BigInt, $prefix: String
    ) {
      index(
        name: $name, eq: $eq, from: $from, to: $to, first: $first, after: $after, reverse: $reverse,
        namespace: $namespace, revision: $revision, prefix: $prefix
      ) { revision ${countOnly ? 'count: totalCount' : `nextCursor entries: nodes { ${ENTRY} }`} }
    }`,
    variables: { ...rest, first: limit, after: cursor },
    reply: ({ index }) => index as Fields,
  }),
  History: ({ limit, cursor, ...rest }) => ({
    document: `query (
      $key: String!, $first: Int, $after: String, $namespace: String, $consistency: Consistency, $minRevision: BigInt
    ) {
      history(
        key: $key, first: $first, after: $after, namespace: $namespace, consistency: $consistency, minRevision: $minRevision
      ) { revision oldest pageInfo { hasNextPage endCursor } nodes { removed author message ${ENTRY} } }
    }`,
    variables: { ...camelCase(rest), first: limit, after: cursor },
    reply: ({ history }) => {
      const { nodes, pageInfo, ...page } = history as Readonly<Record<string, Fields>>;
      const next = pageInfo?.['hasNextPage'] === true ? pageInfo['endCursor'] : undefined;
      const entries = (nodes as unknown as readonly Fields[]).map(({ removed, ...entry }) => {
        if (removed === null) return entry;
        const { namespace: _, ...removal } = entry;
        return { ...removal, removed: (removed as string).toLowerCase() };
      });
      return { ...page, entries, next_cursor: next };
    },
  }),
  Revisions: (request) => {
    const fields = 'revision time author message changeCount changes { type key version }';
    const question = query(
      'revisions',
      `revision oldest nextCursor revisions { ${fields} }`,
    )(request);
    const lowerType = (name: string, value: unknown) =>
      name === 'type' ? String(value).toLowerCase() : value;
    return {
      ...question,
      reply: ({ revisions }) => JSON.parse(JSON.stringify(revisions), lowerType) as Fields,
    };
  },
  // GraphQL returns only a list, so the revision is missing.
  Namespaces: (request) => ({
    document: `query ($consistency: Consistency, $minRevision: BigInt) {
      namespaces(consistency: $consistency, minRevision: $minRevision) { name keys bytes }
      keys(consistency: $consistency, minRevision: $minRevision) { revision }
    }`,
    variables: camelCase(request),
    reply: ({ namespaces, keys }) => ({ namespaces, revision: (keys as Fields)['revision'] }),
  }),
  Usage: query('usage', 'keys bytes groups { name folder keys bytes } revision nextCursor'),
  Aggregate: query(
    'aggregate',
    'count sum min max groups { group count sum min max } skipped { reason keys firstKey } revision nextCursor',
  ),
  SeriesAppend: mutation('seriesAppend', 'SeriesAppendInput', 'revision keptOthers warning'),
  SeriesDelete: mutation('seriesDelete', 'SeriesDeleteInput', 'deleted revision'),
  SeriesGet: query('series', 'samples { timeMs value } revision reversed nextCursor warning'),
  Retention: () => ({
    document: `{ retention { ${RETENTION} } }`,
    variables: {},
    reply: ({ retention }) => retention as Fields,
  }),
  // GraphQL needs no `clear`, because it sends a 0, and its schema requires both limits.
  SetRetention: ({ clear: _, ...limits }) =>
    'revisions' in limits
      ? mutation('setRetention', 'SetRetentionInput', RETENTION)(limits)
      : undefined,
  Compact: mutation('compact', 'CompactInput', 'oldest oldestAt revision warning'),
  SchemaSet: (request) => ({
    ...mutation('schemaSet', 'SchemaSetInput', SCHEMA)(request),
    reply: ({ schemaSet }) => ({ schema: schemaSet }),
  }),
  SchemaGet: (request) => ({
    document: `query ($prefix: String, $version: Int) { schema(prefix: $prefix, version: $version) { ${SCHEMA} } }`,
    variables: request,
    reply: (data) => data,
  }),
  SchemaList: (request) => ({
    document: `query ($namespace: String) { schemas(namespace: $namespace) { ${SCHEMA} } }`,
    variables: request,
    reply: (data) => data,
  }),
  SchemaCheck: (request) => ({
    document: `query ($prefix: String, $schema: String, $cursor: String) {
      schemaCheck(prefix: $prefix, schema: $schema, cursor: $cursor) {
        checked warnings violations { ${VIOLATION} } nextCursor revision
      }
    }`,
    variables: request,
    reply: ({ schemaCheck }) => schemaCheck as Fields,
  }),
  SchemaValidate: (request) => ({
    document: `query ($key: String!, $value: String!) {
      schemaValidate(key: $key, text: $value) { hasSchema violation { ${VIOLATION} } }
    }`,
    variables: request,
    reply: ({ schemaValidate }) => schemaValidate as Fields,
  }),
  SchemaDelete: mutation('schemaDelete', 'SchemaDeleteInput', 'existed'),
  Traverse: ({ limit, ...rest }) => ({
    document: `query (
      $index: String!, $start: [String!]!, $follow: String!, $depth: Int, $first: Int, $eq: [String!], $revision: BigInt,
      $prefix: String
    ) {
      traverse(index: $index, start: $start, follow: $follow, depth: $depth, first: $first, eq: $eq, revision: $revision, prefix: $prefix) {
        nodes { id depth parent edge } truncated truncatedBy edges skippedEdges leftOutKeys warning revision
      }
    }`,
    variables: { ...rest, first: limit },
    reply: ({ traverse }) => traverse as Fields,
  }),
  Patch: ({ patch, ...request }) => ({
    ...mutation('patch', 'PatchInput', PUT)(request),
    variables: {
      input: { ...camelCase(withTtlWord(request)), patch: JSON.parse(patch as string) as unknown },
    },
  }),
  SetTtl: mutation('setTtl', 'SetTtlInput', PUT),
  DeleteRange: mutation('deleteRange', 'DeleteRangeInput', 'deleted revision steps'),
  BatchPut: mutation('batchPut', 'BatchPutInput', `revision results { ${WRITTEN} ${ERROR} }`),
  BatchDelete: mutation(
    'batchDelete',
    'BatchDeleteInput',
    `revision results { key existed ${ERROR} }`,
  ),
  BatchGet: (request) => ({
    document: `query ($keys: [String!]!, $namespace: String) {
      batchGet(keys: $keys, namespace: $namespace) { ${ENTRY} }
      keys(first: 1) { revision }
    }`,
    variables: request,
    reply: ({ batchGet, keys }) => ({
      revision: (keys as Fields)['revision'],
      results: (batchGet as readonly (Fields | null)[]).map((entry, i) =>
        entry === null
          ? { key: (request['keys'] as readonly string[])[i], ...NOT_FOUND }
          : { ...entry, status: 'ok' },
      ),
    }),
  }),
  LeaseGrant: mutation('leaseGrant', 'LeaseGrantInput', LEASED),
  LeaseKeepAlive: mutation('leaseKeepAlive', 'LeaseInput', LEASED),
  LeaseGet: (request) => ({
    document: `query ($lease: BigInt!, $namespace: String) {
      lease(lease: $lease, namespace: $namespace) { ${LEASED} keys revision }
    }`,
    variables: request,
    reply: ({ lease }) => lease as Fields,
  }),
  LeaseRevoke: mutation('leaseRevoke', 'LeaseRevokeInput', 'deleted revision'),
  LockAcquire: ({ value, ...request }) =>
    mutation('lockAcquire', 'LockAcquireInput', 'name revision')({ ...request, text: value }),
  LockGet: (request) => ({
    document: 'query ($name: String!) { lock(name: $name) { name text value revision lease } }',
    variables: request,
    reply: ({ lock }) => lock as Fields,
  }),
  LockRelease: mutation('lockRelease', 'LockReleaseInput', 'existed revision'),
  Transaction: (request) => {
    // The entries of thousands of operations would exceed the limit on the fields of an answer.
    const isLarge =
      (request['operations'] as readonly Fields[] | undefined)?.at(1_000) !== undefined;
    const results = `type key version existed number ${isLarge ? '' : `entry { ${ENTRY} }`}`;
    return mutation(
      'transaction',
      'TransactionInput',
      `succeeded revision results { ${results} }`,
    )(request);
  },
};

/** Builds a query with its arguments inlined in the document. Upper-case text is treated as an enum value. */
function query(name: string, fields: string): (request: Fields) => Question {
  const literal = (value: unknown): string => JSON.stringify(value).replace(/^"([A-Z]+)"$/, '$1');
  return (request) => {
    const given = Object.entries(camelCase(request)).map(([key, it]) => `${key}: ${literal(it)}`);
    return {
      document: `{ ${name}${given.length === 0 ? '' : `(${given.join()})`} { ${fields} } }`,
      variables: {},
      reply: (data) => data[name] as Fields,
    };
  };
}

function mutation(name: string, input: string, fields: string): (request: Fields) => Question {
  return (request) => ({
    document: `mutation ($input: ${input}!) { ${name}(input: $input) { ${fields} } }`,
    variables: { input: inputOf(request) },
    reply: (data) => {
      const { results, ...reply } = data[name] as Fields;
      return { ...reply, results: (results as readonly Fields[] | undefined)?.map(resultOf) };
    },
  });
}

/** One result of a batch or a transaction. */
function resultOf({ error, type, ...result }: Fields): Fields {
  if (typeof type === 'string') return { ...result, type: type.toLowerCase() };
  return error === null
    ? { ...result, status: 'ok' }
    : { ...result, ...(error as Fields), status: 'error' };
}

/** Converts a request with declared names to an input of the schema. */
function inputOf(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(inputOf);
  if (typeof value !== 'object' || value === null) return value;
  if ('time_ms' in value) return camelCase(value);
  const { value: text, tags, conditions, ...fields } = value as Fields;
  const isWritten = 'key' in fields && !['DELETE', 'GET', 'ADD'].includes(String(fields['type']));
  const lacksValue = text === undefined && ('ttl_seconds' in fields || 'target' in fields);
  const inner = Object.entries(camelCase(withTtlWord(fields))).map(([name, each]) => [
    name,
    inputOf(each),
  ]);
  return {
    ...Object.fromEntries(inner),
    ...(isWritten && !lacksValue && { text: text ?? '' }),
    ...(tags !== undefined && {
      tags: Object.entries(tags as object).map(([name, each]) => ({ name, value: each as string })),
    }),
    ...(conditions !== undefined && { conditions: conditionsOf(conditions as readonly Fields[]) }),
  };
}

function conditionsOf(conditions: readonly Fields[]): Fields {
  const all = Object.assign({}, ...conditions) as Fields;
  return {
    exists: all['if_exists'],
    version: all['if_version_match'],
    modRevision: all['if_revision_match'],
    text: all['if_value_match'],
  };
}

export async function askInGraphql(
  gateway: GatewayHarness,
  { method }: OperationCases,
  request: Fields,
) {
  const questionOf = questions[method];
  if (questionOf === undefined) throw new Error(`GraphQL has no question for ${method}`);
  const question = questionOf(request);
  if (question === undefined) return undefined;
  const { document, variables, reply } = question;
  const { data, errors, code } = await ask(gateway, document, variables);
  if (code !== 'OK')
    return { code, detail: errors[0]?.message ?? '', reason: errors[0]?.extensions['reason'] };
  return { reply: snakeCase(reply(data as Fields)) as Fields };
}

/** GraphQL refuses 0 as the time to live of a key. An operation of a transaction just leaves it out. */
function withTtlWord(fields: Fields): Fields {
  const { ttl_seconds: ttl, ...others } = fields;
  if (ttl !== 0 || !('key' in fields)) return fields;
  return 'type' in fields ? others : { ...others, remove_ttl: true };
}

function camelCase(fields: Fields): Fields {
  const name = (text: string) =>
    text.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
  return Object.fromEntries(Object.entries(fields).map(([key, value]) => [name(key), value]));
}

/**
 * Converts names to snake case, and merges the value and text of an entry into the single value of
 * the JSON form.
 */
function snakeCase(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(snakeCase);
  if (typeof value !== 'object' || value === null) return value;
  const { text, tags, ...fields } = value as Fields;
  const found = Object.entries(fields).map(([name, each]): [string, unknown] => [
    name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
    snakeCase(each),
  ]);
  return {
    ...Object.fromEntries(found),
    ...(text !== undefined && text !== null && { value: text }),
    ...(Array.isArray(tags) && {
      tags: Object.fromEntries((tags as readonly Tag[]).map(({ name, value }) => [name, value])),
    }),
  };
}
