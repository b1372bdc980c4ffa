/**
 * Makes certificates as OpenSSL, Go and browsers want them: keys of P-256, names in `subjectAltName`, and no use
 * but that for TLS. Node.js makes keys and signatures; the encoding is that of a library.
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

/** Both in PEM. */
export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

export interface Subject {
  /** `CommonName`. */
  readonly name: string;
  /** Names and addresses at which it serves. None: it is a client alone. */
  readonly hosts: readonly string[];
}

export const DAY_MS = 86_400_000;
const AUTHORITY_DAYS = 3_650;
/** Browsers refuse certificates for more than 398 days. */
const CERTIFICATE_DAYS = 365;
/** Other machines may have an earlier clock. */
const CLOCKS_MS = 3_600_000;
const COMMON_NAME = '2.5.4.3';
const ECDSA_WITH_SHA256 = '1.2.840.10045.4.3.2';
const SERIAL_BYTES = 16;

export function newAuthority(name: string, nowMs: number): KeyPair {
  const { publicKey, privateKey } = newKey();
  const usages = KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign;
  const subject = commonName(name);
  const cert = signed(privateKey, {
    subject,
    issuer: subject,
    publicKey,
    fromMs: nowMs - CLOCKS_MS,
    toMs: nowMs + AUTHORITY_DAYS * DAY_MS,
    extensions: [
      // It signs certificates of processes, and no further authorities.
      extension(id_ce_basicConstraints, new BasicConstraints({ cA: true, pathLenConstraint: 0 })),
      extension(id_ce_keyUsage, new KeyUsage(usages)),
    ],
  });
  return { cert, key: pem(privateKey) };
}

/** Ends with the authority, if that is sooner than in a year. */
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
  const keyIdentifier = keyIdOf(infoOf(issuer.publicKey));
  const cert = signed(createPrivateKey(authority.key), {
    subject: commonName(name),
    issuer: AsnConvert.parse(issuer.raw, Certificate).tbsCertificate.subject,
    publicKey,
    fromMs: nowMs - CLOCKS_MS,
    toMs: Math.min(nowMs + CERTIFICATE_DAYS * DAY_MS, Date.parse(issuer.validTo)),
    extensions: [
      extension(id_ce_basicConstraints, new BasicConstraints()),
      extension(id_ce_keyUsage, new KeyUsage(KeyUsageFlags.digitalSignature)),
      extension(id_ce_extKeyUsage, new ExtendedKeyUsage(purposes), false),
      extension(id_ce_authorityKeyIdentifier, new AuthorityKeyIdentifier({ keyIdentifier }), false),
      ...(isServer ? [extension(id_ce_subjectAltName, names, false)] : []),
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

/** In PEM. */
function signed(key: KeyObject, content: Content): string {
  const { subject, issuer, publicKey, fromMs, toMs, extensions } = content;
  const algorithm = new AlgorithmIdentifier({ algorithm: ECDSA_WITH_SHA256 });
  const subjectPublicKeyInfo = infoOf(publicKey);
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
      extension(id_ce_subjectKeyIdentifier, keyId, false),
    ]),
  });
  const signature = sign('sha256', new Uint8Array(AsnConvert.serialize(tbsCertificate)), key);
  const certificate = new Certificate({
    tbsCertificate,
    signatureAlgorithm: algorithm,
    signatureValue: alone(signature),
  });
  return new X509Certificate(new Uint8Array(AsnConvert.serialize(certificate))).toString();
}

function newKey(): { readonly publicKey: KeyObject; readonly privateKey: KeyObject } {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return { privateKey, publicKey: createPublicKey(privateKey) };
}

function pem(key: KeyObject): string {
  return key.export({ type: 'pkcs8', format: 'pem' }) as string;
}

function infoOf(key: KeyObject): SubjectPublicKeyInfo {
  return AsnConvert.parse(key.export({ type: 'spki', format: 'der' }), SubjectPublicKeyInfo);
}

/** As OpenSSL computes it. */
function keyIdOf({ subjectPublicKey }: SubjectPublicKeyInfo): OctetString {
  const hash = createHash('sha1').update(new Uint8Array(subjectPublicKey)).digest();
  return new OctetString(alone(hash));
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

/** Positive, and without a zero in front. */
function serialNumber(): ArrayBuffer {
  const bytes = randomBytes(SERIAL_BYTES);
  bytes[0] = ((bytes[0] as number) & 0x7f) | 0x40;
  return alone(bytes);
}

/** Why: a small buffer of Node.js is a part of a larger one. */
function alone(bytes: Uint8Array): ArrayBuffer {
  return new Uint8Array(bytes).buffer;
}
