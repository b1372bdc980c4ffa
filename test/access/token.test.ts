/** A store that asks for a token, with everything that talks to it. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { KvClient } from '@kvstore/client';
import { runCli } from '../support/command-line.ts';
import { Member, root } from '../support/member.ts';
import { pythonWith } from '../support/peers/python.ts';
import { directoryForAllTests } from '../support/test-directory.ts';

const run = promisify(execFile);
const ONE = 'first-token-0123456789';
const TWO = 'other+token/0123456789';

const directory = directoryForAllTests();
const file = join(directory.path, 'token');
let node: Member;

beforeAll(async () => {
  writeFileSync(file, `${ONE}\n`);
  const dataDir = join(directory.path, 'data');
  node = await Member.start({ dataDir, env: { KVSTORE_AUTH_TOKEN_FILE: file } });
});

/** Writes the file and waits until the store has read it. */
async function change(text: string, expected: Readonly<Record<string, number>>): Promise<void> {
  writeFileSync(file, text);
  for (const [token, status] of Object.entries(expected)) {
    const headers = { authorization: `Bearer ${token}` };
    while ((await fetch(`${node.rest}/api/v1/keys`, { headers })).status !== status)
      await sleep(20);
  }
}

test('a client without the token is refused at once, also for many concurrent calls', async () => {
  const kv = new KvClient(node.rest);
  const all = await Promise.allSettled(Array.from({ length: 20 }, (_, i) => kv.get(`k${i}`)));
  for (const each of all) {
    expect(each).toMatchObject({ status: 'rejected', reason: { code: 'UNAUTHENTICATED' } });
  }
  await expect(kv.watch('a').next()).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
  await kv.close();
});

test('a watch continues when its token is rotated, and ends when no valid token is left', async () => {
  let token = ONE;
  const kv = new KvClient(node.rest, { token: () => token });
  const constant = new KvClient(node.rest, { token: ONE });
  const watch = kv.watch({ prefix: 'w/' });
  const old = constant.watch({ prefix: 'w/' });
  await Promise.all([watch.ready, old.ready]);
  await kv.put('w/1', 'a');
  expect((await watch.next()).value?.key).toBe('w/1');
  expect((await old.next()).value?.key).toBe('w/1');
  await change(`${ONE}\n${TWO}\n`, { [ONE]: 200, [TWO]: 200 });
  token = TWO;
  await change(`${TWO}\n`, { [ONE]: 401, [TWO]: 200 });
  await kv.put('w/2', 'b');
  expect((await watch.next()).value?.key).toBe('w/2');
  await expect(old.next()).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
  await kv.close();
  await constant.close();
  await change(`${ONE}\n`, { [ONE]: 200 });
});

test('a call throws the error of the token function', async () => {
  const why = new Error('the vault is closed');
  const kv = new KvClient(node.rest, { token: () => Promise.reject(why) });
  await expect(kv.get('a')).rejects.toBe(why);
  await expect(kv.watch('a').next()).rejects.toBe(why);
  await kv.close();
});

test('the command line reads the token from a file', async () => {
  const kvstore = (words: readonly string[], env: Readonly<Record<string, string>> = {}) =>
    runCli(words, { env: { PATH: process.env['PATH'], KVSTORE_ENDPOINTS: node.rest, ...env } });
  const copy = join(directory.path, 'copy');
  await kvstore(['put', 'cli', 'v', '--token-file', file]);
  expect((await kvstore(['get', 'cli'], { KVSTORE_TOKEN_FILE: file })).stdout.trim()).toBe('v');
  const env = { KVSTORE_AUTH_TOKEN_FILE: file };
  writeFileSync(copy, (await kvstore(['export', 'cli'], env)).stdout);
  await kvstore(['import', copy], env);
  await expect(kvstore(['get', 'cli'])).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringContaining('--token-file or KVSTORE_TOKEN_FILE') as string,
  });
  const none = join(directory.path, 'none');
  await expect(kvstore(['get', 'cli', '--token-file', none])).rejects.toMatchObject({
    code: 2,
    stderr: `kvstore: cannot use the token in ${none}: there is no such file\n`,
  });
});

const python = pythonWith('dataclasses', 'http.client') ?? '';
(python === '' ? test.skip : test)('the client for Python sends the token (python3)', async () => {
  const program = `
from kvstore import KvClient, KvError
kv = KvClient('${node.rest}', token=lambda: '${ONE}')
watch = kv.watch('py')
kv.put('py', 'v')
print(next(watch).key, kv.get('py').value)
try:
    KvClient('${node.rest}', token='${TWO}').get('py')
except KvError as error:
    print(error.code)
`;
  const env = {
    ...process.env,
    PYTHONPATH: join(root, 'clients/python'),
    PYTHONDONTWRITEBYTECODE: '1',
  };
  const { stdout } = await run(python, ['-c', program], { env });
  expect(stdout.trim().split('\n')).toEqual(['py v', 'UNAUTHENTICATED']);
});
