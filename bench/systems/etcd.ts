/**
 * Three etcd members with their default settings on loopback: `ETCD_BIN`, or `etcd` from PATH. Load goes
 * to the leader, where a write needs no forwarding: the best that one address of etcd can do.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { anyFreePorts } from '../../apps/supervisor/src/cluster/port-plan.ts';
import type { CertificateFiles } from '../../libs/platform/tls/src/authority/index.ts';
import type { Values } from '../load/values.ts';
import type { Teardown } from '../teardown.ts';
import { answers, Child } from './child.ts';
import { etcdDialect } from './etcd-dialect.ts';
import { post, type Shown, USER } from './security.ts';
import type { System } from './system.ts';

const MEMBERS = 3;
/** A run with large values fills the default of 2 GiB, after which etcd refuses writes. */
const QUOTA_BYTES = 8 * 1024 ** 3;

export interface EtcdBinary {
  readonly path: string;
  readonly version: string;
}

/** Returns undefined if there is no working etcd binary. */
export function findEtcd(): EtcdBinary | undefined {
  const path = process.env['ETCD_BIN'] ?? 'etcd';
  const { stdout, error } = spawnSync(path, ['--version'], { encoding: 'utf8' });
  const version = error === undefined ? /etcd Version: (\S+)/.exec(stdout)?.[1] : undefined;
  return version === undefined ? undefined : { path, version };
}

interface Member {
  readonly name: string;
  readonly client: number;
  readonly peer: number;
  readonly child: Child;
}

export async function startEtcd(
  { path, version }: EtcdBinary,
  directory: string,
  teardown: Teardown,
  certificate?: CertificateFiles,
  values?: Values,
): Promise<System> {
  const url = (port: number): string => `http${certificate ? 's' : ''}://127.0.0.1:${port}`;
  const ports = await anyFreePorts(2 * MEMBERS);
  const places = Array.from({ length: MEMBERS }, (_, at) => ({
    name: `etcd-${at + 1}`,
    client: ports[2 * at] as number,
    peer: ports[2 * at + 1] as number,
  }));
  const cluster = places.map(({ name, peer }) => `${name}=${plain(peer)}`).join(',');
  const members = places.map((place) => ({
    ...place,
    child: new Child(
      { name: place.name, command: path, args: memberArgs(place, cluster, directory, certificate) },
      teardown,
    ),
  }));
  for (const { child, client } of members) {
    await child.poll('healthy', () => answers(`${url(client)}/health`));
  }
  const shown = certificate && (await makeUser(url(members[0]?.client ?? 0)));
  return {
    name: 'etcd',
    shown,
    title: `etcd ${version}, ${MEMBERS} members`,
    dialect: etcdDialect(values),
    processes: () => members.map(({ child }) => child.process),
    roles: async () => {
      const leader = await leaderOf(members, url, shown);
      return new Map(members.map((one) => [one.name, one === leader ? 'leader' : 'follower']));
    },
    endpoints: async () => {
      const leader = await leaderOf(members, url, shown);
      return { http: url(leader.client), grpc: `127.0.0.1:${leader.client}` };
    },
    metricsUrls: () => members.map(({ client }) => `${url(client)}/metrics`),
  };
}

/** Starts a single etcd member. */
export async function startSingleEtcd(
  { path, version }: EtcdBinary,
  directory: string,
  teardown: Teardown,
  /** Creates the data directory, given the flags that name the member. */
  prepare?: (flags: readonly string[]) => Promise<unknown>,
) {
  const [client, peer] = (await anyFreePorts(2)) as [number, number];
  const place = { name: 'etcd-alone', client, peer };
  const cluster = `${place.name}=${plain(peer)}`;
  await prepare?.([
    '--name',
    place.name,
    '--data-dir',
    join(directory, place.name),
    '--initial-cluster',
    cluster,
    '--initial-advertise-peer-urls',
    plain(peer),
  ]);
  const args = memberArgs(place, cluster, directory);
  const child = new Child({ name: place.name, command: path, args }, teardown);
  await child.poll('healthy', () => answers(`${plain(client)}/health`));
  return {
    name: 'etcd',
    title: `etcd3, etcd ${version}`,
    address: plain(client),
    process: () => child.process,
    stop: () => child.stop(),
  };
}

/** Starts a single etcd member, for the loads and measurements that take a `System`. */
export async function singleEtcdSystem(
  ...place: Parameters<typeof startSingleEtcd>
): Promise<System & { stop(): Promise<unknown> }> {
  const { title, address, process: member, stop } = await startSingleEtcd(...place);
  return {
    name: 'etcd',
    title,
    dialect: etcdDialect(),
    processes: () => [member()],
    endpoints: () => Promise.resolve({ http: address, grpc: new URL(address).host }),
    metricsUrls: () => [`${address}/metrics`],
    stop,
  };
}

function memberArgs(
  { name, client, peer }: Omit<Member, 'child'>,
  cluster: string,
  directory: string,
  certificate?: CertificateFiles,
): readonly string[] {
  const own = certificate ? plain(client).replace('http:', 'https:') : plain(client);
  const urls = { client: own, peer: plain(peer), peerBind: plain(peer) };
  return [
    ...memberFlags(name, urls, cluster, directory),
    ...(certificate
      ? ['--cert-file', certificate.certFile, '--key-file', certificate.keyFile]
      : []),
  ];
}

export function memberFlags(
  name: string,
  urls: Readonly<Record<'client' | 'peer' | 'peerBind', string>>,
  cluster: string,
  directory: string,
): readonly string[] {
  return [
    '--name',
    name,
    '--data-dir',
    join(directory, name),
    '--listen-client-urls',
    urls.client,
    '--advertise-client-urls',
    urls.client,
    '--listen-peer-urls',
    urls.peerBind,
    '--initial-advertise-peer-urls',
    urls.peer,
    '--initial-cluster',
    cluster,
    '--initial-cluster-state',
    'new',
    '--quota-backend-bytes',
    String(QUOTA_BYTES),
    '--logger',
    'zap',
    '--log-level',
    'error',
  ];
}

/** Creates etcd's root user and enables authentication, after which every request needs a token. */
async function makeUser(url: string): Promise<Shown> {
  const { username: name, password } = USER;
  await post(`${url}/v3/auth/user/add`, { name, password });
  await post(`${url}/v3/auth/role/add`, { name });
  await post(`${url}/v3/auth/user/grant`, { user: name, role: name });
  await post(`${url}/v3/auth/enable`, {});
  const { token } = (await post(`${url}/v3/auth/authenticate`, { name, password })) as {
    readonly token: string;
  };
  return { rest: { authorization: token }, grpc: { token } };
}

async function leaderOf(
  members: readonly Member[],
  url: (port: number) => string,
  shown: Shown | undefined,
): Promise<Member> {
  for (const member of members) {
    const status = (await post(`${url(member.client)}/v3/maintenance/status`, {}, shown?.rest)) as {
      readonly header: { readonly member_id: string };
      readonly leader?: string;
    };
    if (status.leader === status.header.member_id) return member;
  }
  throw new Error('etcd has no leader');
}

function plain(port: number): string {
  return `http://127.0.0.1:${port}`;
}
