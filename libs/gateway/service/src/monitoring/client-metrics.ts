/** Metrics of the cluster client, of answers and of large values. They are read at each scrape. */
import type { ClusterClient } from '@kvstore/cluster-client';
import type { MetricRegistry } from '@kvstore/metrics';
import type { AnswerBudget } from '../answers/answer-budget.ts';
import type { Values } from '../values/values.ts';

export function observeClient(
  metrics: MetricRegistry,
  client: ClusterClient,
  gateway: string,
): void {
  const labels = { gateway };
  metrics.additiveGauge(
    'kvstore_gateway_outstanding_batches',
    'Batches of writes whose outcome is not known yet.',
    () => client.outstandingBatches,
    labels,
  );
  metrics.observedCounter(
    'kvstore_gateway_deferred_writes_total',
    'Writes that were sent again because their log entry had used up its work budget.',
    () => client.deferredWrites,
    labels,
  );
  metrics.additiveGauge(
    'kvstore_gateway_waiting_reads',
    'Reads that have not been answered yet.',
    () => client.waitingReads,
    labels,
  );
  metrics.observedCounter(
    'kvstore_gateway_breaker_trips_total',
    'Times that the circuit breaker of a storage opened.',
    () => client.breakerTrips,
    labels,
  );
  metrics.observedCounter(
    'kvstore_gateway_home_changes_total',
    'Times that the gateway switched its home (preferred) storage.',
    () => client.homeChanges,
    labels,
  );
}

export function observeValues(metrics: MetricRegistry, values: Values, gateway: string): void {
  const labels = { gateway };
  metrics.gauge(
    'kvstore_gateway_uploads',
    'Large values that are being written.',
    () => values.activeUploads,
    labels,
  );
  metrics.gauge(
    'kvstore_gateway_downloads',
    'Large values that are being read.',
    () => values.activeReads,
    labels,
  );
}

export function observeAnswers(
  metrics: MetricRegistry,
  answers: AnswerBudget,
  gateway: string,
): void {
  const labels = { gateway };
  metrics.additiveGauge(
    'kvstore_gateway_answer_bytes',
    'Memory of the answers that are being read or sent.',
    () => answers.heldBytes,
    labels,
  );
  metrics.additiveGauge(
    'kvstore_gateway_answer_limit_bytes',
    'Memory that all answers together may use.',
    () => answers.bytesPerThread,
    labels,
  );
  metrics.additiveGauge(
    'kvstore_gateway_answer_waits',
    'Reads that are waiting for memory for their answer.',
    () => answers.waiterCount,
    labels,
  );
  const name = 'kvstore_gateway_answer_refusals_total';
  const help = 'Reads that got no memory for their answer, by reason: busy or too_large.';
  metrics.observedCounter(name, help, () => answers.refusals.busy, { gateway, reason: 'busy' });
  metrics.observedCounter(name, help, () => answers.refusals.tooLarge, {
    gateway,
    reason: 'too_large',
  });
}
