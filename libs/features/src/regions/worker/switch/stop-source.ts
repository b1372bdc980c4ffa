/**
 * Precedes a forced promotion. A primary that is still being copied would go on acknowledging writes
 * until it learns of its successor, and those would be lost. So it is demoted first, and its last
 * writes are copied. Each step has a short time limit, and its failure does not stop the promotion.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { isFailure } from '@kvstore/contract';
import { TimeLeft } from '@kvstore/service';
import type { Peer } from '../mirror/peer.ts';
import { isIncomplete, peerStatus } from '../mirror/roles.ts';
import type { Status } from '../mirror/status.ts';
import { ask, type MirrorClient } from '../mirror/store.ts';

const STEP_MS_MAX = 2_000;
const POLL_MS = 50;

/** Takes at most three fifths of `timeoutMs`. Throws `FailureException` if this store cannot be read. */
export async function stopSource(
  client: MirrorClient,
  peer: Peer,
  timeoutMs: number,
): Promise<void> {
  const state = await ask(client, { kind: 'mirror' });
  if (state.role !== 'standby' || state.problem !== '' || isIncomplete(state)) return;
  const stepMs = Math.ceil(Math.min(timeoutMs / 5, STEP_MS_MAX));
  const source = await peerStatus(peer, stepMs);
  if (isFailure(source) || source.role !== 'primary') return;
  if (source.cluster !== state.source || (source.lineage ?? 0) !== state.sourceLineage) return;
  const request = { if_cluster: state.source };
  const demoted = await peer.call<Status>('POST', '/admin/mirror/demote', request, stepMs);
  if (isFailure(demoted)) return;
  const time = new TimeLeft(stepMs);
  while (time.ms > 0 && (await ask(client, { kind: 'mirror' })).drained !== demoted.turn)
    await delay(POLL_MS);
}
