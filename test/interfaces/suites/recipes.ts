/**
 * Checks what the programs of the client's manual print. `test/package/examples.ts` compiles them
 * against the installed package.
 */
import { execFile, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { transformSync } from 'esbuild';
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { root } from '../../support/member.ts';
import { codeOf, exampleFor } from '../../support/quick-start.ts';
import type { Store } from '../../support/store.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';

const run = promisify(execFile);

/** The pages of the examples that are not in the client's guide, by heading. */
const PAGES: Readonly<Record<string, string>> = {
  'A lock around a job': 'docs/build/jobs.md',
  'A plain service': 'docs/build/config-from-git.md',
  'Streams and files': 'docs/reference/client-calls.md',
  'keyv and cache-manager': 'docs/reference/client-adapters.md',
  'unstorage, Nitro and Nuxt': 'docs/reference/client-adapters.md',
  'Sessions of Express and Fastify': 'docs/reference/client-adapters.md',
};

export function testRecipes(store: Store): void {
  const files = temporaryDirectory();
  let kv: KvClient;
  beforeAll(() => {
    kv = new KvClient(store.endpoints);
  });
  afterAll(() => files.remove());

  /** `more` is code that a user would add below the example. */
  function wordsFor(heading: string, more = ''): readonly string[] {
    const example = codeOf(PAGES[heading] ?? 'docs/build/client.md', heading, 'ts');
    const source = exampleFor(store.rest, example).replaceAll(
      "'kvstore/client",
      "'@kvstore/client",
    );
    const { code } = transformSync(source, { loader: 'ts' });
    return ['--input-type=module', '--eval', code + more];
  }

  async function outputOf(heading: string, more?: string): Promise<string[]> {
    const { stdout } = await run(process.execPath, wordsFor(heading, more), { cwd: root });
    return stdout.trim().split('\n');
  }

  test('quick start', async () => {
    expect(await outputOf('Quick start')).toEqual([
      expect.stringMatching(/^Ada \d+ 20\d\d-/),
      "[ undefined, undefined, { name: 'Ada' } ]",
      'true',
      'Key user:123 changed: delete',
    ]);
  });

  test('configuration follows each change', async () => {
    await kv.put('prod/shared/db', { host: 'db-1', port: 5432 });
    const words = wordsFor('A plain service').map((word) =>
      word.replace('.config-cache', files.path),
    );
    const program = spawn(process.execPath, words, { cwd: root });
    let [told, errors] = ['', ''];
    program.stdout.on('data', (chunk: Buffer) => (told += chunk.toString()));
    program.stderr.on('data', (chunk: Buffer) => (errors += chunk.toString()));
    try {
      await eventually('it has what is there', () => told.includes('db-1 false'));
      await kv.put('prod/shop/db/host', Buffer.from('{bad'), { contentType: 'application/json' });
      await eventually('it names the invalid value', () => errors.includes('"prod/shop/db/host"'));
      await kv.put('prod/shop/db/host', 'db-2');
      await eventually('it has what came', () => told.includes('db-2 false'));
      await kv.delete('prod/shop/db/host');
      await eventually('it has dropped what went', () => told.endsWith('db-1 false\n'));
    } finally {
      program.kill();
    }
  });

  test('a session that has ended is not recreated, and extending writes no data', async () => {
    const told = await outputOf(
      'A session store',
      `
    await sessions.create('a', { cart: 0 });
    await Promise.all([sessions.extend('a'), sessions.save('a', { cart: 1 })]);
    console.log((await sessions.read('a')).cart);
    await sessions.end('a');
    await sessions.save('a', { cart: 2 }).catch(({ code }) => console.log(code));
    console.log(await sessions.extend('a'), await sessions.read('a'));
    `,
    );
    expect(told).toEqual(['1', 'CONDITION_FAILED', 'false undefined']);
  });

  test('a lock around a job', async () => {
    expect(await outputOf('A lock around a job')).toEqual(['nobody else imports now']);
    expect(await kv.count('locks/import')).toBe(0);
  });

  test('a rate limit counts the requests of all programs', async () => {
    const ask = `
    const passed = await Promise.all(Array.from({ length: 8 }, () => mayPass('ann', 10)));
    console.log(passed.filter(Boolean).length);
  `;
    const answers = await Promise.all([
      outputOf('A rate limit', ask),
      outputOf('A rate limit', ask),
    ]);
    const passed = answers.flat().map(Number);
    expect((passed[0] ?? 0) + (passed[1] ?? 0)).toBe(10);
  });

  test('streams and files', async () => {
    const words = wordsFor('Streams and files').map((word) =>
      word
        .replace('logo.png', join(root, 'README.md'))
        .replace('copy.png', join(files.path, 'copy')),
    );
    const { stdout } = await run(process.execPath, words, { cwd: root });
    const bytes = readFileSync(join(root, 'README.md'));
    expect(stdout).toContain(`logo ${bytes.length} true\n`);
    expect(readFileSync(join(files.path, 'copy'))).toEqual(bytes);
  });

  test('a cache of keyv', async () => {
    expect(await outputOf('keyv and cache-manager')).toEqual(['{ is: 3 }']);
  });

  test('a storage of unstorage', async () => {
    expect(await outputOf('unstorage, Nitro and Nuxt')).toEqual(["[ 'users:ada' ]"]);
  });

  test('a middleware for sessions', async () => {
    const told = await outputOf('Sessions of Express and Fastify', 'console.log(sessions.length);');
    expect(told).toEqual(['3']);
  });
}
