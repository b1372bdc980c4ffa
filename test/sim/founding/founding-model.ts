/**
 * A seeded model of founding, over the product's own `decideFounding`. Nodes stop, start and lose
 * their disks. Answers get lost and arrive late, and members learn of changes at different times.
 * Raft is not modelled: a cluster changes its members while a majority of its voters runs.
 *
 * Invariants
 *   F1. In one cluster, only one disk ever takes part under a name.
 *   F2. The disks of at most one cluster are a majority of its voters. Without `wait_for_init`, that holds until
 *       a founder gives up waiting for silent nodes.
 */
import { clusterIdOf, type MemberHello } from '@kvstore/contract';
import { decideFounding } from '@kvstore/sequencer';
import { type NodeId, nodeId, SeededRandom } from '@kvstore/std';

/** The membership that a member knows to be committed. */
type Membership = Required<Pick<MemberHello, 'admitted' | 'removed'>>;

interface Cluster {
  readonly founders: Readonly<Record<NodeId, string>>;
  readonly voters: Set<NodeId>;
  /** The disk that has taken part under each name. */
  readonly disks: Map<NodeId, string>;
  membership: Membership;
}

interface ModelNode {
  readonly id: NodeId;
  disk: string;
  isRunning: boolean;
  cluster: Cluster | undefined;
  known: Membership;
  /** The answers received in the current round of hello requests. */
  answers: Map<NodeId, MemberHello>;
}

const STEPS = 400;
const NO_CHANGES: Membership = { admitted: {}, removed: [] };

/** Returns the violated invariant, or undefined. */
export function runFoundingSeed(seed: number): string | undefined {
  return new FoundingModel(seed).run();
}

class FoundingModel {
  readonly #random: SeededRandom;
  readonly #nodes: readonly ModelNode[];
  readonly #initial: readonly NodeId[];
  readonly #waitsForInit: boolean;
  readonly #clusters = new Map<string, Cluster>();
  #disks = 0;
  #hasFoundedInSilence = false;
  #violation: string | undefined;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    const count = 3 + this.#random.below(3);
    this.#nodes = Array.from({ length: count }, (_, i) => this.#emptyNode(nodeId(`node-${i + 1}`)));
    this.#initial = this.#nodes.slice(0, this.#oneIn(2) ? 1 : 3).map(({ id }) => id);
    this.#waitsForInit = this.#oneIn(2);
  }

  run(): string | undefined {
    for (let step = 0; step < STEPS && this.#violation === undefined; step++) {
      this.#step(this.#nodes[this.#random.below(this.#nodes.length)] as ModelNode);
      this.#checkMajorities();
    }
    return this.#violation;
  }

  #step(node: ModelNode): void {
    if (this.#oneIn(40)) Object.assign(node, this.#emptyNode(node.id));
    else if (!node.isRunning) node.isRunning = this.#oneIn(3);
    else if (this.#oneIn(15)) Object.assign(node, { isRunning: false, answers: new Map() });
    else if (node.cluster !== undefined) this.#work(node, node.cluster);
    else if (node.answers.size > 0 || this.#oneIn(4)) this.#decide(node);
    else this.#ask(node);
  }

  #ask(node: ModelNode): void {
    for (const { id, disk, isRunning, cluster, known } of this.#nodes) {
      if (id === node.id || !isRunning || this.#oneIn(10)) continue;
      const founders = cluster?.founders;
      node.answers.set(id, {
        disk,
        founders,
        clusterId: founders && clusterIdOf(founders),
        ...known,
      });
    }
  }

  #decide(node: ModelNode): void {
    const { id, disk, answers } = node;
    node.answers = new Map();
    const hasGivenUp = !this.#waitsForInit && this.#oneIn(10);
    const required = hasGivenUp ? this.#initial : this.#nodes.map((each) => each.id);
    // Operators repeat `kvstore init` at any time.
    const mayFound = !this.#waitsForInit || this.#oneIn(2);
    const decision = decideFounding(id, disk, this.#initial, answers, required, mayFound);
    if (!('founders' in decision)) return;
    const isNew = [...answers.values()].every(({ founders }) => founders === undefined);
    if (isNew && hasGivenUp && answers.size < this.#nodes.length - 1)
      this.#hasFoundedInSilence = true;
    node.cluster = this.#clusterOf(decision.founders);
    const former = node.cluster.disks.get(id) ?? disk;
    if (former !== disk) this.#violation = `F1: ${disk} takes part as ${id}, as ${former} did`;
    node.cluster.disks.set(id, disk);
  }

  /** A member catches up, and makes one change of members. */
  #work(node: ModelNode, cluster: Cluster): void {
    if (!this.#hasMajority(cluster, ({ isRunning }) => isRunning)) return;
    const { admitted, removed } = cluster.membership;
    if (!removed.includes(node.id)) node.known = cluster.membership;
    const other = this.#nodes[this.#random.below(this.#nodes.length)] as ModelNode;
    if (removed.includes(other.id)) return;
    const isMember = other.id in cluster.founders || other.id in admitted;
    if (!isMember && other.isRunning && other.cluster === undefined) {
      cluster.membership = { admitted: { ...admitted, [other.id]: other.disk }, removed };
    } else if (other.cluster === cluster && !cluster.voters.has(other.id)) {
      cluster.voters.add(other.id);
    } else if (isMember && other !== node && cluster.voters.has(node.id) && this.#oneIn(10)) {
      cluster.membership = { admitted, removed: [...removed, other.id] };
      cluster.voters.delete(other.id);
    }
  }

  #checkMajorities(): void {
    if (this.#hasFoundedInSilence) return;
    const able = [...this.#clusters.values()].filter((each) => this.#hasMajority(each, () => true));
    if (able.length < 2) return;
    const names = able.map(({ founders }) => JSON.stringify(founders));
    this.#violation ??= `F2: the clusters of ${names.join(' and ')} can both commit`;
  }

  #hasMajority(cluster: Cluster, counts: (node: ModelNode) => boolean): boolean {
    const voters = this.#nodes.filter(
      (node) => node.cluster === cluster && cluster.voters.has(node.id) && counts(node),
    );
    return 2 * voters.length > cluster.voters.size;
  }

  #clusterOf(founders: Cluster['founders']): Cluster {
    const id = clusterIdOf(founders);
    const cluster = this.#clusters.get(id) ?? {
      founders,
      voters: new Set(Object.keys(founders) as NodeId[]),
      disks: new Map<NodeId, string>(),
      membership: NO_CHANGES,
    };
    this.#clusters.set(id, cluster);
    return cluster;
  }

  #emptyNode(id: NodeId): ModelNode {
    const disk = `disk-${++this.#disks}`;
    return {
      id,
      disk,
      isRunning: false,
      cluster: undefined,
      known: NO_CHANGES,
      answers: new Map(),
    };
  }

  #oneIn(count: number): boolean {
    return this.#random.below(count) === 0;
  }
}
