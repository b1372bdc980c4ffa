/**
 * Checks the manual against the `files` of package.json. `package/package.verify.test.ts` checks the
 * same in an installed package.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { brokenLinks, linksOf } from '../../scripts/docs/links.ts';
import { root } from '../support/member.ts';
import { matchesInCode, namedPages } from './manual.ts';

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

test('the index links to every page', () => {
  const linked = linksOf(root, 'docs/index.md').map(({ path }) => path);
  const pages = files.filter((file) => /^docs\/(?!decisions\/|index\.md).*\.md$/.test(file));
  expect(pages.filter((page) => !linked.includes(page))).toEqual([]);
});

test.each([
  'docs/build/config-from-git.md',
  'docs/start/tutorial.md',
  'docs/build/live-data.md',
  'docs/operate/compose.md',
  'docs/operate/setup.md',
  'docs/operate/recovery.md#when-a-disk-is-lost',
  'docs/operate/backups.md#restore',
])('the README links to %s', (task) => {
  expect(linksOf(root, 'README.md').map(({ link }) => link)).toContain(task);
});

test.each(['docs/start/tutorial.md', 'docs/operate/compose.md', 'docs/operate/recovery.md'])(
  'the Compose commands of %s name services that exist',
  (page) => {
    const text = readFileSync(join(root, page), 'utf8');
    const services = text.match(/(?<=^docker compose .*)\b[a-z]+-\d\b/gm) ?? [];
    const compose = readFileSync(join(root, 'docker-compose.yml'), 'utf8');
    expect(services).not.toEqual([]);
    expect(services.filter((name) => !compose.includes(`\n  ${name}:`))).toEqual([]);
  },
);

test('every page that a message names is packed', () => {
  const pages = namedPages();
  expect(pages).toEqual(
    expect.arrayContaining(['docs/operate/security.md', 'docs/reference/runbook.md']),
  );
  expect(pages.filter((page) => !files.includes(page))).toEqual([]);
});

test('messages name pages by manualPage(), which adds the command that prints them', () => {
  expect(matchesInCode(/^.*\w\.md\b/gm)).toEqual([]);
});

test('the guide has at most 35,000 words', () => {
  const guide = files.filter((file) => /^(README|docs\/(start|build|operate)\/.*)\.md$/.test(file));
  const words = guide.flatMap((page) => readFileSync(join(root, page), 'utf8').match(/\S+/g) ?? []);
  expect(words.length).toBeLessThanOrEqual(35_000);
});
