/**
 * Our nodes as `kvstore cluster` starts them: consensus, storage, gateway and nats-server in
 * processes of their own, found in `cluster.json`. A process that ends stays dead, so that a benchmark
 * fails instead of measuring the restart.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Layout } from '../../apps/supervisor/src/cli/arguments.ts';
import {
  type ClusterState,
  type GatewayEntry,
  readClusterFile,
} from '../../apps/supervisor/src/files/cluster-file.ts';
import type { ClusterStatus } from '../../libs/model/contract/src/index.ts';
import type { CertificateFiles } from '../../libs/platform/tls/src/authority/index.ts';
import type { Values } from '../load/values.ts';
import { metricsOf } from '../measure/metrics.ts';
import { Probes } from '../measure/probes.ts';
import type { NamedProcess } from '../measure/process-usage.ts';
import type { Teardown } from '../teardown.ts';
import { answers, Child } from './child.ts';
import { THIS_CHECKOUT } from './checkout.ts';
import { kvstoreDialect } from './kvstore-dialect.ts';
import { type Shown, USER } from './security.ts';
import type { System } from './system.ts';

/** The packaged supervisor. If run from source, it would also keep a TypeScript compiler in memory. */
const COMMAND = 'dist/package/dist/supervisor/main.js';
const LOG_CHARACTERS_MAX = 2_000;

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
  gateways(): readonly GatewayEntry[];
  stop(): Promise<void>;
}

/** Resolves when the first gateway is ready, and the cluster has raised its feature level. */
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
  const dataDir = join(directory, 'data');
  const probes = new Probes(join(directory, 'probes'));
  const supervisor = new Child(
    {
      name: 'kvstore cluster',
      command: process.execPath,
      args: [
        join(checkout, COMMAND),
        '--data-dir',
        dataDir,
        ...FLAGS,
        '--layout',
        layout,
        '--nodes',
        String(nodes),
      ],
      env: { ...tlsOf(certificate), ...environment(probes, cpuProfiles, variables) },
    },
    teardown,
  );
  const everyMs = pollMs;
  const first = await supervisor.until('listed', () => listed(dataDir, () => true), { everyMs });
  await supervisor.until('ready', () => ready(dataDir, first.gateway.http), { everyMs });
  const own =
    layout === 'services'
      ? first
      : await supervisor.until('a leader', () => besideLeader(dataDir, atFollower), { everyMs });
  const { gateway, metrics } = own;
  // A new cluster is ready before its feature level allows listings, for up to a minute on a busy machine.
  const listing = () => answers(`${gateway.http}/api/v1/keys?limit=1`);
  if (!readyOnly)
    await supervisor.until('listing keys', listing, { timeoutMs: 120_000, everyMs: 200 });
  const shown = certificate === undefined ? undefined : await makeUser(gateway.http);
  return {
    name: 'kvstore',
    shown,
    title: `KVStore, ${nodes} nodes in the layout ${layout}`,
    dialect: kvstoreDialect(values),
    processes: () => runningProcesses(dataDir),
    roles: async () => rolesOf(dataDir, await leaderOf(dataDir, shown), atFollower),
    probes,
    endpoints: async () =>
      layout === 'services'
        ? gateway
        : ((await besideLeader(dataDir, atFollower, shown)) ?? own).gateway,
    // The load follows the leader, so any node may have answered it.
    metricsUrls: () => (layout === 'services' ? [metrics] : metricsOfNodes(dataDir)),
    merges: () => mergesOf(dataDir),
    gateways: () => readClusterFile(dataDir)?.gateways ?? [],
    stop: () => supervisor.stop(),
  };
}

const FLAGS = [
  '--http-port',
  '0',
  '--grpc-port',
  '0',
  '--metrics-port',
  '0',
  '--nats-port',
  '0',
  '--no-restart',
];

function environment(
  probes: Probes,
  cpuProfiles: string | undefined,
  variables: Readonly<Record<string, string>> = {},
): Readonly<Record<string, string>> {
  const nats = process.env['KVSTORE_NATS_BIN'];
  const nodeOptions = [
    ...(cpuProfiles === undefined ? [] : [`--cpu-prof --cpu-prof-dir=${cpuProfiles}`]),
    variables['NODE_OPTIONS'] ?? '',
  ];
  return {
    ...(nats === undefined ? {} : { KVSTORE_NATS_BIN: nats }),
    ...variables,
    ...probes.environment(nodeOptions),
  };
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

async function leaderOf(dataDir: string, shown: Shown | undefined): Promise<string | undefined> {
  const [gateway] = readClusterFile(dataDir)?.gateways ?? [];
  const answer = await fetch(`${gateway?.http}/api/v1/admin/status`, {
    headers: { ...shown?.rest },
  });
  const { groups } = (await answer.json()) as ClusterStatus;
  return groups[0]?.leader ?? undefined;
}

/** Finds the gateway on the leader's node, or on a follower's if `atFollower`. */
async function besideLeader(dataDir: string, atFollower: boolean, shown?: Shown) {
  const leader = await leaderOf(dataDir, shown);
  if (leader === undefined) return undefined;
  return listed(dataDir, ({ node }) => (node === leader) !== atFollower);
}

function metricsOfNodes(dataDir: string): string[] {
  const processes = readClusterFile(dataDir)?.processes ?? [];
  return processes.filter(({ app }) => app === 'node').map(({ metrics }) => String(metrics));
}

async function mergesOf(dataDir: string): Promise<number> {
  const name = 'kvstore_storage_compactions_total';
  const processes = readClusterFile(dataDir)?.processes ?? [];
  const storage = processes.find(({ app }) => app === 'node' || app === 'storage');
  const page = await (await fetch(String(storage?.metrics))).text();
  return metricsOf(page, name)[name] ?? 0;
}

function rolesOf(dataDir: string, leader: string | undefined, atFollower: boolean) {
  const asked = atFollower ? listed(dataDir, ({ node }) => node !== leader)?.gateway.node : leader;
  const roleOf = ({ app, node }: ProcessEntry): string => {
    if (node === null) return app;
    const role = node === leader ? 'leader' : node === asked ? 'asked follower' : 'follower';
    return app === 'node' ? role : `${role} ${app}`;
  };
  return new Map(readClusterFile(dataDir)?.processes.map((entry) => [entry.name, roleOf(entry)]));
}

function listed(dataDir: string, isWanted: (gateway: GatewayEntry) => boolean) {
  const state = readClusterFile(dataDir);
  const gateway = state?.gateways.find(isWanted);
  const process = gateway?.node ?? gateway?.name;
  const metrics = state?.processes.find(({ name }) => name === process)?.metrics;
  return gateway === undefined || typeof metrics !== 'string' ? undefined : { gateway, metrics };
}

async function ready(dataDir: string, http: string): Promise<true | undefined> {
  for (const entry of readClusterFile(dataDir)?.processes ?? []) {
    if (entry.exit !== null) throw ended(entry);
  }
  return answers(`${http}/readyz`);
}

type ProcessEntry = ClusterState['processes'][number];

function runningProcesses(dataDir: string): readonly NamedProcess[] {
  const state = readClusterFile(dataDir);
  if (state === undefined) throw new Error(`no cluster.json in ${dataDir}`);
  return [...state.processes.map(running), { name: 'supervisor', pid: state.supervisor_pid }];
}

function running(entry: ProcessEntry): NamedProcess {
  if (entry.pid === null) throw ended(entry);
  return { name: entry.name, pid: entry.pid };
}

/** The error includes the tail of the process's log, which is deleted with the temporary directory. */
function ended({ name, exit, log }: ProcessEntry): Error {
  const text = existsSync(log) ? readFileSync(log, 'utf8').slice(-LOG_CHARACTERS_MAX) : '';
  return new Error(`${name} has ended (${exit ?? 'unknown'})\n${text}`);
}
