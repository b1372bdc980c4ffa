/** JetStream stops working when the disks of its nats-servers are full, until they are restarted. */
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { Cluster, eachLayout } from '../support/cluster.ts';
import { fillDisk, mountTmpfs } from '../support/host/tmpfs.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const WAIT_MS = 120_000;
const directory = directoryForEachTest();

test.each(eachLayout({ inCi: 'nodes' }))(
  'in the layout %s, the status and the metric of the alert report it until the restart',
  async (layout) => {
    const dataDir = join(directory.path, 'data');
    const args = ['--layout', layout, '--nodes', '1', '--nats', '3'];
    const cluster = await Cluster.start({ dataDir, args });
    const rest = `${cluster.http[0]}/api/v1`;
    const servers = cluster.names('nats');
    const warnings = async (): Promise<string> => {
      await fetch(`${rest}/keys/a`, { method: 'PUT', body: 'x'.repeat(50_000) });
      return JSON.stringify(
        ((await (await fetch(`${rest}/admin/status`)).json()) as { warnings: [] }).warnings,
      );
    };
    const restart = async (name: string, meanwhile?: () => void): Promise<void> => {
      await cluster.command('stop', name);
      meanwhile?.();
      await cluster.startAgain(name);
    };
    const disks: { unmount(): void }[] = [];
    try {
      for (const name of servers) {
        await restart(name, () => {
          mkdirSync(join(dataDir, name), { recursive: true });
          disks.push(mountTmpfs(join(dataDir, name), 'size=32m'));
        });
      }
      await cluster.untilReady();
      const [member = ''] = cluster.names('node', 'consensus');
      const archived = () => cluster.metric(member, 'kvstore_event_log_entries_total');
      const before = await archived();
      await eventually(
        'the log is archived',
        async () => (await warnings()) === '[]' && (await archived()) > before,
        WAIT_MS,
      );

      for (const name of servers) await fillDisk(join(dataDir, name, 'ballast'));
      const isReported = async () => (await warnings()).includes('not being archived in JetStream');
      await eventually('the status warns', isReported, WAIT_MS);
      expect(await cluster.metric(member, 'kvstore_event_log_unavailable')).toBe(1);

      for (const name of servers) await restart(name, () => rmSync(join(dataDir, name, 'ballast')));
      await cluster.untilReady();
      await eventually('the warnings are gone', async () => (await warnings()) === '[]', WAIT_MS);
    } finally {
      await cluster.stop();
      for (const disk of disks) disk.unmount();
    }
  },
  4 * WAIT_MS,
);
