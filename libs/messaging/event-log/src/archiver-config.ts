/**
 * The time and size limits of the archiver, which runs at the leader and copies the committed log
 * to a JetStream stream.
 */
import { Limits } from '@kvstore/contract';

export interface ArchiverConfig {
  /**
   * The pause after a message that brought the archive up to date, so that new entries can fill the
   * next message.
   */
  readonly lingerMs: number;
  /**
   * When a new entry wakes the idle archiver, it waits this long for further entries to send in the
   * same message. This also replaces `lingerMs` under a light load.
   */
  readonly idlePauseMs: number;
  /** Limit for the entries of one message. */
  readonly messageBytesMax: number;
  /** If the next message could take the stream above this size, a new stream (the next epoch) is started. */
  readonly streamBytesMax: number;
  /** Rate limit while catching up, to avoid overloading this process and the server. */
  readonly bytesPerSecondMax: number;
  readonly callTimeoutMs: number;
  /** Retries use full jitter, with a bound that doubles from `retryMsMin` to `retryMsMax`. */
  readonly retryMsMin: number;
  readonly retryMsMax: number;
  /**
   * A stream counts as lost only if it still looks lost after this time. The cause might instead be
   * the stale view of a deposed leader. The time is longer than two election timeouts, so that such
   * a node learns that it no longer leads before it replaces the stream.
   */
  readonly confirmLossMs: number;
  /** Interval between routine inspections of the stream. */
  readonly inspectPeriodMs: number;
  /**
   * A lost stream is replaced by a new one (the next epoch). The pause between such replacements
   * doubles from `epochPauseMsMin` to `epochPauseMsMax`.
   */
  readonly epochPauseMsMin: number;
  readonly epochPauseMsMax: number;
}

export const defaultArchiverConfig: ArchiverConfig = {
  lingerMs: 100,
  idlePauseMs: 500,
  messageBytesMax: Limits.entryBytesMax,
  streamBytesMax: 256 * 1024 * 1024,
  bytesPerSecondMax: 64 * 1024 * 1024,
  callTimeoutMs: 5_000,
  retryMsMin: 200,
  retryMsMax: 5_000,
  confirmLossMs: 1_500,
  inspectPeriodMs: 10_000,
  epochPauseMsMin: 10_000,
  epochPauseMsMax: 600_000,
};
