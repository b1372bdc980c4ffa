/** An edge as a real process: in 256 MiB, cut off, restarted, and with configurations that it refuses. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, TcpProxy } from '@kvstore/testing';
import { MemoryCgroup } from '../support/host/memory-cgroup.ts';
import { killLeftovers, Member } from '../support/member.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const MIB = 1024 * 1024;
const directory = temporaryDirectory();
const group = MemoryCgroup.create(256 * MIB);
const token = randomBytes(16).toString('hex');
const tokenFile = join(directory.path, 'token');
const headers = { authorization: `Bearer ${token}` };
let source: Member;
let proxy: TcpProxy;

function folder(name: string): string {
  mkdirSync(join(directory.path, name), { recursive: true });
  return join(directory.path, name);
}

const following = (prefix: string): readonly string[] => [
  '--follow',
  `http://127.0.0.1:${proxy.port}`,
  '--prefix',
  prefix,
  '--mirror-token-file',
  tokenFile,
];
const protectedEdge = (prefix: string) => [...following(prefix), '--auth-token-file', tokenFile];
const isReady = async ({ rest }: Member) => (await fetch(`${rest}/readyz`, { headers })).ok;

async function put(key: string, body: string | Buffer, query = ''): Promise<void> {
  expect((await fetch(source.url(key, query), { method: 'PUT', body, headers })).ok).toBe(true);
}

beforeAll(async () => {
  writeFileSync(tokenFile, token);
  source = await Member.start({
    dataDir: folder('source'),
    args: ['--auth-token-file', tokenFile],
  });
  proxy = await TcpProxy.start(Number(new URL(source.rest).port));
});
afterEach(() => proxy.heal());
afterAll(async () => {
  await killLeftovers();
  await Promise.all([TcpProxy.closeAll(), group?.remove()]);
  directory.remove();
});

test('an edge serves reads and watches while it is cut off, also after a restart, and reports its age', async () => {
  const options = { dataDir: folder('cut-off'), args: protectedEdge('app/') };
  await put('app/a', '1');
  proxy.refuse();
  let edge = await Member.start(options);
  const write = await fetch(edge.url('app/own'), { method: 'PUT', body: '', headers });
  expect([await write.json(), await isReady(edge)]).toMatchObject([{ code: 'NOT_PRIMARY' }, false]);
  proxy.heal();
  await eventually('the edge is ready', () => isReady(edge));
  const read = (key: string) => fetch(edge.url(key), { headers });
  const since = (await read('app/a')).headers.get('kv-revision');
  await put('app/brief', '2', '?ttl=15s');
  await eventually('the key has come', async () => (await read('app/brief')).ok);
  proxy.blackHole();
  await edge.kill();
  await put('app/a', 'later');
  edge = await Member.start(options);
  expect([await (await read('app/a')).text(), await isReady(edge)]).toEqual(['1', true]);
  const watch = await fetch(`${edge.rest}/api/v1/watch/app/?from_revision=${since}`, {
    headers: { ...headers, accept: 'text/event-stream' },
  });
  const events = (watch.body as ReadableStream<Uint8Array>).getReader();
  let seen = '';
  const sees = async (text: RegExp): Promise<void> => {
    while (!text.test(seen)) {
      const { value } = await events.read();
      if (value === undefined) throw new Error(`the watch has ended: ${seen}`);
      seen += Buffer.from(value).toString();
    }
  };
  await sees(/"put"[^]*"expire"/);
  expect(Number((await read('app/a')).headers.get('kv-mirror-age'))).toBeGreaterThan(5);
  expect(await edge.metricsPage()).toMatch(/^kvstore_gateway_mirror_role\{.*"edge".*\} 1$/m);
  proxy.heal();
  await sees(/"later"/);
  await events.cancel();
  await edge.stop();
  const moved = await Member.startFails({ ...options, args: protectedEdge('other/') });
  expect(moved.output).toMatch(/is an edge of .*default\/app\//);
}, 120_000);

(group ? test : test.skip)(
  'in 256 MiB it copies and follows 160 MB, with values of 16 MiB (root, and a memory cgroup)',
  async () => {
    const values = [randomBytes(16 * MIB), randomBytes(300_000)] as const;
    const fill = async (part: string): Promise<void> => {
      for (let n = 0; n < 120; n++) await put(`big/${part}${n}`, values[n % 40 === 39 ? 0 : 1]);
    };
    await fill('a');
    const edge = await Member.start({
      dataDir: folder('small'),
      args: protectedEdge('big/'),
      cgroup: group,
    });
    await eventually('the edge is ready', () => isReady(edge), 90_000);
    await fill('b');
    await eventually(
      'the last key has come',
      async () => (await fetch(edge.url('big/b119'), { method: 'HEAD', headers })).ok,
      90_000,
    );
    for (const key of ['big/a39', 'big/b119']) {
      const value = await (await fetch(edge.url(key), { headers })).arrayBuffer();
      expect(values[0].equals(Buffer.from(value))).toBe(true);
    }
    expect(await edge.stop()).toBe(0);
  },
  170_000,
);

test.each<[string, () => readonly string[], RegExp]>([
  ['no protection of its own', () => following('app/'), /would serve the same keys without any/],
  ['a prefix alone', () => ['--prefix', 'app/'], /no effect without follow/],
  ['a peer, too', () => [...protectedEdge('a'), '--mirror-peer', source.rest], /only one of them/],
  [
    'a missing file',
    () => [...protectedEdge('a'), '--mirror-ca-file', 'none'],
    /mirror.ca_file: cannot read/,
  ],
])('an edge does not start with %s', async (_, args, says) => {
  const { code, output } = await Member.startFails({
    dataDir: folder('refused'),
    args: args(),
  });
  expect([code === 0, output]).toEqual([false, expect.stringMatching(says)]);
});

test('an edge does not start on a store with keys, and leaves them intact', async () => {
  const dataDir = folder('used');
  const used = await Member.start({ dataDir });
  await fetch(used.url('own'), { method: 'PUT', body: 'v' });
  await used.stop();
  const { output } = await Member.startFails({ dataDir, args: protectedEdge('app/') });
  expect(output).toMatch(/has keys of its own/);
  expect(await (await fetch((await Member.start({ dataDir })).url('own'))).text()).toBe('v');
});

test('a standby without protection does not follow a source that asks for a token', async () => {
  const args = ['--mirror-peer', source.rest, '--mirror-token-file', tokenFile];
  const { rest } = await Member.start({ dataDir: folder('open'), args });
  const answer = await fetch(`${rest}/api/v1/admin/mirror/follow`, { method: 'POST', body: '{}' });
  expect(await answer.text()).toMatch(/would serve its keys to anyone/);
});
