/**
 * Reads a sink's records back from its topic, to see whether others have taken their offsets. The
 * library's consumer is not used, because it opens a fetch session at the broker. Version 11 of
 * Fetch names the topic, and so works with and without topic ids.
 */
import {
  type Broker,
  type ClusterMetadata,
  type ConnectionPool,
  type Producer,
  ResponseError,
  UnsupportedCompressionError,
} from '@platformatic/kafka';
// The main entry loads its codecs from files that a bundle does not have.
import { fetchV11 } from '@platformatic/kafka/apis';
import type { PlacedRecord } from '../../../feed/api/index.ts';
import { digestOf } from './destination.ts';

export interface ReaderParts {
  readonly producer: Producer;
  readonly pool: ConnectionPool;
  readonly topic: string;
  /** Called if records cannot be read, and a retry would not help. */
  readonly onUnreadable: (reason: string) => void;
}

const NO_WAIT_MS = 0;
/** A broker returns the first batch of records whatever its size. */
const ONE_BATCH_BYTES = 1;
const READ_UNCOMMITTED = 0;
const NO_SESSION = { id: 0, epoch: -1 } as const;
const ANY_EPOCH = -1;

/** Whether the topic has another record at the offset of one of these. Rejects if a retry may tell. */
export async function isAnyReplaced(
  parts: ReaderParts,
  { brokers, topics }: ClusterMetadata,
  records: readonly PlacedRecord[],
): Promise<boolean> {
  const { version } = fetchV11.api;
  const offered = (await parts.producer.listApis()).find(({ name }) => name === 'Fetch');
  if (offered === undefined || version < offered.minVersion || version > offered.maxVersion) {
    parts.onUnreadable(`The broker does not offer version ${version} of Fetch.`);
    return false;
  }
  const isReplaced = async (record: PlacedRecord): Promise<boolean> => {
    const partition = topics.get(parts.topic)?.partitions[record.partition];
    const leader = partition && brokers.get(partition.leader);
    if (leader === undefined) return false;
    const value = await readValue(parts, leader, record).catch((error: unknown) =>
      ignoreUnlessTransient(parts, error),
    );
    return value !== undefined && digestOf(value) !== record.digest;
  };
  return (await Promise.all(records.map(isReplaced))).includes(true);
}

/** Returns undefined if the partition has no record at that offset. */
async function readValue(
  { pool, topic }: ReaderParts,
  leader: Broker,
  { partition, offset }: PlacedRecord,
): Promise<Buffer | undefined> {
  const fetchOffset = BigInt(offset);
  const wanted = {
    partition,
    fetchOffset,
    currentLeaderEpoch: ANY_EPOCH,
    lastFetchedEpoch: ANY_EPOCH,
    partitionMaxBytes: ONE_BATCH_BYTES,
  };
  const { responses } = await fetchV11.api.async(
    await pool.get(leader),
    NO_WAIT_MS,
    ONE_BATCH_BYTES,
    ONE_BATCH_BYTES,
    READ_UNCOMMITTED,
    NO_SESSION.id,
    NO_SESSION.epoch,
    [{ topicId: topic, partitions: [wanted] }],
    [],
    '',
  );
  for (const { firstOffset, records } of responses[0]?.partitions[0]?.records ?? []) {
    const found = records.find(
      ({ offsetDelta }) => firstOffset + BigInt(offsetDelta) === fetchOffset,
    );
    if (found !== undefined) return found.value ?? Buffer.alloc(0);
  }
  return undefined;
}

/** A sink that may only write has to go on delivering. */
function ignoreUnlessTransient({ onUnreadable }: ReaderParts, error: unknown): undefined {
  const cause: unknown = error instanceof ResponseError ? error.errors[0] : error;
  const { apiId, canRetry, message } = cause as Error & { apiId?: string; canRetry?: boolean };
  const isRefused = apiId !== undefined && canRetry === false;
  if (!isRefused && !(cause instanceof UnsupportedCompressionError)) throw error;
  if (apiId !== 'OFFSET_OUT_OF_RANGE') onUnreadable(message);
  return undefined;
}
