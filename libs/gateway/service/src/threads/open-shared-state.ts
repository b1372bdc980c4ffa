/** Loads the code that only a gateway with several threads needs. */
import type { GatewayThread } from '@kvstore/lifecycle';
import type { SharedState } from './shared-state.ts';

export async function openSharedState(thread: GatewayThread): Promise<SharedState> {
  const loaded = await import('./shared-state.ts');
  return new loaded.SharedState(thread);
}
