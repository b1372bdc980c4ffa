import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import {
  answerHot,
  collect,
  startEcho,
  type EchoOptions,
  type EchoServer,
  type Talk,
} from './echo-servers.test-support.ts';
import type { Http1Request } from '@kvstore/http1';

const get = (name: string): string => `GET /k/${name} HTTP/1.1\r\nHost: x\r\n\r\n`;
const LAST = 'GET /k/last HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n';

let server: EchoServer;
let socket: Socket;

async function start(options: Omit<EchoOptions, 'edge'> = {}): Promise<void> {
  server = await startEcho({ edge: true, ...options });
  socket = connect({ port: server.port, host: '127.0.0.1', allowHalfOpen: true });
  await once(socket, 'connect');
}

afterEach(async () => {
  socket.destroy();
  await server.close();
});

/** Polls once per turn of the event loop, which the server shares. */
async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await new Promise(setImmediate);
}

const targets = ({ received }: Talk): string[] =>
  [...received.matchAll(/"target":"\/k\/(\w+)"/g)].map((match) => match[1] as string);

describe('answers', () => {
  test('are sent in request order, whatever order they complete in', async () => {
    await start({ handler: () => undefined });
    const received = collect(socket);
    socket.write(get('a') + get('b') + get('c'));
    await until(() => server.hot.length === 3);
    const [a, b, c] = server.hot as [Http1Request, Http1Request, Http1Request];
    for (const request of [c, a, b]) answerHot(request);
    socket.write(LAST);
    expect(targets(await received)).toEqual(['a', 'b', 'c', 'last']);
  });

  test('to reads come after those to the writes before them, and the other way round', async () => {
    await start({ handler: () => undefined });
    const received = collect(socket);
    const put = (name: string): string => get(name).replace('GET', 'PUT');
    socket.write(put('a') + put('b') + get('c') + get('d') + put('e'));
    for (const count of [2, 4, 5]) {
      await until(() => server.hot.length >= count);
      for (let turn = 0; turn < 10; turn++) await new Promise(setImmediate);
      expect(server.hot).toHaveLength(count);
      for (const request of server.hot) if (!request.answered) answerHot(request);
    }
    socket.write(LAST);
    expect(targets(await received)).toEqual(['a', 'b', 'c', 'd', 'e', 'last']);
  });

  test('of one turn are sent in one write, including small bodies', async () => {
    await start({ handler: () => undefined });
    socket.write(get('a') + get('b') + get('c'));
    await until(() => server.hot.length === 3);
    for (const request of server.hot) request.respond(200, '', Buffer.alloc(8 * 1024));
    const [chunk] = (await once(socket, 'data')) as [Buffer];
    expect(chunk.length).toBeGreaterThan(3 * 8 * 1024);
  });

  describe('in parts', () => {
    const PART = Buffer.alloc(256 * 1024, 'p');
    /** How many parts were taken from the source, and whether it was closed. */
    const source = { taken: 0, isClosed: false };
    async function* parts(count: number): AsyncGenerator<Uint8Array> {
      Object.assign(source, { taken: 0, isClosed: false });
      try {
        for (; source.taken < count; source.taken++) yield PART;
      } finally {
        source.isClosed = true;
      }
    }

    test('wait for a peer that does not read, and resume when it does', async () => {
      await start({ handler: () => undefined });
      socket.pause();
      socket.write(get('a') + get('b'));
      await until(() => server.hot.length === 2);
      const [a, b] = server.hot as [Http1Request, Http1Request];
      answerHot(b);
      const sent = a.respondInParts(200, '', 64 * PART.length, parts(64));
      await until(() => source.taken > 0);
      for (let turn = 0; turn < 1_000; turn++) await new Promise(setImmediate);
      // The buffers of the two sockets take some megabytes.
      expect(source.taken).toBeLessThan(60);
      const received = collect(socket);
      socket.resume();
      await sent;
      socket.write(LAST);
      const talk = await received;
      expect(targets(talk)).toEqual(['b', 'last']);
      expect(talk.received.length).toBeGreaterThan(64 * PART.length);
    });

    test('end when the peer has gone', async () => {
      await start({ handler: () => undefined });
      socket.pause();
      socket.write(get('a'));
      await until(() => server.hot.length === 1);
      const sent = server.hot[0]?.respondInParts(200, '', 1e9, parts(Infinity));
      await until(() => source.taken > 0);
      socket.destroy();
      await sent;
      expect(source.isClosed).toBe(true);
    });

    test('cut the connection when the source fails', async () => {
      await start({ handler: () => undefined });
      const received = collect(socket);
      socket.write(get('a'));
      await until(() => server.hot.length === 1);
      async function* failing(): AsyncGenerator<Uint8Array> {
        yield PART;
        throw new Error('no more');
      }
      const sent = server.hot[0]?.respondInParts(200, '', 2 * PART.length, failing());
      await expect(sent).rejects.toThrow('no more');
      expect((await received).received.length).toBeLessThan(2 * PART.length);
    });
  });

  test('a large body arrives whole between others', async () => {
    const large = Buffer.alloc(300 * 1024, 'é');
    await start({
      handler: (request) =>
        request.target === '/k/large' ? request.respond(200, '', large) : answerHot(request),
    });
    const received = collect(socket);
    socket.write(get('a') + get('large') + get('b') + LAST);
    const talk = await received;
    expect(targets(talk)).toEqual(['a', 'b', 'last']);
    expect(talk.received).toContain(large.toString('latin1'));
  });

  test('to a disconnected peer are dropped', async () => {
    await start({ handler: () => undefined });
    socket.write(get('a'));
    await until(() => server.hot.length === 1);
    socket.resetAndDestroy();
    const other = connect({ port: server.port, host: '127.0.0.1' });
    other.write(get('b'));
    await until(() => server.hot.length === 2);
    for (const request of server.hot) answerHot(request);
    const [answer] = (await once(other, 'data')) as [Buffer];
    expect(answer.toString('latin1')).toContain('/k/b');
    other.destroy();
  });

  test('are sent to a peer that has half-closed its connection', async () => {
    await start({ handler: () => undefined });
    const received = collect(socket);
    socket.end(get('a') + get('b'));
    await until(() => server.hot.length === 2);
    setImmediate(() => server.hot.forEach(answerHot));
    expect(targets(await received)).toEqual(['a', 'b']);
  });

  test('reach a slow reader, even if the requests after them are handed over', async () => {
    const body = Buffer.alloc(256 * 1024);
    await start({ handler: (request) => request.respond(200, '', body) });
    socket.pause();
    const post = 'POST /k/b HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n';
    socket.end(get('a').repeat(100) + post);
    await until(() => server.hot.length > 0);
    for (let turn = 0; turn < 50; turn++) await new Promise(setImmediate);
    const received = collect(socket);
    socket.resume();
    expect((await received).received.length).toBeGreaterThan(100 * body.length);
    expect(server.hot).toHaveLength(100);
  });

  test('that are sent twice are a bug', async () => {
    await start();
    socket.write(get('a'));
    await until(() => server.hot.length === 1);
    const [request] = server.hot;
    expect(() => request?.respond(200, '', '')).toThrow('answered twice');
  });
});

describe('a connection is handed over', () => {
  test('when all requests before the unusual one are answered, with all remaining bytes', async () => {
    await start({ handler: () => undefined });
    const received = collect(socket);
    socket.write(
      `${get('a')}${get('b')}POST /k/c HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nxy`,
    );
    await until(() => server.hot.length === 2);
    socket.write(`${get('d')}${LAST}`);
    await new Promise(setImmediate);
    for (const request of [...server.hot].reverse()) answerHot(request);
    expect(targets(await received)).toEqual(['a', 'b', 'c', 'd', 'last']);
    expect(server.hot).toHaveLength(2);
  });

  test('for the rest of its life', async () => {
    await start();
    const received = collect(socket);
    socket.write(`POST /k/a HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n`);
    await once(socket, 'data');
    socket.write(get('b') + LAST);
    expect(targets(await received)).toEqual(['a', 'b', 'last']);
    expect(server.hot).toHaveLength(0);
  });

  test('when a head comes in many small pieces', async () => {
    await start();
    const received = collect(socket);
    socket.setNoDelay(true);
    for (const byte of LAST.replace('Connection: close\r\n', '')) {
      socket.write(byte);
      await new Promise(setImmediate);
    }
    socket.end(LAST);
    expect(targets(await received)).toEqual(['last', 'last']);
    expect(server.hot).toHaveLength(0);
  });

  test('when a body comes in many small pieces', async () => {
    await start();
    const received = collect(socket);
    socket.setNoDelay(true);
    socket.write('PUT /k/a HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\n');
    for (let sent = 0; sent < 100; sent++) {
      socket.write('b');
      await new Promise(setImmediate);
    }
    socket.write(LAST);
    expect((await received).received).toContain(`"body":"${'b'.repeat(100)}"`);
    expect(server.hot).toHaveLength(0);
  });

  test('when a body does not arrive, and node:http times it out', async () => {
    await start({ limits: { headersTimeoutMs: 60, requestTimeoutMs: 60, timeoutCheckMs: 10 } });
    const received = collect(socket);
    socket.write(`${get('a')}PUT /k/b HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\nab`);
    const talk = await received;
    expect(targets(talk)).toEqual(['a']);
    expect(talk.received).toContain('HTTP/1.1 408 Request Timeout');
  });
});

describe('time', () => {
  test('a connection that never sends anything is refused', async () => {
    await start({ limits: { headersTimeoutMs: 30, timeoutCheckMs: 10 } });
    expect((await collect(socket)).received).toMatch(/^HTTP\/1\.1 408 .*REQUEST_TIMEOUT/s);
  });

  test('a connection that idles too long is closed, without an answer', async () => {
    await start({ limits: { keepAliveTimeoutMs: 30, timeoutCheckMs: 10 } });
    const received = collect(socket);
    socket.write(get('a'));
    expect((await received).received).toMatch(/"body":""}$/);
  });

  test('a request that arrives during a long turn of the server is served', async () => {
    await start({ limits: { timeoutCheckMs: 1 } });
    const received = collect(socket);
    socket.write(get('a'));
    await once(socket, 'data');
    socket.write(LAST);
    // Make the next check due, and let an hour pass.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
    const clock = jest.spyOn(performance, 'now').mockReturnValue(performance.now() + 3_600_000);
    const talk = await received.finally(() => clock.mockRestore());
    expect(targets(talk)).toEqual(['a', 'last']);
  });

  test('a slow request does not count as idle time', async () => {
    await start({
      limits: { keepAliveTimeoutMs: 1, timeoutCheckMs: 1 },
      handler: () => undefined,
    });
    const received = collect(socket);
    socket.write(get('a'));
    await until(() => server.hot.length === 1);
    const answerAtMs = performance.now() + 1_100;
    await until(() => performance.now() > answerAtMs);
    server.hot.forEach(answerHot);
    // Block the loop, so that the timeout check is due before the turn ends.
    const blockedUntilMs = performance.now() + 5;
    while (performance.now() < blockedUntilMs);
    expect(targets(await received)).toEqual(['a']);
  });

  test('a peer that reads none of its responses is disconnected', async () => {
    await start({
      limits: { keepAliveTimeoutMs: 50, timeoutCheckMs: 10 },
      handler: (request) => request.respond(200, '', Buffer.alloc(256 * 1024)),
    });
    socket.pause();
    socket.write(get('a').repeat(100));
    await until(() => server.hot.length > 0);
    await until(() => server.edge?.connectionCount === 0);
    const received = collect(socket);
    socket.resume();
    expect((await received).received.match(/HTTP/g)?.length).toBeLessThan(100);
  });
});

describe('the edge buffers a bounded amount per peer', () => {
  test('reading pauses above the limit of unanswered requests', async () => {
    await start({ handler: () => undefined });
    const received = collect(socket);
    socket.write(get('a').repeat(1_000) + LAST);
    let answered = 0;
    while (answered < 1_000) {
      await until(() => server.hot.length > answered);
      await new Promise(setImmediate);
      expect(server.hot.length - answered).toBeLessThanOrEqual(64);
      for (const request of server.hot.slice(answered)) answerHot(request);
      answered = server.hot.length;
    }
    expect(targets(await received)).toHaveLength(1_001);
  });

  test('reading pauses above the limit of unread responses', async () => {
    const body = Buffer.alloc(256 * 1024);
    await start({ handler: (request) => request.respond(200, '', body) });
    socket.pause();
    socket.write(get('a').repeat(200) + LAST);
    let seen = -1;
    while (server.hot.length !== seen || seen === 0) {
      seen = server.hot.length;
      for (let turn = 0; turn < 50; turn++) await new Promise(setImmediate);
    }
    expect(seen).toBeLessThan(100);
    const received = collect(socket);
    socket.resume();
    expect((await received).received.match(/HTTP\/1\.1 200/g)).toHaveLength(201);
  });
});

describe('draining', () => {
  test('closes connections that are idle or have sent nothing', async () => {
    await start();
    const silent = connect({ port: server.port, host: '127.0.0.1' });
    await once(silent, 'connect');
    const received = collect(socket);
    socket.write(get('a'));
    await once(socket, 'data');
    server.edge?.drain();
    await Promise.all([received, once(silent, 'close')]);
  });

  test('answers requests in flight, and marks the response as the last', async () => {
    await start({ handler: () => undefined });
    const received = collect(socket);
    socket.write(get('a') + get('b'));
    await until(() => server.hot.length === 2);
    server.edge?.drain();
    setImmediate(() => server.hot.forEach(answerHot));
    const talk = await received;
    expect(targets(talk)).toEqual(['a', 'b']);
    expect(talk.received.match(/Connection: .*/g)).toEqual([
      'Connection: keep-alive',
      'Connection: close',
    ]);
  });

  test('closes a connection whose answer is written at the end of the turn', async () => {
    await start({ handler: () => undefined });
    const received = collect(socket);
    socket.write(get('a'));
    await until(() => server.hot.length === 1);
    server.hot.forEach(answerHot);
    server.edge?.drain();
    expect(targets(await received)).toEqual(['a']);
  });

  /** Drains in the middle of a body of two bytes; `rest` comes after that. */
  async function drainWithinBody(rest: string): ReturnType<typeof collect> {
    await start();
    const received = collect(socket);
    socket.write('PUT /k/a HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\na');
    await until(() => server.edge?.connectionCount === 1);
    for (let turn = 0; turn < 10; turn++) await new Promise(setImmediate);
    server.edge?.drain();
    socket.write(rest);
    return received;
  }

  test('accepts a request whose body is still arriving', async () => {
    expect((await drainWithinBody('b')).received).toContain('"body":"ab"');
  });

  test('accepts no request after the last response', async () => {
    expect(targets(await drainWithinBody(`b${get('b')}`))).toEqual(['a']);
    expect(server.hot.map(({ target }) => target)).toEqual(['/k/a']);
  });

  test('leaves new connections to node:http', async () => {
    await start();
    server.edge?.drain();
    const other = connect({ port: server.port, host: '127.0.0.1' });
    other.write(get('a') + LAST);
    expect(targets(await collect(other))).toEqual(['a', 'last']);
    expect(server.hot).toHaveLength(0);
  });
});
