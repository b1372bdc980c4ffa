/**
 * Forwards the audit entries of a gateway's worker threads to the main thread in batches, so that
 * only one thread writes the audit log. A gateway then has a single HMAC chain of records, and each
 * destination has a single file. Each worker thread encodes its own entries.
 *
 * Two kinds of entry are sent at once, right after the pending batch: an important one, which
 * records an administrative change, and one that the caller awaits (`recordAndWait`).
 *
 * Invariants
 *   1. The entries of one thread keep their order.
 *   2. While the main thread lags, entries beyond a bound are dropped, and the audit log records
 *      how many. The bound does not apply to awaited entries.
 */
import type { GatewayThread, ThreadChannel } from '@kvstore/lifecycle';
import { crash } from '@kvstore/std';
import type { AuditLog, AuditRecorder } from './audit-log.ts';
import { type AuditEntry, type AuditEvent, encodeEntry } from './record.ts';

/** `plainPlaces` lists the remote destinations that receive records unencrypted. */
type Settings = Pick<AuditLog, 'events' | 'plainPlaces'>;

interface Batch {
  /** One entry on each line, because one string is copied much faster than a list. */
  readonly lines: string;
  readonly isImportant: boolean;
  readonly dropped: number;
}

const MAIN_THREAD_INDEX = 0;
const SETTINGS_TOPIC = 'audit settings';
const BATCH_TOPIC = 'audit batch';
const AWAITED_ENTRY_TOPIC = 'awaited audit entry';
const BATCH_DELAY_MS = 10;
/** The limit on entries whose receipt the main thread has not confirmed yet. */
const UNCONFIRMED_BYTES_MAX = 4 * 1024 * 1024;
/** Extra buffer space beyond `UNCONFIRMED_BYTES_MAX`, reserved for important entries. */
const RESERVE_BYTES = 256 * 1024;

/** Receives the entries of the worker threads. Must be called on the main thread. */
export function serveAuditRelays(
  thread: GatewayThread,
  log: Settings & Pick<AuditLog, 'recordEncoded' | 'countDropped' | 'recordEncodedAndWait'>,
): void {
  const { events, plainPlaces } = log;
  thread.channel<undefined, Settings>(SETTINGS_TOPIC, () => ({ events, plainPlaces }));
  thread.channel<string, boolean>(AWAITED_ENTRY_TOPIC, (entry) => log.recordEncodedAndWait(entry));
  thread.channel<Batch>(BATCH_TOPIC, ({ lines, isImportant, dropped }) => {
    if (lines !== '') for (const line of lines.split('\n')) log.recordEncoded(line, isImportant);
    if (dropped > 0) log.countDropped(dropped);
  });
}

/** A worker thread's side of the relay. */
export class AuditRelay implements AuditRecorder {
  readonly events: ReadonlySet<AuditEvent>;
  readonly plainPlaces: readonly string[];
  /** Always undefined here, because the main thread reports failing destinations. */
  readonly failing = undefined;
  readonly #batchChannel: ThreadChannel<Batch>;
  readonly #awaitedEntryChannel: ThreadChannel<string, boolean>;
  readonly #pending: string[] = [];
  #unconfirmedBytes = 0;
  #dropped = 0;
  #timer: NodeJS.Timeout | undefined;

  private constructor(thread: GatewayThread, { events, plainPlaces }: Settings) {
    this.events = events;
    this.plainPlaces = plainPlaces;
    this.#batchChannel = thread.channel(BATCH_TOPIC);
    this.#awaitedEntryChannel = thread.channel(AWAITED_ENTRY_TOPIC);
  }

  static async open(thread: GatewayThread): Promise<AuditRelay> {
    const settings = await thread
      .channel<undefined, Settings>(SETTINGS_TOPIC)
      .ask(MAIN_THREAD_INDEX, undefined);
    return new AuditRelay(thread, settings);
  }

  /** Does nothing, because the main thread writes the audit record of the gateway's start. */
  start(): void {}

  record<Entry extends AuditEntry>(entry: Entry, isImportant = false): void {
    const encoded = encodeEntry(entry);
    const bytesMax = UNCONFIRMED_BYTES_MAX + (isImportant ? RESERVE_BYTES : 0);
    // Schedule a batch even if this entry is dropped, because a batch also carries the number of
    // dropped entries.
    this.#timer ??= setTimeout(() => void this.#flush().catch(crash), BATCH_DELAY_MS);
    if (this.#unconfirmedBytes + encoded.length > bytesMax) {
      this.#dropped += 1;
      return;
    }
    this.#unconfirmedBytes += encoded.length;
    // An important entry is sent at once. The pending entries are flushed first, to keep the order.
    if (isImportant)
      Promise.all([this.#flush(), this.#send([encoded], /* isImportant */ true)]).catch(crash);
    else this.#pending.push(encoded);
  }

  /** Resolves with whether any destination has accepted the entry in time. */
  recordAndWait(entry: AuditEntry): Promise<boolean> {
    this.#flush().catch(crash);
    return this.#awaitedEntryChannel.ask(MAIN_THREAD_INDEX, encodeEntry(entry));
  }

  /** Resolves when the main thread has all entries. */
  close(): Promise<void> {
    return this.#flush();
  }

  #flush(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    return this.#send(this.#pending.splice(0), /* isImportant */ false);
  }

  async #send(entries: readonly string[], isImportant: boolean): Promise<void> {
    const dropped = this.#dropped;
    this.#dropped = 0;
    await this.#batchChannel.ask(MAIN_THREAD_INDEX, {
      lines: entries.join('\n'),
      isImportant,
      dropped,
    });
    for (const { length } of entries) this.#unconfirmedBytes -= length;
  }
}
