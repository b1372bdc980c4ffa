/**
 * An HTTP and HTTPS client with its own connection pool.
 *
 * Invariants
 *   1. A URL and the addresses that its name resolves to are checked before a connection is made.
 *      The option `allow` relaxes this, and a user of `agentOf` must check the URL itself.
 *   2. Only `setProxy` sets a proxy. The global agent is never used, as it may obey proxy
 *      variables.
 *   3. TLS sessions are not resumed: resuming would keep replaced certificates in use.
 */
import type { Agent } from 'node:http';
import { urlToHttpOptions } from 'node:url';
import { exchange, type HttpRequest, httpModuleFor, type Reader } from './exchange.ts';
import { AddressRefused, checkedDialOptions } from './judged-lookup.ts';
import { currentProxy } from './proxy/proxy-settings.ts';
import { ProxyError, routeThrough, type TunnelProgress } from './proxy/tunnel.ts';
import { refusedAddress } from './refused-address.ts';
import { dialOptions } from './resolve-name.ts';
import { type ReadTls, tlsOptions } from './tls-files.ts';

export interface HttpClientOptions {
  readonly tls?: ReadTls | undefined;
  /**
   * Relaxes the address checks. By default, dangerous addresses such as cloud metadata servers are
   * refused (`refusedAddress`), and so is plain HTTP to other machines.
   *
   * `plain` allows plain HTTP to other machines. `any` turns the checks off, except for connections
   * through a proxy. Use `any` only in programs that have no more network access than their user.
   */
  readonly allow?: 'plain' | 'any';
  /** Keeps idle connections until `close`. */
  readonly keepAlive?: boolean;
  /** The maximum number of connections per server. Further requests wait. */
  readonly connectionsMax?: number;
}

export class HttpClient {
  readonly #options: HttpClientOptions;
  /** One agent per protocol. */
  readonly #agents = new Map<string, Agent>();

  constructor(options: HttpClientOptions = {}) {
    this.#options = options;
  }

  /** Rejects with `AddressRefused` or `ProxyError`, or as `exchange` does. */
  async send<Answer>(url: URL, request: HttpRequest, read: Reader<Answer>): Promise<Answer> {
    const { allow } = this.#options;
    if (allow !== 'any') {
      const refusal = refusedAddress(url.href, ['https', 'http'], allow === 'plain');
      if (refusal !== undefined)
        throw new AddressRefused(`${url.protocol}//${url.host} ${refusal}`);
    }
    // If the request goes through a proxy, the agent records in this object whether it is still
    // waiting for the proxy.
    const tunnel: TunnelProgress = {};
    const target = { ...urlToHttpOptions(url), agent: this.agentOf(url.protocol), tunnel };
    try {
      return await exchange(target, request, read);
    } catch (cause) {
      // If the request failed while it was waiting for the proxy, blame the proxy instead of the
      // server.
      throw tunnel.timeoutMessage === undefined
        ? cause
        : new ProxyError(tunnel.timeoutMessage, { cause });
    }
  }

  /**
   * Returns the agent, for a library that makes its own requests. The caller checks the URL: the
   * agent checks only the host names that it resolves, not IP literals.
   */
  agentOf(protocol: string): Agent {
    return this.#agents.get(protocol) ?? this.#addAgent(protocol);
  }

  /** Closes each connection as soon as it is idle. Requests in flight continue. */
  drain(): void {
    for (const agent of this.#agents.values()) {
      agent.maxFreeSockets = 0;
      for (const socket of Object.values(agent.freeSockets).flat()) socket?.destroy();
    }
  }

  close(): void {
    for (const agent of this.#agents.values()) agent.destroy();
  }

  #addAgent(protocol: string): Agent {
    const { tls, allow, keepAlive, connectionsMax: maxSockets } = this.#options;
    // By default, plain HTTP may reach only this machine, so it also bypasses the proxy.
    const isLoopbackOnly = protocol === 'http:' && allow === undefined;
    const dial =
      allow === 'any' ? dialOptions() : checkedDialOptions({ isLoopbackOnly: isLoopbackOnly });
    const options = { keepAlive, maxSockets, ...dial, maxCachedSessions: 0 };
    const agent: Agent = new (httpModuleFor(protocol).Agent)(options);
    if (protocol === 'https:' && tls !== undefined) {
      // Read the TLS settings for each connection, so that replaced certificates take effect.
      const connect = agent.createConnection.bind(agent);
      agent.createConnection = (to, done) => connect({ ...to, ...tlsOptions(tls()) }, done);
    }
    const proxy = currentProxy();
    if (proxy !== undefined && !isLoopbackOnly) routeThrough(proxy, agent, protocol);
    this.#agents.set(protocol, agent);
    return agent;
  }
}
