/** The audit log of a gateway. This module is loaded only if auditing is configured. */
import { AuditRelay, openAuditLog, serveAuditRelays } from '@kvstore/audit';
import type { ClusterClientOptions, KvCluster } from '@kvstore/cluster-client';
import { onReopenSignal } from '@kvstore/lifecycle';
import type { MetricRegistry } from '@kvstore/metrics';
import type { HealthRegistry, ServiceStart } from '@kvstore/process';
import { type Access, anchorStore, RequestAudit } from '@kvstore/service';

interface Parts {
  readonly client: KvCluster;
  readonly access: Access;
  readonly health: HealthRegistry;
  readonly metrics: MetricRegistry;
}

/** Throws `StartError`. */
export async function openAudit(
  { config, log, thread }: ServiceStart,
  { gateway, secret, isAlone = false }: ClusterClientOptions,
  { client, access, health, metrics }: Parts,
): Promise<RequestAudit> {
  // Only the main thread (index 0) writes the log. Other gateway threads relay their records to it.
  if (thread !== undefined && thread.index > 0) {
    return new RequestAudit(await AuditRelay.open(thread), access, client.definitionKinds);
  }
  // There are two secrets during a rotation. The first is the one that signs.
  const clusterSecret = secret instanceof Uint8Array ? secret : secret[0];
  const store = anchorStore(client);
  const audit = await openAuditLog(config, {
    gateway,
    isAlone,
    clusterSecret,
    store,
    metrics,
    log,
  });
  if (thread !== undefined) serveAuditRelays(thread, audit);
  onReopenSignal(() => audit.reopen());
  health.addNote('audit', () => audit.failing);
  return new RequestAudit(audit, access, client.definitionKinds);
}
