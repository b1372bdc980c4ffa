import type { Handler } from '../../../../service/src/operations/operation.ts';

export const failoverStatus: Handler<'FailoverStatus'> = async (_request, { client, identity }) => {
  // Why before and after: the read brings this gateway the present access rules.
  const refusal = await client.refusalOfQuery({ kind: 'mirror' });
  if (refusal !== undefined) return refusal;
  const report = (await identity.failover?.report()) ?? { enabled: false };
  return (await client.refusalOfQuery({ kind: 'mirror' })) ?? report;
};
