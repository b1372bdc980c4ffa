/**
 * Logs a warning when the members have different master keys. A mismatch blocks nothing, because it
 * is expected during a key rotation, which changes one member at a time.
 */
import type { KvCluster } from '@kvstore/cluster-client';
import { isFailure } from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { MetricRegistry } from '@kvstore/metrics';
import { Backoff, crash } from '@kvstore/std';
import { masterKeyMismatchWarning } from './encryption-status.ts';

const STATUS_TIMEOUT_MS = 1_000;
/** The pause between checks starts short, because no member may be reachable at first. */
const CHECK_BACKOFF = { pauseMsMin: 1_000, pauseMsMax: 30_000 };

/** Returns a function that stops the monitor. */
export function monitorMasterKeys(
  client: Pick<KvCluster, 'admin'>,
  { gateway, log, metrics }: { gateway: string; log: EventLog; metrics: MetricRegistry },
): () => void {
  let mismatch: string | undefined;
  let timer: NodeJS.Timeout | undefined;
  const backoff = new Backoff(CHECK_BACKOFF);
  const check = async (): Promise<void> => {
    const nodes = await client.admin.encryption('status', STATUS_TIMEOUT_MS);
    // The monitor was stopped during the request.
    if (timer === undefined) return;
    // If the request has failed, keep the result of the previous check.
    const currentMismatch = isFailure(nodes) ? mismatch : masterKeyMismatchWarning(nodes);
    if (currentMismatch !== undefined && currentMismatch !== mismatch) {
      log.event('warn', currentMismatch, {
        consequence: 'a member that falls behind cannot read the snapshots of the others',
        remedy: 'give all members the same key, and list the other one in encryption.previous',
      });
    }
    mismatch = currentMismatch;
    schedule();
  };
  const schedule = (): void => {
    timer = setTimeout(() => void check().catch(crash), backoff.nextMs()).unref();
  };
  schedule();
  metrics.gauge(
    'kvstore_encryption_keys_differ',
    '1 while a member is missing the master key that another member uses.',
    () => Number(mismatch !== undefined),
    { gateway },
  );
  return () => {
    clearTimeout(timer);
    timer = undefined;
  };
}
