/**
 * Runs the procedures of docs/operate/kubernetes.md on the pods of the plain manifests, without
 * Kubernetes.
 */
import { randomUUID } from 'node:crypto';
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { StatefulSet } from 'kubernetes-types/apps/v1.js';
import type { ConfigMap } from 'kubernetes-types/core/v1.js';
import { parse, stringify } from 'yaml';
import { eventually } from '@kvstore/testing';
import { directoryForAllTests } from '../support/test-directory.ts';
import { manifest } from './manifests.ts';
import { type CertificateSpec, type PodProcess, Pods } from './pods.ts';

const NAMES = ['kvstore-0', 'kvstore-1', 'kvstore-2'];
const directory = directoryForAllTests();
const pods = new Pods(directory.path);
const running: Record<string, PodProcess> = {};
const secrets = { 'cluster-secret': randomUUID(), token: randomUUID() };
const tls = pods.issue(manifest<{ spec: CertificateSpec }>('Certificate').spec);
/** The content of the ConfigMap, which pods read when they start. */
let config: string;

beforeEach(() => {
  config = manifest<ConfigMap>('ConfigMap').data!['kvstore.yaml']!;
  pods.output = '';
});
afterEach(() => Promise.all(Object.keys(running).map(loseVolume)));

async function loseVolume(pod: string): Promise<void> {
  await running[pod]!.stop('SIGKILL');
  rmSync(pods.folderOf(pod), { recursive: true, force: true });
}

function start(name: string): void {
  const { serviceName: subdomain, template } = manifest<StatefulSet>('StatefulSet').spec!;
  const metadata = { name, namespace: 'kvstore' };
  const pod = { metadata, spec: { ...template.spec!, hostname: name, subdomain } };
  const volumes = {
    data: { claim: name },
    config: { files: { 'kvstore.yaml': config } },
    secrets: { files: secrets },
    tls: { files: tls },
  };
  running[name] = pods.start(pod, volumes);
}

/**
 * Like `kubectl exec`. The variables of the pod name the endpoint, the token and the certificate
 * authority.
 */
function kvstore(pod: string, ...words: readonly string[]): Promise<string> {
  return running[pod]!.kvstore(words);
}

function until(condition: () => Promise<boolean>): Promise<void> {
  return eventually(
    () => `${condition.toString()}\n${pods.output}`,
    () => condition().catch(() => false),
  );
}

test('the pods form a cluster, make backups, come back at other addresses, and one is replaced', async () => {
  const backups = join(directory.path, 'backups');
  mkdirSync(backups);
  config = config.replace('backup:\n', `backup:\n  storage: { folder: '${backups}' }\n`);
  start('kvstore-0');
  await until(() => running['kvstore-0']!.passes('livenessProbe'));
  expect(await running['kvstore-0']!.passes('readinessProbe')).toBe(false);
  for (const pod of NAMES.slice(1)) start(pod);
  await kvstore('kvstore-0', 'init', '--timeout=2m');
  for (const pod of NAMES) await until(() => running[pod]!.passes('readinessProbe'));
  await kvstore('kvstore-1', 'put', 'greeting', 'hello');
  await until(async () => (await kvstore('kvstore-2', 'backup', 'list')).includes('Z-'));

  for (const pod of NAMES.toReversed()) {
    await running[pod]!.stop();
    start(pod);
    await until(() => running[pod]!.passes('readinessProbe'));
    expect(await kvstore(pod, 'get', 'greeting')).toBe('hello');
  }

  await running['kvstore-1']!.stop();
  rmSync(pods.folderOf('kvstore-1'), { recursive: true });
  config = `${config.replace('node-2=', 'node-4=')}replace_member: auto\n`;
  start('kvstore-1');
  await until(() => running['kvstore-1']!.passes('readinessProbe'));
  await until(async () => !(await kvstore('kvstore-0', 'member', 'list')).includes('node-2'));
  await running['kvstore-2']!.stop();
  await until(async () => (await kvstore('kvstore-1', 'get', 'greeting')) === 'hello');

  // Simulates `helm rollback`. Without node-4 there is no majority.
  config = config.replace('node-4=', 'node-2=');
  await running['kvstore-1']!.stop();
  start('kvstore-1');
  await until(() => running['kvstore-1']!.passes('readinessProbe'));
  expect(readdirSync(pods.folderOf('kvstore-1'))).not.toContain('node-2');
});

/** Starts all pods at once, and adds the nodes that are not founders. */
async function install(founders: number, replicas: number): Promise<void> {
  const nodes = Array.from({ length: replicas }, (_, i) => `node-${i + 1}`);
  config = stringify({
    ...(parse(config) as object),
    backup: undefined,
    initial_cluster: nodes.slice(0, founders),
    peers: nodes.map((node, i) => `${node}=kvstore-${i}.kvstore:4300`),
  });
  for (const i of nodes.keys()) start(`kvstore-${i}`);
  await kvstore('kvstore-0', 'init', '--timeout=2m');
  for (const node of nodes.slice(founders)) await addVoter('kvstore-0', node);
  await kvstore('kvstore-0', 'put', 'greeting', 'hello');
}

async function addVoter(pod: string, node: string): Promise<void> {
  await until(async () => (await kvstore(pod, 'member', 'add', node)) !== '');
  await until(async () => new RegExp(`${node} +voter`).test(await kvstore(pod, 'member', 'list')));
}

/** Waits until the pod's consensus logs what it has decided. */
async function decisionOf(pod: string): Promise<string> {
  const line = new RegExp(`^${pod}: .*(consensus serves|another disk had this name)`, 'm');
  await until(async () => line.test(pods.output));
  return line.exec(pods.output)![1]!;
}

test.each([
  { founders: 1, replicas: 3, lost: ['kvstore-0'] },
  { founders: 3, replicas: 5, lost: ['kvstore-0', 'kvstore-1'] },
])(
  'founders on empty volumes do not create a second cluster: %j',
  async ({ founders, replicas, lost }) => {
    await install(founders, replicas);
    await Promise.all(lost.map(loseVolume));
    pods.output = '';
    for (const pod of lost) start(pod);
    for (const pod of lost) {
      expect(await decisionOf(pod)).toBe('another disk had this name');
      await until(async () => (await kvstore(pod, 'get', 'greeting')) === 'hello');
      expect(await running[pod]!.passes('readinessProbe')).toBe(false);
    }
  },
);

test('a new node joins when no founder is left, and a removed one is no longer ready', async () => {
  await install(1, 3);
  await loseVolume('kvstore-0');
  await until(async () => (await kvstore('kvstore-1', 'member', 'remove', 'node-1')) !== '');
  config = config.replace('node-1=', 'node-4=');
  start('kvstore-0');
  await addVoter('kvstore-1', 'node-4');
  await until(() => running['kvstore-0']!.passes('readinessProbe'));
  await until(async () => (await kvstore('kvstore-0', 'get', 'greeting')) === 'hello');

  await until(() => running['kvstore-2']!.passes('readinessProbe'));
  await until(async () => (await kvstore('kvstore-1', 'member', 'remove', 'node-3')) !== '');
  await until(async () => !(await running['kvstore-2']!.passes('readinessProbe')));
});
