/** The `Advice` operation: applies the advice rules to the current reports of the nodes. */
import { isFailure } from '@kvstore/contract';
import type { Handler } from '../operations/operation.ts';
import { findings, skippedChecks } from './rules.ts';

export const advice: Handler<'Advice'> = async (_request, { kv, client, timeoutMs }) => {
  const nodes = await kv.status(timeoutMs);
  if (isFailure(nodes)) return nodes;
  const hotKeys = await client.sampledKeys();
  if (isFailure(hotKeys)) return hotKeys;
  return { findings: findings({ nodes, hotKeys }), unchecked: skippedChecks(nodes) };
};
