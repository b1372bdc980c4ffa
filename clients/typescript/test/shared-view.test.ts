/** A shared view over a GraphQL client that the test scripts. */
import {
  type KeyEvent,
  resuming,
  sharedView,
  type View,
  type ViewSnapshot,
} from '@kvstore/client/graphql';
import { type DocumentNode, parse, print } from 'graphql';
import type { Payload, Sink } from '../src/live/graphql/resuming-subscription.ts';

const query =
  'subscription ($from: BigInt) { watch(current: true, fromRevision: $from) { revision } }';
const watch = {
  revision: 1,
  snapshot: { first: true, last: true },
  events: [{ type: 'PUT', key: 'a' }],
};

test.each([
  [{ code: 4403, reason: 'Forbidden' }, 0],
  [{ code: 4401, reason: 'Unauthorized' }, 0],
  [Object.assign(new Error('refused'), { response: { status: 401 } }), 0],
  [Object.assign(new Error('refused'), { response: { status: 403 } }), 0],
  [[{ message: 'denied', extensions: { code: 'PERMISSION_DENIED' } }], 0],
  [{ code: 4400, reason: 'Bad request' }, 1],
])('a view that fails with %j keeps %i entries', async (refusal, count) => {
  const subscribe = (_payload: unknown, sink: Sink) => {
    queueMicrotask(() => {
      sink.next({ data: { watch } });
      sink.error(refusal);
    });
    return () => undefined;
  };
  const client = resuming((_options: object) => ({ subscribe, dispose: () => undefined }), {});
  const view = sharedView(client, { query });
  const failed = Promise.withResolvers<void>();
  const unsubscribe = view.subscribe(() => {
    if (view.getSnapshot().status === 'failed') failed.resolve();
  });
  await failed.promise;
  expect(view.getSnapshot().entries).toHaveLength(count);
  unsubscribe();
});

/** A client whose subscriptions get what `answer` sends. */
function scripted(
  answer: (sink: Sink, payload: Payload) => void = (sink) => sink.next({ data: { watch } }),
) {
  const payloads: Payload[] = [];
  const subscribe = (payload: Payload, sink: Sink) => {
    payloads.push(payload);
    queueMicrotask(() => answer(sink, payload));
    return () => undefined;
  };
  const client = resuming((_options: object) => ({ subscribe, dispose: () => undefined }), {});
  return { client, payloads };
}

/** Resolves with the first snapshot after `loading`. */
function loaded<Item>(view: Pick<View<Item>, 'subscribe'>): Promise<ViewSnapshot<Item>> {
  const { promise, resolve } = Promise.withResolvers<ViewSnapshot<Item>>();
  return promise.finally(view.subscribe((now) => now.status !== 'loading' && resolve(now)));
}

const documentWith = (args: string, variables = '') =>
  `subscription watch($from: BigInt ${variables}) { watch(fromRevision: $from ${args}) { revision limit: key } }`;

test.each([
  ['', ''],
  ['current: false', ''],
  ['prefix: "current: true" # current: true\n', ''],
  ['current: $now', '$now: Boolean'],
  ['current: $now', '$now: Boolean = false'],
])('a view with the arguments %j fails without a result: %s', async (args, variables) => {
  const { client } = scripted(() => undefined);
  const { error } = await loaded(sharedView(client, { query: documentWith(args, variables) }));
  expect(error?.message).toContain('subscribe with current: true');
});

test('without order, a view of an index or in reverse fails', async () => {
  const viewOf = (args: string) =>
    sharedView(scripted().client, { query: documentWith(`current: true limit: 5 ${args}`) });
  expect(await loaded(viewOf('reverse: false'))).toMatchObject({ status: 'ready' });
  for (const args of ['index: "a"', 'reverse: true']) {
    for (const view of [viewOf(args), viewOf(args).paged()])
      expect((await loaded(view)).error?.message).toContain('needs the field order');
  }
});

test.each([
  [
    'prefix: "limit: 7)", limit: 5',
    '',
    { query: expect.stringContaining('7)", limit: 6)') as string },
  ],
  ['limit: $n', '$n: Int = 5', { variables: { n: 6 } }],
])('a paged view finds the limit in %j', async (args, variables, sent) => {
  const { client, payloads } = scripted();
  const query = documentWith(`current: true ${args}`, variables);
  await loaded(sharedView(client, { query }).paged());
  expect(payloads).toMatchObject([sent]);
});

test('a generated document is sent as its text, and gives typed rows', async () => {
  const text = `subscription Feed($from: BigInt, $eq: [String!]! = ["a\\"\\n😀"] @a) @b {
    feed: watch(current: true, fromRevision: $from, eq: $eq, c: { d: [1, -1.5, null, E, {}], f: [] }) {
      revision ...Page ... on Change @include(if: false) { revision } ... { events { type key } } } }
    fragment Page on Change { snapshot { first last } }`;
  interface Data {
    __typename?: 'Subscription';
    feed?: { events: { type: 'PUT'; key: string; size: number }[] } | null;
  }
  type Generated = { __apiType?: (variables: { eq: string[] }) => Data };
  const tree = parse(text, { noLocation: true }) as DocumentNode & Generated;
  for (const document of [tree, Object(text) as object & Generated]) {
    const { client, payloads } = scripted();
    const view = sharedView(client, { query: document, variables: { eq: ['a'] } });
    view satisfies View<{ size: number }>;
    // @ts-expect-error -- the variables have the types of the document
    sharedView(client, { query: document, variables: { eq: 1 } });
    expect((await loaded(view)).entries).toHaveLength(1);
    expect(print(parse(payloads[0]!.query))).toBe(print(tree));
  }
  sharedView(scripted().client, { query: parse(text) }) satisfies View<KeyEvent>;
  type Row = KeyEvent & { size: number };
  sharedView<Row>(scripted().client, { query: parse(text) }) satisfies View<Row>;
  expect(() => sharedView(scripted().client, { query: {} })).toThrow('a GraphQL document');
});
