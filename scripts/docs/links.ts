/** The links of Markdown pages. `files` are the paths that a checkout or a package has, relative to `folder`. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Returns the relative links that lead to no file, folder or heading. */
export function brokenLinks(folder: string, files: readonly string[]): readonly string[] {
  const exists = (path: string): boolean => {
    const asFolder = join(path, '/');
    return files.some((file) => file === path || file.startsWith(asFolder));
  };
  return files
    .filter((file) => file.endsWith('.md'))
    .flatMap((page) =>
      linksOf(folder, page)
        .filter(({ path, anchor }) => !exists(path) || !hasAnchor(join(folder, path), anchor))
        .map(({ link }) => `${page}: ${link}`),
    );
}

interface Link {
  readonly link: string;
  /** The target, relative to `folder`. */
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
