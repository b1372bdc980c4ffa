/** The code blocks of the manual, which tests run word for word: what users copy has to work. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './member.ts';

export interface Block {
  readonly heading: string;
  readonly language: string;
  readonly code: string;
}

/** The one block of `language` below `heading`, up to the next heading. `page` is a path in the repository. */
export function codeOf(page: string, heading: string, language: string): string {
  const blocks = blocksOf(readFileSync(join(root, page), 'utf8'));
  const found = blocks.filter((each) => each.heading === heading && each.language === language);
  const [block] = found;
  if (block === undefined || found.length > 1) {
    throw new Error(`${page} has ${found.length} blocks of ${language} below "${heading}", not 1`);
  }
  return block.code;
}

export function blocksOf(markdown: string): readonly Block[] {
  const blocks: Block[] = [];
  let heading = '';
  let open: { readonly language: string; readonly lines: string[] } | undefined;
  for (const line of markdown.split('\n')) {
    if (open !== undefined) {
      if (line === '```') {
        blocks.push({ heading, language: open.language, code: `${open.lines.join('\n')}\n` });
        open = undefined;
      } else {
        open.lines.push(line);
      }
    } else if (line.startsWith('```')) {
      open = { language: line.slice(3), lines: [] };
    } else if (/^#+ /.test(line)) {
      heading = line.replace(/^#+ /, '');
    }
  }
  return blocks;
}

/** All blocks of `language` in a page, also those within a list, without their indentation. */
export function everyCodeOf(page: string, language: string): readonly string[] {
  const block = new RegExp(`^( *)\`{3}${language}\n([^]*?)^\\1\`{3}$`, 'gm');
  return [...readFileSync(join(root, page), 'utf8').matchAll(block)].map(([, indent, code = '']) =>
    code.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
  );
}

/** Points an example at `url`. Sessions and caches get a timeout, because their own limits need an idle machine. */
export function exampleFor(url: string, code: string): string {
  return code
    .replace(/(KeyvKvStore\('[^']*')\)/, "$1, { timeout: '1m' })")
    .replace(/sessionStore\('[^']*', \{/, "$& timeout: '1m',")
    .replaceAll('http://127.0.0.1:8080', url);
}
