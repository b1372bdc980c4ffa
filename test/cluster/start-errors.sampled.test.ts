/** A node that cannot start prints one line with the cause and the remedy, and exits with a non-zero code. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { eventually, listenLocally, longTest, some } from '@kvstore/testing';
import { Member } from '../support/member.ts';
import { mountTmpfs } from '../support/host/tmpfs.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

describe('a node that cannot start', () => {
  const directory = directoryForEachTest();

  const refusal = async (
    options: { readonly env?: Record<string, string>; readonly args?: readonly string[] } = {},
  ): Promise<string> => {
    const { code, output } = await Member.startFails({ dataDir: directory.path, ...options });
    expect(code).toBe(1);
    const lines = output.trim().split('\n');
    expect(lines).toHaveLength(1);
    expect(output).not.toMatch(/ {4}at /);
    return output;
  };

  const WRONG_OPTIONS = [
    [{ args: ['--http-prot', '1'] }, '--http-port'],
    [{ env: { KVSTORE_HTTP_PROT: '1' } }, 'KVSTORE_HTTP_PORT'],
    [{ env: { KVSTORE_HTTP_PORT: '70000' } }, 'KVSTORE_HTTP_PORT'],
    [{ args: ['--memtable-size', 'much'] }, 'memtable'],
  ] as const;

  test.each(some(WRONG_OPTIONS, 2))('because of %j names %s', async (options, option) => {
    expect(await refusal(options)).toContain(option);
  });

  longTest()('because of an unknown key in its file names the nearest known one', async () => {
    writeFileSync(join(directory.path, 'kvstore.yaml'), 'http_prot: 1\n');
    expect(await refusal()).toContain('http_port');
  });

  longTest()('because of settings that its backup service cannot use names them', async () => {
    const env = { KVSTORE_BACKUP_FOLDER: directory.path, KVSTORE_BACKUP_KEY: 'A'.repeat(16) };
    expect(await refusal({ env })).toContain('backup_key has 12 bytes, but must have 32');
  });

  longTest()('because the package of its compression is missing says so', async () => {
    const env = { NAPI_RS_NATIVE_LIBRARY_PATH: join(directory.path, 'missing.node') };
    const output = await refusal({ env, args: ['--compression', 'snappy'] });
    expect(output).toContain('compression is snappy, and its native package cannot be loaded');
  });

  test('because a port is in use names the port', async () => {
    const server = createServer();
    const port = await listenLocally(server);
    for (const name of some(['HTTP', 'GRPC', 'METRICS'], 1)) {
      const output = await refusal({ env: { [`KVSTORE_${name}_PORT`]: String(port) } });
      expect(output).toContain(String(port));
      expect(output).toContain('PORT_IN_USE');
    }
    server.close();
  });

  test('because the data directory cannot be written to says so', async () => {
    const data = join(directory.path, 'data');
    mkdirSync(data);
    using _disk = mountTmpfs(data, 'ro,size=1m');
    expect(await refusal()).toContain('DATA_DIR_NOT_WRITABLE');
  });

  longTest()('because only its segments cannot be written to says so', async () => {
    const node = await Member.start({ dataDir: directory.path });
    await node.kill();
    const segments = join(directory.path, 'data/standalone/storage/g0/segments');
    using _disk = mountTmpfs(segments, 'ro,size=1m');
    const output = await refusal();
    expect(output).toContain('DATA_DIR_NOT_WRITABLE');
    expect(output).toContain(segments);
  });

  longTest()(
    'because the data directory is in use, of another cluster or without its log says so',
    async () => {
      const node = await Member.start({ dataDir: directory.path });
      expect(await refusal()).toContain('DATA_DIR_IN_USE');
      expect((await fetch(node.url('a'), { method: 'PUT', body: 'x' })).status).toBe(201);
      expect(await node.stop()).toBe(0);

      const other = await refusal({ env: { KVSTORE_CLUSTER: 'prod' } });
      expect(other).toContain('DATA_DIR_OF_ANOTHER_CLUSTER');
      expect(other).toContain('cluster dev');
      expect(await refusal({ env: { KVSTORE_NODE_ID: 'node-2' } })).toContain('member node-1');

      rmSync(join(directory.path, 'data/standalone/consensus/g0/log'), { recursive: true });
      expect(await refusal()).toContain('DATA_DIR_DAMAGED');
    },
  );

  longTest()('because its storage is gone, and the log was cut, says what is missing', async () => {
    const env = { KVSTORE_MEMTABLE_SIZE: '1MB', KVSTORE_LOG_RESERVE: '1MB' };
    const node = await Member.start({ dataDir: directory.path, env });
    const body = Buffer.alloc(300_000, 1);
    await eventually(
      'the log is cut',
      async () => {
        const puts = Array.from({ length: 20 }, (_, i) =>
          // Uses the longest timeout, because 6 MB is slow on a busy machine.
          fetch(node.url(`key-${i}`, '?timeout=60s'), { method: 'PUT', body }),
        );
        for (const { ok } of await Promise.all(puts)) expect(ok).toBe(true);
        const metrics = await node.metricsPage();
        return Number(/kvstore_raft_log_first_index\{.*\} (\d+)/.exec(metrics)?.[1]) > 1;
      },
      110_000,
    );
    await node.kill();
    rmSync(join(directory.path, 'data/standalone/storage/g0'), { recursive: true });
    const output = await refusal();
    expect(output).toContain('DATA_DIR_DAMAGED');
    expect(output).toContain('missing from storage');
  });
});
