/** Scans the ranges of a transaction before it is sent, so that no replica walks them in apply. */
import type { KvCluster } from '@kvstore/cluster-client';
import { type Failure, failure } from '@kvstore/contract';
import { NestedLimits, RANGE_SCANS_LEVEL, type WriteRequest } from '@kvstore/state-machine';
import { phrase } from '@kvstore/std';
import type { Transaction } from './read-only-transaction.ts';
import { fromSnapshot } from './snapshot-reads.ts';

export function needsRangeScan(client: KvCluster, request: WriteRequest): request is Transaction {
  const hasRanges = request.kind === 'transaction' && (request.ranges?.length ?? 0) > 0;
  return hasRanges && client.featureLevel >= RANGE_SCANS_LEVEL;
}

export async function withRangeScan<Request extends Transaction>(
  client: KvCluster,
  request: Request,
  timeoutMs: number,
): Promise<Request | Failure> {
  const { namespace, ranges = [] } = request;
  const keys = ranges.reduce((sum, { count }) => sum + count, 0);
  if (keys > NestedLimits.scannedKeysMax) {
    const detail = phrase`Nothing was changed: {if_unchanged} names ${keys} keys, and the limit is ${NestedLimits.scannedKeysMax}. Choose a smaller range.`;
    return failure('INVALID_ARGUMENT', detail, { extra: { reason: 'too-many-keys' } });
  }
  return fromSnapshot(client, namespace, timeoutMs, async (reads) => {
    const at = await reads.currentPoint();
    return { ...request, scan: { at, summaries: await reads.summaries(ranges, at) } };
  });
}
