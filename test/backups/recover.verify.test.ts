/** All but one node of a cluster are lost. What is left becomes a cluster again, by the commands of the manual. */
import { spawnSync } from 'node:child_process';
import { readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { Cluster } from '../support/cluster.ts';
import { CLI_MAIN } from '../support/command-line.ts';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const KEYS = 50;
const directory = directoryForEachTest();

const put = (origin: string, key: string): Promise<Response> =>
  fetch(`${origin}/api/v1/keys/${key}`, {
    method: 'PUT',
    headers: { 'idempotency-key': key },
    body: key,
  });

const recover = (...words: readonly string[]) =>
  spawnSync(process.execPath, [CLI_MAIN, 'recover', ...words], {
    encoding: 'utf8',
  });

test('one directory that is left serves every write that its node had, and grows again', async () => {
  const dataDir = join(directory.path, 'data');
  const lost = await Cluster.start({ dataDir, args: ['--no-restart'] });
  const [http] = lost.http as readonly [string];
  const keys = Array.from({ length: KEYS }, (_, i) => `key-${i}`);
  const answers = await Promise.all(keys.map(async (key) => (await put(http, key)).json()));
  const lease = await fetch(`${http}/api/v1/leases`, {
    method: 'POST',
    body: JSON.stringify({ ttl: '5s' }),
  });
  const { lease: id } = (await lease.json()) as { readonly lease: number };
  const leased = await fetch(`${http}/api/v1/keys/leased?lease=${id}`, { method: 'PUT', body: '' });
  expect(leased.status).toBe(201);
  await lost.untilEqual();
  await lost.kill(...lost.names('consensus', 'storage'));
  await lost.stop();
  renameSync(join(dataDir, 'node-3'), join(directory.path, 'old-node-3'));
  rmSync(join(dataDir, 'node-1'), { recursive: true });

  const told = recover('--data-dir', dataDir);
  expect(told.stderr).toBe('');
  expect(told.stdout).toMatch(/may be missing .* that node-1, node-3 acknowledged/);
  expect(readdirSync(dataDir)).not.toContain('standalone');
  expect(recover('--data-dir', dataDir, '--yes')).toMatchObject({ status: 0, stderr: '' });

  const node = await Member.start({ dataDir: directory.path, args: ['--node-id', 'node-2'] });
  await expectAll(node.rest, keys, answers);
  expect((await put(node.rest, 'by-one')).status).toBe(201);
  await node.kill();

  expect(await Cluster.commandOn(dataDir, 'adopt')).toMatchObject({ code: 0 });
  const cluster = await Cluster.start({ dataDir });
  for (const words of [['add'], ['add']]) {
    expect(await cluster.command(...words)).toMatchObject({ code: 0 });
  }
  const [now] = cluster.http as readonly [string];
  await expectAll(now, keys, answers);
  expect((await fetch(`${now}/api/v1/keys/by-one`)).status).toBe(200);
  expect((await fetch(`${now}/api/v1/keys/leased`)).status).toBe(404);
  cluster.expectAllRun();

  // The old node-3 comes back, under the name and with the secret of the new one.
  const processes = cluster.names('consensus', 'storage').filter((name) => name.endsWith('-3'));
  for (const name of processes) {
    expect(await cluster.command('stop', name)).toMatchObject({ code: 0 });
  }
  rmSync(join(dataDir, 'node-3'), { recursive: true });
  renameSync(join(directory.path, 'old-node-3'), join(dataDir, 'node-3'));
  await cluster.startAgain(...processes);
  await eventually('the old node is refused', () =>
    ['this member does not take part', 'it serves nothing'].every((line, i) =>
      cluster.log(processes[i] as string).includes(line),
    ),
  );
  expect((await put(now, 'later')).status).toBe(201);
});

/** Checks the values, and the answers to the same requests with the same idempotency keys. */
async function expectAll(
  origin: string,
  keys: readonly string[],
  answers: readonly unknown[],
): Promise<void> {
  for (const [i, key] of keys.entries()) {
    expect(await (await fetch(`${origin}/api/v1/keys/${key}`)).text()).toBe(key);
    expect(await (await put(origin, key)).json()).toEqual(answers[i]);
  }
}
