/** Brokers as receivers of sinks: a real nats-server, and the mock cluster of Kafka. */
import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { connect } from 'nats';
import { NatsServer } from '@kvstore/testing';
import { KafkaMock } from '../../libs/sinks/src/destinations/kafka-mock.test-support.ts';

export { hasKcat } from '../../libs/sinks/src/destinations/kafka-mock.test-support.ts';

export async function jetstreamReceiver() {
  const server = await NatsServer.start({ jetstream: true });
  return {
    destination: { type: 'jetstream', url: server.url },
    kill: () => server.kill(),
    restart: () => server.restart(),
    async received(): Promise<string[]> {
      const nats = await connect({ servers: server.url });
      try {
        const [stream] = await (await jetstreamManager(nats)).streams.list().next();
        const events: string[] = [];
        if (stream === undefined || stream.state.messages === 0) return events;
        const consumer = await jetstream(nats).consumers.get('KV_EVENTS');
        for await (const message of await consumer.consume({ max_messages: 1_000 })) {
          events.push(message.string());
          if (message.seq >= stream.state.last_seq) break;
        }
        return events;
      } finally {
        await nats.close();
      }
    },
    close: () => server.end(),
  };
}

/** The mock has its records in memory, so it is cut off instead of killed. It keeps 5 MB of each of 4 partitions. */
export async function kafkaReceiver() {
  const topic = 'changes';
  const mock = await KafkaMock.start();
  await mock.kcat('-L', '-t', topic);
  return {
    destination: { type: 'kafka', url: `kafka://127.0.0.1:${mock.port}`, topic },
    kill: async () => mock.setDown(true),
    restart: async () => mock.setDown(false),
    /** In order for each key. */
    received: async () => (await mock.records(topic)).map(({ payload }) => payload),
    close: () => mock.close(),
  };
}
