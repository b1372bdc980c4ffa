/**
 * All changes that bundling makes to our own sources (ADR 19). The transform works on the syntax
 * tree, so strings and comments stay as they are.
 */
import { parseSync, type Span } from 'oxc-parser';
import { directImports } from './direct-imports.ts';
import { applyEdits, type Edit } from './edits.ts';

/** The `path` of a module is relative to `root`. */
export function sourceTransform(root: string): (path: string, source: string) => string {
  const importDirectly = directImports(root);
  return (path, source) => {
    const parsed = parseSync(path, source);
    // esbuild reports the syntax error.
    if (parsed.errors.length > 0) return source;
    return applyEdits(source, [
      ...parsed.module.staticImports.flatMap((statement) => importDirectly(statement, path)),
      ...parsed.module.importMetas.map((meta) => keepModuleUrl(meta, path)),
    ]);
  };
}

/** `import.meta.url` stays the URL of the module, not that of its chunk. The banner of each chunk defines `kvUrl`. */
function keepModuleUrl({ start, end }: Span, path: string): Edit {
  const file = JSON.stringify(path.replace(/\.ts$/, '.js'));
  return { start, end, text: `({ ...import.meta, url: kvUrl(${file}) })` };
}
