/**
 * The cases of an operation: requests and replies with the declared names. All protocols must agree
 * on them. Bytes are written as text, and times as ISO 8601.
 */
import type { ErrorCode } from '@kvstore/contract';
import { crc32c } from '@kvstore/std';

export type Fields = Readonly<Record<string, unknown>>;

export interface OperationCases {
  /** The gRPC method. */
  readonly method: string;
  /**
   * The REST route as in the manual. `{key}` is a field; the other fields are in the query, or in
   * the body of a POST.
   */
  readonly route: string;
  /** In REST the answer is this field of the reply alone. */
  readonly answer?: string;
  /** Whether the GraphQL schema has this operation. Default: true. */
  readonly isInGraphql?: boolean;
  readonly cases: Readonly<Record<string, readonly Step[]>>;
}

export type Step = Write | Ask;

/** Writes that prepare a case. */
export type Write =
  | {
      readonly put: string;
      readonly value?: string | Uint8Array;
      readonly namespace?: string;
      readonly type?: string;
      readonly tags?: Readonly<Record<string, string>>;
      readonly ttlMs?: number;
      readonly lease?: number;
      readonly by?: { readonly principal: string; readonly message: string };
    }
  /** The first lease of an empty store is `FIRST_LEASE`. */
  | { readonly grantMs: number }
  /** Adds an index of this name. */
  | { readonly index: string; readonly prefix: string; readonly fields: readonly string[] }
  | { readonly delete: string; readonly namespace?: string }
  | {
      readonly quota: { readonly keys?: number; readonly bytes?: number };
      /** Sets the quota for each folder below this prefix instead. */
      readonly each?: string;
      readonly namespace?: string;
    }
  /** Adds a sink of this name, whose reader pulls all keys. */
  | { readonly sink: string }
  | { readonly schema: object; readonly prefix: string }
  | { readonly series: string; readonly samples: readonly Fields[] }
  | { readonly passMs: number }
  /** Advances the clock by two minutes, then drops all earlier history. */
  | { readonly compact: true };

/** The first lease id, which is derived from the start time of the `MemoryKvCluster` clock. */
export const FIRST_LEASE = 24_254_239_446_785;

/** A value so large that only a single-key read returns it. */
export const LARGE = 'x'.repeat(400_000);
export const LARGE_CHECKSUM = `crc32c:${crc32c(Buffer.from(LARGE)).toString(16).padStart(8, '0')}`;

/** The case of an operation that writes keys, with an otherwise valid request. */
export function longMessageCase(request: Fields): OperationCases['cases'] {
  const ask = { ...request, message: 'ü'.repeat(513) };
  const says = /has 1026 bytes, and the limit is 1024\. Shorten/;
  return { 'a message above 1 KiB is refused': [{ ask, reply: 'INVALID_ARGUMENT', says }] };
}

export interface Ask {
  /** May depend on the previous reply, or on the `detail` of the previous error. */
  readonly ask: Fields | ((before: Fields) => Fields);
  /** Some fields of the reply, or the code of the error. */
  readonly reply: Fields | ErrorCode;
  /** The reason of the error. Every case of CONDITION_FAILED names one. */
  readonly reason?: string;
  /** What the error must say, for example the given number and the limit. */
  readonly says?: RegExp;
}
