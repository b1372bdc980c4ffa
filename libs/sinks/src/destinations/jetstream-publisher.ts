/**
 * Publishes events to a stream of NATS JetStream, which it creates if there is none. Each namespace has
 * a subject, and `Nats-Msg-Id` lets the server drop what a retry repeats.
 *
 * The server accepts or refuses each message by itself. So an event is published only when the earlier
 * event of its key is acknowledged; events of different keys are in flight together. Rejected: chaining
 * them by `Nats-Expected-Last-Msg-Id`, which fails as soon as two sinks share a stream.
 *
 * Messages are written to the socket as one string, and share one inbox. Why not by the library: it
 * makes headers, buffers, a promise and a timer for each.
 */
import type { Socket } from 'node:net';
import {
  JetStreamApiCodes,
  JetStreamApiError,
  type JetStreamManager,
  jetstreamManager,
  type StreamConfig,
} from '@nats-io/jetstream';
import { createInbox, type Msg, type NatsConnection } from 'nats';
import { type Connection, RefusedError, type SinkEvent } from './destination.ts';
import { abortable } from './servers.ts';

export interface Stream {
  readonly name: string;
  /** The subjects of events are below it. */
  readonly subject: string;
  /** For a stream that is created. */
  readonly config: Partial<StreamConfig>;
}

interface Ack {
  readonly stream?: string;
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
  /** How the acknowledgement of a stored message begins. */
  readonly #stored: Uint8Array;
  #unsent = '';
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
    this.#stored = Buffer.from(`{"stream":"${parts.stream.name}",`);
    this.eventBytesMax = eventBytesMax;
    parts.nats.subscribe(this.#inbox, { callback: (error, reply) => this.#onReply(error, reply) });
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
      this.#enqueue(this.#subjectOf(event.namespace), event.id, event.json);
    }
    await this.#flush();
  }

  /** One of all namespaces goes to every subject that has events: a consumer may read only one of them. */
  async #reset({ id, namespace, json }: SinkEvent): Promise<void> {
    const { name, subject } = this.#parts.stream;
    const subjects = new Set([this.#subjectOf(namespace || ALL_NAMESPACES)]);
    if (namespace === '') {
      const { state } = await this.#parts.manager.streams.info(name, {
        subjects_filter: `${subject}.*`,
      });
      for (const each of Object.keys(state.subjects ?? {})) subjects.add(each);
    }
    for (const each of subjects) this.#enqueue(each, id + each.slice(subject.length), json);
    await this.#flush();
  }

  #subjectOf(namespace: string): string {
    return `${this.#parts.stream.subject}.${namespace.replaceAll('.', '%2E')}`;
  }

  #enqueue(subject: string, id: string, json: string): void {
    const header = `NATS/1.0\r\nNats-Msg-Id: ${id}\r\n\r\n`;
    const bytes = header.length + Buffer.byteLength(json);
    this.#unsent += `HPUB ${subject} ${this.#inbox} ${header.length} ${bytes}\r\n${header}${json}\r\n`;
    this.#unacknowledged += 1;
  }

  /** Resolves when all that was enqueued is acknowledged. */
  async #flush(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#unsent === '') return;
    this.#parts.socket.write(this.#unsent);
    this.#unsent = '';
    await (this.#waiting = Promise.withResolvers()).promise;
  }

  #onReply(error: Error | null, reply: Msg): void {
    const failure =
      error ??
      (startsWith(reply.data, this.#stored) ? undefined : failureOf(reply, this.#parts.stream));
    if (failure !== undefined) this.#fail(failure);
    else if (--this.#unacknowledged === 0) this.#waiting?.resolve();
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

function startsWith(bytes: Uint8Array, start: Uint8Array): boolean {
  for (let at = 0; at < start.length; at++) if (bytes[at] !== start[at]) return false;
  return true;
}

function failureOf(reply: Msg, { name, subject }: Stream): Error | undefined {
  let ack: Ack | undefined;
  try {
    ack = reply.json<Ack | undefined>();
  } catch {
    // Nothing listens at the subject, or something that is no stream.
  }
  if (ack?.error !== undefined) {
    const { err_code: code, description } = ack.error;
    const message = `the stream ${name} refuses an event: ${description}`;
    return code === MESSAGE_TOO_LARGE ? new RefusedError('too-large', message) : new Error(message);
  }
  if (ack?.stream === name) return undefined;
  return new Error(`the stream ${name} is unavailable, or does not have the subjects ${subject}.>`);
}
