/** A cluster that 2176e1d4 has set up with `--join` is upgraded, keeps its command lines, and loses the disk of its first node. */
import { eventually } from '@kvstore/testing';
import { SETTLE_MS } from '../../cluster/founding/cluster-model.ts';
import { type Command, Machine } from '../../cluster/founding/machine.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { releasedPackage } from '../fixtures.ts';

const directory = directoryForEachTest();

test('the first node serves no second store while another member runs, and advise names what is left', async () => {
  const machines = await Machine.three(directory.path);
  const [first, second, third] = machines;
  const commandOf = (machine: Machine): Command => ({
    app: 'standalone',
    env: machine === first ? {} : { KVSTORE_JOIN: first.url },
  });
  const untilVoters = (machine: Machine, names: string): Promise<void> =>
    eventually(`${names} vote`, async () => (await machine.voters()).join() === names, SETTLE_MS);
  // One at a time: a node gives up joining if the first one takes long to start.
  for (const machine of machines) {
    machine.start(commandOf(machine), releasedPackage('2176e1d4'));
    await eventually(
      () => `machine ${machine.number} votes: ${machine.output}`,
      async () => (await machine.voters()).length === machine.number,
      SETTLE_MS,
    );
  }
  await eventually('a key is written', async () => {
    return (await first.ask('PUT', 'keys/kept', { by: 'the release' })).status < 300;
  });
  for (const machine of machines) {
    await machine.kill();
    machine.start(commandOf(machine));
    await untilVoters(machine, 'node-1,node-2,node-3');
  }
  let advice = '';
  await eventually('every member has answered', async () => {
    const { status, text } = await first.ask('GET', 'admin/advice');
    advice = text;
    return status === 200 && !text.includes('does not answer');
  });
  const { findings } = JSON.parse(advice) as {
    readonly findings: readonly { readonly rule: string }[];
  };
  expect(findings.filter(({ rule }) => rule === 'second-store')).toMatchObject([
    { node: 'node-1', option: 'wait_for_init', value: 'true' },
  ]);

  await Promise.all([third.kill(), first.loseDisk()]);
  first.start(commandOf(first));
  await eventually('it says how to rejoin', () => first.output.includes('--replace-member node-1'));
  expect(await first.ask('PUT', 'keys/lost', {})).toMatchObject({
    status: 503,
    text: expect.stringContaining('This node has no store'),
  });

  await first.kill();
  third.start(commandOf(third));
  const rejoin = { KVSTORE_JOIN: second.url, KVSTORE_REPLACE_MEMBER: 'node-1' };
  await untilVoters(third, 'node-1,node-2,node-3');
  first.start({ app: 'standalone', env: rejoin });
  await untilVoters(first, 'node-2,node-3,node-4');
  await eventually('it is ready', () => first.answers('readyz'));
  expect((await first.ask('GET', 'keys/kept')).text).toBe('{"by":"the release"}');
});
