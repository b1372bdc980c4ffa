/**
 * The JetStream calls for the streams that archive a Raft group's log. Each epoch has one stream.
 *
 * Each call is one request with a time-out, without retries. Failures are returned, not thrown.
 * Only whole streams are deleted: a stream is configured so that the server refuses to purge or
 * delete its messages. The calls work with nats-server 2.9.10 or later.
 *
 * An append is conditional: it names the sequence number of the last message, and the server
 * refuses it if the stream ends elsewhere.
 */
import {
  DiscardPolicy,
  jetstream,
  type JetStreamClient,
  jetstreamManager,
  type JetStreamManager,
  RetentionPolicy,
  StorageType,
  type StreamInfo,
} from '@nats-io/jetstream';
import { headers, type NatsConnection } from 'nats';
import { logStreamName, Subjects } from '@kvstore/contract';
import type { LogIndex } from '@kvstore/std';
import { apiCodeOf, hadNoResponders, StreamErrorKind, streamErrorKind } from './stream-error.ts';

/** The call failed, but may still have taken effect. */
export interface Unavailable {
  readonly kind: 'unavailable';
  readonly error: StreamErrorKind;
  readonly detail: string;
}

/** A stream's metadata from the server. Sequences begin at 1; 0 means none. */
export interface StreamMetadata {
  readonly kind: 'stream';
  /** The creation time, which changes if the stream was deleted and created again. */
  readonly created: string;
  readonly firstSequence: number;
  readonly lastSequence: number;
  readonly messages: number;
  /** Size in the server's storage. */
  readonly bytes: number;
  /** Whether the stream is configured to store the epoch's subject. */
  readonly storesEpochSubject: boolean;
}

/** The position at which the next message is appended. */
export interface StreamEnd {
  readonly created: string;
  /** Sequence of the last message. 0: none. */
  readonly sequence: number;
  /** The log index of the first entry that the stream does not have. */
  readonly next: LogIndex;
  /** Upper bound for the size of the whole stream. */
  readonly bytes: number;
  /** The master key of the stream's messages. Absent if the stream is empty or not encrypted. */
  readonly masterKey?: string | undefined;
}

export type LookupResult = StreamMetadata | { readonly kind: 'missing' } | Unavailable;

export type CreateResult =
  | { readonly kind: 'created' }
  /** A stream of this name exists with another configuration. */
  | { readonly kind: 'occupied' }
  | Unavailable;

export type DeleteResult =
  { readonly kind: 'deleted' } | { readonly kind: 'missing' } | Unavailable;

export type AppendResult =
  | { readonly kind: 'appended' }
  /**
   * The append was not at the end, was a duplicate, or found no such stream: the stream has
   * changed.
   */
  | { readonly kind: 'misplaced' }
  | Unavailable;

export type FetchResult =
  | {
      readonly kind: 'message';
      readonly data: Uint8Array;
      /**
       * Creation time of the stream that the archiver meant to append to. '' if the message has no
       * such header.
       */
      readonly streamCreated: string;
    }
  | { readonly kind: 'missing' }
  | Unavailable;

export interface LogStreamsOptions {
  readonly connection: NatsConnection;
  readonly cluster: string;
  readonly group: string;
  readonly callTimeoutMs: number;
}

/**
 * The message header that identifies the intended stream by its creation time.
 *
 * A stream may be deleted, be recreated, and grow to the same length as before. An append meant for
 * the old stream then passes JetStream's sequence check, and lands in the new one. The current
 * leader's archiver notices this at its next inspection, because it remembers the old creation
 * time. A later leader's archiver never saw the old stream, so it relies on this header.
 */
const STREAM_CREATED_HEADER = 'Kv-Stream-Created';

/**
 * The deduplication window for an append that the caller repeats after a lost acknowledgement.
 * After this time only the sequence check prevents duplicates.
 */
const DUPLICATE_WINDOW_NS = 120e9;

/** Codes of nats-server's `errors.json`. */
const ApiCode = {
  noMessageFound: 10_037,
  streamNameInUse: 10_058,
  streamNotFound: 10_059,
  streamNotMatch: 10_060,
  streamWrongLastSequence: 10_071,
} as const;

interface Clients {
  readonly manager: JetStreamManager;
  readonly client: JetStreamClient;
}

export class LogStreams {
  readonly #options: LogStreamsOptions;
  readonly #subjects: Subjects;
  #clients: Promise<Clients> | undefined;

  constructor(options: LogStreamsOptions) {
    this.#options = options;
    this.#subjects = new Subjects(options.cluster, options.group);
  }

  nameOf(epoch: number): string {
    return logStreamName(this.#options.cluster, this.#options.group, epoch);
  }

  /** Checks whether JetStream is enabled and reachable. */
  async probe(): Promise<{ readonly kind: 'available' } | Unavailable> {
    return this.#call(async ({ manager }) => {
      await manager.getAccountInfo();
      return { kind: 'available' };
    });
  }

  async readMetadata(epoch: number): Promise<LookupResult> {
    return this.#call<LookupResult>(
      async ({ manager }) =>
        toMetadata(await manager.streams.info(this.nameOf(epoch)), this.#subjects.log(epoch)),
      (error) => (apiCodeOf(error) === ApiCode.streamNotFound ? { kind: 'missing' } : undefined),
    );
  }

  /** Lists the epochs for which this group has a stream, in ascending order. Returns at most a thousand. */
  async listEpochs(): Promise<
    { readonly kind: 'epochs'; readonly epochs: readonly number[] } | Unavailable
  > {
    return this.#call(async ({ manager }) => {
      const names = await manager.streams.names(this.#subjects.logs).next();
      const epochs = names.map((name) => Number(name.slice(name.lastIndexOf('_') + 1)));
      // A stream's name ends in `_<epoch>`. Ignore streams that match the subjects but are not
      // named like ours.
      const ownEpochs = epochs.filter((epoch, i) => this.nameOf(epoch) === names[i]);
      return { kind: 'epochs', epochs: ownEpochs.toSorted((a, b) => a - b) };
    });
  }

  /** Deletes the stream with all its messages. */
  async delete(epoch: number): Promise<DeleteResult> {
    return this.#call<DeleteResult>(
      async ({ manager }) => {
        await manager.streams.delete(this.nameOf(epoch));
        return { kind: 'deleted' };
      },
      (error) => (apiCodeOf(error) === ApiCode.streamNotFound ? { kind: 'missing' } : undefined),
    );
  }

  /** Also returns 'created' if a stream of the same configuration exists, whatever it holds. */
  async create(epoch: number): Promise<CreateResult> {
    return this.#call<CreateResult>(
      async ({ manager }) => {
        await manager.streams.add({
          name: this.nameOf(epoch),
          subjects: [this.#subjects.log(epoch)],
          retention: RetentionPolicy.Limits,
          storage: StorageType.File,
          num_replicas: 1,
          max_msgs: -1,
          max_bytes: -1,
          max_age: 0,
          discard: DiscardPolicy.New,
          duplicate_window: DUPLICATE_WINDOW_NS,
          deny_delete: true,
          deny_purge: true,
        });
        return { kind: 'created' };
      },
      (error) => (apiCodeOf(error) === ApiCode.streamNameInUse ? { kind: 'occupied' } : undefined),
    );
  }

  /** Appends `frame`. Its first entry must be `end.next`. */
  async append(epoch: number, frame: Uint8Array, end: StreamEnd): Promise<AppendResult> {
    return this.#call<AppendResult>(
      async ({ client }) => {
        const messageHeaders = headers();
        messageHeaders.set(STREAM_CREATED_HEADER, end.created);
        const { seq, duplicate } = await client.publish(this.#subjects.log(epoch), frame, {
          msgID: `${epoch}-${end.next}`,
          headers: messageHeaders,
          timeout: this.#options.callTimeoutMs,
          expect: { streamName: this.nameOf(epoch), lastSequence: end.sequence },
        });
        // A duplicate counts as misplaced, because the stored message may come from another leader
        // and hold a different number of entries.
        return { kind: !duplicate && seq === end.sequence + 1 ? 'appended' : 'misplaced' };
      },
      (error) => {
        const code = apiCodeOf(error);
        // A publish has no responders if no stream is configured to store its subject.
        const misplaced =
          hadNoResponders(error) ||
          code === ApiCode.streamWrongLastSequence ||
          code === ApiCode.streamNotMatch;
        return misplaced ? { kind: 'misplaced' } : undefined;
      },
    );
  }

  async fetchMessage(epoch: number, sequence: number): Promise<FetchResult> {
    return this.#call<FetchResult>(
      async ({ manager }) => {
        const stored = await manager.streams.getMessage(this.nameOf(epoch), { seq: sequence });
        if (stored === null) return { kind: 'missing' };
        const streamCreated = stored.header.get(STREAM_CREATED_HEADER);
        return { kind: 'message', data: stored.data, streamCreated };
      },
      (error) => {
        const code = apiCodeOf(error);
        const missing = code === ApiCode.streamNotFound || code === ApiCode.noMessageFound;
        return missing ? { kind: 'missing' } : undefined;
      },
    );
  }

  async #call<Result>(
    call: (clients: Clients) => Promise<Result>,
    mapExpectedError: (error: unknown) => Result | undefined = () => undefined,
  ): Promise<Result | Unavailable> {
    const { connection } = this.#options;
    // Fail at once: while disconnected, the client would keep the request and send it long after
    // its time-out.
    if (connection.info === undefined) {
      return { kind: 'unavailable', error: StreamErrorKind.disconnected, detail: 'not connected' };
    }
    try {
      this.#clients ??= this.#createClients();
      return await call(await this.#clients);
    } catch (error) {
      const detail = error instanceof Error ? error.message : String(error);
      return (
        mapExpectedError(error) ?? { kind: 'unavailable', error: streamErrorKind(error), detail }
      );
    }
  }

  async #createClients(): Promise<Clients> {
    const { connection, callTimeoutMs } = this.#options;
    const options = { timeout: callTimeoutMs, checkAPI: false };
    const manager = await jetstreamManager(connection, options);
    return { manager, client: jetstream(connection, options) };
  }
}

function toMetadata({ created, config, state }: StreamInfo, subject: string): StreamMetadata {
  return {
    kind: 'stream',
    created,
    firstSequence: state.first_seq,
    lastSequence: state.last_seq,
    messages: state.messages,
    bytes: state.bytes,
    storesEpochSubject: config.subjects.includes(subject),
  };
}
