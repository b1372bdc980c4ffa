/**
 * Tests the Kafka destination against the mock cluster of librdkafka. What was produced is read
 * back by `kcat`.
 */
import { readFileSync } from 'node:fs';
import { longTest } from '@kvstore/testing';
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
import type { ReceiverState } from './destination.ts';
import { hasKcat, KafkaMock } from './kafka-mock.test-support.ts';

const OFFSET_OUT_OF_RANGE = 1;
const NOT_LEADER_OR_FOLLOWER = 6;
const MESSAGE_TOO_LARGE = 10;
const NOT_ENOUGH_REPLICAS = 19;
const TOPIC_AUTHORIZATION_FAILED = 29;
/** The number of partitions in a topic that the mock creates. */
const PARTITIONS = 4;

const open = connectionsOf('kafka');
const topic = 'changes';

(hasKcat ? describe : describe.skip)('with kcat (in PATH)', () => {
  let mock: KafkaMock;

  async function start(...options: Parameters<typeof KafkaMock.start>) {
    mock = await KafkaMock.start(...options);
    await mock.kcat('-L', '-t', topic);
    return { url: `kafka://127.0.0.1:${mock.port}`, topic };
  }
  afterEach(() => mock.close());

  test('a key keeps its partition and its order, and a reset comes first in every partition', async () => {
    const connection = await open(await start());
    const acks = new Set<number>();
    mock.onProduce = (request) => (acks.add(request.acks), 0);
    const reset = eventOf('', { type: 'reset' });
    const events = Array.from({ length: 60 }, (_, n) => eventOf(`ü${n % 20}`));
    await connection.deliver([reset, ...events], NEVER);
    const records = await mock.records(topic);
    expect([...acks]).toEqual([-1]);
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const [first, ...rest] = records.filter((each) => each.partition === partition);
      expect(first).toMatchObject({
        payload: reset.json,
        headers: ['content-type', 'application/cloudevents+json'],
      });
      const own = events.filter(({ key }) => rest.some((each) => each.key === `shop/${key}`));
      expect(rest.map(({ payload }) => payload)).toEqual(own.map(({ json }) => json));
    }
    expect(records).toHaveLength(PARTITIONS + events.length);
  });

  test('a new connection and an inspection recognize the cluster, and a delivery notices another one', async () => {
    const fields = await start();
    const last = await (await open(fields)).deliver([eventOf('a')], NEVER);
    const connection = await open(fields);
    expect(last?.receiverId).toMatch(/^mockCluster/);
    const { inspect } = await destinationOf({ type: 'kafka', ...fields });
    const { receiverId } = last!;
    expect(await inspect?.('test', NEVER)).toEqual({ receiverId });
    expect(await connection.deliver([eventOf('b')], NEVER, last)).toMatchObject({ receiverId });
    const delivery = connection.deliver([eventOf('c')], NEVER, { receiverId: `another/${topic}` });
    await expect(delivery).rejects.toMatchObject({ name: 'ReceiverLossError' });
  });

  test('a broker without topic ids continues the receipt of an upgraded one, and keeps its id', async () => {
    const connection = await open(await start());
    const { receiverId: withName } = (await connection.deliver([eventOf('a')], NEVER))!;
    const receiverId = withName.replace(topic, '6b1e0f0c-3d54-4c59-9f43-0d8f6a1c2e77');
    expect(await connection.deliver([eventOf('b')], NEVER, { receiverId })).toMatchObject({
      receiverId,
    });
  });

  describe('a topic that has acknowledged events', () => {
    const eventsOf = (count: number) =>
      Array.from({ length: count }, (_, n) => eventOf(`key-${n}`));
    let fields: { url: string; topic: string };
    let last: ReceiverState | undefined;
    const deliver = async (count: number, state?: ReceiverState) =>
      (await open(fields)).deliver(eventsOf(count), NEVER, state);

    beforeEach(async () => {
      fields = await start();
      last = await deliver(20, await deliver(20));
    });

    /** The mock has no disk, so a new one stands for the same broker with an earlier copy of it. */
    async function goBack(): Promise<void> {
      await mock.close();
      fields = await start();
      last = { ...last, receiverId: (await deliver(1))!.receiverId };
    }

    test('has not lost them after another sink has added its own', async () => {
      await deliver(100);
      expect((await deliver(1, last))?.records).toHaveLength(PARTITIONS);
    });

    test.each([0, 100])(
      'has lost them if it goes back, and another sink adds %i events',
      async (count) => {
        await goBack();
        if (count > 0) await deliver(count);
        await expect(deliver(1, last)).rejects.toThrow('back at an earlier state');
      },
    );

    test('is used if they have expired or may not be read, and not while its leader is unknown', async () => {
      mock.fetchError = OFFSET_OUT_OF_RANGE;
      await deliver(1, last);
      expect(logged).toEqual([]);
      mock.fetchError = TOPIC_AUTHORIZATION_FAILED;
      await deliver(1, last);
      expect(logged).toEqual([expect.stringContaining('authorization failed')]);
      mock.fetchError = NOT_LEADER_OR_FOLLOWER;
      await expect(deliver(1, last)).rejects.toMatchObject({ name: 'Error' });
    });
  });

  test('a bootstrap broker that stays silent does not hold up the next one', async () => {
    const { url } = await start();
    await withSilentServer(async (port) => {
      const connection = await open({ url: `kafka://127.0.0.1:${port},${url}`, topic });
      // A reset asks for the metadata again.
      await connection.deliver([eventOf('', { type: 'reset' }), eventOf('a')], NEVER);
    });
    expect(await mock.records(topic)).toHaveLength(PARTITIONS + 1);
  });

  longTest()('requests fit the limit, and none follows one that failed', async () => {
    const fields = { ...(await start()), max_event_size: '64KB' };
    const connection = await open(fields);
    const sizes: number[] = [];
    mock.onProduce = ({ bytes }) => (sizes.push(bytes) === 2 ? NOT_ENOUGH_REPLICAS : 0);
    const largest = { ...eventOf('a'), json: 'x'.repeat(connection.eventBytesMax) };
    const events = [largest, ...[1, 2, 3].map(() => eventOf('a', { value: 'x'.repeat(30_000) }))];
    const failed = connection.deliver(events, NEVER);
    await expect(failed).rejects.toMatchObject({
      name: 'Error',
      message: expect.stringMatching(/in-sync replicas/),
    });
    await (await open(fields)).deliver(events, NEVER);
    const payloads = (await mock.records(topic)).map(({ payload }) => payload);
    expect(payloads).toEqual([largest, ...events].map(({ json }) => json));
    expect(Math.max(...sizes)).toBeLessThanOrEqual(64 * 1024);
    mock.onProduce = () => MESSAGE_TOO_LARGE;
    await expect(connection.deliver([largest], NEVER)).rejects.toMatchObject({ code: 'too-large' });
  });

  longTest()('a broker that is down fails a delivery and a new connection', async () => {
    const fields = await start();
    const connection = await open(fields);
    mock.setDown(true);
    await expect(connection.deliver([eventOf('a')], NEVER)).rejects.toThrow(/onnection/);
    await expect(open(fields)).rejects.toThrow(/onnection/);
  });

  longTest()('it logs in with SASL over TLS', async () => {
    using folder = temporaryDirectory();
    const { server, client } = certificatesIn(folder.path);
    const [cert, key, ca] = [server.certFile, server.keyFile, client.ca_file].map((each) =>
      readFileSync(each),
    );
    const login = { user: 'kv', password: 'right' };
    await start({ tls: { cert, key, ca, requestCert: true }, login });
    const place = { url: `tls://127.0.0.1:${mock.port}`, topic };
    const fields = { ...place, sasl: 'PLAIN', ...login, ...client };
    const last = await (await open(fields)).deliver([eventOf('a')], NEVER);
    await (await open(fields)).deliver([eventOf('b')], NEVER, last);
    expect(logged).toEqual([]);
    expect(await mock.records(topic)).toHaveLength(2);
    await expect(open({ ...fields, password: 'wrong' })).rejects.toThrow(
      /SASL Authentication failed/i,
    );
    await expect(open(place)).rejects.toThrow(/certificate/);
  });
});

test.each([
  [{ url: 'nats://127.0.0.1' }, 'url must be a list of kafka://'],
  [{ topic: 'a b' }, 'topic does not match'],
  [{ user: 'kv', password: 'a' }, 'sasl must be PLAIN or'],
  [{ ca_file: 'ca.crt' }, 'the address does not use TLS'],
])('%j is refused', async (fields, message) => {
  const made = destinationOf({ type: 'kafka', url: 'kafka://127.0.0.1', topic, ...fields });
  await expect(made).rejects.toThrow(message);
});
