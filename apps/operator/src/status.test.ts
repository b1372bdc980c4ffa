import { type Problem, problem } from '@kvstore/contract';
import type { Round } from './reconcile.ts';
import { type KvStoreCluster, statusOf } from './status.ts';

const CLUSTER = { metadata: { generation: 1 }, spec: {} } as KvStoreCluster;
const SILENT = problem('member-silent', 'does not answer', {
  member: 'node-2',
  remedy: 'Start it.',
});
const OPEN = problem('open-gateway', 'is open', { level: 'critical', remedy: 'Close it.' });

test.each<[readonly Problem[] | undefined, string, string, string]>([
  [undefined, 'Unknown', 'NoStatus', 'The status could not be read.'],
  [[], 'False', 'None', 'The store reports no problem.'],
  [[SILENT], 'True', 'Warning', 'node-2: does not answer. Start it.'],
  [[OPEN, SILENT], 'True', 'Critical', 'is open. Close it.\nnode-2: does not answer. Start it.'],
])('the condition Problems follows the list: case %#', (problems, status, reason, message) => {
  const observation = problems && {
    membership: { kind: 'members', members: [], problems },
    roster: { slots: [] },
  };
  const round = { step: { kind: 'done' }, observation } as Round;
  expect(statusOf(CLUSTER, round, new Date()).conditions).toContainEqual(
    expect.objectContaining({ type: 'Problems', status, reason, message }),
  );
});
