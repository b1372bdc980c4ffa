/** The places where the product names a page of the manual. */
import { globSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../support/member.ts';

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
