/** The entries of `NO_PROXY`: `*`, a CIDR range, or an address or a domain with an optional port. */
import { BlockList, isIP, isIPv6 } from 'node:net';
import { domainToASCII } from 'node:url';
import { withoutBrackets } from '@kvstore/std';

export interface Server {
  /** A name, or an IP address without brackets. */
  readonly host: string;
  readonly port: number;
}

type Matcher = (server: Server) => boolean;

/** Returns undefined for an invalid entry. Names are not resolved, so a range matches only addresses. */
export function parseNoProxy(entry: string): Matcher | undefined {
  if (entry === '*') return () => true;
  // Split off the port of `host:port` or `[IPv6]:port`. Any other entry is used whole.
  const [, hosts = entry, port] = /^(\[.*\]|[^:/]*):(\d{1,5})$/.exec(entry) ?? [];
  const matches = rangeMatcher(withoutBrackets(hosts)) ?? domainMatcher(hosts);
  if (matches === undefined || port === undefined) return matches;
  return (server) => server.port === Number(port) && matches(server);
}

/** Matches one IP address or a CIDR range. Returns undefined if `text` is neither. */
function rangeMatcher(text: string): Matcher | undefined {
  const [, address = '', bits] = /^([\da-f:.]+)(?:\/(\d+))?$/i.exec(text) ?? [];
  const bitsMax = isIPv6(address) ? 128 : 32;
  if (isIP(address) === 0 || Number(bits) > bitsMax) return undefined;
  const range = new BlockList();
  range.addSubnet(address, Number(bits ?? bitsMax), familyOf(address));
  return ({ host }) => isIP(host) !== 0 && range.check(host, familyOf(host));
}

/** Matches a domain and its subdomains. A leading `.` or `*.`, and a trailing dot, make no difference. */
function domainMatcher(text: string): Matcher | undefined {
  const [, name = ''] = /^(?:\*?\.)?([\p{L}\w.-]+?)\.?$/u.exec(text) ?? [];
  const domain = domainToASCII(name);
  if (domain === '' || isIP(domain) !== 0) return undefined;
  return ({ host }) => `.${host.toLowerCase().replace(/\.$/, '')}`.endsWith(`.${domain}`);
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIPv6(address) ? 'ipv6' : 'ipv4';
}
