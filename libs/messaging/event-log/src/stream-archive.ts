/**
 * Reads committed entries from the log's archive in JetStream. A storage uses this when no
 * consensus process has the entries that it needs. Each epoch has a stream, and each message of a
 * stream holds consecutive entries. Entries older than the current stream are read from the stream
 * of the epoch before.
 *
 * JetStream fetches a message by its sequence number, which cannot be computed from a log index.
 * Continuing the last read takes one request per message. Any other position is found by a binary
 * search over the messages.
 *
 * A read ends at a frame that is not authentic or does not continue the one before. The caller
 * verifies the entries' chain, because only the caller knows the chain that they must continue.
 * This class checks only one link of the chain. The previous epoch's stream may have been abandoned
 * as damaged, so it is read only if its chain leads to the first entry of the current stream.
 */
import type { NatsConnection } from 'nats';
import type { FrameCodec, LogEntry } from '@kvstore/contract';
import type { Keyring } from '@kvstore/encryption';
import type { EntryArchive } from '@kvstore/replica';
import { logIndex, type LogIndex, nextChain } from '@kvstore/std';
import { readMessage } from './archive-message.ts';
import { LogStreams, type Unavailable } from './log-streams.ts';
import type { StreamErrorKind } from './stream-error.ts';

export interface StreamArchiveOptions {
  /** Owned by the caller. */
  readonly connection: NatsConnection;
  readonly cluster: string;
  readonly group: string;
  /** Authenticates and decodes frames for this storage, and counts refused ones by reason. */
  readonly frames: FrameCodec;
  /** A read stops at the first encrypted message whose key is unavailable. */
  readonly keyring?: Keyring | undefined;
  readonly callTimeoutMs?: number;
}

export interface StreamArchiveCounters {
  reads: number;
  /** Number of single-message fetch requests. */
  fetches: number;
  searches: number;
  /** Messages that are not valid frames of this cluster. */
  refused: number;
  readonly errors: Map<StreamErrorKind, number>;
}

const CALL_TIMEOUT_MS = 1_000;
/** After this time a read sends no further request. */
const READ_MS_MAX = 2_000;

/**
 * A decoded stream message. `sequence` is its number in the stream. `firstIndex` and `lastIndex` are the log
 * indexes of its first and last entry.
 */
interface Message {
  readonly epoch: number;
  readonly sequence: number;
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly entries: readonly LogEntry[];
}

/** The first entry of an epoch's stream. */
interface StreamStart {
  readonly epoch: number;
  readonly entry: LogEntry;
  /**
   * Whether the stream of the epoch before leads up to this entry. Only true is final: otherwise
   * the check is repeated.
   */
  continuesPreviousEpoch?: boolean;
}

export class StreamArchive implements EntryArchive {
  readonly counters: StreamArchiveCounters = {
    reads: 0,
    fetches: 0,
    searches: 0,
    refused: 0,
    errors: new Map(),
  };
  readonly #options: StreamArchiveOptions;
  readonly #streams: LogStreams;
  /** The last message of the last read. */
  #lastReadMessage: Message | undefined;
  /**
   * Where the newest stream begins, as far as is known. `#fetch` sets this when it happens to read
   * a stream's first message.
   */
  #streamStart: StreamStart | undefined;

  constructor(options: StreamArchiveOptions) {
    this.#options = options;
    const { connection, cluster, group, callTimeoutMs = CALL_TIMEOUT_MS } = options;
    this.#streams = new LogStreams({ connection, cluster, group, callTimeoutMs });
  }

  async read(epoch: number, fromIndex: LogIndex, maxBytes: number): Promise<readonly LogEntry[]> {
    this.counters.reads += 1;
    // Epochs are numbered from 1, so 0 means that there is no stream yet.
    if (epoch === 0) return [];
    const deadlineMs = performance.now() + READ_MS_MAX;
    const found: LogEntry[] = [];
    let bytes = 0;
    let message = await this.#locate(epoch, fromIndex, deadlineMs);
    while (message !== undefined) {
      this.#lastReadMessage = message;
      // Skip the message's entries before the next one that is needed.
      const nextIndex = fromIndex + found.length;
      for (const entry of message.entries.slice(nextIndex - message.firstIndex)) {
        bytes += entry.body.length;
        if (found.length > 0 && bytes > maxBytes) return found;
        found.push(entry);
      }
      message = await this.#fetchNext(message, deadlineMs);
    }
    return found;
  }

  /**
   * Finds the message that holds `fromIndex`. Looks in the stream of `epoch`, or in the previous
   * epoch's stream if `fromIndex` is too old for this one.
   */
  async #locate(
    epoch: number,
    fromIndex: LogIndex,
    deadlineMs: number,
  ): Promise<Message | undefined> {
    if (!this.#isBeforeStreamStart(epoch, fromIndex)) {
      const message = await this.#locateInEpoch(epoch, fromIndex, deadlineMs);
      if (message !== undefined) return message;
      // A search for an entry that is too old ends at the stream's first message, and so sets
      // `#streamStart`. If the search failed for another reason, the previous epoch cannot help.
      if (!this.#isBeforeStreamStart(epoch, fromIndex)) return undefined;
    }
    const continues = await this.#continuesPreviousEpoch(
      this.#streamStart as StreamStart,
      deadlineMs,
    );
    return continues ? this.#locateInEpoch(epoch - 1, fromIndex, deadlineMs) : undefined;
  }

  #isBeforeStreamStart(epoch: number, fromIndex: LogIndex): boolean {
    return this.#streamStart?.epoch === epoch && fromIndex < this.#streamStart.entry.index;
  }

  /**
   * Whether the previous epoch's stream holds the entry just before the current stream's first
   * entry, with a matching chain.
   */
  async #continuesPreviousEpoch(streamStart: StreamStart, deadlineMs: number): Promise<boolean> {
    if (streamStart.continuesPreviousEpoch === true) return true;
    const { index, term, kind, body, chain } = streamStart.entry;
    const previousIndex = logIndex(index - 1);
    const message = await this.#search(streamStart.epoch - 1, previousIndex, deadlineMs);
    const entry = message?.entries[previousIndex - message.firstIndex];
    if (entry === undefined) return false;
    streamStart.continuesPreviousEpoch = nextChain(entry.chain, index, term, kind, body) === chain;
    return streamStart.continuesPreviousEpoch;
  }

  /**
   * Finds the message that holds `fromIndex` in one stream. Avoids the search if `fromIndex` is in the last
   * message read, or begins the message after it.
   */
  async #locateInEpoch(
    epoch: number,
    fromIndex: LogIndex,
    deadlineMs: number,
  ): Promise<Message | undefined> {
    const lastRead = this.#lastReadMessage?.epoch === epoch ? this.#lastReadMessage : undefined;
    if (
      lastRead === undefined ||
      fromIndex < lastRead.firstIndex ||
      fromIndex > lastRead.lastIndex + 1
    ) {
      return this.#search(epoch, fromIndex, deadlineMs);
    }
    if (fromIndex <= lastRead.lastIndex) return lastRead;
    const following = await this.#fetchNext(lastRead, deadlineMs);
    return following ?? this.#search(epoch, fromIndex, deadlineMs, lastRead.sequence);
  }

  /** The next message, if it exists and continues this one. */
  async #fetchNext(message: Message, deadlineMs: number): Promise<Message | undefined> {
    const following = await this.#fetch(message.epoch, message.sequence + 1, deadlineMs);
    return following?.firstIndex === message.lastIndex + 1 ? following : undefined;
  }

  /**
   * Binary-searches one stream for the message that holds `fromIndex`. The caller may know that the
   * entry comes after the message `lastReadSequence`. If the stream ends there, no search is made.
   */
  async #search(
    epoch: number,
    fromIndex: LogIndex,
    deadlineMs: number,
    lastReadSequence?: number,
  ): Promise<Message | undefined> {
    if (performance.now() > deadlineMs) return undefined;
    const metadata = await this.#streams.readMetadata(epoch);
    if (metadata.kind === 'unavailable') this.#countError(metadata);
    if (metadata.kind !== 'stream' || metadata.lastSequence === lastReadSequence) return undefined;
    this.counters.searches += 1;
    let low = Math.max(1, metadata.firstSequence);
    let high = metadata.lastSequence;
    while (low <= high) {
      const middle = low + Math.floor((high - low) / 2);
      const message = await this.#fetch(epoch, middle, deadlineMs);
      if (message === undefined) return undefined;
      if (fromIndex < message.firstIndex) high = middle - 1;
      else if (fromIndex > message.lastIndex) low = middle + 1;
      else return message;
    }
    return undefined;
  }

  async #fetch(epoch: number, sequence: number, deadlineMs: number): Promise<Message | undefined> {
    if (performance.now() > deadlineMs) return undefined;
    this.counters.fetches += 1;
    const fetched = await this.#streams.fetchMessage(epoch, sequence);
    if (fetched.kind === 'unavailable') this.#countError(fetched);
    if (fetched.kind !== 'message') return undefined;
    const opened = await readMessage(this.#options.frames, this.#options.keyring, fetched.data);
    if (opened.kind === 'unavailable') {
      this.#countError(opened);
      return undefined;
    }
    const { entries } = opened;
    const first = entries?.[0]?.index;
    if (entries === undefined || first === undefined) {
      this.counters.refused += 1;
      return undefined;
    }
    if (sequence === 1 && epoch > (this.#streamStart?.epoch ?? 0)) {
      this.#streamStart = { epoch, entry: entries[0] as LogEntry };
    }
    return {
      epoch,
      sequence,
      firstIndex: first,
      lastIndex: logIndex(first + entries.length - 1),
      entries,
    };
  }

  #countError({ error }: Unavailable): void {
    const { errors } = this.counters;
    errors.set(error, (errors.get(error) ?? 0) + 1);
  }
}
