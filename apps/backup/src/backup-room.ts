/** Tells the jobs of the backup service how much disk space they may take (ADR 53). */
import type { WorkRoom } from '@kvstore/backup';
import { type ClusterClient, roomBesideStore, roomInStore } from '@kvstore/cluster-client';
import { SpaceGauge } from '@kvstore/process';

const STATUS_TIMEOUT_MS = 2_000;
const STATUS_REUSE_MS = 10_000;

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

/**
 * The room for backups in `folder`. It is unlimited unless a member is on the same volume. A backup
 * asks before each file, and a member that is down delays the statuses, so those are reused.
 */
export function folderRoom(admin: ClusterClient['admin'], folder: string): () => Promise<number> {
  const gauge = new SpaceGauge({ path: folder });
  let last = { atMs: -Infinity, freeBytes: 0, roomBytes: 0 };
  return async () => {
    await gauge.measure();
    const { room, disk } = gauge;
    if (room === undefined || disk === undefined) return Infinity;
    if (performance.now() - last.atMs > STATUS_REUSE_MS) {
      const sharers = (await admin.status(STATUS_TIMEOUT_MS)).filter(
        ({ storage }) => storage?.disk?.volume === room.volume,
      );
      // A member that is bound by a limit of its own has less room than the volume.
      const unlimited = sharers.filter(({ storage }) => storage?.disk?.isLimited === false);
      const roomBytes = sharers.length === 0 ? Infinity : roomBesideStore(room, unlimited);
      last = { atMs: performance.now(), freeBytes: disk.freeBytes, roomBytes };
    }
    return last.roomBytes - (last.freeBytes - disk.freeBytes);
  };
}
