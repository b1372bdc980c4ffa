/** Watches with `current`, and watches during an outage, in every protocol. */
import 'reflect-metadata';
import { decodeJson, streamOf } from '@kvstore/api';
import { failure } from '@kvstore/contract';
import { encodeDocument, JSON_FORMAT, type Sender } from '@kvstore/service';
import { eventually } from '@kvstore/testing';
import { passwordUser } from '../../test-support/access-rules.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';
import { openWatches } from '../../test-support/watch-client.ts';
import { type Message, type Protocol, type Request, WATCHERS } from './watchers.ts';

const NO_LEADER = failure('NO_LEADER', 'No leader.');
/** Each key fills a page. */
const VALUE = 'v'.repeat(40_000);
const CURRENT = { prefix: 'k', current: true };
const ANN = `Basic ${btoa('ann:secret')}`;

let gateway: GatewayHarness;
const disconnects: (() => void)[] = [];

beforeEach(async () => {
  gateway = new GatewayHarness();
  await gateway.start({}, [], userAuthenticator(gateway));
  for (const key of ['k1', 'k2', 'k3', 'other']) await put(key);
});
afterEach(async () => {
  for (const disconnect of disconnects.splice(0)) disconnect();
  await gateway.close();
});

const put = (key: string): Promise<unknown> => gateway.put(`/api/v1/keys/${key}`, VALUE);

/** The revision, then each key with its version. Brackets mark the ends of a snapshot. */
function shown({ revision, events = [], snapshot }: Message): string {
  const keys = events.map(({ type, key, version }) =>
    /put/i.test(type) ? `${key}@${version}` : `-${key}`,
  );
  return [String(revision), snapshot?.first && '[', ...keys, snapshot?.last && ']']
    .filter(Boolean)
    .join(' ');
}

async function expectMessages(
  protocol: Protocol,
  request: Request,
  expected: readonly string[],
): Promise<void> {
  const seen: string[] = [];
  const receiver = {
    message: (message: Message) => seen.push(shown(message)),
    end: (why: string) => seen.push(why),
  };
  disconnects.push(WATCHERS[protocol](gateway, request, receiver));
  await eventually(`${expected.length} messages`, () => seen.length >= expected.length);
  expect(seen).toEqual(expected);
}

/** Runs `action` once, before the second page of a snapshot is read. */
function betweenPages(action: () => Promise<unknown>): void {
  const spy = jest.spyOn(gateway.client, 'query');
  const { query } = Object.getPrototypeOf(gateway.client) as { query: typeof gateway.client.query };
  spy.mockImplementation(async (asked, ...rest) => {
    if (asked.kind === 'range' && asked.resumeAt !== undefined) {
      spy.mockRestore();
      await action();
    }
    return query.call(gateway.client, asked, ...rest);
  });
}

async function allowAnn(permissions: readonly string[]): Promise<void> {
  const rules = {
    roles: [{ name: 'app', permissions }],
    users: [passwordUser('ann', 'app', 'secret')],
  };
  const command = {
    kind: 'set-access',
    namespace: 'default',
    principal: 'test',
    idempotencyKey: undefined,
    replaces: gateway.access.revision,
    document: encodeDocument(rules),
  } as const;
  await gateway.client.write(command, 1_000);
}

const SNAPSHOT = ['0', '0 [ k1@1', '0 k2@1', '4 k3@1 ]'];

describe.each(Object.keys(WATCHERS) as Protocol[])('%s', (protocol) => {
  const expectWatch = expectMessages.bind(undefined, protocol);

  test.each([false, true])(
    'writes during a snapshot come after it (previous: %s)',
    async (previous) => {
      betweenPages(async () => {
        await put('k3');
        await gateway.request('/api/v1/keys/k2', { method: 'DELETE' });
      });
      await expectWatch({ ...CURRENT, previous }, [...SNAPSHOT, '5 k3@2', '6 -k2']);
      disconnects.pop()?.();
      await eventually('the watch has ended', () => openWatches(gateway, protocol) === 0);
    },
  );

  test('a watch resumes if history allows it, and otherwise sends a snapshot', async () => {
    await expectWatch({ ...CURRENT, from: 2 }, ['2', '3 k3@1']);
    await expectWatch({ ...CURRENT, from: 0 }, SNAPSHOT);
    await expectWatch({ ...CURRENT, from: 900 }, SNAPSHOT);
    await expectWatch({ prefix: 'none', current: true }, ['0', '4 [ ]']);
    await expectWatch({ key: 'k', current: true }, ['0', '4 [ ]']);
    await gateway.client.compact();
    await expectWatch({ ...CURRENT, from: 2 }, SNAPSHOT);
  });

  test('a snapshot whose revision is compacted starts again', async () => {
    betweenPages(() => put('k1').then(() => gateway.client.compact()));
    await expectWatch(CURRENT, ['0', '0 [ k1@1', '0 [ k1@2', '0 k2@1', '5 k3@1 ]']);
  });

  test('a snapshot needs the permissions of its watch, up to the last page', async () => {
    await allowAnn(['kvstore:read', 'kvstore:list']);
    betweenPages(() => allowAnn(['kvstore:read']));
    await expectWatch({ ...CURRENT, authorization: ANN }, ['0', '0 [ k1@1', 'PERMISSION_DENIED']);
    await expectWatch({ key: 'k2', current: true, authorization: ANN }, ['0', '4 [ k2@1 ]']);
  });

  test('a gateway that has not read the users yet asks to reconnect, then admits a user', async () => {
    const reconnect = {
      sse: 'NO_LEADER',
      websocket: 'close 1013',
      graphql: 'close 1013',
      grpc: 'UNAVAILABLE',
    };
    gateway.client.access = undefined;
    await allowAnn(['kvstore:*']);
    gateway.client.access = gateway.access;
    gateway.client.failing = NO_LEADER;
    await expectWatch({ ...CURRENT, authorization: ANN }, [reconnect[protocol]]);
    gateway.client.failing = undefined;
    await expectWatch({ ...CURRENT, authorization: ANN }, SNAPSHOT);
    gateway.client.failing = NO_LEADER;
    const newUser = `Basic ${btoa('bob:secret')}`;
    await expectWatch({ ...CURRENT, authorization: newUser }, [reconnect[protocol]]);
  });
});

test('a snapshot continues after an outage', async () => {
  betweenPages(async () => {
    gateway.client.failing = NO_LEADER;
    setImmediate(() => (gateway.client.failing = undefined));
  });
  await expectMessages('sse', CURRENT, SNAPSHOT);
});

test('an EventSource that reconnects during an outage gets no error status', async () => {
  gateway.client.failing = NO_LEADER;
  await expectMessages('sse', { from: 2 }, ['NO_LEADER']);
  await expectMessages('sse', {}, ['status 503']);
});

test('a GraphQL subscription waits for a leader', async () => {
  jest.spyOn(gateway.client, 'query').mockResolvedValueOnce(NO_LEADER);
  await expectMessages('graphql', { prefix: 'k', from: 2 }, ['2', '3 k3@1']);
});

test('an outage that ends a GraphQL subscription closes its socket with a code that is retried', async () => {
  betweenPages(async () => gateway.client.clear());
  await expectMessages('graphql', CURRENT, ['0', '0 [ k1@1', 'close 1013']);
});

test('pages are read as the client consumes them, and a stalled client is dropped', async () => {
  jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick', 'queueMicrotask'] });
  try {
    const query = jest.spyOn(gateway.client, 'query');
    const pagesRead = async (): Promise<number> => {
      await jest.advanceTimersByTimeAsync(40_000);
      return query.mock.calls.filter(([{ kind }]) => kind === 'range').length;
    };
    const output = {
      connection: { unsentBytes: 0, disconnect: jest.fn() },
      format: JSON_FORMAT,
      open: jest.fn(),
      changes: () => false,
      progress: jest.fn(),
      end: jest.fn(),
    };
    const request = decodeJson(streamOf('Watch').request, CURRENT);
    const watching = gateway.gateway.service.watches.watch('sse', {} as Sender, request, output);
    expect(await pagesRead()).toBe(1);
    watching.resume();
    expect(await pagesRead()).toBe(2);
    expect(output.end).not.toHaveBeenCalled();
    expect(await pagesRead()).toBe(2);
    expect(output.end.mock.calls).toMatchObject([[{ code: 'OVERLOADED' }, 0]]);
    expect(new Set(output.progress.mock.calls.flat())).toEqual(new Set([0]));
  } finally {
    jest.useRealTimers();
  }
});

test('previous values of several keys reach watchers of every protocol as one message', async () => {
  await gateway.request('/api/v1/keys?prefix=k', { method: 'DELETE' });
  for (const protocol of Object.keys(WATCHERS) as Protocol[]) {
    await expectMessages(protocol, { prefix: 'k', previous: true, from: 4 }, [
      '4',
      '5 -k1 -k2 -k3',
    ]);
  }
});

test('an exception while previous values are read ends only that watch, in every protocol', async () => {
  await put('k1');
  jest.spyOn(gateway.client, 'get').mockRejectedValue(new RangeError('Invalid string length'));
  for (const protocol of Object.keys(WATCHERS) as Protocol[]) {
    const ended = Promise.withResolvers<string>();
    const receiver = { message: jest.fn(), end: ended.resolve };
    disconnects.push(
      WATCHERS[protocol](gateway, { prefix: 'k', previous: true, from: 4 }, receiver),
    );
    expect(await ended.promise).toBe('INTERNAL');
    await expectMessages(protocol, { prefix: 'k', from: 4 }, ['4', '5 k1@2']);
  }
}, 60_000);
