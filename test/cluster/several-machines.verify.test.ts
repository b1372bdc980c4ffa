/** The cluster of docs/reference/several-machines.md, from its configuration to the loss of most machines. */
import { execFile } from 'node:child_process';
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { eventually } from '@kvstore/testing';
import { Machines } from '../support/clusters/machines.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const ADDRESSES = [2, 3, 4].map((i) => `127.0.0.${i}`);
const [first, second, third] = ADDRESSES as [string, string, string];
const NODES = ADDRESSES.map((address, i) => `node-${i + 1}=${address}`);
const KEY = '/api/v1/keys/greeting';
const onLinux = process.platform === 'linux' ? test : test.skip;
const run = promisify(execFile);

let directory: ReturnType<typeof temporaryDirectory>;
let machines: Machines;

beforeEach(async () => {
  directory = temporaryDirectory();
  machines = await Machines.in(directory.path);
});
afterEach(async () => {
  await machines.kill(...ADDRESSES);
  directory.remove();
});

async function startAll(layout?: 'nodes') {
  await Promise.all(ADDRESSES.map((address) => machines.startNats(address)));
  return ADDRESSES.flatMap((address) => machines.startServices(address, layout));
}

const url = (address: string, path: string): string =>
  `http://${address}:${machines.httpPort}${path}`;

const untilReady = (addresses: readonly string[]): Promise<void> =>
  eventually(
    'every gateway is ready',
    async () => {
      const answers = addresses.map((address) => fetch(url(address, '/readyz')));
      const settled = await Promise.allSettled(answers);
      return settled.every((each) => each.status === 'fulfilled' && each.value.ok);
    },
    90_000,
  );

/**
 * Returns the first answer that is not an outage error. On a busy machine, another election can
 * follow the first.
 */
async function readAt(address: string): Promise<string> {
  let text = '';
  await eventually(`${address} serves a read`, async () => {
    const answer = await fetch(url(address, KEY));
    text = await answer.text();
    return answer.status !== 503 && answer.status !== 504;
  });
  return text;
}

onLinux('three machines serve, and go on when one of them is gone', async () => {
  machines.kvstore('configure', ...machines.portFlags, ...NODES);
  await startAll();
  await untilReady(ADDRESSES);
  expect((await fetch(url(first, KEY), { method: 'PUT', body: 'hello' })).status).toBe(201);
  expect(await readAt(third)).toBe('hello');

  await machines.kill(first);
  await eventually('a write on what is left', async () => {
    const put = await fetch(url(second, KEY), { method: 'PUT', body: 'still here' });
    return put.ok;
  });
  expect(await readAt(third)).toBe('still here');

  // All machines but the third are lost permanently.
  await machines.kill(...ADDRESSES);
  const former = join(directory.path, 'former-machines');
  renameSync(machines.path(), former);
  machines.kvstore('configure', ...machines.portFlags, `node-3=${third}`);
  const data = machines.path(third, 'data');
  renameSync(join(former, third, 'data'), data);
  const recover = ['recover', '--data-dir', data, '--member'];
  expect(machines.kvstore(...recover)).toContain('--member --yes');
  machines.kvstore(...recover, '--yes');
  await machines.startNats(third);
  machines.startServices(third);
  await untilReady([third]);
  expect(await readAt(third)).toBe('still here');

  machines.kvstore('configure', `node-4=${second}`);
  await machines.stopNats(third);
  await machines.startNats(third);
  await machines.startNats(second);
  machines.startServices(second);
  await untilReady([third]);
  const member = ['member', 'add', 'node-4', '--endpoints', url(third, ''), '--timeout', '60s'];
  machines.kvstore(...member);
  await untilReady([second]);
  expect(await readAt(second)).toBe('still here');
});

onLinux(
  'the same machines run one process for each node, with all data and links between them',
  async () => {
    machines.kvstore('configure', ...machines.portFlags, ...NODES);
    await startAll();
    await untilReady(ADDRESSES);
    expect((await fetch(url(first, KEY), { method: 'PUT', body: 'hello' })).status).toBe(201);

    expect(machines.kvstore('configure', '--layout', 'nodes')).toContain('kvstore@node');
    await machines.stopAll();
    const nodes = await startAll('nodes');
    await untilReady(ADDRESSES);
    expect(await readAt(third)).toBe('hello');
    await eventually('a leader has links to both others', () =>
      nodes.some(
        ({ output }) => new Set(output.match(/link to node-\d at 127\S+ is open/g)).size === 2,
      ),
    );
    await machines.kill(first);
    await eventually('a write on what is left', async () => {
      const put = await fetch(url(second, KEY), { method: 'PUT', body: 'still here' });
      return put.ok;
    });
    expect(await readAt(third)).toBe('still here');
  },
);

onLinux('three machines with --tls speak it to each other, and to clients', async () => {
  machines.kvstore('configure', ...machines.portFlags, '--tls', ...NODES);
  await startAll();
  const curl = async (address: string, path: string, ...words: readonly string[]) => {
    const ca = machines.path('secrets/tls/ca.crt');
    const url = `https://${address}:${machines.httpPort}${path}`;
    return (await run('curl', ['-sS', '--fail', '--cacert', ca, ...words, url])).stdout;
  };
  await eventually(
    'every gateway is ready',
    async () => {
      const answers = ADDRESSES.map((address) => curl(address, '/readyz'));
      return (await Promise.allSettled(answers)).every(({ status }) => status === 'fulfilled');
    },
    90_000,
  );
  await curl(first, KEY, '-X', 'PUT', '--data-binary', 'hello');
  expect(await curl(third, KEY)).toBe('hello');
});
