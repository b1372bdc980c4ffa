import { newMessage, operationOf } from '@kvstore/api';
import { API_FEATURES } from '@kvstore/features/api';
import { KvLogger } from '@kvstore/lifecycle/logs';
import { MetricRegistry } from '@kvstore/metrics';
import { Access, type Call, RequestMonitor, Service, TokenAuthenticator } from '@kvstore/service';
import { MemoryKvCluster } from '../../test-support/memory-kv-cluster.ts';

const TOKEN = 'Bearer secret-token';

/**
 * Calls `Namespaces` through a fake protocol that records its steps, and throws in the step named
 * `broken`.
 */
async function call(credentials: string | undefined, broken?: string) {
  const log = new KvLogger('fatal');
  const metrics = new MetricRegistry();
  const { calls, watches } = new Service({
    features: API_FEATURES,
    metrics,
    log,
    client: new MemoryKvCluster(),
    access: new Access(log),
    identity: { cluster: 'dev', group: 'g0', gateway: 'g', version: '0', nats: () => null },
    authenticator: new TokenAuthenticator(['secret-token']),
    monitor: new RequestMonitor(metrics),
  });
  watches.stop();
  const steps: string[] = [];
  const step = (name: string): void => {
    steps.push(name);
    if (name === broken) throw new TypeError('a bug');
  };
  const endpoint = calls.endpoint('grpc', 'Namespaces', {
    decode(_call: Call) {
      step('decode');
      return newMessage(operationOf('Namespaces').request);
    },
    encode: async () => step('encode'),
    fail: (_call, { code }) => step(code),
  });
  const arrivedMs = performance.now();
  await endpoint({
    credentials,
    requestId: 'r',
    arrivedMs,
    timeoutMs: 1_000,
    hasDisconnected: () => false,
  });
  const labels = JSON.stringify(metrics.families()).matchAll(/"op":"namespaces","code":"(\w+)"/g);
  return { steps, recorded: [...new Set(Array.from(labels, ([, code]) => code))] };
}

test.each([
  ['that succeeds', TOKEN, undefined, ['decode', 'encode'], 'OK'],
  ['without credentials', undefined, undefined, ['UNAUTHENTICATED'], 'UNAUTHENTICATED'],
  ['whose decoder has a bug', TOKEN, 'decode', ['decode', 'INTERNAL'], 'INTERNAL'],
  ['whose encoder has a bug', TOKEN, 'encode', ['decode', 'encode', 'INTERNAL'], 'INTERNAL'],
])(
  'a call %s is answered and recorded with one code',
  async (_what, token, broken, steps, code) => {
    expect(await call(token, broken)).toEqual({ steps, recorded: [code] });
  },
);
