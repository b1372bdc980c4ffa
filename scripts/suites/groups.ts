/** The groups of `npm run verify`. Every long suite is in exactly one, and the nightly workflow runs them all. */
export const GROUPS: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    models: [
      'libs/*/{raft,lsm,state-machine}/**',
      'libs/testing/**',
      'libs/features/src/*/apply/**',
      'test/sim/*',
    ],
    safety: [
      'libs/*/{disk,sqlite,event-log}/**',
      'test/chaos/*',
      'test/e2e/{cluster-faults,comparison,disk-full*,durability,log-cutting,older-copy,rebuild,transfers}',
      'test/integration/{comparison,forced-faults,large-revisions,snapshot*}',
    ],
    cluster: [
      'apps/supervisor/**',
      'test/e2e/{adopt,advice,bad-input,extreme-fields,faults,gateways,join,links,membership}',
      'test/e2e/{nodes-layout,observed,operating,otel-variables,several-machines,start-errors}',
      'test/cluster/members/second-store',
    ],
    backups: [
      'libs/backup/**',
      'apps/recover/**',
      'test/{e2e,integration}/{backup*,recover,restore*,export-import}',
      'test/backups/life/**',
    ],
    access: [
      'libs/*/{audit,bus}/**',
      'apps/gateway/test/access/*',
      'test/e2e/{access,audit,cluster-secret,cluster-tls,encrypt*,key-services,open-gateway}',
    ],
    upgrades: ['test/releases/*'],
    interfaces: [
      'libs/*/{grpc,nest-kit}/**',
      'apps/gateway/src/**',
      'test/e2e/{client-*,client-model/*,command-*,generic-clients,interfaces-*}',
      'test/e2e/{board,connections,console,key-browser}',
    ],
    data: [
      'libs/features/src/sinks/worker/**',
      'apps/gateway/test/{scans,service,watch}/*',
      'test/{e2e,integration}/indexes*',
      'test/e2e/{delete-range,large-values-failover,listings,live-*,sink*,spark,watches}',
    ],
    regions: [
      'libs/features/src/regions/worker/failover/**',
      'apps/gateway/test/mirrors/*',
      'test/regions/*',
      'test/{e2e,integration}/{active,console-mirror,edge,failover*,regions*}',
    ],
    threads: ['test/threads/*', 'libs/gateway/service/src/threads/*'],
    etcd: ['test/etcd/**', 'test/e2e/etcd-*'],
    deploy: [
      'apps/operator/**',
      'apps/gateway/test/proxy/*',
      'test/{compose,deploy,package}/*',
      'test/e2e/{nest-cli,outbound-proxy,package}',
    ],
    resources: [
      'bench/*',
      'test/heavy/*',
      'test/e2e/{archive-size,large-values,loaded-code,memory,streams,tuning}',
    ],
    signals: ['test/signals/**'],
  }),
);
