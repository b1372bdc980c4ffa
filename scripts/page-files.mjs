/** The files that `/docs` and `/graphql` load. They are stored as they are sent, compressed. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { build } from 'esbuild';

const PREBUILT = {
  'swagger-ui-bundle.js': 'swagger-ui-dist/swagger-ui-bundle.js',
  'swagger-ui.css': 'swagger-ui-dist/swagger-ui.css',
  'graphiql.css': 'graphiql/dist/style.css',
};
/** The pages use the fonts of the system, and there are no source maps. */
const UNUSED = /^@font-face \{[^}]*\}|^\/[/*]# sourceMappingURL=.*/gm;

/** The page's script finds these in the global `libraries`. The toolkit is a dependency of GraphiQL. */
const GRAPHIQL_LIBRARIES = `
  export { createGraphiQLFetcher } from '@graphiql/toolkit';
  export { GraphiQL } from 'graphiql';
  export { createElement } from 'react';
  export { createRoot } from 'react-dom/client';`;

/**
 * Returns what was bundled, for the licences.
 * @type {(root: string, folder: string) => Promise<import('esbuild').Metafile>}
 */
export async function writePageFiles(root, folder) {
  await mkdir(folder, { recursive: true });
  const write = async (name, text) =>
    writeFile(join(folder, `${name}.gz`), await promisify(gzip)(text, { level: 4 }));
  for (const [name, path] of Object.entries(PREBUILT)) {
    const text = await readFile(join(root, 'node_modules', path), 'utf8');
    await write(name, text.replaceAll(UNUSED, ''));
  }
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    stdin: { contents: GRAPHIQL_LIBRARIES, resolveDir: root },
    globalName: 'libraries',
    bundle: true,
    minify: true,
    target: 'es2023',
    legalComments: 'none',
    metafile: true,
    write: false,
  });
  await write('graphiql.js', outputFiles[0].contents);
  return metafile;
}
