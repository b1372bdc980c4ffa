/** Tests the JetStream destination against a real nats-server. */
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import {
  AckPolicy,
  jetstreamManager,
  type JetStreamManager,
  DiscardPolicy,
  RetentionPolicy,
} from '@nats-io/jetstream';
import { connect, type NatsConnection } from 'nats';
import { eventually, NatsServer } from '@kvstore/testing';
import { temporaryDirectory } from '../../../../../../test/support/temporary-directory.ts';
import {
  certificatesIn,
  connectionsOf,
  destinationOf,
  eventOf,
  logged,
  NEVER,
  withSilentServer,
} from './brokers.test-support.ts';
import type { ReceiverState, SinkEvent } from './destination.ts';

const open = connectionsOf('jetstream');
const folder = temporaryDirectory();
let server: NatsServer;
let nats: NatsConnection;
let manager: JetStreamManager;

beforeAll(async () => {
  server = await NatsServer.start({ jetstream: true });
  nats = await connect({ servers: server.url });
  manager = await jetstreamManager(nats, { timeout: 60_000 });
});
afterEach(() => manager.streams.delete('KV_EVENTS').catch(() => undefined));
afterAll(async () => {
  await nats.close();
  await NatsServer.endAll();
  folder.remove();
});

/** Returns each stored message as the last token of its subject and its event. */
async function stored(): Promise<readonly (readonly [string, string])[]> {
  const { last_seq: last } = (await manager.streams.info('KV_EVENTS')).state;
  const all = Array.from({ length: last }, (_, n) =>
    manager.streams.getMessage('KV_EVENTS', { seq: n + 1 }),
  );
  return (await Promise.all(all)).map((each) => [
    each!.subject.replace('kvstore.events.', ''),
    each!.string(),
  ]);
}

test('the destination creates the stream, gives each namespace a subject, and a retry adds nothing', async () => {
  const events = [eventOf('a'), eventOf('a', { namespace: 'a.b' }), eventOf('a', { value: 'ü' })];
  await (await open({ url: server.url, max_age: '1h' })).deliver(events.slice(0, 2), NEVER);
  await (await open({ url: server.url })).deliver(events, NEVER);
  expect(await stored()).toEqual(
    ['shop', 'a%2Eb', 'shop'].map((each, n) => [each, events[n]!.json]),
  );
  const { config } = await manager.streams.info('KV_EVENTS');
  expect(config).toMatchObject({ storage: 'file', max_age: 3_600e9 });
});

describe('a stream that has acknowledged events', () => {
  const STREAM = { name: 'KV_EVENTS', subjects: ['kvstore.events.>'] };
  const deliver = async (last?: ReceiverState, { url } = server) =>
    (await open({ url })).deliver([eventOf('a'), eventOf('b')], NEVER, last);

  test('has lost them if it is created again, also if another sink has refilled it', async () => {
    const last = await deliver();
    await manager.streams.delete('KV_EVENTS');
    await expect(deliver(last)).rejects.toThrow('created again');
    await deliver(await deliver());
    await expect(deliver(last)).rejects.toThrow('created again');
    await manager.streams.purge('KV_EVENTS');
    await expect(deliver(last)).rejects.toThrow('created again');
  });

  test.each([undefined, { filter: 'kvstore.events.shop' }, { keep: 1 }])(
    'has not lost them after a purge with the options %j',
    async (options) => {
      const last = await deliver();
      await deliver();
      await manager.streams.purge('KV_EVENTS', options);
      expect(await deliver(last)).toMatchObject({ lastSequence: 6 });
    },
  );

  test('has not lost them after a restart that follows their purge or consumption', async () => {
    const own = await NatsServer.start({ jetstream: true });
    const admin = await connect({ servers: own.url });
    const ownManager = await jetstreamManager(admin, { timeout: 60_000 });
    const { streams, consumers } = ownManager;
    const deliverTo = async (stream: string, last?: ReceiverState) =>
      (await open({ url: own.url, stream, subject: stream })).deliver([eventOf('a')], NEVER, last);
    await streams.add({
      name: 'queue',
      subjects: ['queue.>'],
      retention: RetentionPolicy.Workqueue,
    });
    await consumers.add('queue', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
    const [purged, queue] = [await deliverTo('purged'), await deliverTo('queue')];
    await streams.purge('purged');
    const worker = await ownManager.jetstream().consumers.get('queue', 'worker');
    (await worker.next())?.ack();
    await eventually(
      'the queue is empty',
      async () => (await streams.info('queue')).state.messages === 0,
    );
    await admin.close();
    await own.stop();
    await own.restart();
    expect(await deliverTo('purged', purged)).toMatchObject({ lastSequence: 2 });
    expect(await deliverTo('queue', queue)).toMatchObject({ lastSequence: 2 });
  });

  test('is recognized by an inspection, which creates no stream and ignores an unused one', async () => {
    const { inspect } = await destinationOf({ type: 'jetstream', url: server.url });
    expect(await inspect?.('test', NEVER)).toBeUndefined();
    await expect(manager.streams.info('KV_EVENTS')).rejects.toThrow('not found');
    await manager.streams.add(STREAM);
    expect(await inspect?.('test', NEVER)).toBeUndefined();
    await deliver();
    const last = await inspect?.('test', NEVER);
    expect(await deliver(last)).toMatchObject({ lastSequence: 4 });
    await manager.streams.delete('KV_EVENTS');
    await expect(deliver(last)).rejects.toThrow('created again');
  });

  test('has not lost them if its last one is deleted from the middle, or the receipt is of 0.5.0', async () => {
    const { lastDigest, ...released } = (await deliver()) as ReceiverState;
    expect(await deliver(released)).toMatchObject({ lastSequence: 4 });
    await manager.streams.deleteMessage('KV_EVENTS', 2);
    expect(await deliver({ ...released, lastDigest })).toMatchObject({ lastSequence: 6 });
  });

  test('has not lost an event of the largest size', async () => {
    const connection = await open({ url: server.url });
    const largest = { ...eventOf('a'), json: 'x'.repeat(connection.eventBytesMax) };
    expect(await deliver(await connection.deliver([largest], NEVER))).toMatchObject({
      lastSequence: 3,
    });
  });

  test('has lost them if it ends before the last one', async () => {
    const last = (await deliver()) as ReceiverState;
    await expect(deliver({ ...last, lastSequence: 3 })).rejects.toThrow('earlier state');
  });

  test.each([{ max_msgs: 1 }, { max_age: 100e6 }, { retention: RetentionPolicy.Interest }])(
    'has not lost what it removes by %j',
    async (limit) => {
      await manager.streams.add({ ...STREAM, ...limit });
      const last = await deliver();
      await deliver();
      await eventually(
        'the events are removed',
        async () => (await manager.streams.info('KV_EVENTS')).state.first_seq > 2,
      );
      expect(await deliver(last)).toMatchObject({ lastSequence: 6 });
    },
  );

  test.each([RetentionPolicy.Limits, RetentionPolicy.Interest])(
    'is the same after updates and restarts, with the retention %s',
    async (retention) => {
      const own = await NatsServer.start({ jetstream: true });
      let last: ReceiverState | undefined;
      for (const description of ['first', 'second']) {
        const admin = await connect({ servers: own.url });
        const { streams } = await jetstreamManager(admin, { timeout: 60_000 });
        await (last
          ? streams.update('KV_EVENTS', { description })
          : streams.add({ ...STREAM, retention }));
        await admin.close();
        last = await deliver(last, own);
        await own.stop();
        await own.restart();
      }
      await expect(deliver(last, own)).resolves.toBeDefined();
    },
  );
});

describe('a stream that goes back to an earlier copy of its disk', () => {
  const eventsOf = (count: number) => Array.from({ length: count }, (_, n) => eventOf(`key-${n}`));
  let own: NatsServer;
  let goBack: () => Promise<void>;

  const deliver = async (events: readonly SinkEvent[], last?: ReceiverState, fields = {}) =>
    (await open({ url: own.url, ...fields })).deliver(events, NEVER, last);

  async function publishOthers(count: number): Promise<void> {
    const other = await connect({ servers: own.url });
    for (let n = 0; n < count; n++)
      await other.request('kvstore.events.shop', Uint8Array.of(255), { timeout: 60_000 });
    await other.close();
  }

  /** The copy has two messages. */
  beforeEach(async () => {
    own = await NatsServer.start({ jetstream: true });
    await deliver(eventsOf(2));
    const [disk, copy] = [join(own.directory, 'jetstream'), join(own.directory, 'copy')];
    await own.stop();
    cpSync(disk, copy, { recursive: true });
    await own.restart();
    goBack = async () => {
      await own.stop();
      rmSync(disk, { recursive: true });
      cpSync(copy, disk, { recursive: true });
      await own.restart();
    };
  });
  afterEach(() => own.end());

  test('is a loss for both of its sinks, also after one has resynced', async () => {
    const [first, second] = [await deliver(eventsOf(5)), await deliver(eventsOf(5))];
    await goBack();
    await expect(deliver(eventsOf(1), first)).rejects.toThrow('earlier state');
    await deliver([eventOf('', { type: 'reset' }), ...eventsOf(20)]);
    await expect(deliver(eventsOf(1), second)).rejects.toThrow('earlier state');
  });

  test.each([3, 4])(
    'is a loss of 3 events after another publisher has added %i messages',
    async (count) => {
      const last = await deliver(eventsOf(3));
      const { inspect } = await destinationOf({ type: 'jetstream', url: own.url });
      const inspected = await inspect?.('test', NEVER);
      await goBack();
      await publishOthers(count);
      await expect(deliver(eventsOf(1), last)).rejects.toThrow('earlier state');
      await expect(deliver(eventsOf(1), inspected)).rejects.toThrow('earlier state');
    },
  );

  test.each(['event', 'digest'])(
    'is a loss for a sink whose events were all duplicates, with message_id: %s',
    async (messageId) => {
      const [events, fields] = [eventsOf(3), { message_id: messageId }];
      await deliver(events, undefined, fields);
      const last = await deliver(events, undefined, fields);
      await goBack();
      await expect(deliver(eventsOf(1), last, fields)).rejects.toThrow('earlier state');
    },
  );

  test('is no loss for a sink whose events the copy has', async () => {
    const { inspect } = await destinationOf({ type: 'jetstream', url: own.url });
    const last = await inspect?.('test', NEVER);
    await deliver(eventsOf(3));
    await goBack();
    await publishOthers(4);
    const afterOthers = await inspect?.('test', NEVER);
    expect(await deliver(eventsOf(1), last)).toMatchObject({ lastSequence: 7 });
    expect(await deliver(eventsOf(1), afterOthers)).toMatchObject({ lastSequence: 8 });
  });
});

describe('in a stream with further subjects', () => {
  const events = Array.from({ length: 40 }, (_, n) => eventOf(`key-${n % 7}`));
  const entryOf = (subject: string) => ({ type: 'jetstream', url: server.url, subject });

  async function expectEachOnce(subject: string): Promise<void> {
    const own = (await stored()).filter(([each]) => each === `${subject}.shop`);
    expect(own.map(([, json]) => json).sort()).toEqual(events.map(({ json }) => json).sort());
  }

  beforeEach(() => manager.streams.add({ name: 'KV_EVENTS', subjects: ['one.>', 'two.>'] }));

  test('a single destination has the id of the event as Nats-Msg-Id, also in a retry', async () => {
    const connection = await open(entryOf('one'));
    await connection.deliver(events.slice(0, 10), NEVER);
    await connection.deliver(events, NEVER);
    await expectEachOnce('one');
    const last = await manager.streams.getMessage('KV_EVENTS', { seq: events.length });
    expect(last?.header.get('Nats-Msg-Id')).toBe(events.at(-1)?.id);
  });

  test('two destinations each get every event, and a retry adds nothing', async () => {
    for (const batch of [events.slice(0, 10), events]) {
      const one = await open(entryOf('one'), NEVER, [{ ...entryOf('two'), name: 'other' }]);
      const two = await open(entryOf('two'), NEVER, [{ ...entryOf('one'), name: 'other' }]);
      await Promise.all([one.deliver(batch, NEVER), two.deliver(batch, NEVER)]);
    }
    await expectEachOnce('one');
    await expectEachOnce('two');
  });

  test.each(['two', 'one.below'])(
    '%s, which only another gateway has configured, gets every event too',
    async (subject) => {
      const [one, other] = [await open(entryOf('one')), await open(entryOf(subject))];
      await one.deliver(events.slice(0, 3), NEVER);
      await other.deliver(events, NEVER);
      await one.deliver(events.slice(3), NEVER);
      await expectEachOnce('one');
      await expectEachOnce(subject);
    },
  );
});

describe('a duplicate counts as delivered only if it is the same message', () => {
  test.each(['two', 'one.below'])(
    '%s gets an event whose id another subject had, which a consumer has removed',
    async (subject) => {
      await manager.streams.add({ name: 'KV_EVENTS', subjects: ['one.>', 'two.>'] });
      const event = eventOf('a');
      await (await open({ url: server.url, subject: 'one' })).deliver([event], NEVER);
      await manager.streams.purge('KV_EVENTS');
      for (let tries = 0; tries < 2; tries++)
        await (await open({ url: server.url, subject })).deliver([event], NEVER);
      const { state } = await manager.streams.info('KV_EVENTS', { subjects_filter: '>' });
      expect(state.subjects).toEqual({ [`${subject}.shop`]: 1 });
    },
  );

  test('stores on copies of one disk, whose ids are equal, each publish their events exactly once', async () => {
    const events = ['a', 'b', 'c'].map((key) => ({ ...eventOf(key), id: 'c:1:0' }));
    for (const event of [...events, ...events])
      await (await open({ url: server.url })).deliver([event], NEVER);
    expect(await stored()).toEqual(events.map(({ json }) => ['shop', json]));
  });

  test('a user that may not read the stream publishes a duplicate again, and is warned if the stream is shared', async () => {
    const publish = '["$JS.API.STREAM.INFO.*", "one.>", "two.>"]';
    const config = `authorization { timeout: 30, users: [
      { user: admin, password: p }, { user: kv, password: p, permissions: { publish: ${publish} } }] }`;
    const { url } = await NatsServer.start({ jetstream: true, config });
    const admin = await connect({ servers: url, user: 'admin', pass: 'p' });
    try {
      const { streams } = await jetstreamManager(admin, { timeout: 60_000 });
      await streams.add({ name: 'KV_EVENTS', subjects: ['one.>', 'two.>'] });
      const events = Array.from({ length: 40 }, (_, n) => eventOf(`key-${n % 7}`));
      for (const subject of ['one', 'two', 'two'])
        await (await open({ url, subject, user: 'kv', password: 'p' })).deliver(events, NEVER);
      const { state } = await streams.info('KV_EVENTS', { subjects_filter: '>' });
      expect(state.subjects).toEqual({ 'one.shop': 40, 'two.shop': 40 });

      // It cannot tell either whether the messages of others have replaced its own.
      const fields = { url, subject: 'one', user: 'kv', password: 'p' };
      const last = await (await open(fields)).deliver([eventOf('a')], NEVER);
      const next = await (await open(fields)).deliver([eventOf('b')], NEVER, last);
      expect(logged).toEqual([]);
      await (await open(fields)).deliver([eventOf('c')], NEVER, last);
      expect(logged).toEqual([expect.stringContaining('$JS.API.STREAM.MSG.GET.KV_EVENTS')]);
      const { inspect } = await destinationOf({ type: 'jetstream', ...fields });
      expect(await inspect?.('test', NEVER)).toMatchObject({
        lastSequence: next!.lastSequence! + 1,
      });
    } finally {
      await admin.close();
    }
  });

  test('with message_id: digest, a retry adds nothing after a consumer has removed the message', async () => {
    const connection = await open({ url: server.url, message_id: 'digest' });
    const events = [eventOf('a')];
    await connection.deliver(events, NEVER);
    await manager.streams.purge('KV_EVENTS');
    await connection.deliver(events, NEVER);
    expect((await manager.streams.info('KV_EVENTS')).state.last_seq).toBe(1);
  });
});

test('a server that does not answer is skipped', async () => {
  // Create the stream first, because NATS may refuse one of two simultaneous creations.
  await open({ url: server.url });
  await withSilentServer(async (port) => {
    const url = `nats://127.0.0.1:${port},${server.url}`;
    // Opens several connections, because the library tries the servers in a random order.
    const connections = await Promise.all(Array.from({ length: 8 }, () => open({ url })));
    for (const connection of connections) await connection.deliver([eventOf('a')], NEVER);
  });
  expect(await stored()).toHaveLength(8);
});

test('an event that the stream refuses is not overtaken by a later one of its key', async () => {
  const config = { subjects: ['kvstore.events.>'], max_bytes: 2_000, discard: DiscardPolicy.New };
  await manager.streams.add({ name: 'KV_EVENTS', ...config });
  const events = [eventOf('b'), eventOf('a', { value: 'x'.repeat(3_000) }), eventOf('a')];
  const first = await open({ url: server.url });
  await expect(first.deliver(events, NEVER)).rejects.toThrow('maximum bytes exceeded');
  await manager.streams.update('KV_EVENTS', { max_bytes: -1 });
  await (await open({ url: server.url })).deliver(events, NEVER);
  expect((await stored()).map(([, json]) => json)).toEqual(events.map(({ json }) => json));
});

test('a reset of all namespaces reaches every subject, before the keys', async () => {
  const connection = await open({ url: server.url });
  const [old, reset, key] = [
    eventOf('a'),
    eventOf('', { type: 'reset', namespace: '' }),
    eventOf('b'),
  ];
  await connection.deliver([old, reset, key], NEVER);
  expect(await stored()).toEqual([
    ['shop', old.json],
    ['%2A', reset.json],
    ['shop', reset.json],
    ['shop', key.json],
  ]);
});

test('the largest event fits the stream, and a limit that was lowered refuses it as too large', async () => {
  await manager.streams.add({
    name: 'KV_EVENTS',
    subjects: ['kvstore.events.>'],
    max_msg_size: 9_000,
  });
  const connection = await open({ url: server.url });
  const largest = () => [{ ...eventOf('a'), json: 'x'.repeat(connection.eventBytesMax) }];
  await connection.deliver(largest(), NEVER);
  await manager.streams.update('KV_EVENTS', { max_msg_size: 1_000 });
  await expect(connection.deliver(largest(), NEVER)).rejects.toMatchObject({ code: 'too-large' });
});

test('only the stream acknowledges an event', async () => {
  await manager.streams.add({ name: 'KV_EVENTS', subjects: ['other.>'] });
  const deliver = async () => (await open({ url: server.url })).deliver([eventOf('a')], NEVER);
  await expect(deliver()).rejects.toThrow('does not have the subjects kvstore.events.>');
  const other = nats.subscribe('kvstore.>', {
    callback: (_, message) => void message.respond('{}'),
  });
  await nats.flush();
  await expect(deliver()).rejects.toThrow('does not have the subjects');
  other.unsubscribe();
});

test('the replies of other subscribers neither fail nor acknowledge an event', async () => {
  const replies = ['{"err":"no handler","isDisposed":true}', '{"error":"no"}', 'null', 'ok', ''];
  const other = nats.subscribe('kvstore.>', {
    callback: (_, message) => replies.forEach((reply) => message.respond(reply)),
  });
  await nats.flush();
  const connection = await open({ url: server.url });
  const events = Array.from({ length: 20 }, (_, n) => eventOf('a', { value: `${n}` }));
  expect(await connection.deliver(events, NEVER)).toMatchObject({ lastSequence: 20 });
  other.unsubscribe();
});

test('a call can be aborted while the server hangs, and fails when the server dies', async () => {
  const own = await NatsServer.start({ jetstream: true });
  const [first, second] = [await open({ url: own.url }), await open({ url: own.url })];
  own.pause();
  const timedOut = { name: 'TimeoutError' };
  await expect(first.deliver([eventOf('a')], AbortSignal.timeout(20))).rejects.toMatchObject(
    timedOut,
  );
  await expect(open({ url: own.url }, AbortSignal.timeout(20))).rejects.toMatchObject(timedOut);
  await first.close();
  const failed = expect(second.deliver([eventOf('a')], NEVER)).rejects.toThrow('closed');
  await own.kill();
  await failed;
});

test('the destination logs in over TLS, and reports a wrong password, a missing permission and missing TLS', async () => {
  const { server: files, client } = certificatesIn(folder.path);
  const config = `
    tls { cert_file: "${files.certFile}", key_file: "${files.keyFile}", ca_file: "${client.ca_file}", verify: true, timeout: 30 }
    authorization { timeout: 30, users: [{ user: kv, password: right, permissions: { publish: ["$JS.API.STREAM.>", "kvstore.events.shop"] } }] }`;
  const { port } = await NatsServer.start({ jetstream: true, config });
  const fields = { url: `tls://127.0.0.1:${port}`, user: 'kv', password: 'right', ...client };
  const connection = await open(fields);
  await connection.deliver([eventOf('a')], NEVER);
  const denied = connection.deliver([eventOf('a', { namespace: 'other' })], NEVER);
  await expect(denied).rejects.toThrow(/Permissions Violation/);
  await expect(open({ ...fields, password: 'wrong' })).rejects.toThrow(/Authorization Violation/);
  await expect(open({ url: fields.url })).rejects.toThrow(/certificate/);
  await expect(open({ url: `tls://127.0.0.1:${server.port}` })).rejects.toThrow(/tls/);
});

test.each([
  [{ url: 'nats://kv:secret@127.0.0.1' }, 'url must be a list'],
  [{ url: 'tls://127.0.0.1,nats://127.0.0.1' }, 'url must be a list'],
  [{ url: '127.0.0.1:4222' }, 'url must be a list'],
  [{ subject: 'events.>' }, 'subject must be'],
  [{ replicas: 0 }, 'replicas must be'],
  [{ max_age: 'long' }, 'max_age must be'],
  [{ user: 'kv' }, 'password is missing'],
  [{ user: 'kv', password: 'a', token: 'b' }, 'only one of'],
  [{ credentials_file: import.meta.filename }, 'is not a NATS .creds file'],
])('%j is refused', async (fields, message) => {
  const made = destinationOf({ type: 'jetstream', url: 'nats://127.0.0.1', ...fields });
  await expect(made).rejects.toThrow(message);
});
