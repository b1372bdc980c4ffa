/**
 * Decides whether a connection goes through the proxy.
 *
 * Invariants
 *   1. Connections to this machine are always direct: the proxy would connect to itself instead.
 *   2. The proxy is never asked for a forbidden address, such as a cloud metadata server, or for a
 *      name that resolves to one on this machine. If a name does not resolve here, only the proxy
 *      can check its address.
 */
import { isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { isLoopback } from '@kvstore/std';
import { checkHostAllowed } from '../judged-lookup.ts';
import { resolveName } from '../resolve-name.ts';
import type { Addresses } from '../shared-lookups.ts';
import { parseNoProxy, type Server } from './no-proxy.ts';
import type { ProxySettings } from './proxy-settings.ts';

/**
 * The timeout of the local lookup. On a network with a proxy, DNS queries for outside names may
 * never be answered.
 */
const LOOKUP_MS_MAX = 1_000;
/**
 * Further spellings of this machine, beyond those that `isLoopback` knows: subdomains of
 * `localhost`, the unspecified addresses, and 127.x.x.x mapped to IPv6 in hexadecimal.
 */
const THIS_MACHINE = /^((.+\.)?localhost\.?|0\.0\.0\.0|::|::ffff:7f[\da-f]{2}:[\da-f]+)$/i;

/** Rejects with `AddressRefused` if a host that would be proxied has a forbidden address. */
export async function shouldUseProxy(
  { noProxy }: ProxySettings,
  server: Server,
  resolve = (name: string): Promise<Addresses> => resolveName(name, 'all'),
): Promise<boolean> {
  const { host } = server;
  if (isLoopback(host) || THIS_MACHINE.test(host)) return false;
  if (noProxy.some((entry) => parseNoProxy(entry)?.(server))) return false;
  // The proxy resolves the name itself. This local lookup only serves the two invariants.
  // The list is empty if the host is already an IP address, or if the lookup fails or times out.
  const resolvedAddresses =
    isIP(host) === 0
      ? await Promise.race([
          resolve(host).catch(() => []),
          sleep(LOOKUP_MS_MAX, [], { ref: false }),
        ])
      : [];
  await checkHostAllowed(host, () => Promise.resolve(resolvedAddresses));
  return !resolvedAddresses.some(({ address }) => isLoopback(address));
}
