/**
 * The resource usage of the process: CPU, memory, event-loop delay and utilisation, under the names
 * that Prometheus' own client libraries use. The delay is how long each iteration of the event loop
 * takes, and so how long a new request may have to wait. The delay is sampled once per iteration
 * and not by a timer, so measuring never wakes an idle process.
 */
import { monitorEventLoopDelay, performance as runtime } from 'node:perf_hooks';
import { residentBytes } from '@kvstore/system';
import { observeIo } from './io-metrics.ts';
import type { Labels, MetricRegistry } from './metric-registry.ts';
import { RecentQuantiles } from './recent-quantiles.ts';

/** Registers the metrics of the process and its main thread. Returns the function that stops the sampling. */
export function observeRuntime(registry: MetricRegistry): () => void {
  observeProcess(registry);
  observeIo(registry);
  return observeThread(registry);
}

/** Registers the metrics of the calling thread. `labels` distinguish it from the process's other threads. */
export function observeThread(registry: MetricRegistry, labels: Labels = {}): () => void {
  const delay = monitorEventLoopDelay({ samplePerIteration: true });
  delay.enable();
  // The delays are in nanoseconds. The factor 1e-9 below converts them to seconds.
  const recent = new RecentQuantiles(delay);
  registry.observe(
    'summary',
    'nodejs_eventloop_delay_seconds',
    'Duration of event loop iterations in the last one to two minutes; quantile 1 is the longest.',
    () =>
      recent.observations(1e-9).map((each) => ({ ...each, labels: { ...each.labels, ...labels } })),
  );
  registry.gauge(
    'nodejs_eventloop_utilization_ratio',
    'Share of time that the event loop was busy since the process started.',
    () => runtime.eventLoopUtilization().utilization,
    labels,
  );
  registry.observe('gauge', 'nodejs_memory_bytes', 'Memory of the process, by use.', () => {
    // `memoryUsage` also reads the RSS, and would throw.
    if (residentBytes() === undefined) return [];
    const memory = process.memoryUsage();
    return [
      { value: memory.heapUsed, labels: { kind: 'heap_used', ...labels } },
      { value: memory.heapTotal, labels: { kind: 'heap_total', ...labels } },
      { value: memory.external, labels: { kind: 'external', ...labels } },
      { value: memory.arrayBuffers, labels: { kind: 'array_buffers', ...labels } },
    ];
  });
  return () => delay.disable();
}

function observeProcess(registry: MetricRegistry): void {
  registry.observe('counter', 'process_cpu_seconds_total', 'CPU time of the process.', () => {
    const { user, system } = process.cpuUsage();
    return [
      { value: user / 1e6, labels: { mode: 'user' } },
      { value: system / 1e6, labels: { mode: 'system' } },
    ];
  });
  registry.gauge('process_resident_memory_bytes', 'Resident memory of the process.', residentBytes);
  registry.gauge(
    'kvstore_clock_timestamp_seconds',
    'The wall clock of the process, as Unix time.',
    () => Date.now() / 1000,
  );
  const startedSeconds = (Date.now() - performance.now()) / 1000;
  registry.gauge(
    'process_start_time_seconds',
    'Start of the process, as Unix time.',
    () => startedSeconds,
  );
}
