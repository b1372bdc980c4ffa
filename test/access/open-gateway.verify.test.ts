/** A member of a cluster with a token is restarted without it. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { preloaded } from '../faults/preloaded/preloaded.ts';
import { writeSetting } from '../faults/preloaded/settings.ts';
import { Cluster } from '../support/cluster.ts';
import { directoryForAllTests } from '../support/test-directory.ts';

const TOKEN = 'token-of-the-cluster';
const CLOSED = 'this store needs credentials';
const directory = directoryForAllTests();

test('a gateway that has lost its token serves nobody, and status, readiness, log and a metric name it', async () => {
  const tokenFile = join(directory.path, 'token');
  writeFileSync(tokenFile, TOKEN);
  const cluster = await Cluster.start({
    dataDir: join(directory.path, 'data'),
    layout: 'nodes',
    env: {
      KVSTORE_AUTH_TOKEN_FILE: tokenFile,
      ...preloaded(directory.path, 'variables'),
    },
  });
  const ask = (path: string) =>
    fetch(`${cluster.http[0]}${path}`, { headers: { authorization: `Bearer ${TOKEN}` } });
  const named = async (): Promise<string> => {
    const status = (await (await ask('/api/v1/admin/status')).json()) as {
      open_gateways: string[];
    };
    return status.open_gateways.join();
  };
  const gauge = (node: string) => cluster.metric(node, 'kvstore_gateway_left_open');
  const restart = async (variables: Record<string, string | null>): Promise<void> => {
    writeSetting(directory.path, 'variables-node-2', variables);
    await cluster.command('stop', 'node-2');
    await cluster.startAgain('node-2');
  };
  const untilAnswers = (status: number, path = '/api/v1/keys') =>
    eventually(`node-2 answers ${status}`, async () => {
      const answer = await fetch(`${cluster.http[1]}${path}`).catch(() => undefined);
      const isOtherOutage = status === 503 && !(await answer?.text())?.includes(CLOSED);
      return answer?.status === status && !isOtherOutage;
    });
  expect([await named(), await gauge('node-2')]).toEqual(['', 0]);

  await restart({ KVSTORE_AUTH_TOKEN_FILE: null });
  await untilAnswers(503, '/readyz');
  await untilAnswers(503);
  const waited = await cluster.command('wait', '--timeout', '1');
  expect(waited.output).toContain(CLOSED);
  const closedFirst = new KvClient([cluster.http[1]!, cluster.http[0]!], { token: TOKEN });
  await closedFirst.put('greeting', 'hello', { timeout: '60s' }).finally(() => closedFirst.close());
  const name = cluster.file.gateways[1]?.name;
  await eventually('the status names it', async () => (await named()) === name);
  const readiness = await ask('/readyz?verbose');
  expect([readiness.status, await readiness.text()]).toEqual([
    200,
    expect.stringContaining(`configured at ${name},`),
  ]);
  for (const node of cluster.names('node')) {
    const log = (): string => readFileSync(cluster.member(node).log, 'utf8');
    await eventually(`the log of ${node} names it`, () => log().includes(`at ${name},`));
  }
  await eventually('its metric says so', async () => (await gauge('node-2')) === 1);
  expect(await gauge('node-1')).toBe(0);

  await restart({ KVSTORE_AUTH_TOKEN_FILE: null, KVSTORE_OPEN_ACCESS: 'true' });
  await untilAnswers(200);
  await restart({});
  await untilAnswers(401);
  await eventually('it is not named any more', async () => (await named()) === '');
}, 300_000);
