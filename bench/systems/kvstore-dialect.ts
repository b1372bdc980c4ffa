/** The benchmark requests in KVStore's own API. */
import { join } from 'node:path';
import {
  type Dialect,
  type GrpcMethod,
  type Operation,
  RANGE_KEYS,
  rangeStart,
  type RestRequest,
  transactionKeys,
  VALUE,
} from './dialect.ts';
import { graphqlRequest } from './graphql-dialect.ts';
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
const methods: Readonly<Record<Operation, GrpcMethod>> = {
  put: method({
    method: 'Put',
    request: (key) => ({ key, value: VALUE }),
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
    request: (key) => ({ operations: operationsOf(key, VALUE) }),
    values: ({ results }) => results.flatMap(({ entry }) => (entry ? [entry.value] : [])),
  }),
};

function operationsOf(first: string, value: Buffer | string): readonly object[] {
  const { put, get } = transactionKeys(first);
  return [
    ...put.map((key) => ({ type: 'PUT', key, value })),
    ...get.map((key) => ({ type: 'GET', key })),
  ];
}

function rest(operation: Operation, key: string): RestRequest {
  switch (operation) {
    case 'put':
      return { method: 'PUT', path: `/api/v1/keys/${key}`, body: VALUE.toString() };
    case 'get':
      return { method: 'GET', path: `/api/v1/keys/${key}`, body: '' };
    case 'range':
    case 'rewritten-range': {
      const path = `/api/v1/keys?start=${rangeStart(operation, key)}&limit=${RANGE_KEYS}`;
      return { method: 'GET', path, body: '' };
    }
    case 'transaction': {
      const body = JSON.stringify({ operations: operationsOf(key, VALUE.toString()) });
      return { method: 'POST', path: '/api/v1/transaction', body };
    }
  }
}

interface Shown {
  readonly value: string;
}

function restValues(operation: Operation, body: Buffer): readonly Buffer[] {
  if (operation === 'put') return [];
  if (operation === 'get') return [body];
  const reply = JSON.parse(body.toString()) as {
    readonly entries?: readonly Shown[];
    readonly results?: readonly { readonly entry?: Shown }[];
  };
  const shown = reply.entries ?? reply.results?.flatMap(({ entry }) => entry ?? []) ?? [];
  return shown.map(({ value }) => Buffer.from(value));
}

export const kvstoreDialect: Dialect = {
  answers: {
    metric: 'kvstore_request_duration_seconds_count',
    label: '',
    outcomeLabel: 'code',
  },
  rest,
  graphql: graphqlRequest,
  putAll(keys) {
    const entries = keys.map((key) => ({ key, value: VALUE.toString() }));
    return { method: 'POST', path: '/api/v1/batch/put', body: JSON.stringify({ entries }) };
  },
  countFrom: (key) => ({
    method: 'GET',
    path: `/api/v1/keys?start=${key}&count_only=true&timeout=60s`,
    body: '',
  }),
  leaseGet: (key) => ({ method: 'GET', path: `/api/v1/keys/${key}?consistency=lease`, body: '' }),
  restValues,
  grpc: (operation) => methods[operation],
};
