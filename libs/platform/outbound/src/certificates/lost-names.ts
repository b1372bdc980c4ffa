/** Recognizes a replacement certificate that was made for another machine. */
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { isLoopback } from '@kvstore/std';

/**
 * Returns the host names that the certificate `before` covers and `next` does not, but only if the
 * loss looks like a mistake. Both certificates are in PEM.
 *
 * A loss looks like a mistake if it includes `host`, the server's configured host, or every
 * non-loopback name. Any other loss is routine, and gives an empty list.
 */
export function lostNames(
  before: string,
  next: string,
  host: string | undefined,
): readonly string[] {
  const names = namesOf(new X509Certificate(before));
  const certificate = new X509Certificate(next);
  const lost = names.filter((name) => !covers(certificate, name));
  const remote = names.filter((name) => !isLoopback(name));
  // Loopback names fit any machine, so they count only if there are no others.
  const identifyingNames = remote.length > 0 ? remote : names;
  const hasLostAll = identifyingNames.every((name) => lost.includes(name));
  const hasLostHost = lost.some((name) => name === host);
  return hasLostAll || hasLostHost ? lost : [];
}

function namesOf({ subjectAltName = '' }: X509Certificate): readonly string[] {
  const names = subjectAltName.match(/(?<=DNS:|IP Address:)[\w*.:-]+/g) ?? [];
  // OpenSSL prints an IPv6 address in its long form. `URL` shortens it, for example from
  // `0:0:0:0:0:0:0:1` to `::1`.
  return names.map((name) =>
    isIP(name) === 6 ? new URL(`http://[${name}]`).hostname.slice(1, -1) : name,
  );
}

function covers(certificate: X509Certificate, name: string): boolean {
  // Test a wildcard name with an arbitrary host that it matches.
  const match =
    isIP(name) === 0 ? certificate.checkHost(name.replace('*', 'any')) : certificate.checkIP(name);
  return match !== undefined;
}
