/**
 * A dialect expresses the same operations for one system, over REST and over gRPC: put a value
 * under a key, read it back linearizably, read 100 keys from a start key, change three keys and
 * read two of them in one transaction. Everything that a load generator sends is made here.
 */
import { anyOf, type Values } from '../load/values.ts';
import type { AnswerSeries } from '../measure/answers.ts';

export const KEYS = 10_000;

export const Operations = ['put', 'get', 'range', 'rewritten-range', 'transaction'] as const;
export type Operation = (typeof Operations)[number];

export const RANGE_KEYS = 100;

/** `rewritten-range` reads keys of its own, each of which has `versions` versions. */
export const REWRITTEN = { keys: 2 * RANGE_KEYS, versions: 100 } as const;

/** The start of a range near `key`, chosen so that the range is full even near the last key. */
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

/** Stands for a value in the body of a `RestRequest`. */
export const VALUE_SLOT = '<value>';

export interface RestRequest {
  readonly method: 'PUT' | 'GET' | 'POST';
  readonly path: string;
  readonly body: string;
  readonly contentType?: string;
  /** Each `VALUE_SLOT` of the body is replaced by any of these: a value, encoded for this body. */
  readonly fillings?: readonly Buffer[];
}

export function filledBody({ body, fillings }: RestRequest): Buffer {
  if (fillings === undefined) return Buffer.from(body);
  const texts = body.split(VALUE_SLOT).map((text) => Buffer.from(text));
  return Buffer.concat(texts.flatMap((text, at) => (at === 0 ? [text] : [anyOf(fillings), text])));
}

/** Returns the values as the contents of JSON strings. */
export function inJsonStrings({ all }: Values, encoding: 'utf8' | 'base64'): readonly Buffer[] {
  return all.map((value) => Buffer.from(JSON.stringify(value.toString(encoding)).slice(1, -1)));
}

export interface GrpcMethod {
  readonly path: string;
  readonly encode: (key: string) => Buffer;
  /** Extracts the values from a reply. */
  readonly values: (reply: Buffer) => readonly Buffer[];
}

export interface Listing {
  readonly start: string;
  /** Exclusive. */
  readonly end: string;
  readonly keysOnly: boolean;
}

export interface Dialect {
  readonly values: Values;
  readonly answers: AnswerSeries;
  rest(operation: Operation, key: string): RestRequest;
  /** A system without GraphQL gets its REST request. */
  graphql?(operation: Operation, key: string): RestRequest;
  /** Puts values under at most a hundred keys. */
  putAll(keys: readonly string[]): RestRequest;
  /** Lists at most `RANGE_KEYS` keys. */
  listing(listing: Listing): RestRequest;
  /** The keys in the body of its answer. */
  listedKeys(body: Buffer): readonly string[];
  /** A request whose answer streams the changes below a prefix. */
  watch(prefix: string): RestRequest;
  /** How the key is spelt in that stream. */
  watchedKey(key: string): string;
  /** A get under the lease of the leader. A system without one gets its usual request. */
  leaseGet?(key: string): RestRequest;
  /** The values in the body of an answer. */
  restValues(operation: Operation, body: Buffer): readonly Buffer[];
  grpc(operation: Operation): GrpcMethod;
}

/** Zero-padded, so that keys sort in numeric order. */
export function keyName(index: number): string {
  return `key-${String(index).padStart(4, '0')}`;
}

function indexOf(key: string): number {
  return Number(key.slice('key-'.length));
}

export function randomKey(): string {
  return keyName(Math.floor(Math.random() * KEYS));
}
