/**
 * The startup handshake, which detects that this member's disk was restored from an older copy.
 * Such a disk has forgotten the votes and acknowledgements given after the copy was made. So before
 * it votes or acknowledges anything, a member announces its start to the others. If one of them
 * remembers a start that this disk does not know, the disk is an older copy (`disk-starts.ts`). The
 * disk also counts as one if an earlier run found that its log lacks acknowledged entries
 * (`hasLostEntries`).
 *
 * An older copy is repaired as a damaged log is (`libs/consensus/raft/DESIGN.md`). The member must
 * move to a term above the highest one in which it took part. Some other member has reached that
 * term too, but it is unknown which. So the handshake takes one of two paths:
 *   - Normally, answers from half of the other voters are enough.
 *   - An older copy waits for the terms of all members, and begins the repair. It then announces
 *     its start again, on the normal path. A sole voter skips the repair.
 */
import {
  type Bus,
  clusterTagOf,
  ControlOperation,
  decodeAnnouncement,
  type DiskStart,
  type FrameCodec,
  FrameKind,
  type MemberHello,
  requestHello,
  type StartRecord,
  type Subjects,
} from '@kvstore/contract';
import { type Configuration, replicasOf } from '@kvstore/raft';
import { type NodeId, term, type Timers } from '@kvstore/std';
import { checkAndRecordStart, type StartStore } from './disk-starts.ts';
import type { HardStateStore } from '../log/log-store.ts';

export interface TakePartOptions {
  readonly node: NodeId;
  readonly clusterId: string;
  /** The last configuration in this log. */
  readonly configuration: Configuration;
  /** Further nodes to ask. */
  readonly nodes: readonly NodeId[];
  readonly starts: StartStore;
  readonly hardStates: HardStateStore;
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  /** The id of this process, so that it does not answer itself. */
  readonly process: string;
  readonly timers: Timers;
  readonly onNotice: (notice: StartNotice) => void;
}

export type StartNotice =
  /** A node that was asked belongs to a cluster that was founded separately. */
  | { readonly kind: 'foreign-member'; readonly node: NodeId }
  /** Fewer than half of the other voters have answered, for some seconds. */
  | { readonly kind: 'start-waits'; readonly missing: readonly NodeId[] }
  /**
   * This disk is an older copy. `reporter` is the member that remembers a later start of it.
   * `reporter` is undefined if the copy was detected because the log lacks entries that this member
   * had acknowledged.
   */
  | { readonly kind: 'older-copy'; readonly reporter: NodeId | undefined }
  /** The `missing` members have to answer before the older copy can be repaired. */
  | { readonly kind: 'older-copy-waits'; readonly missing: readonly NodeId[] };

const REPLY_TIMEOUT_MS = 500;
const PAUSE_MS = 100;
/** How long to wait before reporting the missing members. */
const REPORT_AFTER_MS = 3_000;

type AnnounceOptions = Pick<
  TakePartOptions,
  'node' | 'clusterId' | 'starts' | 'bus' | 'frames' | 'subjects' | 'process'
>;

/**
 * Gives a running replica a new start id, and announces it. So a copy of the disk that was made
 * during this run is detected too. Members that miss the announcement learn of the next one.
 */
export async function renewStart(
  options: AnnounceOptions,
  configuration: Configuration,
): Promise<void> {
  await options.starts.advanceMark();
  const others = replicasOf(configuration).filter((member) => member !== options.node);
  await Promise.all(
    others.map((member) => announceStart(options, member, /* hasBegunRepair */ false)),
  );
}

/**
 * Announces this start to `member`, and returns its answer, if any. If the repair has begun, this
 * disk is already known to be an older copy, so `member` records the start without checking it.
 */
async function announceStart(
  options: AnnounceOptions,
  member: NodeId,
  hasBegunRepair: boolean,
): Promise<MemberHello | undefined> {
  const { node, clusterId, starts, bus, frames, subjects, process } = options;
  const start: DiskStart = { ...starts.ownStart, node, clusterId, isRepaired: hasBegunRepair };
  const subject = subjects.control('consensus', member, ControlOperation.hello);
  const hello = await requestHello(bus, frames, subject, process, REPLY_TIMEOUT_MS, start);
  return hello?.member;
}

/**
 * Resolves when the replica may begin. That takes answers from at least half of the other voters.
 * There is no timeout, because with fewer this member could not be part of a majority anyway.
 */
export async function takePart(options: TakePartOptions): Promise<void> {
  const { bus, subjects, frames, clusterId, timers, starts } = options;
  const handshake = new StartHandshake(options);
  const clusterTag = clusterTagOf(clusterId);
  // Learn the current members from the leader's announcements, because all members that this disk
  // knows may have been replaced.
  const announcementSubscription = bus.subscribe(subjects.announcement, ({ payload }) => {
    const announcement = frames.receive(payload, FrameKind.announcement, decodeAnnouncement)?.body;
    if (announcement?.clusterTag === clusterTag) handshake.addMembers(announcement.members);
  });
  while (!(await handshake.pollMembers())) {
    await new Promise<void>((resolve) => void timers.after(PAUSE_MS, resolve));
  }
  announcementSubscription.unsubscribe();
  await starts.recordParticipation();
}

interface Answer {
  /** The member's term. Undefined if the member runs an earlier version, which does not report it. */
  readonly term: number | undefined;
  /** A start of this node that the member remembers but this disk does not. */
  readonly forgotten: StartRecord | undefined;
}

/** The state of one handshake: the members to ask, and their answers so far. */
class StartHandshake {
  readonly #options: TakePartOptions;
  readonly #members = new Set<NodeId>();
  readonly #removed = new Set<NodeId>();
  readonly #answers = new Map<NodeId, Answer>();
  readonly #reported = new Set<StartNotice['kind']>();
  #hasBegunRepair = false;
  #isReportDue = false;

  constructor(options: TakePartOptions) {
    this.#options = options;
    const { voters, outgoing, learners, joining, removed } = options.configuration;
    for (const node of removed) this.#removed.add(node);
    this.addMembers([...voters, ...outgoing, ...learners, ...joining, ...options.nodes]);
    options.timers.after(REPORT_AFTER_MS, () => (this.#isReportDue = true));
  }

  addMembers(members: readonly NodeId[]): void {
    for (const member of members) this.#members.add(member);
  }

  /**
   * Asks the members that have not answered yet, and begins the repair if this disk is an older
   * copy. Returns true once the replica may take part.
   */
  async pollMembers(): Promise<boolean> {
    const { node, configuration, starts } = this.#options;
    const { voters, outgoing } = configuration;
    await Promise.all(this.#unansweredMembers.map((member) => this.#ask(member)));
    const reporter = this.#findReporter();
    const isAlone = [...voters, ...outgoing].every((voter) => voter === node);
    const isOlderCopy = reporter !== undefined || starts.hasLostEntries;
    if (isOlderCopy && !this.#hasBegunRepair && !isAlone) {
      this.#reportOnce({ kind: 'older-copy', reporter });
      await this.#tryBeginRepair();
      return false;
    }
    // Check whether this member and those that have answered make a majority: for example, 2
    // answers with 5 voters. `outgoing` lists the old voters during a membership change.
    const answersNeeded = Math.floor(Math.max(voters.length, outgoing.length) / 2);
    if (this.#answers.size >= answersNeeded) return true;
    const hasSeenForeignMember = this.#reported.has('foreign-member');
    if (!hasSeenForeignMember)
      this.#reportIfDue({ kind: 'start-waits', missing: this.#unansweredMembers });
    return false;
  }

  /**
   * Begins the repair once every member has reported its term. Until then, only reports which
   * members are missing.
   */
  async #tryBeginRepair(): Promise<void> {
    const { starts, hardStates } = this.#options;
    const answers = [...this.#answers];
    const withoutTerm = answers
      .filter(([, answer]) => answer.term === undefined)
      .map(([node]) => node);
    const missing = [...this.#unansweredMembers, ...withoutTerm];
    if (missing.length > 0) return this.#reportIfDue({ kind: 'older-copy-waits', missing });
    const highestTerm = Math.max(...answers.map(([, answer]) => answer.term ?? 0));
    await hardStates.beginRepair(term(highestTerm));
    for (const [, { forgotten }] of answers) {
      if (forgotten !== undefined) await starts.advanceMarkPast(forgotten);
    }
    this.#hasBegunRepair = true;
    // Ask all members again, now as a disk under repair, because they have not recorded this start
    // yet.
    this.#answers.clear();
  }

  /** Returns a member that remembers a start which this disk has forgotten. */
  #findReporter(): NodeId | undefined {
    for (const [member, { forgotten }] of this.#answers) {
      if (forgotten !== undefined) return member;
    }
    return undefined;
  }

  get #unansweredMembers(): readonly NodeId[] {
    const isMissing = (member: NodeId): boolean =>
      member !== this.#options.node && !this.#answers.has(member) && !this.#removed.has(member);
    return [...this.#members].filter(isMissing);
  }

  async #ask(member: NodeId): Promise<void> {
    const answer = await announceStart(this.#options, member, this.#hasBegunRepair);
    const { clusterId } = this.#options;
    // A node that is silent, or belongs to no cluster yet, is asked again in the next poll.
    if (answer?.clusterId === undefined) return;
    if (answer.clusterId === clusterId) await this.#recordAnswer(member, answer);
    else this.#reportOnce({ kind: 'foreign-member', node: member });
  }

  async #recordAnswer(member: NodeId, answer: MemberHello): Promise<void> {
    const { founders = {}, admitted = {}, removed = [], start } = answer;
    const { clusterId, starts } = this.#options;
    this.#answers.set(member, { term: answer.term, forgotten: answer.forgotten });
    for (const node of removed) this.#removed.add(node);
    this.addMembers(Object.keys({ ...founders, ...admitted }) as NodeId[]);
    if (start === undefined) return;
    // Record the other member's start too, in case this node was down when it was announced.
    await checkAndRecordStart(starts, { ...start, node: member, clusterId, isRepaired: false });
  }

  #reportIfDue(notice: StartNotice): void {
    if (this.#isReportDue) this.#reportOnce(notice);
  }

  #reportOnce(notice: StartNotice): void {
    if (this.#reported.has(notice.kind)) return;
    this.#reported.add(notice.kind);
    this.#options.onNotice(notice);
  }
}
