/**
 * `trusted_proxies`: which peers may report the address and the identity of their clients.
 *
 * A proxy appends to the headers `x-forwarded-for` and `x-forwarded-client-cert`, whose earlier
 * content comes from the client and may be forged. So both headers are read from the end.
 */
import { BlockList, isIP, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Config } from '@kvstore/config';
import { spiffeIdOf } from '../tls/spiffe-id.ts';
import {
  type Forwarded,
  FORWARDED_CLIENT_CERT,
  FORWARDED_FOR,
  type Proxy,
  registerProxy,
} from './forwarded.ts';

const HOPS_MAX = 16;
/**
 * Matches one address of `x-forwarded-for`. Some load balancers add the port: `192.0.2.1:4711`,
 * `[2001:db8::1]:4711`. Exactly one of the three groups captures the address: IPv4 with a port,
 * IPv6 in brackets, or a bare address.
 */
const HOP = /^(?:([\d.]+):\d+|\[([\da-f:.]+)\](?::\d+)?|([\da-f:.]+))$/i;
/**
 * Matches one `Key=value` pair of Envoy's `x-forwarded-client-cert` header, and the separator after
 * it. Each proxy appends one element. `,` separates the elements, and `;` the pairs within an
 * element. The separator is empty only at the end of the header. With the sticky flag, matching
 * stops at the first malformed pair.
 */
const PAIR = /[ \t]*(\w+)=(?:"((?:[^"\\]|\\.)*)"|([^",;]*))([,;](?!$)|$)/gy;

export class TrustedProxies implements Proxy {
  readonly #networks = new BlockList();
  readonly #trustsAddress: boolean;
  readonly #trustsIdentity: boolean;

  constructor(networks: readonly string[], headers: Config['trustedProxyHeaders']) {
    for (const network of networks) {
      const [address = '', bits] = network.split('/');
      if (bits === undefined) this.#networks.addAddress(address, familyOf(address));
      else this.#networks.addSubnet(address, Number(bits), familyOf(address));
    }
    this.#trustsAddress = headers.includes(FORWARDED_FOR);
    this.#trustsIdentity = headers.includes(FORWARDED_CLIENT_CERT);
  }

  /**
   * Registers the connection if its peer is a trusted proxy. Must be called for each new
   * connection, before its first request.
   */
  registerIfTrusted(connection: Duplex): void {
    const { remoteAddress } = connection as Partial<Socket>;
    if (remoteAddress !== undefined && this.#isTrusted(remoteAddress))
      registerProxy(connection, this);
  }

  read(forwardedFor: string | undefined, clientCert: string | undefined): Forwarded {
    const hasAddress = this.#trustsAddress && forwardedFor !== undefined;
    const hasIdentity = this.#trustsIdentity && clientCert !== undefined;
    return {
      address: hasAddress ? this.#clientAddress(forwardedFor) : undefined,
      replacesCertificate: this.#trustsIdentity,
      spiffeId: hasIdentity ? spiffeIdOf(urisOfLastElement(clientCert)) : undefined,
    };
  }

  /**
   * Walks the hops from the end, and returns the first address that is not a trusted proxy. If the
   * hops run out or one is malformed, returns the last valid address visited.
   */
  #clientAddress(forwardedFor: string): string | undefined {
    let client: string | undefined;
    for (const hop of forwardedFor.split(',').slice(-HOPS_MAX).reverse()) {
      const [, withPort, inBrackets, bare] = HOP.exec(hop.trim()) ?? [];
      const address = bare ?? withPort ?? inBrackets;
      if (address === undefined || isIP(address) === 0) break;
      client = address;
      if (!this.#isTrusted(address)) break;
    }
    return client;
  }

  #isTrusted(address: string): boolean {
    return this.#networks.check(address, familyOf(address));
  }
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return address.includes(':') ? 'ipv6' : 'ipv4';
}

/**
 * Returns the URIs of the header's last element, which the trusted proxy has appended. Returns none
 * if any part of the header is malformed, because an unclosed quote from the client could hide the
 * proxy's element.
 */
function urisOfLastElement(header: string): readonly string[] {
  let uris: string[] = [];
  for (const [, key = '', quoted, plain, separator] of header.matchAll(PAIR)) {
    if (key.toUpperCase() === 'URI') uris.push(quoted ?? plain ?? '');
    if (separator === '') return uris;
    if (separator === ',') uris = [];
  }
  return [];
}
