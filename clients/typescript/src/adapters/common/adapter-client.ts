/**
 * Creates the client that an adapter (keyv, sessions, unstorage) uses. Each adapter has its own
 * namespace, because it may clear all keys in it.
 */
import type { KvClient } from '../../kv-client.ts';
import { checkBoolean, checkName, describeValue, invalid, type Rules } from '../../model/checks.ts';
import { checkTimeout } from '../../model/duration.ts';
import type { CallOptions } from '../../model/options.ts';

/**
 * Options that apply to each call of the adapter. With `retry: false` a call fails at once while
 * the store is down.
 */
export type AdapterCallOptions = Pick<CallOptions, 'timeout' | 'retry'>;

export const ADAPTER_RULES: Rules = {
  namespace: checkName,
  timeout: checkTimeout,
  retry: checkBoolean,
};

/**
 * Returns a client for the namespace `chosen` (the adapter's option), or else for
 * `defaultNamespace`. Throws if `kv` has another namespace of its own. Leaving that one could mix
 * the data of tenants, and entering it unasked could clear the application's keys.
 */
export function adapterClient(
  kv: KvClient,
  chosen: string | undefined,
  defaultNamespace: string,
): KvClient {
  const namespace = chosen ?? defaultNamespace;
  if (kv.namespaceName === 'default' || kv.namespaceName === namespace)
    return kv.namespace(namespace);
  const names = [kv.namespaceName, namespace, `${kv.namespaceName}-${defaultNamespace}`];
  const [ofClient, ofAdapter, separate] = names.map(describeValue);
  throw invalid(
    `the client has the namespace ${ofClient}, but the adapter has ${ofAdapter}. An adapter may clear its whole namespace, so give it a new one: ` +
      `pass client.namespace(${separate}) and the option { namespace: ${separate} }. To keep the keys that it has stored, pass client.namespace(${ofAdapter})`,
  );
}
