/** What `kvstore` reports when answers are lost and requests are refused. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import {
  createServer,
  type IncomingMessage,
  request,
  type Server,
  type ServerResponse,
} from 'node:http';
import { KvClient } from '@kvstore/client';
import { freePort } from '@kvstore/testing';
import { CLI_MAIN } from '../support/command-line.ts';
import { Member } from '../support/member.ts';
import { directoryForAllTests } from '../support/test-directory.ts';

type Fault = (incoming: IncomingMessage, response: ServerResponse) => void;

const directory = directoryForAllTests();
let node: Member;
let kv: KvClient;
let proxy: Server;
let proxyPort: number;
/** The proxy applies one to each write, in order. */
let faults: Fault[];

beforeAll(async () => {
  node = await Member.start({ dataDir: directory.path });
  kv = new KvClient(node.rest);
});
beforeEach(async () => {
  faults = [];
  proxyPort = await freePort();
  proxy = createServer((incoming, response) => {
    const fault = incoming.method === 'GET' ? undefined : faults.shift();
    (fault ?? passOn)(incoming, response);
  });
  await once(proxy.listen(proxyPort, '127.0.0.1'), 'listening');
});
afterEach(async () => {
  proxy.close();
  await kv.deleteRange({ start: ' ' });
});

function forward(incoming: IncomingMessage, onAnswer: (answer: IncomingMessage) => void): void {
  const { method, headers, url: path } = incoming;
  incoming.pipe(request(node.rest, { method, headers, path, agent: false }, onAnswer));
}

const passOn: Fault = (incoming, response) =>
  forward(incoming, (answer) =>
    answer.pipe(response.writeHead(answer.statusCode!, answer.headers)),
  );

const loseAnswer: Fault = (incoming, response) =>
  forward(incoming, (answer) => answer.resume().on('end', () => response.destroy()));

const forbid: Fault = (_, response) => void response.writeHead(403).end();

function kvstore(
  line: string,
  input = '',
): Promise<{ code: number | null; out: string; notices: string }> {
  const words = [CLI_MAIN, ...line.split(' ')];
  const env = { KVSTORE_ENDPOINTS: `127.0.0.1:${proxyPort}` };
  return new Promise((resolve) => {
    const child = execFile(
      process.execPath,
      words,
      { env, maxBuffer: Infinity },
      (_, out, notices) => resolve({ code: child.exitCode, out, notices }),
    );
    child.stdin?.end(input);
  });
}

const dumpOf = (keys: readonly string[]): string =>
  keys.map((key) => `${JSON.stringify({ key, value: 'v' })}\n`).join('');

test('a write whose server stops before it answers has an unknown outcome', async () => {
  faults = [
    (incoming, response) => {
      loseAnswer(incoming, response);
      proxy.close();
    },
  ];
  expect(await kvstore('incr n')).toMatchObject({ code: 5 });
  expect((await kv.get('n'))?.text()).toBe('1');
});

test('del prints the keys that it has deleted, and names those that failed', async () => {
  await kv.put('a', 'v');
  const { code, out, notices } = await kvstore('del a b --if-exists -o json');
  expect([code, out]).toEqual([3, '{"key":"a","existed":true}\n']);
  expect(notices).toMatch(/1 of 2 keys are done; failed for b/);
  expect(notices).not.toMatch(/nothing was/i);
});

test('an unknown outcome of one key decides the exit code of put', async () => {
  faults = [forbid, loseAnswer, forbid];
  expect(await kvstore('put a 1 b 2 --if-absent --json')).toMatchObject({
    code: 5,
    notices: expect.stringMatching(/failed for .; unknown for ./),
  });
});

test('an import names a key that it may have written', async () => {
  faults = [loseAnswer, forbid, forbid];
  expect(await kvstore('import - --format export', dumpOf(['a']))).toMatchObject({
    code: 5,
    notices: expect.stringContaining('May have been written: "a"'),
  });
});

test('import --if-absent counts a key as written if only the answer was lost', async () => {
  await kv.put('old', 'v');
  const keys = ['old', '..', ...Array.from({ length: 18 }, (_, i) => `k${i}`)];
  // The answer to a first request is lost, and its retry is refused, so the import sends it again.
  const scripts = new Map<unknown, Fault[]>();
  const byRequest: Fault = (incoming, response) => {
    const id = incoming.headers['idempotency-key'];
    if (!scripts.has(id) && scripts.size < keys.length) scripts.set(id, [loseAnswer, forbid]);
    (scripts.get(id)?.shift() ?? passOn)(incoming, response);
  };
  faults = Array.from({ length: 2 * keys.length }, () => byRequest);
  const { out } = await kvstore('import - --if-absent -o json', dumpOf(keys));
  expect(out).toBe('{"written":19,"existed":1,"leased":0}\n');
});

test('an import whose answer times out does not overwrite a newer write', async () => {
  const keys = Array.from({ length: 20 }, (_, i) => `k${i}`);
  const overwritten = new Promise((resolve) => {
    faults = [
      (incoming) =>
        forward(incoming, (answer) =>
          answer.resume().on('end', () => resolve(kv.put('k0', 'newer'))),
        ),
    ];
  });
  const { out } = await kvstore('import - --timeout 2s -o json', dumpOf(keys));
  await overwritten;
  expect(out).toBe('{"written":20,"existed":0,"leased":0}\n');
  expect(await kv.get('k0')).toMatchObject({ value: 'newer', version: 2 });
});

test('txn prints the values that its answer had no room for', async () => {
  const keys = Array.from({ length: 15 }, (_, n) => `pop/${n}`);
  for (const key of keys) await kv.put(key, key.padEnd(300_000));
  const operations = keys.flatMap((key) => ['get', 'delete'].map((type) => ({ type, key })));
  const { out } = await kvstore('txn - -o json', JSON.stringify({ operations }));
  const { results } = JSON.parse(out) as { results: { entry?: { value: string } }[] };
  expect(results.flatMap(({ entry }) => entry?.value.trimEnd() ?? [])).toEqual(keys);
});
