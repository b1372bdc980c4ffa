import 'reflect-metadata';
import { Metadata, type ServiceError, type StatusObject } from '@grpc/grpc-js';
import { once } from 'node:events';
import { KvLogger } from '@kvstore/lifecycle/logs';
import { RequestLog, RequestMonitor } from '@kvstore/service';
import { type Span, Tracer } from '@kvstore/tracing';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { GrpcTestClient } from '../../test-support/grpc-client.ts';

const TRACE = '4bf92f3577b34da6a3ce929d0e0e4736';
const traceparent = `00-${TRACE}-00f067aa0ba902b7-01`;

const spans: Span[] = [];
const lines: Record<string, unknown>[] = [];
const log = new KvLogger('info', {
  write: (line) => lines.push(JSON.parse(line) as (typeof lines)[0]),
});
const gateway = new GatewayHarness();
let grpc: GrpcTestClient;

beforeAll(async () => {
  gateway.monitor = new RequestMonitor(gateway.metrics, {
    tracer: new Tracer(0, (span) => spans.push(span)),
    requestLog: new RequestLog({ which: 'all', slowMs: Infinity }, log),
  });
  await gateway.start({}, ['http://page.test']);
  grpc = new GrpcTestClient(gateway.gateway.grpcPort);
});
beforeEach(() => {
  spans.length = 0;
  lines.length = 0;
});
afterEach(() => void jest.useRealTimers());
afterAll(async () => {
  grpc.close();
  await gateway.close();
});

const responseOf = ([span]: readonly Span[]): string => `00-${TRACE}-${span?.spanId}-01`;
const MUTATION = JSON.stringify({
  query: 'mutation { put(input: {key: "a", text: "secret"}) { key } }',
});

test.each([
  ['hot', 'PUT', '/api/v1/keys/a?tag=a=secret', 'secret', 'rest put'],
  ['node', 'PUT', '/api/v1/keys/a', 'secret', 'rest put'],
  ['hot', 'GET', '/api/v1/keys/none?wait=1s', undefined, 'rest wait'],
  ['hot', 'GET', '/api/v1/keys/wait=1', undefined, 'rest get'],
  [
    'node',
    'POST',
    '/api/v1/batch/put',
    '{"entries": [{"key": "a", "value": "secret"}]}',
    'rest batchput',
  ],
  ['node', 'POST', '/api/v1/batch/put', '{"entries": "secret"}', 'rest batchput'],
  ['node', 'POST', '/graphql', MUTATION, 'graphql document'],
] as const)(
  '%s %s %s is traced and logged, without its value',
  async (edge, method, path, body, name) => {
    const headers = { traceparent, 'content-type': 'application/json', origin: 'http://page.test' };
    const answer = await gateway.request(path, { method, headers, ...(body && { body }) }, edge);
    expect(spans).toMatchObject([{ name, traceId: TRACE }]);
    expect(spans[0]?.attributes).toMatchObject({
      'http.request.method': method,
      'http.route': path.replace(/keys\/.*/, 'keys/*'),
      'http.response.status_code': answer.status,
      'url.scheme': 'http',
    });
    expect(answer.headers).toMatchObject({
      traceresponse: responseOf(spans),
      'access-control-allow-origin': 'http://page.test',
    });
    const logged = {
      request_id: answer.headers['x-request-id'],
      trace_id: TRACE,
      client: '127.0.0.1',
    };
    expect(lines).toMatchObject([logged]);
    expect(JSON.stringify([spans, lines])).not.toContain('secret');
  },
);

test('gRPC has the trace in its trailers, whether a call fails or not', async () => {
  const metadata = Metadata.fromHttp2Headers({ traceparent });
  const call = grpc.stream('Put', { key: 'a' }, metadata).resume();
  const [status] = (await once(call, 'status')) as [StatusObject];
  expect(status.metadata.get('traceresponse')).toEqual([responseOf(spans.splice(0))]);
  const error = await grpc
    .call<ServiceError>('List', { limit: 5_000 }, { metadata })
    .catch((it: ServiceError) => it);
  expect(error.metadata.get('traceresponse')).toEqual([responseOf(spans)]);
  expect(spans[0]?.attributes).toMatchObject({
    'rpc.system': 'grpc',
    'rpc.service': expect.stringMatching(/^kvstore\.v1\.\w+$/),
    'rpc.method': 'List',
    'rpc.grpc.status_code': error.code,
  });
  expect(lines).toMatchObject([
    { msg: 'request', protocol: 'grpc', operation: 'put', code: 'OK' },
    {
      msg: 'failed request',
      code: 'INVALID_ARGUMENT',
      request_id: error.metadata.get('x-request-id')[0],
    },
  ]);
});

test('the totals for the last minute exclude administrative and waiting requests', async () => {
  const own = await new GatewayHarness().start();
  await own.put('/api/v1/keys/a');
  await own.request('/api/v1/keys/none');
  await own.request('/api/v1/keys/a?wait=1s');
  await own.request('/api/v1/admin/status');
  await own.request('/api/v1/series/a');
  own.monitor.monitorFor('grpc', 'put').record('NO_LEADER', performance.now(), { requestId: '' });
  const answer = await own.request('/api/v1/admin/metrics');
  await own.close();
  expect(answer.json()).toMatchObject({
    requests: { count: 3, errors: 1 },
    operations: [
      { op: 'get', errors: 0 },
      { op: 'put', count: 2 },
      { op: 'seriesget' },
      { op: 'status' },
      { op: 'wait' },
    ],
  });
});

test('recent metrics exclude console requests only when a console asks', async () => {
  const own = await new GatewayHarness().start();
  const headers = { 'x-request-id': 'kvstore-console-1' };
  await own.put('/api/v1/keys/a');
  await own.put('/api/v1/keys/a', 'edited', headers);
  await own.request('/api/v1/admin/backups', { headers });
  const forConsole = await own.request('/api/v1/admin/metrics', { headers });
  const forOthers = await own.request('/api/v1/admin/metrics');
  await own.close();
  expect(forConsole.json()).toMatchObject({
    requests: { count: 1 },
    operations: [{ op: 'put', count: 1 }],
  });
  expect(forOthers.json()).toMatchObject({
    requests: { count: 2 },
    operations: [{ op: 'backuplist' }, { op: 'metrics' }, { op: 'put', count: 2 }],
  });
});

test('up to 100 slow or failed requests per second are logged, and the rest are counted', () => {
  jest.useFakeTimers();
  const requestLog = new RequestLog({ which: 'slow_and_failed', slowMs: 100 }, log);
  const monitor = new RequestMonitor(gateway.metrics, { requestLog });
  const record = (op: string, code: 'OK' | 'KEY_NOT_FOUND' | 'NO_LEADER', ms: number): void =>
    monitor.monitorFor('rest', op).record(code, performance.now() - ms, { requestId: op });
  record('get', 'OK', 99);
  record('get', 'KEY_NOT_FOUND', 0);
  record('wait', 'OK', 30_000);
  record('get', 'OK', 100);
  expect(lines).toMatchObject([{ msg: 'slow request', duration_ms: 100 }]);
  for (let i = 0; i < 149; i++) record('put', 'NO_LEADER', 0);
  jest.advanceTimersByTime(1_000);
  record('put', 'NO_LEADER', 0);
  expect(lines.slice(100)).toMatchObject([
    { msg: '50 more requests were slow or failed in this second' },
    { msg: 'failed request' },
  ]);
});
