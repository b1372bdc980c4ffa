/** Parameters of the OpenAPI document: those in the path, the query and the header fields. */
import { declarationTexts, type FieldSchema, type MessageSchema } from '@kvstore/api';
import { Limits } from '@kvstore/contract';
import { API_FEATURES } from '@kvstore/features/api';
import { pathFields } from '../json/query-fields.ts';
import type { ParameterTable } from '../query.ts';
import type { Schema, Schemas } from './schemas.ts';

export interface Parameter {
  readonly name: string;
  readonly in: 'path' | 'query' | 'header';
  readonly required?: boolean;
  readonly description?: string;
  readonly schema: Schema;
  readonly example?: unknown;
}

type ParameterDoc = Pick<Parameter, 'description' | 'schema'>;
type Fields = Readonly<Record<string, unknown>>;

const DURATION: Schema = { type: 'string' };
const formatSeconds = (ms: number): string => `\`${ms / 1_000}s\``;
const COUNT: Schema = { type: 'integer', minimum: 0 };

/**
 * Documentation of query parameters by name. It overrides the field's comment in the proto file.
 */
const DOCS_BY_NAME: Readonly<Record<string, ParameterDoc>> = {
  namespace: {
    description: 'The namespace (a separate key space) to operate on. Default: `default`.',
    schema: { type: 'string', pattern: '^[a-z0-9][a-z0-9._-]{0,62}$' },
  },
  timeout: {
    description: `The timeout of the request: a duration of at most ${formatSeconds(Limits.timeoutMsMax)}. Default: ${formatSeconds(Limits.timeoutMsDefault)}.`,
    schema: DURATION,
  },
  values: {
    description:
      'The format of returned values. With `json`, a valid value with a JSON content type is returned in the member `json`, instead of `value` and `encoding`. Default: `text`.',
    schema: { type: 'string', enum: ['text', 'json'] },
  },
  wait: {
    description:
      'The time to wait for the key to change (long polling), up to `60s`. Requires `If-None-Match`. Default: no wait.',
    schema: DURATION,
  },
  tag: {
    description: `A tag to store with the key, as \`name=value\`. Can be repeated up to ${Limits.tagsMax} times.`,
    schema: { type: 'array', items: { type: 'string' }, maxItems: Limits.tagsMax },
  },
  if_version: {
    description: 'The version that the key must have. 0 requires that the key does not exist.',
    schema: COUNT,
  },
  consistency: {
    description:
      'The consistency level of the read. `session` requires `min_revision`, and reads at that revision or later. Default: `linearizable`, except at an edge, which answers from its copy. A standby answers only `eventual`.',
    schema: {
      type: 'string',
      enum: ['linearizable', 'lease', 'session', 'eventual'],
    },
  },
};

/** Documentation of a parameter in one request message. It overrides `DOCS_BY_NAME`. */
const DOCS_BY_MESSAGE: Readonly<Record<string, ParameterDoc>> = {
  'ChangesRequest.wait': {
    description:
      'The time to wait for a change if there is none (long polling), up to `60s`. Default: no wait.',
    schema: DURATION,
  },
  'PutRequest.ttl': {
    description:
      'The time to live of the key: a duration such as `30m`, or `keep` to leave it unchanged. Default: the key does not expire.',
    schema: DURATION,
  },
  'PatchRequest.ttl': {
    description:
      'The new time to live, counted from now: a duration of whole seconds such as `30m`, or `none` to remove it. Required if the request has no body.',
    schema: DURATION,
  },
};

export function queryParameters(
  schemas: Schemas,
  request: MessageSchema,
  table: ParameterTable,
  example: Fields,
): readonly Parameter[] {
  return Object.keys(table).map((name) => {
    // A parameter such as `ttl` may stand for the field `ttl_seconds`. The field's example, such as
    // 30, is then shown as the duration `30s`.
    const field = request.byName.get(name) ?? request.byName.get(`${name}_seconds`);
    const fieldExample = field && example[field.name];
    const isInSeconds = typeof fieldExample === 'number' && field?.name !== name;
    return {
      name,
      in: 'query',
      ...(field?.rule === 'required' && { required: true }),
      ...queryParameterDoc(schemas, request, name, field),
      ...(fieldExample !== undefined && {
        example: isInSeconds ? `${fieldExample}s` : fieldExample,
      }),
    };
  });
}

function queryParameterDoc(
  schemas: Schemas,
  { name: messageName }: MessageSchema,
  name: string,
  field: FieldSchema | undefined,
): ParameterDoc {
  const override = DOCS_BY_MESSAGE[`${messageName}.${name}`] ?? DOCS_BY_NAME[name];
  if (override !== undefined) return override;
  if (field === undefined)
    throw new Error(`${messageName} has a query parameter ${name} without a description`);
  const description = declarationTexts().comments[`${messageName}.${field.name}`];
  const itemSchema = schemas.valueSchema(field.type, 'request');
  const schema = field.rule === 'list' ? { type: 'array', items: itemSchema } : itemSchema;
  return { ...(description && { description }), schema };
}

const KEY_DOC: ParameterDoc = {
  description:
    `The key: 1 to ${Limits.keyBytesMax} bytes of UTF-8, percent-encoded. A \`/\` may be written literally or as ` +
    '`%2F`: both are the same key. Nothing is normalised.',
  schema: { type: 'string', minLength: 1 },
};
/** Documentation of path parameters, by `name` or by `collection/name`, which takes precedence. */
const PATH_DOCS: Readonly<Record<string, ParameterDoc>> = {
  key: KEY_DOC,
  'locks/name': {
    ...KEY_DOC,
    description: `The name of the lock is its key. ${KEY_DOC.description}`,
  },
  prefix: { description: 'The prefix of the keys to watch.', schema: { type: 'string' } },
  node: { description: 'The name of a member.', schema: { type: 'string' } },
  lease: { description: 'The lease id returned by `LeaseGrant`.', schema: COUNT },
  id: { description: 'A backup id returned by `BackupList`.', schema: { type: 'string' } },
  namespace: { description: 'The name of a namespace.', schema: { type: 'string' } },
  role: { description: 'The name of a role.', schema: { type: 'string' } },
  username: { description: 'The name of a user.', schema: { type: 'string' } },
};

export function pathParameters(path: string, example: Fields): readonly Parameter[] {
  return [...pathFields(path)].map((name) => ({
    name,
    in: 'path',
    required: true,
    ...pathParameterDoc(path, name),
    example: example[name],
  }));
}

function pathParameterDoc(path: string, name: string): ParameterDoc {
  // The collection is the path segment before the first parameter: `locks` in `/locks/{name}`.
  const collection = /([\w-]+)\/\{/.exec(path)?.[1];
  const qualified = `${collection}/${name}`;
  for (const { docs } of API_FEATURES) {
    const description = docs.pathParameters?.[qualified];
    if (description !== undefined) return { description, schema: { type: 'string' } };
  }
  const doc = PATH_DOCS[qualified] ?? PATH_DOCS[name];
  if (doc === undefined) throw new Error(`a path has ${name} without a description`);
  return doc;
}

const ETAG_LIST = 'One or more comma-separated `ETag` values, or `*`.';
const HEADERS = {
  'If-Match': `${ETAG_LIST} The request runs only if the key matches one of them or, with \`*\`, if it exists.`,
  'If-None-Match': `${ETAG_LIST} The request runs only if the key matches none of them or, with \`*\`, if it does not exist.`,
  'Idempotency-Key':
    'A unique token that makes retries safe: the same request is applied only once within 24 hours, or within a shorter time set by a suffix, as in `8f2c;ttl=10m`. ' +
    'Reusing the token for a different request fails with 422.',
  'Last-Event-ID':
    'The last revision received, which a browser sends when it reconnects. The watch resumes after it, ignoring ' +
    '`from_revision` and `time`.',
  'Content-Encoding':
    'The compression of the body. The value is stored compressed, and decompressed for clients that do not accept the encoding.',
  'Content-Digest':
    'Digests of the body, as in `sha-256=:BASE64:`. A body that does not match is refused. `Repr-Digest` is checked in the same way.',
  'Content-MD5': 'The MD5 of the body in base64. A body that does not match is refused.',
} as const;
export type HeaderName = keyof typeof HEADERS;

export function headerParameters(names: readonly HeaderName[]): readonly Parameter[] {
  return names.map((name) => ({
    name,
    in: 'header',
    description: HEADERS[name],
    schema:
      name === 'Content-Encoding'
        ? { type: 'string', enum: ['gzip', 'br', 'zstd'] }
        : { type: 'string' },
  }));
}
