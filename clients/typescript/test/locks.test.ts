/** A holder notices that its key is gone. `test/interfaces/suites/client.ts` has the cases with a real store. */
import { once } from 'node:events';
import { KvClient } from '@kvstore/client';
import { ScriptedStore } from './scripted-store.ts';

test.each([
  ['free', { revision: 9 }],
  ['taken', { status: 409, code: 'CONDITION_FAILED' }],
])('a holder that may not read notices that its lock is %s', async (_what, answer) => {
  let acquired = 0;
  const store = await ScriptedStore.start(({ method, path }) => {
    if (method === 'GET') return { status: 403, code: 'PERMISSION_DENIED' };
    if (!path.endsWith('/locks/job')) return { lease: 1 };
    return ++acquired <= 2 ? { revision: 7 } : answer;
  });
  const kv = new KvClient(store.address);
  const lock = await kv.lock('job', { ttl: '1h' });
  await once(lock.signal, 'abort');
  expect(acquired).toBe(3);
  await lock.release();
  store.close();
});
