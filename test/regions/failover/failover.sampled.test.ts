/** Clients and the command line that know both regions, when the primary changes. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { type Fetch, KvClient } from '@kvstore/client';
import { eventually, longTest } from '@kvstore/testing';
import { runCli } from '../../support/command-line.ts';
import { Member, root } from '../../support/member.ts';
import { pythonWith } from '../../support/peers/python.ts';
import type { ProcessRegion } from '../../support/clusters/regions.ts';
import { failoverOf, WitnessedRegions } from '../../support/clusters/witnessed-regions.ts';
import { directoryForAllTests } from '../../support/test-directory.ts';

/** Long enough for a busy machine to cause no failover. */
const TIMES = { KVSTORE_FAILOVER_PROMISE: '12s', KVSTORE_FAILOVER_WAIT: '15s' };
const directory = directoryForAllTests();
let sites: WitnessedRegions;
let primary: ProcessRegion;
let standby: ProcessRegion;

beforeAll(async () => {
  sites = await WitnessedRegions.start(directory.path, () => ({ env: TIMES }));
});

beforeEach(async () => {
  primary = await sites.untilProtected();
  standby = sites.other(primary);
});

async function switchOver(): Promise<void> {
  await standby.catchUp();
  await eventually(
    'it is promoted',
    async () => (await standby.mirror('promote'))['role'] === 'primary',
  );
  await eventually('it serves', async () => (await failoverOf(standby))['serving'] === true);
}

async function kvstore(...words: readonly string[]): Promise<string> {
  return (await run(...words)).stdout;
}

function run(...words: readonly string[]) {
  const env = { PATH: process.env['PATH'], KVSTORE_ENDPOINTS: `${primary.url},${standby.url}` };
  return runCli(words, { env });
}

test('a client follows a switchover, and its watches and locks learn that history has changed', async () => {
  await using kv = new KvClient([standby.url, primary.url], { timeout: '30s' });
  await kv.put('a', 'old');
  const [plain, current] = [kv.watch('a'), kv.watch('a', { current: true })];
  await Promise.all([plain.ready, current.next(), current.ready]);
  const lock = await kv.lock('job', { ttl: '10m' });

  await switchOver();
  await kv.put('a', 'new');
  expect((await kv.get('a'))?.value).toBe('new');
  await expect(plain.next()).rejects.toMatchObject({ code: 'REVISION_COMPACTED' });
  for await (const event of current) if (event.type === 'put' && event.entry.value === 'new') break;
  await eventually('the lock is lost', () => lock.signal.aborted);
  expect((await kv.lock('job')).revision).toBeGreaterThan(lock.revision);
});

longTest()('a write whose answer is lost is not applied again by the new primary', async () => {
  let tries = 0;
  const losing: Fetch = async (url, request) => {
    const answer = await fetch(url, request);
    if (url.endsWith('/livez') || ++tries > 1) return answer;
    await switchOver();
    throw new Error('the answer is lost');
  };
  const kv = new KvClient([primary.url, standby.url], { fetch: losing, timeout: '100s' });
  const operations = [{ type: 'add', key: 'sum', by: 1 }] as const;
  await expect(kv.call('Transaction', { operations })).rejects.toMatchObject({
    code: 'COMMIT_UNKNOWN',
    details: { promoted: true },
  });
  expect((await kv.get('sum'))?.version).toBe(1);

  // A write that was first sent after the promotion cannot be in the copy.
  const retry = (age: string) =>
    fetch(`${standby.url}/api/v1/keys/later`, {
      method: 'PUT',
      headers: { 'kv-retry-age': age },
    });
  await eventually('a young retry is applied', async () => (await retry('100')).ok);
  expect((await retry('3600000')).status).toBe(504);
  expect((await retry('soon')).status).toBe(400);
});

longTest()('the command line follows, and exports what a former primary has', async () => {
  const { revision } = JSON.parse(await kvstore('put', 'b', 'before', '-o', 'json')) as {
    revision: number;
  };
  const large = 'large'.repeat(80_000);
  // The client reads the second key by GraphQL, because a URL cannot name it.
  await using kv = new KvClient(primary.url);
  for (const key of ['large', '..']) await kv.put(key, large);
  await switchOver();
  await kvstore('put', 'b', 'after');
  await kvstore('quota', 'set', 'shop', '--keys', '1');
  expect(await kvstore('get', 'b')).toContain('after');
  const old = ['--endpoints', primary.url];
  expect(await kvstore('status', ...old)).toMatch(
    /failover +not serving: the other region has taken over/,
  );
  expect(await kvstore('failover', 'status', ...old)).toMatch(/phase +yielded/);
  const { stdout, stderr } = await run('mirror', 'export', '--from', String(revision), ...old);
  expect(stdout).toContain('before');
  expect(stdout.split(large)).toHaveLength(3);
  expect(stderr).toContain('The quota of the namespace shop exists only in the other region.');
});

const python = pythonWith('json');

(python === undefined ? test.skip : longTest())(
  'the client for Python follows, and its watch and lock learn of it',
  async () => {
    const program = `
import sys
from kvstore import KvClient, KvError
kv = KvClient(sys.argv[1:], timeout=60)
watch, lock = kv.watch('p'), kv.lock('held', ttl=600)
print('ready', flush=True)
try:
    next(watch)
except KvError as error:
    kv.put('p', 'v')
    print(error.code, lock.lost.wait(60), kv.get('p').value)`;
    const env = {
      PYTHONPATH: join(root, 'clients/python'),
      PYTHONDONTWRITEBYTECODE: '1',
      PATH: process.env['PATH'],
    };
    const running = promisify(execFile)(
      python as string,
      ['-c', program, standby.url, primary.url],
      { env, timeout: 90_000 },
    );
    await Promise.race([running, once(running.child.stdout as Readable, 'data')]);
    await switchOver();
    expect((await running).stdout).toBe('ready\nREVISION_COMPACTED True v\n');
  },
);

longTest().each([
  [{ KVSTORE_MIRROR_PEER: undefined }, 'needs mirror.peer'],
  [{ KVSTORE_FAILOVER_WITNESS: 'http://127.0.0.1:1' }, 'names the other region'],
  [{ KVSTORE_FAILOVER_WAIT: '30s' }, 'Set at least 37500ms'],
  [{ KVSTORE_FAILOVER_TOKEN_FILE: 'absent' }, 'failover.token_file: cannot read'],
])('a node does not start with %j', async (wrong, message) => {
  const given = {
    KVSTORE_MIRROR_PEER: 'http://127.0.0.1:1',
    KVSTORE_FAILOVER_WITNESS: 'http://127.0.0.1:2',
    ...wrong,
  };
  const env = JSON.parse(JSON.stringify(given)) as Record<string, string>;
  const { code, output } = await Member.startFails({ dataDir: directory.path, env });
  expect([code === 0, output]).toEqual([false, expect.stringContaining(message)]);
});
