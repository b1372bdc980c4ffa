/**
 * Persists the durable part of a `Ready` (the Raft core's pending effects) in the order that the
 * core requires: term and vote, then the base (`install`), then the entries. The core is notified
 * when each is durable. Any error that a store passes on is fatal: the process must stop.
 *
 * Appends may overlap each other, so a `Ready` with only entries usually goes straight to the log.
 * But nothing may overtake the write of a hard state (term and vote) or of a base. A `Ready` with
 * one of those becomes a "step" in a queue, and so does every `Ready` until that queue is empty.
 * A step starts its append, but does not wait for it.
 */
import type { Entry, LogBase, RaftNode, Ready } from '@kvstore/raft';
import { assert } from '@kvstore/std';
import type { HardStateStore, LogStore } from './log-store.ts';

type Effects = Pick<Ready, 'hardState' | 'install' | 'append'>;

export class LogWriter {
  readonly #raft: RaftNode;
  readonly #log: LogStore;
  readonly #hardStates: HardStateStore;
  readonly #onDurable: () => void;
  readonly #onFatal: (error: unknown) => void;
  /** The last step in the queue, or undefined if the queue is empty. */
  #pendingStep: Promise<void> | undefined;
  /** The newest append. The store completes appends in order. */
  #lastAppend: Promise<void> = Promise.resolve();
  #pendingWriteCount = 0;
  #resolveIdle: (() => void) | undefined;

  constructor(
    raft: RaftNode,
    stores: { readonly log: LogStore; readonly hardStates: HardStateStore },
    callbacks: { readonly onDurable: () => void; readonly onFatal: (error: unknown) => void },
  ) {
    this.#raft = raft;
    this.#log = stores.log;
    this.#hardStates = stores.hardStates;
    this.#onDurable = callbacks.onDurable;
    this.#onFatal = callbacks.onFatal;
  }

  write(effects: Effects): void {
    const { hardState, install, append } = effects;
    const hasOnlyEntries = hardState === undefined && install === undefined;
    if (hasOnlyEntries && this.#pendingStep === undefined) {
      if (append.length > 0) this.#append(append);
      return;
    }
    const step = (this.#pendingStep ?? Promise.resolve()).then(() => this.#writeInOrder(effects));
    this.#pendingStep = step;
    this.#track(
      step.then(() => {
        if (this.#pendingStep === step) this.#pendingStep = undefined;
      }),
    );
  }

  /** Resolves when nothing is being written. */
  async whenIdle(): Promise<void> {
    if (this.#pendingWriteCount === 0) return;
    assert(
      this.#resolveIdle === undefined,
      'only one caller may wait for the writer to become idle',
    );
    await new Promise<void>((resolve) => {
      this.#resolveIdle = resolve;
    });
  }

  async #writeInOrder({ hardState, install, append }: Effects): Promise<void> {
    if (hardState !== undefined) {
      await this.#hardStates.save(hardState);
      this.#raft.reportHardStatePersisted(hardState);
    }
    if (install !== undefined) await this.#install(install);
    if (append.length > 0) this.#append(append);
    this.#onDurable();
  }

  async #install(base: LogBase): Promise<void> {
    // The base replaces the whole log, so the core no longer needs the pending appends. But the
    // store requires that none is in flight during an install.
    await this.#lastAppend;
    await this.#log.install(base);
    const { index, term } = base.position;
    this.#raft.reportLogPersisted(index, term);
  }

  #append(entries: readonly Entry[]): void {
    const last = entries[entries.length - 1];
    assert(last !== undefined, 'an append must have at least one entry');
    // The highest index that this member has acknowledged so far is stored with the new entries.
    const acknowledged = this.#raft.durableIndex;
    this.#lastAppend = this.#log.append(entries, acknowledged).then(() => {
      this.#raft.reportLogPersisted(last.index, last.term);
      this.#onDurable();
    });
    this.#track(this.#lastAppend);
  }

  #track(work: Promise<void>): void {
    this.#pendingWriteCount += 1;
    work.then(this.#onWriteFinished, (error: unknown) => {
      try {
        this.#onFatal(error);
      } finally {
        this.#onWriteFinished();
      }
    });
  }

  readonly #onWriteFinished = (): void => {
    this.#pendingWriteCount -= 1;
    if (this.#pendingWriteCount === 0) this.#resolveIdle?.();
  };
}
