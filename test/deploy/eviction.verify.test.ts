/** The operator and the disruption budget, on a real control plane. */
import { hasControlPlane, NEEDS } from './control-plane.ts';
import { OperatedRelease } from './operated-release.ts';

(hasControlPlane ? describe : describe.skip)(
  `an operator with a disruption budget (${NEEDS})`,
  () => {
    let release: OperatedRelease;

    beforeAll(async () => {
      release = new OperatedRelease();
      await release.install({ replicas: 1, founders: 1, operator: { enabled: true } });
      await release.kube.expose('default', 'kvstore-client');
      await release.untilState('Reconciled');
    });
    afterAll(() => release.kube.stop());

    const allow = (pods: number) =>
      release.kubectl(`patch pdb/kvstore -p {"spec":{"maxUnavailable":${pods}}}`);

    test('restarts no pod until the budget allows it', async () => {
      await allow(0);
      await release.kubectl('rollout restart statefulset/kvstore');
      await release.kube.until('it waits', async () =>
        (await release.untilState('Progressing')).includes('disruption budget'),
      );
      expect(release.events).not.toContain('stop kvstore-0');
      await allow(1);
      await release.kube.until('it restarts', () => release.events.includes('stop kvstore-0'));
    });
  },
);
