/**
 * The inputs of a Raft replica (a `RaftNode`): its settings, and what its disk held. Both are
 * checked here once, so that the rest of the core may rely on them.
 */
import {
  assert,
  isCount,
  type LogPosition,
  type NodeId,
  type Random,
  type Term,
} from '@kvstore/std';
import type { TermSpan } from './log/term-spans.ts';
import {
  isValidConfiguration,
  type ConfigurationAt,
  type ConfigurationCodec,
  type LogBase,
} from './membership/configuration.ts';
import type { HardState } from './ready.ts';
import type { LogEnd } from './torn-tail.ts';

/**
 * The settings of a replica. In the byte limits, an entry counts as its body plus a fixed overhead
 * (`entryBytes`).
 */
export interface RaftConfig {
  readonly id: NodeId;
  /** Minimum election timeout in ticks; the timeout is drawn from [electionTicks, 2 × electionTicks). */
  readonly electionTicks: number;
  /** Heartbeat interval in ticks, below `electionTicks`. */
  readonly heartbeatTicks: number;
  /** The shortest time between two ticks, on the caller's monotonic clock. Only leases depend on it. */
  readonly tickMs: number;
  /**
   * How long a voter of higher priority has to keep up with this leader before leadership moves to it. 0: never.
   */
  readonly yieldTicks: number;
  readonly random: Random;
  /** Body of the entry that opens a term, asked for once at the moment of becoming leader. */
  readonly openingBody: (term: Term) => Uint8Array;
  readonly configurationCodec: ConfigurationCodec;
  /** The maximum bytes of entries in one append message. One entry is always sent, however large. */
  readonly appendBytesMax: number;
  /**
   * The maximum bytes of entries sent to one follower and not yet acknowledged; at least
   * `appendBytesMax`.
   */
  readonly inflightBytesMax: number;
  /** The maximum number of appends sent to one follower and not yet acknowledged; at least 1. */
  readonly inflightAppendsMax: number;
  /**
   * The limit on the bytes of entries that are not yet committed or not yet durable on this
   * replica. `propose` refuses an entry that would exceed it, unless no other entry is pending.
   */
  readonly uncommittedBytesMax: number;
  /** The maximum bytes of durable and committed entries that are kept in memory for followers. */
  readonly tailBytesMax: number;
}

/**
 * The state that was read from disk. The `base` of a log that was never compacted is LOG_START with
 * the founding configuration, or with NO_CONFIGURATION if the replica waits to be admitted. An
 * empty log has `last` at the base, no `spans` (runs of entries with the same term) and no
 * `configurations`.
 */
export interface RestoredState {
  readonly hardState: HardState;
  /**
   * The term that this replica entered when it last repaired its log, or 0 if it never has. A
   * repair follows the loss of durable data, through damage or a rolled-back disk, so acknowledged
   * entries may be gone.
   *
   * The replica is restricted until its log has an entry of this term or a later one: it does not
   * campaign, and votes only for a candidate whose log has such an entry.
   */
  readonly repairTerm: Term;
  /**
   * A torn tail is an unreadable end of the log (`torn-tail.ts`). Truncating the tail does not
   * count as a repair, because the tail may be just an unfinished write. But it may also have held
   * acknowledged entries.
   *
   * This field describes the most recent torn tail: the highest index that it may have held, and
   * the replica's term when the tail was truncated. The replica then entered a later term.
   * Undefined if the log was never torn.
   */
  readonly tornTail?: LogEnd | undefined;
  readonly base: LogBase;
  readonly last: LogPosition;
  readonly spans: readonly TermSpan[];
  /** One per configuration entry in the log, in order. */
  readonly configurations: readonly ConfigurationAt[];
}

export function assertConfig(config: RaftConfig): void {
  assert(
    isCount(config.heartbeatTicks) && config.heartbeatTicks >= 1,
    'heartbeatTicks must be a count of at least 1',
  );
  assert(isCount(config.electionTicks), 'electionTicks must be a count');
  assert(
    config.electionTicks > config.heartbeatTicks,
    'electionTicks must be above heartbeatTicks',
  );
  assert(config.tickMs > 0, 'tickMs must be above 0');
  assert(isCount(config.yieldTicks), 'yieldTicks must be a count');
  assert(isCount(config.inflightAppendsMax), 'inflightAppendsMax must be a count');
  assert(config.inflightAppendsMax >= 1, 'inflightAppendsMax must be at least 1');
  assert(isCount(config.appendBytesMax), 'appendBytesMax must be a count');
  assert(isCount(config.inflightBytesMax), 'inflightBytesMax must be a count');
  assert(
    config.inflightBytesMax >= config.appendBytesMax,
    'inflightBytesMax must be at least appendBytesMax',
  );
  assert(isCount(config.uncommittedBytesMax), 'uncommittedBytesMax must be a count');
  assert(isCount(config.tailBytesMax), 'tailBytesMax must be a count');
}

export function assertRestored(restored: RestoredState): void {
  const { hardState, repairTerm, base, last, spans, configurations } = restored;
  assert(hardState.term >= last.term, 'the log is ahead of the term on disk');
  assert(hardState.term >= repairTerm, 'the repair term must not exceed the term on disk');
  assert(
    hardState.term > (restored.tornTail?.term ?? -1),
    'the term on disk must be above the term of a torn tail',
  );
  assert(isValidConfiguration(base.configuration), 'the configuration at the base is not valid');
  for (const { index, configuration } of configurations) {
    assert(isValidConfiguration(configuration), 'a configuration in the log is not valid');
    assert(
      index > base.position.index && index <= last.index,
      'a configuration entry must lie within the log',
    );
  }
  const isEmpty = last.index === base.position.index;
  assert(last.index >= base.position.index, 'the log ends below its base');
  assert(isEmpty === (spans.length === 0), 'term spans do not fit the log');
  const newest = spans[spans.length - 1];
  if (newest === undefined) return;
  assert(newest.term === last.term, 'the newest term span is not the last entry’s');
  assert(newest.firstIndex <= last.index, 'a term span must not begin after the end of the log');
}
