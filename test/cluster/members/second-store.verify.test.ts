/** A sole founder that has lost its disk, while the cluster that it once founded still exists. */
import { eventually, NatsServer } from '@kvstore/testing';
import { eachLayout } from '../../support/cluster.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { type Answer, type Command, Machine } from '../founding/machine.ts';
import { WAYS } from '../founding/ways.ts';

const TEST_MS = 240_000;
const WAIT_MS = 90_000;

const directory = directoryForEachTest();
afterEach(() => NatsServer.endAll());

const isOk = ({ status }: Answer): boolean => status >= 200 && status < 300;

describe.each(eachLayout({ inCi: 'nodes' }))('in the layout %s', (layout) => {
  let machines: readonly Machine[];
  let nats: NatsServer | undefined;

  const node = (number: number): Machine => machines[number - 1]!;
  const kill = (...numbers: readonly number[]) =>
    Promise.all(numbers.map((each) => node(each).kill()));
  const put = (number: number, key: string) =>
    node(number).ask('PUT', `keys/${key}?timeout=1s`, {});
  const get = (number: number, key: string) => node(number).ask('GET', `keys/${key}?timeout=1s`);
  const logs = (): string => machines.map(({ output }) => output.slice(-3_000)).join('\n');
  const until = (what: string, holds: () => boolean | Promise<boolean>) =>
    eventually(() => `${what}:\n${logs()}`, holds, WAIT_MS);
  const untilLogged = (number: number, text: string) =>
    until(`node-${number} logs "${text}"`, () => node(number).output.includes(text));
  const untilServed = (number: number, key: string) =>
    until(`node-${number} has ${key}`, async () => isOk(await get(number, key)));

  function commandsOf(number: number): readonly Command[] {
    const command = WAYS['node with one founder'].command(node(number), machines);
    if (nats === undefined) return [command];
    const { KVSTORE_PEERS: _, ...shared } = command.env;
    const env = {
      ...shared,
      KVSTORE_NATS_URL: nats.url,
      KVSTORE_GATEWAY_NAME: `gateway-${number}`,
    };
    return (['consensus', 'storage', 'gateway'] as const).map((app) => ({ app, env }));
  }

  function start(...numbers: readonly number[]): void {
    for (const number of numbers) node(number).start(...commandsOf(number));
  }

  /** One attempt, with enough time for a busy machine. */
  async function expectServed(number: number, method: 'GET' | 'PUT', key: string): Promise<void> {
    const body = method === 'PUT' ? {} : undefined;
    const answer = await node(number).ask(method, `keys/${key}?timeout=60s`, body, WAIT_MS);
    expect(isOk(answer) ? 'served' : answer).toBe('served');
  }

  /** In the layout `services`, a gateway belongs to no member, and stays ready. */
  async function untilProbeSaysRemoved(): Promise<void> {
    if (layout === 'services') return;
    await until('the probe names the removal', async () =>
      (await node(1).readiness()).includes('this node was removed'),
    );
  }

  async function foundAgainInSilence(): Promise<void> {
    await kill(1, 2, 3);
    await node(1).loseDisk();
    start(1);
    await until('node-1 serves', async () => (await get(1, 'old')).status === 404);
  }

  async function expectIntactMajority(): Promise<void> {
    for (const number of [2, 3]) {
      await until('it writes', async () => isOk(await put(number, `new-${number}`)));
      await expectServed(number, 'GET', 'old');
      expect(node(number).output).not.toMatch(/directory away|serves nothing/);
    }
    await untilServed(2, 'new-3');
  }

  beforeEach(async () => {
    machines = await Machine.three(directory.path);
    nats = layout === 'services' ? await NatsServer.start({ jetstream: true }) : undefined;
    start(1, 2, 3);
    for (const name of ['node-2', 'node-3']) {
      await until(`${name} votes`, async () => {
        await node(1).ask('POST', 'admin/members', { node: name });
        return (await node(1).voters()).includes(name);
      });
    }
    await until('it writes', async () => isOk(await put(1, 'old')));
  }, TEST_MS);

  test(
    'an empty second store yields for good when the first returns',
    async () => {
      await foundAgainInSilence();
      start(2, 3);
      await expectIntactMajority();
      await untilLogged(1, 'founded an empty store');
      // A gateway without a disk switches to the first store.
      if (layout === 'services') await untilServed(1, 'old');
      else expect(isOk(await put(1, 'lost'))).toBe(false);

      await kill(1, 2, 3);
      start(1);
      await untilLogged(1, 'founded an empty store');
      await until('it refuses', async () => (await put(1, 'lost')).status === 503);
    },
    TEST_MS,
  );

  test(
    'a second store with keys keeps them, as does the first, and both raise the alarm',
    async () => {
      await foundAgainInSilence();
      await expectServed(1, 'PUT', 'second');
      start(2, 3);
      await expectIntactMajority();
      for (const number of [1, 2, 3]) {
        await until(`node-${number} is alarmed`, () => node(number).hasAlarm());
      }
      if (layout === 'nodes') await expectServed(1, 'PUT', 'more');
      else expect((await put(1, 'more')).text).toContain('two stores with one name');

      await kill(2, 3);
      await untilServed(1, 'second');
    },
    TEST_MS,
  );

  test(
    'a removed founder learns of its removal, with its disk and with an empty one',
    async () => {
      await kill(1);
      await until('node-1 is removed', async () => {
        return isOk(await node(2).ask('DELETE', 'admin/members/node-1'));
      });
      // Nodes 2 and 3 forget the address of node-1 when they restart.
      await kill(2, 3);
      start(2, 3);
      await expectIntactMajority();
      start(1);
      await untilLogged(1, 'says that node-1 was removed');
      await untilProbeSaysRemoved();

      await kill(1, 2, 3);
      start(2, 3);
      await expectIntactMajority();
      await node(1).loseDisk();
      start(1);
      await untilLogged(1, 'node-1 was removed from the cluster');
      await untilProbeSaysRemoved();
      expect(node(1).output).not.toMatch(/consensus serves|founded an empty store/);
    },
    TEST_MS,
  );
});
