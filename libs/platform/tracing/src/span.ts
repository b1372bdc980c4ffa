/** A finished span as plain data, and the other messages between the serving thread and the export thread. */
import type { ReloadLog } from '@kvstore/outbound';

export interface Span {
  readonly name: string;
  /** A `server` span covers a whole request. */
  readonly kind: 'server' | 'internal';
  readonly traceId: string;
  readonly spanId: string;
  /** Undefined for the root span of a trace. */
  readonly parentId: string | undefined;
  /** The caller's `tracestate`. */
  readonly state: string | undefined;
  /** Unix time in milliseconds, with fractions. */
  readonly startMs: number;
  readonly endMs: number;
  readonly attributes: Readonly<Record<string, string | number | undefined>>;
  /** The error message, if the operation failed. */
  readonly error?: string | undefined;
}

export interface ExportSettings {
  readonly endpoint: string;
  readonly protocol: 'http/protobuf' | 'http/json' | 'grpc';
  readonly version: string;
  readonly cluster: string;
  readonly gateway: string;
}

/** A message to the export thread. */
export type ToExport =
  { readonly kind: 'spans'; readonly spans: readonly Span[] } | { readonly kind: 'stop' };

/**
 * A message from the export thread. An `event` carries the arguments of a log call, which the
 * serving thread makes.
 */
export type FromExport =
  | { readonly kind: 'event'; readonly event: Parameters<ReloadLog['event']> }
  | Loss
  | { readonly kind: 'warning'; readonly text: string };

/** Reports that `lost` spans did not reach the receiver. */
export interface Loss {
  readonly kind: 'loss';
  readonly lost: number;
  readonly cause: string;
  /** The receiver has answered 404. */
  readonly isNotFound?: boolean;
}
