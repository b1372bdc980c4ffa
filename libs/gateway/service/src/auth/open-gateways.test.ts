import type { ReportedProtection } from '@kvstore/contract';
import { KvLogger } from '@kvstore/lifecycle/logs';
import { MetricRegistry } from '@kvstore/metrics';
import { HealthRegistry } from '@kvstore/process';
import { encodeDocument } from '../access/access-document.ts';
import { NO_RULES, Rules } from '../access/rights/rules.ts';
import { OpenGateways } from './open-gateways.ts';

const guarded = (gateway: string, ageMs = 0) => ({ gateway, isProtected: true, ageMs });
const open = (gateway: string, ageMs = 0) => ({ gateway, isProtected: false, ageMs });

function monitorOf(reports: readonly ReportedProtection[], stored = NO_RULES) {
  const cluster = { reports };
  const access = { rules: NO_RULES, refreshFromReplica: async () => void (access.rules = stored) };
  const monitor = new OpenGateways({
    own: guarded('a'),
    access,
    exchange: async () => cluster.reports,
    log: new KvLogger('fatal'),
    health: new HealthRegistry(),
    metrics: new MetricRegistry(),
  });
  return { monitor, cluster };
}

test.each([
  ['no gateway is reported if all ask for credentials', [guarded('a'), guarded('b')], []],
  ['no gateway is reported if all are open', [open('a'), open('b')], []],
  [
    'open gateways beside a protected one are reported',
    [open('c'), guarded('a'), open('b')],
    ['b', 'c'],
  ],
  [
    'a newer report that a gateway is protected overrides an older one',
    [guarded('a'), guarded('b', 1), open('b', 9)],
    [],
  ],
  [
    'a newer report that a gateway is open overrides an older one',
    [guarded('a'), guarded('b', 9), open('b', 1)],
    ['b'],
  ],
])('%s', async (_, reports, names) => {
  expect(await monitorOf(reports).monitor.exchangeAndFindOpen()).toEqual(names);
});

test('users protect every gateway, also users that this gateway has not loaded yet', async () => {
  const users = [{ username: 'ann', roles: [], auth_method: 'jwt' }] as const;
  const stored = new Rules(1, encodeDocument({ roles: [], users }));
  expect(await monitorOf([guarded('a'), open('b')], stored).monitor.exchangeAndFindOpen()).toEqual(
    [],
  );
});

test('an open gateway stays reported while no consensus answers', async () => {
  const { monitor, cluster } = monitorOf([guarded('a'), open('b')]);
  await monitor.exchangeAndFindOpen();
  cluster.reports = [];
  expect(await monitor.exchangeAndFindOpen()).toEqual(['b']);
});
