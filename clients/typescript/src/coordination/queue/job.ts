import type { Complete } from '../completion.ts';

/** What the handler of a worker gets. */
export interface Job<Data = unknown> {
  readonly id: string;
  readonly data: Data;
  /** 1 at the first delivery. */
  readonly attempt: number;
  /** Aborts when another worker may get the job, at the worker's `timeout`, and when the client closes. Then only `complete` finishes the job. */
  readonly signal: AbortSignal;
  readonly complete: Complete;
}
