/** Founds a store on nodes that wait for it. */
import type { Handler } from './operation.ts';

export const init: Handler<'Init'> = async (_request, { client, timeoutMs }) => {
  const result = await client.init(timeoutMs);
  return result.kind === 'failure' ? result : { founded: result.founded };
};
