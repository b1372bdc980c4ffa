/** The benchmark requests in KVStore's own API. */
import { join } from 'node:path';
import { SMALL_VALUES, type Values } from '../load/values.ts';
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
import { graphqlRequests } from './graphql-dialect.ts';
import { loadService } from './proto-method.ts';

interface Entry {
  readonly value: Buffer;
}

const method = loadService(
  'kvstore/v1/kvstore.proto',
  join(import.meta.dirname, '../../proto'),
  'kvstore.v1.KVStore',
);
const list = (operation: Operation): GrpcMethod =>
  method<{ readonly entries: readonly Entry[] }>({
    method: 'List',
    request: (key) => ({ start: rangeStart(operation, key), limit: RANGE_KEYS }),
    values: ({ entries }) => entries.map(({ value }) => value),
  });

function grpcMethods(values: Values): Readonly<Record<Operation, GrpcMethod>> {
  return {
    put: method({
      method: 'Put',
      request: (key) => ({ key, value: values.any() }),
      values: () => [],
    }),
    get: method<Entry>({
      method: 'Get',
      request: (key) => ({ key }),
      values: ({ value }) => [value],
    }),
    range: list('range'),
    'rewritten-range': list('rewritten-range'),
    transaction: method<{ readonly results: readonly { readonly entry?: Entry }[] }>({
      method: 'Transaction',
      request: (key) => ({ operations: operationsOf(key, () => ({ value: values.any() })) }),
      values: ({ results }) => results.flatMap(({ entry }) => (entry ? [entry.value] : [])),
    }),
  };
}

function operationsOf(first: string, content: () => object): readonly object[] {
  const { put, get } = transactionKeys(first);
  return [
    ...put.map((key) => ({ type: 'PUT', key, ...content() })),
    ...get.map((key) => ({ type: 'GET', key })),
  ];
}

interface Shown {
  readonly value: string;
  readonly encoding: BufferEncoding;
}

function restValues(operation: Operation, body: Buffer): readonly Buffer[] {
  if (operation === 'put') return [];
  if (operation === 'get') return [body];
  const reply = JSON.parse(body.toString()) as {
    readonly entries?: readonly Shown[];
    readonly results?: readonly { readonly entry?: Shown }[];
  };
  const shown = reply.entries ?? reply.results?.flatMap(({ entry }) => entry ?? []) ?? [];
  return shown.map(({ value, encoding }) => Buffer.from(value, encoding));
}

const get = (path: string): RestRequest => ({ method: 'GET', path: `/api/v1/${path}`, body: '' });

export function kvstoreDialect(values = SMALL_VALUES): Dialect {
  const encoding = values.kind === 'json' ? 'utf8' : 'base64';
  const fillings = inJsonStrings(values, encoding);
  const content = { value: VALUE_SLOT, ...(encoding === 'base64' && { encoding }) };
  const post = (path: string, body: object): RestRequest => ({
    method: 'POST',
    path: `/api/v1/${path}`,
    body: JSON.stringify(body),
    fillings,
  });
  const methods = grpcMethods(values);
  return {
    values,
    answers: { metric: 'kvstore_request_duration_seconds_count', label: '', outcomeLabel: 'code' },
    rest(operation, key) {
      switch (operation) {
        case 'put':
          return { ...get(`keys/${key}`), method: 'PUT', body: VALUE_SLOT, fillings: values.all };
        case 'get':
          return get(`keys/${key}`);
        case 'range':
        case 'rewritten-range':
          return get(`keys?start=${rangeStart(operation, key)}&limit=${RANGE_KEYS}`);
        case 'transaction':
          return post('transaction', { operations: operationsOf(key, () => content) });
      }
    },
    graphql: graphqlRequests(values.kind === 'json' ? 'text' : 'value', fillings),
    putAll: (keys) => post('batch/put', { entries: keys.map((key) => ({ key, ...content })) }),
    listing: ({ start, end, keysOnly }) =>
      get(`keys?start=${start}&end=${end}&limit=${RANGE_KEYS}&keys_only=${keysOnly}`),
    listedKeys: (body) =>
      (JSON.parse(body.toString()) as { entries: { key: string }[] }).entries.map(({ key }) => key),
    watch: (prefix) => get(`watch/${prefix}`),
    watchedKey: (key) => key,
    leaseGet: (key) => get(`keys/${key}?consistency=lease`),
    restValues,
    grpc: (operation) => methods[operation],
  };
}
