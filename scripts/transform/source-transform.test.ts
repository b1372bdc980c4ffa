import { join } from 'node:path';
import { sourceTransform } from './source-transform.ts';

const root = join(import.meta.dirname, '../..');
const transform = sourceTransform(root);
const MODULE = 'libs/consensus/raft/src/example.ts';

test('an import names the defining module, and later lines keep their numbers', () => {
  const source = "import {\n  assert as check,\n  type Clock,\n} from '@kvstore/std';\ncheck();";
  expect(transform(MODULE, source)).toBe(
    `import { assert as check } from "${join(root, 'libs/platform/std/src/assert.ts')}";\n\n\n\ncheck();`,
  );
});

test('a relative import of the index of a feature names the defining module', () => {
  const source = "import { holdName } from '../feed/apply/index.ts';";
  expect(transform('libs/features/src/sinks/example.ts', source)).toBe(
    `import { holdName as holdName } from "${join(root, 'libs/features/src/feed/apply/hold-name.ts')}";`,
  );
});

test('a module keeps its own URL', () => {
  expect(transform(MODULE, "use('😀', import.meta.url);")).toBe(
    `use('😀', ({ ...import.meta, url: kvUrl("libs/consensus/raft/src/example.js") }).url);`,
  );
});

test.each([
  'const link = "page.#top import.meta.url";',
  "const example = `\nimport { assert } from '@kvstore/std';\n`;",
  "import * as std from '@kvstore/std';",
  'class A { #b = 1; c() { return this.#b; } }',
])('%j is not changed', (source) => {
  expect(transform(MODULE, source)).toBe(source);
});
