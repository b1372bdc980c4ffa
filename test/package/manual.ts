/** Checks of the manual in a package. `files` are the paths that the package has, relative to `folder`. */
import { globSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root } from '../support/member.ts';

/** Returns the relative links that lead to no file, folder or heading of the package. */
export function brokenLinks(folder: string, files: readonly string[]): readonly string[] {
  const isShipped = (path: string): boolean =>
    files.some((file) => file === path || file.startsWith(join(path, '/')));
  return files
    .filter((file) => file.endsWith('.md'))
    .flatMap((page) =>
      linksOf(folder, page)
        .filter(({ path, anchor }) => !isShipped(path) || !hasAnchor(join(folder, path), anchor))
        .map(({ link }) => `${page}: ${link}`),
    );
}

interface Link {
  readonly link: string;
  /** The target, relative to the package. */
  readonly path: string;
  readonly anchor: string | undefined;
}

/** Returns the relative links of a page. */
export function linksOf(folder: string, page: string): readonly Link[] {
  const links = proseOf(join(folder, page)).match(/(?<=\]\()(?!\w+:)[^)\s]+/g) ?? [];
  return links.map((link) => {
    const [file, anchor] = link.split('#');
    return { link, path: file ? join(dirname(page), file) : page, anchor };
  });
}

function hasAnchor(file: string, anchor: string | undefined): boolean {
  if (anchor === undefined) return true;
  const headings =
    proseOf(file)
      .toLowerCase()
      .match(/(?<=^#+ ).*/gm) ?? [];
  return headings.some((text) => text.replaceAll(/[^\w -]/g, '').replaceAll(' ', '-') === anchor);
}

function proseOf(file: string): string {
  return readFileSync(file, 'utf8').replaceAll(/^```[^]*?^```/gm, '');
}

/** Returns the pages that messages, alerts and deployment files name. */
export function namedPages(): readonly string[] {
  const inMessages = matchesInCode(/(?<=manualPage\(')[^']+/g).map((name) => `docs/${name}.md`);
  const inDeployments = textsOf('deploy/**/*.*').flatMap(
    (text) => text.match(/\bdocs\/[\w/-]+\.md/g) ?? [],
  );
  return [...new Set([...inMessages, ...inDeployments])];
}

/** Searches the product's sources, without their comment lines. */
export function matchesInCode(pattern: RegExp): readonly string[] {
  return textsOf('{apps,libs,libs/*,clients}/*/src/**/*.{ts,tsx}').flatMap(
    (text) => text.replaceAll(/^ *(\/\/|\/?\*).*/gm, '').match(pattern) ?? [],
  );
}

function textsOf(pattern: string): readonly string[] {
  return globSync(pattern, { cwd: root })
    .filter((path) => !path.includes('.test') && statSync(join(root, path)).isFile())
    .map((path) => readFileSync(join(root, path), 'utf8'));
}
