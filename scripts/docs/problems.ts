/**
 * Finds broken links, dead paths and empty blocks in Markdown pages.
 *
 * Pages also put keys, routes and the reader's own files in backticks. So a word of code counts as
 * a path of the repository only in these cases:
 *   1. It begins with a top-level folder, as `libs/backup` does. It must then exist below the root
 *      or below the page's folder.
 *   2. It is inline, and names a source file with a folder, as `restore/start-over.ts` does. Some
 *      file's path must then end with it. Outside the users' pages, the file name alone counts too.
 */
import { readFileSync } from 'node:fs';
import { dirname, join, matchesGlob } from 'node:path';
import type { ParserOptions } from 'prettier';
import { parsers } from 'prettier/plugins/markdown';
import { brokenLinks } from './links.ts';

const WORD = /[\w.@*{},/-]*[\w*}/]/g;
const SOURCE_FILE = /\w\.(tsx?|mjs|cjs|go|py|proto|sh|md)$/;
const USERS_PAGE = /^(README|CHANGELOG|docs\/(start|build|operate|reference)\/)/;
const BUILD_OUTPUT = /\b(dist|node_modules)\b/;
/** Capitals stand for any name, as in `testdata/release-COMMIT`. */
const PLACEHOLDER = /\b[A-Z]{2,}(?=\/|$)/g;

/** The part of Prettier's syntax tree (mdast) that is read here. */
interface MarkdownNode {
  readonly type: string;
  readonly value?: string;
  readonly children?: readonly MarkdownNode[];
  readonly position: { readonly start: { readonly line: number } };
}

/** Returns one line for each problem. `files` are all files of the repository, relative to `root`. */
export async function findProblems(root: string, files: readonly string[]): Promise<string[]> {
  const problems = brokenLinks(root, files).map((link) => `${link} is a broken link`);
  const paths = [...new Set(files.flatMap(withFolders))];
  for (const page of files.filter((file) => file.endsWith('.md'))) {
    const text = readFileSync(join(root, page), 'utf8');
    const tree = (await parsers.markdown.parse(text, {} as ParserOptions)) as MarkdownNode;
    const nodes = leavesOf(tree);
    for (const [index, node] of nodes.entries()) {
      const place = `${page}:${node.position.start.line}`;
      if (isEmptyBlock(node, nodes[index + 1])) problems.push(`${place}: the block is empty`);
      for (const path of deadPaths(node, page, paths)) {
        problems.push(`${place}: ${path} does not exist`);
      }
    }
  }
  return problems;
}

function withFolders(path: string): readonly string[] {
  return path === '.' ? [] : [path, ...withFolders(dirname(path))];
}

function leavesOf(node: MarkdownNode): readonly MarkdownNode[] {
  return node.children?.flatMap(leavesOf) ?? [node];
}

/** A generated block stands between `<!-- name -->` and `<!-- /name -->`. */
function isEmptyBlock({ type, value = '' }: MarkdownNode, next: MarkdownNode | undefined): boolean {
  if (type === 'code') return value.trim() === '';
  return type === 'html' && /^<!-- (\S+) -->\s*<!-- \/\1 -->/.test(value + (next?.value ?? ''));
}

function deadPaths(node: MarkdownNode, page: string, paths: readonly string[]): readonly string[] {
  if (node.type !== 'code' && node.type !== 'inlineCode') return [];
  const words = node.value?.match(WORD) ?? [];
  return words.filter((word) => {
    if (BUILD_OUTPUT.test(word)) return false;
    const name = word.replace(/^(\.+\/)+/, '').replaceAll(PLACEHOLDER, '*');
    const hasFolder = name.includes('/');
    if (hasFolder && paths.includes(name.slice(0, name.indexOf('/')))) {
      return !matchesAny(paths, name) && !matchesAny(paths, join(dirname(page), name));
    }
    if (node.type === 'code' || !SOURCE_FILE.test(name)) return false;
    if (!hasFolder && USERS_PAGE.test(page)) return false;
    return (
      !paths.some((path) => `/${path}`.endsWith(`/${name}`)) && !matchesAny(paths, `**/${name}`)
    );
  });
}

function matchesAny(paths: readonly string[], name: string): boolean {
  const pattern = name.replace(/\/$/, '');
  if (!/[*{]/.test(pattern)) return paths.includes(pattern);
  return paths.some((path) => matchesGlob(path, pattern));
}
