/**
 * Decides when the next log entry is applied, so that applying does not block the thread for long.
 * An entry cannot be split across event-loop turns, because reads must see whole entries. So an
 * entry is started only if the current turn has time left.
 *
 * Applying an entry reads each key that it names, up to a thousand, which is slow if they come from
 * disk. Such keys are therefore read ahead, over as many turns as needed, and applying then finds
 * them cached. Reading ahead never affects the result.
 *
 * Reading ahead is used after a slow entry, and for a large entry if a few sampled keys are slow to
 * read. In both cases, slowness counts only if the store has read files meanwhile. Otherwise the
 * cause may be a busy machine, where reading ahead would only add load.
 *
 * For each entry, the replica calls `prepareToApply` until that returns true, and then `apply`.
 */
import type { LogEntry } from '@kvstore/contract';
import type { Chain, Clock, Timers } from '@kvstore/std';
import { flattenBranch, type StateMachine } from '@kvstore/state-machine';
import { type Applied, decodeEntryContent, type EntryContent } from './applier.ts';
import type { ReplicaStore } from './replica-store.ts';
import { SLICE_MS, TurnTime } from './turn-time.ts';

/** An entry is slow if it reaches both thresholds: the total time, and the time per command. */
const SLOW_ENTRY_MS = 5;
const SLOW_COMMAND_MS = 0.1;
/**
 * Reading ahead wastes up to 25% of the time if the keys are already cached, so a countdown of
 * points turns it off again. The keys of every entry are read ahead while points are left.
 *   - A slow entry sets the countdown to this value. So does reading ahead, if it reads files and
 *     uses up a time slice.
 *   - An entry whose keys were all cached costs one point per command. Ten such entries of 100
 *     commands end the countdown.
 *   - Any other entry costs one point.
 */
const COUNTDOWN_START = 1_000;

/** An entry with fewer keys is not sampled: even from disk, it takes only tens of milliseconds. */
const MANY_KEYS = 100;
/** An entry with fewer bytes cannot have `MANY_KEYS` keys, so it is not decoded for sampling. */
const MANY_KEYS_BYTES = 4_096;
const SAMPLED_KEYS = 8;
/** Reading `SAMPLED_KEYS` cached keys takes less than this. A single disk read may take more. */
const SLOW_SAMPLE_MS = 0.4;

interface UserKey {
  readonly namespace: string;
  readonly key: Uint8Array;
}

export class EntryPace {
  readonly #clock: Clock;
  readonly #store: Pick<ReplicaStore, 'fileReads'>;
  readonly #turnTime: TurnTime;
  #readAheadCountdown = 0;
  #fileReadsAfterLastEntry = 0;
  /**
   * The entry that is being read ahead, and its keys that were not read yet. The entry is
   * identified by its chain hash, because it may arrive as two objects, by broadcast and by a pull.
   * A wrong match would only read the wrong keys ahead.
   */
  #pendingReadAhead: { readonly chain: Chain; readonly keys: UsedKey[] } | undefined;

  /**
   * The decoded content of the next entry, kept so that applying need not decode it again. Here a
   * wrong match would apply the wrong commands, and the sender's chain hash may be wrong. So the
   * content is reused only for the very same entry object.
   */
  #decoded: { readonly entry: LogEntry; readonly content: EntryContent } | undefined;

  /** `onRenewed` is called when there is time to apply entries again. */
  constructor(
    store: Pick<ReplicaStore, 'fileReads'>,
    clock: Clock,
    timers: Timers,
    onRenewed: () => void,
  ) {
    this.#store = store;
    this.#clock = clock;
    this.#turnTime = new TurnTime({ clock, timers, restingTurns: 1, onRenewed });
  }

  /**
   * Reads the entry's keys ahead if necessary, and returns whether the entry may be applied now. If
   * not, `onRenewed` will be called.
   */
  prepareToApply(entry: LogEntry, machine: StateMachine): boolean {
    if (this.#turnTime.isUsedUp) return false;
    if (this.#readAheadCountdown === 0 && entry.body.length < MANY_KEYS_BYTES) return true;
    return this.#turnTime.runTimed((startMs) => this.#readAhead(entry, machine, startMs));
  }

  /**
   * Runs and times the `apply` callback, and decides from that how many further entries to read
   * ahead. The callback receives the entry's content if it was already decoded here.
   */
  apply(entry: LogEntry, apply: (content?: EntryContent) => Applied): Applied {
    const content = this.#decoded?.entry === entry ? this.#decoded.content : undefined;
    this.#pendingReadAhead = undefined;
    this.#decoded = undefined;
    return this.#turnTime.runTimed((startMs) => {
      const { fileReads: fileReadsAtStart } = this.#store;
      const applied = apply(content);
      const tookMs = this.#clock.monotonicMs() - startMs;
      if (isSlow(tookMs, applied) && this.#hasReadFilesSince(fileReadsAtStart)) {
        this.#readAheadCountdown = COUNTDOWN_START;
      } else if (this.#readAheadCountdown > 0) {
        // Count from the end of the previous entry, to include the files that reading ahead has
        // read for this one.
        const wasCached = !this.#hasReadFilesSince(this.#fileReadsAfterLastEntry);
        const weight = wasCached ? Math.max(1, commandCountOf(applied)) : 1;
        this.#readAheadCountdown = Math.max(0, this.#readAheadCountdown - weight);
      }
      this.#fileReadsAfterLastEntry = this.#store.fileReads;
      return applied;
    });
  }

  /**
   * Reads the entry's keys into the cache, for one time slice at most. Returns true if the entry
   * may now be applied, and false if keys remain for a later turn.
   */
  #readAhead(entry: LogEntry, machine: StateMachine, startMs: number): boolean {
    try {
      const keys = this.#keysLeftToRead(entry, machine);
      const { fileReads: fileReadsAtStart } = this.#store;
      for (let next = keys.pop(); next !== undefined; next = keys.pop()) {
        readIntoCache(next, machine);
        if (this.#clock.monotonicMs() - startMs < SLICE_MS) continue;
        // The time slice is used up. If files were read in it, applying would have been slow, so
        // treat this like a slow entry.
        if (this.#hasReadFilesSince(fileReadsAtStart)) this.#readAheadCountdown = COUNTDOWN_START;
        return keys.length === 0;
      }
      return true;
    } catch {
      // Ignore the error: applying the entry will report any fault of the entry or the store.
      return true;
    }
  }

  /** The keys that are still to be read ahead. The first call for an entry chooses all or none. */
  #keysLeftToRead(entry: LogEntry, machine: StateMachine): UsedKey[] {
    const { chain } = entry;
    if (this.#pendingReadAhead?.chain !== chain) {
      const content = decodeEntryContent(entry);
      this.#decoded = { entry, content };
      const keys = keysOf(content);
      const shouldReadAhead = this.#readAheadCountdown > 0 || this.#isSlowToRead(keys, machine);
      this.#pendingReadAhead = { chain, keys: shouldReadAhead ? keys : [] };
    }
    return this.#pendingReadAhead.keys;
  }

  /** Samples a few evenly spaced keys, and stops as soon as reading is slow. */
  #isSlowToRead(keys: readonly UsedKey[], machine: StateMachine): boolean {
    if (keys.length < MANY_KEYS) return false;
    const { fileReads: fileReadsAtStart } = this.#store;
    const startMs = this.#clock.monotonicMs();
    for (let sample = 0; sample < SAMPLED_KEYS; sample++) {
      readIntoCache(keys[Math.floor((sample * keys.length) / SAMPLED_KEYS)] as UsedKey, machine);
      if (this.#clock.monotonicMs() - startMs >= SLOW_SAMPLE_MS)
        return this.#hasReadFilesSince(fileReadsAtStart);
    }
    return false;
  }

  #hasReadFilesSince(fileReadsBefore: number): boolean {
    return this.#store.fileReads !== fileReadsBefore;
  }
}

function isSlow(tookMs: number, applied: Applied): boolean {
  return tookMs >= SLOW_ENTRY_MS && tookMs >= commandCountOf(applied) * SLOW_COMMAND_MS;
}

function commandCountOf({ batches }: Applied): number {
  return batches.reduce((sum, batch) => sum + batch.commands.length, 0);
}

/** `kind` is that of the command or operation that uses the key, if known. */
type UsedKey = UserKey & { readonly kind?: string };

function readIntoCache({ namespace, key, kind }: UsedKey, machine: StateMachine): void {
  if (kind === 'put' || kind === 'delete') machine.readAheadOfWrite(namespace, key);
  else machine.get(namespace, key);
}

function keysOf({ batches }: EntryContent): UsedKey[] {
  const keys: UsedKey[] = [];
  for (const { commands } of batches) {
    for (const command of commands) {
      if ('key' in command) keys.push(command);
      if (command.kind === 'nested-transaction') {
        const { compares, leaves } = flattenBranch(command);
        for (const { key } of [...compares, ...leaves])
          keys.push({ namespace: command.namespace, key });
      }
      if (command.kind !== 'transaction') continue;
      const { namespace, compares, success, failure } = command;
      for (const { key } of compares) keys.push({ namespace, key });
      for (const { key, kind } of [...success, ...failure]) keys.push({ namespace, key, kind });
    }
  }
  return keys;
}
