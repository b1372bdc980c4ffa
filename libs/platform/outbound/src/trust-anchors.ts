/**
 * Converts the certificates in a `ca_file` to OpenSSL trust anchors. OpenSSL ends a chain only at a
 * self-signed root or at a certificate that is marked as trusted. An intermediate CA whose root is
 * not in the file would therefore verify nothing. So this module marks such a CA as trusted, as
 * `openssl x509 -addtrust` does. The missing root, and any other CAs under that root, stay
 * untrusted.
 *
 * Why not `allowPartialTrustChain`: servers of `node:tls` do not pass that option on, and it also
 * trusts a certificate that is not a CA.
 */
import { X509Certificate } from 'node:crypto';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
const SEQUENCE = 0x30;
/** serverAuth and clientAuth, with their object identifiers in DER. */
const PURPOSES = [
  ['1.3.6.1.5.5.7.3.1', '06082b06010505070301'],
  ['1.3.6.1.5.5.7.3.2', '06082b06010505070302'],
] as const;

/** Returns the certificates in PEM, for the option `ca` of `node:tls`. */
export function trustAnchors(certificates: readonly X509Certificate[]): string {
  // A CA needs the mark if its issuer is not in the file. A root is its own issuer, so it needs
  // none. An expired CA gets no mark, because OpenSSL does not check the expiry of a certificate
  // marked as trusted.
  const needsMark = (certificate: X509Certificate): boolean =>
    certificate.ca &&
    Date.parse(certificate.validTo) > Date.now() &&
    !certificates.some((issuer) => certificate.checkIssued(issuer));
  return certificates
    .map((each) => (needsMark(each) ? markedAsTrusted(each) : String(each)))
    .join('');
}

/**
 * Like `trustAnchors`, for the text of a file. A file that has marks already, or cannot be parsed,
 * is left to OpenSSL.
 */
export function trustAnchorsIn(pem: string): string {
  const blocks = pem.match(CERTIFICATE);
  if (blocks === null || pem.includes('BEGIN TRUSTED CERTIFICATE')) return pem;
  try {
    return trustAnchors(blocks.map((block) => new X509Certificate(block)));
  } catch {
    return pem;
  }
}

function markedAsTrusted(certificate: X509Certificate): string {
  // The trust mark overrides the certificate's extended key usage, so list only the purposes that
  // the certificate already has. Node's `keyUsage` is that extended usage, and is undefined if the
  // certificate does not restrict it.
  const usage = certificate.keyUsage as readonly string[] | undefined;
  const purposes = PURPOSES.filter(([oid]) => usage?.includes(oid) ?? true);
  if (purposes.length === 0) return String(certificate);
  const oids = Buffer.from(purposes.map(([, der]) => der).join(''), 'hex');
  // The trust mark follows the certificate: a DER sequence that holds the sequence of trusted
  // purposes.
  const mark = Buffer.from([SEQUENCE, oids.length + 2, SEQUENCE, oids.length, ...oids]);
  const base64 = Buffer.concat([certificate.raw, mark]).toString('base64');
  const lines = base64.replaceAll(/.{1,64}/g, '$&\n');
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`;
}
