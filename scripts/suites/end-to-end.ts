/** The quick suites that `npm run test:e2e` runs. `npm test` runs all others. */
export const END_TO_END = [
  // Tests of several components together.
  'test/**',
  // A whole gateway, through its ports.
  'apps/gateway/test/**',
  'apps/gateway/src/{graphql,grpc,http,tls}/**',
  'apps/standalone/src/accept-invitation',
  // Whole commands on files.
  'apps/cli/src/client/import/exports',
  // Child processes.
  'apps/recover/**',
  'apps/supervisor/src/{cluster/run-cluster,files/cluster-file,kept-build/*}',
  'libs/platform/lifecycle/src/logs/log-rotation',
  'scripts/{coverage/*,jest/*,layers,prepare,reference,compose*}',
  // Adapters on real servers, sockets and disks.
  'libs/backup/src/{restore,scratch,target}/**',
  'libs/messaging/bus/src/{joined-bus,links/*,mesh/*,nats/*}',
  'libs/consensus/disk/src/conformance',
  'libs/messaging/event-log/**',
  'libs/features/src/sinks/worker/destinations/*',
  'libs/gateway/grpc/src/grpc/{decompress,rpc-server,stream-call}',
  'libs/gateway/grpc/src/http2/slow-peer',
  'libs/gateway/identity/src/ldap-login',
  'libs/gateway/nest-kit/src/http/hot-edge-differential',
  'libs/storage/sqlite/**',
  'libs/testing/src/ordered-store*',
  // Fuzzing of decoders.
  'libs/**/hostile-bytes',
];

/** Exceptions from that list: the simulator, one pass through a real node and a real cluster, and a check of the proto. */
export const ALSO_UNITS = ['test/sim/**', 'test/smoke/**', 'test/heavy/worst-requests'];
