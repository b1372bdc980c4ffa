/**
 * Mutual TLS 1.3 on links, with the certificates that processes present to the nats-servers.
 *
 * These are client certificates: they have no host name, and are not marked for server
 * authentication. OpenSSL would reject such a certificate from the listening side, so the dialer
 * verifies it in `verifyListenerCertificate` instead. No host name is needed, because the link's
 * own handshake, which follows that of TLS, proves which process the peer is.
 */
import { constants, X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import type { NatsTls } from '../nats/nats-tls.ts';
import { LinkError } from './link-error.ts';

const CERTIFICATES = /-----BEGIN ((?:TRUSTED )?CERTIFICATE)-----.+?-----END \1-----/gs;
/** Maximum length of a certificate chain. */
const CHAIN_MAX = 8;

/**
 * The TLS options for both ends of a link. `libs/platform/outbound` is not used, because the
 * listener needs these options too, and a link verifies its peer's chain, not a host name.
 */
export function linkTlsOptions({ ca, own }: NatsTls) {
  return {
    ca,
    ...(own && { cert: own.cert, key: own.key }),
    minVersion: 'TLSv1.3',
    // No TLS session is resumed: every connection has its chain verified.
    secureOptions: constants.SSL_OP_NO_TICKET,
    // Each side rejects a bad certificate itself, so that it can report the cause. The listener
    // reads OpenSSL's verdict (`link-listener.ts`). The dialer runs the check below.
    rejectUnauthorized: false,
  } as const;
}

/**
 * The dialer's certificate check. Throws `LinkError` unless a CA in `ca` has signed the peer's
 * certificate, and every certificate involved is currently valid.
 */
export function verifyListenerCertificate(socket: TLSSocket, { ca }: NatsTls): void {
  const authorities = Array.from(ca.matchAll(CERTIFICATES), ([pem]) => new X509Certificate(pem));
  const presented = socket.getPeerX509Certificate();
  if (!isTrusted(presented, authorities, isCurrentlyValid)) {
    // Check again without the dates. If the chain passes then, the dates were the only problem.
    throw new LinkError(isTrusted(presented, authorities, () => true) ? 'expired' : 'certificate');
  }
  // Check our own certificate too. If it has expired, the peer hangs up without giving a reason.
  const own = socket.getX509Certificate();
  if (own !== undefined && !isCurrentlyValid(own)) throw new LinkError('expired');
}

/**
 * Follows the chain from `first` through its issuers, and returns true on reaching a certificate
 * that one of `authorities` has signed. That authority and every certificate on the way must pass
 * `isValid`.
 */
function isTrusted(
  first: X509Certificate | undefined,
  authorities: readonly X509Certificate[],
  isValid: (certificate: X509Certificate) => boolean,
): boolean {
  let certificate = first;
  for (let depth = 0; depth < CHAIN_MAX; depth++) {
    if (certificate === undefined || !isValid(certificate)) return false;
    const presented = certificate;
    if (authorities.some((each) => isValid(each) && hasSigned(each, presented))) return true;
    const issuer: X509Certificate | undefined = certificate.issuerCertificate;
    if (issuer === undefined || !hasSigned(issuer, certificate)) return false;
    certificate = issuer;
  }
  return false;
}

function hasSigned(authority: X509Certificate, certificate: X509Certificate): boolean {
  return (
    authority.ca && certificate.checkIssued(authority) && certificate.verify(authority.publicKey)
  );
}

function isCurrentlyValid({ validFrom, validTo }: X509Certificate): boolean {
  const now = Date.now();
  return Date.parse(validFrom) <= now && now <= Date.parse(validTo);
}
