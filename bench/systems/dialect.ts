/**
 * How a system is asked for the same work, over REST and over gRPC: put a value under a key, read it back linearizably,
 * read 100 keys from a key on, change three keys and read two of them in one transaction. Everything that a load
 * generator sends is made here.
 */
import type { AnswerSeries } from '../measure/answers.ts';

export const VALUE_BYTES = 128;
export const KEYS = 10_000;
export const VALUE = Buffer.alloc(VALUE_BYTES, 'v');

export const Operations = ['put', 'get', 'range', 'rewritten-range', 'transaction'] as const;
export type Operation = (typeof Operations)[number];

export const RANGE_KEYS = 100;

/** `rewritten-range` reads keys of its own, each of which has so many versions. */
export const REWRITTEN = { keys: 2 * RANGE_KEYS, versions: 100 } as const;

/** Where a range about `key` begins: so that it is whole, also at the last keys. */
export function rangeStart(operation: Operation, key: string): string {
  if (operation === 'range') return keyName(Math.min(indexOf(key), KEYS - RANGE_KEYS));
  return rewrittenKey(indexOf(key) % (REWRITTEN.keys - RANGE_KEYS));
}

export function rewrittenKey(index: number): string {
  return `rewritten-${keyName(index)}`;
}

/** Keys of a transaction that begins at `key`: all are written but the last two, which are read. */
export function transactionKeys(key: string): { readonly put: string[]; readonly get: string[] } {
  const keys = Array.from({ length: 5 }, (_, i) => keyName((indexOf(key) + i) % KEYS));
  return { put: keys.slice(0, 3), get: keys.slice(3) };
}

export interface RestRequest {
  readonly method: 'PUT' | 'GET' | 'POST';
  readonly path: string;
  readonly body: string;
  readonly contentType?: string;
}

export interface GrpcMethod {
  readonly path: string;
  readonly encode: (key: string) => Buffer;
  /** The values in the answer. */
  readonly values: (reply: Buffer) => readonly Buffer[];
}

export interface Dialect {
  readonly answers: AnswerSeries;
  rest(operation: Operation, key: string): RestRequest;
  /** A system without GraphQL gets its REST request. */
  graphql?(operation: Operation, key: string): RestRequest;
  /** Puts the value under at most a hundred keys. */
  putAll(keys: readonly string[]): RestRequest;
  /** Asks how many keys there are from this one on; the answer has the field `count`. */
  countFrom(key: string): RestRequest;
  /** A get under the lease of the leader. A system without one gets its usual request. */
  leaseGet?(key: string): RestRequest;
  /** The values in the body of an answer. */
  restValues(operation: Operation, body: Buffer): readonly Buffer[];
  grpc(operation: Operation): GrpcMethod;
}

/** Keys sort as their numbers do. */
export function keyName(index: number): string {
  return `key-${String(index).padStart(4, '0')}`;
}

function indexOf(key: string): number {
  return Number(key.slice('key-'.length));
}

export function randomKey(): string {
  return keyName(Math.floor(Math.random() * KEYS));
}
