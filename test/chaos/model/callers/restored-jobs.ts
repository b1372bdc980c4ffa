/** A queue is restored to a point at which jobs were running, while its workers stay up. */
import type { Job, KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { addTo, LOCK_TTLS, NAMESPACE } from '../actions/coordination.ts';
import { SHARED_FOLDER } from '../people.ts';
import type { Administrator } from '../store/administrator.ts';
import { restoreInPlace } from '../store/ageing.ts';
import { CALM_TIMEOUT_MS } from '../wires/client-wire.ts';
import type { Caller } from './caller.ts';
import { withClient } from './job-workers.ts';

/** It has the effects, too. So the restore undoes them, and each must again happen once. */
const PREFIX = `${SHARED_FOLDER}restored/`;
const EFFECTS = `${PREFIX}effects/`;
const JOBS = 10;
const OPTIONS = {
  concurrency: JOBS,
  attempts: 100,
  backoff: '10ms',
  ttl: LOCK_TTLS.faulty,
} as const;

export async function restoreRunningJobs(
  callers: readonly Caller[],
  admin: Administrator,
): Promise<void> {
  const caller = callers[0]!;
  const queueOf = (kv: KvClient) => kv.queue<number>('jobs', { prefix: PREFIX });
  const counts = () => withClient(caller, (kv) => queueOf(kv).counts());
  const untilDoneOnce = async (when: string): Promise<void> => {
    const isEmpty = async () => Object.values(await counts()).every((count) => count === 0);
    await eventually(`all jobs are done ${when} the restore`, isEmpty, CALM_TIMEOUT_MS);
    const effects = await withClient(caller, (kv) =>
      Array.fromAsync(kv.list(EFFECTS), ({ value }) => value),
    );
    if (effects.length !== JOBS || effects.some((count) => count !== 1))
      caller.report('once', `${when} a restore, ${JOBS} jobs have the effects ${effects.join()}`);
  };

  const pointTaken = Promise.withResolvers<void>();
  const handle = async ({ data, complete }: Job<number>): Promise<void> => {
    await pointTaken.promise;
    await complete((tx) => addTo(tx, EFFECTS + data));
  };
  let revision: number;
  try {
    for (const each of callers)
      await withClient(each, (kv) =>
        queueOf(kv).work(handle, { ...OPTIONS, onError: () => undefined }),
      );
    for (let job = 0; job < JOBS; job++) await withClient(caller, (kv) => queueOf(kv).add(job));
    let seen = await counts();
    await eventually(
      () => `all jobs run: ${JSON.stringify(seen)}`,
      async () => (seen = await counts()).running === JOBS,
    );
    revision = await admin.revision();
  } finally {
    // A client waits for its handlers when it closes.
    pointTaken.resolve();
  }
  await untilDoneOnce('before');
  await restoreInPlace(admin, { revision, only_namespace: NAMESPACE, prefix: PREFIX });
  await untilDoneOnce('after');
}
