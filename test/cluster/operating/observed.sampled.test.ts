/** Traces, the figures of the last minute and the capacity, of real processes in each layout. */
import { randomBytes } from 'node:crypto';
import { KvClient } from '@kvstore/client';
import { eventually, longTest, some } from '@kvstore/testing';
import { Cluster, killLeftoverClusters } from '../../support/cluster.ts';
import { killLeftovers, Member } from '../../support/member.ts';
import {
  type ReceivedSpan,
  startGrpcReceiver,
  startReceiver,
} from '../../support/peers/otlp-receiver.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';

const CALLER = '00f067aa0ba902b7';
/** Each span of a write, with its parent. */
const HOPS = {
  'rest put': 'caller',
  'gateway batch': 'rest put',
  'cluster write': 'rest put',
  'consensus commit': 'cluster write',
  'consensus fsync': 'consensus commit',
  'consensus quorum': 'consensus commit',
  'storage apply': 'cluster write',
};

describe.each(some(['one node', 'services', 'nodes'] as const, 1))('%s', (layout) => {
  const directory = temporaryDirectory();
  let receiver: Awaited<ReturnType<typeof startReceiver>>;
  let gateway: string;
  let metrics: () => Promise<string>;

  beforeAll(async () => {
    const protocol = layout === 'services' ? 'grpc' : 'http/protobuf';
    receiver = await (protocol === 'grpc' ? startGrpcReceiver() : startReceiver());
    const env = {
      KVSTORE_TRACING_PROTOCOL: protocol,
      KVSTORE_TRACING_ENDPOINT: receiver.url,
      KVSTORE_TRACING_SAMPLE_RATE: '0',
      KVSTORE_CAPACITY_REQUESTS: '1',
      KVSTORE_CAPACITY_METRICS: '[{"name": "request_rate_growth", "growth_rate": "15%/quarter"}]',
    };
    const dataDir = directory.path;
    if (layout === 'one node') {
      const node = await Member.start({ dataDir, env });
      gateway = node.rest;
      metrics = () => node.metricsPage();
    } else {
      const cluster = await Cluster.start({ dataDir, env, layout });
      gateway = cluster.http[0]!;
      metrics = () => cluster.metrics(cluster.processWith('storage-1'));
    }
  });
  afterAll(async () => {
    await killLeftovers();
    await killLeftoverClusters();
    receiver.close();
    directory.remove();
  });

  async function traced(request: RequestInit, last: string) {
    const trace = randomBytes(16).toString('hex');
    const headers = { traceparent: `00-${trace}-${CALLER}-01`, tracestate: 'shop=1' };
    const answer = await fetch(`${gateway}/api/v1/keys/secret-key?timeout=60s`, {
      ...request,
      headers,
    });
    const spans = (): ReceivedSpan[] => receiver.spans.filter((span) => span.trace === trace);
    await eventually(`the span ${last}`, () => spans().some(({ name }) => name === last));
    return { answer, spans: spans() };
  }

  test('the trace of a PUT has every hop, and its answer names it', async () => {
    let last!: Awaited<ReturnType<typeof traced>>;
    // A process that reports its timings too late is left out of a trace.
    await eventually(
      () => `a whole trace: ${JSON.stringify(last.spans)}`,
      async () => {
        last = await traced({ method: 'PUT', body: 'secret value' }, 'cluster write');
        return last.spans.length === Object.keys(HOPS).length;
      },
    );
    const { answer, spans } = last;
    const nameOf = (id: string) =>
      id === CALLER ? 'caller' : spans.find((each) => each.id === id)?.name;
    expect(Object.fromEntries(spans.map(({ name, parent }) => [name, nameOf(parent)]))).toEqual(
      HOPS,
    );
    const [put, commit, apply] = ['rest put', 'consensus commit', 'storage apply'].map((name) =>
      spans.find((each) => each.name === name),
    ) as [ReceivedSpan, ReceivedSpan, ReceivedSpan];
    expect(answer.headers.get('traceresponse')).toBe(`00-${put.trace}-${put.id}-01`);
    expect(put).toMatchObject({
      state: 'shop=1',
      attributes: {
        'kvstore.code': 'OK',
        'kvstore.request_id': answer.headers.get('x-request-id'),
      },
    });
    for (const { attributes, startMs, endMs } of [commit, apply]) {
      expect(attributes['kvstore.node']).toMatch(/^node-\d$/);
      expect([put.startMs < startMs, startMs < endMs, endMs < put.endMs]).toEqual([
        true,
        true,
        true,
      ]);
    }
    expect(JSON.stringify(spans)).not.toContain('secret');
  });

  test('a read has its span, and a request that is not sampled has none', async () => {
    const plain = await fetch(`${gateway}/api/v1/keys/secret-key`);
    expect(plain.headers.get('traceresponse')).toBeNull();
    const { spans } = await traced({}, 'rest get');
    expect(spans.map(({ name }) => name)).toEqual(['cluster read', 'rest get']);
    expect(receiver.spans.filter(({ name }) => name === 'rest get')).toHaveLength(1);
  });

  test('the last minute has the requests, and what each node has done', async () => {
    const kv = new KvClient(gateway, { timeout: '60s' });
    await kv.call('SetTtl', { key: 'secret-key', ttl_seconds: 600 });
    const { operations, seconds, nodes = [] } = await kv.call('Metrics', {});
    expect(operations).toContainEqual(
      expect.objectContaining({ op: 'setttl', p99_us: expect.any(Number) }),
    );
    expect(seconds).toHaveLength(60);
    expect(nodes).toHaveLength(layout === 'one node' ? 1 : 3);
    for (const node of nodes) expect(node.memory_bytes).toBeGreaterThan(50e6);
    for (const figure of ['commit_p99_us', 'fsync_p99_us', 'writes'] as const) {
      expect([figure, nodes.some((node) => (node[figure] ?? 0) > 0)]).toEqual([figure, true]);
    }
  });

  test('a node at the limit of its requests says so in the status and in its metrics', async () => {
    const kv = new KvClient(gateway, { timeout: '60s' });
    await eventually('its metrics say it', async () => {
      await kv.put('a', 'a');
      return (await metrics()).includes('kvstore_capacity_level{resource="requests"} 2');
    });
    const { capacity = [] } = await kv.call('Status', {});
    const [storage, requests] = capacity.filter(({ node }) => node === 'node-1');
    expect(storage).toMatchObject({
      node: 'node-1',
      resource: 'storage',
      growth: null,
      warning_percent: 80,
    });
    expect(storage!.used).toBeLessThan(storage!.limit!);
    expect(requests).toMatchObject({
      level: 'critical',
      limit: 1,
      growth: '15%/quarter',
      critical_in_days: 0,
    });
  });
});

longTest()(
  'a receiver that is away costs spans, which the log tells, and nothing else',
  async () => {
    const directory = temporaryDirectory();
    const receiver = await startReceiver();
    receiver.close();
    const env = {
      KVSTORE_TRACING_ENDPOINT: `${receiver.url}/v1/traces?key=hidden`,
      KVSTORE_TRACING_SAMPLE_RATE: '1',
      OTEL_EXPORTER_OTLP_TIMEOUT: '100',
    };
    const node = await Member.start({ dataDir: directory.path, env });
    try {
      expect((await fetch(node.url('a'), { method: 'PUT', body: 'a' })).status).toBe(201);
      await eventually('the log tells', () =>
        node.output.includes(`spans do not reach ${receiver.url}`),
      );
      expect(await node.metricsPage()).toMatch(/spans_lost_total\{.*\} [1-9]/);
      expect(await node.stop()).toBe(0);
      expect(node.output).not.toContain('hidden');
    } finally {
      await killLeftovers();
      directory.remove();
    }
  },
);

longTest()(
  'the path of a receiver is used as given, and its 404 logs the path to try',
  async () => {
    const directory = temporaryDirectory();
    const receiver = await startReceiver();
    const env = {
      KVSTORE_TRACING_ENDPOINT: `${receiver.url}/otlp`,
      KVSTORE_TRACING_SAMPLE_RATE: '1',
    };
    try {
      const node = await Member.start({ dataDir: directory.path, env });
      await fetch(node.url('a'));
      await eventually('the log has the hint', () =>
        node.output.includes(`used as given: try ${receiver.url}/otlp/v1/traces`),
      );
      expect(receiver.spans).toEqual([]);
    } finally {
      await killLeftovers();
      receiver.close();
      directory.remove();
    }
  },
);
