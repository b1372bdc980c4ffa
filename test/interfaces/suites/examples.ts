/** Runs the examples of pages in order and word for word, and compares what they print with the `text` block after each. */
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { transformSync } from 'esbuild';
import { root } from '../../support/member.ts';
import { blocksOf } from '../../support/quick-start.ts';
import type { Store } from '../../support/store.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';

const run = promisify(execFile);
/** The examples below this heading need Java. `spark.verify.test.ts` runs them. */
const SPARK = 'Spark';

export function testExamplesOf(pages: readonly string[], store: Store): void {
  const directory = temporaryDirectory();
  const cwd = directory.path;
  beforeAll(() => {
    const program = `#!/bin/sh\nexec '${process.execPath}' '${root}/dist/cli/main.js' "$@"\n`;
    writeFileSync(join(cwd, 'kvstore'), program, { mode: 0o755 });
  });
  afterAll(() => directory.remove());

  async function outputOf(language: string, written: string): Promise<string> {
    const source = written.replaceAll('http://127.0.0.1:8080', store.rest);
    if (language === 'sh') {
      const env = { PATH: `${cwd}:${process.env['PATH']}`, KVSTORE_ENDPOINTS: store.rest };
      return (await run('bash', ['-c', `exec 2>&1\n${source}true`], { cwd, env })).stdout;
    }
    const { code } = transformSync(source.replace("'kvstore/", "'@kvstore/"), { loader: 'ts' });
    const words = ['--conditions=kvstore-source', '--input-type=module', '--eval', code];
    return (await run(process.execPath, words, { cwd: root })).stdout;
  }

  const blocks = pages
    .flatMap((page) => blocksOf(readFileSync(join(root, page), 'utf8')))
    .filter(({ heading }) => heading !== SPARK);
  const examples = blocks.flatMap((block, at) =>
    block.language === 'text' ? [] : { ...block, printed: blocks[at + 1]?.code },
  );
  test.each(examples)('$heading ($language)', async ({ language, code, printed }) => {
    expect((await outputOf(language, code)).trimEnd()).toBe(printed?.trimEnd());
  });
}
