/**
 * Serves `/openapi.json`, `/postman.json`, the `/docs` page, and under `/docs/` the static assets of
 * both `/docs` and `/graphql`.
 */
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { type GatewayIdentity, Service } from '@kvstore/service';
import { Controller, Get, Inject, Param, Req, Res } from '@nestjs/common';
import { failure, FailureException } from '@kvstore/contract';
import type { HttpReply, HttpRequest } from '@kvstore/nest-kit';
import { acceptsToken } from '../accept.ts';
import { answerBytes, answerDocument } from '../json-answer.ts';
import { answerFramedPage, ASSETS_DIR } from '../pages/page-frame.ts';
import { PAGE_FILES } from '../pages/page-files.ts';
import { baseUrlOf } from './base-url.ts';
import { DOCS_PAGE } from './docs-page.ts';

@Controller()
export class OpenApiController {
  readonly #identity: GatewayIdentity;
  #document: Buffer | undefined;
  #collection: object | undefined;

  constructor(@Inject(Service) { identity }: Service) {
    this.#identity = identity;
  }

  /** Generated on the first request, which saves time and memory in processes that never serve it. */
  @Get('openapi.json')
  async document(@Req() request: HttpRequest, @Res() reply: HttpReply): Promise<void> {
    this.#document ??= await documentOf(this.#identity.version);
    answer(request, reply, this.#document, {
      'content-type': 'application/json',
      'cache-control': 'no-cache',
    });
  }

  @Get('postman.json')
  async collection(@Req() request: HttpRequest, @Res() reply: HttpReply): Promise<void> {
    const variable = [{ key: 'baseUrl', value: baseUrlOf(request.raw) }];
    this.#collection ??= await collectionOf(this.#identity.version);
    const fields = { 'x-content-type-options': 'nosniff' };
    answerDocument(request, reply, { variable, ...this.#collection }, fields);
  }

  @Get('docs')
  page(@Req() request: HttpRequest, @Res() reply: HttpReply): Promise<void> {
    return answerFramedPage(request, reply, this.#identity, DOCS_PAGE);
  }

  @Get('docs/:file')
  async file(
    @Req() request: HttpRequest,
    @Res() reply: HttpReply,
    @Param('file') name: string,
  ): Promise<void> {
    const type = Object.hasOwn(PAGE_FILES, name) ? PAGE_FILES[name] : undefined;
    if (type === undefined) {
      throw new FailureException(failure('ROUTE_NOT_FOUND', 'There is no such route.'));
    }
    const bytes = await readFile(new URL(`${name}.gz`, ASSETS_DIR));
    const acceptsGzip = acceptsToken(request.raw.headers['accept-encoding'], 'gzip');
    answer(request, reply, acceptsGzip ? bytes : await promisify(gunzip)(bytes), {
      'content-type': type,
      'cache-control': 'public, max-age=86400',
      vary: 'Accept-Encoding',
      ...(acceptsGzip && { 'content-encoding': 'gzip' }),
    });
  }
}

async function documentOf(version: string): Promise<Buffer> {
  const { openApiDocument } = await import('./document.ts');
  return Buffer.from(JSON.stringify(openApiDocument(version)));
}

async function collectionOf(version: string): Promise<object> {
  const { openApiDocument } = await import('./document.ts');
  const { postmanCollection } = await import('./postman.ts');
  return postmanCollection(openApiDocument(version));
}

function answer(
  request: HttpRequest,
  reply: HttpReply,
  body: Buffer,
  headers: Readonly<Record<string, string>>,
): void {
  answerBytes(request, reply, body, { ...headers, 'x-content-type-options': 'nosniff' });
}
