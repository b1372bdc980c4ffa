/** The files, secrets and certificates of `kvstore configure`. File errors are thrown as `CommandError`. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { replaceFileSync } from '@kvstore/files';
import { StartError } from '@kvstore/lifecycle';
import { decodeLine } from '@kvstore/std';
import { Authority } from '@kvstore/tls/authority';
import { CommandError } from '../command-error.ts';
import { TLS_FILES } from './machine-files.ts';

const SECRET_BYTES = 32;

/** Opens the cluster's certificate authority, or creates it. */
export function openAuthority(folder: string, cluster: string): Authority {
  try {
    return Authority.open(folder, `KVStore cluster ${cluster}`);
  } catch (error) {
    if (!(error instanceof StartError)) throw fileError(folder, error);
    throw new CommandError(`${error.message}. ${error.remedy}`);
  }
}

/**
 * Issues a node's certificate, and returns its TLS files as pairs of file name and content.
 * Certificates are reissued on every run, which makes them valid for another year.
 */
export function issueCertificates(
  name: string,
  address: string,
  authority: Authority,
): readonly (readonly [string, string])[] {
  const hosts = [address, 'localhost', '127.0.0.1', '::1'];
  const { cert, key } = authority.issue({ name, hosts });
  return [
    [TLS_FILES.ca, authority.cert],
    [TLS_FILES.cert, cert],
    [TLS_FILES.key, key],
  ];
}

export function readOrCreateSecret(path: string, encoding: 'hex' | 'base64' = 'hex'): string {
  const existing = readFileIfExists(path);
  if (existing !== undefined) return decodeLine(Buffer.from(existing));
  const generated = randomBytes(SECRET_BYTES).toString(encoding);
  writePrivateFile(path, generated);
  return generated;
}

export function readFileIfExists(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw fileError(path, error);
  }
}

/** Replaces the file, making it readable only by its owner. */
export function writePrivateFile(path: string, content: string): void {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    replaceFileSync(path, content, { mode: 0o600 });
  } catch (error) {
    throw fileError(path, error);
  }
}

export function removeFile(path: string): void {
  try {
    rmSync(path, { force: true });
  } catch (error) {
    throw fileError(path, error);
  }
}

function fileError(path: string, error: unknown): CommandError {
  return new CommandError(
    `cannot use ${path} (${(error as NodeJS.ErrnoException).code ?? String(error)})`,
  );
}
