/** `HotKeys`: the hottest keys of this gateway that the caller may list. */
import { isFailure } from '@kvstore/contract';
import { type Handler, validatedNamespace, limitOf } from '@kvstore/service';

const KEYS_DEFAULT = 20;
const KEYS_MAX = 100;

export const hotKeys: Handler<'HotKeys'> = async (request, { client, identity }) => {
  const limit = limitOf(request.limit, KEYS_DEFAULT, KEYS_MAX);
  const namespaceFilter =
    request.only_namespace && validatedNamespace({ namespace: request.only_namespace });
  const report = await client.sampledKeys();
  if (isFailure(report)) return report;
  const keys = report.keys.filter(
    ({ namespace }) => namespaceFilter === '' || namespace === namespaceFilter,
  );
  return { gateway: identity.gateway, seconds: report.seconds, keys: keys.slice(0, limit) };
};
