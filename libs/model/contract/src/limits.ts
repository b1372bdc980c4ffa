/** The limits of the public contract and of the data path. Bytes unless the name says otherwise. */
const KiB = 1024;

/** Follows the name of a time series in each of its keys. */
export const SAMPLES_SEPARATOR = '/@samples/';

export const Limits = {
  keyBytesMax: 1024,
  /** Maximum size of a chunked value. */
  valueBytesMax: 16 * 1024 * KiB,
  /** Maximum size of a value that is sent and stored in one piece: it must fit one batch and one entry. */
  inlineBytesMax: 320 * KiB,
  contentTypeBytesMax: 255,
  tagsMax: 16,
  tagValueBytesMax: 256,
  /** 100 years: log time + ttl stays far below 2^53 and within the range of a date. */
  ttlMsMax: 36_500 * 86_400_000,
  leaseTtlMsMin: 1_000,
  /** One day: a client that is gone should not hold its keys for longer. */
  leaseTtlMsMax: 86_400_000,
  /** Maximum number of revisions that one condition may list for comparison with a key's `modRevision`. */
  conditionRevisionsMax: 64,
  idempotencyKeyBytesMax: 255,
  /**
   * Maximum number of operations in a transaction's success and failure branches together. The same
   * limit applies separately to comparisons.
   */
  transactionOperationsMax: 4_096,
  /** Maximum encoded size of a transaction, which must fit one entry. */
  transactionBytesMax: 352 * KiB,
  /** Maximum total size of the values in one answer: a gRPC client takes messages of 4 MiB by default. */
  answerBytesMax: 3.5 * 1024 * KiB,
  /** Maximum number of items in a batch request of the API. */
  batchItemsMax: 1_000,
  /**
   * The most samples in one append to a time series, and the most distinct hours that they may fall
   * into. An append writes one block for each hour, and all its blocks must fit one transaction.
   */
  seriesSamplesMax: 10_000,
  seriesHoursMax: 500,
  /**
   * Sample times must be before the year 10000, because five-digit years would not sort correctly
   * in keys.
   */
  seriesTimeEndMs: 253_402_300_800_000,
  /** The most watches of a gateway. One with little memory has a lower limit. */
  watchersMax: 50_000,
  /** The memory that is assumed for a watch, with its connection. */
  watcherBytes: 16 * KiB,
  timeoutMsDefault: 5_000,
  timeoutMsMax: 60_000,
  /**
   * Limits of the batches of commands that a gateway sends to the leader, not of the API's batch
   * requests. A batch ends when the next command would exceed either limit. Its first command is
   * always accepted, however large.
   */
  batchBytesMax: 256 * KiB,
  batchCommandsMax: 512,
  /**
   * Maximum size of one gateway's batches in flight. A leader buffers that much while it waits for
   * its next log segment.
   */
  sentBytesMax: 3.5 * 1024 * KiB,
  /**
   * A log entry holds whole batches up to these limits. Its first batch is always accepted, however
   * large.
   */
  entryBytesMax: 384 * KiB,
  entryCommandsMax: 1024,
  /** NATS payloads stay below this (server default: 1 MiB). */
  frameBytesMax: 512 * KiB,
  /** Maximum size of one piece in a snapshot transfer. */
  snapshotPieceBytesMax: 256 * KiB,
  // Maximum number of reads that a gateway sends to a storage in one batch.
  readBatchMax: 512,
  // Maximum span of a session's batch numbers, from its oldest outstanding batch to the next one.
  sessionBatchesMax: 4096,
} as const;
