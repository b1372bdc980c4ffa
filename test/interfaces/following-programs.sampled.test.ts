/** The programs of `env` and `watch --batch` while their store is down, restarts, compacts, or refuses them. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { amount, eventually, freePort, TcpProxy } from '@kvstore/testing';
import { HOUR_MS, shiftClocks } from '../faults/inject/clocks.ts';
import { preloaded } from '../faults/preloaded/preloaded.ts';
import { CLI_MAIN, kvstore } from '../support/command-line.ts';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const directory = directoryForEachTest();
const file = (name: string): string => join(directory.path, name);
const PRINT_PAIR = ['sh', '-c', 'echo "$HOST $PORT"; exec sleep 600'];
/** The recipe of the manual. */
const RENDER = ['sh', '-c', 'cat > app.json.new && mv app.json.new app.json'];
/** The test writes five times this many transactions. */
const STEP = amount(10, 100);
const TEST_MS = 300_000;

function start(port: number, options: string, program: readonly string[] = []) {
  const words = [...options.split(' '), ...(program.length > 0 ? ['--', ...program] : [])];
  const env = { PATH: process.env['PATH'], KVSTORE_ENDPOINTS: `127.0.0.1:${port}` };
  const child = spawn(process.execPath, [CLI_MAIN, ...words], { cwd: directory.path, env });
  const seen = { out: '', notices: '' };
  child.stdout.on('data', (chunk: Buffer) => (seen.out += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (seen.notices += chunk.toString()));
  const ended = once(child, 'close').then(([code]) => code as number | null);
  return {
    seen,
    ended,
    /** The numbers of each line. */
    pairs: () =>
      (seen.out.match(/.*\n/g) ?? []).map((line) => line.match(/\d+/g)?.map(Number) ?? []),
    async [Symbol.asyncDispose]() {
      child.kill();
      await ended;
    },
  };
}

test(
  'no program sees a mixed pair in transactions, across a restarted store and a compaction',
  async () => {
    const port = await freePort();
    const env = { ...preloaded(directory.path, 'clock'), KVSTORE_HTTP_PORT: String(port) };
    const startNode = () => Member.start({ dataDir: file('data'), env });
    const node = await startNode();
    await using kv = new KvClient(node.rest, { timeout: '1m' });
    let written = 0;
    const write = async (count: number): Promise<void> => {
      for (let i = 0; i < count; i++) {
        written++;
        await kv.atomic().set('app/a/host', written).set('app/b/port', written).commit();
      }
    };
    await Promise.all([write(1), kv.put('app/deleted', '')]);

    const proxy = await TcpProxy.start(port);
    await using restarted = start(proxy.port, 'env app/a app/b --watch --cache cache', PRINT_PAIR);
    await using each = start(proxy.port, 'watch app --batch');
    await using latest = start(proxy.port, 'watch app --batch --latest', ['cat']);
    await using _rendering = start(proxy.port, 'watch app --batch --latest', RENDER);
    const followers = [restarted, each, latest];
    const rendered = () =>
      existsSync(file('app.json')) ? readFileSync(file('app.json'), 'utf8') : '';
    const untilAllFollow = () =>
      eventually(
        'all programs have the last pair',
        () =>
          followers.every(({ pairs }) => pairs().at(-1)?.[1] === written) &&
          rendered().includes(`:${written}`),
      );
    await untilAllFollow();
    await write(2 * STEP - 1);

    await node.kill();
    await using stale = start(
      proxy.port,
      'env app/a app/b --watch --cache cache --timeout 500ms',
      PRINT_PAIR,
    );
    await eventually('it starts from the cache', () => stale.seen.out !== '');
    await eventually('it says so', () => stale.seen.notices.includes('stale state of revision'));
    expect(statSync(file('cache')).mode & 0o777).toBe(0o600);
    expect(await start(port, 'env app/a --cache none --timeout 50ms', ['true']).ended).toBe(4);
    expect(await start(port, 'env app/a --watch', ['true']).ended).toBe(4);
    followers.push(stale);
    await startNode();
    await write(STEP);
    await untilAllFollow();
    expect(each.pairs()).toHaveLength(written);

    proxy.refuse();
    proxy.cut();
    await kv.delete('app/deleted');
    await write(STEP);
    const { revision } = await kv.put('unrelated', 1);
    // The store keeps the last two minutes of history.
    shiftClocks(directory.path, HOUR_MS);
    await eventually('history is compacted', async () => {
      await kv.put('unrelated', 1);
      return (await kv.call('Compact', { revision })).oldest === revision;
    });
    proxy.heal();
    await write(STEP);
    await untilAllFollow();

    expect(rendered()).toBe(`{"a/host":${written},"b/port":${written}}\n`);
    for (const { pairs } of followers)
      expect(pairs().filter(([host, other]) => host === undefined || host !== other)).toEqual([]);
  },
  TEST_MS,
);

test('a refused login is an error, whatever the cache has', async () => {
  const token = 'the-token-of-the-administrator-0123456789';
  for (const name of ['token', 'token-of-store']) writeFileSync(file(name), token);
  const env = { KVSTORE_AUTH_TOKEN_FILE: file('token-of-store') };
  const { rest } = await Member.start({ dataDir: file('data'), env });
  await using kv = new KvClient(rest, { token, timeout: '1m' });
  await kv.put('app/a', 1);
  const options = ['--cache', file('cache'), '--token-file', file('token')];
  const run = () => kvstore(rest, 'env', 'app', ...options, '--', 'printenv', 'A');
  expect(await run()).toEqual({ code: 0, output: '1\n' });
  writeFileSync(file('token'), `not-${token}`);
  expect(await run()).toEqual({ code: 1, output: expect.stringMatching(/^kvstore: .*Log in/) });
});
