/**
 * The sinks for the status's list of problems. They are read from one storage, because the status
 * is polled, and must answer without a majority.
 */
import { Definitions, type QueryOptions } from '@kvstore/cluster-client';
import { isFailure } from '@kvstore/contract';
import type { FeatureStatus, OperationContext } from '@kvstore/service';
import { isHoldName, SINK_KIND } from '../../feed/apply/index.ts';
import { sinkDocument } from './sink-state.ts';

const EVENTUAL: QueryOptions = { consistency: { kind: 'eventual' }, minRevision: undefined };
const READ_MS_MAX = 1_000;

export async function sinkStatus(context: OperationContext): Promise<FeatureStatus> {
  const { client, stores } = context.gateway;
  if (context.client.refusalOfStatus !== undefined) return {};
  const timeoutMs = Math.min(Math.ceil(context.timeoutMs / 2), READ_MS_MAX);
  const all = await new Definitions(client, context.principal).list(SINK_KIND, timeoutMs, EVENTUAL);
  // The region's status reports the sinks that hold history for a standby.
  const definitions = isFailure(all) ? [] : all.filter(({ id }) => !isHoldName(id.name));
  if (definitions.length === 0) return {};
  const retention = await client.query({ kind: 'retention' }, EVENTUAL, timeoutMs);
  if (isFailure(retention)) return {};
  const sinks = definitions.map((found) =>
    sinkDocument(found, retention.result, stores, client.logTimeMs),
  );
  return { sinks: await Promise.all(sinks) };
}
