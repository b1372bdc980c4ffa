/** The manual, by the `files` of package.json. `e2e/package.verify.test.ts` checks the same in an installed package. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../support/node-process.ts';
import { brokenLinks, matchesInCode, namedPages } from './manual.ts';

const ALWAYS_PACKED = ['README.md', 'LICENSE', 'package.json'];
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  files: readonly string[];
};
const patterns = manifest.files
  .filter((path) => !/^!?dist\//.test(path))
  .flatMap((path) => [path, `${path}/**`]);
const files = [...ALWAYS_PACKED, ...globSync(patterns, { cwd: root })];

test('every relative link of a packed page leads to one of the "files" of package.json', () => {
  expect(brokenLinks(root, files)).toEqual([]);
});

test('every page that a message names is packed', () => {
  const pages = namedPages();
  expect(pages).toEqual(
    expect.arrayContaining(['docs/operate/security.md', 'docs/operate/runbook.md']),
  );
  expect(pages.filter((page) => !files.includes(page))).toEqual([]);
});

test('messages name pages by manualPage(), which adds the command that prints them', () => {
  expect(matchesInCode(/^.*\w\.md\b/gm)).toEqual([]);
});
