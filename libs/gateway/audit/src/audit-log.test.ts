import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdirSync, readdirSync, rmSync, statSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { createServer as createTcpServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { KvLogger } from '@kvstore/lifecycle/logs';
import { MetricRegistry } from '@kvstore/metrics';
import { eventually, freePort, listenLocally } from '@kvstore/testing';
import { Authority, withOpenssl } from '../../../../test/support/certificates.ts';
import { temporaryDirectory } from '../../../../test/support/temporary-directory.ts';
import { linesIn, MemoryAnchors, put, startAuditLog, verify } from './audit.test-support.ts';
import { SyslogDestination } from './destinations/syslog.ts';
import { openAuditLog } from './open-audit-log.ts';

const ends: (() => unknown)[] = [];
let folder: string;
let path: string;

beforeEach(() => {
  const directory = temporaryDirectory();
  ends.push(() => directory.remove());
  [folder, path] = [directory.path, join(directory.path, 'audit.log')];
});
afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
});

async function webhook(handle: (request: IncomingMessage, response: ServerResponse) => unknown) {
  const server = createServer((request, response) => void handle(request, response));
  ends.push(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${await listenLocally(server)}/events`;
}

test('a webhook that does not answer delays nothing, and its dropped records are counted', async () => {
  const received: string[] = [];
  const mayAnswer = Promise.withResolvers<void>();
  const url = await webhook(async (request, response) => {
    received.push(...(await text(request)).trimEnd().split('\n'));
    await mayAnswer.promise;
    response.end();
  });
  const { audit, metric } = startAuditLog([
    { type: 'webhook', url, queue_size: '64KB' },
    { type: 'file', path },
  ]);
  for (let n = 0; n < 2_000; n++) audit.record(put(`key-${n}`));
  expect(await audit.recordAndWait(put('waited-for'))).toBe(true);
  const isPut = (line: string): boolean => line.includes('"Put"');
  expect(linesIn(path).filter(isPut).length).toBe(2_001);
  const dropped = metric('dropped_total', 'webhook');
  expect([dropped > 1_000, metric('dropped_total', 'file')]).toEqual([true, 0]);

  mayAnswer.resolve();
  await eventually('the count has arrived', () => received.join().includes('"dropped"'));
  await audit.close();
  expect(await verify([received])).toMatchObject({ faults: [], chains: [{ dropped }] });
  expect(new Set(received.filter(isPut)).size).toBe(2_001 - dropped);
  expect(received.join()).toContain('waited-for');
});

test('a webhook gets its headers, and the same lines again after an error or a redirect', async () => {
  const [statuses, bodies, seen] = [[500, 307], [] as string[], new Set<unknown>()];
  const url = await webhook(async (request, response) => {
    seen.add(`${request.url} ${request.headers.authorization} ${request.headers['content-type']}`);
    bodies.push(await text(request));
    response.writeHead(statuses.shift() ?? 204, { location: '/elsewhere' }).end();
  });
  const headers = { Authorization: 'Bearer ${TOKEN}' };
  const { audit, metric } = startAuditLog([{ type: 'webhook', url, headers }]);
  expect(await audit.recordAndWait(put('a'))).toBe(true);
  expect([bodies.length, new Set(bodies).size, metric('records_total', 'webhook')]).toEqual([
    3, 1, 2,
  ]);
  await audit.close();
  expect([...seen]).toEqual(['/events Bearer t0ken application/x-ndjson']);
  expect(await verify([bodies.join('').split('\n')])).toMatchObject({ records: 3, faults: [] });
});

test.each<[string, (response: ServerResponse) => unknown]>([
  ['answers 413', (response) => response.writeHead(413).end()],
  ['answers 400', (response) => response.writeHead(400).end()],
  ['cuts the connection', (response) => response.destroy()],
])('a webhook that %s above 100 KB gets a backlog in smaller batches', async (_, refuse) => {
  const received: string[] = [];
  const url = await webhook(async (request, response) => {
    if (Number(request.headers['content-length']) > 100_000) return refuse(response);
    received.push(...(await text(request)).trimEnd().split('\n'));
    return response.end();
  });
  const { audit } = startAuditLog([{ type: 'webhook', url }]);
  for (let n = 0; n < 3_000; n++) audit.record(put(`key-${n}`));
  expect(await audit.recordAndWait(put('waited-for')).finally(() => audit.close())).toBe(true);
  expect(await verify([received])).toMatchObject({ records: 3_003, faults: [], notes: [] });
});

withOpenssl(
  'a webhook with TLS needs a known authority, such as an intermediate one, and gets the client certificate',
  async () => {
    const root = new Authority(folder, 'root');
    const authority = new Authority(folder, 'ca', { authority: root });
    const { cert, key } = authority.issue('server', { name: 'siem', names: 'IP:127.0.0.1' });
    const client = root.issue('client', { name: 'gateway', use: 'clientAuth' });
    const server = createHttpsServer({ cert, key, ca: root.ca, requestCert: true }, (_, response) =>
      response.end(),
    );
    ends.push(() => server.close().closeAllConnections());
    const url = `https://127.0.0.1:${await listenLocally(server)}`;
    const hook = { type: 'webhook', url, cert_file: client.certFile, key_file: client.keyFile };
    const { audit, metric } = startAuditLog([{ ...hook, ca_file: authority.caFile }, hook], {
      waitMs: 20,
    });
    ends.push(() => audit.close());
    await eventually('one has accepted it', () => metric('records_total', 'webhook') === 1);
    await eventually('the other is refused', () => /certificate/.test(audit.failing ?? ''));
    expect(metric('records_total', 'webhook-2')).toBe(0);
  },
);

test('an awaited record times out if no destination accepts it', async () => {
  const url = await webhook((_, response) => response.writeHead(503).end());
  const { audit, metric } = startAuditLog([{ type: 'webhook', url: `${url}?t0ken` }], {
    waitMs: 20,
  });
  expect(await audit.recordAndWait(put('a'))).toBe(false);
  await eventually('it is known to fail', () => metric('failing', 'webhook') === 1);
  expect(audit.failing).toMatch(
    /^audit records do not reach http:[/\d.:]+: the receiver responded with 503$/,
  );
  await audit.close();
});

test('the longest record fits in one datagram that a syslog server accepts', async () => {
  const server = createSocket('udp4');
  const messages: string[] = [];
  server.on('message', (message) => messages.push(message.toString()));
  await once(server.bind(0, '127.0.0.1'), 'listening');
  ends.push(() => server.close());
  const address = `udp://127.0.0.1:${server.address().port}`;
  const { audit } = startAuditLog([
    { type: 'syslog', address, facility: 'LOG_AUTH', severity: 'LOG_INFO' },
  ]);
  for (const letter of ['k', 'я', '\u001b']) {
    const keys = Array.from({ length: 1_000 }, () => letter.repeat(1_024));
    audit.record({ ...put(''), keys, principal: letter.repeat(5_000) });
  }
  await audit.close();
  await eventually('all have arrived', () => messages.length === 5);
  for (const message of messages) {
    expect(message).toMatch(/^<38>1 \d{4}\S+Z \S+ kvstore \d+ audit - \{[ -~]{1,7900}$/);
  }
  expect(messages.filter((each) => each.includes('"truncated":true')).length).toBe(3);
  expect(await verify([messages])).toMatchObject({ records: 5, faults: [] });
});

test('syslog over TCP uses octet counting, and reconnects', async () => {
  let received = '';
  const sockets: Socket[] = [];
  const server = createTcpServer((socket) => {
    sockets.push(socket.on('data', (data) => (received += data.toString())));
  });
  ends.push(() => server.close());
  const address = `tcp://127.0.0.1:${await listenLocally(server)}`;
  const { audit, metric } = startAuditLog([{ type: 'syslog', address, facility: 'local3' }]);
  await eventually('the start is accepted', () => metric('records_total', 'syslog') === 1);
  await once(sockets[0]!.end(), 'close');
  await audit.close();
  await eventually('the stop has arrived', () => received.includes('"stop"'));
  const frames = [...received.matchAll(/(\d+) (<158>1 .*?"\})/g)];
  expect(frames.map(([, length, message]) => Number(length) - message!.length)).toEqual([0, 0]);
});

test('a closed TCP port of a syslog server fails the write, and names the address for UDP', async () => {
  const [host, port] = ['127.0.0.1', await freePort()];
  const syslog = new SyslogDestination({
    transport: 'tcp',
    host,
    port,
    priority: 0,
    tls: () => ({}),
  });
  await expect(syslog.write(Buffer.from('{}\n'), new AbortController().signal)).rejects.toThrow(
    `address to udp://${host}:${port}`,
  );
});

test('an interruption of a destination is counted', async () => {
  let interrupt = (): void => undefined;
  const destination = {
    place: 'a server',
    onInterrupted: (listener: () => void) => void (interrupt = listener),
    write: async () => undefined,
    close: async () => undefined,
  };
  const destinations = [{ name: 'syslog', destination, queueBytesMax: 1_000 }];
  const { audit, metric } = startAuditLog([{ type: 'file', path }], { destinations });
  interrupt();
  expect(metric('interruptions_total', 'syslog')).toBe(1);
  await audit.close();
});

test('files are rotated by size, private, and recreated when one is deleted', async () => {
  const { audit } = startAuditLog([{ type: 'file', path, max_size: '64KB', max_files: 2 }]);
  for (let round = 0; round < 4; round++) {
    for (let n = 0; n < 70; n++) audit.record(put('k'.repeat(1_000)));
    await audit.recordAndWait(put(`round-${round}`));
  }
  const names = readdirSync(folder).filter((name) => name.startsWith('audit'));
  expect(names).toEqual(['audit.log', 'audit.log.1', 'audit.log.2']);
  expect(statSync(path).mode & 0o777).toBe(0o600);
  const files = names.map((name) => linesIn(join(folder, name)));
  expect(files.map((lines) => /round-\d/.exec(lines.join())?.[0])).toEqual([
    'round-3',
    'round-2',
    'round-1',
  ]);
  expect((await verify(files)).faults).toEqual([]);
  rmSync(path);
  await audit.close();
  expect((await verify([linesIn(path), ...files])).faults).toEqual([]);
  expect(linesIn(path).length).toBe(2);
});

test('a running chain is anchored, also after the store has failed', async () => {
  const store = new MemoryAnchors();
  const list = jest.spyOn(store, 'list').mockRejectedValue(new Error('no leader'));
  const { audit } = startAuditLog([{ type: 'file', path }], { store, anchorEveryMs: 5 });
  ends.push(() => audit.close());
  await eventually(
    'it says so',
    () => audit.failing === 'the audit log is not anchored: no leader',
  );
  list.mockRestore();
  audit.record(put('a'));
  await eventually('it is anchored', () => store.all[0]?.seq === 3 && audit.failing === undefined);
});

test('a file that another gateway writes, or that is a folder, fails startup', async () => {
  const open = (file: string) =>
    openAuditLog(
      {
        auditEvents: [],
        auditKey: undefined,
        auditAnchorInterval: 1_000,
        auditDestinations: [{ type: 'file', path: file }],
      },
      {
        gateway: 'gateway-1',
        isAlone: true,
        clusterSecret: Buffer.from('secret'),
        store: new MemoryAnchors(),
        metrics: new MetricRegistry(),
        log: new KvLogger('fatal'),
      },
    );
  const first = await open(path);
  ends.push(() => first.close());
  await expect(open(path)).rejects.toThrow(`${path} is in use by another gateway or destination`);
  mkdirSync(`${path}s`);
  await expect(open(`${path}s`)).rejects.toThrow('cannot be written (it is not a regular file)');
});
