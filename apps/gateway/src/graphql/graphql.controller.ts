/**
 * The controller of `/graphql`. The code that answers the requests, `GraphqlEdge`, is loaded with
 * the first request, which saves memory in processes that never serve GraphQL.
 */
import type { MetricRegistry } from '@kvstore/metrics';
import { Service } from '@kvstore/service';
import { Controller, Get, Inject, Post, Req, Res, type OnModuleDestroy } from '@nestjs/common';
import type { HttpReply, HttpRequest } from '@kvstore/nest-kit';
import { acceptsEventStream, prefersHtmlToJson } from '../http/accept.ts';
import { NodeExchange } from '../http/keys/key-exchange.ts';
import { answerFramedPage } from '../http/pages/page-frame.ts';
import type { SocketHandlerFactory } from '../http/websocket/web-sockets.ts';
import type { GraphqlEdge } from './edge.ts';
import { GRAPHIQL_PAGE } from './graphiql-page.ts';
import { GRAPHQL_OPTIONS, type GraphqlOptions } from './graphql-options.ts';
import type { PersistedQueryChannel } from './persisted-queries.ts';

const NO_BODY = new Uint8Array(0);

@Controller('graphql')
export class GraphqlController implements OnModuleDestroy {
  readonly #service: Service;
  readonly #options: GraphqlOptions;
  readonly #persistedQueryChannel: PersistedQueryChannel | undefined;
  #edgePromise: Promise<GraphqlEdge> | undefined;
  #loadedEdge: GraphqlEdge | undefined;

  constructor(@Inject(Service) service: Service, @Inject(GRAPHQL_OPTIONS) options: GraphqlOptions) {
    this.#service = service;
    this.#options = options;
    // Lets the gateway's threads ask each other for the text of a persisted query, by its hash.
    this.#persistedQueryChannel = service.thread?.channel('persisted queries', (sha256: string) =>
      this.#loadedEdge?.persistedQueries.find(sha256),
    );
  }

  /** The page for browsers, and queries in the URL. */
  @Get()
  async get(@Req() request: HttpRequest, @Res() reply: HttpReply): Promise<void> {
    if (prefersHtmlToJson(request.raw.headers.accept)) {
      await answerFramedPage(request, reply, this.#service.identity, GRAPHIQL_PAGE);
    } else {
      await this.#answer(request, reply);
    }
  }

  @Post()
  async post(@Req() request: HttpRequest, @Res() reply: HttpReply): Promise<void> {
    await this.#answer(request, reply);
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

  /** The handler for WebSockets. */
  async handlerFactory(): Promise<SocketHandlerFactory> {
    return (await this.loadEdge()).handlerFactory;
  }

  async onModuleDestroy(): Promise<void> {
    const edge = await this.#edgePromise?.catch(() => undefined);
    await edge?.close();
  }

  async #answer(request: HttpRequest, reply: HttpReply): Promise<void> {
    const edge = await this.loadEdge();
    const exchange = new NodeExchange(request, reply);
    const { body = NO_BODY } = request as { readonly body?: Uint8Array };
    if (acceptsEventStream(exchange.field('accept'))) await edge.answerWithEvents(exchange, body);
    else await edge.answer(exchange, body);
  }

  /**
   * Loads and starts the `GraphqlEdge`, which answers GraphQL requests, on first use. If loading
   * fails, the next request tries again.
   */
  loadEdge(): Promise<GraphqlEdge> {
    this.#edgePromise ??= import('./edge.ts')
      .then(async ({ startEdge }) => {
        const edge = await startEdge(this.#service, this.#options, this.#persistedQueryChannel);
        this.#loadedEdge = edge;
        return edge;
      })
      .catch((error: unknown) => {
        this.#edgePromise = undefined;
        throw error;
      });
    return this.#edgePromise;
  }
}
