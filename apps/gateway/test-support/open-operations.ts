/** The operations of a gateway without users, called with the declared messages. */
import type { OperationName, RequestOf } from '@kvstore/api';
import { API_FEATURES } from '@kvstore/features/api';
import { KvLogger } from '@kvstore/lifecycle/logs';
import { MetricRegistry } from '@kvstore/metrics';
import {
  Access,
  type Call,
  messageEndpoint,
  NO_AUTHENTICATION,
  RequestMonitor,
  Service,
} from '@kvstore/service';
import type { MemoryKvCluster } from './memory-kv-cluster.ts';

export function openOperations(client: MemoryKvCluster) {
  const log = new KvLogger('fatal');
  const metrics = new MetricRegistry();
  const { calls, watches } = new Service({
    features: API_FEATURES,
    client,
    metrics,
    log,
    identity: { cluster: 'dev', group: 'g0', gateway: 'g', version: '0.1.0', nats: () => null },
    access: new Access(log),
    authenticator: NO_AUTHENTICATION,
    monitor: new RequestMonitor(metrics),
  });
  watches.stop();
  return {
    run<Name extends OperationName>(
      name: Name,
      request: RequestOf<Name>,
      call: Pick<Call, 'credentials' | 'timeoutMs' | 'requestId'>,
    ) {
      const serve = messageEndpoint(calls, 'grpc', name);
      return serve({ ...call, arrivedMs: 0, hasDisconnected: () => false, request: () => request });
    },
  };
}
