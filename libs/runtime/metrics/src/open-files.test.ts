/** One warning is logged when connections have used up the file descriptors. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import type { LogFields } from '@kvstore/lifecycle/logs';
import { listenLocally, needsLinux } from '@kvstore/testing';
import { MetricRegistry } from './metric-registry.ts';
import { monitorOpenFiles } from './open-files.ts';

const valueOf = (metrics: MetricRegistry, name: string): number => {
  const [series] = metrics.families().find((family) => family.name === name)?.series ?? [];
  return series !== undefined && 'value' in series ? series.value : Number.NaN;
};

test('a connection count near the limit is logged in one line, with the remedy', async () => {
  needsLinux();
  const metrics = new MetricRegistry();
  const lines: [string, LogFields | undefined][] = [];
  const log = {
    event: (_: string, ...line: [string, LogFields?]) => void lines.push([line[0], line[1]]),
  };
  const open = (): number => valueOf(metrics, 'process_open_fds');
  let max = 1e6;
  const stop = monitorOpenFiles({ metrics, log, limit: () => max });
  const server = createServer();
  const port = await listenLocally(server);
  const sockets: Socket[] = [];
  const add = async (): Promise<void> => {
    const accepted = once(server, 'connection');
    sockets.push(connect(port, '127.0.0.1'));
    sockets.push(...((await accepted) as Socket[]));
  };
  await add();
  expect(lines).toEqual([]);
  stop();

  max = open() + 20;
  const again = monitorOpenFiles({ metrics: new MetricRegistry(), log, limit: () => max });
  while (open() < max) await add();
  expect(lines).toEqual([
    [
      `all ${max} file descriptors are in use: further connections are reset`,
      expect.objectContaining({ remedy: expect.stringContaining('ulimit -n') }),
    ],
  ]);
  expect(valueOf(metrics, 'process_max_fds')).toBe(max);
  again();
  for (const socket of sockets) socket.destroy();
  server.close();
});
