/**
 * A certificate authority stored in a folder as `ca.crt` and `ca.key`, which are created once. It
 * signs certificates, and can store them in that folder. All files are readable only by their
 * owner.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { replaceFileSync } from '@kvstore/files';
import { errorCode, StartError } from '@kvstore/lifecycle';
import { DAY_MS, type KeyPair, newAuthority, newCertificate, type Subject } from './certificate.ts';

export interface CertificateFiles {
  readonly certFile: string;
  readonly keyFile: string;
}

/** A certificate that expires within this time is renewed. */
const RENEW_BEFORE_MS = 30 * DAY_MS;

export class Authority {
  readonly #folder: string;
  readonly #nowMs: number;
  readonly #keyPair: KeyPair;

  private constructor(folder: string, nowMs: number, keyPair: KeyPair) {
    this.#folder = folder;
    this.#nowMs = nowMs;
    this.#keyPair = keyPair;
  }

  /**
   * Opens the authority, creating it if needed. `name` appears as the issuer in certificates and
   * browsers. Throws `StartError` if its files cannot be used, or a system error if the folder is
   * not writable.
   */
  static open(folder: string, name: string, nowMs = Date.now()): Authority {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const { certFile, keyFile } = filesIn(folder, 'ca');
    const [cert, key] = [contentOf(certFile), contentOf(keyFile)];
    if (cert === undefined && key === undefined) {
      const keyPair = newAuthority(name, nowMs);
      save(folder, 'ca', keyPair);
      return new Authority(folder, nowMs, keyPair);
    }
    if (cert === undefined || key === undefined) {
      const missing = cert === undefined ? certFile : keyFile;
      throw unusableAuthorityError(`${missing} is missing`, folder);
    }
    const certificate = certificateIn({ cert, key });
    if (certificate === undefined) {
      throw unusableAuthorityError(
        `${certFile} and ${keyFile} are damaged, or do not belong together`,
        folder,
      );
    }
    if (Date.parse(certificate.validTo) <= nowMs) {
      throw unusableAuthorityError(
        `the authority in ${certFile} expired on ${certificate.validTo}`,
        folder,
      );
    }
    return new Authority(folder, nowMs, { cert, key });
  }

  /** The authority's certificate, in PEM. */
  get cert(): string {
    return this.#keyPair.cert;
  }

  get caFile(): string {
    return filesIn(this.#folder, 'ca').certFile;
  }

  issue(subject: Subject): KeyPair {
    return newCertificate(this.#keyPair, subject, this.#nowMs);
  }

  /**
   * Issues a certificate and stores it with its key in the folder. Existing files are reused if
   * they cover the subject and are valid for another 30 days. `file` is the file name without its
   * extension.
   */
  ensureCertificate(file: string, subject: Subject): CertificateFiles {
    const files = filesIn(this.#folder, file);
    const [cert, key] = [contentOf(files.certFile), contentOf(files.keyFile)];
    const canReuse =
      cert !== undefined && key !== undefined && this.#isReusable({ cert, key }, subject);
    if (!canReuse) save(this.#folder, file, this.issue(subject));
    return files;
  }

  #isReusable(pair: KeyPair, { name, hosts }: Subject): boolean {
    const certificate = certificateIn(pair);
    if (certificate === undefined || certificate.subject !== `CN=${name}`) return false;
    const coversHost = (host: string): boolean =>
      (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined;
    return (
      Date.parse(certificate.validTo) - this.#nowMs >= RENEW_BEFORE_MS &&
      certificate.verify(new X509Certificate(this.#keyPair.cert).publicKey) &&
      hosts.every(coversHost)
    );
  }
}

/** Returns undefined if the certificate or the key cannot be parsed, or if they do not match. */
function certificateIn({ cert, key }: KeyPair): X509Certificate | undefined {
  try {
    const certificate = new X509Certificate(cert);
    return certificate.checkPrivateKey(createPrivateKey(key)) ? certificate : undefined;
  } catch {
    return undefined;
  }
}

function filesIn(folder: string, file: string): CertificateFiles {
  return { certFile: join(folder, `${file}.crt`), keyFile: join(folder, `${file}.key`) };
}

function contentOf(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

function save(folder: string, file: string, { cert, key }: KeyPair): void {
  const { certFile, keyFile } = filesIn(folder, file);
  replaceFileSync(keyFile, key, { mode: 0o600 });
  replaceFileSync(certFile, cert, { mode: 0o600 });
}

function unusableAuthorityError(what: string, folder: string): StartError {
  const remedy = `Restore it, or remove ${folder} to create a new authority, which all clients must then trust.`;
  return new StartError('CONFIGURATION', what, remedy);
}
