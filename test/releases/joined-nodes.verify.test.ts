/** A cluster that a release has set up with `--join` is upgraded, keeps its command lines, and loses the disk of its first node. */
import { eventually } from '@kvstore/testing';
import { SETTLE_MS } from '../cluster/founding/cluster-model.ts';
import { Machine } from '../cluster/founding/machine.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { clockAt, releasesWith, unpackNamedStore } from './fixtures.ts';
import { commandOf, type JoinedNodes, movePorts } from './records/joined-nodes.ts';

const KEPT = '{"by":"the release"}';
/** After this time, the sessions of the killed gateways have expired. */
const LATER_MS = 600_000;

const directory = directoryForEachTest();

const untilVoters = (machine: Machine, names: string): Promise<void> =>
  eventually(`${names} vote`, async () => (await machine.voters()).join() === names, SETTLE_MS);

test.each(releasesWith('joined'))(
  '%s: the first node serves no second store while another member runs, and advise names what is left',
  async (release) => {
    const recorded = unpackNamedStore<JoinedNodes>(release, 'joined', directory.path);
    const machines = await Machine.three(directory.path);
    const [first, second, third] = machines;
    movePorts(recorded, machines);
    const clock = clockAt(recorded.timeMs + LATER_MS);
    const start = (machine: Machine): void => machine.start(commandOf(machine, first, clock));
    for (const machine of machines) start(machine);
    for (const machine of machines) {
      await eventually(
        () => `machine ${machine.number} serves the key: ${machine.output}`,
        async () => (await machine.ask('GET', 'keys/kept')).text === KEPT,
        SETTLE_MS,
      );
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
    start(first);
    await eventually('it says how to rejoin', () =>
      first.output.includes('--replace-member node-1'),
    );
    expect(await first.ask('PUT', 'keys/lost', {})).toMatchObject({
      status: 503,
      text: expect.stringContaining('This node has no store'),
    });

    await first.kill();
    start(third);
    const rejoin = { KVSTORE_JOIN: second.url, KVSTORE_REPLACE_MEMBER: 'node-1' };
    await untilVoters(third, 'node-1,node-2,node-3');
    first.start({ app: 'standalone', env: { ...clock, ...rejoin } });
    await untilVoters(first, 'node-2,node-3,node-4');
    await eventually('it is ready', () => first.answers('readyz'));
    expect((await first.ask('GET', 'keys/kept')).text).toBe(KEPT);
  },
);
