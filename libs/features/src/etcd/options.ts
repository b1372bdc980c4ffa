/** The options of the port for etcd's API. */
import { gatewayUrls, namespace, optionalRow, port } from '@kvstore/options';

export const etcdOptions = {
  etcdPort: optionalRow(
    'etcd_port',
    port,
    "Port of etcd's API v3, over gRPC and JSON. 0 picks a free port. Unset: it is not served.",
  ),
  etcdNamespace: optionalRow(
    'etcd_namespace',
    namespace,
    'The namespace that has the keys of the etcd port; unset: etcd.',
  ),
  etcdClientUrls: optionalRow(
    'etcd_client_urls',
    gatewayUrls,
    'Client-facing etcd URLs of all gateways, which MemberList returns. Unset: the address that the client has used.',
  ),
} as const;

/** Returns the conflict between the options, or undefined if there is none. */
export function etcdOptionConflict(
  config: Readonly<Record<keyof typeof etcdOptions, unknown>>,
): { message: string; remedy: string } | undefined {
  const needsPort = config.etcdNamespace !== undefined || config.etcdClientUrls !== undefined;
  if (!needsPort || config.etcdPort !== undefined) return undefined;
  return {
    message: 'etcd_namespace and etcd_client_urls have no effect without etcd_port',
    remedy: 'Add --etcd-port 2379.',
  };
}
