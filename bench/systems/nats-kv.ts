/** Three NATS servers with a key-value bucket of three replicas, which sync each write to the disk. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { getCACertificates } from 'node:tls';
import { Kvm } from '@nats-io/kv';
import { connect } from 'nats';
import { anyFreePorts } from '../../apps/supervisor/src/cluster/port-plan.ts';
import { findNatsServer } from '../../apps/supervisor/src/nats/nats-binary.ts';
import type { CertificateFiles } from '../../libs/platform/tls/src/authority/index.ts';
import { progress } from '../report/table.ts';
import type { Teardown } from '../teardown.ts';
import { THIS_CHECKOUT } from './checkout.ts';
import { Child } from './child.ts';
import { USER } from './security.ts';

const SERVERS = 3;
/** The first version with `sync_interval`. */
export const NATS_KV_VERSION_MIN = '2.10.0';

export interface NatsKv {
  readonly title: string;
  /** The address of the server that leads the bucket. */
  readonly address: string;
}

interface Server {
  readonly name: string;
  readonly port: number;
  readonly routePort: number;
}

/** Returns undefined without a recent nats-server. With a certificate, clients need TLS and `USER`. */
export async function startNatsKv(
  bucket: string,
  directory: string,
  teardown: Teardown,
  certificate: CertificateFiles | undefined,
): Promise<NatsKv | undefined> {
  const cache = join(THIS_CHECKOUT, 'dist/cache');
  const binary = findNatsServer({ environment: process.env, cache, notice: progress });
  if (binary.kind !== 'found') return undefined;
  const output = execFileSync(binary.path, ['--version'], { encoding: 'utf8' });
  const version = /[\d.]+/.exec(output)?.[0] ?? '';
  if (version.localeCompare(NATS_KV_VERSION_MIN, 'en', { numeric: true }) < 0) return undefined;
  const ports = await anyFreePorts(2 * SERVERS);
  const servers = Array.from({ length: SERVERS }, (_, at) => ({
    name: `nats-kv-${at + 1}`,
    port: ports[2 * at] as number,
    routePort: ports[2 * at + 1] as number,
  }));
  const [first] = servers.map((server) => {
    const file = join(directory, `${server.name}.conf`);
    writeFileSync(file, JSON.stringify(configOf(server, servers, directory, certificate)));
    return new Child({ name: server.name, command: binary.path, args: ['-c', file] }, teardown);
  });
  const isSecured = certificate !== undefined;
  // Until the servers have elected their leaders, each step can fail.
  const findLeader = () => createBucket(bucket, servers, isSecured).catch(() => undefined);
  const leader = await first?.poll('leading a bucket', findLeader, { everyMs: 200 });
  return { title: `NATS KV ${version}`, address: `localhost:${leader?.port}` };
}

function configOf(
  { name, port, routePort }: Server,
  servers: readonly Server[],
  directory: string,
  certificate: CertificateFiles | undefined,
): object {
  return {
    server_name: name,
    listen: `127.0.0.1:${port}`,
    jetstream: { store_dir: join(directory, name), sync_interval: 'always' },
    cluster: {
      name: 'bench',
      listen: `127.0.0.1:${routePort}`,
      routes: servers.map((other) => `nats://127.0.0.1:${other.routePort}`),
    },
    ...(certificate && {
      tls: { cert_file: certificate.certFile, key_file: certificate.keyFile },
      authorization: { user: USER.username, password: USER.password },
    }),
  };
}

/** Returns the leader of the bucket. */
async function createBucket(
  bucket: string,
  servers: readonly Server[],
  isSecured: boolean,
): Promise<Server | undefined> {
  const ca = getCACertificates('default').join('\n');
  const connection = await connect({
    servers: `localhost:${servers[0]?.port}`,
    ...(isSecured && { user: USER.username, pass: USER.password, tls: { ca } }),
  });
  try {
    const created = await new Kvm(connection).create(bucket, { replicas: SERVERS });
    const { cluster } = (await created.status()).streamInfo;
    return servers.find(({ name }) => name === cluster?.leader);
  } finally {
    await connection.close();
  }
}
