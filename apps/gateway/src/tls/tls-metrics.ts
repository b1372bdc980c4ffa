/** The TLS metrics. The reference page is generated from these definitions. */
import type { MetricRegistry } from '@kvstore/metrics';
import type { Refusal } from '@kvstore/tls';

/** Returns a function that counts a refusal. `validToMs` returns the expiry time of the certificate. */
export function observeTls(
  metrics: MetricRegistry,
  validToMs: () => number,
): (cause: Refusal['cause']) => void {
  metrics.gauge(
    'kvstore_tls_certificate_expiry_timestamp_seconds',
    'When the certificate of the public ports expires.',
    () => validToMs() / 1_000,
  );
  return (cause) => {
    const help = 'Connections that were refused before their first request, by cause.';
    metrics.counter('kvstore_tls_refused_total', help, { cause }).add();
  };
}
