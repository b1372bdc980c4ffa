/** `npm run map-trace` on positions in the real bundles. */
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../support/member.ts';

/** Source files, each with the start of a string that only it has. The second is in the command line's bundle. */
const STRINGS = [
  ['apps/consensus/src/sole-consensus.ts', 'a standalone node must have founded'],
  ['apps/cli/src/docs/docs.ts', 'this installation has no manual'],
] as const;

/** `FILE:LINE:COLUMN` of the quote that opens the string, in the first of `files` that has it. */
function positionOf(start: string, files: readonly string[]): string {
  for (const file of files) {
    const lines = readFileSync(join(root, file), 'utf8').split('\n');
    const index = lines.findIndex((line) => line.includes(start));
    if (index >= 0) return `${file}:${index + 1}:${lines[index]!.indexOf(start)}`;
  }
  throw new Error(`no file has "${start}"`);
}

test('positions in the package are mapped to their source lines and columns', () => {
  const bundles = globSync('dist/package/{dist/cli,modules/kvstore}/*.js', { cwd: root });
  const input = STRINGS.map(([, start]) => `at f (/app/${positionOf(start, bundles)})`).join('\n');
  const output = execFileSync(process.execPath, ['scripts/trace/main.ts'], { cwd: root, input });
  expect(String(output).split('\n')).toEqual(
    STRINGS.map(([source, start]) => `at f (${positionOf(start, [source])})`),
  );
});
