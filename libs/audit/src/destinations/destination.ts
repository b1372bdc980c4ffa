/** Where records go. `prepare` and `write` are called one at a time, and again after a failure. */
export interface Destination {
  /** For messages. It has no secret. */
  readonly place: string;
  /** Records leave this machine in plain text. */
  readonly isPlain?: boolean;
  /** Set while lines that counted as accepted may have been refused afterwards. The destination still has them. */
  readonly refusal?: string | undefined;
  /** After such a refusal, `listener` has to cause a `write`, even of no lines. That sends them again. */
  onRefused?(listener: () => void): void;
  /** Before each `write`. Describes the file if the next line is the first since it was opened. */
  prepare?(): Promise<OpenedFile | undefined>;
  /** Resolves when the destination has accepted all lines. Each ends with a line feed. `signal` ends the wait for a server. */
  write(lines: Uint8Array, signal: AbortSignal): Promise<void>;
  /** Resolves when accepted lines survive a power failure. */
  sync?(): Promise<void>;
  /** Does not wait for the peer. */
  close(): Promise<void>;
}

/** The fields of an `open` record. */
export interface OpenedFile {
  /** The size of the file when it was opened. */
  readonly offset: number;
  /** Set if another program has destroyed records of the file that was written until then. */
  readonly previous: 'deleted' | 'truncated' | undefined;
}
