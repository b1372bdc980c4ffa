/** Disks, quotas and file descriptors that run out. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '@kvstore/testing';
import { type Fault, type Metric, type Repair, type Target, withFault } from '../fault.ts';
import { ONE_NODE } from '../flags.ts';
import { transfer } from '../inject/members.ts';
import { kill } from '../inject/processes.ts';
import { send } from '../inject/requests.ts';
import {
  fill,
  limitOpenFiles,
  slowableDisks,
  slowDisks,
  smallDisk,
  writeUntil,
} from '../inject/resources.ts';
import type { Need } from '../site.ts';
import { atVictims, compared, sumOf } from '../symptoms.ts';
import { aimedAt, every, follower, node, oneOf } from '../victims.ts';

const FILES_MAX = 120;
/** Longer than the alerts about capacity wait before they fire. */
const NEARLY_FULL_MS = 6 * 60_000;

const diskOfNode1 = smallDisk('data/node-1', 200);
const diskOfNode3 = smallDisk('data/node-3', 96);
const diskOfAudit = smallDisk('audit', 1);

const auditFile: Need = ({ folder, setVariables }) => {
  const file = { type: 'file', path: join(folder, 'audit/audit.log'), queue_size: '64KB' };
  setVariables({
    KVSTORE_AUDIT_EVENTS: 'data_access',
    KVSTORE_AUDIT_DESTINATIONS: JSON.stringify([file]),
  });
};

const fewDescriptorsAreLeft: Metric = {
  title: '`process_open_fds / process_max_fds` is above 0.8',
  async observe({ cluster, victims }) {
    const read = (metric: string): Promise<number> => sumOf(cluster, victims, metric);
    return async () => (await read('process_open_fds')) / (await read('process_max_fds')) > 0.8;
  },
};

/** Restarts the first gateway with a low limit, which it inherits from the supervisor, and connects until it complains. */
async function exhaustDescriptors(target: Target): Promise<Repair> {
  const { cluster, victims } = target;
  limitOpenFiles(cluster.pid, FILES_MAX);
  await withFault(kill, target);
  await cluster.untilReady();
  const { hostname, port } = new URL(cluster.http[0] as string);
  const sockets: Socket[] = [];
  await eventually('the gateway runs out of file descriptors', async () => {
    const socket = connect(Number(port), hostname).on('error', () => undefined);
    sockets.push(socket);
    await once(socket, 'connect');
    return cluster.log(victims[0] as string).includes('file descriptors are in use');
  });
  return async () => {
    for (const socket of sockets) socket.destroy();
  };
}

export const resources: readonly Fault[] = [
  {
    name: 'no-file-descriptors',
    victims: oneOf(every('gateway')),
    inject: exhaustDescriptors,
    spoilsCluster: true,
    symptom: {
      title: 'connections take all file descriptors',
      log: { title: 'the process itself', writers: atVictims },
      line: 'most of the N file descriptors are in use: further connections are closed',
      metric: fewDescriptorsAreLeft,
    },
  },
  {
    name: 'full-follower-disk',
    needs: [diskOfNode3],
    victims: node('node-3'),
    async inject(target) {
      const { site, cluster, victims } = target;
      if (victims.includes(await cluster.leader())) {
        await transfer(aimedAt(target, ...(await follower(cluster, 0))));
      }
      const repair = await fill(site.provided(diskOfNode3));
      const complains = (name: string): boolean => cluster.log(name).includes('takes no more data');
      await writeUntil(target, () => victims.some(complains));
      return repair;
    },
    symptom: {
      title: 'the disk of a follower is full',
      problem: 'disk-full',
      log: { title: 'its consensus and storage', writers: atVictims },
      line: 'the disk of PATH takes no more data: …',
      metric: compared(
        '`kvstore_disk_refuses_writes` is 1',
        { metric: 'kvstore_disk_refuses_writes', at: atVictims },
        (processes) => processes > 0,
      ),
    },
  },
  {
    name: 'full-disk',
    needs: [diskOfNode1],
    async inject(target) {
      const disk = target.site.provided(diskOfNode1);
      await fill(disk, 0.26);
      await sleep(NEARLY_FULL_MS);
      const repair = await fill(disk);
      await writeUntil(target, (wasAccepted) => !wasAccepted);
      return repair;
    },
    alerts: {
      fires: ['CapacityWarning', 'CapacityCritical', 'DiskFull'],
      flags: ONE_NODE,
      minutes: 9,
    },
  },
  {
    name: 'full-audit-disk',
    needs: [diskOfAudit, auditFile],
    inject: async ({ site }) => fill(site.provided(diskOfAudit)),
    alerts: { fires: ['AuditFails', 'AuditDropped'], flags: ONE_NODE, minutes: 2.5 },
  },
  {
    name: 'slow-disk',
    needs: [slowableDisks],
    inject: slowDisks(150),
    alerts: { fires: ['SlowDisk', 'HighLatency'], flags: ONE_NODE, minutes: 7 },
  },
  {
    name: 'full-quota',
    async inject(target) {
      await send(target, 'PUT', 'admin/quotas/default', '{"bytes":1000}');
      await send(target, 'PUT', 'keys/large', 'x'.repeat(850));
    },
    alerts: { fires: ['QuotaNearlyFull'], flags: ONE_NODE, minutes: 2.5 },
  },
];
