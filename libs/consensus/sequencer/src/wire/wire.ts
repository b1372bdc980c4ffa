/**
 * Connects a member's sequencer to the bus: verifies and decodes incoming frames, and signs
 * outgoing frames, which carry its term. Each lane, `data` or `control`, is a separate connection.
 * The frames are:
 *   - Requests, which get a reply: proposals, term queries, read-index requests, and pulls.
 *   - Raft messages.
 *   - Commit announcements and beacons (status messages of storages).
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
  decodePull,
  decodeReadIndexRequest,
  encodeCommitNotice,
  encodeAnnouncement,
  encodePullReply,
  encodeReadIndexReply,
  FormerStarts,
  FrameCodec,
  FrameKind,
  FrameRefusal,
  type Lanes,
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
  requestHello,
  type Sender,
  SenderRole,
  Subjects,
  TERM_QUERY,
  TERM_REPLY,
  type TermReply,
} from '@kvstore/contract';
import type { Message } from '@kvstore/raft';
import { type ByteParts, isNodeId, type NodeId, type Term } from '@kvstore/std';
import type { DiskState } from '../members/member-disks.ts';
import { decodeMessage, type Envelope, messageParts } from './raft-codec.ts';
import type { SequencerOptions } from '../sequencer-options.ts';

/** Receives decoded messages. Each `reply` callback is called once, synchronously or later. */
export interface WireListener {
  onPropose(propose: Propose, reply: (reply: ProposeReply) => void): void;
  onReadIndex(gateway: string, reply: (reply: ReadIndexReply) => void): void;
  onTermQuery(gateway: string): Omit<TermReply, 'clusterTag'>;
  onPull(pull: Pull, sender: Sender, reply: (reply: Omit<PullReply, 'clusterTag'>) => void): void;
  /** A beacon of the storage of `node`. */
  onBeacon(node: NodeId, beacon: Beacon): void;
  onAnnouncement(announcement: CommitAnnouncement): void;
  onRaftMessage(message: Message, envelope: ReceivedEnvelope): void;
  onCommitNotice(notice: CommitNotice, leaderTerm: Term): void;
  /** Called when a Raft message or announcement from the process `name` belongs to a separately founded cluster. */
  onForeignCluster(name: string): void;
}

export interface ReceivedEnvelope extends Omit<Envelope, 'clusterTag'> {
  /** The state of the sender's disk. Undefined except in heartbeat responses. */
  readonly disk: DiskState | undefined;
  /**
   * Whether the sender passes committed entries from its own log to the storage of its process. The
   * leader then sends a commit notice, instead of those entries a second time. Undefined except in
   * append and heartbeat responses.
   */
  readonly feedsStorage: boolean | undefined;
}

const HELLO_TIMEOUT_MS = 500;
/**
 * The meaning of a Raft message's `restMs` field depends on the kind of message:
 *
 *   heartbeat request    how long the leader will be silent
 *   heartbeat response   one of `DISK_CODES`, or else `FEEDS_STORAGE`, or else 0
 *   append response      `FEEDS_STORAGE` or 0
 *   any other            0
 *
 * Reusing the field keeps the format compatible, because older builds ignore codes that they do not
 * know.
 */
const DISK_CODES: Readonly<Record<Exclude<DiskState, 'ok'>, number>> = {
  'disk-full': 1,
  'disk-stalled': 3,
  'disk-failing': 4,
  'directory-missing': 5,
  'directory-replaced': 6,
  'space-low': 7,
  'space-critical': 8,
};
const DISK_STATE_BY_CODE = new Map(
  Object.entries(DISK_CODES).map(([state, code]) => [code, state as DiskState]),
);
/** The code for `ReceivedEnvelope.feedsStorage`, which must differ from all `DISK_CODES`. */
const FEEDS_STORAGE = 2;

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
    this.#listen('data', ownSubject(ConsensusOperation.pull), (m) => this.#onPull(m, listener));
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
    this.#publish(
      isBulk ? 'data' : 'control',
      this.#subjects.consensus(message.to, operation),
      FrameKind.raft,
      messageParts(
        {
          clusterTag: this.#clusterTag,
          wallMs: this.#options.clock.wallMs(),
          restMs: this.#encodeRestField(message, restMs, disk),
        },
        message,
      ),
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
    listener.onPull(received.body, sender, (reply) => {
      const body = encodePullReply({ clusterTag: this.#clusterTag, ...reply });
      message.respond(this.#signedFrame(FrameKind.pullReply, body));
    });
  }

  #onBeacon(message: BusMessage, listener: WireListener): void {
    const received = this.frames.receive(message.payload, FrameKind.beacon, decodeBeacon);
    const node = received?.frame.sender.name;
    if (received === undefined || node === undefined || !isNodeId(node)) return;
    if (this.#checkClusterTag(received.body)) listener.onBeacon(node, received.body);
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
    const received = this.frames.receive(message.payload, FrameKind.raft, decodeMessage);
    if (received === undefined) return;
    const { sender } = received.frame;
    if (!this.#checkClusterTag(received.body)) {
      listener.onForeignCluster(sender.name);
      return;
    }
    const { message: raftMessage, wallMs, restMs: restField } = received.body;
    if (raftMessage.from !== sender.name) return;
    if (this.#formerStarts.isFromEarlierStart(sender)) {
      this.frames.recordRefusal(FrameRefusal.former);
      return;
    }
    const isResponse = isFollowerResponse(raftMessage);
    listener.onRaftMessage(raftMessage, {
      wallMs,
      restMs: isResponse ? 0 : restField,
      disk:
        raftMessage.kind === 'heartbeat-response'
          ? (DISK_STATE_BY_CODE.get(restField) ?? 'ok')
          : undefined,
      feedsStorage: isResponse ? restField === FEEDS_STORAGE : undefined,
    });
  }

  /**
   * Returns the value for the message's `restMs` field: a duration, one of `DISK_CODES`,
   * `FEEDS_STORAGE`, or 0. A follower with a disk problem never reports `FEEDS_STORAGE`.
   */
  #encodeRestField(message: Message, restMs: number, disk: DiskState): number {
    if (message.kind === 'heartbeat-request') return restMs;
    if (disk !== 'ok') return message.kind === 'heartbeat-response' ? DISK_CODES[disk] : 0;
    const hasLocalStorage = this.#options.storageLanes !== undefined;
    return hasLocalStorage && isFollowerResponse(message) ? FEEDS_STORAGE : 0;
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

  #publish(lane: keyof Lanes, subject: string, kind: FrameKind, body: ByteParts): void {
    const frame = this.frames.sealInParts(kind, this.#currentTerm(), body);
    const payload = ArrayBuffer.isView(frame) ? frame : { encode: () => frame };
    this.#options.lanes[lane].publish(subject, payload);
  }

  #signedFrame(kind: FrameKind, body: Uint8Array): Uint8Array {
    return this.frames.seal(kind, this.#currentTerm(), body);
  }
}

function isFollowerResponse({ kind }: Message): boolean {
  return kind === 'append-response' || kind === 'heartbeat-response';
}
