/** Test certificates made with openssl: authorities, and the certificates that they sign. */
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export interface Issued {
  readonly certFile: string;
  readonly keyFile: string;
  /** The content of the certificate file. */
  readonly cert: Buffer;
  readonly key: Buffer;
}

export interface Subject {
  /** `CN`, or a whole subject, which begins with a slash. */
  readonly name: string;
  /** Subject alternative names, such as `DNS:localhost,IP:127.0.0.1`. */
  readonly names?: string;
  readonly use?: 'serverAuth' | 'clientAuth';
  /** The validity in days. A negative value gives an expired certificate. */
  readonly days?: number;
}

interface Parent extends Pick<Subject, 'use' | 'days'> {
  readonly authority: Authority;
}

const hasOpenssl = spawnSync('openssl', ['version']).status === 0;

/** Declares a test that needs certificates. It is skipped if openssl is not on `PATH`. */
export const withOpenssl = hasOpenssl ? test : test.skip;

const KEY = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];

export class Authority {
  readonly #folder: string;
  readonly #name: string;
  readonly caFile: string;

  /** With `parent`, which must use the same folder, creates an intermediate authority. */
  constructor(folder: string, name: string, parent?: Parent) {
    this.#folder = folder;
    this.#name = name;
    this.caFile = join(folder, `${name}.crt`);
    if (parent !== undefined) {
      const { authority, ...limits } = parent;
      authority.#sign(name, { name, ...limits }, 'CA:TRUE');
      return;
    }
    openssl(
      folder,
      'req',
      '-x509',
      ...KEY,
      '-days',
      '30',
      '-subj',
      `/CN=${name}`,
      '-keyout',
      `${name}.key`,
      '-out',
      `${name}.crt`,
      '-addext',
      'keyUsage=critical,keyCertSign,cRLSign',
    );
  }

  get ca(): Buffer {
    return readFileSync(this.caFile);
  }

  /** Overwrites any earlier certificate with the same `file`. */
  issue(file: string, subject: Subject): Issued {
    return this.#sign(file, { use: 'serverAuth', ...subject }, 'CA:FALSE');
  }

  #sign(file: string, { name, names, use, days = 30 }: Subject, constraints: string): Issued {
    const folder = this.#folder;
    openssl(
      folder,
      'req',
      ...KEY,
      '-utf8',
      '-subj',
      name.startsWith('/') ? name : `/CN=${name}`,
      '-keyout',
      `${file}.key`,
      '-out',
      `${file}.csr`,
    );
    const lines = [`basicConstraints=${constraints}`];
    if (use !== undefined) lines.push(`extendedKeyUsage=${use}`);
    if (names !== undefined) lines.push(`subjectAltName=${names}`);
    writeFileSync(join(folder, `${file}.ext`), lines.join('\n'));
    openssl(
      folder,
      'x509',
      '-req',
      '-in',
      `${file}.csr`,
      '-out',
      `${file}.crt`,
      '-days',
      String(days),
      '-CA',
      `${this.#name}.crt`,
      '-CAkey',
      `${this.#name}.key`,
      '-CAcreateserial',
      '-extfile',
      `${file}.ext`,
    );
    const [certFile, keyFile] = [join(folder, `${file}.crt`), join(folder, `${file}.key`)];
    return {
      certFile,
      keyFile,
      get cert() {
        return readFileSync(certFile);
      },
      get key() {
        return readFileSync(keyFile);
      },
    };
  }
}

function openssl(folder: string, ...words: readonly string[]): void {
  if (!hasOpenssl) return;
  execFileSync('openssl', words, { cwd: folder, stdio: 'pipe' });
}
