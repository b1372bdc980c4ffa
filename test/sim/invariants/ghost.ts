/**
 * Ghost state: the checkers' global view, which no process has. It holds the log of every node with
 * its durable part, and the entries that some leader has committed. It survives every crash.
 */
import {
  type Configuration,
  type ConfigurationAt,
  type Entry,
  type HardState,
  type LogEnd,
  NO_CONFIGURATION,
} from '@kvstore/raft';
import { assert, type LogIndex, logIndex, type NodeId, type Term, term } from '@kvstore/std';
import { configurationIn, isQuorum } from './quorums.ts';

interface HeldEntry {
  readonly entry: Entry;
  /**
   * The number of the append that wrote this entry. An earlier write of the same entry does not
   * prove that it is durable.
   */
  readonly write: number;
}

/**
 * The log of one node, as written to its store. Entries that were cut off its beginning are
 * committed, and are kept here.
 */
export class NodeLog {
  readonly node: NodeId;
  #entries: HeldEntry[] = [];
  #durable = 0;
  /** Entries that were lost by a rollback to an older copy, or by damage to the last group. */
  #lost: readonly HeldEntry[] = [];
  #writes = 0;
  #finished = 0;
  readonly #founding: Configuration;
  #configurations: ConfigurationAt[];
  readonly #writeEnds: (readonly Entry[])[] = [];
  /** For each pending append: what was durable when it began, and so is in an earlier group. */
  readonly #durableBefore: number[] = [];
  #beforeLastGroup = 0;
  /** Chains that were ever written here, by index. */
  readonly #everWritten = new Map<LogIndex, Set<number>>();
  /** The node's log begins after this index. */
  baseIndex = 0;
  /** Whether bits in the node's files were flipped. */
  isRotten = false;
  /** How far the last torn tail may have reached, as the node has recorded. */
  tornTail: LogEnd | undefined;
  hardState: HardState;
  durableHardState: HardState;

  /**
   * `founding` is the configuration in force before any entry. It is empty for a node that has yet
   * to be admitted.
   */
  constructor(node: NodeId, initial: HardState, founding: Configuration) {
    this.node = node;
    this.#founding = founding;
    this.#configurations = [{ index: logIndex(0), configuration: founding }];
    this.hardState = initial;
    this.durableHardState = initial;
  }

  /**
   * Whether the store has caught up with the state that the Raft core acts on. The store lags while
   * a term, vote or base waits for the disk. `baseIndex` is the core's base index.
   */
  isLevel(baseIndex: number): boolean {
    return this.hardState === this.durableHardState && this.baseIndex === baseIndex;
  }

  get lastIndex(): number {
    return this.#entries.length;
  }

  get durableIndex(): number {
    return this.#durable;
  }

  /** Entries up to this index are certainly not in the last synced group. */
  get beforeLastGroup(): number {
    return this.#beforeLastGroup;
  }

  get last(): Entry | undefined {
    return this.#entries.at(-1)?.entry;
  }

  /** The founding configuration and those in the log's entries, oldest first. */
  get configurations(): readonly ConfigurationAt[] {
    return this.#configurations;
  }

  /** The configuration in force at this node: the newest, committed or not. */
  get configuration(): Configuration {
    return (this.#configurations.at(-1) as ConfigurationAt).configuration;
  }

  at(index: number): Entry | undefined {
    return this.#entries[index - 1]?.entry;
  }

  /** Has this node ever written that entry? */
  hasWritten(entry: Entry): boolean {
    return this.#everWritten.get(entry.index)?.has(entry.chain) === true;
  }

  holdsDurably(index: number, chain: number): boolean {
    if (this.#lost[index - 1]?.entry.chain === chain) return true;
    return index <= this.#durable && this.at(index)?.chain === chain;
  }

  append(entries: readonly Entry[]): void {
    const first = entries[0];
    assert(first !== undefined && first.index <= this.lastIndex + 1, 'an append behind a gap');
    this.#entries.length = first.index - 1;
    this.#durable = Math.min(this.#durable, first.index - 1);
    this.#writes += 1;
    this.#writeEnds.push(entries);
    this.#durableBefore.push(this.#durable);
    this.#beforeLastGroup = Math.min(this.#beforeLastGroup, this.#durable);
    this.#configure(first.index, entries);
    for (const entry of entries) {
      this.#entries.push({ entry, write: this.#writes });
      const chains = this.#everWritten.get(entry.index) ?? new Set();
      this.#everWritten.set(entry.index, chains.add(entry.chain));
    }
  }

  /** Marks the oldest pending append as durable. */
  finishWrite(entries: readonly Entry[]): void {
    const write = ++this.#finished;
    assert(this.#writeEnds.shift() === entries, 'appends become durable in their order');
    this.#beforeLastGroup = Math.min(this.#durableBefore.shift() ?? 0, this.#durable);
    for (const { index } of entries) {
      if (index !== this.#durable + 1) continue;
      if (this.#entries[index - 1]?.write === write) this.#durable = index;
    }
  }

  /**
   * `entries` is the whole log, including entries below the base if the log was cut. `founding` is
   * the configuration that such a base builds on.
   */
  restart(entries: readonly Entry[], state: HardState, founding = this.#founding): void {
    // Reset even without a base, because a crash may have undone the installation of one.
    this.#configurations = [{ index: logIndex(0), configuration: founding }];
    this.#writes = 0;
    this.#finished = 0;
    this.#writeEnds.length = 0;
    this.#durableBefore.length = 0;
    this.#beforeLastGroup = 0;
    this.#hold(entries);
    this.#durable = entries.length;
    this.hardState = state;
    this.durableHardState = state;
  }

  /**
   * A base replaces the log with the committed entries in `below`. A crash leaves either the old
   * log or the base, so only entries that are in both stay durable throughout.
   */
  installing(below: readonly Entry[], founding: Configuration): void {
    while (this.#durable > 0) {
      if (this.at(this.#durable)?.chain === below[this.#durable - 1]?.chain) break;
      this.#durable -= 1;
    }
    // A node that is being admitted learns the founding configuration from the base.
    this.#configurations = [{ index: logIndex(0), configuration: founding }];
    this.#hold(below);
  }

  /**
   * After a rollback, no entry, term or vote counts as durable any more. The node's leader may
   * still rely on them until it is deposed.
   */
  rewound(): void {
    this.#lost = this.#entries.slice(0, this.#durable);
    this.#durable = 0;
    this.durableHardState = { term: term(0), vote: undefined };
  }

  /** Durable entries were cut off as a torn tail. The node's leader may rely on them until it is deposed. */
  lostTail(): void {
    this.#lost = [...this.#entries.slice(0, this.#durable), ...this.#lost.slice(this.#durable)];
  }

  repaired(): void {
    this.#lost = [];
  }

  baseDurable(index: number): void {
    this.#durable = Math.max(this.#durable, index);
    this.baseIndex = index;
  }

  #hold(entries: readonly Entry[]): void {
    this.#entries = entries.map((entry) => ({ entry, write: 0 }));
    this.#configure(1, entries);
  }

  /** Configurations are added and removed with their entries. */
  #configure(from: number, entries: readonly Entry[]): void {
    this.#configurations = this.#configurations.filter(({ index }) => index < from);
    for (const entry of entries) {
      const configuration = configurationIn(entry);
      if (configuration !== undefined) {
        this.#configurations.push({ index: entry.index, configuration });
      }
    }
  }
}

/** Whether a log that ends at `end` is at least as up to date as one that ends at `other`. */
export function reaches(end: LogEnd | undefined, other: LogEnd | undefined): boolean {
  if (end === undefined || other === undefined) return other === undefined;
  return end.term === other.term ? end.index >= other.index : end.term > other.term;
}

export class Ghost {
  /** The configuration with which the cluster begins. */
  founding: Configuration = NO_CONFIGURATION;
  readonly logs = new Map<NodeId, NodeLog>();
  /** The committed entries. Entry n is at position n − 1. */
  readonly committed: Entry[] = [];
  /** For each committed entry, the term of the leader that first committed it. */
  readonly committedIn: number[] = [];
  /** The leader of every term that has had one. */
  readonly leaders = new Map<Term, NodeId>();
  /** Terms in which some node has stood for election. */
  readonly termsBegun = new Set<Term>();
  /** The index up to which some leader has allowed logs to be cut. */
  cutPoint = 0;
  /** The newest index that any outside party was told is committed. */
  acknowledgedIndex = 0;

  logOf(node: NodeId): NodeLog {
    const log = this.logs.get(node);
    assert(log !== undefined, 'no such node');
    return log;
  }

  commit(entry: Entry, leaderTerm: number): void {
    this.committed.push(entry);
    this.committedIn.push(leaderTerm);
  }

  /** The newest entry that a leader of an earlier term has committed. */
  newestCommittedBefore(term: number): Entry | undefined {
    let at = this.committed.length - 1;
    while (at >= 0 && (this.committedIn[at] as number) >= term) at -= 1;
    return this.committed[at];
  }

  /** Whether the entry is durable on a quorum of the configuration in the log of `node`. */
  isDurableFor(node: NodeId, entry: Entry): boolean {
    return isQuorum(this.logOf(node).configuration, (voter) => {
      return this.logOf(voter).holdsDurably(entry.index, entry.chain);
    });
  }
}
