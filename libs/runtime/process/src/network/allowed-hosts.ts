/**
 * The names by which a port may be called when it asks for no credentials.
 *
 * The owner of a public name can point it at any address, such as 127.0.0.1 (DNS rebinding). A page
 * that was loaded from that name then counts as the store's own, and only the `Host` header gives
 * it away. So a name passes only if the public DNS cannot have it, or if the operator has named it.
 */
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import type { Config } from '@kvstore/config';
import { failure, type Failure } from '@kvstore/contract';
import { withoutBrackets } from '@kvstore/std';
import { LRUCache } from 'lru-cache';

const HOST_AND_PORT = /^([\w.-]+?|\[[^\]]+\])\.?(?::\d*)?$/;
/** No top-level domain has an underscore, but a Compose network does: `gateway-1.kvstore_default`. */
const PRIVATE_SUFFIX = /\.(localhost|local|test|internal|home\.arpa|svc|[^._]*_[^.]*)$/;
const FORWARDED_HOST = /(?<=\bhost="?)[^";,\s]+/gi;
const REMEMBERED_MAX = 1_000;

/** The headers in which a proxy that rewrites `Host` passes on the name that the client has called. */
export const FORWARDED_HOST_FIELDS = ['x-forwarded-host', 'forwarded'] as const;

export type HostsConfig = Pick<Config, 'host'> &
  Partial<Pick<Config, 'allowedHosts' | 'linkAddress'>> & {
    readonly etcdClientUrls?: readonly string[] | undefined;
  };

interface RequestHead {
  readonly host: string | undefined;
  field(name: (typeof FORWARDED_HOST_FIELDS)[number]): string | undefined;
}

export class AllowedHosts {
  /** In lower case. `*.example.com` stands for the subdomains. */
  readonly #names: readonly string[];
  readonly #isCertified: (name: string) => boolean;
  /** The `Host` values that have passed, so that a request costs one lookup. */
  readonly #remembered = new LRUCache<string, true>({ max: REMEMBERED_MAX });

  /**
   * Besides `allowed_hosts`, the names that the process advertises pass. `isCertified` tells
   * whether its TLS certificate covers a name.
   */
  constructor(config: HostsConfig, isCertified: (name: string) => boolean = () => false) {
    const { allowedHosts = [], host, linkAddress = host, etcdClientUrls = [] } = config;
    const etcdNames = etcdClientUrls.flatMap((url) => URL.parse(url)?.hostname ?? []);
    this.#names = [...allowedHosts, host, linkAddress, hostname(), ...etcdNames].map((name) =>
      name.toLowerCase().replace(/\.$/, ''),
    );
    this.#isCertified = isCertified;
  }

  /**
   * Returns a name of the request that is not allowed, if there is one. A request without a name is
   * not from a browser.
   */
  foreignHost(head: RequestHead): string | undefined {
    if (head.host !== undefined && !this.allows(head.host)) return head.host;
    const [list, standard] = [head.field('x-forwarded-host'), head.field('forwarded')];
    if (!list && !standard) return undefined;
    const names = [...(list?.match(/[^,\s]+/g) ?? []), ...(standard?.match(FORWARDED_HOST) ?? [])];
    return names.find((name) => !this.allows(name));
  }

  /** `host` may have a port. */
  allows(host: string): boolean {
    if (this.#remembered.has(host)) return true;
    const name = nameOf(host);
    if (name === undefined || !this.#allowsName(name)) return false;
    this.#remembered.set(host, true);
    return true;
  }

  #allowsName(name: string): boolean {
    if (isIP(withoutBrackets(name)) !== 0) return true;
    if (!name.includes('.') || PRIVATE_SUFFIX.test(name)) return true;
    const isListed = this.#names.some((listed) =>
      listed.startsWith('*.') ? name.endsWith(listed.slice(1)) : name === listed,
    );
    return isListed || this.#isCertified(name);
  }
}

/** The failure for a `Host` that is not allowed. */
export function hostNotAllowed(host: string): Failure {
  const name = nameOf(host) ?? 'this host';
  return failure(
    'PERMISSION_DENIED',
    `Requests without credentials are not served for ${name}, because a web page could point a public name at this port. If the name is yours, add it to allowed_hosts.`,
  );
}

/** Returns undefined if `host` is malformed. */
function nameOf(host: string): string | undefined {
  return HOST_AND_PORT.exec(host)?.[1]?.toLowerCase();
}
