import type { MirrorState } from '@kvstore/state-machine';
import { lowestStandbyCursor } from '../../../feed/api/index.ts';
import { commonRevisionOf } from './divergence.ts';
import type { MirrorClient } from './store.ts';

/** The last revision that both regions are known to have, after a demotion or a forced promotion. Throws `FailureException`. */
export async function sharedRevision(
  client: MirrorClient,
  state: MirrorState,
): Promise<number | undefined> {
  if (state.role === 'demoted') return lowestStandbyCursor(client);
  return state.isForced ? commonRevisionOf(client, state) : undefined;
}
