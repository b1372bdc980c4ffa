import { join } from 'node:path';
import { sourceTransform } from './source-transform.ts';

const root = join(import.meta.dirname, '../..');
const transform = sourceTransform(root);
const HOT = 'libs/raft/src/example.ts';

test('an import names the defining module, and later lines keep their numbers', () => {
  const source = "import {\n  assert as check,\n  type Clock,\n} from '@kvstore/std';\ncheck();";
  expect(transform(HOT, source)).toBe(
    `import { assert as check } from "${join(root, 'libs/std/src/assert.ts')}";\n\n\n\ncheck();`,
  );
});

test('a module keeps its own URL', () => {
  expect(transform(HOT, 'use(import.meta.url);')).toContain('kvUrl("libs/raft/src/example.js")');
});

test('private names become properties in hot libraries only', () => {
  const source = 'class A { /* 😀 */ #b = 1; c() { return this.#b; } }';
  expect(transform(HOT, source)).toBe(source.replaceAll('#', '$'));
  expect(transform('libs/config/src/example.ts', source)).toBe(source);
});

test('a subclass without private names does not keep those of its module private', () => {
  const source = 'class Failed extends Error {} class A { #b = 1; }';
  expect(transform(HOT, source)).toBe(source.replace('#', '$'));
});

test.each([
  'const link = "page.#top import.meta.url";',
  "const example = `\nimport { assert } from '@kvstore/std';\n`;",
  "import * as std from '@kvstore/std';",
  'const A = class extends B { #b = 1; };',
  'class A { #b; static is(a) { return #b in a; } }',
])('%j is not changed', (source) => {
  expect(transform(HOT, source)).toBe(source);
});
