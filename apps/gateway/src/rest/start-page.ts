/**
 * The answer at the root of a gateway, as a page and as JSON. The page loads nothing from other
 * servers. Its links are relative, so that they work behind a proxy that serves the store below
 * another path.
 *
 * Invariant: names and versions have no HTML characters, and the script writes only text, never
 * markup.
 */
import type { GatewayIdentity } from '../status/cluster-status.ts';
import { CREDENTIALS_FIELDS, CREDENTIALS_SCRIPT } from './page-credentials.ts';
import { pagePolicy } from './page-policy.ts';

type Identity = Pick<GatewayIdentity, 'cluster' | 'gateway' | 'version'>;

export function startDocument({ cluster, gateway, version }: Identity): object {
  return {
    name: 'kvstore',
    version,
    cluster,
    gateway,
    links: {
      key: '/api/v1/keys/{key}',
      docs: '/docs',
      openapi: '/openapi.json',
      graphql: '/graphql',
      status: '/api/v1/admin/status',
      ready: '/readyz?verbose',
      live: '/livez',
    },
  };
}

const STYLE = `
  :root { color-scheme: light dark; }
  body { font: 1rem/1.5 system-ui, sans-serif; max-width: 48rem; margin: 2rem auto; padding: 0 1rem; }
  h2 { font-size: 1.1rem; margin: 2rem 0 .5rem; }
  pre, output { background: #8882; border-radius: .4rem; padding: .7rem 1rem; white-space: pre-wrap; overflow-wrap: anywhere; }
  output { display: block; margin-top: .7rem; }
  label { display: block; margin: .5rem 0; }
  input, textarea { box-sizing: border-box; width: 100%; font: 1rem/1.5 ui-monospace, monospace; }
  td { padding: .2rem 1rem .2rem 0; vertical-align: top; }
  td:first-child { white-space: nowrap; }
`;

const SCRIPT = `
  const at = (id) => document.getElementById(id);
  const api = new URL('api/v1/', document.baseURI).href;
  for (const each of document.querySelectorAll('.api')) each.textContent = api;
  ${CREDENTIALS_SCRIPT}

  async function ask(path, options) {
    const headers = { ...options?.headers, ...credentials() };
    const answer = await fetch(api + path, { ...options, headers });
    if (answer.status === 401) at('access').hidden = false;
    const type = answer.headers.get('content-type') ?? '';
    const body = type.includes('json') ? await answer.json() : {};
    if (!answer.ok) throw new Error(body.detail ?? 'The answer is ' + answer.status + '.');
    return body;
  }

  async function showState() {
    try {
      const { revision, groups } = await ask('admin/status');
      const parts = groups.map(({ leader, members }) => {
        const healthy = members.filter((each) => each.healthy).length;
        const keys = Math.max(0, ...members.map((each) => each.storage?.keys ?? 0));
        return (leader === null ? 'no leader' : 'led by ' + leader) +
          ', ' + healthy + ' of ' + members.length + ' members healthy, keys: ' + keys;
      });
      at('state').textContent = 'Revision ' + revision + ': ' + parts.join('; ');
    } catch (error) {
      at('state').textContent = 'Not known: ' + error.message;
    }
  }

  const actions = {
    async read(path) {
      const entry = await ask(path, { headers: { accept: 'application/vnd.kvstore.entry+json' } });
      if (entry.encoding === 'utf8') at('value').value = entry.value;
      const what = entry.encoding === 'utf8' ? '' : ' The value is no text: open it instead.';
      return 'Version ' + entry.version + ', revision ' + entry.mod_revision + ', ' + entry.content_type + '.' + what;
    },
    async write(path) {
      const headers = { 'content-type': 'text/plain; charset=utf-8' };
      const done = await ask(path, { method: 'PUT', headers, body: at('value').value });
      return 'Written: version ' + done.version + ', revision ' + done.revision + '.';
    },
    async delete(path) {
      await ask(path, { method: 'DELETE' });
      return 'Deleted.';
    },
  };

  // A browser sends none when it opens an address.
  onCredentials(() => {
    at('open').hidden = at('token').value !== '';
    showState();
  });

  at('try').addEventListener('submit', async (event) => {
    event.preventDefault();
    const key = at('key').value;
    const path = 'keys/' + encodeURIComponent(key);
    try {
      if (key === '.' || key === '..') throw new Error('A URL cannot hold this key: use gRPC.');
      at('result').textContent = await actions[event.submitter.value](path);
      at('open').href = api + path;
    } catch (error) {
      at('result').textContent = error.message;
    }
    await showState();
  });
  showState();
`;

export const START_PAGE_POLICY = pagePolicy(STYLE, SCRIPT);

export function startPage({ cluster, gateway, version }: Identity): string {
  const greeting = '"<span class="api">http://127.0.0.1:8080/api/v1/</span>keys/greeting"';
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>KVStore</title>
<link rel="icon" href="data:,">
<style>${STYLE}</style>
</head>
<body>
<h1>KVStore</h1>
<p>A durable, strictly serializable key-value store. This is ${gateway} of cluster ${cluster}, version ${version}.</p>
<p id="state">The state is shown when scripts may run.</p>
<div id="access" hidden>
${CREDENTIALS_FIELDS}
<p>In a terminal, add <code>-u USER:PASSWORD</code> or <code>-H "authorization: Bearer TOKEN"</code>.</p>
</div>
<h2>Try a key</h2>
<form id="try">
<label>Key <input id="key" value="greeting" required autocomplete="off" spellcheck="false"></label>
<label>Value, as text <textarea id="value" rows="3">hello</textarea></label>
<button value="write">Write</button> <button value="read">Read</button> <button value="delete">Delete</button>
<a id="open" href="api/v1/keys/greeting">Open the value</a>
<output id="result">The answer comes here.</output>
</form>
<h2>The same from a terminal</h2>
<pre>curl -X PUT --data-binary "hello" -H "content-type: text/plain" ${greeting}
curl -i ${greeting}
curl -X DELETE ${greeting}</pre>
<h2>The API</h2>
<table>
<tr><td><code>PUT api/v1/keys/{key}</code></td><td>the body is the value; <code>?ttl=1h</code> limits its life</td></tr>
<tr><td><code>GET api/v1/keys/{key}</code></td><td>the value; its <code>ETag</code> goes into <code>If-Match</code> of a write that must not overwrite another one</td></tr>
<tr><td><code>DELETE api/v1/keys/{key}</code></td><td>the key is gone</td></tr>
<tr><td><a href="docs">docs</a></td><td>every operation, to read and to try</td></tr>
<tr><td><a href="openapi.json">openapi.json</a></td><td>the same as an OpenAPI document, to generate clients</td></tr>
<tr><td><a href="graphql">graphql</a></td><td>the same in GraphQL, with a page to write and run queries</td></tr>
<tr><td><a href="api/v1/admin/status">api/v1/admin/status</a></td><td>members, leader, revision, sizes</td></tr>
<tr><td><a href="readyz?verbose">readyz</a>, <a href="livez">livez</a></td><td>can it serve; does the process work</td></tr>
</table>
<script>${SCRIPT}</script>
</body>
</html>
`;
}
