/**
 * The long suites that CI runs on every commit, each at its full size. A `*.sampled.test.ts` that is not listed runs
 * there at its quick size. The whole run is over its budget of 45 minutes on two cores, and is cut off after 90:
 * measure it before you add a suite.
 */
export const CI_SUITES = [
  // Data safety.
  'test/sim/sim',
  'test/chaos/short',
  'libs/raft/src/cluster',
  'libs/disk/src/log-crash',
  'libs/sqlite/src/{kill,level-crash,snapshot}',
  'test/integration/{forced-faults,snapshot-kills}',
  'test/e2e/{disk-full,durability,older-copy,transfers}',
  // Members, backups and recovery.
  'test/e2e/{join,membership,backup-copies,backup-damage,recover,restore*}',
  // Access, TLS, audit and encryption.
  'test/e2e/{access,audit,cluster-tls,encryption*,key-services,open-gateway}',
  // Upgrades.
  'test/releases/*',
  'test/e2e/{released-cluster,released-data}',
  // The package and its deployments.
  'test/e2e/{loaded-code,package}',
  'test/compose/*',
  'test/deploy/{chart,pods}',
  'apps/operator/src/reconcile',
  'apps/gateway/test/proxy/traefik',
  // Protocols, clients and monitoring.
  'test/e2e/{interfaces-of-services,client-go,client-python,generic-clients}',
  'test/e2e/{observed,otel-variables}',
  // Data features.
  'test/e2e/{large-values-failover,live-views,sinks}',
  'apps/gateway/test/service/*',
  'libs/features/src/quotas/apply/quotas',
  // Regions.
  'test/e2e/{active,failover-secured,regions-manual}',
  'apps/gateway/test/mirrors/roles',
  // The etcd port.
  'test/e2e/{etcd-differential,etcd-pipeline}',
];
