/** Recognizes a replacement certificate that was made for another machine. */
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { isLoopback } from '@kvstore/std';

/**
 * Returns the host names that the certificate `before` covers and `next` does not. Both are in PEM.
 *
 * Dropping one of several names is routine, so that gives an empty list. The loss is reported only
 * if it includes `host`, or every non-loopback name.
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
  const hasLostAll = (remote.length > 0 ? remote : names).every((name) => lost.includes(name));
  return hasLostAll || lost.some((name) => name === host) ? lost : [];
}

function namesOf({ subjectAltName = '' }: X509Certificate): readonly string[] {
  const names = subjectAltName.match(/(?<=DNS:|IP Address:)[\w*.:-]+/g) ?? [];
  // OpenSSL prints an IPv6 address in its long form.
  return names.map((name) =>
    isIP(name) === 6 ? new URL(`http://[${name}]`).hostname.slice(1, -1) : name,
  );
}

function covers(certificate: X509Certificate, name: string): boolean {
  const match =
    isIP(name) === 0 ? certificate.checkHost(name.replace('*', 'any')) : certificate.checkIP(name);
  return match !== undefined;
}
