/** The controller of `/graphql`, for the requests that its hot route leaves to Nest. */
import { Service } from '@kvstore/service';
import { Controller, Get, Inject, Post, Req, Res, type OnModuleDestroy } from '@nestjs/common';
import type { HttpReply, HttpRequest } from '@kvstore/nest-kit';
import { acceptsEventStream, prefersHtmlToJson } from '../http/accept.ts';
import { NodeExchange } from '../http/keys/key-exchange.ts';
import { answerFramedPage } from '../http/pages/page-frame.ts';
import { GRAPHIQL_PAGE } from './graphiql-page.ts';
import { GraphqlLoader } from './graphql-loader.ts';

const NO_BODY = new Uint8Array(0);

@Controller('graphql')
export class GraphqlController implements OnModuleDestroy {
  readonly #service: Service;
  readonly #graphql: GraphqlLoader;

  constructor(@Inject(Service) service: Service, @Inject(GraphqlLoader) graphql: GraphqlLoader) {
    this.#service = service;
    this.#graphql = graphql;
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

  onModuleDestroy(): Promise<void> {
    return this.#graphql.close();
  }

  async #answer(request: HttpRequest, reply: HttpReply): Promise<void> {
    const edge = await this.#graphql.loadEdge();
    const exchange = new NodeExchange(request, reply);
    const { body = NO_BODY } = request as { readonly body?: Uint8Array };
    if (acceptsEventStream(exchange.field('accept'))) await edge.answerWithEvents(exchange, body);
    else await edge.answer(exchange, body);
  }
}
