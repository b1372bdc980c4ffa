/**
 * Publishes events to a stream of NATS JetStream, which it creates if there is none. Each namespace has
 * a subject, and `Nats-Msg-Id` lets the server drop what a retry repeats.
 *
 * The server compares that header across the whole stream. So where destinations share a stream, the header
 * also has the subject. The configuration usually tells that. Otherwise the first duplicate does, if the
 * stream holds other subjects: the dropped messages are then published again.
 *
 * The server accepts or refuses each message by itself. So an event is published only when the earlier
 * event of its key is acknowledged; events of different keys are in flight together. Rejected: chaining
 * them by `Nats-Expected-Last-Msg-Id`, which fails as soon as two sinks share a stream.
 *
 * Messages are written to the socket as one string, and share one subscription. Why not by the library: it
 * makes headers, buffers, a promise and a timer for each.
 */
import type { Socket } from 'node:net';
import {
  JetStreamApiCodes,
  JetStreamApiError,
  type JetStreamManager,
  jetstreamManager,
  type StreamConfig,
  type StreamState,
} from '@nats-io/jetstream';
import { createInbox, type Msg, type NatsConnection } from 'nats';
import { RefusedError } from '@kvstore/outbound';
import type { Connection, SinkEvent } from './destination.ts';
import { abortable } from './servers.ts';

export interface Stream {
  readonly name: string;
  /** The subjects of events are below it. */
  readonly subject: string;
  /** For a stream that is created. */
  readonly config: Partial<StreamConfig>;
  /** It gets events under other subjects, too. A publisher sets this when it finds that out. */
  isShared: boolean;
}

interface Message {
  readonly subject: string;
  readonly id: string;
  readonly json: string;
}

interface Ack {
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

/** The limits of a server also count the headers. */
const HEADER_BYTES = 512;
const MESSAGE_TOO_LARGE = 10_054;
/** An escaped `*`, which no namespace has. */
const ALL_NAMESPACES = '%2A';

export class StreamPublisher implements Connection {
  readonly eventBytesMax: number;
  readonly #parts: Parts;
  readonly #inbox = createInbox();
  readonly #unsent: Message[] = [];
  /** The positions of the messages in flight that the server has dropped as duplicates. */
  readonly #duplicates = new Set<number>();
  #unacknowledged = 0;
  #waiting: PromiseWithResolvers<void> | undefined;
  /** Final: later acknowledgements could be taken for those of other messages. */
  #failure: Error | undefined;

  static async open(
    nats: NatsConnection,
    socket: Socket,
    stream: Stream,
  ): Promise<StreamPublisher> {
    const manager = await jetstreamManager(nats, { checkAPI: false });
    const { config } = await manager.streams.info(stream.name).catch((error: unknown) => {
      const code = error instanceof JetStreamApiError ? error.code : undefined;
      if (code !== JetStreamApiCodes.StreamNotFound) throw error;
      return manager.streams.add({ ...stream.config, name: stream.name });
    });
    const limits = [nats.info?.max_payload ?? 0, config.max_msg_size].filter((each) => each > 0);
    const publisher = new StreamPublisher(
      { nats, socket, manager, stream },
      Math.min(...limits) - HEADER_BYTES,
    );
    // Why: the library sends the subscription later, and messages must not overtake it.
    await nats.flush();
    return publisher;
  }

  private constructor(parts: Parts, eventBytesMax: number) {
    this.#parts = parts;
    this.eventBytesMax = eventBytesMax;
    parts.nats.subscribe(`${this.#inbox}.*`, {
      callback: (error, reply) => this.#onReply(error, reply),
    });
    void this.#monitor();
  }

  deliver(events: readonly SinkEvent[], signal: AbortSignal): Promise<void> {
    return abortable(this.#deliver(events), signal);
  }

  close(): Promise<void> {
    return this.#parts.nats.close();
  }

  async #deliver(events: readonly SinkEvent[]): Promise<void> {
    const inFlight = new Set<string>();
    for (const event of events) {
      const key = `${event.namespace}/${event.key}`;
      if (event.type === 'reset' || inFlight.has(key)) {
        await this.#flush();
        inFlight.clear();
      }
      if (event.type === 'reset') {
        await this.#reset(event);
        continue;
      }
      inFlight.add(key);
      this.#unsent.push({
        subject: this.#subjectOf(event.namespace),
        id: event.id,
        json: event.json,
      });
    }
    await this.#flush();
  }

  /** One of all namespaces goes to every subject that has events: a consumer may read only one of them. */
  async #reset({ id, namespace, json }: SinkEvent): Promise<void> {
    const { subject } = this.#parts.stream;
    const subjects = new Set([this.#subjectOf(namespace || ALL_NAMESPACES)]);
    if (namespace === '') {
      const state = await this.#streamState();
      for (const each of Object.keys(state.subjects ?? {})) subjects.add(each);
    }
    for (const each of subjects) {
      this.#unsent.push({ subject: each, id: id + each.slice(subject.length), json });
    }
    await this.#flush();
  }

  #subjectOf(namespace: string): string {
    return `${this.#parts.stream.subject}.${namespace.replaceAll('.', '%2E')}`;
  }

  /** Its `subjects` are only those of this destination. */
  async #streamState(): Promise<StreamState> {
    const { manager, stream } = this.#parts;
    const filter = { subjects_filter: `${stream.subject}.*` };
    return (await manager.streams.info(stream.name, filter)).state;
  }

  /** Resolves when the stream has every unsent message under its subject. */
  async #flush(): Promise<void> {
    const { stream } = this.#parts;
    const wasShared = stream.isShared;
    const duplicates = await this.#publish(this.#unsent.splice(0));
    if (wasShared || duplicates.length === 0) return;
    const { num_subjects: all = 0, subjects: own = {} } = await this.#streamState();
    if (all <= Object.keys(own).length) return;
    stream.isShared = true;
    await this.#publish(duplicates);
  }

  /** Resolves when all are acknowledged, with those that the server has dropped as duplicates. */
  async #publish(messages: readonly Message[]): Promise<readonly Message[]> {
    if (this.#failure !== undefined) throw this.#failure;
    if (messages.length === 0) return [];
    const { socket, stream } = this.#parts;
    const scope = stream.isShared ? `@${stream.subject}` : '';
    const commands = messages.map(({ subject, id, json }, at) => {
      const header = `NATS/1.0\r\nNats-Msg-Id: ${id}${scope}\r\n\r\n`;
      const bytes = header.length + Buffer.byteLength(json);
      return `HPUB ${subject} ${this.#inbox}.${at} ${header.length} ${bytes}\r\n${header}${json}\r\n`;
    });
    this.#unacknowledged = messages.length;
    this.#duplicates.clear();
    socket.write(commands.join(''));
    await (this.#waiting = Promise.withResolvers()).promise;
    return messages.filter((_, at) => this.#duplicates.has(at));
  }

  #onReply(error: Error | null, reply: Msg): void {
    if (error !== null) return this.#fail(error);
    const ack = parseAck(reply);
    const failure = failureOf(ack, this.#parts.stream);
    if (failure !== undefined) return this.#fail(failure);
    if (ack?.duplicate) this.#duplicates.add(Number(reply.subject.slice(this.#inbox.length + 1)));
    if (--this.#unacknowledged === 0) this.#waiting?.resolve();
  }

  /** A server reports a missing permission apart from the message, and never acknowledges that. */
  async #monitor(): Promise<void> {
    for await (const status of this.#parts.nats.status()) {
      if (status.type === 'error') this.#fail(status.error);
    }
    this.#fail(new Error('the connection was closed'));
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#waiting?.reject(this.#failure);
  }
}

function parseAck(reply: Msg): Ack | undefined {
  try {
    return reply.json<Ack | undefined>();
  } catch {
    // Nothing listens at the subject, or something that is no stream.
    return undefined;
  }
}

function failureOf(ack: Ack | undefined, { name, subject }: Stream): Error | undefined {
  if (ack?.error !== undefined) {
    const { err_code: code, description } = ack.error;
    const message = `the stream ${name} refuses an event: ${description}`;
    return code === MESSAGE_TOO_LARGE ? new RefusedError('too-large', message) : new Error(message);
  }
  if (ack?.stream === name) return undefined;
  return new Error(`the stream ${name} is unavailable, or does not have the subjects ${subject}.>`);
}
