import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { findProblems } from './problems.ts';

const SOURCES = ['libs/log/src/files/segment.ts', 'libs/log/test/log.test.ts', 'test/smoke.ts'];
const DESIGN = 'libs/log/DESIGN.md';

async function problemsOf(page: string, text: string): Promise<readonly string[]> {
  using root = mkdtempDisposableSync(join(tmpdir(), 'kv-pages-'));
  mkdirSync(join(root.path, dirname(page)), { recursive: true });
  writeFileSync(join(root.path, page), text);
  return await findProblems(root.path, [page, ...SOURCES]);
}

test.each([
  ['[Index](src/index.ts)', ': src/index.ts is a broken link'],
  ['# Log\n\n[Files](#files)', ': #files is a broken link'],
  ['# Log\n\nSee `libs/wal`.', ':3: libs/wal does not exist'],
  ['`libs/*/src/index.ts`', ':1: libs/*/src/index.ts does not exist'],
  ['```sh\nnode ./test/run.ts\n```', ':1: ./test/run.ts does not exist'],
  ['`disk/segment.ts`', ':1: disk/segment.ts does not exist'],
  ['`ment.ts`', ':1: ment.ts does not exist'],
  ['- Run:\n\n  ```sh\n\n  ```', ':3: the block is empty'],
  ['<!-- figures -->\n\n<!-- /figures -->', ':1: the block is empty'],
  ['<!-- figures -->\n<!-- /figures -->', ':1: the block is empty'],
])('%j is reported', async (text, problem) => {
  expect(await problemsOf(DESIGN, text)).toEqual([DESIGN + problem]);
});

test.each([
  '[Files](src/files)',
  '`libs/log/`, `libs/*/src` and `libs/NAME/test`',
  '`test/log.test.ts`, `files/segment.ts` and `segment.ts`',
  '`users/ada`, `/api/v1/keys` and `libs/log/dist/main.js`',
  '<!-- figures -->\n\nNone yet.\n\n<!-- /figures -->',
])('%j passes', async (text) => {
  expect(await problemsOf(DESIGN, text)).toEqual([]);
});

test("a page for users may name the reader's own file", async () => {
  expect(await problemsOf('docs/build/client.md', 'Save this as `cards.mjs`.')).toEqual([]);
});
