/**
 * Reads the store's role for many requests at once.
 *
 * Invariant: the query that answers a call is sent after that call. All calls of one turn of the
 * event loop share it, and it shares its round at the leader with the reads of that turn.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { setImmediate as endOfTurn } from 'node:timers/promises';
import type { Consistency, KvCluster, QueryAnswer } from '@kvstore/cluster-client';

const ROLE_QUERY = { kind: 'mirror' } as const;

export type RoleAnswer = QueryAnswer<typeof ROLE_QUERY>;

interface Batch {
  timeoutMs: number;
  readonly answer: Promise<RoleAnswer>;
}

type Level = Exclude<Consistency['kind'], 'session'>;

export class RoleReads {
  readonly #client: Pick<KvCluster, 'query'>;
  /** A shared query belongs to the trace of no request. */
  readonly #outsideRequests = AsyncLocalStorage.snapshot();
  readonly #batches: Partial<Record<Level, Batch | undefined>> = {};

  constructor(client: Pick<KvCluster, 'query'>) {
    this.#client = client;
  }

  /** Ends within the longest timeout of the calls that share the query. */
  read(level: Level, timeoutMs: number): Promise<RoleAnswer> {
    const batch = (this.#batches[level] ??= { timeoutMs, answer: this.#sendLater(level) });
    batch.timeoutMs = Math.max(batch.timeoutMs, timeoutMs);
    return batch.answer;
  }

  async #sendLater(level: Level): Promise<RoleAnswer> {
    await endOfTurn();
    const { timeoutMs } = this.#batches[level] as Batch;
    this.#batches[level] = undefined;
    // `replacesGet` keeps the limit on waiting queries from refusing the reads of single keys.
    const options = { consistency: { kind: level }, minRevision: undefined, replacesGet: true };
    return this.#outsideRequests(() => this.#client.query(ROLE_QUERY, options, timeoutMs));
  }
}
