/**
 * A store client for one protocol, which converts every answer to a result of the history.
 *
 * What a client may conclude
 *   1. 'not-applied': the service said so by a code that promises it, or no byte was sent
 *   2. 'unknown': everything else without an answer, such as a lost connection or a client-side
 *      timeout
 *   3. any other refusal is a fault of the workload or of the service, and throws
 */
import type { DeleteOperation, GetOperation, PutOperation, WriteCondition } from '@kvstore/testing';

export interface PutCall {
  readonly key: string;
  readonly value: string;
  readonly condition?: WriteCondition | undefined;
  readonly idempotencyKey?: string;
}

export interface StoreClient {
  readonly protocol: 'rest' | 'grpc';
  put(call: PutCall): Promise<PutOperation['result']>;
  delete(key: string, condition?: WriteCondition): Promise<DeleteOperation['result']>;
  /** A linearizable read. */
  get(key: string): Promise<GetOperation['result']>;
  close(): void;
}

/** The server-side timeout. Clients wait somewhat longer. */
export const REQUEST_TIMEOUT_MS = 5_000;
export const CLIENT_TIMEOUT_MS = 8_000;

/** The codes for which libs/model/contract guarantees that nothing was written. */
const NOT_APPLIED: ReadonlySet<string> = new Set([
  'NO_LEADER',
  'UNAVAILABLE',
  'OVERLOADED',
  'RATE_LIMITED',
  'DEADLINE_EXCEEDED',
]);

/** The code of a request that found no gateway at its address, so that nothing was sent. */
export const REFUSED = 'ECONNREFUSED';

type Undecided = Extract<PutOperation['result'], { readonly code: string }>;

/** Classifies a failed write by its error code. Throws for any other refusal. */
export function undecided(code: string): Undecided {
  if (NOT_APPLIED.has(code)) return { kind: 'not-applied', code };
  if (code === 'COMMIT_UNKNOWN') return { kind: 'unknown', code };
  throw new Error(`the service refused a request of the workload: ${code}`);
}

/** Classifies a write that got no answer. */
export function unanswered(error: unknown): Undecided {
  const code = (error as NodeJS.ErrnoException).code ?? String(error);
  return code === REFUSED ? { kind: 'not-applied', code } : { kind: 'unknown', code };
}

/** Builds the result of a failed condition from the fields of its error. */
export function conditionFailed(
  told: (name: string) => unknown,
): Extract<PutOperation['result'], { kind: 'condition-failed' }> {
  const [version, modRevision, revision] = ['version', 'mod_revision', 'revision'].map((name) =>
    Number(told(name)),
  ) as [number, number, number];
  return { kind: 'condition-failed', version, modRevision, revision };
}
