/**
 * When the next entry is applied. It is applied as a whole, because reads see only whole entries. So a turn of the event loop
 * begins entries only while it has time.
 *
 * Applying reads the newest version of each key that the entry names, up to a thousand. When they come from the disk, they
 * are read ahead, in as many turns as that takes: then applying finds them in a cache. A few keys of a long entry show where
 * the others come from. What is read ahead decides nothing.
 *
 * Time alone is no sign of the disk: on a busy machine any entry may take long, and reading ahead would add to the load.
 */
import type { LogEntry } from '@kvstore/contract';
import type { Chain, Clock, Timers } from '@kvstore/std';
import { partsOf, type StateMachine } from '@kvstore/state-machine';
import { type Applied, contentOf, type EntryContent } from './applier.ts';
import type { ReplicaStore } from './replica-store.ts';
import { SLICE_MS, TurnTime } from './turn-time.ts';

/** An entry was slow if it took so long, and so long for each of its commands. */
const SLOW_ENTRY_MS = 5;
const SLOW_COMMAND_MS = 0.1;
/**
 * So many entries after a slow one are read ahead. Reading what is in a cache costs them up to a quarter more, so an entry
 * that needed no file counts once for each of its commands.
 */
const READ_AHEAD_ENTRIES = 1_000;

/** With fewer of them, the first slow entry is applied as it is: it takes a few hundredths of a second. */
const MANY_KEYS = 100;
/** So many keys take more. */
const MANY_KEYS_BYTES = 4_096;
const PROBED_KEYS = 8;
/** So many keys from a cache take less, one from a disk may take more. */
const SLOW_PROBE_MS = 0.4;

interface UserKey {
  readonly namespace: string;
  readonly key: Uint8Array;
}

export class EntryPace {
  readonly #clock: Clock;
  readonly #store: Pick<ReplicaStore, 'fileReads'>;
  readonly #turn: TurnTime;
  /** How many entries more are read ahead. */
  #toReadAhead = 0;
  /** `fileReads` of the store after the previous entry. */
  #earlierFileReads = 0;
  /** The entry that is being read ahead, named by its chain, and its keys that were not read yet. */
  #reading: { readonly chain: Chain; readonly keys: UserKey[] } | undefined;

  /** So that applying does not decode it again. Why by the object: what others say about an entry may be wrong. */
  #decoded: { readonly entry: LogEntry; readonly content: EntryContent } | undefined;

  /** `onRenewed`: there is time for entries again. */
  constructor(
    store: Pick<ReplicaStore, 'fileReads'>,
    clock: Clock,
    timers: Timers,
    onRenewed: () => void,
  ) {
    this.#store = store;
    this.#clock = clock;
    this.#turn = new TurnTime({ clock, timers, restingTurns: 1, onRenewed });
  }

  /** Whether the next entry may be applied now. If not, `onRenewed` will be called. */
  hasTimeFor(entry: LogEntry, machine: StateMachine): boolean {
    if (this.#turn.isUp) return false;
    if (this.#toReadAhead === 0 && entry.body.length < MANY_KEYS_BYTES) return true;
    return this.#turn.spend((startMs) => this.#readAhead(entry, machine, startMs));
  }

  /** `apply` gets what the entry says, if it was decoded here. */
  apply(entry: LogEntry, apply: (content?: EntryContent) => Applied): Applied {
    const content = this.#decoded?.entry === entry ? this.#decoded.content : undefined;
    this.#reading = undefined;
    this.#decoded = undefined;
    return this.#turn.spend((startMs) => {
      const { fileReads } = this.#store;
      const applied = apply(content);
      const tookMs = this.#clock.monotonicMs() - startMs;
      if (isSlow(tookMs, applied) && this.#hasReadFiles(fileReads)) {
        this.#toReadAhead = READ_AHEAD_ENTRIES;
      } else if (this.#toReadAhead > 0) {
        const wasCached = !this.#hasReadFiles(this.#earlierFileReads);
        const weight = wasCached ? Math.max(1, commandsOf(applied)) : 1;
        this.#toReadAhead = Math.max(0, this.#toReadAhead - weight);
      }
      this.#earlierFileReads = this.#store.fileReads;
      return applied;
    });
  }

  /** Returns whether all keys were read. */
  #readAhead(entry: LogEntry, machine: StateMachine, startMs: number): boolean {
    try {
      const { chain } = entry;
      // Why not the object: the same entry may have come on the live lane and by a pull.
      if (this.#reading?.chain !== chain) {
        const content = contentOf(entry);
        this.#decoded = { entry, content };
        const keys = keysOf(content);
        const isWanted = this.#toReadAhead > 0 || this.#isSlowToRead(keys, machine);
        this.#reading = { chain, keys: isWanted ? keys : [] };
      }
      const { keys } = this.#reading;
      const { fileReads } = this.#store;
      for (let next = keys.pop(); next !== undefined; next = keys.pop()) {
        machine.get(next.namespace, next.key);
        if (this.#clock.monotonicMs() - startMs < SLICE_MS) continue;
        if (this.#hasReadFiles(fileReads)) this.#toReadAhead = READ_AHEAD_ENTRIES;
        return keys.length === 0;
      }
      return true;
    } catch {
      // Applying the entry reports what is wrong with it or with the store.
      return true;
    }
  }

  /** Reads a few of the keys, as far apart as they are, until one is slow. */
  #isSlowToRead(keys: readonly UserKey[], machine: StateMachine): boolean {
    if (keys.length < MANY_KEYS) return false;
    const { fileReads } = this.#store;
    const startMs = this.#clock.monotonicMs();
    for (let probe = 0; probe < PROBED_KEYS; probe++) {
      const { namespace, key } = keys[Math.floor((probe * keys.length) / PROBED_KEYS)] as UserKey;
      machine.get(namespace, key);
      if (this.#clock.monotonicMs() - startMs >= SLOW_PROBE_MS)
        return this.#hasReadFiles(fileReads);
    }
    return false;
  }

  #hasReadFiles(before: number): boolean {
    return this.#store.fileReads !== before;
  }
}

function isSlow(tookMs: number, applied: Applied): boolean {
  return tookMs >= SLOW_ENTRY_MS && tookMs >= commandsOf(applied) * SLOW_COMMAND_MS;
}

function commandsOf({ batches }: Applied): number {
  return batches.reduce((sum, batch) => sum + batch.commands.length, 0);
}

function keysOf({ batches }: EntryContent): UserKey[] {
  const keys: UserKey[] = [];
  for (const { commands } of batches) {
    for (const command of commands) {
      if ('key' in command) keys.push(command);
      if (command.kind === 'nested-transaction') {
        const { compares, leaves } = partsOf(command);
        for (const { key } of [...compares, ...leaves])
          keys.push({ namespace: command.namespace, key });
      }
      if (command.kind !== 'transaction') continue;
      const { namespace, compares, success, failure } = command;
      for (const { key } of [...compares, ...success, ...failure]) keys.push({ namespace, key });
    }
  }
  return keys;
}
