/**
 * Makes each import from one of our packages name the module that defines it, and not the package's `index.ts`.
 *
 * Why: esbuild splits by files, and follows every re-export of an index. A thread that needs `MemoryBus` would load the NATS
 * client with it.
 */
import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseSync, type StaticImport } from 'oxc-parser';
import type { Edit } from './edits.ts';

/** For each name that an index re-exports: the file that defines it, and its name there. */
type Origins = ReadonlyMap<string, { readonly file: string; readonly name: string }>;

/** Relative to `root`. */
export function indexFiles(root: string): string[] {
  return globSync(['{libs,libs/*,apps}/*/src/index.ts', 'libs/features/src/*/*/index.ts'], {
    cwd: root,
  });
}

/** The `importer` is relative to `root`. Features import each other's indexes by relative paths. */
export function directImports(root: string): (statement: StaticImport, importer: string) => Edit[] {
  const specifiers = new Map(indexFiles(root).map((index) => [index, specifierOf(index)]));
  const packages = new Map(
    [...specifiers].map(([index, specifier]) => [specifier, readOrigins(join(root, index))]),
  );
  return ({ start, end, moduleRequest, entries }, importer) => {
    const request = moduleRequest.value;
    const specifier = request.startsWith('.')
      ? specifiers.get(join(dirname(importer), request))
      : request;
    const origins = specifier === undefined ? undefined : packages.get(specifier);
    if (origins === undefined || entries.length === 0) return [];
    let text = '';
    for (const { importName, localName, isType } of entries) {
      if (isType) continue;
      // A namespace import needs the whole index.
      if (importName.name === null) return [];
      const inIndex = { file: moduleRequest.value, name: importName.name };
      const { file, name } = origins.get(importName.name) ?? inIndex;
      text += `import { ${name} as ${localName.value} } from ${JSON.stringify(file)};`;
    }
    return [{ start, end, text }];
  };
}

/**
 * The import specifier of an index file, such as `@kvstore/std`, or
 * `@kvstore/features/quotas/apply` for a part of a feature.
 */
function specifierOf(index: string): string {
  return dirname(index).replace(/^.*\/([^/]+)\/src/, '@kvstore/$1');
}

function readOrigins(index: string): Origins {
  const { staticExports } = parseSync(index, readFileSync(index, 'utf8')).module;
  const origins = new Map<string, { file: string; name: string }>();
  for (const { moduleRequest, importName, exportName } of staticExports.flatMap(
    (each) => each.entries,
  )) {
    if (!moduleRequest?.value.startsWith('.')) continue;
    if (importName.name === null || exportName.name === null) continue;
    const file = join(dirname(index), moduleRequest.value);
    origins.set(exportName.name, { file, name: importName.name });
  }
  return origins;
}
