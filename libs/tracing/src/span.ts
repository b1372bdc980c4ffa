/** A finished span as plain data, and what else passes between the serving thread and that of the export. */
import type { ReloadLog } from '@kvstore/outbound';

export interface Span {
  readonly name: string;
  /** `server`: a whole request. */
  readonly kind: 'server' | 'internal';
  readonly traceId: string;
  readonly spanId: string;
  /** Undefined: the trace begins with it. */
  readonly parentId: string | undefined;
  /** The caller's `tracestate`. */
  readonly state: string | undefined;
  /** Unix time, with fractions. */
  readonly startMs: number;
  readonly endMs: number;
  readonly attributes: Readonly<Record<string, string | number | undefined>>;
  /** Why it failed. */
  readonly error?: string | undefined;
}

export interface ExportSettings {
  readonly endpoint: string;
  readonly protocol: 'http/protobuf' | 'http/json' | 'grpc';
  readonly version: string;
  readonly cluster: string;
  readonly gateway: string;
}

export type ToExport =
  { readonly kind: 'spans'; readonly spans: readonly Span[] } | { readonly kind: 'stop' };

export type FromExport =
  | { readonly kind: 'event'; readonly event: Parameters<ReloadLog['event']> }
  | Loss
  | { readonly kind: 'warning'; readonly text: string };

/** So many spans did not reach the receiver. */
export interface Loss {
  readonly kind: 'loss';
  readonly lost: number;
  readonly cause: string;
  /** The receiver has answered 404. */
  readonly isNotFound?: boolean;
}
