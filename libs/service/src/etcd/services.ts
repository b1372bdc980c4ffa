/** Registers the handlers of etcd's API. Any other method answers UNIMPLEMENTED. */
import type { EtcdRegistry } from './registry.ts';

export function serveEtcd(registry: EtcdRegistry): void {
  const { keyspace } = registry;
  registry.unary('Alarm', async () => ({ header: keyspace.header(keyspace.told) }));
}
