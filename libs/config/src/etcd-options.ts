/** Which options of the etcd port go together. */
import type { Config } from './config-table.ts';

/** Why they cannot be used. Undefined: they can. */
export function etcdFault(config: Config): { message: string; remedy: string } | undefined {
  const { etcdPort, etcdNamespace, etcdClientUrls } = config;
  if (etcdPort !== undefined || (etcdNamespace ?? etcdClientUrls) === undefined) return undefined;
  return {
    message: 'etcd_namespace and etcd_client_urls have no effect without etcd_port',
    remedy: 'Add --etcd-port 2379.',
  };
}
