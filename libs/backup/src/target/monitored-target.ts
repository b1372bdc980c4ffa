/**
 * Detects that a backup target (a folder or bucket) hangs, long before its calls time out. The
 * stall is only reported, and no call is aborted.
 *
 * Only time within the target counts: not the time in which an upload waits for its source, or a download
 * for its reader.
 */
import type { Clock } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import type { BackupTarget, StoredObject } from './backup-target.ts';

interface Call {
  /**
   * The time at which the call counts as stalled, on the monotonic clock. Infinity while an upload
   * waits for its source.
   */
  overdueAtMs: number;
}

const STALL_MS = 30_000;
/**
 * The speed of a slow connection. The target may still be sending bytes that it has buffered, so an
 * upload's deadline is extended by the time they take at this speed.
 */
const BYTES_PER_MS_MIN = 128;
const BUFFERED_BYTES_MAX = 32 * 1024 * 1024;

export class MonitoredTarget implements BackupTarget {
  readonly name: string;
  readonly folderFacts: BackupTarget['folderFacts'];
  readonly #target: BackupTarget;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #calls = new Set<Call>();

  constructor(target: BackupTarget, clock: Pick<Clock, 'monotonicMs'>) {
    this.name = target.name;
    this.#target = target;
    this.#clock = clock;
    const facts = target.folderFacts?.bind(target);
    this.folderFacts = facts && ((child) => this.#timed(() => facts(child)));
  }

  get stall(): BackupError | undefined {
    const nowMs = this.#clock.monotonicMs();
    if ([...this.#calls].every(({ overdueAtMs }) => nowMs < overdueAtMs)) return undefined;
    return new BackupError(
      'TARGET_UNREACHABLE',
      `${this.name} has not answered for more than ${STALL_MS / 1_000} s`,
      'Check its disk or server, and the network. Backups resume automatically.',
    );
  }

  put(path: string, parts: AsyncIterable<Uint8Array>, bytes?: number): Promise<void> {
    return this.#timed((call) => this.#target.put(path, this.#monitorUpload(parts, call), bytes));
  }

  get(path: string, offset?: number, buffer?: Uint8Array): AsyncIterable<Uint8Array> {
    return this.#monitorDownload(this.#target.get(path, offset, buffer));
  }

  list(prefix: string, after?: string): AsyncIterable<StoredObject> {
    return this.#monitorDownload(this.#target.list(prefix, after));
  }

  remove(path: string): Promise<void> {
    return this.#timed(() => this.#target.remove(path));
  }

  close(): Promise<void> {
    return this.#target.close();
  }

  async #timed<Result>(work: (call: Call) => Promise<Result>): Promise<Result> {
    const call = { overdueAtMs: this.#deadline(0) };
    this.#calls.add(call);
    try {
      return await work(call);
    } finally {
      this.#calls.delete(call);
    }
  }

  /**
   * Passes the parts on to the target. The call has a deadline while the target handles a part
   * (during `yield`) and after the last part. There is no deadline while the source produces the
   * next part.
   */
  async *#monitorUpload(parts: AsyncIterable<Uint8Array>, call: Call): AsyncGenerator<Uint8Array> {
    let bytes = 0;
    call.overdueAtMs = Infinity;
    try {
      for await (const part of parts) {
        bytes += part.length;
        call.overdueAtMs = this.#deadline(bytes);
        yield part;
        call.overdueAtMs = Infinity;
      }
    } finally {
      call.overdueAtMs = this.#deadline(bytes);
    }
  }

  /**
   * Passes the target's items on to the reader. The call is monitored only while the target
   * produces the next item, and not while the reader handles one (during `yield`).
   */
  async *#monitorDownload<Item>(items: AsyncIterable<Item>): AsyncGenerator<Item> {
    const call = { overdueAtMs: this.#deadline(0) };
    this.#calls.add(call);
    try {
      for await (const item of items) {
        this.#calls.delete(call);
        yield item;
        call.overdueAtMs = this.#deadline(0);
        this.#calls.add(call);
      }
    } finally {
      this.#calls.delete(call);
    }
  }

  #deadline(sentBytes: number): number {
    const sendingMs = Math.min(sentBytes, BUFFERED_BYTES_MAX) / BYTES_PER_MS_MIN;
    return this.#clock.monotonicMs() + STALL_MS + sendingMs;
  }
}
