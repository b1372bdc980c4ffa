/** Options for a gateway's listen addresses, and for the origins and proxies that it trusts. */
import {
  host,
  hostNames,
  networks,
  oneOf,
  optionalRow,
  origins,
  port,
  proxyHeaders,
  row,
} from '@kvstore/options';

export const listenerOptions = {
  host: row(
    'host',
    host,
    '127.0.0.1',
    'Address or name that all ports are bound to; `::` and `0.0.0.0` mean all interfaces. Any but a loopback address needs credentials or `isolated_network`.',
  ),
  isolatedNetwork: row(
    'isolated_network',
    oneOf(['true', 'false']),
    'false',
    'With `true`, you declare that only trusted clients can reach the ports of this process and its nats-servers, as in a Compose network that publishes to 127.0.0.1. A gateway then serves without credentials on any `host`, and the log does not warn that the ports lack TLS.',
  ),
  httpPort: row(
    'http_port',
    port,
    '8080',
    'Port of REST, GraphQL and the console; 0 picks a free port.',
  ),
  corsOrigins: optionalRow(
    'cors_origins',
    origins,
    'Origins whose pages may use the REST API from a browser, comma-separated. `https://*.example.com` allows subdomains and `*` all origins, but not on administrative routes. Unset: none.',
  ),
  allowedHosts: optionalRow(
    'allowed_hosts',
    hostNames,
    'Public names under which requests without credentials are served, comma-separated. `*.example.com` allows subdomains. Addresses, single labels, the names in the TLS certificate, and those under `.localhost`, `.local`, `.test`, `.internal`, `.home.arpa` and `.svc` need no entry.',
  ),
  trustedProxies: optionalRow(
    'trusted_proxies',
    networks,
    'Addresses or CIDR ranges of the proxies whose `trusted_proxy_headers` a gateway trusts, comma-separated. Unset: none.',
  ),
  trustedProxyHeaders: row(
    'trusted_proxy_headers',
    proxyHeaders,
    'x-forwarded-for',
    'Headers accepted from `trusted_proxies`: `x-forwarded-for` names the address of a client, and `x-forwarded-client-cert` authenticates the client by its SPIFFE ID. List only headers that the proxies never pass on unchanged from a client.',
  ),
  grpcPort: row('grpc_port', port, '9090', 'Port of the gRPC API; 0 picks a free port.'),
} as const;
