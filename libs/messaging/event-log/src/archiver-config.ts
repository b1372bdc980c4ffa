/** The archiver's limits in time and bytes. */
import { Limits } from '@kvstore/contract';

export interface ArchiverConfig {
  /** How long further entries are gathered after the archive has caught up with the log. */
  readonly lingerMs: number;
  /** How long entries are gathered after the first entry that follows an idle period. */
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
   * How long the archiver waits before it confirms that a stream is lost. Longer than two election
   * timeouts, so that a deposed leader learns that it no longer leads before it acts on the loss.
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
