/** Brokers as receivers of sinks: a real nats-server, and the mock cluster of Kafka. */
import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { connect } from 'nats';
import { NatsServer } from '@kvstore/testing';
import {
  KafkaMock,
  type KafkaRecord,
} from '../../../libs/features/src/sinks/worker/destinations/kafka-mock.test-support.ts';
import type { Receiver } from './sink-receiver.ts';

/** Without `directory`, the streams are removed at the end. */
export async function jetstreamReceiver(directory?: string): Promise<Receiver> {
  const server = await NatsServer.start({ jetstream: true, ...(directory && { directory }) });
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

/**
 * The mock has its records in memory, so it is cut off instead of killed. It drops old records, so
 * they are read as they arrive.
 */
export async function kafkaReceiver(): Promise<Receiver> {
  const topic = 'changes';
  const mock = await KafkaMock.start();
  await mock.kcat('-L', '-t', topic);
  const records = new Map<string, KafkaRecord>();
  const add = (record: KafkaRecord): void =>
    void records.set(`${record.partition} ${record.offset}`, record);
  mock.follow(topic, add);
  return {
    destination: { type: 'kafka', url: `kafka://127.0.0.1:${mock.port}`, topic },
    kill: async () => mock.setDown(true),
    restart: async () => mock.setDown(false),
    async received() {
      for (const record of await mock.records(topic)) add(record);
      return [...records.values()]
        .sort((a, b) => a.offset - b.offset)
        .map(({ payload }) => payload);
    },
    close: () => mock.close(),
  };
}
