/** The operator on a real control plane, with TLS and under writers. It is killed after every step that it takes. */
import { crash } from '@kvstore/std';
import { hasControlPlane, NEEDS } from './control-plane.ts';
import { OperatedRelease } from './operated-release.ts';

(hasControlPlane ? describe : describe.skip)(
  `an operator that is killed at each step (${NEEDS})`,
  () => {
    let release: OperatedRelease;
    const killedAfter = new Set<string>();

    beforeAll(() => {
      release = new OperatedRelease();
      release.onStep = (kind, operator) => {
        killedAfter.add(kind);
        operator.stop('SIGKILL').catch(crash);
      };
      return release.install({ operator: { enabled: true } });
    });
    beforeEach(() => void (release.kube.kubelet.events.length = 0));
    afterAll(() => release.kube.stop());

    const untilEvent = (event: RegExp) =>
      release.kube.until(event.source, () => release.events.some((each) => event.test(each)));

    test('installs three nodes', async () => {
      await release.startWriters();
      await release.untilVoters(1, 2, 3);
      expect(await release.kubectl('get kvc')).toMatch(/kvstore +3 +3 +node-\d +Reconciled/);
    });

    test.each(['get secrets/kvstore', 'delete pvc/other', 'patch statefulsets/kvstore'])(
      'may not %s',
      async (request) => {
        const account = 'system:serviceaccount:default:kvstore-operator';
        await expect(
          release.kubectl(`auth can-i ${request} --as=${account}`),
        ).rejects.toMatchObject({ stdout: 'no\n' });
      },
    );

    test('bad specs are refused with a remedy', async () => {
      await expect(release.kubectl('scale kvc/kvstore --replicas=0')).rejects.toThrow(
        'uninstall the release',
      );
      await expect(release.setSpec({ statefulSet: 'other' })).rejects.toThrow(
        'install another release',
      );
      await expect(release.setSpec({ replace: ['Node 2'] })).rejects.toThrow('status.members');
      await release.setSpec({ replace: ['kvstore-1'] });
      expect(await release.untilState('InvalidSpec')).toContain(
        'Name one of node-1, node-2, node-3',
      );
      await release.setSpec({ replace: null });
    });

    test('grows to five, and restarts no pod', async () => {
      await release.kubectl('scale kvc/kvstore --replicas=5');
      await release.untilVoters(1, 2, 3, 4, 5);
      expect(release.events).toEqual(
        [3, 4].flatMap((n) => [`start kvstore-${n}`, `ready kvstore-${n}`]),
      );
    });

    test('has five voters after a shrink to three is reverted midway', async () => {
      await release.setSpec({ replicas: 3 });
      await untilEvent(/stop kvstore-4/);
      await release.setSpec({ replicas: 5 });
      await release.untilVoters(1, 2, 3, 4, 6);
    });

    test('shrinks to three during an upgrade: each member is removed before its pod, and one pod is down at a time', async () => {
      await release.kv.call('LeaderTransfer', { node: 'node-3' });
      await release.upgrade({ replicas: 5, image: { tag: '2' } });
      await untilEvent(/^stop/);
      await release.setSpec({ replicas: 3 });
      await untilEvent(/stop kvstore-3/);
      expect(await release.voters()).toEqual([1, 2, 3]);
      await release.untilVoters(1, 2, 3);
      const kept = release.events.filter((event) => /-[012]$/.test(event)).join(' ');
      expect(kept).toMatch(/^(?:stop (\S+) start \1 ready \1 ?){3}$/);
    });

    test('replaces a node whose pod and claim are deleted, under a new name', async () => {
      await release.kubectl('delete pvc/data-kvstore-1 pod/kvstore-1 --wait=false');
      await release.untilVoters(1, 3, 7);
      expect(release.events.filter((event) => !event.endsWith('-1'))).toEqual([]);
    });

    test('has lost no write', async () => {
      await release.writers.stop();
      // An election may have made the transfer unnecessary.
      killedAfter.delete('transfer');
      expect([...killedAfter].toSorted().join(' ')).toBe(
        'add delete-claim delete-pod evict-pod record remove scale',
      );
    });
  },
);
