/** What a page of another site can do to a default node, in a real browser. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Browser, browserPath } from '../../apps/gateway/test-support/browser.ts';
import { killLeftovers, Member } from '../support/member.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const describeInBrowser = browserPath === undefined ? describe.skip : describe;
const SECRET = 'open sesame';

/**
 * Runs in the page. Tries to read the key `secret`, and to write a key under `written/`, in every
 * way. Resolves with the ways by which it has read something.
 */
const ATTEMPTS = `async ({ rest, etcd, metrics }, secret) => {
  const text = (url, init) => fetch(url, init).then((answer) => answer.text(), () => '');
  // A POST without a preflight, whose answer only a page of the same origin can read.
  const post = (url, body) => text(url, { method: 'POST', mode: 'no-cors', body: JSON.stringify(body) });
  const graphql = (query) => text(rest + '/graphql', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ query }),
  });
  const get = '{ key(key: "secret") { text } }';
  // Any message counts as a read, and so does an event stream that opens.
  const socket = (path, protocol, first, reply) => new Promise((resolve) => {
    const socket = new WebSocket(rest.replace('http', 'ws') + path, protocol);
    socket.onopen = () => socket.send(JSON.stringify(first));
    socket.onclose = () => resolve('');
    socket.onmessage = ({ data }) => {
      if (reply !== undefined && data.includes('connection_ack')) return socket.send(JSON.stringify(reply));
      resolve(secret);
      socket.close();
    };
  });
  const overSocket = (query) => socket('/graphql', 'graphql-transport-ws', { type: 'connection_init' },
    { id: '1', type: 'subscribe', payload: { query } });

  await post(rest + '/api/v1/transaction', { operations: [{ type: 'put', key: 'written/rest-post', value: 'x' }] });
  await text(rest + '/api/v1/keys/written/rest-put', { method: 'PUT', body: 'x' });
  await graphql('mutation { put(input: { key: "written/graphql", text: "x" }) { revision } }');
  await post(etcd + '/v3/kv/put', { key: btoa('written/etcd'), value: btoa('x') });

  const answers = {
    rest: await text(rest + '/api/v1/keys/secret'),
    script: await new Promise((resolve) => {
      const script = document.createElement('script');
      script.onload = script.onerror = () => resolve(window.included ?? '');
      script.src = rest + '/api/v1/keys/script';
      document.documentElement.append(script);
    }),
    graphql: await graphql(get),
    graphqlGet: await text(rest + '/graphql?query=' + encodeURIComponent(get), { headers: { accept: 'application/json' } }),
    graphqlSocket: await overSocket('subscription { watch(key: "secret", current: true) { revision } }'),
    watchSocket: await socket('/api/v1/watch', [], { op: 'subscribe', id: 1, key: 'secret' }),
    events: await new Promise((resolve) => {
      const events = new EventSource(rest + '/api/v1/watch/secret');
      events.onopen = events.onerror = ({ type }) => {
        resolve(type === 'open' ? secret : '');
        events.close();
      };
    }),
    etcd: (await post(etcd + '/v3/kv/range', { key: btoa('secret') })).replace(btoa(secret), secret),
    etcdMetrics: (await text(etcd + '/metrics')).replace('# TYPE', secret),
    metrics: (await text(metrics)).replace('# TYPE', secret),
  };
  return Object.keys(answers).filter((way) => answers[way].includes(secret));
}`;

describeInBrowser('in a browser (chromium in PATH, or CHROME_BIN)', () => {
  const directory = temporaryDirectory();
  const site = createServer((_request, response) => {
    response.setHeader('content-type', 'text/html').end('<title>Another site</title>');
  });
  let browser: Browser;
  let node: Member;

  beforeAll(async () => {
    await once(site.listen(0, '127.0.0.1'), 'listening');
    browser = await Browser.start();
    const args = ['--etcd-port', '0', '--etcd-namespace', 'default'];
    node = await Member.start({ dataDir: directory.path, args });
    await fetch(node.url('secret'), { method: 'PUT', body: SECRET });
    await fetch(node.url('script'), {
      method: 'PUT',
      headers: { 'content-type': 'text/javascript' },
      body: `window.included = '${SECRET}'`,
    });
  });
  afterAll(async () => {
    await browser.close();
    site.close();
    await killLeftovers();
    directory.remove();
  });

  const under = (host: string, url: string): string => url.replace('127.0.0.1', host);

  /** Lets the page at `page` call the node as `host`. Returns what it has read and written. */
  async function attempt(page: string, host: string) {
    await browser.open(page);
    const [rest, etcd, metrics] = [node.rest, node.etcd, node.metrics].map((url) =>
      under(host, url),
    );
    const urls = JSON.stringify({ rest, etcd, metrics });
    const read = await browser.evaluate(`(${ATTEMPTS})(${urls}, '${SECRET}')`);
    const listing = await fetch(`${node.rest}/api/v1/keys?prefix=written/`);
    const { entries = [] } = (await listing.json()) as { entries?: { key: string }[] };
    for (const { key } of entries) await fetch(node.url(key), { method: 'DELETE' });
    return { read, written: entries.map(({ key }) => key.replace('written/', '')) };
  }

  test.each(['127.0.0.1', 'node.example'])(
    'a foreign page neither reads nor writes a node that it calls as %s',
    async (host) => {
      const page = `http://site.example:${(site.address() as AddressInfo).port}`;
      expect(await attempt(page, host)).toEqual({ read: [], written: [] });
    },
  );

  // After DNS rebinding, a page has the origin of one of the node's ports. A probe stands in for it.
  test.each(['rest', 'etcd', 'metrics'] as const)(
    'a page that has pointed its own name at the %s port neither reads nor writes',
    async (port) => {
      const page = under('site.example', new URL('/livez', node[port]).href);
      expect(await attempt(page, 'site.example')).toEqual({ read: [], written: [] });
    },
  );

  test("the same attempts succeed for a page of the node's own origin", async () => {
    expect(await attempt(`${node.rest}/livez`, '127.0.0.1')).toEqual({
      read: ['rest', 'script', 'graphql', 'graphqlGet', 'graphqlSocket', 'watchSocket', 'events'],
      written: ['graphql', 'rest-post', 'rest-put'],
    });
  });
});
