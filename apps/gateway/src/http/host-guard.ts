/**
 * Keeps a page from reaching the store through a name of its own (see `AllowedHosts`). Such a page
 * has no credentials, so the guard applies only where a request without any is served:
 * - An open store checks the `Host` of every request, and the names that a proxy forwards.
 * - A store with guests checks it unless the request cannot come from such a page: it has an
 *   `Authorization` header, or an `Origin` that `cors_origins` allows, or it opens a WebSocket
 *   without an `Origin`.
 */
import type { IncomingMessage } from 'node:http';
import { failure, type Failure } from '@kvstore/contract';
import { CorsPolicy, type HotRoutes, type SenderHead, senderHeadOf } from '@kvstore/nest-kit';
import { AllowedHosts, FORWARDED_HOST_FIELDS, hostNotAllowed } from '@kvstore/process';
import type { GatewayOptions } from '../gateway-options.ts';

const REFRESH_TIMEOUT_MS = 2_000;
/** The store may have users, in which case the request is fine. So the client should try again. */
const RULES_UNKNOWN = failure(
  'UNAVAILABLE',
  'The store does not answer. While it has no credentials, this host must also be in allowed_hosts.',
);

export class HostGuard {
  readonly #options: GatewayOptions;
  readonly #hosts: AllowedHosts;
  readonly #cors: CorsPolicy;
  readonly #requiresCertificate: boolean;

  constructor(options: GatewayOptions) {
    const { host, hosts = { host }, tls, corsOrigins = [] } = options;
    this.#options = options;
    this.#hosts = new AllowedHosts(hosts, (name) => tls?.covers(name) === true);
    this.#cors = new CorsPolicy(corsOrigins);
    this.#requiresCertificate = tls?.requiresClientCertificate === true;
  }

  /** Hands a request that might be refused over to the `node:http` server. */
  guard(routes: HotRoutes): HotRoutes {
    return {
      ...routes,
      fields: [...routes.fields, 'authorization', 'origin', ...FORWARDED_HOST_FIELDS],
      serves: (target, head) => this.#passes(target, head) && routes.serves(target, head),
    };
  }

  /** Returns undefined at once if the request passes. */
  refusalOf(request: IncomingMessage): Promise<Failure | undefined> | undefined {
    const { url = '' } = request;
    const head = senderHeadOf(request);
    if (this.#passes(url, head)) return undefined;
    // The store may have got its first user since this gateway last read the rules. A gateway that
    // refuses all its requests would never learn of that.
    return this.#options.access.refresh(REFRESH_TIMEOUT_MS).then((outage) => {
      if (this.#passes(url, head)) return undefined;
      return outage === undefined
        ? hostNotAllowed(this.#hosts.foreignHost(head) ?? '')
        : RULES_UNKNOWN;
    });
  }

  refusalOfWebSocket(request: IncomingMessage): Promise<Failure | undefined> | undefined {
    const isProgram = request.headers.origin === undefined;
    return isProgram && !this.#options.authenticator.isOpen ? undefined : this.refusalOf(request);
  }

  #passes(target: string, head: SenderHead): boolean {
    if (this.#requiresCertificate) return true;
    const { authenticator } = this.#options;
    if (authenticator.isOpen) return this.#hosts.foreignHost(head) === undefined;
    if (authenticator.logins?.guest === undefined) return true;
    // An empty `Authorization` counts as none.
    if (head.field('authorization')) return true;
    return (
      this.#cors.allows(head.field('origin'), target) || this.#hosts.foreignHost(head) === undefined
    );
  }
}
