/** Scripts for what a program holds: a leadership, a lock and a lease. */
import { LOCK_TTLS } from '../coordination.ts';
import type { ScriptScene } from './script.ts';

export async function election({ kv, folder, signal, check }: ScriptScene): Promise<void> {
  const office = kv.elect<string>(`${folder}leader`);
  const observed = office.observe({ signal });
  const nextLeader = async () => (await observed.next()).value;
  check(
    'the leader before an election',
    [await office.leader(), await nextLeader()],
    [undefined, undefined],
  );
  await office.lead(
    async ({ revision }) => {
      const leader = { value: folder, revision };
      check('the leader', [await office.leader(), await nextLeader()], [leader, leader]);
    },
    { value: folder, ttl: LOCK_TTLS.calm, signal, onError: () => undefined },
  );
}

export async function heldLock({ kv, folder, check }: ScriptScene): Promise<void> {
  const [name, key] = [`${folder}lock`, `${folder}guarded`];
  const lease = await kv.lease(LOCK_TTLS.calm, { keepAlive: 'connection' });
  const lock = await kv.lock(name, { ttl: LOCK_TTLS.calm });
  const write = (value: string) =>
    kv.transaction().holding(lock).put(key, value, { lease }).commit();
  check('the outcome of a write under a lock', (await write('held')).ok, true);
  await lock.release();
  const late = await write('released');
  check('the failure of a write after a release', late.ok || (await late.failedChecks()), [
    { key: name, revision: 0 },
  ]);
  check('the value of a guarded key', (await kv.get(key))?.value, 'held');
  await lease.release();
  check('the key of a released lease', (await kv.get(key))?.key, undefined);
}
