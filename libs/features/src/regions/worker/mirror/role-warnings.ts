/** The warnings in the mirror status of a store, which depend on its role. */
import type { MirrorState } from '@kvstore/state-machine';
import { standbyWarnings } from '../source/standby-warnings.ts';
import { lostOrderWarnings } from './creation-order.ts';
import { isMirror } from './document.ts';
import type { MirrorClient } from './store.ts';

/** Throws `FailureException`. */
export async function roleWarnings(client: MirrorClient, state: MirrorState): Promise<string[]> {
  if (state.role === 'primary') return standbyWarnings(client, state.lineage);
  return isMirror(state) ? lostOrderWarnings(client, client.featureLevel) : [];
}
