/**
 * Adds the checks `backups`, `master-key`, `nats-servers` and `tls` to the page `/readyz?verbose`.
 * Only gateways serve that page. So that it also shows the warnings of other processes, the checks
 * query all members.
 */
import { type Config, hasEncryption, hasBackups } from '@kvstore/config';
import { isFailure, type ProcessWarning } from '@kvstore/contract';
import type { FeatureConfig } from '@kvstore/features/options';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { CertificatesInUse } from '@kvstore/outbound';
import { type HealthRegistry } from '@kvstore/process';
import { processProblems, type Service } from '@kvstore/service';

const STATUS_TIMEOUT_MS = 1_000;

export function addWarningChecks(
  health: HealthRegistry,
  { kv, identity }: Service,
  config: Config & FeatureConfig,
  log: EventLog,
): void {
  // Adds a check that lists the cluster's warnings on `topic`. `publicTextOf` converts a warning's text
  // to what the page shows.
  const addCheck = (topic: ProcessWarning['topic'], publicTextOf: (text: string) => string): void =>
    health.addAsyncNote(topic, async () => {
      const nodes = await kv.status(STATUS_TIMEOUT_MS);
      const lines = processProblems(identity, isFailure(nodes) ? [] : nodes)
        .filter(({ code }) => code === topic)
        .map(({ member, text }) => `${member}: ${publicTextOf(text)}`);
      return lines.join('; ') || undefined;
    });
  // The page may be readable without credentials, so hide the warning's text, which names the
  // master key's location.
  if (hasEncryption(config)) addCheck('master-key', () => 'unavailable, see kvstore status');
  if (hasBackups(config) && identity.backups !== undefined) {
    health.addAsyncNote('backups', async () => {
      const nodes = (await identity.backups?.())?.troubles?.map(({ node }) => node) ?? [];
      return nodes.length === 0 ? undefined : `failing on ${nodes.join(', ')}, see kvstore status`;
    });
  }
  if (config.natsUrl.length > 1) addCheck('nats-servers', (text) => text);
  // Add the `tls` check if any certificate is used. `CertificatesInUse` knows only the files that
  // this thread has loaded so far, so also look in the configuration for files that are loaded
  // later or by another thread.
  const { natsTlsCaFile, mirrorCaFile, mirrorCertFile, failoverCaFile, failoverCertFile } = config;
  const otherCertFile =
    natsTlsCaFile ?? mirrorCaFile ?? mirrorCertFile ?? failoverCaFile ?? failoverCertFile;
  if (otherCertFile !== undefined || !CertificatesInUse.forLogger(log).isEmpty)
    addCheck('tls', (text) => text);
}
