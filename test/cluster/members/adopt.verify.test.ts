/** One node with its data becomes a cluster, by the commands in the reference. */
import { join } from 'node:path';
import { ClusterProcess } from '../../support/cluster-process.ts';
import { NodeProcess } from '../../support/node-process.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';

const directory = directoryForEachTest();

test('what one node has acknowledged is in the cluster that it becomes, also without that node', async () => {
  const put = (origin: string, key: string) =>
    fetch(`${origin}/api/v1/keys/${key}`, {
      method: 'PUT',
      headers: { 'idempotency-key': key },
      body: key,
    });
  const node = await NodeProcess.start({ dataDir: directory.path });
  const keys = Array.from({ length: 50 }, (_, i) => `key-${i}`);
  const answers = await Promise.all(keys.map(async (key) => (await put(node.rest, key)).json()));
  await node.kill();

  const dataDir = join(directory.path, 'data');
  const adopted = await ClusterProcess.commandOn(dataDir, 'adopt');
  expect(adopted).toEqual({ code: 0, output: expect.stringContaining('node-1') as string });
  const cluster = await ClusterProcess.start({ dataDir });
  for (const words of [['add'], ['add'], ['remove', 'node-1']]) {
    expect(await cluster.command(...words)).toMatchObject({ code: 0 });
  }
  const [http] = cluster.http as readonly [string];
  for (const [i, key] of keys.entries()) {
    expect(await (await fetch(`${http}/api/v1/keys/${key}`)).text()).toBe(key);
    expect(await (await put(http, key)).json()).toEqual(answers[i]);
  }
  cluster.expectAllRun();
});
