/**
 * The frame shared by `/docs` and `/graphql`: the header and colours of the console, and a content
 * security policy. The pages load nothing from other servers. Their links are relative, so that
 * they work behind a proxy that serves the store under a path prefix.
 *
 * The policy allows scripts by nonce, not by `'self'`. The REST API serves stored values from the
 * same origin, so `'self'` would allow any stored value as a script of these pages.
 *
 * Invariant: names and versions contain no characters that need HTML escaping.
 */
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { HttpReply, HttpRequest } from '@kvstore/nest-kit';
import type { GatewayIdentity } from '@kvstore/service';
import { answerBytes } from '../json-answer.ts';

export interface FramedPage {
  readonly path: keyof typeof TITLES;
  /**
   * The names of the page's stylesheet and script files, which are served under `docs/`. In
   * contrast, the fields `style` and `script` below hold inline CSS and JavaScript.
   */
  readonly files: { readonly style: string; readonly script: string };
  readonly style: string;
  readonly script: string;
  readonly body: string;
}

/** The directory with the pages' built assets. */
export const ASSETS_DIR = new URL('../../../../../dist/console/', import.meta.url);

const TITLES = { './': 'Console', docs: 'REST API', graphql: 'GraphQL' } as const;

const STYLE = `
  body { margin: 0; color: var(--text); background: var(--page); font: 15px/1.5 system-ui, sans-serif; }
  body > header { display: flex; flex-wrap: wrap; align-items: center; gap: 0 1.5rem; padding: 0 1rem; background: var(--panel); border-bottom: 1px solid var(--line); }
  body > header p { margin: .5rem 0; }
  body > header nav { display: flex; flex: 1 1 20rem; flex-wrap: wrap; }
  body > header a { padding: .7rem clamp(.3rem, 1.2vw, .8rem); color: inherit; text-decoration: none; }
  body > header a[aria-current] { box-shadow: inset 0 -3px var(--accent); }
`;

export async function answerFramedPage(
  request: HttpRequest,
  reply: HttpReply,
  { cluster, version }: GatewayIdentity,
  { path, files, style, script, body }: FramedPage,
): Promise<void> {
  // Take only the `:root` rule from the console's stylesheet. That rule defines the colour
  // variables.
  const [colours = ''] =
    /:root\{[^}]*\}/.exec(await readFile(new URL('console.css', ASSETS_DIR), 'utf8')) ?? [];
  const nonce = randomBytes(16).toString('base64');
  const links = Object.entries(TITLES).map(
    ([href, title]) =>
      `<a href="${href}"${href === path ? ' aria-current="page"' : ''}>${title}</a>`,
  );
  // The files are cached, so the version is a part of their URLs.
  const html = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>KVStore ${TITLES[path]}</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" nonce="${nonce}" href="docs/${files.style}?${version}">
<style nonce="${nonce}">${colours}${STYLE}${style}</style>
</head>
<body>
<header><p><b>KVStore</b> ${cluster}</p><nav aria-label="Pages">${links.join('')}</nav></header>
<noscript>This page needs scripts.</noscript>
${body}
<script nonce="${nonce}" src="docs/${files.script}?${version}"></script>
<script nonce="${nonce}">${script}</script>
</body>
</html>
`;
  answerBytes(request, reply, Buffer.from(html), {
    'content-type': 'text/html; charset=utf-8',
    'content-security-policy': policy(nonce),
    'cache-control': 'no-store',
    'referrer-policy': 'no-referrer',
    'x-content-type-options': 'nosniff',
    vary: 'Accept',
  });
}

function policy(nonce: string): string {
  return [
    "default-src 'none'",
    `style-src 'nonce-${nonce}'`,
    `script-src 'nonce-${nonce}'`,
    "connect-src 'self'",
    'img-src data: blob:',
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join('; ');
}
