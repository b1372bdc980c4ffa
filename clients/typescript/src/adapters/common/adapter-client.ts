/**
 * Creates the client that an adapter (keyv, sessions, unstorage) uses. Each adapter has its own
 * namespace, because it may clear all keys in it.
 */
import type { KvClient } from '../../kv-client.ts';
import { checkBoolean, checkName, describeValue, type Rules } from '../../model/checks.ts';
import { checkTimeout } from '../../model/duration.ts';
import type { CallOptions } from '../../model/options.ts';
import { warnOnce } from '../../runtime/warnings.ts';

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
 * `defaultNamespace`. The namespace of `kv` is ignored with a warning. Using it would hide the data
 * that existing programs have already stored in `defaultNamespace`.
 */
export function adapterClient(
  kv: KvClient,
  chosen: string | undefined,
  defaultNamespace: string,
): KvClient {
  // A client of an older copy of this package does not expose its namespace.
  const clientNamespace = (kv as Partial<KvClient>).namespaceName ?? 'default';
  if (
    chosen === undefined &&
    clientNamespace !== 'default' &&
    clientNamespace !== defaultNamespace
  ) {
    warnOnce(
      `the adapter for ${defaultNamespace} ignores the namespace of its client: pass the option { namespace: ${describeValue(clientNamespace)} } ` +
        `to use that one, or { namespace: ${describeValue(defaultNamespace)} } to keep the keys that it has stored`,
    );
  }
  return kv.namespace(chosen ?? defaultNamespace);
}
