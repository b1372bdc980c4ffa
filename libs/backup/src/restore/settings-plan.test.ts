import { DEFAULT_RETENTION } from '@kvstore/state-machine';
import { decodeUtf8, encodeUtf8 } from '@kvstore/std';
import { planSettings, type Settings } from './settings-plan.ts';

const MONTH = { ageMs: 30 * 86_400_000, revisions: 0 };
const HOUR = { ageMs: 3_600_000, revisions: 0 };
const ann = { username: 'ann', roles: ['admin'], password_hash: 'hash' };
const admin = { name: 'admin', permissions: ['cluster:*'] };
const limit = (namespace: string, rate: number) => ({ namespace, requests_per_second: rate });

function settings(rules?: object, retention = DEFAULT_RETENTION): Settings {
  const document = encodeUtf8(JSON.stringify({ users: [], roles: [], ...rules }));
  return { access: { revision: rules === undefined ? 0 : 3, document }, retention };
}

const OLD = { users: [ann], roles: [admin], limits: [limit('a', 1), limit('b', 1)], later: true };
const BACKUP = settings(OLD, MONTH);

function plan(backup: Settings, cluster: Settings, isWhole = true) {
  const { outcome, document, retention } = planSettings(backup, cluster, isWhole);
  const { users, roles, limits, retention: kept } = outcome;
  const rules = document && (JSON.parse(decodeUtf8(document)) as unknown);
  return { says: `${users} ${roles} ${limits} ${kept}`, rules, retention };
}

test.each([undefined, {}])('a cluster with the rules %j gets everything', (rules) => {
  expect(plan(BACKUP, settings(rules))).toEqual({
    says: 'restored restored restored restored',
    rules: OLD,
    retention: MONTH,
  });
});

test('a cluster without users gets those of the backup with their roles, and keeps the rest', () => {
  const spare = { name: 'spare', permissions: [] };
  const own = { roles: [{ name: 'admin', permissions: [] }, spare], limits: [limit('a', 9)] };
  expect(plan(BACKUP, settings(own, HOUR))).toEqual({
    says: 'restored merged merged kept',
    rules: { ...OLD, roles: [admin, spare], limits: [limit('a', 9), limit('b', 1)] },
  });
});

test('a cluster with users keeps its access rules', () => {
  expect(plan(BACKUP, settings({ users: [{ username: 'bob' }], roles: [admin] }))).toEqual({
    says: 'kept kept skipped restored',
    retention: MONTH,
  });
});

test('a partial restore, and a backup without settings, change nothing', () => {
  expect(plan(BACKUP, settings(), false)).toEqual({ says: 'skipped skipped skipped skipped' });
  expect(plan(BACKUP, BACKUP, false)).toEqual({ says: 'kept kept kept kept' });
  expect(plan(settings(), settings())).toEqual({ says: 'none none none none' });
  expect(plan(settings(), settings({ limits: OLD.limits }))).toEqual({
    says: 'none none kept none',
  });
});

test('rules that cannot be read, or do not fit, are refused', () => {
  expect(() => plan(settings({ users: 'later' }), settings())).toThrow(
    'written by a newer version',
  );
  const large = (name: string) => settings({ roles: [{ name: name.repeat(200_000) }] });
  expect(() => plan(large('a'), large('b'))).toThrow('the cluster total');
});
