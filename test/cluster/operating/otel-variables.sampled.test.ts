/** OpenTelemetry's standard variables on a real node. Every endpoint is a receiver that the test has started. */
import { join } from 'node:path';
import { eventually, longTest, some } from '@kvstore/testing';
import { Authority } from '@kvstore/tls/authority';
import { killLeftovers, Member } from '../../support/member.ts';
import { startGrpcReceiver, startReceiver } from '../../support/peers/otlp-receiver.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';

const NOT_SAMPLED = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00';

const directory = directoryForEachTest();
let receiver: Awaited<ReturnType<typeof startReceiver>>;
afterEach(async () => {
  await killLeftovers();
  receiver.close();
});

function startNode(variables: Readonly<Record<string, string>>): Promise<Member> {
  const env = {
    OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url,
    OTEL_TRACES_SAMPLER: 'always_on',
    ...variables,
  };
  return Member.start({ dataDir: directory.path, env });
}

test.each(some(['http/protobuf', 'grpc'], 1))(
  'variables alone configure %s with mutual TLS',
  async (protocol) => {
    const authority = Authority.open(join(directory.path, 'tls'), 'test');
    const client = authority.ensureCertificate('client', { name: 'client', hosts: [] });
    const tls = {
      ca: authority.cert,
      ...authority.issue({ name: 'receiver', hosts: ['127.0.0.1'] }),
    };
    receiver = await (protocol === 'grpc' ? startGrpcReceiver(tls) : startReceiver(tls));
    const node = await startNode({
      OTEL_EXPORTER_OTLP_PROTOCOL: protocol,
      OTEL_EXPORTER_OTLP_CERTIFICATE: authority.caFile,
      OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE: client.certFile,
      OTEL_EXPORTER_OTLP_CLIENT_KEY: client.keyFile,
      OTEL_EXPORTER_OTLP_HEADERS: 'authorization=Basic%20YQ==',
      OTEL_EXPORTER_OTLP_TRACES_HEADERS: 'tenant=a;b',
      OTEL_EXPORTER_OTLP_COMPRESSION: 'gzip',
      OTEL_SERVICE_NAME: 'orders',
      OTEL_RESOURCE_ATTRIBUTES: 'zone=west%201',
      OTEL_BSP_MAX_EXPORT_BATCH_SIZE: '1',
      OTEL_SPAN_ATTRIBUTE_COUNT_LIMIT: '1',
    });
    await fetch(node.url('a'), { headers: { traceparent: NOT_SAMPLED } });
    await eventually('both spans arrive', () => receiver.spans.length === 2);
    expect(receiver.requests).toHaveLength(2);
    const { headers } = receiver.requests[0]!;
    expect(headers).toMatchObject({ authorization: 'Basic YQ==', tenant: 'a;b' });
    if (protocol !== 'grpc') expect(headers['content-encoding']).toBe('gzip');
    const span = receiver.spans.find(({ name }) => name === 'rest get')!;
    expect(Object.keys(span.attributes)).toHaveLength(1);
    expect(span.resource).toEqual({
      'service.name': 'orders',
      'service.version': expect.any(String),
      'service.namespace': expect.any(String),
      'service.instance.id': expect.any(String),
      zone: 'west 1',
    });
    expect(node.output).not.toMatch(/no effect|OpenTelemetry/);
  },
);

longTest()(
  'no other exporter starts, and the log names the variables that ask for one',
  async () => {
    receiver = await startReceiver();
    const others = {
      OTEL_TRACES_EXPORTER: 'otlp,zipkin,console',
      OTEL_METRICS_EXPORTER: 'otlp,console',
      OTEL_LOGS_EXPORTER: 'otlp,console',
      OTEL_EXPORTER_ZIPKIN_ENDPOINT: `${receiver.url}/zipkin`,
      OTEL_NODE_EXPERIMENTAL_SDK_METRICS: 'true',
      OTEL_LOG_LEVEL: 'debug',
    };
    const node = await startNode({ ...others, OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json' });
    await fetch(node.url('a'));
    await eventually('the spans arrive', () => receiver.requests.length > 0);
    // Every exporter flushes when the SDK stops.
    expect(await node.stop()).toBe(0);
    expect(new Set(receiver.requests.map(({ path }) => path))).toEqual(new Set(['/v1/traces']));
    expect(JSON.parse(String(receiver.requests[0]!.body))).toHaveProperty('resourceSpans');
    expect(node.output).not.toMatch(/traceId|@opentelemetry/);
    for (const name of Object.keys(others)) expect(node.output).toContain(name);
  },
);

longTest()(
  'spans beyond the queue size are counted, and a warning of the SDK is logged',
  async () => {
    receiver = await startReceiver();
    const node = await startNode({
      OTEL_BSP_MAX_QUEUE_SIZE: '1',
      OTEL_BSP_MAX_EXPORT_BATCH_SIZE: '2',
    });
    await fetch(node.url('a'));
    await eventually('the loss is logged', () => node.output.includes('spans do not reach'));
    expect(await node.metricsPage()).toMatch(/spans_lost_total\{.*\} 1$/m);
    expect(node.output).toContain('maxExportBatchSize');
  },
);

longTest()('OTEL_SDK_DISABLED turns tracing off', async () => {
  receiver = await startReceiver();
  const node = await startNode({ OTEL_SDK_DISABLED: 'true' });
  expect((await fetch(node.url('a'))).headers.has('traceresponse')).toBe(false);
  expect(await node.stop()).toBe(0);
  expect(receiver.requests).toEqual([]);
});

longTest()('spans that the receiver rejects count as lost', async () => {
  receiver = await startReceiver(undefined, { partialSuccess: { rejectedSpans: '1' } });
  const node = await startNode({ OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json' });
  await fetch(node.url('a'));
  await eventually('the loss is logged', () => node.output.includes('spans do not reach'));
  expect(await node.metricsPage()).toMatch(/spans_lost_total\{.*\} [1-9]$/m);
});

longTest()('headers that may be meant for an overridden endpoint get a warning', async () => {
  receiver = await startReceiver();
  const node = await startNode({
    KVSTORE_TRACING_ENDPOINT: receiver.url,
    OTEL_EXPORTER_OTLP_HEADERS: 'a=b',
  });
  await eventually('the warning', () => node.output.includes('are sent to tracing.endpoint'));
});
