/**
 * `/`: the entry point for new users. A browser gets the console, and a program that asks for JSON
 * gets links. All others get ROUTE_NOT_FOUND, because probes written for earlier releases expect
 * that error.
 *
 * The controller also serves the console's two separate scripts, under `/console`.
 */
import { type GatewayIdentity, Service } from '@kvstore/service';
import { Controller, Get, Inject, Req, Res } from '@nestjs/common';
import { failure } from '@kvstore/contract';
import { type HttpReply, type HttpRequest, ProblemException } from '@kvstore/nest-kit';
import { acceptsToken, preferredMediaType } from '../accept.ts';
import { type PrecompressedFile, type ConsolePage, consolePage } from './console-page.ts';
import { answerBytes, answerDocument } from '../json-answer.ts';

@Controller()
export class StartController {
  readonly #identity: GatewayIdentity;
  /** The console page, loaded on the first browser request. */
  #page: ConsolePage | undefined;

  constructor(@Inject(Service) { identity }: Service) {
    this.#identity = identity;
  }

  @Get('/')
  async start(@Req() request: HttpRequest, @Res() reply: HttpReply): Promise<void> {
    switch (preferredMediaType(request.raw.headers.accept, ['text/html', 'application/json'])) {
      case 'text/html':
        this.#page ??= await consolePage(this.#identity);
        return answerFile(request, reply, this.#page.html, {
          'content-type': 'text/html; charset=utf-8',
          'content-security-policy': this.#page.contentSecurityPolicy,
          'referrer-policy': 'no-referrer',
          vary: 'Accept, Accept-Encoding',
        });
      case 'application/json':
        return answerDocument(request, reply, startDocument(this.#identity), { vary: 'Accept' });
      default:
        throw new ProblemException(
          failure(
            'ROUTE_NOT_FOUND',
            'There is no such route: / is a page for browsers. Try /api/v1/admin/status.',
          ),
          { vary: 'Accept' },
        );
    }
  }

  @Get('/console/editor.js')
  editor(@Req() request: HttpRequest, @Res() reply: HttpReply): Promise<void> {
    return this.#script('editor', request, reply);
  }

  @Get('/console/plot.js')
  plot(@Req() request: HttpRequest, @Res() reply: HttpReply): Promise<void> {
    return this.#script('plot', request, reply);
  }

  async #script(name: 'editor' | 'plot', request: HttpRequest, reply: HttpReply): Promise<void> {
    this.#page ??= await consolePage(this.#identity);
    answerFile(request, reply, this.#page[name], {
      'content-type': 'text/javascript; charset=utf-8',
      vary: 'Accept-Encoding',
    });
  }
}

function startDocument({ cluster, gateway, version }: GatewayIdentity): object {
  return {
    name: 'kvstore',
    version,
    cluster,
    gateway,
    links: {
      key: '/api/v1/keys/{key}',
      docs: '/docs',
      openapi: '/openapi.json',
      postman: '/postman.json',
      graphql: '/graphql',
      status: '/api/v1/admin/status',
      metrics: '/api/v1/admin/metrics',
      ready: '/readyz?verbose',
      live: '/livez',
    },
  };
}

function answerFile(
  request: HttpRequest,
  reply: HttpReply,
  file: PrecompressedFile,
  fields: Readonly<Record<string, string>>,
): void {
  const isGzipped = acceptsToken(request.raw.headers['accept-encoding'], 'gzip');
  answerBytes(request, reply, isGzipped ? file.gzipped : file.plain, {
    ...(isGzipped && { 'content-encoding': 'gzip' }),
    'cache-control': 'no-cache',
    'x-content-type-options': 'nosniff',
    ...fields,
  });
}
