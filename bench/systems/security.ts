/**
 * TLS and a user for a system under load: a generated certificate, and the credentials that each
 * request sends.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { Authority, type CertificateFiles } from '../../libs/platform/tls/src/authority/index.ts';

type Fields = Readonly<Record<string, string>>;

/** The credentials of a request, as HTTP headers and as gRPC metadata. */
export interface Shown {
  readonly rest: Fields;
  readonly grpc: Fields;
}

export const USER = { username: 'root', password: 'password of the benchmark' };

/** Creates a certificate, and makes this process trust it. The load generators check no certificates. */
export function makeCertificate(directory: string): CertificateFiles {
  const authority = Authority.open(join(directory, 'authority'), 'benchmark');
  setDefaultCACertificates([...getCACertificates('default'), authority.cert]);
  writeFileSync(authorityFile(directory), authority.cert);
  return authority.ensureCertificate('server', {
    name: 'localhost',
    hosts: ['localhost', '127.0.0.1'],
  });
}

/** The file that `makeCertificate` writes for other processes to trust. */
export function authorityFile(directory: string): string {
  return join(directory, 'authority.pem');
}

/** Converts headers to command-line options for the load generators. */
export function headerOptions(shown: Fields = {}): readonly string[] {
  return Object.entries(shown).flatMap(([name, value]) => ['-H', `${name}: ${value}`]);
}

export async function post(url: string, body: object, headers: Fields = {}): Promise<unknown> {
  const answer = await fetch(url, { method: 'POST', body: JSON.stringify(body), headers });
  const text = await answer.text();
  if (!answer.ok) throw new Error(`${url} answered ${answer.status}: ${text}`);
  return JSON.parse(text);
}
