import 'reflect-metadata';
import { operationNames, operationOf, type RequestOf } from '@kvstore/api';
import { isFailure } from '@kvstore/contract';
import { KvLogger } from '@kvstore/lifecycle/logs';
import { MemoryKvCluster } from '../../test-support/memory-kv-cluster.ts';
import { openOperations } from '../../test-support/open-operations.ts';

const call = { credentials: undefined, timeoutMs: 1_000, requestId: 'r-1' };
const putRequest: RequestOf<'Put'> = {
  namespace: '',
  key: 'é',
  value: Buffer.from('v'),
  content_type: '',
  ttl_seconds: 60,
  tags: { team: 'a' },
  conditions: undefined,
  idempotency_key: '',
  content_encoding: '',
  lease: 0,
  keep_ttl: false,
  message: '',
};

function start() {
  const client = new MemoryKvCluster();
  const logged: string[] = [];
  const log = new KvLogger('warn', { write: (line) => logged.push(line) });
  return { client, logged, operations: openOperations(client, log) };
}

test('a put is read back with the declared field names', async () => {
  const { operations: served } = start();
  expect(await served.run('Put', putRequest, call)).toMatchObject({ key: 'é', version: 1 });
  const request = {
    namespace: 'default',
    key: 'é',
    consistency: 'LINEARIZABLE',
    min_revision: 0,
    revision: 0,
    time: '',
  } as const;
  const found = await served.run('Get', request, call);
  expect(isFailure(found)).toBe(false);
  expect(found).toMatchObject({
    key: 'é',
    value: Uint8Array.from(Buffer.from('v')),
    content_type: 'application/octet-stream',
    tags: { team: 'a' },
    revision: 1,
  });
});

test('every outcome is returned as a result, never thrown', async () => {
  const { client, logged, operations: served } = start();
  const refused = await served.run('Put', { ...putRequest, key: '' }, call);
  expect(refused).toMatchObject({ kind: 'failure', code: 'INVALID_ARGUMENT' });
  const late = await served.run('Put', putRequest, { ...call, timeoutMs: 0 });
  expect(late).toMatchObject({
    code: 'INVALID_ARGUMENT',
    detail: 'A timeout must be 1 ms to 60 s.',
  });
  client.write = () => Promise.reject(new TypeError('secret'));
  const broken = await served.run('Put', putRequest, call);
  expect(isFailure(broken) && broken.code).toBe('INTERNAL');
  expect(JSON.stringify(broken)).not.toContain('secret');
  expect(logged.join('')).toMatch(/secret.*r-1|r-1.*secret/);
});

test('every method has a route and a path of its own', () => {
  const routes = operationNames.flatMap((name) =>
    operationOf(name).routes.map(
      ({ method, path, body }) =>
        // `Patch` and `SetTtl` are told apart by the body.
        `${method} ${path} ${method === 'PATCH' ? body : ''}`,
    ),
  );
  expect(routes.length).toBeGreaterThanOrEqual(operationNames.length);
  expect(new Set(routes).size).toBe(routes.length);
});
