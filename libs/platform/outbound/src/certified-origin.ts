/** Chooses the URL that a server prints for its users, with a host that matches the server's certificate. */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { hostPort, httpOrigin, parseHttpOrigin, shellWord } from '@kvstore/std';

interface CertifiedOrigin {
  readonly origin: string;
  /**
   * A curl option that connects to this server, even if the host in `origin` resolves to another
   * address. The text ends with a space. Empty if the host was not replaced.
   */
  readonly curlOption: string;
}

/**
 * `origin` is the server's URL as seen from its own machine. If the certificate does not cover that
 * host, the host is replaced by one that it does cover.
 */
export function certifiedOrigin(origin: string, certFile: string | undefined): CertifiedOrigin {
  const address = parseHttpOrigin(origin);
  const host = address && certFile && certifiedHost(certFile, address.host);
  if (!host || host === address.host) return { origin, curlOption: '' };
  return {
    origin: httpOrigin(host, address.port, /* isSecure */ true),
    curlOption: `--connect-to ${shellWord(`::${hostPort(address.host, address.port)}`)} `,
  };
}

/**
 * Returns the first host that the certificate covers. Tries `preferred`, then the certificate's own
 * names, and last its wildcards with `kvstore` in place of the `*`.
 */
function certifiedHost(certFile: string, preferred: string): string | undefined {
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(readFileSync(certFile));
  } catch {
    // Ignore the error: the server itself reports a file that has become unusable since startup.
    return undefined;
  }
  const names = `${certificate.subjectAltName ?? ''}\n${certificate.subject}`;
  const hosts = names.match(/(?<=DNS:|IP Address:|CN=)[\w*.:-]+/g) ?? [];
  const wildcardExamples = hosts.map((host) => host.replace('*', 'kvstore'));
  return [preferred, ...hosts.filter((host) => !host.includes('*')), ...wildcardExamples].find(
    (host) => (isIP(host) === 0 ? certificate.checkHost(host) : hasAddress(certificate, host)),
  );
}

/** Ignores the zone of an IPv6 address, such as `%eth0`, because a certificate cannot hold a zone. */
function hasAddress(certificate: X509Certificate, address: string): boolean {
  return certificate.checkIP(address.replace(/%.*/, '')) !== undefined;
}
