/** A sole founder that has lost its disk, while the cluster that it once founded still exists. */
import { NatsServer } from '@kvstore/testing';
import { eachLayout } from '../../support/cluster.ts';
import { killLeftoverServices } from '../../support/service-process.ts';
import { SingleFounderCluster } from '../../support/clusters/single-founder-cluster.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';

const TEST_MS = 240_000;

describe.each(eachLayout({ inCi: 'nodes' }))('in the layout %s', (layout) => {
  let directory: ReturnType<typeof temporaryDirectory>;
  let cluster: SingleFounderCluster;

  const put = (number: number, key: string) => cluster.call(number, 'PUT', `keys/${key}`, 'value');
  const get = (number: number, key: string) => cluster.call(number, 'GET', `keys/${key}`);
  const untilLogged = (number: number, text: string) =>
    cluster.until(`node-${number} logs "${text}"`, () => cluster.log(number).includes(text));
  const untilServed = (number: number, key: string) =>
    cluster.until(`node-${number} has ${key}`, async () => (await get(number, key)).isOk);

  /** One attempt, with enough time for a busy machine. */
  async function expectServed(number: number, method: 'GET' | 'PUT', key: string): Promise<void> {
    const body = method === 'PUT' ? 'value' : undefined;
    const { isOk, status, text } = await cluster.call(number, method, `keys/${key}`, body, '60s');
    expect(isOk ? 'served' : `${status} ${text}`).toBe('served');
  }

  /** In the layout `services`, a gateway belongs to no member, and stays ready. */
  async function untilProbeSaysRemoved(): Promise<void> {
    if (layout === 'services') return;
    await cluster.until('the probe names the removal', async () =>
      (await cluster.readiness(1)).includes('this node was removed'),
    );
  }

  async function foundAgainInSilence(): Promise<void> {
    await cluster.kill(1, 2, 3);
    cluster.wipe(1);
    cluster.start(1);
    await cluster.until('node-1 serves', async () => (await get(1, 'old')).status === 404);
  }

  async function expectIntactMajority(): Promise<void> {
    for (const number of [2, 3]) {
      await cluster.until('it writes', async () => (await put(number, `new-${number}`)).isOk);
      await expectServed(number, 'GET', 'old');
      expect(cluster.log(number)).not.toMatch(/directory away|serves nothing/);
    }
    await untilServed(2, 'new-3');
  }

  beforeEach(async () => {
    directory = temporaryDirectory();
    cluster = await SingleFounderCluster.start(layout, directory.path);
    await cluster.until('it writes', async () => (await put(1, 'old')).isOk);
  }, TEST_MS);

  afterEach(async () => {
    await killLeftoverServices();
    await NatsServer.endAll();
    directory.remove();
  });

  test(
    'an empty second store yields for good when the first returns',
    async () => {
      await foundAgainInSilence();
      cluster.start(2, 3);
      await expectIntactMajority();
      await untilLogged(1, 'founded an empty store');
      // A gateway without a disk switches to the first store.
      if (layout === 'services') await untilServed(1, 'old');
      else expect((await put(1, 'lost')).isOk).toBe(false);

      await cluster.kill(1, 2, 3);
      cluster.start(1);
      await untilLogged(1, 'founded an empty store');
      await cluster.until('it refuses', async () => (await put(1, 'lost')).status === 503);
    },
    TEST_MS,
  );

  test(
    'a second store with keys keeps them, as does the first, and both raise the alarm',
    async () => {
      await foundAgainInSilence();
      await expectServed(1, 'PUT', 'second');
      cluster.start(2, 3);
      await expectIntactMajority();
      for (const number of [1, 2, 3]) {
        await cluster.until(`node-${number} is alarmed`, () => cluster.isAlarmed(number));
      }
      if (layout === 'nodes') await expectServed(1, 'PUT', 'more');
      else expect((await put(1, 'more')).text).toContain('two stores with one name');

      await cluster.kill(2, 3);
      await untilServed(1, 'second');
    },
    TEST_MS,
  );

  test(
    'a removed founder learns of its removal, with its disk and with an empty one',
    async () => {
      await cluster.kill(1);
      await cluster.until('node-1 is removed', async () => {
        return (await cluster.call(2, 'DELETE', 'admin/members/node-1')).isOk;
      });
      // Nodes 2 and 3 forget the address of node-1 when they restart.
      await cluster.kill(2, 3);
      cluster.start(2, 3);
      await expectIntactMajority();
      cluster.start(1);
      await untilLogged(1, 'says that node-1 was removed');
      await untilProbeSaysRemoved();

      await cluster.kill(1, 2, 3);
      cluster.start(2, 3);
      await expectIntactMajority();
      cluster.wipe(1);
      cluster.start(1);
      await untilLogged(1, 'node-1 was removed from the cluster');
      await untilProbeSaysRemoved();
      expect(cluster.log(1)).not.toMatch(/consensus serves|founded an empty store/);
    },
    TEST_MS,
  );
});
