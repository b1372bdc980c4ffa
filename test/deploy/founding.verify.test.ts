/** Tests when the chart and the plain manifests create a new store, and when they do not. */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { root } from '../support/member.ts';
import { CHART } from './chart.ts';
import { hasControlPlane, NEEDS } from './control-plane.ts';
import { TestKubernetes } from './test-kubernetes.ts';

const VALUES = {
  replicas: 1,
  founders: 1,
  minReadySeconds: 0,
  tls: { clients: false, nodes: false },
};

(hasControlPlane ? describe : describe.skip)(`founding by the chart (${NEEDS})`, () => {
  let kube: TestKubernetes;

  beforeAll(async () => {
    await (kube = new TestKubernetes()).start();
    await kube.plane.call('POST', '/api/v1/namespaces/default/secrets', {
      metadata: { name: 'kvstore' },
      stringData: { 'cluster-secret': randomUUID(), token: kube.token },
    });
  });
  afterAll(() => kube.stop());

  const kubectl = (line: string) => kube.plane.run('kubectl', line.split(' '));
  const upgrade = (values: object, ...flags: readonly string[]) =>
    kube.plane.run(
      'helm',
      ['upgrade', '--install', 'kvstore', CHART, '--values=-', ...flags],
      JSON.stringify({ ...VALUES, ...values }),
    );
  const jobs = () => kubectl('get jobs -o=jsonpath={.items[*].metadata.uid}');

  test('an upgrade corrects an install that has not founded the store', async () => {
    await upgrade({ image: { tag: 'typo' } });
    await upgrade({});
    await kubectl('delete pod/kvstore-0 --ignore-not-found');
    await kubectl('wait job --all --for=condition=Complete --timeout=5m');
    await kube.untilRolledOut('default', 'kvstore');
  });

  test('after the volumes are lost, no upgrade or rollback founds a store, but the command does', async () => {
    const before = await jobs();
    await kubectl('delete pvc/data-kvstore-0 pod/kvstore-0');
    await upgrade({ image: { pullPolicy: 'Never' } });
    await kube.plane.run('helm', ['rollback', 'kvstore', '2']);
    expect(await jobs()).toBe(before);
    const notes = await upgrade({ founding: 'manual' });
    await kubectl('delete pod/kvstore-0');
    const words = /-- kvstore (init .*)/.exec(notes)![1]!.split(' ');
    expect(await kube.exec('kvstore-0', ...words)).toContain('a new store is founded');
  });

  test('an install that waits is one command', async () => {
    await kube.plane.run('helm', ['uninstall', 'kvstore']);
    await kubectl('delete pvc/data-kvstore-0');
    await upgrade({}, '--wait', '--wait-for-jobs');
    await kube.untilRolledOut('default', 'kvstore');
  });

  test('the plain manifests found a store only by the command of the manual, on any volumes', async () => {
    await kube.plane.run('helm', ['uninstall', 'kvstore']);
    await kubectl('delete pvc/data-kvstore-0');
    const apply = () => kube.plane.run('kubectl', ['apply', '-f', join(root, 'deploy/kubernetes')]);
    await apply();
    await kube.createSecrets('kvstore', 'kvstore');
    expect(await kube.initByManual()).toContain('a new store is founded');
    await apply();
    expect(await kube.initByManual()).not.toContain('a new store is founded');

    await kubectl('-n kvstore delete statefulset,pvc --all');
    kube.pods.output = '';
    await apply();
    await kube.until('the pods wait', () => kube.pods.output.includes('kvstore init'));
    expect(await kube.initByManual()).toContain('a new store is founded');
  });
});
