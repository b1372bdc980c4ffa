/** The invariants of `StandbyModel` that concern one store. Nothing is written while they are checked. */
import { until } from '../../apps/gateway/test/mirrors/pair.test-support.ts';
import { REVISIONS_APART } from '@kvstore/features/regions/apply';
import type { ModelSite } from './model-site.ts';

/** Requires that the regions can reach each other. */
export async function checkMirror(
  mirror: ModelSite,
  [east, west]: readonly [ModelSite, ModelSite],
): Promise<void> {
  const sinceMs = Date.now();
  const read = () => mirror.region.ask({ kind: 'mirror' });
  let state = await read();
  if (state.role !== 'standby' && state.role !== 'edge') return;
  await until(async () => {
    state = await read();
    return state.syncedAt > sinceMs || state.problem.includes('answers:');
  });
  if (state.syncedAt <= sinceMs) return;
  const source = (await east.region.mirror())['cluster'] === state.source ? east : west;
  expect(await mirror.keys()).toEqual(await source.keys());
  if (state.role === 'edge') expect(await source.region.isServing()).toBe(true);
  mirror.knows = source.promotion;
}

/** A gateway reads its role twice a second, so the checks may lag that much. */
export async function checkHealth({ region }: ModelSite): Promise<void> {
  await until(async () => {
    const { role, copy, syncedAt } = await region.ask({ kind: 'mirror' });
    const [status, check] = await region.readiness();
    if (role === 'edge') return status === (syncedAt > 0 ? 200 : 503);
    expect(status).toBe(200);
    if (role === 'standby') {
      const isComplete = copy === undefined && syncedAt > 0;
      if (!isComplete) return String(check).includes('no complete copy');
      const isFailing = (await region.mirror())['state'] === 'failing';
      return isFailing ? String(check).includes('cannot copy') : check === 'ok';
    }
    const etcd = await fetch(`http://127.0.0.1:${region.harness.gateway.etcdPort}/health`);
    await etcd.text();
    const hasRival = String((await region.mirror())['detail']).includes('primary too');
    return (
      (check === 'ok') === (role === 'primary' && !hasRival) &&
      etcd.ok === (await region.isServing())
    );
  });
}

export async function checkExport(demoted: ModelSite, other: ModelSite): Promise<void> {
  const { region } = demoted;
  const { changedRevision } = await region.ask({ kind: 'mirror' });
  expect(await demoted.changesAfter(changedRevision)).toEqual([]);
  const from = (await region.mirror())['lost_from'] as number | undefined;
  const { oldest } = await region.ask({ kind: 'retention' });
  // A standby of a reinstated region may have to advance past it after a switch, which drops its history too.
  const hasAdvanced =
    (demoted.wasReinstated || other.wasReinstated) && oldest % REVISIONS_APART === 1;
  if (hasAdvanced && from !== undefined && from <= oldest) {
    await expect(demoted.exported(from)).rejects.toThrow('`kvstore export` the current keys');
    // Check that the remedy in that message works.
    await demoted.exported(oldest + 1);
    return;
  }
  await other.recordValues();
  const saved = new Set([
    ...other.values,
    ...(from === undefined ? [] : await demoted.exported(from)),
  ]);
  expect([...(await demoted.keys())].filter(([, value]) => !saved.has(value))).toEqual([]);
}

/** Requires that the regions can reach each other. */
export async function checkNamedRules(demoted: ModelSite, primary: ModelSite): Promise<void> {
  const theirs = await primary.rules();
  const lost = [...(await demoted.rules())].filter(([name, rule]) => theirs.get(name) !== rule);
  if (lost.length === 0) return;
  const sentences = lost.map(([name]): unknown => expect.stringContaining(name));
  let answer: Record<string, unknown> = {};
  // The primary has five seconds to answer, which a busy machine may exceed.
  await until(async () => {
    answer = await demoted.region.mirror('follow', { dry_run: true });
    return !String(answer['detail']).includes('no answer within');
  });
  expect(answer).toMatchObject({ plan: { would_lose: expect.arrayContaining(sentences) } });
}

export async function checkUnique(primary: ModelSite): Promise<void> {
  primary.isUnique ||= (await primary.indexState()) === 'ready';
  if (!primary.isUnique) return;
  expect(await primary.region.call('PUT', 'keys/u/twin', { mail: '99' })).toHaveProperty('code');
}

/** Requires that the region is serving. */
export async function checkSchema({ region }: ModelSite): Promise<void> {
  const { schemas } = await region.call('GET', 'admin/schemas');
  if ((schemas as object[]).length === 0) return;
  expect(await region.call('PUT', 'keys/s/a?timeout=60s', '-1')).toMatchObject({
    code: 'SCHEMA_VIOLATION',
  });
}
