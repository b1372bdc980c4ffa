/** One node as the chart configures it for Istio. The test sends what a sidecar would, from its address. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import type { StatefulSet } from 'kubernetes-types/apps/v1.js';
import type { ConfigMap } from 'kubernetes-types/core/v1.js';
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { hasHelm, render } from './chart.ts';
import { parseManifests } from './manifests.ts';
import { Pods } from './pods.ts';

const VALUES = {
  replicas: 1,
  founders: 1,
  founding: 'automatic',
  mesh: 'istio',
  tls: { clients: false, nodes: false },
};
const ID = 'spiffe://cluster.local/ns/shop/sa/checkout';

const directory = temporaryDirectory();
const pods = new Pods(directory.path);

afterAll(async () => {
  await pods.killAll();
  directory.remove();
});

(hasHelm ? test : test.skip)('only the sidecar logs a workload in (helm in PATH)', async () => {
  const manifests = parseManifests(await render(VALUES));
  const find = <Type>(kind: string) => manifests.find((each) => each.kind === kind) as Type;
  const { serviceName: subdomain, template } = find<StatefulSet>('StatefulSet').spec!;
  const [name, token] = ['kvstore-0', randomUUID()];
  const pod = pods.start(
    { metadata: { name }, spec: { ...template.spec!, hostname: name, subdomain } },
    {
      config: { files: find<ConfigMap>('ConfigMap').data! },
      secrets: { files: { 'cluster-secret': randomUUID(), token } },
    },
  );
  await eventually(
    () => `it is ready\n${pods.output}`,
    () => pod.passes('readinessProbe'),
  );
  const url = `http://${pod.address}:${pod.portOf('http')}`;
  const kv = new KvClient(url, { token, timeout: '60s' });
  await kv.call('RoleSet', { role: 'admin', permissions: ['kvstore:*', 'cluster:*'] });
  await kv.call('UserSet', { username: ID, roles: ['admin'], auth_method: 'certificate' });

  const whoami = async (localAddress: string): Promise<unknown> => {
    const headers = { 'x-forwarded-client-cert': `Hash=0a1b;Subject="";URI=${ID}` };
    const request = get(`${url}/api/v1/whoami`, { headers, localAddress, agent: false });
    return json(((await once(request, 'response')) as [IncomingMessage])[0]);
  };
  expect(await whoami('127.0.0.6')).toMatchObject({ principal: ID });
  expect(await whoami('127.0.0.1')).toMatchObject({ code: 'UNAUTHENTICATED' });
});
