import 'reflect-metadata';
import { once } from 'node:events';
import { createServer, get, type IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { failure } from '@kvstore/contract';
import type { HttpReply, HttpRequest } from '@kvstore/nest-kit';
import type { Revision } from '@kvstore/std';
import { eventually } from '@kvstore/testing';
import { gatewayForAllTests, problemOf } from '../../../test-support/gateway-harness.ts';
import { countOwnReads } from '../../../test-support/watch-client.ts';
import { EventStream } from './event-stream.ts';

const gateway = gatewayForAllTests();
const open: IncomingMessage[] = [];

beforeEach(() => gateway.client.clear());
afterEach(() => {
  for (const response of open.splice(0)) response.destroy();
});

interface Event {
  readonly id: string;
  readonly event: string;
  readonly data: Readonly<Record<string, unknown>>;
}

/** The server-sent events that a client has received so far. */
class Events {
  text = '';
  readonly response: IncomingMessage;

  constructor(response: IncomingMessage) {
    this.response = response;
    response.setEncoding('utf8').on('data', (text: string) => (this.text += text));
  }

  get all(): readonly Event[] {
    const blocks = this.text.split('\n\n').slice(0, -1);
    return blocks.map((block) => {
      const fields = Object.fromEntries(
        block
          .split('\n')
          .map((line) => [line.split(': ', 1)[0], line.slice(line.indexOf(': ') + 2)]),
      );
      return {
        id: fields['id'] ?? '',
        event: fields['event'] ?? '',
        data: JSON.parse(fields['data'] ?? ''),
      };
    });
  }

  /** Waits for the first `count` events. */
  async first(count: number): Promise<readonly Event[]> {
    await eventually(`${count} events`, () => this.all.length >= count);
    return this.all.slice(0, count);
  }
}

async function watch(target: string, headers: Record<string, string> = {}): Promise<Events> {
  const path = `/api/v1/watch/${target}`;
  const request = get({ port: gateway.gateway.httpPort, path, headers, agent: false });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  open.push(response);
  return new Events(response);
}

const put = (key: string, value: string): Promise<unknown> =>
  gateway.put(`/api/v1/keys/${key}`, value);

test('every change of a prefix is an event, with its revision as the id', async () => {
  await put('a/1', 'before');
  const events = await watch('a/');
  expect(events.response.headers).toMatchObject({
    'content-type': 'text/event-stream',
    'x-accel-buffering': 'no',
  });
  expect(await events.first(1)).toEqual([
    { id: '1', event: 'open', data: { revision: 1, store: '00000000000c1' } },
  ]);
  await put('a/1', 'x');
  await put('b', 'elsewhere');
  await gateway.request('/api/v1/keys/a/1', { method: 'DELETE' });
  const [, changed, deleted] = await events.first(3);
  const event = { type: 'put', namespace: 'default', key: 'a/1', value: 'x', encoding: 'utf8' };
  expect(changed).toMatchObject({ id: '2', event: 'change', data: { revision: 2 } });
  expect(changed?.data['events']).toMatchObject([
    { ...event, version: 2, create_revision: 1, mod_revision: 2 },
  ]);
  expect(deleted).toEqual({
    id: '4',
    event: 'change',
    data: {
      revision: 4,
      events: [{ type: 'delete', namespace: 'default', key: 'a/1', mod_revision: 4 }],
    },
  });
});

test('a client that reconnects resumes after the last event that it received', async () => {
  for (const value of ['1', '2', '3', '4']) await put('k', value);
  const ids = async (events: Events, count: number): Promise<string> =>
    (await events.first(count)).map(({ id }) => id).join(' ');
  expect(await ids(await watch('k', { 'last-event-id': '2' }), 3)).toBe('2 3 4');
  expect(await ids(await watch('?from_revision=0'), 5)).toBe('0 1 2 3 4');
  // The header of the browser is newer than the URL.
  expect(await ids(await watch('k?from_revision=1', { 'last-event-id': '3' }), 2)).toBe('3 4');
});

test('a watch can request one key, a range, previous entries and progress events', async () => {
  await put('a', 'old');
  const key = await watch('?key=a&previous=true');
  const range = await watch('?start=b&end=c&progress_ms=100');
  await Promise.all([key.first(1), range.first(1)]);
  await put('ab', 'elsewhere');
  await put('a', 'new');
  const [, change] = await key.first(2);
  expect(change?.data['events']).toMatchObject([
    { value: 'new', previous: { value: 'old', version: 1 } },
  ]);
  const [, mark] = await range.first(2);
  expect(mark?.event).toBe('progress');
  await eventually('the mark moves on', () => range.all.at(-1)?.id === '3');
  await put('b/1', 'here');
  await eventually('the change has come', () => range.all.some(({ event }) => event === 'change'));
  const revisions = range.all.map(({ id }) => Number(id));
  expect(revisions).toEqual(revisions.toSorted((a, b) => a - b));
});

test('a compacted revision ends the watch for good, so that EventSource does not resume beyond the gap', async () => {
  for (const value of ['1', '2', '3']) await put('k', value);
  await gateway.client.compact();
  const events = await watch('k?from_revision=1');
  await once(events.response, 'end');
  expect(events.all).toMatchObject([
    { event: 'compacted', id: 'ended', data: { code: 'REVISION_COMPACTED', oldest: 3 } },
  ]);
  const headers = { 'last-event-id': 'ended' };
  expect(problemOf(await gateway.request('/api/v1/watch/k', { headers }))).toMatchObject({
    status: 410,
    detail: expect.stringContaining('current=true'),
  });
});

test('an invalid watch gets a problem document', async () => {
  await put('k', '1');
  for (const [target, detail] of [
    ['k?from_revision=900', 'another history'],
    ['k?key=a', 'prefix'],
    ['?progress_ms=1', 'progress_ms'],
    ['?revision=1', 'revision'],
    ['?namespace=No', 'namespace'],
    ['k'.repeat(1_025), '1024'],
  ]) {
    const answer = await gateway.request(`/api/v1/watch/${target}`);
    expect([target, problemOf(answer)]).toMatchObject([
      target,
      { code: 'INVALID_ARGUMENT', detail: expect.stringContaining(detail as string) },
    ]);
  }
  const last = { 'last-event-id': 'x' };
  expect((await gateway.request('/api/v1/watch/k', { headers: last })).status).toBe(400);
  expect(problemOf(await gateway.request('/api/v1/watch')).detail).toContain('WebSocket');
  expect((await gateway.request('/api/v1/watch/k', { method: 'HEAD' })).status).toBe(200);
  gateway.client.failing = failure('NO_LEADER', 'No leader.');
  expect(problemOf(await gateway.request('/api/v1/watch/k')).code).toBe('NO_LEADER');
});

test('a client that does not read costs no memory, and has missed nothing when it reads again', async () => {
  const slow = await watch('k');
  await slow.first(1);
  slow.response.pause();
  const quick = await watch('k');
  const value = 'x'.repeat(100_000);
  let unread = 0;
  const { write } = ServerResponse.prototype;
  const spy = jest.spyOn(ServerResponse.prototype, 'write');
  spy.mockImplementation(function (this: ServerResponse, ...given: unknown[]) {
    const isTaken = Reflect.apply(write, this, given) as boolean;
    unread = Math.max(unread, this.writableLength);
    return isTaken;
  } as never);
  for (let i = 0; i < 150; i++) await put('k', value);
  await eventually('the other one has all', () => quick.all.length === 151);
  spy.mockRestore();
  expect(unread).toBeLessThan(500_000);
  slow.response.resume();
  await eventually('the slow one has all, too', () => slow.all.length === 151);
  expect(slow.all.map(({ id }) => id)).toEqual(quick.all.map(({ id }) => id));
});

test('large values are read once for all watchers', async () => {
  const watchers = await Promise.all([1, 2, 3, 4].map(() => watch('k')));
  for (const each of watchers) await each.first(1);
  const ownReads = countOwnReads(gateway);
  for (let count = 2; count < 6; count++) {
    await put('k', 'x'.repeat(300_000));
    for (const each of watchers) await each.first(count);
  }
  expect(ownReads()).toBe(0);
});

test('a client that does not read the end of its stream is disconnected', async () => {
  const closed = new Promise<void>((resolve) => {
    const server = createServer((raw, response) => {
      const request = { raw, id: 'r' } as HttpRequest;
      const reply = { raw: response, hijack: () => undefined } as unknown as HttpReply;
      const output = new EventStream(request, reply, () => undefined, { lingerMs: 20 });
      output.open(1 as Revision);
      response.write(Buffer.alloc(32 * 1024 * 1024));
      output.end(failure('OVERLOADED', 'slow'), 1 as Revision);
      response.on('close', () => server.close(() => resolve()));
    });
    server.listen(0, '127.0.0.1', () => {
      const { port } = server.address() as AddressInfo;
      get({ host: '127.0.0.1', port }, (response) => open.push(response.pause()));
    });
  });
  await closed;
});
