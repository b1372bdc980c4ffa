/** Builds the server and the client with one seeded bug, in a folder of their own. No source file changes. */
import { cpSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { build, type Plugin } from 'esbuild';
import { bundleServicesWith } from '../../../../scripts/build-package.mjs';
import { sourceTransform } from '../../../../scripts/transform/source-transform.ts';
import { applyEdit } from '../../../sim/mutants/mutant.ts';
import { root } from '../../../support/member.ts';
import { CHECKOUT, CLIENT_ENTRY, installedProduct, type Product } from '../product.ts';
import type { ProductMutant } from './catalogue.ts';

export async function mutatedProduct(mutant: ProductMutant, folder: string): Promise<Product> {
  const plugin = editing(mutant);
  const server = join(folder, relative(root, CHECKOUT.build));
  cpSync(CHECKOUT.build, server, { recursive: true });
  cpSync(join(root, 'package.json'), join(folder, 'package.json'));
  await bundleServicesWith(root, server, plugin);
  await build({
    entryPoints: [join(root, 'clients/typescript/src/index.ts')],
    outfile: join(folder, CLIENT_ENTRY),
    bundle: true,
    platform: 'node',
    format: 'esm',
    plugins: [plugin],
  });
  return installedProduct(folder);
}

/** Throws `StaleMutantError` if the file has changed. */
export function mutatedSource({ id, edits }: ProductMutant, file: string): string {
  return edits
    .filter((edit) => edit.file === file)
    .reduce((text, edit) => applyEdit(text, edit, id), readFileSync(join(root, file), 'utf8'));
}

function editing(mutant: ProductMutant): Plugin {
  const transform = sourceTransform(root);
  return {
    name: 'seeded-bug',
    setup: (bundler) =>
      bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const file = relative(root, path);
        if (!mutant.edits.some((edit) => edit.file === file)) return undefined;
        return { contents: transform(file, mutatedSource(mutant, file)), loader: 'ts' };
      }),
  };
}
