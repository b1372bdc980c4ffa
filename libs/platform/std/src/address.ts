/**
 * Hosts and ports as text. An IPv6 address is in brackets if a port follows it (RFC 3986). In a
 * URL, the percent sign of its zone (`fe80::1%eth0`) is escaped (RFC 6874).
 */

/**
 * How many connections may wait to be accepted on a port for clients. The system lowers it to its
 * own limit. With Node's default of 511, the kernel delays or resets the connections of a burst.
 */
export const LISTEN_BACKLOG = 65_535;

/** Formats an address for a gRPC target or a log line: `127.0.0.1:9090`, `[::1]:9090`. */
export function hostPort(host: string, port: number): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** Parses the output of `hostPort`. Returns undefined if `text` has another form. */
export function parseHostPort(
  text: string,
): { readonly host: string; readonly port: number } | undefined {
  const [, bracketed, plain, port] =
    /^(?:\[([^\]\s]+)\]|([^:/\s[\]]+)):(\d{1,5})$/.exec(text) ?? [];
  const host = bracketed ?? plain;
  return host === undefined || Number(port) > 65_535 ? undefined : { host, port: Number(port) };
}

/** Formats an origin such as `http://[::1]:8080`. The scheme is `https` if `isSecure`. */
export function httpOrigin(host: string, port: number, isSecure = false): string {
  return `${isSecure ? 'https' : 'http'}://${hostPort(host.replace('%', '%25'), port)}`;
}

/**
 * The host and port of an origin that `httpOrigin` has made. Needed because `URL` does not support
 * zones. Undefined if `origin` has another form.
 */
export function parseHttpOrigin(
  origin: string,
): { readonly host: string; readonly port: number } | undefined {
  const [, bracketed, plain, port] =
    /^https?:\/\/(?:\[([^\]]+)\]|([^:/]+)):(\d{1,5})$/.exec(origin) ?? [];
  const host = bracketed ?? plain;
  return host === undefined ? undefined : { host: host.replace('%25', '%'), port: Number(port) };
}

/** Strips the brackets from an IPv6 host: `[::1]` becomes `::1`. */
export function withoutBrackets(host: string): string {
  return /^\[([^\]]*:[^\]]*)\]$/.exec(host)?.[1] ?? host;
}

/**
 * Returns the address at which a server that listens on `host` can be reached. That is `host`
 * itself, or `via` if `host` stands for all interfaces.
 */
export function reachableHost(host: string, via = '127.0.0.1'): string {
  return host === '0.0.0.0' || /^[0:]*::[0:]*$/.test(host) ? via : host;
}

/**
 * Whether only this machine can reach a server that listens on `host`. Host names other than
 * `localhost` count as not loopback, because they may resolve to any address.
 */
export function isLoopback(host: string): boolean {
  return /^(localhost|127(\.\d+){3}|(::ffff:)?127(\.\d+){3}|[0:]*:0*1)$/i.test(host);
}
