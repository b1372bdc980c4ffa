/**
 * A TLS identity: the certificate and key that one side of a connection uses, and the authorities
 * that it trusts.
 */
import { createSecureContext } from 'node:tls';
import { errorCode } from '@kvstore/lifecycle';
import { trustAnchors } from '@kvstore/outbound';
import {
  unusableFileError,
  type NamedFile,
  readCertificates,
  readCertificatesSync,
  readKey,
} from './pem-file.ts';

export interface IdentityFiles {
  readonly cert: NamedFile;
  readonly key: NamedFile;
  /** If undefined, peer certificates are not verified. */
  readonly ca: NamedFile | undefined;
}

/** All certificates and keys are in PEM. */
export interface Identity {
  /** The leaf certificate, followed by any intermediate certificates. */
  readonly cert: string;
  readonly key: string;
  readonly ca: string | undefined;
  /** The earliest expiry time of any certificate in the chain. */
  readonly validToMs: number;
}

/** Rejects with a `StartError`. */
export async function readIdentity({ cert, key, ca }: IdentityFiles): Promise<Identity> {
  const chain = await readCertificates(cert);
  const privateKey = await readKey(key);
  if (!chain[0].checkPrivateKey(privateKey)) {
    throw unusableFileError(
      key,
      `is not the key of ${cert.path}`,
      'Specify the key that belongs to the certificate.',
    );
  }
  const identity = {
    cert: chain.map(String).join(''),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
    ca: ca && (await readAuthorities(ca)),
    validToMs: Math.min(...chain.map(({ validTo }) => Date.parse(validTo))),
  };
  try {
    // Called only as a check: it throws if OpenSSL finds the certificate too weak.
    createSecureContext({ cert: identity.cert, key: identity.key });
  } catch (error) {
    const remedy = 'Create one with a P-256 or 2048-bit RSA key.';
    throw unusableFileError(cert, `is too weak for TLS (${errorCode(error)})`, remedy, error);
  }
  return identity;
}

/** Returns the trusted CA certificates in PEM. Rejects with a `StartError`. */
export async function readAuthorities(file: NamedFile): Promise<string> {
  return trustAnchors(await readCertificates(file));
}

/** Like `readAuthorities`, for a caller that reads the file itself. */
export function readAuthoritiesSync(file: NamedFile, bytesOf: (path: string) => Buffer): string {
  return trustAnchors(readCertificatesSync(file, bytesOf));
}

export function isSameIdentity(one: Identity, other: Identity): boolean {
  return one.cert === other.cert && one.key === other.key && one.ca === other.ca;
}
