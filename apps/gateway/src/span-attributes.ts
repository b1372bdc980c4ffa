/**
 * The attributes of a request's span, by OpenTelemetry's conventions. `url.path` is left out,
 * because it contains the key.
 */
import type { Duplex } from 'node:stream';
import type { SpanAttributes } from '@kvstore/service';

export function httpAttributes(
  { method, socket }: { readonly method?: string | undefined; readonly socket: Duplex },
  route: string | undefined,
  status: number | undefined,
): SpanAttributes {
  return {
    'http.request.method': method,
    'http.route': route,
    'http.response.status_code': status,
    'url.scheme': 'encrypted' in socket ? 'https' : 'http',
  };
}

/** `path` is `/SERVICE/METHOD`. */
export function rpcAttributes(path: string | undefined, status: number): SpanAttributes {
  const [, service, method] = path?.split('/') ?? [];
  return {
    'rpc.system': 'grpc',
    'rpc.service': service,
    'rpc.method': method,
    'rpc.grpc.status_code': status,
  };
}
