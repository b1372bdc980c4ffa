/**
 * Metrics and log lines for the certificates that a thread has in use. A thread without
 * certificates has no metrics, log lines or timer.
 */
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { MetricRegistry } from '@kvstore/metrics';
import { CertificatesInUse, expiryWarning } from '@kvstore/outbound';

const CHECK_MS = 5_000;
const REMEDY = 'renew it, or correct the clock';

export function monitorCertificates(metrics: MetricRegistry, log: EventLog): void {
  const certificates = CertificatesInUse.forLogger(log);
  const logChanges = changeLogger(certificates, log);
  // Runs once, as soon as there is a certificate. Certificates that are added later only trigger
  // `logChanges`.
  const start = (): void => {
    certificates.onAdded = logChanges;
    registerMetrics(metrics, certificates);
    logChanges();
    setInterval(logChanges, CHECK_MS).unref();
  };
  if (certificates.isEmpty) certificates.onAdded = start;
  else start();
}

/**
 * Returns a function that logs each new expiry warning, and one line when no warning is left.
 * Unusable files are not logged here, but by the code that loads them.
 */
function changeLogger(certificates: CertificatesInUse, log: EventLog): () => void {
  let logged: readonly string[] = [];
  return () => {
    const warnings = certificates
      .reports()
      .flatMap(({ owner, validities }) =>
        validities.flatMap((each) => expiryWarning(owner, each, Date.now()) ?? []),
      );
    for (const warning of warnings) {
      if (!logged.includes(warning)) log.event('warn', warning, { remedy: REMEDY });
    }
    if (logged.length > 0 && warnings.length === 0)
      log.event('info', 'the certificates are valid for more than 14 days again');
    logged = warnings;
  };
}

function registerMetrics(metrics: MetricRegistry, certificates: CertificatesInUse): void {
  metrics.observe(
    'gauge',
    'kvstore_tls_expiry_timestamp_seconds',
    'When a certificate or an authority in use expires. `owner` is the option or section that configures it.',
    () =>
      certificates
        .reports()
        .flatMap(({ owner, validities }) =>
          validities.map(({ kind, toMs }) => ({ value: toMs / 1_000, labels: { owner, kind } })),
        ),
  );
  metrics.observe(
    'gauge',
    'kvstore_tls_failing',
    '1 while a certificate or an authority in use is not valid, or its file cannot be used.',
    () =>
      certificates
        .reports()
        .map(({ owner, isFailing }) => ({ value: Number(isFailing), labels: { owner } })),
  );
}
