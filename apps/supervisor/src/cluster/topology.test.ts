/** Tests the environment that each process gets, and that the process can parse it. */
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadConfig } from '@kvstore/config';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { type Environment, parseCommand } from '../cli/arguments.ts';
import { ClusterDirectory } from '../files/cluster-directory.ts';
import { decideFounding, type FoundingDecision } from '@kvstore/sequencer';
import type { NodeId } from '@kvstore/std';
import { foundingMemberList, nodeName, withMember, withoutMember } from '../files/member-list.ts';
import { type ClusterPlan, planCluster } from './topology.ts';

let data: string;

beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'kvstore-topology-'));
});
afterEach(() => rmSync(data, { recursive: true }));

const ports = {
  gateways: [
    { number: 1, http: 1, grpc: 2, metrics: 3 },
    { number: 2, http: 4, grpc: 5, metrics: 6 },
  ],
  consensus: [{ metrics: 11 }, { metrics: 12 }, { metrics: 13 }],
  storage: [{ metrics: 21 }, { metrics: 22 }, { metrics: 23 }],
  backup: { metrics: 14 },
  nats: [
    { client: 31, route: 41 },
    { client: 32, route: 42 },
  ],
};

const memberPorts = (count: number): Pick<typeof ports, 'consensus' | 'storage'> => ({
  consensus: Array.from({ length: count }, (_, i) => ({ metrics: 11 + i })),
  storage: Array.from({ length: count }, (_, i) => ({ metrics: 21 + i })),
});

function plan(
  environment: Environment = {},
  members = foundingMemberList(3),
  ...flags: readonly string[]
): ClusterPlan {
  const command = parseCommand(['--data-dir', data, ...flags], environment);
  if (command.kind !== 'run') throw new Error(command.kind);
  const { options } = command;
  return planCluster({
    options,
    members,
    ports: { ...ports, ...memberPorts(members.numbers.length) },
    directory: new ClusterDirectory(data),
    fileStoreBytes: 1_000_000,
    environment,
  });
}

const environmentOf = (of: ClusterPlan, name: string): Readonly<Record<string, string>> =>
  of.processes.find((each) => each.name === name)!.environment;

async function configOf(environment: Environment) {
  const readFile = (path: string): Uint8Array | undefined =>
    ['kvstore.yaml', '/etc/kvstore/kvstore.yaml'].includes(path) ? undefined : readFileSync(path);
  const outcome = await loadConfig(FEATURE_OPTIONS, {
    argv: [],
    env: environment,
    readFile,
    exists: () => false,
  });
  if (outcome.kind !== 'config') throw new Error(outcome.kind);
  return outcome.config;
}

test('every service can parse its environment', async () => {
  const cluster = plan();
  for (const { app, node, name, environment } of cluster.processes) {
    if (app === 'nats') continue;
    const config = await configOf(environment);
    const user = `${app}-${node ?? name}`;
    expect(config).toMatchObject({
      dataDir: data,
      cluster: 'dev',
      clusterSecret: readFileSync(join(data, 'cluster-secret'), 'utf8'),
      clusterSecretAlso: '',
      initialCluster: ['node-1', 'node-2', 'node-3'],
      natsUrl: ['nats://127.0.0.1:31', 'nats://127.0.0.1:32'],
      natsUser: user,
      natsPassword: readFileSync(join(data, 'cluster/passwords', user), 'utf8'),
    });
  }
  expect(await configOf(environmentOf(cluster, 'storage-2'))).toMatchObject({
    nodeId: 'node-2',
    metricsPort: 22,
  });
  expect(await configOf(environmentOf(cluster, 'gateway-2'))).toMatchObject({
    gatewayName: 'gateway-2',
    httpPort: 4,
    grpcPort: 5,
    metricsPort: 6,
  });
  expect(await configOf(environmentOf(cluster, 'backup-1'))).toMatchObject({
    backupName: 'backup-1',
    metricsPort: 14,
  });
});

test('in the layout of nodes, each process is a member with its gateway, and has one user', async () => {
  const cluster = plan({}, foundingMemberList(3), '--layout', 'nodes');
  const nodes = cluster.processes.filter(({ app }) => app === 'node');
  expect(nodes.map(({ name }) => name)).toEqual(['node-1', 'node-2']);
  expect(cluster.gateways.map(({ name, node }) => [name, node])).toEqual([
    ['gateway-1', 'node-1'],
    ['gateway-2', 'node-2'],
  ]);
  expect(await configOf(environmentOf(cluster, 'node-2'))).toMatchObject({
    nodeId: 'node-2',
    gatewayName: 'gateway-2',
    initialCluster: ['node-1', 'node-2', 'node-3'],
    natsUser: 'node-node-2',
    linkPort: 0,
    httpPort: 4,
    grpcPort: 5,
    metricsPort: 6,
  });
  const users = readFileSync(join(data, 'cluster/nats-1.conf'), 'utf8').match(/user: "[^"]+/g);
  expect(users).toEqual(
    ['node-node-1', 'node-node-2', 'backup-backup-1', 'route'].map((user) => `user: "${user}`),
  );
});

describe('the initial cluster of a consensus process', () => {
  const initial = (members: ReturnType<typeof foundingMemberList>, number: number) =>
    environmentOf(plan({}, members), `consensus-${number}`)['KVSTORE_INITIAL_CLUSTER']?.split(',');

  test('lists the founders for a founder, regardless of later membership changes', () => {
    const members = withoutMember(withMember(foundingMemberList(3), 4), 2);
    expect(initial(members, 1)).toEqual(['node-1', 'node-2', 'node-3']);
    expect(initial(members, 3)).toEqual(['node-1', 'node-2', 'node-3']);
  });

  test('lists the current members for an added node, but never the node itself', () => {
    const members = withMember(foundingMemberList(3), 4);
    expect(initial(members, 4)).toEqual(['node-1', 'node-2', 'node-3']);
    const later = [1, 2, 3].reduce(withoutMember, withMember(members, 5));
    expect(initial(later, 5)).toEqual(['node-4']);
  });

  test('a node that is added before the cluster is founded does not become a founder', () => {
    const members = withMember(foundingMemberList(3), 4);
    const decisions = members.numbers.map((number): FoundingDecision => {
      const asked = initial(members, number)!.filter((node) => node !== nodeName(number));
      const empty = (node: string) => ({ disk: node, clusterId: undefined, founders: undefined });
      const answers = new Map(asked.map((node) => [node as NodeId, empty(node)]));
      const self = nodeName(number) as NodeId;
      return decideFounding(self, self, initial(members, number) as NodeId[], answers);
    });
    const found = {
      kind: 'found',
      founders: Object.fromEntries(['node-1', 'node-2', 'node-3'].map((node) => [node, node])),
    };
    expect(decisions).toEqual([found, found, found, { kind: 'wait', missing: [] }]);
  });
});

test('no two users share a password', () => {
  const passwords = plan().processes.flatMap(({ environment }) => {
    const path = environment['KVSTORE_NATS_PASSWORD_FILE'];
    return path === undefined ? [] : [readFileSync(path, 'utf8')];
  });
  expect(passwords).toHaveLength(9);
  expect(new Set(passwords).size).toBe(9);
});

test("the user's settings reach every process, except for per-process settings", () => {
  const cluster = plan({
    KVSTORE_LOG_LEVEL: 'debug',
    KVSTORE_NODE_ID: 'other',
    KVSTORE_NATS_PASSWORD: 'other',
    HOME: '/home/x',
  });
  const environment = environmentOf(cluster, 'consensus-1');
  expect(environment).toMatchObject({
    KVSTORE_LOG_LEVEL: 'debug',
    KVSTORE_NODE_ID: 'node-1',
    HOME: '/home/x',
  });
  expect(environment).not.toHaveProperty('KVSTORE_NATS_PASSWORD');
  expect(environmentOf(cluster, 'gateway-1')).not.toHaveProperty('KVSTORE_NODE_ID');
});

test('with --tls each process has a certificate, and the gateways one with their names', async () => {
  const cluster = plan({}, foundingMemberList(3), '--tls');
  const file = (name: string): string => join(data, 'tls', name);
  for (const { app, name, environment } of cluster.processes) {
    const [natsTlsCertFile, natsTlsKeyFile] = [file(`${name}.crt`), file(`${name}.key`)];
    const certificate = new X509Certificate(readFileSync(natsTlsCertFile));
    expect(certificate.subject).toBe(`CN=${name}`);
    const isServer = app === 'gateway' || app === 'nats';
    expect(certificate.checkIP('127.0.0.1') !== undefined).toBe(isServer);
    if (app === 'nats') continue;
    expect(await configOf(environment)).toMatchObject({
      natsTlsCaFile: file('ca.crt'),
      natsTlsCertFile,
      natsTlsKeyFile,
      ...(isServer && { tlsCertFile: natsTlsCertFile, tlsCaFile: file('ca.crt') }),
    });
  }
  expect(cluster.gateways[1]).toEqual({
    name: 'gateway-2',
    http: 'https://127.0.0.1:4',
    grpc: '127.0.0.1:5',
    cert_file: file('gateway-2.crt'),
    ca_file: file('ca.crt'),
  });
  const admin = new X509Certificate(readFileSync(file('client.crt')));
  expect(admin.subject).toBe('CN=admin');
});

test('a user-supplied secret is used instead of a generated one', () => {
  const secret = 'a secret of the user';
  const environment = environmentOf(plan({ KVSTORE_CLUSTER_SECRET: secret }), 'storage-1');
  expect(environment['KVSTORE_CLUSTER_SECRET']).toBe(secret);
  expect(environment).not.toHaveProperty('KVSTORE_CLUSTER_SECRET_FILE');
  const inFile = environmentOf(plan({ KVSTORE_CLUSTER_SECRET_FILE: '/s' }), 'storage-1');
  expect(inFile['KVSTORE_CLUSTER_SECRET_FILE']).toBe('/s');
});

test('addresses are those at which this machine reaches the host', () => {
  expect(plan().gateways[1]).toEqual({
    name: 'gateway-2',
    http: 'http://127.0.0.1:4',
    grpc: '127.0.0.1:5',
  });
  expect(plan({ KVSTORE_HOST: '0.0.0.0' }).gateways[0]!.http).toBe('http://127.0.0.1:1');
  expect(plan({ KVSTORE_HOST: '::1' }).gateways[0]!.http).toBe('http://[::1]:1');
  expect(plan({ KVSTORE_HOST: '[fe80::1%eth0]' }).gateways[0]).toMatchObject({
    http: 'http://[fe80::1%25eth0]:1',
    grpc: expect.stringMatching(/^\[fe80::1%eth0\]:\d+$/) as string,
  });
  const elsewhere = plan({ KVSTORE_HOST: '10.0.0.1' });
  expect(elsewhere.processes.find(({ app }) => app === 'storage')!.metrics).toBe(
    'http://10.0.0.1:21/metrics',
  );
});
