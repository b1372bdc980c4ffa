/** `startStore` of `kvstore/testing`, with the bundles of this checkout. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, longTest } from '@kvstore/testing';
import { startStore } from '../../clients/typescript/testing/start-store.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const directory = directoryForEachTest();

/** A program that starts a store, writes to it and runs `rest`. Its temporary files are in `directory`. */
async function programWith(rest: string) {
  const source = new URL('../../clients/typescript/testing/start-store.ts', import.meta.url).href;
  const code = `const store = await (await import('${source}')).startStore();
    await store.client.put('a', 1);
    console.log(store.url);
    ${rest}`;
  const env = {
    PATH: process.env['PATH'],
    TMPDIR: directory.path,
    NODE_DISABLE_COMPILE_CACHE: '1',
    // The store must ignore this variable, or it would fail to start.
    KVSTORE_CONFIG: 'missing.yaml',
    KVSTORE_MEMTABLE_SIZE: 'invalid',
  };
  const program = spawn(process.execPath, ['--input-type=module', '--eval', code], { env });
  const exited = once(program, 'exit');
  const [line] = (await Promise.race([once(program.stdout, 'data'), exited])) as [unknown];
  return { program, exited, url: String(line).trim() };
}

const cleanedUp = () =>
  eventually('the data is removed', () => readdirSync(directory.path).length === 0);

test('a store stops, and its data is removed, when its parent is killed', async () => {
  const { program, url } = await programWith('process.stdin.resume();');
  try {
    expect(await (await fetch(`${url}/api/v1/keys/a`)).text()).toBe('1');
    expect(readdirSync(directory.path)).toHaveLength(1);
  } finally {
    program.kill('SIGKILL');
  }
  await cleanedUp();
  await expect(fetch(url)).rejects.toThrow('fetch failed');
});

longTest()('a store that is not closed lets its program end', async () => {
  expect(await (await programWith('')).exited).toEqual([0, null]);
  await cleanedUp();
});

longTest()('stores run side by side, and one with a dataDir keeps its data', async () => {
  const dataDir = join(directory.path, "it's data");
  const [durable, other] = await Promise.all([startStore({ dataDir }), startStore()]);
  await durable.client.put('a', 1);
  expect(await other.client.get('a')).toBeUndefined();
  await expect(startStore({ dataDir })).rejects.toThrow(/did not start:\n.*DATA_DIR/);
  await Promise.all([durable.close(), durable.close(), other.close()]);
  await expect(fetch(durable.url)).rejects.toThrow('fetch failed');

  const again = await startStore({ dataDir });
  expect(await again.client.get('a')).toMatchObject({ value: 1 });
  await again.close();
});

longTest()('under jsdom, the origin of the page may use the store', async () => {
  const origin = 'http://localhost:3000';
  Object.assign(globalThis, { location: { origin } });
  await using store = await startStore().finally(() =>
    Reflect.deleteProperty(globalThis, 'location'),
  );
  const answer = await fetch(`${store.url}/api/v1/keys`, { headers: { origin } });
  expect(answer.headers.get('access-control-allow-origin')).toBe(origin);
});

longTest()('a dataDir that is a file is refused with a remedy', async () => {
  await expect(startStore({ dataDir: import.meta.filename })).rejects.toThrow('Remove the file');
});

test('a misspelled option is refused', async () => {
  await expect(startStore({ datadir: 'data' } as object)).rejects.toThrow('no member datadir');
});

test('on Windows, the error names WSL 2', async () => {
  const { platform } = process;
  Object.defineProperty(process, 'platform', { value: 'win32' });
  const starting = startStore();
  Object.defineProperty(process, 'platform', { value: platform });
  await expect(starting).rejects.toThrow('WSL 2');
});
