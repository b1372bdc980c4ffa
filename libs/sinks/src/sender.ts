/**
 * Sends events to one destination, in order, one batch at a time, until each is acknowledged. It
 * never skips an event: one that is refused is retried until someone moves the cursor past it.
 */
import { backoffMs, type Timers } from '@kvstore/std';
import { cloudEventOf, withoutValue } from './cloud-event.ts';
import { isCursor } from './cursor.ts';
import {
  BusyError,
  type Connection,
  type Destination,
  RefusedError,
  type SinkEvent,
} from './destinations/destination.ts';
import type { FeedEvent, Refusal } from './feed.ts';
import type { Problem } from './sink.ts';
import { sleep } from './sleep.ts';

export interface SenderParts {
  readonly sink: string;
  /** Its name. */
  readonly cluster: string;
  readonly destination: Destination;
  readonly refusal: Refusal;
  readonly timers: Timers;
  readonly signal: AbortSignal;
  readonly onSent: (events: number) => void;
  readonly onProblem: (problem: Problem) => void;
}

const BATCH_MAX = { events: 1_000, bytes: 1024 * 1024 } as const;
const SEND_MS_MAX = 10_000;
const RETRY = { pauseMsMin: 100, pauseMsMax: 5_000 };
const RETRY_AFTER_MS_MAX = 60_000;
const DETAIL_LENGTH_MAX = 500;
const UNKNOWN_AUTHORITY =
  /self.signed certificate|unable to (verify the first|get .*issuer) certificate/;

export class Sender {
  readonly #parts: SenderParts;
  #connection: Connection | undefined;
  /** Halved when a batch is refused. */
  #eventsMax: number = BATCH_MAX.events;
  /** What the receiver has asked for in the last attempt. */
  #retryAfterMs = 0;

  constructor(parts: SenderParts) {
    this.#parts = parts;
  }

  /** False: it was stopped first. It may replace items of `events`. */
  async send(events: FeedEvent[]): Promise<boolean> {
    const { refusal, timers, signal, onSent, onProblem } = this.#parts;
    for (let at = 0, failures = 0; at < events.length;) {
      const denied = await refusal();
      if (signal.aborted) return false;
      const outcome: number | Problem =
        denied === undefined
          ? await this.#attempt(events, at)
          : { state: 'denied', detail: denied.detail };
      if (typeof outcome === 'number') {
        at += outcome;
        if (outcome === 0) continue;
        failures = 0;
        onSent(outcome);
      } else if (!signal.aborted) {
        onProblem(outcome);
        const pauseMs = backoffMs(RETRY, failures++);
        await sleep(timers, Math.max(pauseMs, this.#retryAfterMs), signal);
        this.#retryAfterMs = 0;
      }
    }
    return true;
  }

  async close(): Promise<void> {
    const connection = this.#connection;
    this.#connection = undefined;
    await connection?.close();
  }

  /** Returns the number of acknowledged events. 0: the next attempt is a smaller one. */
  async #attempt(events: FeedEvent[], at: number): Promise<number | Problem> {
    const { sink, destination, timers, signal: stopped } = this.#parts;
    const attempt = new AbortController();
    const abort = (): void => attempt.abort();
    const late = timers.after(SEND_MS_MAX, abort);
    stopped.addEventListener('abort', abort);
    let batch: readonly SinkEvent[] = [];
    try {
      const connection = (this.#connection ??= await destination.open(sink, attempt.signal));
      batch = this.#batchOf(events, at, connection.eventBytesMax);
      await connection.deliver(batch, attempt.signal);
      this.#eventsMax = Math.min(Math.ceil(this.#eventsMax * 1.1), BATCH_MAX.events);
      return batch.length;
    } catch (error) {
      await this.close();
      if (error instanceof RefusedError) return this.#refused(error, events, at, batch.length);
      if (error instanceof BusyError)
        this.#retryAfterMs = Math.min(error.retryAfterMs, RETRY_AFTER_MS_MAX);
      const why = attempt.signal.aborted ? `no answer within ${SEND_MS_MAX / 1_000} s` : error;
      return { state: 'failing', detail: `${destination.place}: ${reasonOf(why)}` };
    } finally {
      late.cancel();
      stopped.removeEventListener('abort', abort);
    }
  }

  #refused(error: RefusedError, events: FeedEvent[], at: number, count: number): 0 | Problem {
    if (count > 0) this.#eventsMax = Math.ceil(count / 2);
    if (count > 1) return 0;
    const event = events[at] as FeedEvent;
    const smaller = error.code === 'too-large' ? withoutValue(event) : undefined;
    if (smaller !== undefined) {
      events[at] = smaller;
      return 0;
    }
    const { sink, destination } = this.#parts;
    const what = count === 0 ? 'the connection' : `the event ${event.id}`;
    const skip =
      count > 0 && isCursor(event.id)
        ? `, or skip it with \`kvstore sink resume ${sink} --after ${event.id}\``
        : '';
    const detail = `${destination.place} refuses ${what}: ${reasonOf(error)}. Fix the receiver${skip}.`;
    return { state: 'blocked', detail };
  }

  #batchOf(events: readonly FeedEvent[], at: number, eventBytesMax: number): readonly SinkEvent[] {
    const { cluster } = this.#parts;
    const batch: SinkEvent[] = [];
    let bytes = 0;
    for (const event of events.slice(at, at + this.#eventsMax)) {
      let sent = cloudEventOf(event, cluster);
      // A unit of UTF-16 has at most three bytes.
      if (sent.json.length * 3 > eventBytesMax && Buffer.byteLength(sent.json) > eventBytesMax) {
        sent = cloudEventOf(withoutValue(event) ?? event, cluster);
      }
      bytes += sent.json.length;
      if (bytes > BATCH_MAX.bytes && batch.length > 0) break;
      batch.push(sent);
    }
    return batch;
  }
}

function reasonOf(error: unknown): string {
  // An `AggregateError` of `node:net` has only a code.
  const { message, code } = Object(error) as Partial<NodeJS.ErrnoException>;
  const reason = (message || code || String(error)).slice(0, DETAIL_LENGTH_MAX);
  const [untrusted] = UNKNOWN_AUTHORITY.exec(reason) ?? [];
  return untrusted ? `${untrusted}: set the destination's ca_file to its authority` : reason;
}
