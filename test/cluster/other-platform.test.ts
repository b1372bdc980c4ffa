/** Runs the code for systems other than Linux. The kernel and the native addons are still those of this machine. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { root } from '../support/member.ts';
import { storeForTests } from '../support/store.ts';

const LINUX_ONLY = /['`]\/(proc|sys)\b|'(linux|prlimit)'|\b(constrained|available)Memory\(/;

test('one module makes the calls that only Linux has', () => {
  const users = globSync('{apps,libs,libs/*}/*/src/**/*.ts', { cwd: root })
    .filter((path) => !/\.test|^libs\/testing/.test(path))
    .filter((path) => LINUX_ONLY.test(readFileSync(join(root, path), 'utf8')));
  expect(users).toEqual(['libs/platform/system/src/linux.ts']);
});

describe.each(['npm start', 'nodes'] as const)('%s without these calls', (kind) => {
  const store = storeForTests(kind, { KV_PLATFORM: 'darwin' });

  test('a write is stored, and the metrics omit what only Linux reports', async () => {
    await using kv = new KvClient(store.endpoints, { timeout: '60s' });
    await kv.put('greeting', 'hello');
    if (kind === 'npm start') await store.restart();
    expect(await kv.get('greeting')).toMatchObject({ value: 'hello' });

    const metrics = await (await fetch(new URL('/metrics', store.metrics))).text();
    expect(metrics).toMatch(/^process_resident_memory_bytes/m);
    expect(metrics).not.toMatch(/^process_(open_fds|max_fds|disk_|network_)/m);
  });
});
