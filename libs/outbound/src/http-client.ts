/**
 * The HTTP and HTTPS connections of one caller.
 *
 * Invariants
 *   1. A URL and the addresses that its name resolves to are checked before a connection is made.
 *   2. It never uses the global agent, which may send requests through a proxy, past that check.
 *   3. TLS sessions are not resumed: a resumed one would keep replaced certificates in force.
 */
import type { Agent } from 'node:http';
import { urlToHttpOptions } from 'node:url';
import { exchange, type HttpRequest, moduleOf, type Reader } from './exchange.ts';
import { AddressRefused, judgedLookup } from './judged-lookup.ts';
import { refusedAddress } from './refused-address.ts';
import { type ReadTls, tlsOptions } from './tls-files.ts';

export interface HttpClientOptions {
  readonly tls?: ReadTls | undefined;
  /**
   * By default `refusedAddress` applies, and plain HTTP stays on this machine. `plain` lets it leave.
   * `any` checks nothing, for a program that can reach no more than its user.
   */
  readonly allow?: 'plain' | 'any';
  /** Keeps idle connections until `close`. */
  readonly keepAlive?: boolean;
  /** To one server. Further requests wait. */
  readonly connectionsMax?: number;
}

export class HttpClient {
  readonly #options: HttpClientOptions;
  /** By protocol. */
  readonly #agents = new Map<string, Agent>();

  constructor(options: HttpClientOptions = {}) {
    this.#options = options;
  }

  /** Rejects with `AddressRefused`, or as `exchange` does. */
  async send<Answer>(url: URL, request: HttpRequest, read: Reader<Answer>): Promise<Answer> {
    const { allow } = this.#options;
    if (allow !== 'any') {
      const refusal = refusedAddress(url.href, ['https', 'http'], allow === 'plain');
      if (refusal !== undefined)
        throw new AddressRefused(`${url.protocol}//${url.host} ${refusal}`);
    }
    return exchange({ ...urlToHttpOptions(url), agent: this.agentOf(url.protocol) }, request, read);
  }

  /** For a library that makes its own requests. The caller checks the URL: the agent sees only names that it resolves. */
  agentOf(protocol: string): Agent {
    return this.#agents.get(protocol) ?? this.#addAgent(protocol);
  }

  /** Closes each connection as soon as it is idle. Requests under way go on. */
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
    const isLocal = protocol === 'http:' && allow === undefined;
    const lookup = allow === 'any' ? undefined : judgedLookup({ isLocal });
    const options = { keepAlive, maxSockets, lookup, maxCachedSessions: 0 };
    const agent: Agent = new (moduleOf(protocol).Agent)(options);
    if (protocol === 'https:' && tls !== undefined) {
      const connect = agent.createConnection.bind(agent);
      agent.createConnection = (to, done) => connect({ ...to, ...tlsOptions(tls()) }, done);
    }
    this.#agents.set(protocol, agent);
    return agent;
  }
}
