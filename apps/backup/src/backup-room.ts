/** Tells the jobs of the backup service how much disk space they may take (ADR 53). */
import type { WorkRoom } from '@kvstore/backup';
import { type ClusterClient, roomBesideStore, roomInStore } from '@kvstore/cluster-client';
import { SpaceGauge } from '@kvstore/process';

const STATUS_TIMEOUT_MS = 2_000;

export function backupRoom(admin: ClusterClient['admin'], dataPath: string): WorkRoom {
  const gauge = new SpaceGauge({ path: dataPath });
  return {
    inStore: async () => roomInStore(await admin.status(STATUS_TIMEOUT_MS)),
    async forScratch() {
      const [nodes] = await Promise.all([admin.status(STATUS_TIMEOUT_MS), gauge.measure()]);
      return roomBesideStore(gauge.room, nodes);
    },
  };
}
