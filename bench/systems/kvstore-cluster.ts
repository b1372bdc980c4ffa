/**
 * Our nodes as `kvstore cluster` starts them: consensus, storage, gateway and nats-server in
 * processes of their own, found in `cluster.json`. A process that ends stays dead, so that a benchmark
 * fails instead of measuring the restart.
 */
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import type { Layout } from '../../apps/supervisor/src/cli/arguments.ts';
import type { CertificateFiles } from '../../libs/platform/tls/src/authority/index.ts';
import { Cluster, type ClusterFile, type SupervisedProcess } from '../../test/support/cluster.ts';
import type { Values } from '../load/values.ts';
import { Probes } from '../measure/probes.ts';
import type { NamedProcess } from '../measure/process-usage.ts';
import type { Teardown } from '../teardown.ts';
import { answers } from './child.ts';
import { THIS_CHECKOUT } from './checkout.ts';
import { kvstoreDialect } from './kvstore-dialect.ts';
import { type Shown, USER } from './security.ts';
import type { Endpoints, System } from './system.ts';

/** The packaged supervisor. If run from source, it would also keep a TypeScript compiler in memory. */
const COMMAND = 'dist/package/dist/supervisor/main.js';
const LOG_CHARACTERS_MAX = 2_000;
const MERGES = 'kvstore_storage_compactions_total';
const START_MS_MAX = 120_000;

export interface ClusterOptions {
  /** The checkout that runs; by default this one. */
  readonly checkout?: string;
  /** A directory that receives a CPU profile from each process when it exits. */
  readonly cpuProfiles?: string | undefined;
  readonly pollMs?: number;
  /** Does not wait for the feature level. */
  readonly readyOnly?: boolean;
  /** Environment variables for every process. */
  readonly variables?: Readonly<Record<string, string>>;
  /** The same values as for `npm run cluster -- --layout`. */
  readonly layout?: Layout | undefined;
  /** Default: 3. */
  readonly nodes?: number;
  /** In the `nodes` layout, clients connect to a follower instead of the leader. */
  readonly atFollower?: boolean;
  /** If set, the gateway uses TLS and requires authentication. */
  readonly certificate?: CertificateFiles | undefined;
  /** What the requests of its dialect write. */
  readonly values?: Values;
}

export interface KvstoreCluster extends System {
  gateways(): ClusterFile['gateways'];
  stop(): Promise<unknown>;
}

/** Resolves when the gateways are ready, and the cluster has raised its feature level. */
export async function startKvstoreCluster(
  directory: string,
  teardown: Teardown,
  {
    checkout = THIS_CHECKOUT,
    cpuProfiles,
    pollMs = 20,
    readyOnly = false,
    certificate,
    variables,
    layout = 'services',
    nodes = 3,
    atFollower = false,
    values,
  }: ClusterOptions = {},
): Promise<KvstoreCluster> {
  const probes = new Probes(join(directory, 'probes'));
  const cluster = Cluster.launch({
    dataDir: join(directory, 'data'),
    main: join(checkout, COMMAND),
    args: ['--no-restart', '--layout', layout, '--nodes', String(nodes)],
    env: { ...tlsOf(certificate), ...environment(probes, cpuProfiles, variables) },
  });
  teardown.add(() => cluster.stop());
  await cluster.untilReady(START_MS_MAX, pollMs);
  const endpoints = () => gatewayUnderLoad(cluster, layout, atFollower);
  const { http } = await endpoints();
  // A new cluster is ready before its feature level allows listings, for up to a minute on a busy machine.
  const isListing = async () => (await answers(`${http}/api/v1/keys?limit=1`)) === true;
  if (!readyOnly) await eventually('the cluster lists keys', isListing, START_MS_MAX);
  const shown = certificate === undefined ? undefined : await makeUser(http);
  cluster.statusHeaders = { ...shown?.rest };
  const metricsUrlOf = (name: string) => cluster.member(name).metrics as string;
  return {
    name: 'kvstore',
    shown,
    title: `KVStore, ${nodes} nodes in the layout ${layout}`,
    dialect: kvstoreDialect(values),
    processes: () => runningProcesses(cluster),
    roles: () => rolesOf(cluster, atFollower),
    probes,
    endpoints,
    // The load follows the leader, so any node may have answered it.
    metricsUrls: () => cluster.processesOf('gateway').map(metricsUrlOf),
    merges: () => cluster.metric(cluster.processWith('storage-1'), MERGES),
    gateways: () => cluster.file.gateways,
    stop: () => cluster.stop(),
  };
}

function environment(
  probes: Probes,
  cpuProfiles: string | undefined,
  variables: Readonly<Record<string, string>> = {},
): Readonly<Record<string, string>> {
  const nodeOptions = [
    ...(cpuProfiles === undefined ? [] : [`--cpu-prof --cpu-prof-dir=${cpuProfiles}`]),
    variables['NODE_OPTIONS'] ?? '',
  ];
  return { ...variables, ...probes.environment(nodeOptions) };
}

function tlsOf(certificate: CertificateFiles | undefined): Readonly<Record<string, string>> {
  if (certificate === undefined) return {};
  const { certFile, keyFile } = certificate;
  return { KVSTORE_TLS_CERT_FILE: certFile, KVSTORE_TLS_KEY_FILE: keyFile };
}

async function makeUser(http: string): Promise<Shown> {
  const { username, password } = USER;
  const put = async (path: string, body: object): Promise<void> => {
    const answer = await fetch(`${http}/api/v1/admin/${path}`, {
      method: 'PUT',
      body: JSON.stringify(body),
    });
    if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
  };
  await put('roles/admin', { permissions: ['kvstore:*', 'cluster:*'] });
  await put(`users/${username}`, { roles: ['admin'], password });
  const basic = Buffer.from(`${username}:${password}`).toString('base64');
  const fields = { authorization: `Basic ${basic}` };
  return { rest: fields, grpc: fields };
}

/** Among nodes, this is the leader's gateway, or a follower's if `atFollower`. */
async function gatewayUnderLoad(cluster: Cluster, layout: Layout, atFollower: boolean) {
  const { gateways } = cluster.file;
  if (layout === 'services') return gateways[0] as Endpoints;
  const leader = await cluster.leader();
  return gateways.find(({ node }) => (node === leader) !== atFollower) as Endpoints;
}

async function rolesOf(cluster: Cluster, atFollower: boolean) {
  const leader = cluster.member(await cluster.leader()).node;
  const { gateways, processes } = cluster.file;
  const asked = atFollower ? gateways.find(({ node }) => node !== leader)?.node : leader;
  const roleOf = ({ app, node }: SupervisedProcess): string => {
    if (node === null) return app;
    const role = node === leader ? 'leader' : node === asked ? 'asked follower' : 'follower';
    return app === 'node' ? role : `${role} ${app}`;
  };
  return new Map(processes.map((entry) => [entry.name, roleOf(entry)]));
}

/** Throws if one has ended, with the tail of its log, which is deleted with the temporary directory. */
function runningProcesses(cluster: Cluster): readonly NamedProcess[] {
  const running = cluster.file.processes.map(({ name, pid, state }) => {
    if (state === 'running') return { name, pid };
    throw new Error(`${name} has ended\n${cluster.log(name).slice(-LOG_CHARACTERS_MAX)}`);
  });
  return [...running, { name: 'supervisor', pid: cluster.pid }];
}
