/** The conformance suite of the two transports: each case must end alike through `fetch` and through the dispatcher. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates, type TlsOptions } from 'node:tls';
import { gzipSync } from 'node:zlib';
import { Authority } from '../../../libs/platform/tls/src/authority/index.ts';
import { KvClient, type KvClientOptions } from '../src/index.ts';
import { entryJson, type RawRequest, RawServer, response } from './raw-server.ts';

const VALUE = 'grüße 🙂';
const BODY = entryJson(VALUE);
const LENGTH = Buffer.byteLength(BODY);
const OK = 'HTTP/1.1 200 OK\r\n';
const CHUNKED = `${OK}transfer-encoding: chunked\r\n\r\n`;
const chunk = (text: string, extension = '') =>
  `${Buffer.byteLength(text).toString(16)}${extension}\r\n${text}\r\n`;
const coded = (coding: string, body: Buffer) => response(body, `Content-Encoding: ${coding}\r\n`);
const answer = ({ socket }: RawRequest) => void socket.write(response(BODY));

/** After each of these, the server closes the connection. */
const WHOLE_ANSWERS: Record<string, string | Buffer> = {
  'a body with a length': response(BODY),
  'chunks with an extension and a trailer': `${CHUNKED}${chunk(BODY.slice(0, 9), ';a=b')}${chunk(BODY.slice(9))}0\r\nx-sum: 1\r\n\r\n`,
  'a body that ends with its connection': `HTTP/1.0 200 OK\r\n\r\n${BODY}`,
  'early hints before the answer': `HTTP/1.1 103 Early Hints\r\nlink: </a>\r\n\r\n${response(BODY).toString()}`,
  'names in upper case, and no reason': `HTTP/1.1 200\r\nCONTENT-LENGTH:${LENGTH}\r\n\r\n${BODY}`,
  'a byte-order mark': response(`\ufeff${BODY}`),
  gzip: coded('gzip', gzipSync(BODY)),
  'an unknown coding': coded('identity', Buffer.from(BODY)),
};

const BROKEN_ANSWERS: Record<string, string | Buffer> = {
  nothing: '',
  'a cut head': `${OK}content-le`,
  'a cut body': `${OK}content-length: ${LENGTH + 1}\r\n\r\n${BODY}`,
  'chunks without the last one': CHUNKED + chunk(BODY),
  'a chunk that is longer than its size': `${CHUNKED}2\r\n${BODY}\r\n0\r\n\r\n`,
  'a chunk without a size': `${CHUNKED}zz\r\n${BODY}\r\n0\r\n\r\n`,
  'two lengths': `${OK}content-length: ${LENGTH}\r\ncontent-length: 1\r\n\r\n${BODY}`,
  'a length and chunks': `${OK}content-length: 1\r\ntransfer-encoding: chunked\r\n\r\n${chunk(BODY)}0\r\n\r\n`,
  'a negative length': `${OK}content-length: -1\r\n\r\n${BODY}`,
  'an endless head': `${OK}x: ${'x'.repeat(100_000)}\r\n\r\n${BODY}`,
  'another protocol': 'SSH-2.0-OpenSSH\r\n',
  'gzip that is not': coded('gzip', Buffer.from(BODY)),
  'cut gzip': coded('gzip', gzipSync(BODY).subarray(0, 30)),
};

describe.each(['the dispatcher', 'fetch'])('through %s', (wire) => {
  const connect = (url: string, options: KvClientOptions = {}) =>
    new KvClient(url, { retry: false, ...(wire === 'fetch' && { fetch }), ...options });

  test('a request has the headers of its client, its body, and the path of its address', async () => {
    using server = await RawServer.start(answer);
    const kv = connect(`${server.url}/behind/proxy`, { token: 't', headers: { 'X-App': 'shop' } });
    await kv.put("a/b'ü", VALUE);
    expect(server.requests).toMatchObject([
      {
        line: "PUT /behind/proxy/api/v1/keys/a%2Fb'%C3%BC",
        body: VALUE,
        headers: {
          host: `127.0.0.1:${server.port}`,
          authorization: 'Bearer t',
          'x-app': 'shop',
          'accept-encoding': expect.stringContaining('gzip'),
          'user-agent': 'node',
        },
      },
    ]);
    // Only `fetch` sends this header, so it shows which transport the suite has tested.
    expect('sec-fetch-mode' in server.requests[0]!.headers).toBe(wire === 'fetch');
  });

  test('an unusual header is sent as fetch sends it', async () => {
    using server = await RawServer.start(answer);
    await connect(server.url, { headers: { 'x-a': 'é\n', Accept: 'a/b' } }).get('k');
    expect(server.requests[0]?.headers).toMatchObject({
      'x-a': 'é',
      accept: 'a/b, application/vnd.kvstore.entry+json',
    });
  });

  test.each(Object.entries(WHOLE_ANSWERS))('%s is read', async (_name, bytes) => {
    using server = await RawServer.start(({ socket }) => socket.end(bytes));
    expect((await connect(server.url).get('k'))?.value).toBe(VALUE);
  });

  test.each(Object.entries(BROKEN_ANSWERS))('%s is no answer', async (_name, bytes) => {
    using forRead = await RawServer.start(({ socket }) => socket.end(bytes));
    using forWrite = await RawServer.start(({ socket }) => socket.end(bytes));
    await expect(connect(forRead.url).get('k')).rejects.toMatchObject({ code: 'UNAVAILABLE' });
    await expect(connect(forWrite.url).put('k', 1)).rejects.toMatchObject({
      code: 'COMMIT_UNKNOWN',
    });
  });

  test('large bodies on concurrent connections stay apart', async () => {
    using server = await RawServer.start(({ socket, body }) =>
      socket.write(response(JSON.stringify({ echo: body }), 'kv-revision: 0\r\n')),
    );
    const kv = connect(server.url);
    const values = ['ä', 'b', '🙂'].map((text) => text.repeat(300_000));
    const echoes = values.map((value, i) => kv.call('Put', { key: `k${i}`, value }));
    expect(await Promise.all(echoes)).toEqual(values.map((echo) => ({ echo })));
  });

  test('an answer without content ends without a length', async () => {
    using server = await RawServer.start(({ socket }) =>
      socket.write('HTTP/1.1 204 No\r\nkv-revision: 1\r\n\r\n'),
    );
    expect(await connect(server.url).delete('k')).toBe(true);
  });

  test('connections are reused, also by another client', async () => {
    using server = await RawServer.start(answer);
    for (let i = 0; i < 10; i++) await connect(server.url).get('k');
    expect(server.sockets.length).toBeLessThanOrEqual(2);
  });

  test.each(['connection: close', 'keep-alive: timeout=1'])(
    'a connection with "%s" is not reused',
    async (field) => {
      using server = await RawServer.start(({ socket }) =>
        socket.write(response(BODY, `${field}\r\n`)),
      );
      const kv = connect(server.url);
      for (let i = 0; i < 3; i++) await kv.get('k');
      expect(server.requests.map(({ connection }) => connection)).toEqual([0, 1, 2]);
    },
  );

  test('bytes on an idle connection answer no later request', async () => {
    using server = await RawServer.start(answer);
    const kv = connect(server.url);
    await kv.get('k');
    const idle = server.sockets[0]!;
    idle.write(response(entryJson('stray')));
    await once(idle, 'close');
    expect((await kv.get('k'))?.value).toBe(VALUE);
  });

  test('a write whose connection closes as it is reused is retried with its key', async () => {
    const used = new Set<number>();
    using server = await RawServer.start((request) => {
      if (used.has(request.connection)) request.socket.end();
      else answer(request);
      used.add(request.connection);
    });
    const kv = connect(server.url, { retry: true });
    for (let i = 0; i < 4; i++) await kv.put('k', i);
    const keys = server.requests.map(({ headers }) => headers['idempotency-key']);
    expect(keys.length).toBeGreaterThan(4);
    expect(new Set(keys).size).toBe(4);
  });

  test('an abort closes the connection, and rejects with its reason', async () => {
    const controller = new AbortController();
    const closed = Promise.withResolvers<unknown>();
    using server = await RawServer.start(({ socket }) => {
      socket.on('close', closed.resolve).write(`${OK}content-length: 9\r\n\r\n{`);
      controller.abort('enough');
    });
    await expect(connect(server.url).get('k', { signal: controller.signal })).rejects.toBe(
      'enough',
    );
    await closed.promise;
  });

  test('a request without an answer times out', async () => {
    using server = await RawServer.start(() => undefined);
    await expect(connect(server.url).get('k', { timeout: '50ms' })).rejects.toMatchObject({
      code: 'DEADLINE_EXCEEDED',
    });
  });

  test('a write to a closed port is a definite error', async () => {
    const server = await RawServer.start(answer);
    server[Symbol.dispose]();
    await expect(connect(server.url).put('k', 1)).rejects.toMatchObject({
      code: 'UNAVAILABLE',
      message: expect.stringContaining('ECONNREFUSED'),
    });
  });

  describe('a redirect', () => {
    const to = (location: string, status: number) =>
      response('', `location: ${location}\r\n`, `${status} Moved`);

    const redirectingWith = (status: number) =>
      RawServer.start((request) =>
        request.line.endsWith('/new') ? answer(request) : request.socket.write(to('/new', status)),
      );

    test.each([307, 308])('with %i is followed with the same request', async (status) => {
      using server = await redirectingWith(status);
      await connect(server.url, { token: 't' }).call('BatchGet', { keys: ['k'] });
      const [first, second] = [server.requests[0], server.requests.at(-1)];
      expect(server.requests.filter((each) => each.line === 'POST /new')).toHaveLength(1);
      expect(second).toMatchObject({ line: 'POST /new', body: first?.body });
      expect(second?.headers['authorization']).toBe('Bearer t');
    });

    test.each([301, 302, 303])('with %i fails a write, and is named', async (status) => {
      using server = await redirectingWith(status);
      await expect(connect(server.url).delete('k')).rejects.toMatchObject({
        code: 'UNAVAILABLE',
        message: expect.stringContaining('redirects to /new:'),
      });
      expect(server.requests.filter(({ line }) => line.endsWith('/new'))).toEqual([]);
    });

    test('of a read to a login page is named', async () => {
      using server = await RawServer.start(({ line, socket }) =>
        socket.write(line.endsWith('/login') ? response('{}') : to('/login', 302)),
      );
      await expect(connect(server.url).get('k')).rejects.toThrow(
        `redirects to ${server.url}/login`,
      );
    });

    test('to another origin drops the credentials', async () => {
      using other = await RawServer.start(answer);
      using server = await RawServer.start(({ socket }) => socket.write(to(other.url, 301)));
      const kv = connect(server.url, { token: 't', headers: { Cookie: 'a=b', 'x-app': 'shop' } });
      await kv.get('k');
      const names = Object.keys(other.requests[0]!.headers);
      expect(names).toContain('x-app');
      expect(names).not.toContain('authorization');
      expect(names).not.toContain('cookie');
    });

    test('in a circle ends', async () => {
      using server = await RawServer.start(({ socket }) => socket.write(to('/again', 307)));
      await expect(connect(server.url).get('k')).rejects.toMatchObject({ code: 'UNAVAILABLE' });
    });
  });

  describe('with TLS', () => {
    const trusted = getCACertificates('default');
    let directory: string;
    const start = (authority: Authority, host: string, options: TlsOptions = {}) => {
      const files = authority.ensureCertificate(host, { name: host, hosts: [host] });
      const tls = { cert: readFileSync(files.certFile), key: readFileSync(files.keyFile) };
      return RawServer.start(answer, { ...tls, ...options });
    };
    let ours: Authority;

    beforeAll(() => {
      directory = mkdtempSync(join(tmpdir(), 'kvstore-wires-'));
      ours = Authority.open(join(directory, 'ours'), 'ours');
      setDefaultCACertificates([ours.cert]);
    });
    afterAll(() => {
      setDefaultCACertificates(trusted);
      rmSync(directory, { recursive: true });
    });

    test('a trusted server is called by its name', async () => {
      using server = await start(ours, 'localhost');
      expect((await connect(`https://localhost:${server.port}`).get('k'))?.value).toBe(VALUE);
      expect(server.sockets[0]).toMatchObject({ servername: 'localhost' });
    });

    test.each([
      ['TLSv1.2', { code: 'UNAVAILABLE' }] as const,
      // Before Node.js 26, `fetch` hides the alert of TLS 1.3.
      ...(wire === 'fetch'
        ? []
        : [['TLSv1.3', { code: 'UNAUTHENTICATED', reason: 'client-certificate' }] as const]),
    ])(
      'without a client certificate, a write over %s fails for certain',
      async (maxVersion, error) => {
        using server = await start(ours, 'localhost', { requestCert: true, maxVersion });
        await expect(connect(`https://localhost:${server.port}`).put('k', 1)).rejects.toMatchObject(
          error,
        );
      },
    );

    test.each([
      ['another name', () => start(ours, 'other.test')],
      ['another authority', () => start(Authority.open(join(directory, 'x'), 'x'), 'localhost')],
    ])('a certificate of %s gets no request, so a write fails for certain', async (_name, open) => {
      using server = await open();
      const kv = connect(`https://localhost:${server.port}`);
      await expect(kv.put('k', 1)).rejects.toMatchObject({ code: 'UNAVAILABLE' });
      expect(server.requests).toEqual([]);
    });
  });
});
