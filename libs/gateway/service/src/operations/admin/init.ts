/** `Init`: bootstraps a new store on nodes that are waiting to be initialized. */
import { isFailure } from '@kvstore/contract';
import type { Handler } from '../operation.ts';

export const init: Handler<'Init'> = async (_request, { client, timeoutMs }) => {
  const result = await client.admin.init(timeoutMs);
  return isFailure(result) ? result : { founded: result.founded };
};
