/** Registers the handlers of etcd's API. Any other method answers UNIMPLEMENTED. */
import { serveAuth } from './auth.ts';
import { serveCluster } from './cluster.ts';
import { serveElection } from './concurrency/election.ts';
import { serveLock } from './concurrency/lock.ts';
import { KvService } from './kv/kv-service.ts';
import { releaseRows } from './kv/range.ts';
import { serveLeases } from './leases.ts';
import { serveMigration } from './migration.ts';
import type { EtcdRegistry } from './registry.ts';
import { serveWatch } from './watch/watch-service.ts';

export function serveEtcd(registry: EtcdRegistry, clientUrls: readonly string[] | undefined): void {
  const kv = new KvService(registry.keyspace, 'paged');
  // Locks and elections inspect the responses themselves, so they need them whole instead of
  // streamed in pages.
  const unpagedKv = new KvService(registry.keyspace, 'whole');
  registry.unary('Range', kv.range.bind(kv), releaseRows);
  registry.unary('Put', kv.put.bind(kv));
  registry.unary('DeleteRange', kv.deleteRange.bind(kv));
  registry.unary('Txn', kv.txn.bind(kv));
  registry.unary('Compact', kv.compact.bind(kv));
  serveAuth(registry);
  serveLeases(registry);
  serveMigration(registry);
  serveWatch(registry);
  serveLock(registry, unpagedKv);
  serveElection(registry, unpagedKv);
  serveCluster(registry, clientUrls);
}
