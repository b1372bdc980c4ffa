/**
 * Produces events to a Kafka topic, and waits for all in-sync replicas (`acks=all`). The key of a record
 * is `<namespace>/<key>`, and chooses its partition as in the Java client.
 *
 * A broker appends the records of one request to a partition atomically. So sending one request at
 * a time, with the library's retries disabled, preserves the order of each key. An idempotent
 * producer would not help: a retry comes from a new producer, or from another gateway, so consumers
 * have to detect duplicates by event id in any case.
 *
 * A `reset` event, which tells consumers to drop their copy, is not partitioned by key: it goes to
 * every partition.
 */
import {
  type Broker,
  type ClusterMetadata,
  compatibilityPartitioner,
  ProduceAcks,
} from '@platformatic/kafka';
import type { PlacedRecord } from '../../../feed/api/index.ts';
import {
  type Connection,
  digestOf,
  ReceiverLossError,
  type ReceiverState,
  type SinkEvent,
} from './destination.ts';
import { throwFailure } from './kafka-errors.ts';
import { continuedId, newestRecords, reusesOffset } from './kafka-loss.ts';
import { isAnyReplaced, type ReaderParts } from './kafka-reader.ts';
import { abortable } from './servers.ts';

interface Parts extends ReaderParts {
  readonly requestBytesMax: number;
  /** Rejects if a broker is not an allowed host. */
  readonly checkHosts: (brokers: readonly Broker[]) => Promise<void>;
}

interface Message {
  readonly topic: string;
  readonly partition: number;
  readonly key: Buffer;
  readonly value: Buffer;
  readonly headers: Map<Buffer, Buffer>;
}

/** An upper bound for a record's framing and header. `KEY_BYTES_MAX` bounds its key. */
const RECORD_OVERHEAD_BYTES = 128;
const KEY_BYTES_MAX = 2_048;
const HEADERS = new Map([
  [Buffer.from('content-type'), Buffer.from('application/cloudevents+json')],
]);
/** Records are read back before a batch, but at most this often. A broker takes longer to restart. */
const CHECK_MS = 2_000;
const ROLLED_BACK = 'the topic is back at an earlier state';

export class TopicPublisher implements Connection {
  readonly eventBytesMax: number;
  readonly stateAtOpen: ReceiverState;
  readonly #parts: Parts;
  #checkedAtMs = -Infinity;

  /** Closes the connections of `parts` if it fails. */
  static async open(parts: Parts, signal: AbortSignal): Promise<TopicPublisher> {
    try {
      const metadata = await abortable(describeTopic(parts).catch(throwFailure), signal);
      return new TopicPublisher(parts, receiverIdOf(metadata, parts.topic));
    } catch (error) {
      discard(parts);
      throw error;
    }
  }

  private constructor(parts: Parts, receiverId: string) {
    this.#parts = parts;
    this.eventBytesMax = parts.requestBytesMax - RECORD_OVERHEAD_BYTES - KEY_BYTES_MAX;
    this.stateAtOpen = { receiverId };
  }

  deliver(
    events: readonly SinkEvent[],
    signal: AbortSignal,
    last?: ReceiverState,
  ): Promise<ReceiverState> {
    return abortable(this.#checkAndDeliver(events, last).catch(throwFailure), signal);
  }

  async close(): Promise<void> {
    discard(this.#parts);
  }

  async #checkAndDeliver(
    events: readonly SinkEvent[],
    last?: ReceiverState,
  ): Promise<ReceiverState> {
    const { topic, requestBytesMax } = this.#parts;
    // A `reset` event goes to every partition (see `messagesOf`), so it needs an up-to-date count.
    const forceUpdate = events.some(({ type }) => type === 'reset');
    const metadata = await describeTopic(this.#parts, { forceUpdate });
    const presentId = receiverIdOf(metadata, topic);
    const receiverId = last ? continuedId(last.receiverId, presentId, topic) : presentId;
    if (receiverId === undefined)
      throw new ReceiverLossError('the topic or its cluster was created again');
    let records = last?.records ?? [];
    await this.#checkRecords(metadata, records);
    const partitions = metadata.topics.get(topic)?.partitionsCount ?? 0;
    for (const requestEvents of splitBySize(events, requestBytesMax)) {
      const added = await this.#produce(
        requestEvents.flatMap((event) => messagesOf(event, topic, partitions)),
      );
      if (reusesOffset(records, added)) throw new ReceiverLossError(ROLLED_BACK);
      records = newestRecords(records, added);
    }
    return { receiverId, records };
  }

  /** Throws `ReceiverLossError`. */
  async #checkRecords(metadata: ClusterMetadata, records: readonly PlacedRecord[]): Promise<void> {
    if (records.length === 0 || performance.now() - this.#checkedAtMs < CHECK_MS) return;
    if (await isAnyReplaced(this.#parts, metadata, records))
      throw new ReceiverLossError(ROLLED_BACK);
    this.#checkedAtMs = performance.now();
  }

  /** Returns the first record that each partition has got. */
  async #produce(messages: Message[]): Promise<PlacedRecord[]> {
    const { offsets = [] } = await this.#parts.producer.send({ messages, acks: ProduceAcks.ALL });
    const firstByPartition = new Map(messages.toReversed().map((each) => [each.partition, each]));
    return offsets.flatMap(({ partition, offset }) => {
      const first = firstByPartition.get(partition);
      // A server that only speaks Kafka's protocol may reveal no offsets.
      if (first === undefined || offset < 0) return [];
      return { partition, offset: Number(offset), digest: digestOf(first.value) };
    });
  }
}

/** Also checks the hosts of all brokers in the metadata. `forceUpdate` bypasses the library's cache. */
async function describeTopic(
  { producer, topic, checkHosts }: Parts,
  { forceUpdate } = { forceUpdate: false },
): Promise<ClusterMetadata> {
  const metadata = await producer.metadata({ topics: [topic], forceUpdate });
  await checkHosts([...metadata.brokers.values()]);
  return metadata;
}

/** Sinks store this text, so its form must not change. */
function receiverIdOf({ id, topics }: ClusterMetadata, topic: string): string {
  return `${id}/${topics.get(topic)?.id}`;
}

function discard({ producer, pool }: Parts): void {
  for (const closing of [producer.close(true), pool.close()]) closing.catch(() => undefined);
}

/**
 * Splits the events into requests of at most `bytesMax`. A broker's size limit applies to the sum
 * of a request's records for one partition, not to each record.
 */
function* splitBySize(
  events: readonly SinkEvent[],
  bytesMax: number,
): Generator<readonly SinkEvent[]> {
  let [first, bytes] = [0, 0];
  for (const [index, { namespace, key, json }] of events.entries()) {
    const size =
      RECORD_OVERHEAD_BYTES + namespace.length + Buffer.byteLength(key) + Buffer.byteLength(json);
    if (index > first && bytes + size > bytesMax) {
      yield events.slice(first, index);
      [first, bytes] = [index, 0];
    }
    bytes += size;
  }
  yield events.slice(first);
}

/**
 * A `reset` tells consumers to drop their copy before all keys are sent again. It goes to every
 * partition, so that it precedes the keys in each.
 */
function messagesOf(
  { type, namespace, key, json }: SinkEvent,
  topic: string,
  partitions: number,
): Message[] {
  const value = Buffer.from(json);
  if (type !== 'reset') {
    const recordKey = Buffer.from(`${namespace}/${key}`);
    const partition = compatibilityPartitioner({ topic }, recordKey) % partitions;
    return [{ topic, key: recordKey, value, headers: HEADERS, partition }];
  }
  // The `key` of a reset is the sink's prefix, which may also be the name of a real key. A
  // compacted topic keeps only the last record of each key. Prepending `reset:` keeps the reset
  // from replacing the real key's record.
  const message = { topic, key: Buffer.from(`reset:${namespace}/${key}`), value, headers: HEADERS };
  return Array.from({ length: partitions }, (_, partition) => ({ ...message, partition }));
}
