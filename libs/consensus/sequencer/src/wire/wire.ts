/**
 * Connects a member's sequencer to the bus: verifies and decodes incoming frames, and signs
 * outgoing frames, which carry its term. Each lane, `data` or `control`, is a separate connection.
 * The frames are:
 *   - Requests, which get a reply: proposals, term queries, read-index requests, and pulls.
 *   - Raft messages.
 *   - Commit announcements, beacons (status messages of storages), and reports.
 *   - Committed entries for storages. A follower that feeds its storage from its own log gets a
 *     commit notice instead, which names the indexes.
 *
 * For proposals, term queries, their replies and committed entries, `frames.wrap` encodes and signs a
 * frame only if it leaves this thread. All other frames are signed at once.
 *
 * Invariant: a message from a separately founded cluster, or a Raft message from an earlier start
 * of its sender, is dropped and counted. Requests name no founded cluster, so they are exempt.
 */
import {
  type Beacon,
  type BusMessage,
  type BusSubscription,
  claimedKind,
  clusterTagOf,
  type CommitNotice,
  ConsensusOperation,
  ControlOperation,
  decodeBeacon,
  decodeCommitNotice,
  decodeAnnouncement,
  decodeFollowerState,
  decodePull,
  decodeReadIndexRequest,
  decodeReport,
  type DiskState,
  encodeCommitNotice,
  encodeAnnouncement,
  encodeFollowerState,
  encodePullReply,
  encodeReadIndexReply,
  type FollowerState,
  followerStateInLegacyRestMs,
  FormerStarts,
  FrameCodec,
  FrameKind,
  FrameRefusal,
  type Lanes,
  legacyRestMs,
  type Live,
  LIVE,
  type CommitAnnouncement,
  type MemberHello,
  type Propose,
  PROPOSE,
  PROPOSE_REPLY,
  type ProposeReply,
  type Pull,
  type PullReply,
  type ReadIndexReply,
  type Report,
  reportInLegacyPull,
  requestHello,
  SenderRole,
  sendsLegacyForms,
  Subjects,
  TERM_QUERY,
  TERM_REPLY,
  type TermReply,
} from '@kvstore/contract';
import type { Message } from '@kvstore/raft';
import { type ByteParts, EMPTY_TAIL, isNodeId, type NodeId, type Term } from '@kvstore/std';
import { decodeMessage, messageParts, type TaggedMessage } from './raft-codec.ts';
import type { SequencerOptions } from '../sequencer-options.ts';

/** Receives decoded messages. Each `reply` callback is called once, synchronously or later. */
export interface WireListener {
  onPropose(propose: Propose, reply: (reply: ProposeReply) => void): void;
  onReadIndex(gateway: string, reply: (reply: ReadIndexReply) => void): void;
  onTermQuery(gateway: string): Omit<TermReply, 'clusterTag'>;
  onPull(pull: Pull, reply: (reply: Omit<PullReply, 'clusterTag'>) => void): void;
  /** `sender` is the node of a storage, or the name of a backup service. */
  onReport(sender: string, report: Report): void;
  /** A beacon of the storage of `node`. */
  onBeacon(node: NodeId, beacon: Beacon): void;
  onAnnouncement(announcement: CommitAnnouncement): void;
  onRaftMessage(received: ReceivedMessage): void;
  onCommitNotice(notice: CommitNotice, leaderTerm: Term): void;
  /** Called when a Raft message or announcement from the process `name` belongs to a separately founded cluster. */
  onForeignCluster(name: string): void;
}

/** A Raft message, with the `FollowerState` of its sender. */
export interface ReceivedMessage extends TaggedMessage {
  /** Undefined except in heartbeat responses. */
  readonly disk: DiskState | undefined;
  /** Undefined except in append and heartbeat responses. */
  readonly feedsStorage: boolean | undefined;
}

const HELLO_TIMEOUT_MS = 500;
const NO_STATE: FollowerState = {};
const FEEDS_STORAGE: FollowerState = { feedsStorage: true };

type WireOptions = Pick<
  SequencerOptions,
  | 'node'
  | 'cluster'
  | 'group'
  | 'incarnation'
  | 'secret'
  | 'localTag'
  | 'lanes'
  | 'storageLanes'
  | 'clock'
>;

export class Wire {
  readonly frames: FrameCodec;
  readonly #options: WireOptions;
  readonly #currentTerm: () => Term;
  readonly #subjects: Subjects;
  readonly #formerStarts = new FormerStarts();
  readonly #subscriptions: BusSubscription[] = [];
  /** Identifies the founded cluster in messages. Set by `start`. */
  #clusterTag = 0;

  constructor(options: WireOptions, term: () => Term) {
    this.#options = options;
    this.#currentTerm = term;
    this.frames = new FrameCodec({
      cluster: options.cluster,
      group: options.group,
      secret: options.secret,
      localTag: options.localTag,
      sender: { role: SenderRole.consensus, name: options.node, incarnation: options.incarnation },
    });
    this.#subjects = new Subjects(options.cluster, options.group);
  }

  /** Begins to send and receive as a member of the cluster that was founded under this id. */
  start(clusterId: string, listener: WireListener): void {
    this.#clusterTag = clusterTagOf(clusterId);
    const { node } = this.#options;
    const ownSubject = (operation: ConsensusOperation): string =>
      this.#subjects.consensus(node, operation);
    const onRaftSubject = (message: BusMessage): void => {
      // Commit notices share the subject of appends, because a notice must not overtake the entries
      // that it names.
      if (claimedKind(message.payload) === FrameKind.commitNotice)
        this.#onCommitNotice(message, listener);
      else this.#onRaft(message, listener);
    };
    this.#listen('data', ownSubject(ConsensusOperation.propose), (m) =>
      this.#onPropose(m, listener),
    );
    this.#listen('data', ownSubject(ConsensusOperation.readIndex), (m) => {
      if (claimedKind(m.payload) === FrameKind.termQuery) this.#onTermQuery(m, listener);
      else this.#onReadIndex(m, listener);
    });
    this.#listen('data', ownSubject(ConsensusOperation.pull), (m) => {
      if (claimedKind(m.payload) === FrameKind.report) this.#onReport(m, listener);
      else this.#onPull(m, listener);
    });
    this.#listen('data', ownSubject(ConsensusOperation.raft), onRaftSubject);
    this.#listen('control', ownSubject(ConsensusOperation.vote), onRaftSubject);
    this.#listen('control', this.#subjects.beacon, (m) => this.#onBeacon(m, listener));
    this.#listen('control', this.#subjects.announcement, (m) => this.#onAnnouncement(m, listener));
  }

  stop(): void {
    for (const subscription of this.#subscriptions) subscription.unsubscribe();
  }

  /**
   * Sends a Raft message. Votes and heartbeats use the `control` lane and the subject `vote`.
   * Appends, their responses and base requests use the `data` lane, so that they never delay votes
   * and heartbeats. Heartbeats carry `restMs`, the time for which the leader will be silent.
   * Heartbeat responses carry `disk`.
   */
  send(message: Message, restMs: number, disk: DiskState): void {
    const isBulk =
      message.kind === 'append-request' ||
      message.kind === 'append-response' ||
      message.kind === 'base-request';
    const operation = isBulk ? ConsensusOperation.raft : ConsensusOperation.vote;
    const state = this.#followerStateFor(message, disk);
    const isLegacy = sendsLegacyForms(this.frames);
    const otherRestMs = isLegacy ? legacyRestMs(state) : 0;
    this.#publish(
      isBulk ? 'data' : 'control',
      this.#subjects.consensus(message.to, operation),
      FrameKind.raft,
      messageParts(
        {
          clusterTag: this.#clusterTag,
          wallMs: this.#options.clock.wallMs(),
          restMs: message.kind === 'heartbeat-request' ? restMs : otherRestMs,
        },
        message,
      ),
      isLegacy ? EMPTY_TAIL : encodeFollowerState(state),
    );
  }

  /**
   * Sends a committed entry to the storage of this process ('local'), or to those of other processes
   * ('remote').
   */
  publishLive(to: 'local' | 'remote', entry: Live['entry'], routes: Live['routes']): void {
    const live = { clusterTag: this.#clusterTag, entry, routes };
    const { storageLanes, lanes } = this.#options;
    const bus = storageLanes?.[to] ?? lanes.data;
    bus.publish(this.#subjects.live, this.frames.wrap(LIVE, this.#currentTerm(), live));
  }

  sendCommitNotice(follower: NodeId, notice: Omit<CommitNotice, 'clusterTag'>): void {
    const subject = this.#subjects.consensus(follower, ConsensusOperation.raft);
    const body = encodeCommitNotice({ clusterTag: this.#clusterTag, ...notice });
    this.#publish('data', subject, FrameKind.commitNotice, body);
  }

  publishAnnouncement(announcement: Omit<CommitAnnouncement, 'clusterTag'>): void {
    const body = encodeAnnouncement({ clusterTag: this.#clusterTag, ...announcement });
    this.#publish('control', this.#subjects.announcement, FrameKind.announcement, body);
  }

  /** Sends a hello request to the consensus process of `node`. Returns undefined on timeout. */
  async requestHello(node: NodeId): Promise<MemberHello | undefined> {
    const bus = this.#options.lanes.control;
    const subject = this.#subjects.control(SenderRole.consensus, node, ControlOperation.hello);
    // A process ignores hello requests that carry its own id. The placeholder id 'sequencer'
    // matches no process, so this request is never ignored.
    const hello = await requestHello(bus, this.frames, subject, 'sequencer', HELLO_TIMEOUT_MS);
    return hello?.member;
  }

  #listen(lane: keyof Lanes, subject: string, handler: (message: BusMessage) => void): void {
    this.#subscriptions.push(this.#options.lanes[lane].subscribe(subject, handler));
  }

  #onPropose(message: BusMessage, listener: WireListener): void {
    const propose = this.frames.unwrap(message.payload, PROPOSE)?.body;
    if (propose === undefined) return;
    listener.onPropose(propose, (reply) => {
      message.respond(this.frames.wrap(PROPOSE_REPLY, this.#currentTerm(), reply));
    });
  }

  #onTermQuery(message: BusMessage, listener: WireListener): void {
    const query = this.frames.unwrap(message.payload, TERM_QUERY);
    if (query === undefined) return;
    const { term, unconfirmed } = listener.onTermQuery(query.sender.name);
    const reply = { clusterTag: this.#clusterTag, term, unconfirmed };
    message.respond(this.frames.wrap(TERM_REPLY, term, reply));
  }

  #onReadIndex(message: BusMessage, listener: WireListener): void {
    const received = this.frames.receive(
      message.payload,
      FrameKind.readIndex,
      decodeReadIndexRequest,
    );
    if (received === undefined) return;
    listener.onReadIndex(received.frame.sender.name, (reply) => {
      message.respond(this.#signedFrame(FrameKind.readIndexReply, encodeReadIndexReply(reply)));
    });
  }

  #onPull(message: BusMessage, listener: WireListener): void {
    const received = this.frames.receive(message.payload, FrameKind.pull, decodePull);
    if (received === undefined) return;
    const { sender } = received.frame;
    const report = reportInLegacyPull(received.body, sender, this.#options.node);
    if (report !== undefined) listener.onReport(sender.name, report);
    // The log begins at index 1.
    if (received.body.from === 0) return;
    listener.onPull(received.body, (reply) => {
      const body = encodePullReply({ clusterTag: this.#clusterTag, ...reply });
      message.respond(this.#signedFrame(FrameKind.pullReply, body));
    });
  }

  #onReport(message: BusMessage, listener: WireListener): void {
    const received = this.frames.receive(message.payload, FrameKind.report, decodeReport);
    if (received !== undefined) listener.onReport(received.frame.sender.name, received.body);
  }

  #onBeacon(message: BusMessage, listener: WireListener): void {
    const received = this.frames.receive(message.payload, FrameKind.beacon, decodeBeacon);
    const node = received?.frame.sender.name;
    if (received === undefined || node === undefined || !isNodeId(node)) return;
    if (!this.#checkClusterTag(received.body)) return;
    this.frames.recordFeatureLevel(received.body.featureLevel);
    listener.onBeacon(node, received.body);
  }

  #onAnnouncement(message: BusMessage, listener: WireListener): void {
    const received = this.frames.receive(
      message.payload,
      FrameKind.announcement,
      decodeAnnouncement,
    );
    if (received === undefined) return;
    if (this.#checkClusterTag(received.body)) listener.onAnnouncement(received.body);
    else listener.onForeignCluster(received.frame.sender.name);
  }

  #onCommitNotice(message: BusMessage, listener: WireListener): void {
    const received = this.frames.receive(
      message.payload,
      FrameKind.commitNotice,
      decodeCommitNotice,
    );
    if (received === undefined || !this.#checkClusterTag(received.body)) return;
    listener.onCommitNotice(received.body, received.frame.term);
  }

  #onRaft(message: BusMessage, listener: WireListener): void {
    const received = this.frames.receive(message.payload, FrameKind.raft, decodeRaftFrame);
    if (received === undefined) return;
    const { sender } = received.frame;
    if (!this.#checkClusterTag(received.body)) {
      listener.onForeignCluster(sender.name);
      return;
    }
    if (received.body.message.from !== sender.name) return;
    if (this.#formerStarts.isFromEarlierStart(sender)) {
      this.frames.recordRefusal(FrameRefusal.former);
      return;
    }
    listener.onRaftMessage(received.body);
  }

  /** A follower with a disk problem does not offer to feed its storage. */
  #followerStateFor(message: Message, disk: DiskState): FollowerState {
    if (disk !== 'ok') return message.kind === 'heartbeat-response' ? { disk } : NO_STATE;
    const hasLocalStorage = this.#options.storageLanes !== undefined;
    return hasLocalStorage && isFollowerResponse(message) ? FEEDS_STORAGE : NO_STATE;
  }

  /**
   * Whether the message is from this founded cluster. A message from another cluster is counted as
   * refused.
   */
  #checkClusterTag({ clusterTag }: { readonly clusterTag: number }): boolean {
    if (clusterTag === this.#clusterTag) return true;
    this.frames.recordRefusal(FrameRefusal.foreign);
    return false;
  }

  #publish(
    lane: keyof Lanes,
    subject: string,
    kind: FrameKind,
    body: ByteParts,
    tail = EMPTY_TAIL,
  ): void {
    const frame = this.frames.sealInParts(kind, this.#currentTerm(), body, tail);
    const payload = ArrayBuffer.isView(frame) ? frame : { encode: () => frame };
    this.#options.lanes[lane].publish(subject, payload);
  }

  #signedFrame(kind: FrameKind, body: Uint8Array): Uint8Array {
    return this.frames.seal(kind, this.#currentTerm(), body);
  }
}

function decodeRaftFrame(body: Uint8Array, tail: Uint8Array): ReceivedMessage {
  const { clusterTag, wallMs, restMs, message } = decodeMessage(body);
  if (!isFollowerResponse(message))
    return { clusterTag, wallMs, restMs, message, disk: undefined, feedsStorage: undefined };
  const state = followerStateInLegacyRestMs(restMs) ?? decodeFollowerState(tail);
  return {
    clusterTag,
    wallMs,
    restMs: 0,
    message,
    disk: message.kind === 'heartbeat-response' ? (state.disk ?? 'ok') : undefined,
    feedsStorage: state.feedsStorage ?? false,
  };
}

function isFollowerResponse({ kind }: Message): boolean {
  return kind === 'append-response' || kind === 'heartbeat-response';
}
