/** One node with its data becomes a cluster, by the commands in the reference. */
import { join } from 'node:path';
import { Cluster } from '../../support/cluster.ts';
import { Member } from '../../support/member.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';

const directory = directoryForEachTest();

test('what one node has acknowledged is in the cluster that it becomes, also without that node', async () => {
  const put = (origin: string, key: string) =>
    fetch(`${origin}/api/v1/keys/${key}`, {
      method: 'PUT',
      headers: { 'idempotency-key': key },
      body: key,
    });
  const node = await Member.start({ dataDir: directory.path });
  const keys = Array.from({ length: 50 }, (_, i) => `key-${i}`);
  const answers = await Promise.all(keys.map(async (key) => (await put(node.rest, key)).json()));
  await node.kill();

  const dataDir = join(directory.path, 'data');
  const adopted = await Cluster.commandOn(dataDir, 'adopt');
  expect(adopted).toEqual({ code: 0, output: expect.stringContaining('node-1') as string });
  const cluster = await Cluster.start({ dataDir });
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
