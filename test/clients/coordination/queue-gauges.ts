/** The gauges of queues, with OpenTelemetry's SDK. */
import { observeQueues } from '@kvstore/client/opentelemetry';
import { MeterProvider, MetricReader } from '@opentelemetry/sdk-metrics';
import { type Clients, failingOnceAt } from './clients.ts';

class Reader extends MetricReader {
  protected async onForceFlush(): Promise<void> {}
  protected async onShutdown(): Promise<void> {}

  /** Collects, and returns each point as its name, its attributes and its value. */
  async values(): Promise<unknown[][]> {
    const { metrics = [] } = (await this.collect()).resourceMetrics.scopeMetrics[0] ?? {};
    return metrics.flatMap(({ descriptor, dataPoints }) =>
      dataPoints.map(({ attributes, value }) => [
        descriptor.name,
        ...Object.values(attributes),
        value,
      ]),
    );
  }
}

export function testQueueGauges({ connect }: Clients): void {
  test('each collection reads the queues, and one that fails does not hide the others', async () => {
    const kv = connect();
    const [reader, onError] = [new Reader(), jest.fn()];
    const meter = new MeterProvider({ readers: [reader] }).getMeter('application');
    const failing = connect(failingOnceAt('keys')).queue('other');
    using _gauges = observeQueues(meter, [kv.queue('q'), failing], { timeout: '1m', onError });
    const dueAt = String(Date.now() - 600_000).padStart(16, '0');
    await kv.put(`queues/q/waiting/${dueAt}-000000000000/a`, { data: 1, attempts: 0 });
    await kv.put('queues/q/dead/b', { data: 1, attempts: 5 });
    await kv.put('queues/q/workers/w', '');

    const values = await reader.values();
    const queue = [kv.namespaceName, 'queues/q'];
    expect(values).toContainEqual(['kvstore.queue.up', failing.namespaceName, 'queues/other', 0]);
    expect(values.filter((value) => value.includes('queues/q'))).toEqual([
      ['kvstore.queue.jobs', ...queue, 'waiting', 1],
      ['kvstore.queue.jobs', ...queue, 'delayed', 0],
      ['kvstore.queue.jobs', ...queue, 'running', 0],
      ['kvstore.queue.jobs', ...queue, 'dead', 1],
      ['kvstore.queue.workers', ...queue, 1],
      ['kvstore.queue.oldest_due_seconds', ...queue, expect.closeTo(640, -2)],
      ['kvstore.queue.up', ...queue, 1],
    ]);
    expect(onError).toHaveBeenCalledTimes(1);
  });

  test('a slow count is reported by the next collection, and no value is repeated', async () => {
    const queue = connect().queue('q');
    const numbers = { ...(await queue.stats()), workers: 7 };
    const slow = Promise.withResolvers<typeof numbers>();
    const never = new Promise<never>(() => undefined);
    const stats = jest
      .spyOn(queue, 'stats')
      .mockReturnValueOnce(slow.promise)
      .mockReturnValue(never);
    const reader = new Reader();
    const meter = new MeterProvider({ readers: [reader] }).getMeter('application');
    using _gauges = observeQueues(meter, [queue], { timeout: '1ms', onError: () => undefined });
    const workers = async () =>
      (await reader.values()).find(([name]) => name === 'kvstore.queue.workers')?.at(-1);
    expect([await workers(), await workers()]).toEqual([NaN, NaN]);
    expect(stats).toHaveBeenCalledTimes(1);
    slow.resolve(numbers);
    expect([await workers(), await workers()]).toEqual([7, NaN]);
  });

  test('a job that has returned to the front is due since its return', async () => {
    const kv = connect();
    const beganMs = Date.now();
    await kv.put(`queues/q/waiting/${'0'.repeat(16)}-000000000000/a`, { data: 1, attempts: 1 });
    const clock = jest.spyOn(Date, 'now').mockReturnValue(beganMs + 600_000);
    const { oldestDueMs } = await kv
      .queue('q')
      .stats()
      .finally(() => clock.mockRestore());
    expect(oldestDueMs / 1_000).toBeCloseTo(560, -2);
  });
}
