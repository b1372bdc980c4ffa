/** Tunnels connections through a proxy with HTTP CONNECT. TLS runs end to end inside the tunnel. */
import { once } from 'node:events';
import type { Agent, ClientRequestArgs, IncomingMessage } from 'node:http';
import { isIPv6, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { callbackify } from 'node:util';
import { httpModuleFor } from '../exchange.ts';
import { dialOptions } from '../resolve-name.ts';
import { USER_AGENT } from '../user-agent.ts';
import type { Server } from './no-proxy.ts';
import type { ProxySettings } from './proxy-settings.ts';
import { shouldUseProxy } from './route.ts';

const TUNNEL_MS_MAX = 10_000;

/**
 * A failure of the proxy, with a message for operators. The error has no `code`, because callers
 * would take a code such as ECONNREFUSED for a failure of the target server.
 */
export class ProxyError extends Error {
  override readonly name = 'ProxyError';
}

/**
 * Shows whether a request is still waiting for the proxy. A caller whose own timeout expires can
 * then blame the proxy instead of the target server. The caller passes this object as the request
 * option `tunnel`.
 */
export interface TunnelProgress {
  /** The error message to use on a timeout. Set only while waiting for the proxy. */
  timeoutMessage?: string | undefined;
}

/** Makes `agent` choose, for each new connection, between a tunnel and a direct connection. */
export function routeThrough(proxy: ProxySettings, agent: Agent, protocol: string): void {
  const defaultConnect = agent.createConnection.bind(agent) as (connectOptions: object) => Duplex;
  const route = async ({
    tunnel = {},
    ...connectOptions
  }: ClientRequestArgs & { tunnel?: TunnelProgress }): Promise<Duplex> => {
    const server = { host: String(connectOptions.host), port: Number(connectOptions.port) };
    if (!(await shouldUseProxy(proxy, server))) return defaultConnect(connectOptions);
    tunnel.timeoutMessage = `the proxy ${proxy.url} has not answered CONNECT ${authorityOf(server)} in time`;
    const socket = await openTunnel(proxy, server).finally(
      () => (tunnel.timeoutMessage = undefined),
    );
    // Given a `socket`, an HTTPS agent starts TLS on it instead of opening a connection.
    if (protocol !== 'https:') return socket;
    return afterHandshake(defaultConnect({ ...connectOptions, socket }));
  };
  // Returning undefined makes the agent wait for `done` to deliver the socket.
  agent.createConnection = (connectOptions, done) => {
    callbackify(route)(connectOptions, (error, socket) => done?.(error, socket));
    return undefined;
  };
}

/**
 * A request drops a connection that has unread bytes, and the server's half of the handshake would
 * count as such.
 */
async function afterHandshake(secure: Duplex): Promise<Duplex> {
  const expire = () => secure.destroy(new Error(`no TLS handshake within ${TUNNEL_MS_MAX} ms`));
  const timer = setTimeout(expire, TUNNEL_MS_MAX);
  await once(secure, 'secureConnect').finally(() => clearTimeout(timer));
  return secure;
}

async function openTunnel({ url, login }: ProxySettings, server: Server): Promise<Socket> {
  const target = authorityOf(server);
  const basic = login && Buffer.from(`${login.user}:${login.password}`).toString('base64');
  const signal = AbortSignal.timeout(TUNNEL_MS_MAX);
  const request = httpModuleFor('http:').request(url, {
    ...dialOptions(),
    agent: false,
    method: 'CONNECT',
    path: target,
    headers: {
      host: target,
      connection: 'keep-alive',
      'user-agent': USER_AGENT,
      ...(basic !== undefined && { 'proxy-authorization': `Basic ${basic}` }),
    },
  });
  // `once` below reports errors. The empty listener keeps a later error from crashing the process.
  request.on('error', () => undefined).end();
  const answer = await once(request, 'connect', { signal }).catch(
    (cause: NodeJS.ErrnoException) => {
      request.destroy();
      const why = signal.aborted ? `no answer within ${TUNNEL_MS_MAX} ms` : cause.code;
      throw new ProxyError(`the proxy ${url} failed to open a tunnel to ${target} (${why})`, {
        cause,
      });
    },
  );
  const [{ statusCode = 0 }, socket] = answer as [IncomingMessage, Socket];
  socket.on('error', () => undefined);
  if (statusCode >= 200 && statusCode < 300) return socket;
  socket.destroy();
  const remedy =
    statusCode === 407 || statusCode === 401
      ? 'check outbound_proxy_user and outbound_proxy_password'
      : 'let the proxy reach that port, or add the host to outbound_no_proxy';
  throw new ProxyError(`the proxy ${url} answers CONNECT ${target} with ${statusCode}: ${remedy}`);
}

function authorityOf({ host, port }: Server): string {
  return `${isIPv6(host) ? `[${host}]` : host}:${port}`;
}
