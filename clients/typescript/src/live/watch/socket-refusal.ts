/**
 * Diagnoses why a WebSocket does not open. WebSocket errors carry no cause, so this sends an HTTP
 * request to find one.
 */
import { Credentials } from '../../http/credentials.ts';
import { isUntrusted } from '../../http/system-errors/diagnosis.ts';
import type { Transport } from '../../http/transport.ts';
import { KvError } from '../../model/errors.ts';

const READY = { method: 'GET', path: '/readyz', isWrite: false, needsIdempotencyKey: false };

/** Returns undefined if the store is down or not ready, which may be temporary. */
export async function socketRefusal(
  transport: Transport,
  token: string | undefined,
): Promise<KvError | undefined> {
  try {
    await transport.run(READY, Credentials.of(token), { retry: false }, () => undefined);
  } catch (error) {
    return error instanceof KvError && isUntrusted(error) ? error : undefined;
  }
  return new KvError(
    'UNAVAILABLE',
    'the store answers requests, but not the WebSocket of watches: add the origin of this page to cors_origins, ' +
      'add the host of the endpoint to allowed_hosts, configure the proxy to forward WebSockets, or give the client a WebSocket with the TLS settings of its fetch',
  );
}
