/**
 * The proxy of this process (ADR 40). It is set once at startup, and threads that start later
 * inherit it. The variables `HTTPS_PROXY` and `HTTP_PROXY` do not set the proxy.
 */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

export interface ProxySettings {
  /** `http://HOST:PORT`, without credentials, so that messages can show it. */
  readonly url: string;
  readonly login?: { readonly user: string; readonly password: string } | undefined;
  /** The servers that are reached directly, as entries of `NO_PROXY`. */
  readonly noProxy: readonly string[];
}

const KEY = 'kvstore.outbound-proxy';

/** Applies to the clients that are created afterwards. */
export function setProxy(proxy: ProxySettings | undefined): void {
  setEnvironmentData(KEY, proxy);
}

export function currentProxy(): ProxySettings | undefined {
  return getEnvironmentData(KEY) as ProxySettings | undefined;
}
