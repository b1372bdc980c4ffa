/**
 * Runs several queries within the time limit of one request. The first query reads with the
 * requested consistency. Each later query only waits for the revision that the previous query saw,
 * so it needs no consensus round. A failure is thrown, because a partial answer is useless.
 */
import { followUpOptions, type KvCluster, type QueryOptions } from '@kvstore/cluster-client';
import { failure, FailureException, orThrow } from '@kvstore/contract';
import type { Query, RangeQuery, RangeResult, ResultOf } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import type { AnswerMemory } from '../answers/answer-memory.ts';

/**
 * A request should stop reading once this fraction of its timeout has passed. The remaining time is
 * for sending the response.
 */
const NEAR_DEADLINE_FRACTION = 0.75;

export class QueryRun {
  readonly #client: KvCluster;
  readonly #timeoutMs: number;
  #endMs = 0;
  /** Revision of the store at the last read. */
  revision: Revision | undefined;
  #options: QueryOptions;

  constructor(client: KvCluster, options: QueryOptions, timeoutMs: number) {
    this.#client = client;
    this.#options = options;
    this.#timeoutMs = timeoutMs;
    this.restartTimeout();
  }

  /** Grants the whole time limit again, counted from now. */
  restartTimeout(): void {
    this.#endMs = performance.now() + this.#timeoutMs;
  }

  /** Whether the deadline is near, so that an answer should end early if it can. */
  get isNearDeadline(): boolean {
    return this.#endMs - performance.now() < (1 - NEAR_DEADLINE_FRACTION) * this.#timeoutMs;
  }

  /** Throws `FailureException`. */
  async ask<Q extends Query>(query: Q): Promise<ResultOf<Q>> {
    const leftMs = Math.floor(this.#endMs - performance.now());
    if (leftMs < 1) {
      throw new FailureException(
        failure('DEADLINE_EXCEEDED', 'The request timed out before everything was read.'),
      );
    }
    const answer = orThrow(await this.#client.query(query, this.#options, leftMs));
    this.revision = answer.revision;
    this.#options = followUpOptions(answer.revision);
    return answer.result;
  }

  /**
   * Like `ask`, but reserves memory for the result. The caller releases that memory, or leaves it
   * to be released together with the response to the client.
   */
  async askReservingMemory<Q extends Query>(
    query: Q,
    memory: AnswerMemory,
    bytesOf: (result: ResultOf<Q>) => number,
  ): Promise<ResultOf<Q>> {
    return orThrow(
      await memory.read(() => this.ask(query), bytesOf, this.#endMs - performance.now()),
    );
  }
}

/** Yields all pages from `query` to the end of its range. All pages show the same state. */
export async function* rangePages(run: QueryRun, query: RangeQuery): AsyncGenerator<RangeResult> {
  for (let next: RangeQuery | undefined = query; next !== undefined;) {
    const page: RangeResult = await run.ask(next);
    yield page;
    next = page.resumeAt && { ...next, at: page.at, resumeAt: page.resumeAt };
  }
}
