/** A call as the transport sends and retries it. */
import type { KvErrorCode } from '../model/errors.ts';
import type { Answer } from './fetch.ts';
import type { LaneName } from './lane.ts';

export interface HttpCall {
  readonly method: string;
  /** The path, including any query string. */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
  /** Whether the call is a write, which may have been applied even if no answer arrives. */
  readonly isWrite: boolean;
  /**
   * Whether to generate an idempotency key, because the call must be applied once and its caller
   * gave none.
   */
  readonly needsIdempotencyKey: boolean;
  /** A member that the store's answer always has. Without one, the reader checks the answer. */
  readonly proof?: string;
  /** The errors that are final even after an attempt whose outcome is unknown. */
  readonly finalCodes?: readonly KvErrorCode[];
  /** An error that is a usual result. Its answer goes to the reader, which saves a stack trace. */
  readonly expectedCode?: KvErrorCode;
  /** Builds the retry of a read that may have been answered in part. */
  readonly buildRetry?: () => HttpCall;
  /** Whether the call is a read that names no consistency, and so takes that of the client. */
  readonly takesConsistency?: boolean;
  /** Overrides the client's option. */
  readonly retryWhenFull?: boolean;
  /** The caller reads the body of the answer, part by part. */
  readonly isStreamed?: boolean;
  /** Whether a healthy gateway answers at once, so that a long silence means a dead connection. */
  readonly isQuick?: boolean;
  /** Default: `ordinary`. A streamed answer leaves its lane when its head has arrived. */
  readonly lane?: LaneName;
}

/** Converts an answer to a result. `followsUnknown`: an earlier attempt may have been applied. */
export type AnswerReader<Result> = (answer: Answer, followsUnknown: boolean) => Result;
