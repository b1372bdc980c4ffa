/** `FailoverStatus`: what a gateway reports to operators and to the other region. */
import type { Handler } from '@kvstore/service';
import { regionOf } from './region-worker.ts';

export const failoverStatus: Handler<'FailoverStatus'> = async (_request, context) => {
  const { client } = context;
  // Check access both before and after the read, because the read updates this gateway's access
  // rules.
  const refusal = await client.refusalOfQuery({ kind: 'mirror' });
  if (refusal !== undefined) return refusal;
  const report = (await regionOf(context).failover?.report()) ?? { enabled: false };
  return (await client.refusalOfQuery({ kind: 'mirror' })) ?? report;
};
