/**
 * Loads `GraphqlEdge`, which answers GraphQL requests, with the first request. That saves memory in
 * processes that never serve GraphQL.
 */
import type { MetricRegistry } from '@kvstore/metrics';
import type { Service } from '@kvstore/service';
import type { GraphqlEdge } from './edge.ts';
import type { PersistedQueryChannel } from './persisted-queries.ts';

export class GraphqlLoader {
  readonly #service: Service;
  readonly #persistedQueryChannel: PersistedQueryChannel | undefined;
  #edgePromise: Promise<GraphqlEdge> | undefined;
  #loadedEdge: GraphqlEdge | undefined;

  constructor(service: Service) {
    this.#service = service;
    // Lets the gateway's threads ask each other for the text of a persisted query, by its hash.
    this.#persistedQueryChannel = service.thread?.channel('persisted queries', (sha256: string) =>
      this.#loadedEdge?.persistedQueries.find(sha256),
    );
  }

  registerMetrics(metrics: MetricRegistry): void {
    metrics.additiveGauge(
      'kvstore_graphql_cache_bytes',
      'Estimated memory of the compiled GraphQL documents.',
      () => this.#loadedEdge?.documents.bytes ?? 0,
    );
    metrics.observedCounter(
      'kvstore_graphql_cache_misses_total',
      'GraphQL documents that had to be parsed. Grows with every request if clients do not use variables.',
      () => this.#loadedEdge?.documents.misses ?? 0,
    );
  }

  /** Undefined until `loadEdge` has succeeded. */
  get loadedEdge(): GraphqlEdge | undefined {
    return this.#loadedEdge;
  }

  /** If loading fails, the next request tries again. */
  loadEdge(): Promise<GraphqlEdge> {
    this.#edgePromise ??= import('./edge.ts')
      .then(async ({ startEdge }) => {
        const edge = await startEdge(this.#service, this.#persistedQueryChannel);
        this.#loadedEdge = edge;
        return edge;
      })
      .catch((error: unknown) => {
        this.#edgePromise = undefined;
        throw error;
      });
    return this.#edgePromise;
  }

  async close(): Promise<void> {
    const edge = await this.#edgePromise?.catch(() => undefined);
    await edge?.close();
  }
}
