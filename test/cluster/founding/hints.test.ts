/** Tests the hints that a node gives its operator when it waits, or cannot do what an option asks. */
import { eventually, NatsServer } from '@kvstore/testing';
import { Member } from '../../support/member.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { Machine } from './machine.ts';
import { WAYS } from './ways.ts';

const directory = directoryForEachTest();

test('/readyz of a waiting node names kvstore init, and passes after it', async () => {
  const [machine] = await Machine.three(directory.path);
  const { app, env } = WAYS['node with init'].command(machine, [machine]);
  machine.start({ app, env: { ...env, KVSTORE_INITIAL_CLUSTER: 'node-1' } });
  await eventually('it listens', () => machine.answers('livez'));
  const answer = await fetch(`${machine.url}/readyz`);
  expect([answer.status, await answer.text()]).toEqual([
    503,
    expect.stringContaining('run kvstore init'),
  ]);
  await eventually(
    'it is founded',
    async () => (await machine.ask('POST', 'admin/init', {})).status === 200,
  );
  await eventually('it is ready', () => machine.answers('readyz'));
});

test.each([
  ['has no effect on a consensus process', 'consensus'],
  ['auto removes no member without peers', 'node'],
] as const)('a node warns that replace_member %s', async (warning, app) => {
  const nats = await NatsServer.start();
  const env = {
    KVSTORE_NATS_URL: nats.url,
    KVSTORE_CLUSTER_SECRET: 'the-secret-of-this-cluster-0123456789',
    KVSTORE_NODE_ID: 'node-1',
    KVSTORE_INITIAL_CLUSTER: 'node-1',
    KVSTORE_REPLACE_MEMBER: 'auto',
  };
  const service = Member.launch({ dataDir: directory.path, app, env });
  try {
    await service.untilLogged(warning);
    expect(service.output).toMatch(new RegExp(`"level":"warn".*replace_member ${warning}`));
  } finally {
    await service.kill();
    await nats.end();
  }
});
