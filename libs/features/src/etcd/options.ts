/** The options of the port for etcd's API. */
import { gatewayUrls, namespace, optionalRow, port } from '@kvstore/options';

export const etcdOptions = {
  etcdPort: optionalRow(
    'etcd_port',
    port,
    "Port of etcd's API v3, over gRPC and JSON. 0 takes a free one. Unset: it is not served.",
  ),
  etcdNamespace: optionalRow(
    'etcd_namespace',
    namespace,
    'The namespace that has the keys of the etcd port; unset: etcd.',
  ),
  etcdClientUrls: optionalRow(
    'etcd_client_urls',
    gatewayUrls,
    'The etcd ports of all gateways, as clients reach them: MemberList answers with these. Unset: the address that the client has used.',
  ),
} as const;
