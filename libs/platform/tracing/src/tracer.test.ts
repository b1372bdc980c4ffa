import { hash } from 'node:crypto';
import { ROOT_CONTEXT } from '@opentelemetry/api';
import { SamplingDecision, TraceIdRatioBasedSampler } from '@opentelemetry/sdk-trace';
import type { Span } from './span.ts';
import { Tracer } from './tracer.ts';

const TRACE = '4bf92f3577b34da6a3ce929d0e0e4736';
const PARENT = '00f067aa0ba902b7';
const SPAN = { name: 'put', startMs: 1, endMs: 3, attributes: {} };

const request = (traceparent?: string, tracestate?: string) => ({
  field: (name: string) => (name === 'traceparent' ? traceparent : tracestate),
});

afterEach(() => void jest.useRealTimers());

test('a sampled caller is followed whatever the rate, and its trace state is propagated', () => {
  const spans: Span[] = [];
  const trace = new Tracer(0, (span) => spans.push(span)).begin(
    request(`00-${TRACE}-${PARENT}-01`, 'shop=1'),
  )!;
  trace.addSpan(SPAN);
  trace.end(SPAN);
  expect(spans).toMatchObject([
    { kind: 'internal', traceId: TRACE, parentId: trace.spanId },
    { kind: 'server', traceId: TRACE, parentId: PARENT, spanId: trace.spanId, state: 'shop=1' },
  ]);
  expect(trace.responseHeader).toBe(`00-${TRACE}-${trace.spanId}-01`);
  expect(spans[0]!.endMs - spans[0]!.startMs).toBeCloseTo(2, 2);
});

test.each([
  [`00-${TRACE}-${PARENT}-00`, false],
  [`00-${TRACE}-${PARENT}-02`, false],
  [`00-${TRACE}-${PARENT}-03`, true],
  [`cc-${TRACE}-${PARENT}-01-more`, true],
])('the caller decides by %s', (parent, isTraced) => {
  for (const rate of [0, 1]) {
    expect(new Tracer(rate, jest.fn()).begin(request(parent)) !== undefined).toBe(isTraced);
  }
});

test.each([
  '',
  'nonsense',
  `ff-${TRACE}-${PARENT}-01`,
  `00-${TRACE}-${PARENT}-01-more`,
  `00-${'0'.repeat(32)}-${PARENT}-01`,
  `00-${TRACE}-${'0'.repeat(16)}-01`,
  `00-${TRACE.toUpperCase()}-${PARENT}-01`,
  `00-${TRACE}-${PARENT}-1`,
])('%p counts as no parent', (parent) => {
  expect(new Tracer(0, jest.fn()).begin(request(parent))).toBeUndefined();
  const emit = jest.fn();
  new Tracer(1, emit).begin(request(parent, 'shop=1'))!.end(SPAN);
  expect(emit.mock.calls).toMatchObject([[{ parentId: undefined, state: undefined }]]);
});

test.each([0, 0.3, 1])(
  'a rate of %d that is not parent-based keeps the traces that the SDK keeps',
  (rate) => {
    const tracer = new Tracer(rate, jest.fn(), { isParentBased: false });
    const reference = new TraceIdRatioBasedSampler(rate);
    for (let i = 0; i < 200; i++) {
      const traceId = hash('sha256', String(i)).slice(0, 32);
      const { decision } = reference.shouldSample(ROOT_CONTEXT, traceId);
      const trace = tracer.begin(request(`00-${traceId}-${PARENT}-0${i % 2}`));
      expect(trace !== undefined).toBe(decision === SamplingDecision.RECORD_AND_SAMPLED);
    }
  },
);

test('callers cannot have more than a thousand traces a second', () => {
  jest.useFakeTimers();
  const tracer = new Tracer(0, jest.fn());
  const ask = (): void => {
    for (let i = 0; i < 1_500; i++) tracer.begin(request(`00-${TRACE}-${PARENT}-01`));
  };
  ask();
  expect(tracer.tracedRequests).toBe(1_000);
  jest.advanceTimersByTime(1_000);
  ask();
  expect(tracer.tracedRequests).toBe(2_000);
});

test('a trace is current only within its own request, and only until that ends', async () => {
  const tracer = new Tracer(1, jest.fn());
  const trace = tracer.begin(request())!;
  await tracer.runWithTrace(trace, async () => {
    await Promise.resolve();
    expect(tracer.current).toBe(trace);
    expect(tracer.runWithTrace(undefined, () => tracer.current)).toBeUndefined();
    trace.end(SPAN);
    expect(tracer.current).toBeUndefined();
  });
});
