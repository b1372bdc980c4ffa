/** A store with a higher revision takes over the address of another one, as after a wipe and a new seed. */
import { crash } from '@kvstore/std';
import 'reflect-metadata';
import { KvClient } from '@kvstore/client';
import { resuming, type WatchChange } from '@kvstore/client/graphql';
import { eventually } from '@kvstore/testing';
import { createClient as createSseClient } from 'graphql-sse';
import { createClient } from 'graphql-ws';
import { Detour } from '../../test-support/detour.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { type Message, type Protocol, WATCHERS } from './watchers.ts';

let gateway: GatewayHarness;
let detour: Detour;
let stop: () => unknown;

beforeAll(async () => void (gateway = await new GatewayHarness().start()));
beforeEach(async () => {
  stop = () => undefined;
  await seed('old', ['a', 'gone']);
  detour = await Detour.start(gateway.gateway.httpPort);
});
afterEach(async () => {
  await stop();
  detour.end();
});
afterAll(() => gateway.close());

async function seed(value: string, keys: readonly string[]): Promise<void> {
  gateway.client.clear();
  gateway.client.clusterTag += 1;
  for (const key of keys) await gateway.put(`/api/v1/keys/${key}`, value);
}

async function replaceStore(): Promise<void> {
  detour.close();
  await seed('new', ['a', 'b', 'c']);
  detour.isOpen = true;
}

/** Keeps `view` up to date, and rejects if the watch fails. */
type Viewer = (view: Map<string, unknown>, current: boolean) => Promise<void>;

const address = () => `127.0.0.1:${detour.port}`;
const overSocket = () => resuming(createClient, { url: `ws://${address()}/graphql` });
const overEvents = () => resuming(createSseClient, { url: `http://${address()}/graphql` });

function graphqlViewer(connect: typeof overSocket | typeof overEvents): Viewer {
  const query = `subscription ($from: BigInt = 0, $current: Boolean) {
    watch(current: $current, fromRevision: $from) { revision snapshot { first last } events { type key text } }
  }`;
  return async (view, current) => {
    const client = connect();
    stop = () => client.dispose();
    for await (const { data } of client.iterate({ query, variables: { current } })) {
      const { snapshot, events } = (data ?? {})['watch'] as WatchChange<{
        type: string;
        key: string;
        text: string;
      }>;
      if (snapshot?.first) view.clear();
      for (const { key, text } of events) view.set(key, text);
    }
  };
}

const RESUMING: Record<string, Viewer> = {
  'graphql-ws': graphqlViewer(overSocket),
  'graphql-sse': graphqlViewer(overEvents),
  async 'kv.watch'(view, current) {
    const kv = new KvClient(address());
    stop = () => kv.close();
    for await (const event of kv.watch('', { current, fromRevision: 0 })) {
      if (event.type === 'put') view.set(event.key, event.entry.text());
      else view.delete(event.key);
    }
  },
};

test.each(Object.entries(RESUMING))(
  '%s: a live view shows the new store',
  async (_name, follow) => {
    const view = new Map<string, unknown>();
    follow(view, true).catch(crash);
    await eventually('the old keys', () => view.size === 2);
    await replaceStore();
    await eventually('the last new key', () => view.has('c'));
    expect(Object.fromEntries(view)).toEqual({ a: 'new', b: 'new', c: 'new' });
  },
);

test.each(Object.entries(RESUMING))('%s: a watch of changes fails', async (_name, follow) => {
  const view = new Map<string, unknown>();
  const failed = follow(view, false).catch((error) =>
    String(error.code ?? error[0].extensions.code),
  );
  await eventually('the old keys', () => view.size === 2);
  await replaceStore();
  expect(await failed).toBe('REVISION_COMPACTED');
  expect(Object.fromEntries(view)).toEqual({ a: 'old', gone: 'old' });
});

test.each(Object.keys(WATCHERS) as Protocol[])(
  '%s: an open watch ends when its gateway follows another store',
  async (protocol) => {
    const seen: (Message | string)[] = [];
    const note = (each: Message | string) => void seen.push(each);
    stop = WATCHERS[protocol](gateway, {}, { message: note, end: note });
    await eventually('it is open', () => seen.length === 1);
    gateway.client.clusterTag += 1;
    await gateway.put('/api/v1/keys/c', 'new');
    await eventually('it has ended', () => seen.length > 1);
    expect(seen[1]).toBe(protocol === 'graphql' ? 'close 1013' : 'UNAVAILABLE');
  },
);

test('Last-Event-ID resumes a live view only in its own store', async () => {
  async function firstId(lastId: string): Promise<string | undefined> {
    const headers = { 'last-event-id': lastId };
    const { body } = await fetch(`http://${address()}/api/v1/watch/?current=true`, { headers });
    for await (const chunk of body ?? [])
      return /^id: (.*)$/m.exec(Buffer.from(chunk).toString())?.[1];
    return undefined;
  }
  const identity = gateway.gateway.service.storeIdentity;
  const position = `2@${identity.id}`;
  expect(await firstId(position)).toBe(position);
  await seed('new', ['a', 'b', 'c']);
  expect(await firstId(position)).toBe(`0@${identity.id}`);
});
