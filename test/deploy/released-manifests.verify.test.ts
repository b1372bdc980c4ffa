/** A cluster that the newest release and its manifests have installed, on a real control plane. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { NEWEST_LEVEL, NEWEST_RELEASE, releasedPackage } from '../releases/fixtures.ts';
import { root } from '../support/member.ts';
import { Writers } from '../support/workloads/writers.ts';
import { CHART } from './chart.ts';
import { hasControlPlane, NEEDS } from './control-plane.ts';
import { rollingUpdateOf, TestKubernetes } from './test-kubernetes.ts';

(hasControlPlane ? describe : describe.skip)(`the released manifests (${NEEDS})`, () => {
  let kube: TestKubernetes;
  beforeAll(() => (kube = new TestKubernetes()).start());
  afterAll(() => kube.stop());

  /** Applies the manifests with a user's edits: another image, and here also a shorter wait between pods. */
  async function apply(folder: string, image: string): Promise<void> {
    const files = readdirSync(join(root, folder)).toSorted();
    const text = files.map((file) => readFileSync(join(root, folder, file), 'utf8')).join('---\n');
    const edited = text
      .replace('kvstore:latest', image)
      .replace('minReadySeconds: 30', 'minReadySeconds: 1');
    await kube.plane.run('kubectl', ['apply', '--filename=-'], edited);
  }

  /** Lists the kind, name and uid of each object. */
  async function objects(): Promise<string> {
    const kinds = 'configmaps,services,statefulsets,pdb,pvc,issuers,certificates';
    const columns = '--output=custom-columns=:kind,:metadata.name,:metadata.uid';
    return kube.plane.run('kubectl', ['get', kinds, '--namespace=kvstore', columns]);
  }

  test('are upgraded by the rendered ones, then taken over by the chart, and nothing is lost', async () => {
    const { plane, pods, kubelet, token } = kube;
    pods.images.set('kvstore:released', releasedPackage());
    await apply(`test/releases/testdata/release-${NEWEST_RELEASE}/kubernetes`, 'kvstore:released');
    await kube.createSecrets('kvstore', 'kvstore');
    await kube.initByManual();
    await kube.untilRolledOut('kvstore', 'kvstore');
    const before = await objects();
    expect(before).toContain('data-kvstore-2');
    const http = await kube.expose('kvstore', 'kvstore-client');
    const writers = new Writers(http, { count: 1, client: { token, timeout: '60s' } });

    kubelet.events.length = 0;
    await apply('deploy/kubernetes', 'kvstore:latest');
    await kube.untilRolledOut('kvstore', 'kvstore');
    expect(kubelet.events).toEqual(rollingUpdateOf('kvstore'));
    expect(await objects()).toBe(before);
    const kv = new KvClient(http, { token });
    const isRaised = async () => ((await kv.call('Status', {})).feature_level ?? 0) > NEWEST_LEVEL;
    await kube.until('the feature level has risen', isRaised);

    kubelet.events.length = 0;
    const values = `--values=${join(CHART, '../plain-values.yaml')}`;
    const release = ['kvstore', CHART, '--namespace=kvstore', values];
    const takeOver = ['--take-ownership', '--server-side=false', '--set=minReadySeconds=1'];
    await plane.run('helm', ['install', ...release, ...takeOver]);
    // With server-side apply, a field that kubectl has set would conflict.
    await plane.run('helm', ['upgrade', ...release, '--set=minReadySeconds=2']);
    await kube.untilRolledOut('kvstore', 'kvstore');
    expect(kubelet.events).toEqual([]);
    expect(await objects()).toBe(before);
    await writers.stop();
  });
});
