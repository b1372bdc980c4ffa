/** What docs/kubernetes.md does with the pods of the plain manifests, without Kubernetes. */
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { StatefulSet } from 'kubernetes-types/apps/v1.js';
import type { ConfigMap } from 'kubernetes-types/core/v1.js';
import { eventually } from '@kvstore/testing';
import { root } from '../support/node-process.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { manifest } from './manifests.ts';
import { type CertificateSpec, type PodProcess, Pods } from './pods.ts';

const NAMES = ['kvstore-0', 'kvstore-1', 'kvstore-2'];
const directory = temporaryDirectory();
const pods = new Pods(directory.path);
const running: Record<string, PodProcess> = {};
const secrets = { 'cluster-secret': randomUUID(), token: randomUUID() };
const tls = pods.issue(manifest<{ spec: CertificateSpec }>('Certificate').spec);
/** Of the ConfigMap: pods read it when they start. */
let config = manifest<ConfigMap>('ConfigMap').data!['kvstore.yaml']!;

writeFileSync(join(directory.path, 'ca.crt'), tls['ca.crt']!);
writeFileSync(join(directory.path, 'token'), secrets.token);

afterAll(async () => {
  await pods.killAll();
  directory.remove();
});

function start(name: string): void {
  const { serviceName: subdomain, template } = manifest<StatefulSet>('StatefulSet').spec!;
  const pod = { metadata: { name }, spec: { ...template.spec!, hostname: name, subdomain } };
  const volumes = {
    data: { claim: name },
    config: { files: { 'kvstore.yaml': config } },
    secrets: { files: secrets },
    tls: { files: tls },
  };
  running[name] = pods.start(pod, volumes);
}

async function kvstore(pod: string, ...words: readonly string[]): Promise<string> {
  const program = join(root, 'dist/cli/main.js');
  const env = {
    KVSTORE_ENDPOINTS: `https://${running[pod]!.address}:${running[pod]!.portOf('https')}`,
    KVSTORE_CA_FILE: join(directory.path, 'ca.crt'),
    KVSTORE_TOKEN_FILE: join(directory.path, 'token'),
  };
  return (await promisify(execFile)(process.execPath, [program, ...words], { env })).stdout;
}

function until(condition: () => Promise<boolean>): Promise<void> {
  return eventually(
    () => `${condition.toString()}\n${pods.output}`,
    () => condition().catch(() => false),
  );
}

test('they found a cluster, make backups, come back at other addresses, and one is replaced', async () => {
  const backups = join(directory.path, 'backups');
  mkdirSync(backups);
  config = config.replace('backup:\n', `backup:\n  storage: { folder: '${backups}' }\n`);
  start('kvstore-0');
  await until(() => running['kvstore-0']!.passes('livenessProbe'));
  expect(await running['kvstore-0']!.passes('readinessProbe')).toBe(false);
  for (const pod of NAMES.slice(1)) start(pod);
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
  await until(async () => (await kvstore('kvstore-0', 'member', 'remove', 'node-2')) !== '');
  config = config.replace('node-2=', 'node-4=');
  start('kvstore-1');
  await until(async () => (await kvstore('kvstore-0', 'member', 'add', 'node-4')) !== '');
  await until(async () => /node-4 +voter/.test(await kvstore('kvstore-0', 'member', 'list')));
  await running['kvstore-2']!.stop();
  await until(async () => (await kvstore('kvstore-1', 'get', 'greeting')) === 'hello');
});
