/**
 * process: the common setup of every process of a cluster: memory, data directory, secret,
 * connections and monitoring.
 */
export { BACKUP_STATE_FOLDER, BackupThread } from './backup-thread.ts';
export { refuseLostSettings } from './refuse-lost-settings.ts';
export type { BackupThreadData, FromBackupThread, ToBackupThread } from './backup-thread.ts';
export { DataEncryption } from './encryption/data-encryption.ts';
export { dataKeyText, requireMemberKeys, requireMasterKey } from './encryption/key-check.ts';
export { openKeyring } from './encryption/open-keyring.ts';
export { reloadOnChange } from './files/file-reload.ts';
export { DataDirectory, clusterSecret, clusterSecrets } from './files/data-directory.ts';
export type { DirectoryOwner } from './files/data-directory.ts';
export { HealthRegistry, unhealthyReason } from './monitoring/health-registry.ts';
export type { CheckResult, HealthQuery } from './monitoring/health-registry.ts';
export { observeProcess, serveMetrics } from './monitoring/process-metrics.ts';
export { joinCluster, connectToNats } from './join-cluster.ts';
export type { ClusterConnection } from './join-cluster.ts';
export {
  AllowedHosts,
  FORWARDED_HOST_FIELDS,
  hostNotAllowed,
  type HostsConfig,
} from './network/allowed-hosts.ts';
export { signingLanes } from './network/signing-lanes.ts';
export { connectToMesh } from './network/mesh-connection.ts';
export type { MeshConnection } from './network/mesh-connection.ts';
export { persistPeers, readPeers, writePeers } from './files/peers-file.ts';
export { restartForNewStore } from './restart.ts';
export { addressesOf, startBanner } from './start-banner.ts';
export type { Addresses } from './start-banner.ts';
export { sealSecret, secretReceiver } from './network/sealed-secret.ts';
export { limitGarbage } from './memory/heap.ts';
export type { MemoryBudget } from './memory/memory-budget.ts';
export type { NatsLanes } from './network/nats-lanes.ts';
export type { NodeContext } from './node-context.ts';
export { gatewayNameOf, initialNodes, nodeIdOf, peerNodes } from './node-names.ts';
export {
  logPlainTraffic,
  plainGatewayTraffic,
  plainHttpTraffic,
  plainAuditTraffic,
  plainBackupTraffic,
  plainNatsTraffic,
  type PlainTraffic,
} from './network/plain-traffic.ts';
export { openNatsTls } from './network/nats-tls.ts';
export { openLinks } from './network/open-links.ts';
export { openMember } from './open-member.ts';
export { configureOutbound } from './network/configure-outbound.ts';
export { runService } from './run-service.ts';
export type { ServiceStart } from './run-service.ts';
export { joinThreads } from './gateway-threads/join-threads.ts';
export { ServiceThread, statelessThreadStart, threadStart } from './service-thread.ts';
export type { ThreadAnswer, ThreadData, ToEveryThread } from './service-thread.ts';
export { stopOn } from './stop-on.ts';
export { systemRandom } from './system-random.ts';
export { version } from './version.ts';
export { logTornTail } from './monitoring/torn-log.ts';
export { type DiskMonitorOptions, monitorDisk } from './monitoring/disk-monitor.ts';
export { SpaceGauge } from './monitoring/space-gauge.ts';
export { monitorFrames } from './monitoring/frame-monitor.ts';
export { NameMonitor } from './monitoring/name-monitor.ts';
export { SecretMonitor } from './monitoring/secret-monitor.ts';
export { OtherStoreAlarm } from './monitoring/other-store-alarm.ts';
export { storedSecrets } from './files/stored-secrets.ts';
export { unfinishedWorkIn } from './files/unfinished-work.ts';
export { ConnectionRoom } from './network/connection-room.ts';
export { memoryLimitBytes } from './memory/memory-limit.ts';
export { reloadCertificatesOnChange } from './files/certificate-reload.ts';
export { monitorCertificates } from './monitoring/certificate-monitor.ts';
export { NatsMonitor } from './monitoring/nats-monitor.ts';
export { processWarnings } from './monitoring/process-warnings.ts';
