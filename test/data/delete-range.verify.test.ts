/**
 * A delete of many keys whose leader is killed half-way: a retry under the same idempotency key
 * completes it, reports the total count, and leaves alone what was written meanwhile.
 */
import { eventually } from '@kvstore/testing';
import { Cluster, eachLayout } from '../support/cluster.ts';
import { manyKey, putMany } from '../support/workloads/many-keys.ts';
import { Writers } from '../support/workloads/writers.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const KEYS = 100_000;
const STEP = 1_000;

const directory = directoryForEachTest();

test.each(eachLayout({ inCi: 'nodes' }))(
  `%s: ${KEYS} keys are deleted in steps of one revision, also when the leader is killed half-way`,
  async (layout) => {
    const args = ['--no-restart'];
    const cluster = await Cluster.start({ dataDir: directory.path, layout, args });
    const leader = await cluster.leader();
    const [gateway = ''] = cluster.httpWithout(leader);
    const api = `${gateway}/api/v1`;
    await putMany(gateway, 'doomed/', KEYS);
    await putMany(gateway, 'other/', STEP);
    const ask = async <Answer>(path: string, init?: RequestInit): Promise<Answer | undefined> => {
      const answer = await fetch(`${api}/${path}`, init);
      if (answer.ok) return (await answer.json()) as Answer;
      const why = await answer.text();
      if (answer.status < 500 && answer.status !== 429) throw new Error(why);
      return undefined;
    };
    const remove = (): Promise<Deleted | undefined> =>
      ask('keys?prefix=doomed/&timeout=60s', {
        method: 'DELETE',
        headers: { 'idempotency-key': 'once' },
      });

    await eventually(
      'the cluster counts',
      async () => {
        return (await ask('keys?count_only=true')) !== undefined;
      },
      100_000,
    );
    const writers = new Writers(cluster.http, { count: 2 });
    const first = remove();
    await eventually('the first step is done', async () => {
      return (await fetch(`${api}/keys/${manyKey('doomed/', 0)}`)).status === 404;
    });
    await cluster.kill(leader);
    const later = manyKey('doomed/', 1);
    await eventually('there is a leader again', async () => {
      return (await fetch(`${api}/keys/${later}`, { method: 'PUT', body: 'later' })).ok;
    });
    let done = await first;
    await eventually('it is done', async () => (done ??= await remove()) !== undefined, 120_000);
    expect(done).toMatchObject({ deleted: KEYS, steps: KEYS / STEP });
    // The same answer again, and nothing is deleted that was written since.
    expect(await remove()).toEqual(done);
    await writers.stop();

    const left = await ask<{ entries: unknown }>('keys?prefix=doomed/');
    expect(left?.entries).toMatchObject([{ key: later, value: 'later', version: 1 }]);
    const others = await ask<{ count: number }>('keys?prefix=other/&count_only=true');
    expect(others?.count).toBe(STEP);
    const removedAt = async (i: number): Promise<number | undefined> => {
      const path = `history/${manyKey('doomed/', i)}?limit=1`;
      return (await ask<{ entries: [{ mod_revision: number }] }>(path))?.entries[0].mod_revision;
    };
    const revisions = await Promise.all([0, STEP - 1, STEP, KEYS - 1].map(removedAt));
    expect(revisions[1]).toBe(revisions[0]);
    expect(revisions[2]).toBeGreaterThan(revisions[1] as number);
    expect(revisions[3]).toBe(done?.revision);
  },
);

interface Deleted {
  readonly deleted: number;
  readonly steps: number;
  readonly revision: number;
}
