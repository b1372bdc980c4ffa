/** Parameters of the document: those in the path, the query and the header fields. */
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

type Told = Pick<Parameter, 'description' | 'schema'>;
type Fields = Readonly<Record<string, unknown>>;

const DURATION: Schema = { type: 'string', pattern: '^[0-9]{1,16}(ms|s|m|h|d)?$' };
const seconds = (ms: number): string => `\`${ms / 1_000}s\``;
const COUNT: Schema = { type: 'integer', minimum: 0 };

/** Parameters whose description must say more than that of the declared field. */
const KNOWN: Readonly<Record<string, Told>> = {
  namespace: {
    description: 'Each has its own keys. Without it: `default`.',
    schema: { type: 'string', pattern: '^[a-z0-9][a-z0-9._-]{0,62}$' },
  },
  timeout: {
    description: `How long the request may take: a duration of at most ${seconds(Limits.timeoutMsMax)}. Without it: ${seconds(Limits.timeoutMsDefault)}.`,
    schema: DURATION,
  },
  values: {
    description:
      'With `json`, a valid value with a JSON content type comes as the member `json`, in place of `value` and `encoding`.',
    schema: { type: 'string', enum: ['text', 'json'] },
  },
  wait: {
    description:
      'With `If-None-Match`: a duration of at most `60s` for which the answer waits until the key changes.',
    schema: DURATION,
  },
  tag: {
    description: `\`name=value\`, may come up to ${Limits.tagsMax} times.`,
    schema: { type: 'array', items: { type: 'string' }, maxItems: Limits.tagsMax },
  },
  if_version: {
    description: 'The write is done only when the key has this version. 0: the key does not exist.',
    schema: COUNT,
  },
  consistency: {
    description:
      'How new the answer is; without it linearizable. `session`: at least as new as `min_revision`, which is required then.',
    schema: {
      type: 'string',
      enum: ['linearizable', 'lease', 'session', 'eventual'],
    },
  },
};

const OF_MESSAGE: Readonly<Record<string, Told>> = {
  'ChangesRequest.wait': {
    description:
      'A duration of at most `60s` for which the answer waits for a change, if there is none.',
    schema: DURATION,
  },
  'PutRequest.ttl': {
    description:
      'Time to live, a duration such as `30m`. `keep` leaves it as it is. Without it the key does not expire.',
    schema: { type: 'string', pattern: `${String(DURATION['pattern'])}|^keep$` },
  },
  'PatchRequest.ttl': {
    description:
      'Time to live from now on, a duration of whole seconds such as `30m`, or `none`. A request without a body needs it.',
    schema: { type: 'string', pattern: '^[0-9]{1,16}(s|m|h|d)?$|^none$' },
  },
};

export function queryParameters(
  schemas: Schemas,
  request: MessageSchema,
  table: ParameterTable,
  example: Fields,
): readonly Parameter[] {
  return Object.keys(table).map((name) => {
    const field = request.byName.get(name) ?? request.byName.get(`${name}_seconds`);
    const given = field && example[field.name];
    return {
      name,
      in: 'query',
      ...(field?.rule === 'required' && { required: true }),
      ...told(schemas, request, name, field),
      ...(given !== undefined && {
        example: typeof given === 'number' && field?.name !== name ? `${given}s` : given,
      }),
    };
  });
}

function told(
  schemas: Schemas,
  { name: message }: MessageSchema,
  name: string,
  field: FieldSchema | undefined,
): Told {
  const known = OF_MESSAGE[`${message}.${name}`] ?? KNOWN[name];
  if (known !== undefined) return known;
  if (field === undefined)
    throw new Error(`${message} has a query parameter ${name} without a text`);
  const description = declarationTexts().comments[`${message}.${field.name}`];
  const single = schemas.single(field.type, 'request');
  const schema = field.rule === 'list' ? { type: 'array', items: single } : single;
  return { ...(description && { description }), schema };
}

const KEY: Told = {
  description:
    `1 to ${Limits.keyBytesMax} bytes of UTF-8, percent-encoded. A \`/\` of the key may be written as it is or as ` +
    '`%2F`: both are the same key. Nothing is normalised.',
  schema: { type: 'string', minLength: 1 },
};
const IN_PATH: Readonly<Record<string, Told>> = {
  key: KEY,
  'locks/name': { ...KEY, description: `The key that is the lock. ${KEY.description}` },
  prefix: { description: 'What the keys begin with.', schema: { type: 'string' } },
  node: { description: 'The name of a member.', schema: { type: 'string' } },
  lease: { description: 'The id that `LeaseGrant` answered.', schema: COUNT },
  id: { description: 'The id that `BackupList` answered.', schema: { type: 'string' } },
  namespace: { description: 'The name of a namespace.', schema: { type: 'string' } },
  role: { description: 'The name of a role.', schema: { type: 'string' } },
  username: { description: 'The name of a user.', schema: { type: 'string' } },
};

export function pathParameters(path: string, example: Fields): readonly Parameter[] {
  return [...pathFields(path)].map((name) => ({
    name,
    in: 'path',
    required: true,
    ...pathText(path, name),
    example: example[name],
  }));
}

function pathText(path: string, name: string): Told {
  const collection = /([\w-]+)\/\{/.exec(path)?.[1];
  const qualified = `${collection}/${name}`;
  for (const { docs } of API_FEATURES) {
    const description = docs.pathParameters?.[qualified];
    if (description !== undefined) return { description, schema: { type: 'string' } };
  }
  const text = IN_PATH[qualified] ?? IN_PATH[name];
  if (text === undefined) throw new Error(`a path has ${name} without a text`);
  return text;
}

const TAGS = 'An `ETag`, several with commas between them, or `*`.';
const HEADERS = {
  'If-Match': `${TAGS} The request is carried out only when the key has one of them; \`*\`: when it exists.`,
  'If-None-Match': `${TAGS} The request is carried out only when the key has none of them; \`*\`: when it does not exist.`,
  'Idempotency-Key':
    'The same request with the same key is applied once within 24 hours, or within the time at its end: `8f2c;ttl=10m`. ' +
    'Another request with it is 422.',
  'Last-Event-ID':
    'The last revision that came, as a browser sends it when it connects again: changes above it follow, whatever ' +
    '`from_revision` says.',
  'Content-Encoding':
    'How the value is packed. It is stored so, and unpacked for clients that do not take it.',
  'Content-Digest':
    'Digests of the body, as in `sha-256=:BASE64:`. A body that does not match is refused. `Repr-Digest` is checked alike.',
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
