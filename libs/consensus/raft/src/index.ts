/**
 * raft: the consensus core of one replica of one group. It is a state machine in the strict sense: the
 * caller tells it that time passed, that a message came or that a write is durable, and it says what to
 * do next. It has no clock, disk, network, randomness of its own, logger or codec, and it never waits.
 * Read it beside Ongaro's thesis ("Consensus: Bridging Theory and Practice", 2014).
 *
 * ## Duties of the caller (the driver)
 *
 * 1. Build a `RaftNode` from what is durable on disk: the hard state, the base of the log, the
 *    position of the last entry, the term spans (the first index of each term), and the
 *    configurations in the log. The base of a new log is LOG_START with the founding configuration,
 *    or with NO_CONFIGURATION if the replica waits to be admitted.
 * 2. Call `tick()` regularly with the time of a monotonic clock. Two ticks must be at least
 *    `tickMs` apart. Faster ticks would shorten this replica's election timeout, so it could vote
 *    for a new leader while the old leader's read lease is still valid. Do not make up for missed
 *    ticks. Pass every message to `step()`, however late, duplicated or out of order. Drain the
 *    inbox before a tick. An idle leader (`isQuiescent`) may delay its next tick. Its followers
 *    must then know the delay, and delay their own ticks for longer than the leader does.
 * 3. After any call, while `hasReady()`, take `ready()` and carry out all of it. Many calls may
 *    share one `ready()`: the proposals of one turn become one append per follower. First publish
 *    any change of `lease` to its readers. The old lease must be out of use before a message names
 *    a new commit index, or asks another replica to lead. Then handle the fields of `ready()` in
 *    this order:
 *
 *    a. Save `hardState`. When it is durable, call `reportHardStatePersisted`.
 *    b. `install` is a new base from the leader. After step a, replace the whole log by that
 *       base. When the base is durable, call `reportLogPersisted` with its index and term. The storage
 *       of this node then needs a snapshot of another storage.
 *    c. After steps a and b, write `append`. If the log already has an entry at the first index
 *       of `append`, first truncate the log from that entry on.
 *       When it is durable, call `reportLogPersisted` with the index and term of the last entry. Writes become
 *       durable in the order in which they were handed out, and each one is reported.
 *    d. Send `messages` at once, without waiting for a to c: the core holds back every message that depends
 *       on them. A leader's appends leave while its own disk still writes (thesis 10.2.1).
 *    e. Remember `commitIndex` and pass on `committed`.
 *    f. Answer `reads` once their index is applied, and fail `abandonedReads`.
 *    g. For each of `loads`, read the requested entries and the position before them, and call
 *       `provideLoadedEntries`. The position before the log's first entry is that of the base. If the log no
 *       longer reaches back to the needed position, do nothing.
 *    h. Connect to new members of `configuration`.
 *
 * 4. On every replica, report with `reportStorageDurable` what the storages of the members hold. Whichever replica
 *    leads needs this for the cut point (`status().cutPoint`), for changes of voters, and for promotions
 *    (`changePoint`).
 * 5. Compact the log only up to an index that is above its base, and not above any of these: a cut
 *    point that a leader has reported, `durableIndex`, and a `commitIndex` that was already handed
 *    out. Call `cutLog` first, make its result durable next, and delete files last.
 * 6. Never reuse an id: it names one disk. A member that lost its disk comes back under another id.
 *    A member that still has its hard state keeps its id, and is repaired:
 *
 *    a. The log has lost its last entries, or all of them. Raise the term in the hard state by one,
 *       clear the vote, and record the new term as `repairTerm`. Make that durable before the
 *       shortened log, and store `repairTerm` forever. Until a leader of that term or a later one
 *       has sent it an entry, the replica does not campaign, and votes only for candidates whose
 *       log has reached that term.
 *    b. The log has a torn tail (a partly written end). Before truncating it, likewise raise the
 *       term and clear the vote. Make that durable together with `tornTail`, which says how far the
 *       tail may have reached.
 *
 * 7. When a write or a load fails, stop the process. There is no way to report it to the core.
 * 8. Never change a body, an entry or a message that went in or came out: they are shared.
 * 9. Let an `InvariantError` end the process. It means that replicas diverged or that there is a
 *    bug. A `LostEntriesError` means that the disk was replaced by an older copy: see duty 6.
 *
 * ## Surprising behavior
 *
 * - A committed entry may not be durable here yet: the majority consists of other replicas.
 * - After a restart `commitIndex` is that of the base until a leader reports more. `committed`
 *   lists only entries that are in memory. Load any other entries up to `commitIndex` from the log.
 * - Until it is committed, an entry in `append` may be replaced by a later `append` of the same index.
 * - A follower may acknowledge only the first part of an append, if the rest is not durable yet.
 * - `propose` answers 'overloaded' also when this replica's own disk is too slow, and 'transferring' while
 *   leadership is handed over. In both cases nothing was appended.
 * - A configuration is in effect as soon as it is in the log, committed or not, and disappears with its entry.
 *   The core leaves joint configurations and promotes joining learners by itself.
 * - A leader that was removed steps down and asks another voter to take over.
 *
 * ## Where it differs from the thesis, and why
 *
 * - Pre-vote and check-quorum are always on (9.6, 6.2). A replica that comes back disturbs no
 *   leader, and a leader without a majority stops claiming to lead. Vote requests are ignored for
 *   one minimum election timeout after hearing a leader *and after the start*, because the replica
 *   may have heard a leader just before it restarted.
 * - A follower that refuses an append names its highest entry that, judging by its term, may still
 *   match the leader's log. The leader likewise skips its own entries whose terms are too high to
 *   match. Finding the last common entry thus takes one probe per term, not one per entry (4.2.3
 *   sketches half of it).
 * - Requests of an older term are answered, also pre-votes and heartbeats, so that their sender learns the
 *   term. Otherwise a replica with a higher term could be shut out forever.
 * - Entries carry a hash chain: log matching is checked, not only proven.
 * - Every round of heartbeats has its own number (6.4 has none). Reads are confirmed only by heartbeats that
 *   left after the request, and a lease is measured from the time of sending.
 * - Every change of voters is joint, even of a single one (4.3). A learner is promoted when its log *and* its
 *   storage have caught up.
 * - The base of a compacted log is a position and a configuration. Chapter 5 ships the state as
 *   well; here state goes from storage to storage.
 * - A replica may lose the end of its log (not in the thesis): see `repairTerm`. The replica enters
 *   a higher term, which deposes any leader that still relies on the lost entries. It then votes
 *   only for candidates whose log has reached that term.
 * - A torn tail counts as possibly acknowledged (`torn-tail.ts`). A replica that may not campaign
 *   still sends pre-vote requests while there is no leader, to report where its log ends.
 * - Priorities move leadership by transfer (3.10) and do not influence elections.
 * - A sole voter campaigns at its first tick. If a member was ever removed, it waits for the
 *   election timeout instead, because that member may still hold a lease.
 */
export type { LogEnd } from './torn-tail.ts';
export { EntryKind } from './entry.ts';
export type { Entry } from './entry.ts';
export { LostEntriesError } from './log/lost-entries.ts';
export { TermSpans } from './log/term-spans.ts';
export type { TermSpan } from './log/term-spans.ts';
export type { Change } from './membership/change.ts';
export {
  configurationOf,
  isJoint,
  isValidConfiguration,
  NO_CONFIGURATION,
  priorityOf,
  replicasOf,
} from './membership/configuration.ts';
export type {
  Configuration,
  ConfigurationAt,
  ConfigurationCodec,
  LogBase,
  MemberDisk,
  Priority,
} from './membership/configuration.ts';
export type {
  AppendRequest,
  AppendResponse,
  BaseRequest,
  HeartbeatRequest,
  HeartbeatResponse,
  Message,
  PreVoteRequest,
  PreVoteResponse,
  TimeoutNow,
  VoteRequest,
  VoteResponse,
} from './message.ts';
export type { RaftConfig, RestoredState } from './raft-config.ts';
export { RaftNode } from './raft-node.ts';
export type {
  MemberChangeResult,
  ChangeRefusal,
  DroppedMessages,
  MemberStatus,
  ProposeResult,
  RaftStatus,
  TransferResult,
} from './raft-status.ts';
export type { HeldLease } from './read-index/lease.ts';
export { Role } from './ready.ts';
export type { HardState, LoadRequest, ReadGrant, Ready, SoftState } from './ready.ts';
