/**
 * The watches that need a primary. Each opens once the store's role has been read, and ends within
 * a second after the store has lost that role, so that its client moves to the other region.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { KvCluster, Watch, WatchRequest, WatchSink } from '@kvstore/cluster-client';
import { errorRow, type Failure } from '@kvstore/contract';
import { crash } from '@kvstore/std';

/** Resolves with the store's turn, which rises with each change of its role, or with a refusal. */
type Admit = () => Promise<number | Failure>;

interface Entry {
  readonly sink: WatchSink;
  /** Undefined until the watch is admitted. */
  watch: Watch | undefined;
}

const CHECK_MS = 250;
const RETRY_MS = 500;

export class PrimaryWatches {
  readonly #client: KvCluster;
  readonly #whyEnd: (turn: number) => Failure | undefined;
  readonly #open = new Set<Entry>();
  /** The turn in which the last watch was admitted. */
  #turn = 0;
  /** Set only while there are watches. */
  #timer: NodeJS.Timeout | undefined;

  constructor(client: KvCluster, whyEnd: (turn: number) => Failure | undefined) {
    this.#client = client;
    this.#whyEnd = whyEnd;
  }

  open(request: WatchRequest, sink: WatchSink, admit: Admit): Watch {
    const entry: Entry = { sink, watch: undefined };
    this.#open.add(entry);
    this.#timer ??= setInterval(() => this.#check(), CHECK_MS).unref();
    this.#start(entry, request, admit).catch(crash);
    return {
      get delivered() {
        return entry.watch?.delivered;
      },
      resume: () => entry.watch?.resume(),
      close: () => this.#close(entry),
    };
  }

  async #start(entry: Entry, request: WatchRequest, admit: Admit): Promise<void> {
    const { sink } = entry;
    let admission = await admit();
    while (request.waitsForStore === true && isOutage(admission) && this.#open.has(entry)) {
      await sleep(RETRY_MS, undefined, { ref: false });
      admission = await admit();
    }
    if (!this.#open.has(entry)) return;
    if (typeof admission !== 'number') return this.#end(entry, admission);
    this.#turn = Math.max(this.#turn, admission);
    entry.watch = this.#client.watch(request, {
      open: (revision) => sink.open(revision),
      deliver: (revision) => sink.deliver(revision),
      end: (why, delivered) => {
        this.#open.delete(entry);
        sink.end(why, delivered);
      },
    });
  }

  #check(): void {
    if (this.#open.size === 0) {
      clearInterval(this.#timer);
      this.#timer = undefined;
    }
    const why = this.#whyEnd(this.#turn);
    if (why === undefined) return;
    for (const entry of this.#open) if (entry.watch !== undefined) this.#end(entry, why);
  }

  #end(entry: Entry, why: Failure): void {
    const delivered = entry.watch?.delivered;
    this.#close(entry);
    entry.sink.end(why, delivered);
  }

  #close(entry: Entry): void {
    this.#open.delete(entry);
    entry.watch?.close();
  }
}

function isOutage(admission: number | Failure): boolean {
  if (typeof admission === 'number') return false;
  return errorRow(admission.code).retryable && admission.code !== 'NOT_PRIMARY';
}
