/**
 * Tracks where to send requests. It learns the leader and the members from commit announcements and
 * from refusals. It learns about the storages from beacons (their periodic status messages).
 *
 * The home storage sends the outcomes of this gateway's batches and is asked first. It is chosen
 * (`home-choice.ts`) among those that send beacons, are healthy, not too far behind, and answer. If
 * none qualifies, a lagging or failing storage stands in. A storage that reports itself unhealthy
 * is used only as `fallbackStorage`.
 *
 * Invariants
 *   1. Within one cluster, the term never goes back: announcements of older leaders are ignored. So
 *      are those of another cluster with the same name, unless `ClusterChoice` switches to that
 *      cluster, which resets the term.
 *   2. A storage whose circuit breaker is open (after repeated failures) is asked only when there
 *      is no other.
 *   3. A storage is never asked if its node is not a member, or if its data belongs to another cluster than the followed one.
 */
import {
  type Beacon,
  type BusSubscription,
  ConsensusOperation,
  decodeBeacon,
  decodeAnnouncement,
  type FrameCodec,
  FrameKind,
  FrameRefusal,
  type Lanes,
  type CommitAnnouncement,
  type Payload,
  STORAGE_SILENT_MS,
  type Subjects,
} from '@kvstore/contract';
import { type Clock, isNodeId, type NodeId, term, type Term } from '@kvstore/std';
import { CircuitBreaker } from './circuit-breaker.ts';
import { ClusterChoice, type ClusterChoiceOptions } from './cluster-choice.ts';
import { HomeChoice, type PreferredHome } from './home-choice.ts';

export interface RoutingOptions extends ClusterChoiceOptions {
  readonly lanes: Lanes;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly clock: Clock;
  /**
   * Determines the preferred home storage: the id of the gateway's own node or, if the gateway has
   * no local storage, the gateway's zero-based number.
   */
  readonly home: PreferredHome;
  /** The members that are known before the first announcement. */
  readonly nodes: readonly NodeId[];
  /** Called on an announcement of a newer term. Requests to the old leader may be sent again at once. */
  readonly onNewTerm: () => void;
  /** Called after a switch to another cluster. Nothing that was sent to the former one may be sent again. */
  readonly onNewCluster: () => void;
  /** Called when the members change, or on the first beacon of a storage since it started. */
  readonly onStoragesChanged?: () => void;
}

/**
 * The leader counts as unknown once no announcement has arrived for
 * `LEADER_SILENT_MS + 2 * restMs`. `restMs` comes from the last announcement, and is the pause
 * between the heartbeats of an idle leader.
 */
const LEADER_SILENT_MS = 1_000;
/** `wakeFollowers` sends at most once in this interval. */
const WAKE_INTERVAL_MS = 100;
/**
 * The gateway chooses another home if the current one lags the most advanced storage by more than
 * this many entries.
 */
const LAG_ENTRIES_MAX = 2_000;
/**
 * How long the result of `storagesByPreference` is cached, provided that no storage in it is failing or far
 * behind. The cache can delay noticing a silent storage by this long.
 */
const ORDER_CACHE_MS = 50;

interface KnownStorage {
  readonly breaker: CircuitBreaker;
  beacon: Beacon;
  incarnation: number;
  heardAtMs: number;
}

export class Routing {
  readonly #options: RoutingOptions;
  readonly #subscriptions: BusSubscription[] = [];
  readonly #storages = new Map<NodeId, KnownStorage>();
  readonly #homeChoice: HomeChoice;
  readonly #clusterChoice: ClusterChoice;
  #members: readonly NodeId[];
  #leader: NodeId | undefined;
  #term: Term = term(0);
  #leaderExpiresAtMs = Number.NEGATIVE_INFINITY;
  #lastWakeAtMs = Number.NEGATIVE_INFINITY;
  /** The last result of `storagesByPreference`. An announcement, a beacon or a failure invalidates it. */
  #cachedOrder: readonly NodeId[] = [];
  #cachedOrderExpiresAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: RoutingOptions) {
    this.#options = options;
    this.#homeChoice = new HomeChoice(options.home, options.clock);
    this.#clusterChoice = new ClusterChoice(options, options.clock);
    this.#members = options.nodes;
  }

  start(): void {
    const { lanes, subjects } = this.#options;
    this.#clusterChoice.start();
    this.#subscriptions.push(
      lanes.control.subscribe(subjects.announcement, (message) =>
        this.#onAnnouncement(message.payload),
      ),
      lanes.control.subscribe(subjects.beacon, (message) => this.#onBeacon(message.payload)),
    );
  }

  stop(): void {
    for (const subscription of this.#subscriptions) subscription.unsubscribe();
  }

  /** The members, as the newest announcement names them. */
  get members(): readonly NodeId[] {
    return this.#members;
  }

  get clusterTag(): number | undefined {
    return this.#clusterChoice.tag;
  }

  /**
   * Describes the conflict while two clusters with the same name are sending announcements and
   * neither may be served. No leader and no storage is returned meanwhile.
   */
  get conflict(): string | undefined {
    return this.#clusterChoice.conflict;
  }

  get term(): Term {
    return this.#term;
  }

  get leader(): NodeId | undefined {
    if (this.conflict !== undefined) return undefined;
    return this.#options.clock.monotonicMs() > this.#leaderExpiresAtMs ? undefined : this.#leader;
  }

  /**
   * Called when a request waits for a leader that does not answer or is not known. The followers of
   * an idle cluster may not have noticed yet. This method wakes them, so that they elect another
   * leader soon (ADR 18). It does so by sending every member a read-index request, and ignores the
   * answers.
   */
  wakeFollowers(): void {
    const { lanes, frames, subjects, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#lastWakeAtMs < WAKE_INTERVAL_MS) return;
    this.#lastWakeAtMs = nowMs;
    const readIndexRequest = frames.seal(FrameKind.readIndex, this.#term, new Uint8Array(0));
    for (const node of this.#members) {
      lanes.data.publish(subjects.consensus(node, ConsensusOperation.readIndex), readIndexRequest);
    }
  }

  get homeChanges(): number {
    return this.#homeChoice.changes;
  }

  get breakerTrips(): number {
    let trips = 0;
    for (const { breaker } of this.#storages.values()) trips += breaker.trips;
    return trips;
  }

  /**
   * Called when the consensus of `refusedBy` has refused a request, and has named `leader` instead.
   * That leader is used until the next announcement, unless the gateway has already moved on from
   * `refusedBy`.
   */
  recordLeaderHint(refusedBy: NodeId, leader: NodeId | undefined): void {
    if (this.#leader === refusedBy) this.#leader = leader;
  }

  /** The home storage. Undefined while `storagesByPreference` is empty. */
  get home(): NodeId | undefined {
    return this.storagesByPreference()[0];
  }

  /**
   * Returns the storages in the order in which to ask them. A storage is included if it has
   * recently sent a beacon that reports it as healthy. The home comes first. Storages that are far
   * behind, or whose breaker is open, come last.
   */
  storagesByPreference(): readonly NodeId[] {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs < this.#cachedOrderExpiresAtMs) return this.#cachedOrder;
    const { good, others } = this.#splitCandidates();
    const home = this.#homeChoice.choose(this.#members, good);
    this.#cachedOrder =
      home === undefined ? others : [home, ...good.filter((node) => node !== home), ...others];
    if (others.length === 0) this.#cachedOrderExpiresAtMs = nowMs + ORDER_CACHE_MS;
    else this.#invalidateOrder();
    return this.#cachedOrder;
  }

  /**
   * The local storage, as a fallback while this node is cut off from the cluster. The storage then
   * reports itself as unhealthy in its beacons, so `storagesByPreference` omits it, although this process can
   * still reach it. Ignoring the reported health is safe: a storage with untrusted data (a fenced
   * one) refuses reads by itself.
   */
  get fallbackStorage(): NodeId | undefined {
    const { home, lanes } = this.#options;
    const hasLocalStorage = typeof home !== 'number';
    const isCutOff = lanes.data.status !== 'connected';
    if (!hasLocalStorage || !isCutOff) return undefined;
    const beacon = this.#storages.get(home)?.beacon;
    return beacon && this.#members.includes(home) && this.#isFromFollowedCluster(beacon)
      ? home
      : undefined;
  }

  /**
   * Splits the healthy storages: `others` are far behind or have an open breaker, and `good` are
   * the rest.
   */
  #splitCandidates(): { readonly good: readonly NodeId[]; readonly others: readonly NodeId[] } {
    const candidates = this.#candidateStorages();
    const appliedMax = candidates.reduce((most, { beacon }) => Math.max(most, beacon.applied), 0);
    const isGood = ({ breaker, beacon }: KnownStorage): boolean =>
      breaker.allowsRequests && appliedMax - beacon.applied <= LAG_ENTRIES_MAX;
    const good = candidates.filter(isGood).map(({ node }) => node);
    const others = candidates.filter((each) => !isGood(each)).map(({ node }) => node);
    return { good, others };
  }

  /** Whether `storage` is on the gateway's own node, and so shares the gateway's thread. */
  isLocalStorage(storage: NodeId): boolean {
    return storage === this.#options.home;
  }

  recordSuccess(storage: NodeId): void {
    this.#storages.get(storage)?.breaker.recordSuccess();
  }

  /**
   * Records that the storage did not answer in time, could not be reached, or did not send an
   * outcome that it should have.
   */
  recordFailure(storage: NodeId): void {
    this.#storages.get(storage)?.breaker.recordFailure();
    this.#invalidateOrder();
  }

  #invalidateOrder(): void {
    this.#cachedOrderExpiresAtMs = Number.NEGATIVE_INFINITY;
  }

  #candidateStorages(): (KnownStorage & { readonly node: NodeId })[] {
    if (this.conflict !== undefined) return [];
    const silentBeforeMs = this.#options.clock.monotonicMs() - STORAGE_SILENT_MS;
    const healthy: (KnownStorage & { readonly node: NodeId })[] = [];
    for (const [node, storage] of this.#storages) {
      if (!storage.beacon.healthy || storage.heardAtMs < silentBeforeMs) continue;
      if (!this.#members.includes(node) || !this.#isFromFollowedCluster(storage.beacon)) continue;
      healthy.push({ ...storage, node });
    }
    return healthy;
  }

  #onAnnouncement(payload: Payload): void {
    this.#invalidateOrder();
    const received = this.#options.frames.receive(
      payload,
      FrameKind.announcement,
      decodeAnnouncement,
    );
    if (received === undefined) return;
    const isFollowed = this.#updateFollowedCluster(received.body);
    if (!isFollowed) return;
    const { frame } = received;
    if (frame.term < this.#term) return;
    const { name } = frame.sender;
    if (!isNodeId(name)) return;
    const { members } = received.body;
    const haveMembersChanged = members.join() !== this.#members.join();
    this.#members = members;
    const isNewTerm = frame.term > this.#term;
    this.#term = frame.term;
    this.#leader = name;
    this.#leaderExpiresAtMs =
      this.#options.clock.monotonicMs() + LEADER_SILENT_MS + 2 * received.body.restMs;
    if (isNewTerm) this.#options.onNewTerm();
    if (haveMembersChanged) this.#options.onStoragesChanged?.();
  }

  /**
   * Returns whether the announcement is from the cluster that this gateway follows. If the
   * announcement causes a switch to another cluster, the term and the leader are reset.
   */
  #updateFollowedCluster(announcement: CommitAnnouncement): boolean {
    const choice = this.#clusterChoice.receiveAnnouncement(announcement);
    if (choice === 'foreign') this.#options.frames.recordRefusal(FrameRefusal.foreign);
    if (choice === 'foreign' || choice === 'too-early') return false;
    if (choice === 'followed') return true;
    this.#term = term(0);
    this.#leader = undefined;
    this.#options.onNewCluster();
    return true;
  }

  #onBeacon(payload: Payload): void {
    this.#invalidateOrder();
    const { frames, clock } = this.#options;
    const received = frames.receive(payload, FrameKind.beacon, decodeBeacon);
    const name = received?.frame.sender.name;
    if (received === undefined || name === undefined || !isNodeId(name)) return;
    if (!this.#isFromFollowedCluster(received.body)) {
      frames.recordRefusal(FrameRefusal.foreign);
      return;
    }
    const heardAtMs = clock.monotonicMs();
    const known = this.#storages.get(name);
    const { incarnation } = received.frame.sender;
    const isFirstBeaconSinceStart =
      known?.incarnation !== incarnation && this.#members.includes(name);
    if (known === undefined) {
      this.#dropFormerMembers();
      const breaker = new CircuitBreaker(clock);
      this.#storages.set(name, { breaker, beacon: received.body, incarnation, heardAtMs });
    } else {
      known.beacon = received.body;
      known.incarnation = incarnation;
      known.heardAtMs = heardAtMs;
    }
    this.#homeChoice.recordBeacon(name, this.#members, this.#splitCandidates().good);
    if (isFirstBeaconSinceStart) this.#options.onStoragesChanged?.();
  }

  #isFromFollowedCluster({ clusterTag }: Beacon): boolean {
    return this.#clusterChoice.acceptsCluster(clusterTag);
  }

  /** Drops former members, so that the map stays bounded. */
  #dropFormerMembers(): void {
    for (const node of this.#storages.keys()) {
      if (!this.#members.includes(node)) this.#storages.delete(node);
    }
  }
}
