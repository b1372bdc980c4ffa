/**
 * The certificates of `kvstore cluster --tls`, below `<data>/tls`: a certificate authority (CA),
 * generated once, one certificate for each process, and one for a client. Once the CA exists, every
 * start uses TLS, even without `--tls`, because clients rely on the CA to identify the cluster.
 */
import { existsSync } from 'node:fs';
import { hostname, networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { Authority, type CertificateFiles } from '@kvstore/tls/authority';
import { StartError } from '@kvstore/lifecycle';
import type { ClusterOptions } from '../cli/arguments.ts';
import { CommandError } from '../command-error.ts';

const FOLDER = 'tls';
const LOCAL = ['localhost', '127.0.0.1', '::1'];
const ALL_ADDRESSES = ['0.0.0.0', '::'];

/**
 * True even if only one of the CA's two files exists: a cluster whose CA is damaged must not fall
 * back to plain text.
 */
export function hasAuthority(dataDir: string): boolean {
  return ['ca.crt', 'ca.key'].some((file) => existsSync(join(dataDir, FOLDER, file)));
}

export class ClusterTls {
  readonly #authority: Authority;
  readonly #host: string;

  /** Makes the authority if there is none. Throws `CommandError`. */
  constructor({ dataDir, cluster, host }: ClusterOptions) {
    this.#host = host;
    try {
      this.#authority = Authority.open(join(dataDir, FOLDER), `KVStore cluster ${cluster}`);
    } catch (error) {
      if (!(error instanceof StartError)) throw error;
      throw new CommandError(`${error.message}. ${error.remedy}`);
    }
  }

  get caFile(): string {
    return this.#authority.caFile;
  }

  /** The client certificate for users, and for the command's own requests. */
  clientCertificate(): CertificateFiles {
    return this.#authority.ensureCertificate('client', { name: 'admin', hosts: [] });
  }

  natsServerCertificate(name: string): CertificateFiles {
    return this.#authority.ensureCertificate(name, { name, hosts: LOCAL });
  }

  /** A service's certificate for NATS. A gateway also uses it on its public ports. */
  serviceCertificate(name: string, isGateway: boolean): CertificateFiles {
    const hosts = isGateway ? [...new Set([...LOCAL, ...namesOf(this.#host)])] : [];
    return this.#authority.ensureCertificate(name, { name, hosts });
  }
}

/**
 * The names and addresses by which others can reach a server that listens on `host`. An IPv6 zone
 * such as `%eth0` is removed from `host`. For a wildcard host, loopback addresses and link-local
 * IPv6 addresses (which have a `scopeid`) are left out.
 */
function namesOf(host: string): readonly string[] {
  if (!ALL_ADDRESSES.includes(host)) return [host.replace(/%.*/, '')];
  const addresses = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
  const reachable = addresses.filter(({ internal, scopeid }) => !internal && !scopeid);
  return [hostname(), ...reachable.map(({ address }) => address)];
}
