/**
 * Creates certificates that OpenSSL, Go and browsers accept: P-256 keys, names in `subjectAltName`,
 * and key usage limited to TLS. Node.js generates the keys and signatures, and a library does the
 * ASN.1 encoding.
 */
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  sign,
  X509Certificate,
} from 'node:crypto';
import { isIP } from 'node:net';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import {
  AlgorithmIdentifier,
  AttributeTypeAndValue,
  AttributeValue,
  AuthorityKeyIdentifier,
  BasicConstraints,
  Certificate,
  ExtendedKeyUsage,
  Extension,
  Extensions,
  GeneralName,
  id_ce_authorityKeyIdentifier,
  id_ce_basicConstraints,
  id_ce_extKeyUsage,
  id_ce_keyUsage,
  id_ce_subjectAltName,
  id_ce_subjectKeyIdentifier,
  id_kp_clientAuth,
  id_kp_serverAuth,
  KeyUsage,
  KeyUsageFlags,
  Name,
  RelativeDistinguishedName,
  SubjectAlternativeName,
  SubjectKeyIdentifier,
  SubjectPublicKeyInfo,
  TBSCertificate,
  Validity,
  Version,
} from '@peculiar/asn1-x509';

/** A certificate and its private key, both in PEM. */
export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

export interface Subject {
  /** The `CommonName` of the certificate. */
  readonly name: string;
  /** The host names and addresses of the server. Empty for a client-only certificate. */
  readonly hosts: readonly string[];
}

export const DAY_MS = 86_400_000;
const AUTHORITY_DAYS = 3_650;
/** Browsers refuse certificates that are valid for more than 398 days. */
const CERTIFICATE_DAYS = 365;
/** Certificates are backdated by this much, because other machines' clocks may be behind. */
const CLOCK_SKEW_MS = 3_600_000;
const COMMON_NAME = '2.5.4.3';
const ECDSA_WITH_SHA256 = '1.2.840.10045.4.3.2';
const SERIAL_BYTES = 16;

export function newAuthority(name: string, nowMs: number): KeyPair {
  const { publicKey, privateKey } = newKey();
  const usages = KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign;
  const subject = commonName(name);
  const cert = signCertificate(privateKey, {
    subject,
    issuer: subject,
    publicKey,
    fromMs: nowMs - CLOCK_SKEW_MS,
    toMs: nowMs + AUTHORITY_DAYS * DAY_MS,
    extensions: [
      // The authority may sign leaf certificates, but no intermediate authorities.
      extension(id_ce_basicConstraints, new BasicConstraints({ cA: true, pathLenConstraint: 0 })),
      extension(id_ce_keyUsage, new KeyUsage(usages)),
    ],
  });
  return { cert, key: pem(privateKey) };
}

/** The certificate expires after a year, or with the authority if that is sooner. */
export function newCertificate(
  authority: KeyPair,
  { name, hosts }: Subject,
  nowMs: number,
): KeyPair {
  const issuer = new X509Certificate(authority.cert);
  const { publicKey, privateKey } = newKey();
  const names = new SubjectAlternativeName(
    hosts.map(
      (host) => new GeneralName(isIP(host) === 0 ? { dNSName: host } : { iPAddress: host }),
    ),
  );
  const isServer = hosts.length > 0;
  const purposes = [id_kp_clientAuth, ...(isServer ? [id_kp_serverAuth] : [])];
  const keyIdentifier = keyIdOf(publicKeyInfoOf(issuer.publicKey));
  const cert = signCertificate(createPrivateKey(authority.key), {
    subject: commonName(name),
    issuer: AsnConvert.parse(issuer.raw, Certificate).tbsCertificate.subject,
    publicKey,
    fromMs: nowMs - CLOCK_SKEW_MS,
    toMs: Math.min(nowMs + CERTIFICATE_DAYS * DAY_MS, Date.parse(issuer.validTo)),
    extensions: [
      extension(id_ce_basicConstraints, new BasicConstraints()),
      extension(id_ce_keyUsage, new KeyUsage(KeyUsageFlags.digitalSignature)),
      extension(id_ce_extKeyUsage, new ExtendedKeyUsage(purposes), /* critical */ false),
      extension(
        id_ce_authorityKeyIdentifier,
        new AuthorityKeyIdentifier({ keyIdentifier }),
        /* critical */ false,
      ),
      ...(isServer ? [extension(id_ce_subjectAltName, names, /* critical */ false)] : []),
    ],
  });
  return { cert, key: pem(privateKey) };
}

interface Content {
  readonly subject: Name;
  readonly issuer: Name;
  readonly publicKey: KeyObject;
  readonly fromMs: number;
  readonly toMs: number;
  readonly extensions: readonly Extension[];
}

/** Returns the signed certificate in PEM. */
function signCertificate(key: KeyObject, content: Content): string {
  const { subject, issuer, publicKey, fromMs, toMs, extensions } = content;
  const algorithm = new AlgorithmIdentifier({ algorithm: ECDSA_WITH_SHA256 });
  const subjectPublicKeyInfo = publicKeyInfoOf(publicKey);
  const keyId = new SubjectKeyIdentifier(keyIdOf(subjectPublicKeyInfo));
  const tbsCertificate = new TBSCertificate({
    version: Version.v3,
    serialNumber: serialNumber(),
    signature: algorithm,
    subject,
    issuer,
    subjectPublicKeyInfo,
    validity: new Validity({ notBefore: new Date(fromMs), notAfter: new Date(toMs) }),
    extensions: new Extensions([
      ...extensions,
      extension(id_ce_subjectKeyIdentifier, keyId, /* critical */ false),
    ]),
  });
  const signature = sign('sha256', new Uint8Array(AsnConvert.serialize(tbsCertificate)), key);
  const certificate = new Certificate({
    tbsCertificate,
    signatureAlgorithm: algorithm,
    signatureValue: toArrayBuffer(signature),
  });
  return new X509Certificate(new Uint8Array(AsnConvert.serialize(certificate))).toString();
}

function newKey(): { readonly publicKey: KeyObject; readonly privateKey: KeyObject } {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return { privateKey, publicKey: createPublicKey(privateKey) };
}

function pem(key: KeyObject): string {
  return key.export({ type: 'pkcs8', format: 'pem' });
}

function publicKeyInfoOf(key: KeyObject): SubjectPublicKeyInfo {
  return AsnConvert.parse(key.export({ type: 'spki', format: 'der' }), SubjectPublicKeyInfo);
}

/** Computes the key identifier in the same way as OpenSSL. */
function keyIdOf({ subjectPublicKey }: SubjectPublicKeyInfo): OctetString {
  const hash = createHash('sha1').update(new Uint8Array(subjectPublicKey)).digest();
  return new OctetString(toArrayBuffer(hash));
}

function commonName(name: string): Name {
  const value = new AttributeValue({ utf8String: name });
  return new Name([
    new RelativeDistinguishedName([new AttributeTypeAndValue({ type: COMMON_NAME, value })]),
  ]);
}

function extension(extnID: string, value: object, critical = true): Extension {
  const extnValue = new OctetString(AsnConvert.serialize(value));
  return new Extension({ extnID, critical, extnValue });
}

/** A random serial number that is positive and has no leading zero byte. */
function serialNumber(): ArrayBuffer {
  const bytes = randomBytes(SERIAL_BYTES);
  bytes[0] = ((bytes[0] as number) & 0x7f) | 0x40;
  return toArrayBuffer(bytes);
}

/**
 * Copies the bytes into their own `ArrayBuffer`, because a small Node.js buffer is a slice of a
 * shared pool.
 */
function toArrayBuffer(bytes: Uint8Array): ArrayBuffer {
  return new Uint8Array(bytes).buffer;
}
