/** A folder is reverted, and in a store with backups an equal one is restored. Both must get the same keys. */
import { isDeepStrictEqual } from 'node:util';
import { commitPlan, planRevert } from '@kvstore/client/folders';
import { type Dice, eventually } from '@kvstore/testing';
import {
  readState,
  SHORT_SECONDS,
  writeTwoStates,
} from '../../../support/workloads/earlier-states.ts';
import { NAMESPACE } from '../actions/coordination.ts';
import { SHARED_FOLDER } from '../people.ts';
import type { Administrator } from '../store/administrator.ts';
import { restoreInPlace } from '../store/ageing.ts';
import type { Caller } from './caller.ts';
import { withClient } from './job-workers.ts';

const REVERTED = `${SHARED_FOLDER}earlier/reverted/`;
const RESTORED = `${SHARED_FOLDER}earlier/restored/`;
/** It expires after all keys with a short time to live. */
const TIMER = `${SHARED_FOLDER}earlier/timer`;

/** `admin` is given if the store has backups. */
export function returnToEarlierState(
  caller: Caller,
  dice: Dice,
  admin?: Administrator,
): Promise<void> {
  return withClient(caller, async (kv) => {
    const folders = admin ? [REVERTED, RESTORED] : [REVERTED];
    const { lease = 0 } = await kv.call('LeaseGrant', { ttl_seconds: 3_600 });
    const { revision, expected } = await writeTwoStates(kv, dice, folders, lease);
    const startMs = Date.parse((await kv.call('WhoAmI', {})).time ?? '');
    await kv.put(TIMER, '', { ttl: SHORT_SECONDS + 1 });
    await eventually('the short expiries have passed', async () => !(await kv.get(TIMER)));

    await commitPlan(kv, await planRevert(kv, { prefix: REVERTED }, { revision }));
    if (admin)
      await restoreInPlace(admin, { revision, only_namespace: NAMESPACE, prefix: RESTORED });
    for (const folder of folders) {
      const found = await readState(kv, folder, startMs);
      for (const name of new Set([...expected.keys(), ...found.keys()])) {
        const [is, wanted] = [found.get(name), expected.get(name)];
        if (isDeepStrictEqual(is, wanted)) continue;
        caller.report(
          'once',
          `${folder}${name} is ${JSON.stringify(is)}, not ${JSON.stringify(wanted)}`,
        );
      }
    }
    await kv.call('LeaseRevoke', { lease });
  });
}
