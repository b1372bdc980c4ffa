/** The limits of the public contract and of the data path. Bytes unless the name says otherwise. */
const KiB = 1024;

export const Limits = {
  keyBytesMax: 1024,
  /** Of a value that travels in chunks. */
  valueBytesMax: 16 * 1024 * KiB,
  /** Of a value that is sent and stored in one piece: it must fit one batch and one entry. */
  inlineBytesMax: 320 * KiB,
  contentTypeBytesMax: 255,
  tagsMax: 16,
  tagValueBytesMax: 256,
  /** 100 years: log time + ttl stays far below 2^53 and within what a date can say. */
  ttlMsMax: 36_500 * 86_400_000,
  leaseTtlMsMin: 1_000,
  /** A client that is gone should not hold its keys for longer. */
  leaseTtlMsMax: 86_400_000,
  /** Mod revisions that one condition may name. */
  conditionRevisionsMax: 64,
  idempotencyKeyBytesMax: 255,
  /** Of both lists together; of comparisons as many again. */
  transactionOperationsMax: 512,
  /** As it is stored: it must fit one entry. */
  transactionBytesMax: 352 * KiB,
  /** Of the values in one answer: a gRPC client takes messages of 4 MiB by default. */
  answerBytesMax: 3.5 * 1024 * KiB,
  /** Items of a batch of the API. */
  batchItemsMax: 1_000,
  /** Of an append to a series. Its blocks, one for each hour, must fit one transaction. */
  seriesSamplesMax: 10_000,
  seriesHoursMax: 500,
  /** The year 10000: times in keys would not sort with five digits. */
  seriesTimeEndMs: 253_402_300_800_000,
  timeoutMsDefault: 5_000,
  timeoutMsMax: 60_000,
  /** A batch is cut when the next command would pass one of these; one command always fits. */
  batchBytesMax: 256 * KiB,
  batchCommandsMax: 512,
  /** Batches that one gateway has under way. A leader lets that much wait for its next log segment. */
  sentBytesMax: 3.5 * 1024 * KiB,
  /** An entry holds whole batches up to these; one batch always fits. */
  entryBytesMax: 384 * KiB,
  entryCommandsMax: 1024,
  /** NATS payloads stay below this (server default: 1 MiB). */
  frameBytesMax: 512 * KiB,
  /** One piece of a file of a snapshot. */
  snapshotPieceBytesMax: 256 * KiB,
  readBatchMax: 512,
  sessionBatchesMax: 4096,
} as const;
