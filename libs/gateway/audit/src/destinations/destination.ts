export const BATCH_ENTRIES_MAX = 8_192;

/**
 * A destination for audit records. Calls of `prepare` and `write` never overlap, and are retried
 * after a failure.
 */
export interface Destination {
  /** The destination's path or address, for messages. Contains no secrets. */
  readonly place: string;
  /** Whether records leave this machine unencrypted. */
  readonly isPlain?: boolean;
  /** The most records in one `write`. Default: `BATCH_ENTRIES_MAX`. */
  readonly batchEntriesMax?: number;
  /**
   * A syslog server may reject lines after `write` has reported success. If that is suspected, this
   * field has the reason, and the destination keeps the lines for resending.
   */
  readonly refusal?: string | undefined;
  /**
   * Registers a callback for the rejections that `refusal` describes. `listener` must trigger a
   * `write`, even an empty one, which resends the refused lines.
   */
  onRefused?(listener: () => void): void;
  /** Registers a callback for a connection that broke, so that accepted lines may not have arrived. */
  onInterrupted?(listener: () => void): void;
  /**
   * Called before each `write`. Returns details of the file if it was just opened and nothing has
   * been written to it since.
   */
  prepare?(): Promise<OpenedFile | undefined>;
  /**
   * Resolves when the destination has accepted all lines. Each line ends with a line feed. `signal`
   * aborts the wait for a server.
   */
  write(lines: Uint8Array, signal: AbortSignal): Promise<void>;
  /** Resolves when accepted lines survive a power failure. */
  sync?(): Promise<void>;
  /** Closes without waiting for the receiving server. */
  close(): Promise<void>;
}

/** The fields of the audit record `open`, which reports that a file was opened. */
export interface OpenedFile {
  /** The size of the file when it was opened. */
  readonly offset: number;
  /** Set if another program deleted or truncated the previously open file. */
  readonly previous: 'deleted' | 'truncated' | undefined;
}
