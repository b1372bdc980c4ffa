/** Kubernetes keeps its objects in KVStore. `KUBE_MINUTES` lets the controllers run for longer. */
import { join } from 'node:path';
import { setTimeout as passed } from 'node:timers/promises';
import { eventually, freePort } from '@kvstore/testing';
import { ControlPlane } from '../../deploy/control-plane.ts';
import type { Layout } from '../../support/cluster.ts';
import { Member } from '../../support/member.ts';
import type { Program } from '../../support/program.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { startCluster, startProgram, stopPrograms, testWith } from './programs.ts';

const RUN_MS = Number(process.env['KUBE_MINUTES'] ?? 0) * 60_000;
/** With `nodes`, a gateway dies too. A write in flight there fails, and the script does not repeat it. */
const KILLED_LAYOUT = (process.env['KUBE_LAYOUT'] ?? 'services') as Layout;
const KILL_MS = 20_000;
const ALL_HELD = '69 held, 0 failed\n';

afterEach(stopPrograms);
const directory = directoryForEachTest();

describe('kube-apiserver (needs it, curl, jq and openssl in PATH)', () => {
  const test = testWith('kube-apiserver', 'curl', 'jq', 'openssl');
  const check = async (endpoints: readonly string[]): Promise<Program> => {
    const words = [endpoints.join(), 'kube', String(await freePort())];
    return startProgram(directory.path, [join(import.meta.dirname, 'kube-on.sh'), ...words]);
  };

  test('runs on one node', async () => {
    const node = await Member.start({ dataDir: directory.path, args: ['--etcd-port', '0'] });
    expect(await (await check([node.etcd])).result()).toBe(ALL_HELD);
  });

  test('runs while the leader is killed every 20 s', async () => {
    const cluster = await startCluster(directory.path, KILLED_LAYOUT);
    const script = await check(cluster.etcd);
    let kills = 0;
    while (
      (await Promise.race([script.exited, passed(KILL_MS, 'due', { ref: false })])) === 'due'
    ) {
      await cluster.kill(await cluster.leader());
      kills += 1;
    }
    expect(await script.result()).toBe(ALL_HELD);
    expect(kills).toBeGreaterThan(0);
  });
});

testWith('kube-apiserver', 'kube-controller-manager', 'kubectl')(
  'kube-controller-manager scales and collects deployments (needs it, kube-apiserver and kubectl in PATH)',
  async () => {
    const cluster = await startCluster(directory.path, 'nodes');
    const plane = new ControlPlane(join(directory.path, 'kube'));
    const kubectl = (line: string) => plane.run('kubectl', line.split(' '));
    const pods = () => plane.call<{ items: unknown[] }>('GET', '/api/v1/pods');
    const untilPods = (count: number) =>
      eventually(`${count} pods`, async () => (await pods()).items.length === count, 120_000);
    try {
      // The controller manager exits if it cannot renew its lease.
      await plane.start(cluster.etcd.join(), { controllers: '*', 'leader-elect': 'true' });
      const endMs = performance.now() + RUN_MS;
      for (let isLast = false; !isLast; await passed(RUN_MS / 30)) {
        isLast = performance.now() >= endMs;
        await kubectl('create deployment web --image=web --replicas=3');
        await untilPods(3);
        await kubectl('scale deployment web --replicas=10');
        await untilPods(10);
        await kubectl('delete deployment web');
        await untilPods(0);
      }
    } finally {
      await plane.stop();
    }
  },
  900_000 + RUN_MS,
);
