/** A data directory that is removed or replaced under the installed package: writes are refused, and the data can be exported. */
import { cpSync, globSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { Cluster, eachLayout } from '../support/cluster.ts';
import { installedPackage, runInstalled, startInstalled } from '../support/installed-package.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const folder = directoryForEachTest();
let dataDir: string;

beforeEach(() => {
  dataDir = join(folder.path, 'data');
  mkdirSync(dataDir);
});

function untilPut(gateway: string, key: string, outcome: 'accepted' | 'refused'): Promise<void> {
  let text = '';
  const url = new URL(`/api/v1/keys/${key}`, gateway);
  return eventually(
    () => `a write is ${outcome}: ${text}`,
    async () => {
      const answer = await fetch(url, { method: 'PUT', body: 'a' });
      text = await answer.text();
      if (outcome === 'accepted') return answer.ok;
      return answer.status === 503 && text.includes('kvstore export');
    },
  );
}

async function expectExportOf(key: string, gateway: string): Promise<void> {
  const exported = await runInstalled(['export'], { KVSTORE_ENDPOINTS: new URL(gateway).origin });
  expect(exported).toEqual({ code: 0, output: expect.stringContaining(`"${key}"`) });
}

test.each(['.', 'standalone/consensus/g0/log/*', 'standalone/storage/g0'])(
  'one node refuses writes after rm -rf %s, and exports what it had flushed',
  async (pattern) => {
    const first = await startInstalled({ dataDir });
    await untilPut(first.rest, 'flushed', 'accepted');
    await first.stop();
    const { rest } = await startInstalled({ dataDir });
    const paths = globSync(join(dataDir, 'data', pattern));
    expect(paths).not.toEqual([]);
    for (const path of paths) rmSync(path, { recursive: true });
    await untilPut(rest, 'late', 'refused');
    const ready = await fetch(new URL('/readyz?verbose', rest));
    expect(await ready.json()).toMatchObject({ checks: { disk: 'the data directory is missing' } });
    await expectExportOf('flushed', rest);
  },
);

test('one node goes on when its directory is back, and writes nothing into a copy at its place', async () => {
  const node = await startInstalled({ dataDir });
  const aside = join(folder.path, 'aside');
  renameSync(dataDir, aside);
  await untilPut(node.rest, 'a', 'refused');
  renameSync(aside, dataDir);
  await untilPut(node.rest, 'a', 'accepted');

  renameSync(dataDir, aside);
  cpSync(aside, dataDir, { recursive: true });
  const files = () => globSync(join(dataDir, '**/g0/**')).toSorted();
  const copied = files();
  await untilPut(node.rest, 'a', 'refused');
  expect(await node.stop()).toBe(1);
  expect(files()).toEqual(copied);
});

test.each(eachLayout({ inCi: 'services' }))(
  'a cluster of %s takes writes until a majority has lost its directories',
  async (layout) => {
    const { supervisor: main } = await installedPackage();
    const cluster = await Cluster.start({ dataDir, layout, main });
    const [gateway = ''] = cluster.http;
    const leader = await cluster.leader();
    const remove = (name: string): void =>
      rmSync(join(dataDir, cluster.member(name).node as string), { recursive: true });
    remove(leader);
    await eventually('another member leads', async () => (await cluster.leader()) !== leader);
    await untilPut(gateway, 'kept', 'accepted');
    for (const other of cluster.processesOf('consensus').filter((name) => name !== leader)) {
      remove(other);
      await untilPut(gateway, 'late', 'refused');
      await expectExportOf('kept', gateway);
    }
  },
);
