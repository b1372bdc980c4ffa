import 'reflect-metadata';
import { on, once } from 'node:events';
import { gatewayForAllTests } from '../../../test-support/gateway-harness.ts';

const LONG = 'é'.repeat(40_001);
/** Key, content type, stored text, and the member `json` if the value is inlined. */
const VALUES: readonly (readonly [string, string, string, unknown?])[] = [
  ['a', 'application/json', '{\r\n "a": "x\\ny"\n}\n', { a: 'x\ny' }],
  ['b', 'application/ld+json; charset=utf-8', 'null', null],
  ['c', 'application/json', `"${LONG}"`, LONG],
  ['d', 'application/json', '1,"key":"other"'],
  ['e', 'application/json', '\ufeff1', 1],
  ['f', 'application/json', ''],
  ['g', 'application/json', '['.repeat(65) + ']'.repeat(65)],
  ['h', 'text/plain', '1'],
  ['i', 'application/json', '\ufeff\ufeff1'],
];
const KEYS = VALUES.map(([key]) => `v/${key}`);
const EXPECTED = VALUES.map(([, , value, json]) =>
  json === undefined ? { value, encoding: 'utf8' } : { json },
);

const gateway = gatewayForAllTests();

beforeAll(async () => {
  for (const [key, type, text] of VALUES)
    await gateway.put(`/api/v1/keys/v/${key}`, text, { 'content-type': type });
});

/** The value members of all entries in these lines of JSON. */
function valuesIn(lines: string): object[] {
  const found: object[] = [];
  for (const line of lines.trim().split('\n')) {
    JSON.parse(line, (_name, each: Record<string, unknown> | null) => {
      const { content_type: type, value, encoding, json } = each ?? {};
      if (type !== undefined) found.push({ value, encoding, json });
      return each;
    });
  }
  return found;
}

const post = (body: object) => ({ method: 'POST', body: JSON.stringify(body) });

test.each([
  ['keys?prefix=v/&', {}],
  ['keys?prefix=v/&', { headers: { accept: 'application/x-ndjson' } }],
  ['changes?prefix=v/&after=0&', {}],
  ['batch/get?', post({ keys: KEYS })],
  ['transaction?', post({ operations: KEYS.map((key) => ({ type: 'get', key })) })],
])('%svalues=json inlines exactly the valid JSON values (%#)', async (path, init) => {
  const answer = await fetch(`http://${gateway.address}/api/v1/${path}values=json`, init);
  expect(valuesIn(await answer.text())).toEqual(EXPECTED);
});

test('numbers keep their digits, and another form is refused', async () => {
  await gateway.put('/api/v1/keys/n', '9007199254740993', { 'content-type': 'application/json' });
  expect((await gateway.request('/api/v1/keys?prefix=n&values=json')).text).toContain(
    '"json":9007199254740993',
  );
  expect((await gateway.request('/api/v1/keys?values=xml')).status).toBe(400);
});

test('watches of one key get their own forms of a change', async () => {
  const address = `${gateway.address}/api/v1/watch`;
  const stream = await fetch(`http://${address}/w?values=json`);
  const socket = new WebSocket(`ws://${address}`);
  const messages = on(socket, 'message');
  const next = async () => ((await messages.next()).value as [{ data: string }])[0].data;
  await once(socket, 'open');
  for (const values of ['json', 'text']) {
    socket.send(JSON.stringify({ op: 'subscribe', id: values, prefix: 'w', values }));
    await next();
  }
  await gateway.put('/api/v1/keys/w', '[\n1]', { 'content-type': 'application/json' });
  const changes = [await next(), await next()].sort();
  socket.close();
  expect(valuesIn(changes.join('\n'))).toEqual([
    { json: [1] },
    { value: '[\n1]', encoding: 'utf8' },
  ]);
  let events = '';
  for await (const text of stream.body!.pipeThrough(new TextDecoderStream())) {
    events += text;
    if (/event: change\n.*\n\n/s.test(events)) break;
  }
  expect(events).toContain('"json":[1]');
});
