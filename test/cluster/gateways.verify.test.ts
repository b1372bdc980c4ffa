/** A gateway joins a cluster that serves, and leaves it without a failed request: by the command line of a user. */
import { eventually } from '@kvstore/testing';
import { Cluster } from '../support/cluster.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const directory = directoryForEachTest();

test('a gateway joins a running cluster, and leaves it gracefully', async () => {
  const cluster = await Cluster.start({ dataDir: directory.path, args: ['--nodes', '1'] });
  const added = await cluster.command('add', 'gateway');
  expect(added).toMatchObject({ code: 0, output: expect.stringContaining('gateway-2 is ready') });
  const [first, second] = cluster.http as [string, string];
  const key = `${second}/api/v1/keys/greeting`;
  expect((await fetch(key, { method: 'PUT', body: 'hello' })).status).toBe(201);
  const watch = await fetch(`${second}/api/v1/watch/?key=greeting`);
  expect(watch.status).toBe(200);

  const removal = cluster.command('remove', 'gateway-2');
  await eventually('it says that it leaves', async () => {
    const { status, detail } = (await (await fetch(`${second}/readyz`)).json()) as {
      readonly status: unknown;
      readonly detail?: string;
    };
    return status === 503 && detail?.includes('about to stop') === true;
  });
  expect(await (await fetch(key)).text()).toBe('hello');
  expect(await watch.text()).toContain('the gateway is stopping');
  expect(await removal).toMatchObject({ code: 0 });
  expect(cluster.names('gateway')).toEqual(['gateway-1']);
  expect(await (await fetch(`${first}/api/v1/keys/greeting`)).text()).toBe('hello');
  cluster.expectAllRun();
  cluster.expectNothingForbidden();
});

test('a gateway that is stopped finishes the writes in progress', async () => {
  const cluster = await Cluster.start({ dataDir: directory.path, args: ['--nodes', '1'] });
  const [consensus] = cluster.names('consensus') as [string];
  cluster.signal(consensus, 'SIGSTOP');
  const written = fetch(`${cluster.http[0]}/api/v1/keys/a`, { method: 'PUT', body: '1' });
  await eventually('the write is in progress', async () => {
    return (await cluster.metric('gateway-1', 'kvstore_gateway_outstanding_batches')) > 0;
  });
  cluster.signal('gateway-1', 'SIGTERM');
  await eventually('it shuts down', () => cluster.log('gateway-1').includes('shutting down'));
  cluster.signal(consensus, 'SIGCONT');
  expect((await written).status).toBe(201);
});
