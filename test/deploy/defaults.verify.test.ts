/** Installs the chart without any value, on a real control plane. */
import { KvClient } from '@kvstore/client';
import { CHART } from './chart.ts';
import { hasControlPlane, NEEDS } from './control-plane.ts';
import { TestKubernetes } from './test-kubernetes.ts';

(hasControlPlane ? describe : describe.skip)(`the chart with default values (${NEEDS})`, () => {
  let kube: TestKubernetes;

  beforeAll(() => (kube = new TestKubernetes()).start());
  afterAll(() => kube.stop());

  test('serves the token, and nobody else', async () => {
    await kube.plane.run('helm', ['install', 'kvstore', CHART]);
    await kube.createSecrets('default', 'kvstore');
    await kube.untilRolledOut('default', 'kvstore');
    const http = await kube.expose('default', 'kvstore-client');
    await using kv = new KvClient(http, { token: kube.token, timeout: '60s' });
    await kv.put('greeting', 'hello');
    expect((await kv.get('greeting'))?.value).toBe('hello');
    expect((await fetch(`${http}/api/v1/keys/greeting`)).status).toBe(401);
  }, 600_000);
});
