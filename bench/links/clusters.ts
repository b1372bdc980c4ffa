/** A cluster of ours and one of etcd, each with one member on every host. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterStatus } from '../../libs/model/contract/src/index.ts';
import { REUSING_ALLOCATOR } from '../../libs/runtime/process/src/memory/re-exec.ts';
import type { Values } from '../load/values.ts';
import { answers } from '../systems/child.ts';
import type { Dialect } from '../systems/dialect.ts';
import { etcdDialect } from '../systems/etcd-dialect.ts';
import { type EtcdBinary, memberFlags } from '../systems/etcd.ts';
import { kvstoreDialect } from '../systems/kvstore-dialect.ts';
import { post } from '../systems/security.ts';
import type { Host } from './hosts.ts';

const PORTS = { kvstore: { client: 8080, peer: 4300 }, etcd: { client: 2379, peer: 2380 } };
export const PEER_PORTS = [PORTS.kvstore.peer, PORTS.etcd.peer];
const START = { timeoutMs: 120_000, everyMs: 200 };

export interface Cluster {
  readonly name: string;
  readonly dialect: (values?: Values) => Dialect;
  /** The URLs of the members, the leader's first, and the Raft term. */
  members(): Promise<{ readonly urls: readonly string[]; readonly term: number }>;
}

export async function startNodes(
  hosts: readonly Host[],
  directory: string,
  checkout: string,
): Promise<Cluster> {
  const { client, peer } = PORTS.kvstore;
  const secretFile = join(directory, 'cluster-secret');
  writeFileSync(secretFile, randomBytes(32).toString('hex'), { mode: 0o600 });
  const peers = hosts.map(({ number, peerAddress }) => `node-${number}=${peerAddress}:${peer}`);
  const started = hosts.map(async ({ number, address, peerAddress, peerBindAddress, ...host }) => {
    const name = `node-${number}`;
    const env = {
      ...REUSING_ALLOCATOR,
      KVSTORE_NODE_ID: name,
      KVSTORE_DATA_DIR: join(directory, name),
      KVSTORE_HOST: address,
      KVSTORE_ISOLATED_NETWORK: 'true',
      KVSTORE_LINK_HOST: peerBindAddress,
      KVSTORE_LINK_ADDRESS: peerAddress,
      KVSTORE_PEERS: peers.join(','),
      KVSTORE_CLUSTER_SECRET_FILE: secretFile,
    };
    const args = [join(checkout, 'dist/cli/main.js'), 'node'];
    const url = `http://${address}:${client}`;
    const child = host.start({ name, command: process.execPath, args, env });
    // A new cluster is ready before its feature level allows listings.
    await child.poll('serving', () => answers(`${url}/api/v1/keys?limit=1`), START);
    return url;
  });
  const urls = await Promise.all(started);
  return {
    name: 'kvstore',
    dialect: kvstoreDialect,
    async members() {
      const status = await fetch(`${urls[0]}/api/v1/admin/status`);
      const [group] = ((await status.json()) as ClusterStatus).groups;
      const leaderAt = hosts.findIndex(({ number }) => `node-${number}` === group?.leader);
      return { urls: leaderFirst(urls, leaderAt), term: Number(group?.term) };
    },
  };
}

interface EtcdStatus {
  readonly header: { readonly member_id: string; readonly raft_term: string };
  readonly leader?: string;
}

export async function startEtcdMembers(
  hosts: readonly Host[],
  directory: string,
  { path }: EtcdBinary,
): Promise<Cluster> {
  const { client, peer } = PORTS.etcd;
  const cluster = hosts.map((host) => `etcd-${host.number}=http://${host.peerAddress}:${peer}`);
  const started = hosts.map(async (host) => {
    const name = `etcd-${host.number}`;
    const url = `http://${host.address}:${client}`;
    const urls = {
      client: url,
      peer: `http://${host.peerAddress}:${peer}`,
      peerBind: `http://${host.peerBindAddress}:${peer}`,
    };
    const args = memberFlags(name, urls, cluster.join(','), directory);
    const child = host.start({ name, command: path, args });
    await child.poll('healthy', () => answers(`${url}/health`), START);
    return url;
  });
  const urls = await Promise.all(started);
  return {
    name: 'etcd',
    dialect: etcdDialect,
    async members() {
      const asked = urls.map((url) => post(`${url}/v3/maintenance/status`, {}));
      const statuses = (await Promise.all(asked)) as EtcdStatus[];
      const leaderAt = statuses.findIndex(({ header, leader }) => header.member_id === leader);
      return { urls: leaderFirst(urls, leaderAt), term: Number(statuses[0]?.header.raft_term) };
    },
  };
}

function leaderFirst(urls: readonly string[], leaderAt: number): readonly string[] {
  if (leaderAt < 0) throw new Error(`the cluster of ${urls[0]} has no leader`);
  return [...urls.slice(leaderAt), ...urls.slice(0, leaderAt)];
}
