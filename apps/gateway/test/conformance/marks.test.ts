/**
 * Walks the proto: no unset, null, empty or zero field widens a request, in REST, gRPC or the
 * TypeScript client. `graphql/check-inputs.test.ts` does the same for GraphQL.
 */
import 'reflect-metadata';
import {
  decodeJson,
  type FieldSchema,
  type Mark,
  type MessageSchema,
  operationNames,
  operationOf,
} from '@kvstore/api';
import { KvClient } from '@kvstore/client';
import { pathFields, queryFields } from '../../src/http/json/query-fields.ts';
import { GatewayHarness, problemOf } from '../../test-support/gateway-harness.ts';
import { GrpcTestClient } from '../../test-support/grpc-client.ts';

/**
 * The fields of writing requests that restrict nothing, or that a request cannot do without. A new
 * field fails the first test until it has a mark, or is listed here.
 */
const UNMARKED = new Set(
  `accept after all auth_method automatic by cancel clear compatibility content_encoding content_type
  count cursor decimal delete destination discard discard_unarchived entries failure fields force id
  idempotency_key in_order incomplete keep_ttl key lease message name node number on_gap operations
  password patch permissions priority public_key reader replace resync role samples schema skip_sinks
  snapshot strict success tags target time_ms type unique username value wait
  BatchDeleteRequest.keys CompactRequest.revision LeaseGrantRequest.ttl_seconds RangeCondition.revision
  RestoreRequest.from WorkLimitSetRequest.bytes`.split(/\s+/),
);
const READS_WITH_A_BODY = [
  'BatchGet',
  'SchemaCheck',
  'SchemaValidate',
  'SchemaValidateBatch',
  'Traverse',
];

type Blank = 'unset' | 'null' | 'empty' | '0';

const REFUSED: Readonly<Record<Mark, readonly Blank[]>> = {
  GUARD: ['unset', 'null', 'empty'],
  GUARD_MAY_BE_EMPTY: ['unset', 'null'],
  BOUND: ['unset', 'null', 'empty', '0'],
  LOWER_BOUND: ['unset', 'null', 'empty'],
  NAMESPACE: ['null', 'empty'],
  RIGHT: ['empty', '0'],
  REMOVABLE: [],
  EXPIRY: [],
};

interface Place {
  readonly message: MessageSchema;
  readonly field: FieldSchema;
  /** A request that has only this field. */
  readonly requestWith: (value: unknown) => Record<string, unknown>;
}

function placesOf(message: MessageSchema): readonly Place[] {
  return message.fields.flatMap((field) => {
    const { name, type, rule } = field;
    const inner = typeof type === 'object' && type.is === 'message' ? placesOf(type) : [];
    return [
      { message, field, requestWith: (value: unknown) => ({ [name]: value }) },
      ...inner.map((place) => ({
        ...place,
        requestWith: (value: unknown) => {
          const item = place.requestWith(value);
          return { [name]: rule === 'list' ? [item] : item };
        },
      })),
    ];
  });
}

/** The blank values that the type of a field has. */
function blanksOf({ type, rule }: FieldSchema): readonly (readonly [Blank, unknown])[] {
  const blanks = [
    ['unset', undefined],
    ['null', null],
  ] as const;
  if (rule === 'list') return [...blanks, ['empty', []]];
  if (typeof type === 'object') return type.is === 'message' ? [...blanks, ['empty', {}]] : blanks;
  if (type === 'bool') return blanks;
  return [...blanks, type === 'text' || type === 'bytes' ? ['empty', ''] : ['0', 0]];
}

const gateway = new GatewayHarness();
const fetch = jest.fn<Promise<Response>, []>();
const kv = new KvClient('store.invalid', { fetch });
let grpc: GrpcTestClient;

beforeAll(async () => {
  await gateway.start();
  grpc = new GrpcTestClient(gateway.gateway.grpcPort);
});
afterAll(async () => {
  grpc.close();
  await Promise.all([kv.close(), gateway.close()]);
});

test('every field of a writing request is marked, or known to restrict nothing', () => {
  const undecided = operationNames
    .filter(
      (name) => operationOf(name).routes[0]?.method !== 'GET' && !READS_WITH_A_BODY.includes(name),
    )
    .flatMap((name) => placesOf(operationOf(name).request))
    .filter(({ field }) => field.mark === undefined && !UNMARKED.has(field.name))
    .map(({ message, field }) => `${message.name}.${field.name}`);
  expect(undecided.filter((name) => !UNMARKED.has(name))).toEqual([]);
});

test('every namespace of a request is marked, unless only other stores send it', () => {
  const unmarked = operationNames.filter((name) =>
    operationOf(name).request.fields.some(
      (field) => /^(only_)?namespace$/.test(field.name) && !field.mark,
    ),
  );
  expect(unmarked).toEqual(['MirrorRead', 'ActiveRead']);
});

const MARKED = operationNames.filter((name) => operationOf(name).request.marks.length > 0);

test.each(MARKED)('%s refuses the blank values of its marked fields', async (name) => {
  const { request: schema } = operationOf(name);
  for (const { message, field, requestWith } of placesOf(schema)) {
    for (const [blank, value] of blanksOf(field)) {
      if (field.mark === undefined || !REFUSED[field.mark].includes(blank)) continue;
      const [request, says] = [requestWith(value), `${field.name} is ${blank}`];
      await expect(kv.call(name, request)).rejects.toThrow(says);
      if (blank === 'unset') continue;
      const refusal = await restRefusal(name, request);
      if (refusal !== undefined)
        expect(refusal).toMatch(new RegExp(`${field.name} (is ${blank}|must match)|op, one of`));
      // Protobuf has no null, and sends nothing for an empty list.
      if (message === schema && (value === '' || value === 0))
        await expect(grpc.call(name, request)).rejects.toThrow(says);
    }
  }
  expect(fetch).not.toHaveBeenCalled();
  expect(gateway.client.lastWrite).toBeUndefined();
});

const REQUIRED_PARAMETERS: Readonly<Record<string, string>> = {
  SetTtl: '&ttl=1s',
  LockRelease: '&lease=1',
};

/** Returns undefined if REST has no way to send the request, such as null in a URL. */
async function restRefusal(name: (typeof MARKED)[number], request: Record<string, unknown>) {
  const { request: schema, routes } = operationOf(name);
  const route = routes[0]!;
  const [field = '', value] = Object.entries(request)[0] ?? [];
  const isInQuery = value === '' && Object.hasOwn(queryFields(schema, route).table, field);
  if (pathFields(route.path).has(field) || (!isInQuery && route.body !== '*')) return undefined;
  const query = isInQuery ? `?${field}=${REQUIRED_PARAMETERS[name] ?? ''}` : '';
  const body = route.body === '' ? undefined : JSON.stringify(isInQuery ? {} : request);
  const answer = await gateway.request(route.path.replaceAll(/\{[^}]*\}/g, '1') + query, {
    method: route.method,
    ...(body && { body }),
    ...(name === 'Patch' && { headers: { 'content-type': 'application/merge-patch+json' } }),
  });
  const { code, detail } = problemOf(answer);
  expect([name, request, code]).toEqual([name, request, 'INVALID_ARGUMENT']);
  return detail;
}

test.each(operationNames)('in any other field of %s, null means that it is not given', (name) => {
  const messages = new Set(placesOf(operationOf(name).request).map(({ message }) => message));
  for (const message of messages) {
    const required = new Set(
      message.fields.filter(({ rule }) => rule === 'required').map((field) => field.name),
    );
    for (const { name: field, mark } of message.fields) {
      if (required.has(field) || (mark !== undefined && REFUSED[mark].includes('null'))) continue;
      expect(decodeJson(message, { [field]: null }, required)).toEqual(
        decodeJson(message, {}, required),
      );
    }
  }
});
