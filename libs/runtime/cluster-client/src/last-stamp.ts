/**
 * Reads the log time of the last committed entry, using a minimal range query: every range result
 * reports that time.
 */
import { isFailure } from '@kvstore/contract';
import { levelOfQuery, type RangeQuery } from '@kvstore/state-machine';
import { type KvCluster, LINEARIZABLE } from './kv-cluster.ts';

const NO_KEYS: RangeQuery = {
  kind: 'range',
  namespace: 'default',
  prefix: Uint8Array.of(0),
  from: new Uint8Array(0),
  to: undefined,
  reverse: false,
  give: 'keys',
  delimiter: undefined,
  limit: 1,
  bytesMax: 1_024,
  at: undefined,
  resumeAt: undefined,
};

/** Returns undefined if the cluster does not answer, or its feature level is too low for range queries. */
export async function lastStamp(client: KvCluster, timeoutMs: number): Promise<number | undefined> {
  if (client.featureLevel < levelOfQuery(NO_KEYS)) return undefined;
  const answer = await client.query(NO_KEYS, LINEARIZABLE, timeoutMs);
  return isFailure(answer) ? undefined : answer.result.at.logTime;
}
