/** What `bench programs` and its measured program send each other. */

/** The store that a program calls, and how. */
export interface Target {
  readonly client: 'kvstore' | 'etcd3' | 'nats-kv';
  readonly address: string;
  /** Set if the store uses TLS. */
  readonly login?: { readonly username: string; readonly password: string } | undefined;
  /** Makes our client send its requests through `fetch`. */
  readonly usesFetch?: boolean;
}

export type Operation = 'get' | 'lease get' | 'put';

export interface Load {
  readonly operation: Operation;
  readonly callers: number;
  readonly seconds: number;
}

export interface Sample {
  readonly perSecond: number;
  readonly p99Ms: number;
  /** The CPU time of the program for each call, in all of its threads. */
  readonly cpuUs: number;
}

export const NATS_BUCKET = 'bench';
