/**
 * The console (`apps/console`) as one page with inline script and style, so it works under any
 * proxy path prefix. Its content security policy allows that script and style by hash, so no stored
 * value can ever be loaded as a script. The editor and the plots are separate scripts, fetched on
 * demand and also allowed by hash.
 *
 * Invariant: the cluster name, the gateway name and the version contain no characters that need
 * HTML escaping, so they are inserted as they are.
 */
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { GatewayIdentity } from '@kvstore/service';
import { pagePolicy } from './page-policy.ts';

export interface PrecompressedFile {
  readonly plain: Buffer;
  readonly gzipped: Buffer;
}

export interface ConsolePage {
  readonly contentSecurityPolicy: string;
  readonly html: PrecompressedFile;
  readonly editor: PrecompressedFile;
  readonly plot: PrecompressedFile;
}

const readBuiltFile = (file: string): Promise<string> =>
  readFile(new URL(`../../../../../dist/console/${file}`, import.meta.url), 'utf8');

export async function consolePage({
  cluster,
  gateway,
  version,
}: GatewayIdentity): Promise<ConsolePage> {
  const [style, script, editor, plot] = await Promise.all([
    readBuiltFile('console.css'),
    readBuiltFile('console.js'),
    readBuiltFile('editor.js'),
    readBuiltFile('plot.js'),
  ]);
  const html = await precompress(`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${cluster} · KVStore</title>
<link rel="icon" href="data:,">
<style>${style}</style>
</head>
<body data-cluster="${cluster}" data-gateway="${gateway}" data-version="${version}">
<noscript>
<p>The console of KVStore needs scripts. Without them, there are the <a href="api/v1/admin/status">status</a>,
the <a href="readyz?verbose">readiness</a> and the <a href="openapi.json">description of the API</a>.</p>
</noscript>
<script>${script}</script>
</body>
</html>
`);
  return {
    contentSecurityPolicy: pagePolicy(style, script, editor, plot),
    html,
    editor: await precompress(editor),
    plot: await precompress(plot),
  };
}

async function precompress(text: string): Promise<PrecompressedFile> {
  const plain = Buffer.from(text);
  return { plain, gzipped: await promisify(gzip)(plain) };
}
