/** The examples of `docs/build/indexes.md` and the live query of `live-data.md`, word for word. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { transformSync } from 'esbuild';
import { KvClient } from '@kvstore/client';
import { root } from '../../support/member.ts';
import { codeOf } from '../../support/quick-start.ts';
import type { Store } from '../../support/store.ts';

const MANUAL = 'docs/build/indexes.md';
const run = promisify(execFile);

export function testIndexes(store: Store): void {
  const example = (heading: string, language: string): string =>
    codeOf(MANUAL, heading, language).replaceAll('http://127.0.0.1:8080', store.rest);
  const shell = (commands: string) =>
    run('sh', ['-ec', `kvstore() { "$NODE" dist/cli/main.js "$@"; }\n${commands}`], {
      cwd: root,
      env: { PATH: process.env['PATH'], NODE: process.execPath, KVSTORE_ENDPOINTS: store.rest },
    });
  afterAll(async () => {
    const kv = new KvClient(store.endpoints);
    const { indexes = [] } = await kv.call('IndexList', {});
    for (const { name = '' } of indexes) await kv.call('IndexRemove', { name });
  });

  test('the quick start, and the query in GraphQL', async () => {
    const withoutRevisions = (text: string) => text.replaceAll(/revision":\d+/g, '').trim();
    const { stdout } = await shell(example('Quick start', 'sh'));
    expect(withoutRevisions(stdout)).toContain(withoutRevisions(example('Quick start', 'text')));
    const answer = await fetch(`${store.rest}/graphql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ query: example('Query an index', 'graphql') }),
    });
    const index = { nodes: [{ key: 'u/2' }], nextCursor: null, totalCount: 1 };
    expect(await answer.json()).toMatchObject({ data: { index } });
    await expect(shell('kvstore index add age --prefix u/ --field /age')).rejects.toMatchObject({
      code: 3,
      stderr: expect.stringContaining('/age has the type number, not string') as string,
    });
  });

  test('a case-insensitive index on an array', async () => {
    const { stdout } = await shell(example('Arrays and case', 'sh'));
    expect(stdout.trim()).toBe(example('Arrays and case', 'text').trim());
  });

  test('the order of creation', async () => {
    const { stdout } = await shell(example('The order of creation', 'sh'));
    expect(stdout.trim()).toBe(example('The order of creation', 'text').trim());
  });

  test('the live query', async () => {
    const code = codeOf('docs/build/live-data.md', 'Live queries', 'ts')
      .replace('http://127.0.0.1:8080', store.rest)
      .replace("'kvstore/", "'@kvstore/");
    const words = ['--input-type=module', '--eval', code];
    const { stdout } = await run(process.execPath, words, { cwd: root });
    expect(stdout).toBe('put cards/1\ndelete cards/1\n');
  });

  test('the program', async () => {
    const source = example('In a program', 'ts').replace("'kvstore/", "'@kvstore/");
    const { code } = transformSync(source, { loader: 'ts' });
    const words = ['--input-type=module', '--eval', code];
    expect((await run(process.execPath, words, { cwd: root })).stdout).toBe('250\nlamp\n2\nsku\n');
  });
}
