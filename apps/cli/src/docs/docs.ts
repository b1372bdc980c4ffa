/** `kvstore docs [PAGE]` prints the manual that is installed with the program. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { asksForHelp, checkPositionals, readArguments, UsageError } from '@kvstore/config';
import { nearestName, textTable } from '@kvstore/std';
import { CommandError } from '../command-error.ts';

const HELP = `Usage: kvstore docs [PAGE]

Prints a page of the manual as Markdown. PAGE is a name, such as security, or the path that a message shows.
Without PAGE, lists the pages and prints the path of their folder.
`;
/** Pages of the npm package that are outside the manual's folder. The container image does not have them. */
const OUTER_PAGES = new Map([
  ['readme', '../README'],
  ['changelog', '../CHANGELOG'],
]);
const USERS_PAGE = /^(start|build|operate|reference)\//;
const HINTED_PAGES_MAX = 5;
const OPTIONS = { help: { short: 'h' } };

/** Returns what the command prints. */
export function docs(line: readonly string[]): string {
  if (asksForHelp(line, OPTIONS)) return HELP;
  const { words } = readArguments(line, OPTIONS);
  checkPositionals('[PAGE]', words);
  const folder = manualFolder();
  const [given] = words;
  return given === undefined ? contents(folder) : readPage(folder, findPage(folder, given));
}

/** The manual is in the code's root folder, or two levels higher if that root is `dist/package`. */
function manualFolder(): string {
  const root = fileURLToPath(new URL('../../../../', import.meta.url));
  const folder = [join(root, 'docs'), join(root, '../../docs')].find(existsSync);
  if (folder !== undefined) return folder;
  throw new CommandError(
    'this installation has no manual: read the folder docs of the npm package or the repository',
  );
}

function contents(folder: string): string {
  const rows = listedNames(folder).map((name) => {
    const [, title = ''] = /^# (.*)/m.exec(readPage(folder, name)) ?? [];
    return [`  ${name}`, title];
  });
  return `The manual is in ${folder}. kvstore docs PAGE prints a page.\n\n${textTable(rows)}`;
}

/**
 * Resolves the user's input to a page name. Accepts a full name (`reference/runbook`), a name without
 * its folder (`runbook`), or a link from an alert (`docs/reference/runbook.md#kvstorenoleader`).
 * A page is also found under a folder that it had in an earlier version.
 */
function findPage(folder: string, given: string): string {
  const name = given.replace(/^docs\//, '').replace(/(\.md)?(#.*)?$/, '');
  const names = pageNames(folder);
  if (names.includes(name)) return name;
  if (names.includes(name.toLowerCase())) return name.toLowerCase();
  const inFolder = names.find((each) => basename(each) === basename(name) && !name.includes('..'));
  if (inFolder !== undefined) return inFolder;
  const hint = hintFor(folder, basename(name));
  throw new UsageError(`the manual has no page ${given}${hint}. kvstore docs lists the pages`);
}

/** Names the pages that have the word in a heading, or else the page with the nearest name. */
function hintFor(folder: string, word: string): string {
  const names = listedNames(folder);
  const hasHeading = (name: string) =>
    readPage(folder, name)
      .toLowerCase()
      .match(/^##? .*/gm)
      ?.some((heading) => heading.split(/\W+/).includes(word.toLowerCase()));
  const pages = names.filter((name) => USERS_PAGE.test(name) && hasHeading(name));
  if (pages.length > 0) return `; see ${pages.slice(0, HINTED_PAGES_MAX).join(', ')}`;
  const shortNames = names.map((name) => basename(name));
  const nearest = nearestName(word, shortNames);
  return nearest === undefined ? '' : `; the nearest is ${nearest}`;
}

function listedNames(folder: string): readonly string[] {
  return pageNames(folder).filter((name) => !name.startsWith('decisions/'));
}

function pageNames(folder: string): readonly string[] {
  const outer = [...OUTER_PAGES.keys()].filter((name) => existsSync(pagePath(folder, name)));
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.md'))
    .map((path) => path.slice(0, -'.md'.length))
    .concat(outer)
    .sort();
}

function readPage(folder: string, name: string): string {
  return readFileSync(pagePath(folder, name), 'utf8');
}

function pagePath(folder: string, name: string): string {
  return join(folder, `${OUTER_PAGES.get(name) ?? name}.md`);
}
