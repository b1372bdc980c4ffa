/** The watches of `@kvstore/client` and `@kvstore/client/graphql` through interruptions. */
import 'reflect-metadata';
import { setTimeout as sleep } from 'node:timers/promises';
import { KvClient } from '@kvstore/client';
import { LiveView, resuming } from '@kvstore/client/graphql';
import { failure } from '@kvstore/contract';
import { TokenAuthenticator } from '@kvstore/service';
import { eventually } from '@kvstore/testing';
import { createClient as createSseClient } from 'graphql-sse';
import { createClient } from 'graphql-ws';
import { Detour } from '../../test-support/detour.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { openWatches } from '../../test-support/watch-client.ts';

const WRITER = 'writer-token-0123456789';
const FIRST = 'first-token-0123456789';
const SECOND = 'second-token-0123456789';

const authenticator = new TokenAuthenticator([WRITER]);
let gateway: GatewayHarness;
let detour: Detour;
let writer: KvClient;
let token: string;

beforeAll(async () => {
  gateway = await new GatewayHarness().start({}, [], authenticator);
  writer = new KvClient(gateway.address, { token: WRITER });
});
beforeEach(async () => {
  gateway.client.clear();
  token = FIRST;
  authenticator.replaceTokens([WRITER, FIRST]);
  detour = await Detour.start(gateway.gateway.httpPort);
});
afterEach(() => {
  jest.restoreAllMocks();
  detour.end();
});
afterAll(() => gateway.close());

const credentials = () => ({ authorization: `Bearer ${token}` });
const address = () => `127.0.0.1:${detour.port}/graphql`;
const CLIENTS = {
  'graphql-ws': () =>
    resuming(createClient, { url: `ws://${address()}`, connectionParams: credentials }),
  'graphql-sse': () =>
    resuming(createSseClient, { url: `http://${address()}`, headers: credentials }),
};

describe.each(Object.entries(CLIENTS))('resuming %s', (_name, connect) => {
  let client: ReturnType<typeof connect>;
  beforeEach(() => void (client = connect()));
  afterEach(async () => {
    await client.dispose();
    await eventually('no watch is left', () => openWatches(gateway, 'graphql') === 0);
  });

  function watch(fields = 'revision events { text }', at = 0): AsyncIterator<unknown> {
    const query = `subscription ($at: BigInt) { keys: watch(fromRevision: $at) { ${fields} } }`;
    return client.iterate({ query, variables: Object.freeze({ at }) });
  }

  async function nextText(results: AsyncIterator<unknown>): Promise<unknown> {
    for (;;) {
      const [event] = (await results.next()).value.data.keys.events;
      if (event !== undefined) return event.text;
    }
  }

  test('each change is delivered once across an outage and a token rotation', async () => {
    const results = watch();
    await writer.put('k', 'one');
    expect(await nextText(results)).toBe('one');
    detour.close();
    await writer.put('k', 'two');
    await eventually('it has tried again', () => detour.refused >= 2);
    detour.isOpen = true;
    expect(await nextText(results)).toBe('two');
    token = SECOND;
    authenticator.replaceTokens([WRITER, SECOND]);
    await writer.put('k', 'three');
    expect(await nextText(results)).toBe('three');
    authenticator.replaceTokens([WRITER]);
    const refusal = await results.next().catch((error: Error) => error.message);
    expect(refusal).toMatch(/UNAUTHENTICATED: the credentials were refused|401/);
  });

  test('missing history is an error without current', async () => {
    for (const text of ['a', 'b', 'c']) await writer.put('k', text);
    await gateway.client.compact();
    await expect(watch('revision', 1).next()).rejects.toMatchObject([
      { extensions: { code: 'REVISION_COMPACTED' } },
    ]);
  });

  test('a document that cannot be resumed is refused with the remedy', async () => {
    const query =
      'subscription { watch(prefix: "fromRevision: $a") { revision } } # fromRevision: $a';
    expect(() => client.iterate({ query })).toThrow('needs one variable for fromRevision');
    await expect(watch('events { key }').next()).rejects.toThrow('the field revision');
  });

  test('dispose ends a subscription that waits for the store', async () => {
    detour.close();
    const next = watch().next();
    await eventually('it has tried', () => detour.refused > 0);
    await client.dispose();
    expect(await next).toEqual({ done: true, value: undefined });
  });
});

test('resuming graphql-sse delivers a result whose chunk ends within the next event', async () => {
  const result = { data: { watch: { revision: 1 } } };
  const chunk = Buffer.from(
    `event: next\ndata: ${JSON.stringify(result)}\n\nevent: next\ndata: {"da`,
  );
  const fetchFn = async () =>
    new Response(new ReadableStream({ start: (body) => body.enqueue(chunk) }));
  const client = resuming(createSseClient, { url: `http://${address()}`, fetchFn });
  const query = 'subscription ($at: BigInt) { watch(fromRevision: $at) { revision } }';
  expect((await client.iterate({ query }).next()).value).toEqual(result);
  client.dispose();
});

describe('LiveView', () => {
  const page = (key: string, first: boolean, last: boolean) => ({
    snapshot: { first, last },
    events: [{ type: 'PUT', key }],
  });

  test('the view shows the old keys until a snapshot is complete, and drops an interrupted one', () => {
    const view = new LiveView();
    const pages = [
      page('old', true, true),
      page('cut', true, false),
      page('a', true, false),
      page('b', false, true),
    ];
    expect(pages.map((each) => [view.apply(each), ...view.entries.keys()])).toEqual([
      [true, 'old'],
      [false, 'old'],
      [false, 'old'],
      [true, 'a', 'b'],
    ]);
  });

  test('the view refuses results that would make it incomplete', () => {
    const view = new LiveView();
    const last = page('k', false, true);
    expect(() => view.apply(last)).toThrow('current: true');
    expect(() => view.apply({ snapshot: null, events: last.events })).toThrow('current: true');
    expect(() => view.apply({ events: [] })).toThrow('snapshot { first last }');
  });
});

describe('kv.watch with current', () => {
  let kv: KvClient;
  beforeEach(() => void (kv = new KvClient(`127.0.0.1:${detour.port}`, { token, retry: false })));
  afterEach(() => kv.close());

  test('waits for a store that is down', async () => {
    await writer.put('k', 'v');
    detour.close();
    const next = kv.watch('k', { current: true }).next();
    await Promise.race([next, eventually('it has tried again', () => detour.refused >= 4)]);
    detour.isOpen = true;
    expect((await next).value).toMatchObject({ key: 'k', value: 'v' });
  });

  test('lists the keys again if the store has a lower revision', async () => {
    for (const key of ['k1', 'k2']) await writer.put(key, 'old');
    const watch = kv.watch('k', { current: true });
    await Promise.all([watch.ready, watch.next(), watch.next()]);
    detour.close();
    await eventually('it has tried again', () => detour.refused > 0);
    gateway.client.clear();
    await writer.put('k1', 'new');
    detour.isOpen = true;
    expect((await watch.next()).value).toMatchObject({ key: 'k1', value: 'new' });
    expect((await watch.next()).value).toMatchObject({ key: 'k2', type: 'delete' });
  });

  test('a page that takes longer than the timeout arrives', async () => {
    await writer.put('k', 'v');
    const query = gateway.client.query.bind(gateway.client);
    jest.spyOn(gateway.client, 'query').mockImplementation(async (...call) => {
      await sleep(1_500);
      return query(...call);
    });
    await using hasty = new KvClient(`127.0.0.1:${detour.port}`, { token, timeout: '500ms' });
    expect((await hasty.watch('k', { current: true }).next()).value).toMatchObject({ value: 'v' });
  });

  test.each(['NO_LEADER', 'REVISION_COMPACTED'] as const)(
    'each key comes once if a page fails with %s',
    async (code) => {
      const keys = Array.from({ length: 1_100 }, (_, n) => `k${1_000 + n}`);
      await Promise.all(keys.map((key) => writer.put(key, 'v')));
      const query = gateway.client.query.bind(gateway.client);
      const spy = jest.spyOn(gateway.client, 'query').mockImplementation(async (asked, ...rest) => {
        if (asked.kind !== 'range' || asked.resumeAt === undefined) return query(asked, ...rest);
        spy.mockRestore();
        await writer.delete('k1000');
        return failure(code, 'The test says so.');
      });
      const seen: string[] = [];
      for await (const { type, key } of kv.watch('k', { current: true })) {
        seen.push(key);
        if (type === 'delete') break;
      }
      expect(seen).toEqual([...keys, 'k1000']);
    },
  );
});
