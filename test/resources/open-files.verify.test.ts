/** More clients than file descriptors: the store keeps those that it needs, and goes on. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readdirSync } from 'node:fs';
import { Agent, type IncomingMessage, request } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { eventually, needsLinux } from '@kvstore/testing';
import { NodeProcess, root } from '../support/node-process.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const LIMIT = 256;
const VALUES = 200;
const VALUE_BYTES = 100_000;

const directory = directoryForEachTest();

test.each([1, 4])(
  'with %i gateway threads, an open connection writes, reads and backs up',
  async (threads) => {
    needsLinux();
    const dataDir = join(directory.path, 'data');
    const backupFolder = join(directory.path, 'backups');
    mkdirSync(backupFolder);
    const main = join(root, 'dist/standalone/main.js');
    const node = await NodeProcess.start({
      dataDir,
      program: ['prlimit', `--nofile=${LIMIT}`, process.execPath, main],
      env: {
        KVSTORE_GATEWAY_THREADS: String(threads),
        KVSTORE_MEMTABLE_SIZE: '1MB',
        KVSTORE_BACKUP_FOLDER: backupFolder,
      },
    });
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    const send = async (method: string, path: string, body?: Buffer): Promise<Buffer> => {
      const sent = request(`${node.rest}/api/v1/${path}?timeout=60s`, { method, agent }).end(body);
      const [answer] = (await once(sent, 'response')) as [IncomingMessage];
      expect(answer.statusCode).toBeLessThan(300);
      return buffer(answer);
    };
    const values = Array.from({ length: VALUES }, () => randomBytes(VALUE_BYTES));
    await send('PUT', 'keys/first');

    // Clients of both ports take each descriptor that becomes free.
    const ports = [node.rest, `http://${node.grpc}`].map((url) => Number(new URL(url).port));
    const sockets = new Set<ReturnType<typeof connect>>();
    const crowd = (): void => {
      while (sockets.size < LIMIT) {
        const socket = connect(ports[sockets.size % 2] as number, '127.0.0.1').resume();
        sockets.add(socket.on('error', () => undefined).on('close', () => sockets.delete(socket)));
      }
    };
    await eventually('connections are closed', async () => {
      crowd();
      await send('GET', 'keys/first');
      return node.output.includes(`most of the ${LIMIT} file descriptors are in use`);
    });

    for (const [n, value] of values.entries()) {
      if (n % 10 === 0) crowd();
      await send('PUT', `keys/${n}`, value);
    }
    for (const [n, value] of values.entries())
      expect(value.equals(await send('GET', `keys/${n}`))).toBe(true);
    await send('POST', 'admin/backup', Buffer.from('{}'));
    await eventually('the backup is complete', async () => {
      const listing = String(await send('GET', 'admin/backups'));
      const { backups, running } = JSON.parse(listing) as { backups: unknown[]; running?: unknown };
      return !running && backups.length > 0;
    });
    const files = readdirSync(dataDir, { recursive: true, encoding: 'utf8' });
    expect(files.filter((name) => name.endsWith('.segment'))).not.toEqual([]);
    expect(node.output).not.toContain('EMFILE');
    for (const socket of sockets) socket.destroy();
    agent.destroy();
    await node.stop();
  },
  180_000,
);
