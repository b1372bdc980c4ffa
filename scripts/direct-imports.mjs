/**
 * Rewrites imports from our own packages, so that each names the module that defines it and not the package's `index.ts`.
 *
 * Why: esbuild splits by files, and follows every re-export of an index. A thread that needs `MemoryBus` would load the NATS
 * client with it.
 */
import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const IMPORT = /^import \{([^}]*)\} from '@kvstore\/([\w-]+)';/gm;
const RE_EXPORT = /^export \{([^}]*)\} from '(\.[^']+)';/gm;

/** Relative to `root`. */
export const indexFiles = (root) => globSync('{libs,apps}/*/src/index.ts', { cwd: root });

/** @type {(root: string) => (source: string) => string} */
export function directImports(root) {
  const packages = new Map(
    indexFiles(root).map((index) => [index.split('/')[1], definitionsOf(join(root, index))]),
  );
  return (source) =>
    source.replace(IMPORT, (statement, list, name) => {
      const definitions = packages.get(name);
      if (definitions === undefined) return statement;
      const imports = bindingsOf(list).map(([exported, local]) => {
        const { original = exported, file = `@kvstore/${name}` } = definitions.get(exported) ?? {};
        return `import { ${original} as ${local} } from ${JSON.stringify(file)};`;
      });
      // The lines keep their numbers, for the messages of esbuild.
      return imports.join('') + statement.replace(/[^\n]/g, '');
    });
}

/** For each name that `index` re-exports: the file that has it, and its name there. */
function definitionsOf(index) {
  const statements = [...readFileSync(index, 'utf8').matchAll(RE_EXPORT)];
  return new Map(
    statements.flatMap(([, list, path]) =>
      bindingsOf(list).map(([original, name]) => [
        name,
        { original, file: join(dirname(index), path) },
      ]),
    ),
  );
}

/** `a, type B, c as d` gives `[a, a]` and `[c, d]`. */
function bindingsOf(list) {
  return list
    .split(',')
    .map((binding) => binding.trim().split(/\s+/))
    .filter(([first]) => first !== '' && first !== 'type')
    .map((words) => [words[0], words.at(-1)]);
}
