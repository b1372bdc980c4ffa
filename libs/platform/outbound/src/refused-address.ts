/**
 * Checks configured addresses before anything connects to them. This prevents SSRF: the process may
 * have more network access than the people who configure it, so an option could make it fetch the
 * machine's credentials from a cloud metadata server. Private networks are allowed, because
 * identity providers run there.
 *
 * A configured URL is checked by `refusedAddress`, and a bare host by `refusedHost`. Neither
 * resolves a name, so `refusedIp` checks the resulting IP address later.
 */
import { BlockList, isIP, isIPv6 } from 'node:net';
import { isLoopback, withoutBrackets } from '@kvstore/std';

export type AddressKind = 'https' | 'http' | 'ldap' | 'ldaps';

export interface Target {
  readonly scheme: string;
  /** A name, or an IP address in its usual form and without brackets. */
  readonly host: string;
  /** Empty for the scheme's default port. */
  readonly port: string;
  readonly hasCredentials: boolean;
}

/** Undefined if `text` is not a URL with a host. */
export function targetOf(text: string): Target | undefined {
  const url = URL.parse(text);
  if (url === null) return undefined;
  // Parse the host again as HTTP, to normalize forms like 0x7f.1 to 127.0.0.1. `URL` does that only
  // for web schemes, but the system accepts such forms for every connection.
  const web = URL.parse(`http://${url.hostname}`);
  if (web === null || url.hostname === '') return undefined;
  return {
    scheme: url.protocol.slice(0, -1),
    host: embeddedIpv4(withoutBrackets(web.hostname)),
    port: url.port,
    hasCredentials: url.username !== '' || url.password !== '',
  };
}

/**
 * Returns why `url` is refused, as a phrase such as "is not a URL with a host", or undefined if it
 * is allowed. Without `mayBePlain`, unencrypted connections are allowed only within this machine.
 */
export function refusedAddress(
  url: string,
  kinds: readonly AddressKind[],
  mayBePlain = false,
): string | undefined {
  const target = targetOf(url);
  if (target === undefined) return 'is not a URL with a host';
  if (target.hasCredentials) return 'has a user name or a password in it';
  const kind = kinds.find((one) => one === target.scheme);
  if (kind === undefined) return `does not begin with ${kinds.join(':// or ')}://`;
  const refused = isIP(target.host) === 0 ? undefined : refusedIp(target.host);
  if (refused !== undefined) return refused;
  if (isEncrypted(kind) || mayBePlain || isLoopback(target.host)) return undefined;
  return `is not encrypted and leaves this machine: use ${kind}s://`;
}

/**
 * Like `refusedAddress`, for the host of a server that is not named by an HTTP URL. Only this check
 * allows the unspecified addresses `0.0.0.0` and `::`: servers print them as their address, and
 * they lead to this machine.
 */
export function refusedHost(host: string): string | undefined {
  const normalized = targetOf(`tcp://${isIPv6(host) ? `[${host}]` : host}`)?.host ?? host;
  if (isIP(normalized) === 0 || normalized === '0.0.0.0' || normalized === '::') return undefined;
  return refusedIp(normalized);
}

/** Like `refusedAddress`, for an IP address that a name resolves to. */
export function refusedIp(ip: string): string | undefined {
  // Drop the zone of an IPv6 address, as in `fe80::1%eth0`.
  const [address = ''] = ip.split('%');
  if (isIP(address) === 0) return 'is not an IP address';
  const unwrapped = embeddedIpv4(address);
  const family = isIPv6(unwrapped) ? 'ipv6' : 'ipv4';
  return REFUSED.find(({ ranges }) => ranges.check(unwrapped, family))?.why;
}

function isEncrypted(kind: string): boolean {
  return kind === 'https' || kind === 'ldaps';
}

const REFUSED = [
  {
    why: 'is a link-local or metadata address, where cloud providers serve machine credentials',
    ranges: rangesOf(
      ['169.254.0.0', 16],
      ['fe80::', 10],
      // The metadata servers of Amazon, Google and Alibaba.
      ['fd00:ec2::254', 128],
      ['fd20:ce::254', 128],
      ['100.100.100.200', 32],
    ),
  },
  { why: 'is an unspecified address', ranges: rangesOf(['0.0.0.0', 8], ['::', 128]) },
  {
    why: 'is a multicast or broadcast address',
    ranges: rangesOf(['224.0.0.0', 4], ['255.255.255.255', 32], ['ff00::', 8]),
  },
] as const;

function rangesOf(...ranges: readonly (readonly [string, number])[]): BlockList {
  const list = new BlockList();
  for (const [start, bits] of ranges) list.addSubnet(start, bits, isIPv6(start) ? 'ipv6' : 'ipv4');
  return list;
}

/**
 * IPv6 addresses that embed IPv4: mapped (`::ffff:`), NAT64 (`64:ff9b::`), and the old compatible
 * form, as `URL` writes them.
 */
const EMBEDDED_IPV4 = /^(?:::ffff:|64:ff9b::|::)([\da-f]{1,4}):([\da-f]{1,4})$/;

/**
 * Returns the IPv4 address embedded in an IPv6 address. Other IPv6 addresses are only normalized.
 * IPv4 addresses and names are returned unchanged.
 */
function embeddedIpv4(host: string): string {
  if (!isIPv6(host)) return host;
  const normal = withoutBrackets(new URL(`http://[${host}]`).hostname);
  const [, high, low] = EMBEDDED_IPV4.exec(normal) ?? [];
  if (high === undefined || low === undefined) return normal;
  // `URL` converts the 32-bit number to a dotted IPv4 address.
  return new URL(`http://${parseInt(high, 16) * 0x1_0000 + parseInt(low, 16)}`).hostname;
}
