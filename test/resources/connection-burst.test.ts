/** After a restart, all clients connect at once, and faster than a gateway accepts them. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { needs, needsLinux } from '@kvstore/testing';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

/** More than Node's default backlog. */
const BURST = 600;

const directory = directoryForEachTest();

test.each([1, 2])(
  'with %i gateway threads, each port holds a burst of connections',
  async (threads) => {
    needsLinux();
    const systemMax = Number(readFileSync('/proc/sys/net/core/somaxconn', 'utf8'));
    needs(systemMax >= BURST, `a net.core.somaxconn of ${BURST}`);
    const node = await Member.start({
      dataDir: directory.path,
      env: {
        KVSTORE_GATEWAY_THREADS: String(threads),
        KVSTORE_ETCD_PORT: '0',
        KVSTORE_ETCD_NAMESPACE: 'default',
      },
    });
    const sockets: Socket[] = [];
    try {
      process.kill(node.pid, 'SIGSTOP');
      for (const url of [node.rest, `http://${node.grpc}`, node.etcd]) {
        const port = Number(new URL(url).port);
        const burst = Array.from({ length: BURST }, () => connect(port, '127.0.0.1'));
        sockets.push(...burst);
        await Promise.all(burst.map((socket) => once(socket, 'connect')));
      }
      expect(sockets.filter((socket) => socket.readyState === 'open')).toHaveLength(3 * BURST);
    } finally {
      for (const socket of sockets) socket.destroy();
      await node.kill();
    }
  },
);
