/** One interface of the store. Requests and replies have the JSON form of the API, with values as text. */
import type { OperationName, ReplyOf, RequestOf } from '@kvstore/client';
import type { WireEntry } from '../values.ts';

export interface Wire {
  /** Rejects with a `CallError`. A reply lacks the fields that the interface does not return. */
  call<Name extends OperationName>(
    name: Name,
    request: RequestOf<Name>,
    timeoutMs: number,
  ): Promise<ReplyOf<Name>>;
  /** Throws a `CallError` when the watch fails. */
  watch(request: WatchRequest, signal: AbortSignal): AsyncIterable<WatchReply>;
  close(): void | Promise<void>;
}

export type Fields = Readonly<Record<string, unknown>>;

export interface WatchRequest {
  readonly prefix?: string;
  readonly key?: string;
  readonly start?: string;
  readonly end?: string;
  readonly previous: boolean;
  readonly current: boolean;
  readonly from_revision?: number;
  readonly time?: string;
  readonly index?: string;
  readonly eq?: readonly [string];
  readonly from?: string;
  readonly to?: string;
  readonly progress_ms?: number;
  readonly limit?: number;
  readonly reverse?: boolean;
}

export interface WatchReply {
  readonly revision: number;
  readonly events?: readonly WireEvent[];
  readonly snapshot?: { readonly first?: boolean; readonly last?: boolean };
}

export interface WireEvent extends WireEntry {
  readonly type?: string;
  readonly previous?: WireEntry;
}

/** The code of a call that the store has not answered. */
export const NO_ANSWER = 'NO_ANSWER';
/** The code of the error that a failing token function throws. */
export const TOKEN_FAILED = 'TOKEN_FAILED';
/** A plain caller waits this much longer than the timeout that it gives to the store. */
export const GRACE_MS = 2_000;

export class CallError extends Error {
  readonly code: string;
  /** The further members of the error, such as the revision at which a condition has failed. */
  readonly details: Fields;

  constructor(code: string, message: string, details: Fields = {}) {
    super(message);
    this.code = code;
    this.details = details;
  }
}

/** Nothing was sent, because nothing listens at the address. */
export class ConnectionRefused extends CallError {
  constructor(message: string) {
    super(NO_ANSWER, message);
  }
}

/** Whether a write that failed with this code may have been applied. */
export function isUnknown(code: string): boolean {
  return code === 'COMMIT_UNKNOWN' || code === 'INTERNAL' || code === NO_ANSWER;
}

/** Copies JSON, and passes each member through `convert`, the inner ones first. Null members are left out. */
export function mapMembers(
  json: unknown,
  convert: (name: string, value: unknown) => readonly [string, unknown],
): unknown {
  if (Array.isArray(json)) return json.map((item) => mapMembers(item, convert));
  if (typeof json !== 'object' || json === null || Buffer.isBuffer(json)) return json;
  const members = Object.entries(json).filter(([, value]) => value !== null && value !== undefined);
  return Object.fromEntries(
    members.map(([name, value]) => convert(name, mapMembers(value, convert))),
  );
}

/** The request fields whose values are in upper case in gRPC and GraphQL. */
export const ENUM_FIELDS: ReadonlySet<string> = new Set([
  'type',
  'target',
  'op',
  'consistency',
  'aggregate',
]);
