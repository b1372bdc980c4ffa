/** A site for each session library. A test passes the handler of each request that it makes. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import fastifyCookie from '@fastify/cookie';
import fastifySession from '@fastify/session';
import type { KvClient } from '@kvstore/client';
import { type SessionMethods, sessionStore } from '@kvstore/client/sessions';
import expressSession from 'express-session';
import { fastify } from 'fastify';

export const MAX_AGE_MS = 600_000;
const SECRET = 'a secret of at least thirty-two characters';

export interface Data {
  user?: string;
  note?: string;
}

type Method = (done: (error?: unknown) => void) => void;

export interface SiteRequest {
  readonly session: Data & Readonly<Record<'destroy' | 'regenerate', Method>>;
}

export type Handler = (request: SiteRequest) => unknown;

export interface Site extends AsyncDisposable {
  readonly sessions: SessionMethods<Data>;
  /** Returns a browser with its own cookie. A visit resolves with the result of its handler. */
  browser(): (handler: Handler) => Promise<unknown>;
}

const userOf = ({ user }: Data) => user;

export async function expressSite(kv: KvClient): Promise<Site> {
  const handlers: Handler[] = [];
  const store = sessionStore(kv, { Store: expressSession.Store, userOf });
  const middleware = expressSession({
    store,
    secret: SECRET,
    resave: true,
    rolling: true,
    saveUninitialized: true,
    cookie: { maxAge: MAX_AGE_MS },
  });
  const server = createServer((request, response) =>
    middleware(request as never, response as never, () => {
      if (response.headersSent) return;
      answer(handlers, request).then(
        (text) => response.end(text),
        (error: Error) => response.destroy(error),
      );
    }),
  ).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    sessions: store,
    browser: () => browserOf(`http://127.0.0.1:${port}`, handlers),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

export async function fastifySite(kv: KvClient): Promise<Site> {
  const handlers: Handler[] = [];
  const store = sessionStore(kv, { userOf });
  const app = fastify();
  await app.register(fastifyCookie);
  const cookie = { maxAge: MAX_AGE_MS, secure: false };
  await app.register(fastifySession, { store, secret: SECRET, cookie });
  app.get('/:handler', (request) => answer(handlers, request));
  const address = await app.listen({ host: '127.0.0.1', port: 0 });
  return {
    sessions: store,
    browser: () => browserOf(address, handlers),
    [Symbol.asyncDispose]: () => app.close(),
  };
}

async function answer(handlers: Handler[], request: { url?: string | undefined }): Promise<string> {
  const handler = handlers[Number(request.url?.slice(1))];
  return JSON.stringify({ result: await handler?.(request as SiteRequest) });
}

function browserOf(address: string, handlers: Handler[]): ReturnType<Site['browser']> {
  let cookie = '';
  return async (handler) => {
    const url = `${address}/${handlers.push(handler) - 1}`;
    const response = await fetch(url, { headers: { cookie } });
    cookie = response.headers.getSetCookie()[0]?.split(';')[0] ?? cookie;
    const text = await response.text();
    if (!response.ok) throw new Error(text);
    return (JSON.parse(text) as { result?: unknown }).result;
  };
}
