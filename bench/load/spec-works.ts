/** The operations of the latency benchmark, with their target latencies and their requests. */
import { join } from 'node:path';
import type { Tail } from '../measure/statistics.ts';
import {
  type GrpcMethod,
  keyName,
  KEYS,
  type Operation,
  type RestRequest,
  VALUE,
} from '../systems/dialect.ts';
import { kvstoreDialect } from '../systems/kvstore-dialect.ts';
import { loadService } from '../systems/proto-method.ts';

export interface SpecWork {
  readonly name: string;
  readonly specMs: Tail;
  readonly rest: (key: string) => RestRequest;
  readonly restValues: (reply: Buffer) => readonly Buffer[];
  readonly grpc: GrpcMethod;
  /** The number of values in a successful response. */
  readonly values: number;
}

const BATCH = 10;

interface Batch {
  readonly results: readonly { readonly status: string; readonly value?: string | Buffer }[];
}

const method = loadService(
  'kvstore/v1/kvstore.proto',
  join(import.meta.dirname, '../../proto'),
  'kvstore.v1.KVStore',
);

export const specWorks: readonly SpecWork[] = [
  { name: 'Single PUT', specMs: tail(0.5, 2, 5, 10), values: 0, ...single('put') },
  { name: 'Single GET', specMs: tail(0.3, 1, 3, 8), values: 1, ...single('get') },
  {
    name: `Batch PUT (${BATCH})`,
    specMs: tail(2, 8, 15, 30),
    values: BATCH,
    ...batch('put', 'BatchPut', (key, value) => {
      return { entries: keysFrom(key).map((each) => ({ key: each, value })) };
    }),
  },
  {
    name: `Batch GET (${BATCH})`,
    specMs: tail(1, 4, 10, 20),
    values: BATCH,
    ...batch('get', 'BatchGet', (key) => ({ keys: keysFrom(key) })),
  },
  // Three puts and two gets.
  { name: 'Transaction (5 ops)', specMs: tail(3, 12, 25, 50), values: 2, ...single('transaction') },
];

/** Throws unless the answer has all values, each equal to the value shared by all keys. */
export function assertAnswer({ name, values }: SpecWork, found: readonly Buffer[]): void {
  if (found.length === values && found.every((value) => VALUE.equals(value))) return;
  throw new Error(`${name}: an operation failed, or did not answer what was put`);
}

type Ways = Pick<SpecWork, 'rest' | 'restValues' | 'grpc'>;

function single(operation: Operation): Ways {
  return {
    rest: (key) => kvstoreDialect.rest(operation, key),
    restValues: (reply) => kvstoreDialect.restValues(operation, reply),
    grpc: kvstoreDialect.grpc(operation),
  };
}

function batch(
  route: string,
  name: string,
  body: (key: string, value: string | Buffer) => object,
): Ways {
  return {
    rest: (key) => ({
      method: 'POST',
      path: `/api/v1/batch/${route}`,
      body: JSON.stringify(body(key, VALUE.toString())),
    }),
    restValues: (reply) => valuesOf(JSON.parse(reply.toString()) as Batch),
    grpc: method<Batch>({ method: name, request: (key) => body(key, VALUE), values: valuesOf }),
  };
}

/** A put returns no value, so a successful put is counted as one value. */
function valuesOf({ results }: Batch): readonly Buffer[] {
  const done = results.filter(({ status }) => status === 'ok');
  return done.map(({ value = VALUE }) => Buffer.from(value));
}

function keysFrom(key: string): readonly string[] {
  const first = Number(key.slice(key.indexOf('-') + 1));
  return Array.from({ length: BATCH }, (_, i) => keyName((first + i) % KEYS));
}

function tail(p50: number, p95: number, p99: number, p999: number): Tail {
  return { p50, p95, p99, p999 };
}
