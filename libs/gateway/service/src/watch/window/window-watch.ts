/**
 * A watch with a `limit`. It follows all changes of its query through an underlying watch, and
 * delivers only what they do to the query's first keys (ADR 46). When a key leaves a full window,
 * the next one is read from the store at that revision. This is a "refill".
 *
 * Equal watches get the same `WatchedRevision` from the hub. The step that the first of them
 * computes is kept with that object, so they share its window, its refill and its events.
 *
 * Invariants
 *   1. The window is that of the revision `delivered`. It advances only when the sink has accepted
 *      the events that lead there.
 *   2. Revisions that arrive during a refill wait behind it, as far as there is memory for them. Any
 *      other revision that cannot be handled now is declined, so a slow client pins none.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type Delivered,
  type KvCluster,
  rangeName,
  type Watch,
  type WatchedRevision,
  type WatchRequest,
  type WatchSink,
} from '@kvstore/cluster-client';
import { errorRow, type Failure, isFailure } from '@kvstore/contract';
import type { Revision, Share } from '@kvstore/std';
import { LARGEST_ENTRY, sizesOf } from '../memory/event-sizes.ts';
import type { Hold } from '../memory/memory-pool.ts';
import type { WatchMemory } from '../memory/watch-memory.ts';
import { WaitingRevisions } from './waiting-revisions.ts';
import type { LoadTurn } from './window-loads.ts';
import type { WindowHold } from './window-memory.ts';
import { readMembers, refill, type Step, type WindowSource } from './window-reads.ts';
import { Window, type WindowShape } from './window.ts';

export interface WindowParts {
  readonly client: KvCluster;
  readonly share: Share | undefined;
  readonly memory: WatchMemory;
  /** Returns a failure if a rate limit is exceeded. The page is then read later. */
  readonly chargePage: () => Failure | undefined;
  readonly onError: (error: unknown) => void;
}

interface Refill {
  readonly kind: 'refill';
  readonly result: Promise<Step | Failure>;
  /** The watch whose permissions the reads use. */
  readonly reader: WindowWatch;
}

const RETRY_MS = 500;

export class WindowWatch implements Watch {
  readonly #parts: WindowParts;
  readonly #request: WatchRequest;
  readonly #shape: WindowShape;
  readonly #sink: WatchSink;
  readonly #source: WindowSource;
  readonly #shapeName: string;
  readonly #waiting: WaitingRevisions;
  #underlying: Watch;
  #held: WindowHold | undefined;
  #state: 'opening' | 'following' | 'closed' = 'opening';
  /** Set while the underlying watch may be ahead of the window, which is at this revision. */
  #waitsAt: Revision | undefined;
  #isSinkFull = false;
  /** Memory for a refill that has had to wait for it, kept until its revision is handled. */
  #refillHold: Hold | undefined;

  constructor(parts: WindowParts, request: WatchRequest, shape: WindowShape, sink: WatchSink) {
    this.#parts = parts;
    this.#request = request;
    this.#shape = shape;
    this.#sink = sink;
    this.#source = { client: parts.client, range: request.range };
    this.#shapeName = `${shape.limit} ${shape.reverse}`;
    this.#waiting = new WaitingRevisions(parts.memory.behindRefills);
    this.#underlying = this.#watch(request, (revision) => {
      this.#load(revision).catch(parts.onError);
    });
  }

  get delivered(): Revision | undefined {
    if (this.#state === 'opening') return undefined;
    return this.#waitsAt ?? this.#underlying.delivered;
  }

  resume(): void {
    this.#isSinkFull = false;
    this.#resumeUnderlying();
  }

  close(): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#underlying.close();
    this.#held?.release();
    this.#refillHold?.release();
    this.#waiting.clear();
  }

  get #isClosed(): boolean {
    return this.#state === 'closed';
  }

  get #takesRevisions(): boolean {
    return this.#state === 'following' && !this.#isSinkFull;
  }

  #watch(request: WatchRequest, open: (revision: Revision) => void): Watch {
    return this.#parts.client.watch(request, {
      open,
      deliver: (watched) => this.#deliver(watched),
      end: (why, delivered) => this.#end(why, delivered),
    });
  }

  #resumeUnderlying(): void {
    if (this.#takesRevisions && this.#waitsAt === undefined) this.#underlying.resume();
  }

  /** Gets the window of the revision at which the underlying watch has opened. */
  async #load(revision: Revision): Promise<void> {
    const query = `${this.#shapeName} ${rangeName(this.#request.range)}`;
    const turn = await this.#parts.memory.windowLoads.turn(query, revision);
    let window: Window | undefined;
    try {
      window = turn.loaded ?? (await this.#readWindow(revision, turn));
    } finally {
      turn.end(window);
    }
    if (window === undefined || this.#isClosed || !this.#hold(window)) return;
    this.#state = 'following';
    this.#sink.open(revision);
    this.#resumeUnderlying();
  }

  /** Returns undefined if the watch has ended. */
  async #readWindow(revision: Revision, turn: LoadTurn): Promise<Window | undefined> {
    let window = new Window(this.#shape);
    let resumeAt: Uint8Array | undefined;
    do {
      const page = await this.#readPage(revision, window, resumeAt, turn);
      if (page === undefined || this.#isClosed) return undefined;
      if (isFailure(page)) {
        this.#end(page);
        return undefined;
      }
      window = window.followedBy(page.members);
      resumeAt = window.freePlaces === 0 ? undefined : page.resumeAt;
      if (!this.#hold(window)) return undefined;
      // Continue with the shared copy, so that this one can be freed.
      ({ window } = this.#held as WindowHold);
    } while (resumeAt !== undefined);
    return window;
  }

  /** Waits for rate limits, and with `waitsForStore` through an outage. Undefined once closed. */
  async #readPage(
    revision: Revision,
    window: Window,
    resumeAt: Uint8Array | undefined,
    turn: LoadTurn,
  ) {
    const { memory, chargePage } = this.#parts;
    while (!this.#isClosed) {
      // The charge for the opening covers the first page.
      const isRateLimited = resumeAt !== undefined && chargePage() !== undefined;
      if (!isRateLimited) {
        const page = await memory.snapshotReads.run(async () =>
          this.#isClosed ? undefined : readMembers(this.#source, revision, window, resumeAt),
        );
        const isOutage = page !== undefined && isFailure(page) && errorRow(page.code).retryable;
        if (!isOutage || this.#request.waitsForStore !== true) return page;
      }
      // Other callers must not wait for this one's rate limit, or beyond their own timeout.
      turn.end();
      await sleep(RETRY_MS, undefined, { ref: false });
    }
    return undefined;
  }

  /** Replaces the window. Ends the watch and returns false if there is no memory for it. */
  #hold(window: Window): boolean {
    if (window === this.#held?.window) return true;
    const { memory, share } = this.#parts;
    this.#held?.release();
    const held = memory.windows.hold(window, { share, isOpening: this.#state === 'opening' });
    this.#held = isFailure(held) ? undefined : held;
    if (isFailure(held)) this.#end(held, this.delivered);
    return !isFailure(held);
  }

  #deliver(watched: WatchedRevision): Delivered {
    if (!this.#takesRevisions) return 'declined';
    if (this.#waitsAt !== undefined) return this.#waiting.tryAdd(watched) || 'declined';
    const step = this.#stepOf(watched);
    if (step === undefined) {
      this.#refillHold?.granted.then(() => this.#resumeUnderlying()).catch(this.#parts.onError);
      return 'declined';
    }
    if (step.kind === 'step') return this.#take(step, watched);
    this.#waitsAt = (watched.revision - 1) as Revision;
    this.#workOff(step, watched).catch(this.#parts.onError);
    return true;
  }

  /** Returns undefined if a refill has to wait until `#refillHold` is granted. */
  #stepOf(watched: WatchedRevision): Step | Refill | undefined {
    const steps = watched.renderCached(stepsByShape);
    const step = steps.get(this.#shapeName) ?? this.#beginStep(watched);
    if (step === undefined) return undefined;
    steps.set(this.#shapeName, step);
    this.#refillHold?.release();
    this.#refillHold = undefined;
    return step;
  }

  #beginStep(watched: WatchedRevision): Step | Refill | undefined {
    const { window: before } = this.#held as WindowHold;
    const known = before.after(watched);
    if (known === before) return { kind: 'step', next: before, events: undefined };
    if (before.freePlaces > 0 || known.freePlaces === 0)
      return { kind: 'step', next: known, events: before.eventsUntil(known, watched, []) };
    const { refills, messageBytesMax } = this.#parts.memory;
    const readBytes = Math.min(known.freePlaces * LARGEST_ENTRY.heapBytes, messageBytesMax);
    const hold =
      this.#refillHold ?? refills.hold(watched.renderCached(sizesOf).heapBytes + readBytes);
    if (!hold.isGranted) {
      this.#refillHold = hold;
      return undefined;
    }
    this.#refillHold = undefined;
    const result = refill(this.#source, { before, known }, watched, messageBytesMax).finally(() =>
      hold.release(),
    );
    return { kind: 'refill', result, reader: this };
  }

  /** Delivers the revision of a refill, and then those that have arrived meanwhile. */
  async #workOff(first: Refill, firstRevision: WatchedRevision): Promise<void> {
    let isTaken = await this.#takeWhenRead(first, firstRevision);
    while (isTaken && this.#takesRevisions && this.#waiting.first !== undefined) {
      const watched = this.#waiting.first;
      const step = this.#stepOf(watched);
      if (step === undefined) {
        await this.#refillHold?.granted;
        continue;
      }
      isTaken =
        step.kind === 'step'
          ? this.#take(step, watched) !== 'declined'
          : await this.#takeWhenRead(step, watched);
      this.#waiting.removeFirst();
    }
    if (!isTaken || this.#waiting.first !== undefined) return this.#rewind();
    this.#waitsAt = undefined;
    this.#resumeUnderlying();
  }

  /** Returns whether the sink has accepted the revision. */
  async #takeWhenRead({ result, reader }: Refill, watched: WatchedRevision): Promise<boolean> {
    const step = await result;
    if (this.#isClosed) return false;
    if (!isFailure(step)) return this.#take(step, watched) !== 'declined';
    // A failure of another watch's read may be about that watch's permissions.
    const isFinal = reader === this && !errorRow(step.code).retryable;
    if (isFinal || step.code === 'REVISION_COMPACTED') this.#end(step);
    else await sleep(RETRY_MS, undefined, { ref: false });
    return false;
  }

  #take({ next, events }: Step, { revision }: WatchedRevision): Delivered {
    const outcome = events === undefined || this.#sink.deliver(events);
    if (this.#isClosed) return false;
    if (outcome !== true) this.#isSinkFull = true;
    if (outcome === 'declined') return outcome;
    if (this.#waitsAt !== undefined) this.#waitsAt = revision;
    return this.#hold(next) && outcome;
  }

  /** Reads the revisions after `#waitsAt` again, which the underlying watch counts as delivered. */
  #rewind(): void {
    if (this.#isClosed) return;
    this.#waiting.clear();
    this.#underlying.close();
    const request = {
      ...this.#request,
      after: this.#waitsAt,
      waitsForStore: true,
      isWithinWatch: true,
    };
    this.#underlying = this.#watch(request, () => (this.#waitsAt = undefined));
  }

  #end(why: Failure, delivered?: Revision): void {
    if (this.#isClosed) return;
    const position = this.#state === 'opening' ? undefined : (this.#waitsAt ?? delivered);
    this.close();
    this.#sink.end(why, position);
  }
}

function stepsByShape(): Map<string, Step | Refill> {
  return new Map();
}
