/** etcd's v3 API: gRPC, and the JSON gateway over it, whose bytes are base64. */
import { SMALL_VALUES } from '../load/values.ts';
import {
  type Dialect,
  type GrpcMethod,
  inJsonStrings,
  type Operation,
  RANGE_KEYS,
  rangeStart,
  type RestRequest,
  transactionKeys,
  VALUE_SLOT,
} from './dialect.ts';
import { loadService } from './proto-method.ts';

const method = loadService('etcd.proto', import.meta.dirname, 'etcdserverpb.KV');

interface Range<Bytes> {
  readonly kvs?: readonly { readonly key: Bytes; readonly value: Bytes }[];
}

interface Transaction<Bytes> {
  readonly responses?: readonly { readonly response_range?: Range<Bytes> | null }[];
}

/** The range end that selects all keys from the start key onwards. */
const END = Buffer.from([0]);

/** Requests have the same fields in both protocols; `bytes` encodes binary fields for the protocol. */
function requestOf<Bytes>(
  operation: Operation,
  key: string,
  bytes: (value: Buffer) => Bytes,
  value: () => Bytes,
): object {
  const put = (name: string): object => ({ key: bytes(Buffer.from(name)), value: value() });
  const get = (name: string): object => ({ key: bytes(Buffer.from(name)) });
  switch (operation) {
    case 'put':
      return put(key);
    case 'get':
      return get(key);
    case 'range':
    case 'rewritten-range':
      return { ...get(rangeStart(operation, key)), range_end: bytes(END), limit: RANGE_KEYS };
    case 'transaction': {
      const keys = transactionKeys(key);
      return {
        success: [
          ...keys.put.map((each) => ({ request_put: put(each) })),
          ...keys.get.map((each) => ({ request_range: get(each) })),
        ],
      };
    }
  }
}

function valuesOf<Bytes>(reply: Range<Bytes> & Transaction<Bytes>): readonly Bytes[] {
  const ranges = [reply, ...(reply.responses ?? []).map((each) => each.response_range ?? {})];
  return ranges.flatMap(({ kvs = [] }) => kvs.map(({ value }) => value));
}

const PATHS: Readonly<Record<Operation, string>> = {
  put: '/v3/kv/put',
  get: '/v3/kv/range',
  range: '/v3/kv/range',
  'rewritten-range': '/v3/kv/range',
  transaction: '/v3/kv/txn',
};

const base64 = (value: Buffer): string => value.toString('base64');

export function etcdDialect(values = SMALL_VALUES): Dialect {
  const grpc = (name: string, operation: Operation): GrpcMethod =>
    method<Range<Buffer> & Transaction<Buffer>>({
      method: name,
      request: (key) =>
        requestOf(
          operation,
          key,
          (bytes) => bytes,
          () => values.any(),
        ),
      values: valuesOf,
    });
  const methods: Readonly<Record<Operation, GrpcMethod>> = {
    put: grpc('Put', 'put'),
    get: grpc('Range', 'get'),
    range: grpc('Range', 'range'),
    'rewritten-range': grpc('Range', 'rewritten-range'),
    transaction: grpc('Txn', 'transaction'),
  };
  const fillings = inJsonStrings(values, 'base64');
  const post = (path: string, body: object): RestRequest => ({
    method: 'POST',
    path,
    body: JSON.stringify(body),
    fillings,
  });
  const json = (operation: Operation, key: string) =>
    requestOf(operation, key, base64, () => VALUE_SLOT);
  return {
    values,
    answers: {
      metric: 'grpc_server_handled_total',
      label: 'grpc_service="etcdserverpb.KV"',
      outcomeLabel: 'grpc_code',
    },
    rest: (operation, key) => post(PATHS[operation], json(operation, key)),
    putAll: (keys) =>
      post(PATHS.transaction, { success: keys.map((key) => ({ request_put: json('put', key) })) }),
    listing: ({ start, end, keysOnly }) =>
      post(PATHS.range, {
        key: base64(Buffer.from(start)),
        range_end: base64(Buffer.from(end)),
        limit: RANGE_KEYS,
        keys_only: keysOnly,
      }),
    listedKeys(body) {
      const { kvs = [] } = JSON.parse(body.toString()) as Range<string>;
      return kvs.map(({ key }) => Buffer.from(key, 'base64').toString());
    },
    watch(prefix) {
      const key = Buffer.from(prefix);
      const range = { key: base64(key), range_end: base64(Buffer.concat([key, Buffer.of(0xff)])) };
      return post('/v3/watch', { create_request: range });
    },
    watchedKey: (key) => base64(Buffer.from(key)),
    restValues(_operation, body) {
      const reply = JSON.parse(body.toString()) as Range<string> & Transaction<string>;
      return valuesOf(reply).map((value) => Buffer.from(value, 'base64'));
    },
    grpc: (operation) => methods[operation],
  };
}
