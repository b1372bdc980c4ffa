/** The period in which the certificates of a TLS connection are valid. */
import { X509Certificate } from 'node:crypto';

/** This side's certificate chain and the trusted CAs, in PEM. */
export interface Certificates {
  readonly cert?: string | Buffer | undefined;
  readonly ca?: string | Buffer | undefined;
}

export interface Validity {
  readonly kind: 'certificate' | 'authority';
  readonly fromMs: number;
  readonly toMs: number;
}

const CERTIFICATES = /-----BEGIN ((?:TRUSTED )?CERTIFICATE)-----.+?-----END \1-----/gs;

/** Returns one validity period for this side's chain and one for the CAs, where present. */
export function validitiesOf({ cert, ca }: Certificates, nowMs: number): readonly Validity[] {
  const chain = certificatesIn(cert);
  const authorities = relevantAuthorities(certificatesIn(ca), chain.at(-1), nowMs);
  const periods = [periodOf('certificate', chain), periodOf('authority', authorities)];
  // An infinite period comes from an empty list of certificates.
  return periods.filter(({ toMs }) => Number.isFinite(toMs));
}

/** Returns a phrase such as "expired on …", or undefined within the validity period. */
export function whyInvalid({ fromMs, toMs }: Validity, nowMs: number): string | undefined {
  const iso = (ms: number): string => new Date(ms).toISOString();
  if (nowMs > toMs) return `expired on ${iso(toMs)}`;
  return nowMs < fromMs ? `is not valid before ${iso(fromMs)}` : undefined;
}

/**
 * Returns a reason to refuse `next` if it would replace a valid certificate in `current` with an
 * invalid one.
 */
export function refusedReplacement(
  current: Certificates,
  next: Certificates,
  nowMs: number,
): string | undefined {
  const valid = validitiesOf(current, nowMs).filter(
    (each) => whyInvalid(each, nowMs) === undefined,
  );
  for (const each of validitiesOf(next, nowMs)) {
    const why = whyInvalid(each, nowMs);
    if (why !== undefined && valid.some(({ kind }) => kind === each.kind))
      return `the new ${each.kind} ${why}`;
  }
  return undefined;
}

/** Whether one of the authorities has signed this side's chain. */
export function isSignedByOwnAuthority({ cert, ca }: Certificates): boolean {
  const authorities = certificatesIn(ca);
  return certificatesIn(cert).some((own) =>
    authorities.some((each) => own.checkIssued(each) && own.verify(each.publicKey)),
  );
}

/**
 * Selects the CAs whose expiry matters, because a CA file may still contain superseded or retired
 * ones. Selected are:
 *   - for each subject name, the currently valid certificate that expires last;
 *   - the issuer of `own`, the last certificate of this side's chain, even if it is invalid;
 *   - if there are none of those, the CA that expires last.
 */
function relevantAuthorities(
  all: readonly X509Certificate[],
  own: X509Certificate | undefined,
  nowMs: number,
): readonly X509Certificate[] {
  const isValid = (each: X509Certificate): boolean =>
    whyInvalid(periodOf('authority', [each]), nowMs) === undefined;
  // A valid certificate is better than an invalid one, and then a later expiry is better.
  const bestLast = all.toSorted(
    (a, b) =>
      Number(isValid(a)) - Number(isValid(b)) || Date.parse(a.validTo) - Date.parse(b.validTo),
  );
  // Of several entries with one name, a `Map` keeps the last.
  const bestByName = new Map(bestLast.map((each) => [each.subject, each]));
  const issuer = bestLast.findLast((each) => own?.checkIssued(each) === true);
  const relevant = [...bestByName.values()].filter(isValid).concat(issuer ?? []);
  return relevant.length > 0 ? relevant : bestLast.slice(-1);
}

/**
 * Returns the period in which all of `certificates` are valid. For an empty list, both bounds are
 * infinite.
 */
function periodOf(kind: Validity['kind'], certificates: readonly X509Certificate[]): Validity {
  return {
    kind,
    fromMs: Math.max(...certificates.map(({ validFrom }) => Date.parse(validFrom))),
    toMs: Math.min(...certificates.map(({ validTo }) => Date.parse(validTo))),
  };
}

/** Skips what cannot be parsed, as OpenSSL does. */
function certificatesIn(pem: Certificates['ca'] = ''): readonly X509Certificate[] {
  return (String(pem).match(CERTIFICATES) ?? []).flatMap((block) => {
    try {
      return new X509Certificate(block);
    } catch {
      return [];
    }
  });
}
