/**
 * Publishes events to a NATS JetStream stream, creating the stream if needed. Each namespace has a
 * subject, and the header `Nats-Msg-Id` lets the server deduplicate retries.
 *
 * The server compares only that header, across the whole stream. So the server may mistake a new
 * message for a retry and drop it, if another publisher has used the same event id. That publisher
 * can be another destination, or a store that was started from a copy of this store's disk.
 *
 * Invariant: a message that the server drops as a duplicate counts as delivered only if the stored
 * message has the same subject and body. `Stream.messageId` chooses how that is ensured:
 * - `digest`: `Nats-Msg-Id` is the event id plus a digest of the subject and body.
 * - `event`: `Nats-Msg-Id` is the plain event id. For a reported duplicate, the stored message is
 *   read back and compared. If it differs, or the NATS user may not read it, the message is sent
 *   again with the digest.
 *
 * The server accepts or refuses each message independently. So an event is published only when the
 * earlier event of its key is acknowledged; events of different keys are in flight together.
 * Rejected alternative: chaining them by `Nats-Expected-Last-Msg-Id`, which fails as soon as two
 * sinks share a stream.
 *
 * Messages are written to the socket as one string, and one subscription receives all
 * acknowledgements. Only publishing bypasses the `nats` library, which would allocate headers,
 * buffers, a promise and a timer for each message.
 */
import { hash } from 'node:crypto';
import type { Socket } from 'node:net';
import { crash } from '@kvstore/std';
import { type JetStreamManager, jetstreamManager, type StreamConfig } from '@nats-io/jetstream';
import { createInbox, type Msg, type NatsConnection } from 'nats';
import { RefusedError } from '@kvstore/outbound';
import {
  type Connection,
  ReceiverLossError,
  type ReceiverState,
  type SinkEvent,
} from './destination.ts';
import { messageDigest, streamLoss } from './jetstream-loss.ts';
import {
  currentStreamInfo,
  isDeniedRead,
  isStreamMissing,
  StreamReader,
} from './jetstream-state.ts';
import { abortable } from './servers.ts';

export interface Stream {
  readonly name: string;
  /** The prefix of all event subjects. */
  readonly subject: string;
  /** Used if the stream has to be created. */
  readonly config: Partial<StreamConfig>;
  /**
   * The form of `Nats-Msg-Id` when a message is first sent.
   */
  readonly messageId: 'event' | 'digest';
  /** Called if the stream has messages of others, and the NATS user may not read it. */
  readonly onUnreadable: (reason: string) => void;
}

interface Message {
  readonly subject: string;
  readonly id: string;
  readonly json: string;
}

interface Duplicate {
  readonly message: Message;
  /** The sequence number of the message in the stream that had this id first. */
  readonly seq: number;
}

interface Ack {
  readonly seq: number;
  readonly stream?: string;
  readonly duplicate?: boolean;
  readonly error?: { readonly err_code: number; readonly description: string };
}

interface Parts {
  readonly nats: NatsConnection;
  readonly socket: Socket;
  readonly manager: JetStreamManager;
  readonly stream: Stream;
}

/** Room reserved for the headers, which count towards the server's limits on the size of a message. */
const HEADER_BYTES = 512;
const DIGEST_LENGTH = 32;
const READS_AT_ONCE = 32;
/** The stream is checked for a loss before a batch, but at most this often. */
const CHECK_MS = 250;
const FIRST_ACK_MS = 5_000;
const NO_RESPONDERS = 503;
const MESSAGE_TOO_LARGE = 10_054;
/** Stands for all namespaces in a subject. This is an escaped `*`, which no namespace name contains. */
const ALL_NAMESPACES = '%2A';

export class StreamPublisher implements Connection {
  readonly eventBytesMax: number;
  readonly #parts: Parts;
  readonly #inbox = createInbox();
  readonly #unsent: Message[] = [];
  /**
   * The messages of the current `#publish` call that the server has dropped as duplicates. The key
   * is a message's position in the call, and the value is its `Duplicate.seq`.
   */
  readonly #duplicateSeqByPosition = new Map<number, number>();
  readonly #reader: StreamReader;
  /** The messages of the current `#publish` call. */
  #inFlight: readonly Message[] = [];
  #checkedAtMs = -Infinity;
  /** Whether the stream has stored a message of the current batch, and not only dropped duplicates. */
  #hasStored = false;
  /** The message of the current batch that is last in the stream, which may have had it before. */
  #newestMessage: Message | undefined;
  #newestSequence = 0;
  #hasStreamAnswered = false;
  #firstAckTimer: NodeJS.Timeout | undefined;
  #unacknowledgedCount = 0;
  #allAcknowledged: PromiseWithResolvers<void> | undefined;
  /** A failure is permanent, because late acknowledgements could be mistaken for those of other messages. */
  #failure: Error | undefined;

  static async open(
    nats: NatsConnection,
    socket: Socket,
    stream: Stream,
  ): Promise<StreamPublisher> {
    const manager = await jetstreamManager(nats, { checkAPI: false });
    const { config } = await manager.streams.info(stream.name).catch((error: unknown) => {
      if (!isStreamMissing(error)) throw error;
      return manager.streams.add({ ...stream.config, name: stream.name });
    });
    // A limit that is not positive is unknown or not set.
    const limits = [nats.info?.max_payload ?? 0, config.max_msg_size].filter((each) => each > 0);
    const publisher = new StreamPublisher(
      { nats, socket, manager, stream },
      Math.min(...limits) - HEADER_BYTES,
    );
    // The library buffers the subscription for acknowledgements. Flush it, or our direct socket
    // writes could overtake it.
    await nats.flush();
    return publisher;
  }

  private constructor(parts: Parts, eventBytesMax: number) {
    this.#parts = parts;
    this.eventBytesMax = eventBytesMax;
    this.#reader = new StreamReader(parts.manager, parts.stream.name);
    parts.nats.subscribe(`${this.#inbox}.*`, {
      callback: (error, reply) => this.#onReply(error, reply),
    });
    this.#failOnConnectionErrors().catch(crash);
  }

  deliver(
    events: readonly SinkEvent[],
    signal: AbortSignal,
    last?: ReceiverState,
  ): Promise<ReceiverState> {
    return abortable(this.#checkAndDeliver(events, last), signal);
  }

  close(): Promise<void> {
    clearTimeout(this.#firstAckTimer);
    return this.#parts.nats.close();
  }

  async #checkAndDeliver(
    events: readonly SinkEvent[],
    last?: ReceiverState,
  ): Promise<ReceiverState> {
    const isCheckDue = last === undefined || performance.now() - this.#checkedAtMs >= CHECK_MS;
    const receiverId = isCheckDue ? await this.#checkStream(last) : last.receiverId;
    const atMs = Date.now();
    this.#hasStored = false;
    this.#newestSequence = last?.lastSequence ?? 0;
    await this.#deliver(events);
    const newest = this.#newestMessage;
    this.#newestMessage = undefined;
    const lastDigest = newest ? messageDigest(newest.id, newest.json) : last?.lastDigest;
    // Without a check, the batch may have gone to a new stream of the same name.
    const storedAtMs = isCheckDue && this.#hasStored ? atMs : last?.storedAtMs;
    return { receiverId, lastSequence: this.#newestSequence, lastDigest, storedAtMs };
  }

  /** Returns the stream's time of creation, which identifies it. Throws `ReceiverLossError`. */
  async #checkStream(last: ReceiverState | undefined): Promise<string> {
    if (this.#failure !== undefined) throw this.#failure;
    const { manager, stream } = this.#parts;
    const info = await currentStreamInfo(manager, stream.name);
    const loss = last && (await streamLoss(info, last, (seq) => this.#reader.digestAt(seq)));
    if (loss !== undefined) throw new ReceiverLossError(loss);
    const isShared = info.state.last_seq > (last?.lastSequence ?? Infinity);
    if (isShared && this.#reader.mayRead === false)
      stream.onUnreadable(`Let the NATS user publish to $JS.API.STREAM.MSG.GET.${stream.name}.`);
    this.#checkedAtMs = performance.now();
    return info.created;
  }

  /**
   * Publishes the events in batches that have each key at most once. A `reset` event tells
   * consumers to clear their copy. It concerns many keys, so it is published by itself, after all
   * earlier events are acknowledged.
   */
  async #deliver(events: readonly SinkEvent[]): Promise<void> {
    const keysInBatch = new Set<string>();
    for (const event of events) {
      const key = `${event.namespace}/${event.key}`;
      if (event.type === 'reset' || keysInBatch.has(key)) {
        await this.#publishUnsent();
        keysInBatch.clear();
      }
      if (event.type === 'reset') {
        await this.#publishReset(event);
        continue;
      }
      keysInBatch.add(key);
      this.#unsent.push({
        subject: this.#subjectOf(event.namespace),
        id: event.id,
        json: event.json,
      });
    }
    await this.#publishUnsent();
  }

  /**
   * An empty `namespace` means all namespaces. Such a reset goes to every subject that has events,
   * because a consumer may be subscribed to just one subject.
   */
  async #publishReset({ id, namespace, json }: SinkEvent): Promise<void> {
    const { name, subject } = this.#parts.stream;
    const subjects = new Set([this.#subjectOf(namespace || ALL_NAMESPACES)]);
    if (namespace === '') {
      const filter = { subjects_filter: `${subject}.*` };
      const { state } = await this.#parts.manager.streams.info(name, filter);
      for (const each of Object.keys(state.subjects ?? {})) subjects.add(each);
    }
    for (const each of subjects) {
      // Give each copy its own id, by appending the namespace from its subject. Otherwise the
      // server would drop all copies but the first as duplicates.
      this.#unsent.push({ subject: each, id: id + each.slice(subject.length), json });
    }
    await this.#publishUnsent();
  }

  #subjectOf(namespace: string): string {
    return `${this.#parts.stream.subject}.${namespace.replaceAll('.', '%2E')}`;
  }

  /** Publishes the unsent messages, and resolves when all are in the stream. */
  async #publishUnsent(): Promise<void> {
    const messages = this.#unsent.splice(0);
    if (this.#parts.stream.messageId === 'digest') {
      await this.#publishWithDigests(messages);
      return;
    }
    const duplicates = await this.#publish(messages);
    // These may have been dropped only because a different message has the same id.
    const unconfirmed = await this.#unconfirmedMessages(duplicates);
    await this.#publishWithDigests(unconfirmed);
  }

  async #publishWithDigests(messages: readonly Message[]): Promise<void> {
    const duplicates = await this.#publish(messages.map(withDigest));
    for (const { message, seq } of duplicates) this.#noteStored(message, seq);
  }

  /** Returns the reported duplicates that cannot be confirmed to be in the stream. */
  async #unconfirmedMessages(duplicates: Duplicate[]): Promise<readonly Message[]> {
    const missing: Message[] = [];
    while (duplicates.length > 0) {
      // Until it is known whether the NATS user may read the stream, send only one read, because
      // the server logs each request that it denies.
      const batch = duplicates.splice(0, this.#reader.mayRead === undefined ? 1 : READS_AT_ONCE);
      const isStored = await Promise.all(batch.map((each) => this.#isStored(each)));
      missing.push(
        ...batch.filter((_, position) => !isStored[position]).map(({ message }) => message),
      );
    }
    return missing;
  }

  async #isStored({ message, seq }: Duplicate): Promise<boolean> {
    const stored = await this.#reader.messageAt(seq);
    const isSame = stored?.subject === message.subject && stored.string() === message.json;
    if (isSame) this.#noteStored(message, seq);
    return isSame;
  }

  #noteStored(message: Message, seq: number): void {
    if (seq <= this.#newestSequence) return;
    this.#newestSequence = seq;
    this.#newestMessage = message;
  }

  /**
   * Waits until all messages are acknowledged. Returns the messages that the server dropped as
   * duplicates.
   */
  async #publish(messages: readonly Message[]): Promise<Duplicate[]> {
    if (this.#failure !== undefined) throw this.#failure;
    if (messages.length === 0) return [];
    // HPUB is the NATS command to publish with headers. The reply subject ends in the message's
    // position, by which `#onReply` identifies the message.
    const commands = messages.map(({ subject, id, json }, position) => {
      const header = `NATS/1.0\r\nNats-Msg-Id: ${id}\r\n\r\n`;
      const bytes = header.length + Buffer.byteLength(json);
      return `HPUB ${subject} ${this.#inbox}.${position} ${header.length} ${bytes}\r\n${header}${json}\r\n`;
    });
    this.#inFlight = messages;
    this.#unacknowledgedCount = messages.length;
    this.#duplicateSeqByPosition.clear();
    this.#parts.socket.write(commands.join(''));
    this.#allAcknowledged = Promise.withResolvers();
    await this.#allAcknowledged.promise;
    this.#inFlight = [];
    return Array.from(this.#duplicateSeqByPosition, ([position, seq]) => ({
      message: messages[position] as Message,
      seq,
    }));
  }

  #onReply(error: Error | null, reply: Msg): void {
    if (error !== null) return this.#fail(error);
    if (reply.headers?.code === NO_RESPONDERS) return this.#fail(noStreamError(this.#parts.stream));
    const ack = parseAck(reply);
    if (ack === undefined) return this.#onOtherReply();
    this.#hasStreamAnswered = true;
    const failure = failureOf(ack, this.#parts.stream);
    if (failure !== undefined) return this.#fail(failure);
    const position = Number(reply.subject.slice(this.#inbox.length + 1));
    if (ack.duplicate) {
      this.#duplicateSeqByPosition.set(position, ack.seq);
    } else {
      this.#hasStored = true;
      this.#noteStored(this.#inFlight[position] as Message, ack.seq);
    }
    this.#unacknowledgedCount -= 1;
    if (this.#unacknowledgedCount === 0) this.#allAcknowledged?.resolve();
  }

  /**
   * Any subscriber of the subject may reply too. Because of it, the server does not report a subject
   * without a stream, so that shows only in a missing acknowledgement.
   */
  #onOtherReply(): void {
    this.#firstAckTimer ??= setTimeout(() => {
      if (!this.#hasStreamAnswered) this.#fail(noStreamError(this.#parts.stream));
    }, FIRST_ACK_MS).unref();
  }

  /**
   * The server reports a missing permission as a connection error, and never acknowledges the
   * affected message. So such an error fails the publisher. The exception is a denied read, which
   * `StreamReader` handles.
   */
  async #failOnConnectionErrors(): Promise<void> {
    for await (const status of this.#parts.nats.status()) {
      if (status.type === 'error' && !isDeniedRead(status.error)) this.#fail(status.error);
    }
    this.#fail(new Error('the connection was closed'));
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#allAcknowledged?.reject(this.#failure);
  }
}

function withDigest({ subject, id, json }: Message): Message {
  const digest = hash('sha256', `${subject} ${json}`).slice(0, DIGEST_LENGTH);
  return { subject, id: `${id}@${digest}`, json };
}

/** Returns undefined for a reply that is not of JetStream. */
function parseAck(reply: Msg): Ack | undefined {
  try {
    const ack = reply.json<Ack>();
    const isOfStream = typeof ack.stream === 'string' && typeof ack.seq === 'number';
    return isOfStream || typeof ack.error?.err_code === 'number' ? ack : undefined;
  } catch {
    return undefined;
  }
}

function failureOf(ack: Ack, stream: Stream): Error | undefined {
  if (ack.error !== undefined) {
    const { err_code: code, description } = ack.error;
    const message = `the stream ${stream.name} refuses an event: ${description}`;
    return code === MESSAGE_TOO_LARGE ? new RefusedError('too-large', message) : new Error(message);
  }
  return ack.stream === stream.name ? undefined : noStreamError(stream);
}

function noStreamError({ name, subject }: Stream): Error {
  return new Error(`the stream ${name} is unavailable, or does not have the subjects ${subject}.>`);
}
