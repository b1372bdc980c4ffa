/**
 * Selects the outcomes of an entry that this storage must send. Each gateway chooses one storage,
 * its "home", to send it the outcomes of its writes.
 */
import {
  type BatchOutcomeBytes,
  Limits,
  type OutcomeRoute,
  OutcomeStatus,
} from '@kvstore/contract';
import type { NodeId } from '@kvstore/std';
import type { Applied } from './applier.ts';

export interface HomeOutcomes {
  readonly gateway: string;
  readonly session: number;
  readonly batches: BatchOutcomeBytes[];
}

/**
 * Returns the messages to send: one per gateway and session, or more if the outcomes are large.
 * `routes[i]` names the gateway and the home of batch i. The outcome of one batch always fits a
 * frame.
 */
export function homeOutcomes(
  home: NodeId,
  routes: readonly OutcomeRoute[],
  { batches, result }: Applied,
): readonly HomeOutcomes[] {
  const messages: (HomeOutcomes & { bytes: number })[] = [];
  for (const [batchIndex, route] of routes.entries()) {
    const batch = batches[batchIndex];
    const bytes = result.encoded[batchIndex];
    if (route.home !== home || batch === undefined || bytes === undefined) continue;
    const { gateway } = route;
    const { session, batchNo } = batch;
    let last = messages.findLast((each) => each.session === session && each.gateway === gateway);
    if (last === undefined || last.bytes + bytes.length > Limits.batchBytesMax) {
      last = { gateway, session, batches: [], bytes: 0 };
      messages.push(last);
    }
    last.batches.push({ batchNo, status: OutcomeStatus.decided, bytes });
    last.bytes += bytes.length;
  }
  return messages;
}
