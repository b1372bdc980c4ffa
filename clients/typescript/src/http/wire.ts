/** Carries one HTTP request. `fetch-wire.ts` and `dispatcher/` implement it, and give the same answers. */
import type { Deadline } from './deadline.ts';
import type { Answer } from './fetch.ts';

export interface WireRequest {
  readonly method: string;
  /** The URL of the endpoint, without a trailing slash. */
  readonly baseUrl: string;
  /** The rest of the URL, already escaped. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array | undefined;
  /** The caller reads the body of a successful answer, part by part. */
  readonly isStreamed?: boolean | undefined;
}

/** Resolves with an answer of any status. Rejects if there is none, and at once when the deadline ends. */
export type Wire = (request: WireRequest, deadline: Deadline) => Promise<Answer>;
