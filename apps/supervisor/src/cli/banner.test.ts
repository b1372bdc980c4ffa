import type { ClusterPlan } from '../cluster/topology.ts';
import type { ClusterOptions } from './arguments.ts';
import { banner } from './banner.ts';

test('the banner says that there are no backups unless a destination is configured', () => {
  const plan = {
    processes: [],
    gateways: [],
    nats: [],
    dataDir: '/data',
  } as unknown as ClusterPlan;
  const textWith = (hasBackupDestination: boolean): string =>
    banner(plan, { cluster: 'dev', layout: 'nodes', hasBackupDestination } as ClusterOptions, 1);
  expect(textWith(false)).toMatch(/^ {2}backups +none/m);
  expect(textWith(true)).not.toContain('backups');
});
