/**
 * A model of Kubernetes and of the store, as far as the operator sees them. Controllers, pods and
 * nodes advance by single seeded events. Every effect of an operator is checked against the true
 * state, and broken invariants are recorded in `violations`.
 */
import type { Dice } from '@kvstore/testing';
import {
  type Membership,
  type ObjectState,
  type Spec,
  type Waiting,
  waiting,
  type Workload,
} from './observation.ts';
import { BudgetError, ConflictError, type StoredRoster } from './reconcile.ts';
import { firstRoster, type Roster } from './roster.ts';

type Stored = { -readonly [Field in keyof ObjectState]: ObjectState[Field] };

interface Pod extends Stored {
  readonly image: number;
  /** Set when the pod starts. */
  process?: { readonly node: string; readonly disk: string } | undefined;
  isAvailable: boolean;
}

interface Member {
  readonly disk: string;
  isVoter: boolean;
  isCaughtUp: boolean;
}

export const REPLICAS_MAX = 6;

export class Model {
  spec: Spec = { statefulSet: 'kv', replicas: 3 };
  /** The image version. A negative version fails to start. */
  image = 0;
  /** Pods from this ordinal on cannot be scheduled. */
  machines = REPLICAS_MAX;
  clusterId = 'first';
  leader = 'node-1';
  /**
   * True while applying an effect that was decided before the latest fault or election, which no
   * operator can foresee.
   */
  isOvertaken = false;
  faults = 0;
  /** A drain has used up the disruption budget. */
  isDraining = false;
  /** The store's reasons against stopping any node. */
  objections: readonly string[] = [];
  tooOld: string | undefined;
  stored: StoredRoster;
  readonly pods: (Pod | undefined)[] = [];
  readonly claims: (Stored | undefined)[] = [];
  readonly members = new Map<string, Member>();
  readonly removed = new Set<string>();
  /** The effects so far, such as `remove node-3`. */
  readonly effects: string[] = [];
  readonly violations: string[] = [];
  readonly #assigned = new Set<string>();
  #set = { replicas: 3, resourceVersion: '0' };
  #version = 0;

  constructor() {
    const nodes = ['node-1', 'node-2', 'node-3'];
    this.stored = { roster: firstRoster(nodes), resourceVersion: '0', isPublished: false };
    for (const [ordinal, node] of nodes.entries()) {
      const disk = (this.claims[ordinal] = this.#create(ordinal)).uid;
      this.pods[ordinal] = {
        ...this.#create(ordinal),
        image: 0,
        process: { node, disk },
        isAvailable: true,
      };
      this.members.set(node, { disk, isVoter: true, isCaughtUp: true });
      this.#assigned.add(node);
    }
  }

  get voters(): string[] {
    return [...this.members].flatMap(([node, { isVoter }]) => (isVoter ? [node] : []));
  }

  /** One event of a controller, a kubelet or a node. */
  tick(dice: Dice): void {
    const ordinal = dice.below(REPLICAS_MAX);
    const [pod, claim] = [this.pods[ordinal], this.claims[ordinal]];
    const isWanted = ordinal < this.#set.replicas;
    if (this.#hasMajority && !this.#podOf(this.leader)) {
      this.leader = dice.pick(this.voters.filter((node) => this.#podOf(node)));
      this.faults++;
    } else if (claim?.isDeleting && !pod) this.claims[ordinal] = undefined;
    else if (pod?.isDeleting) {
      this.#stop(pod);
      this.pods[ordinal] = undefined;
    } else if (!isWanted) this.#change(pod, { isDeleting: true });
    else if (!claim) this.claims[ordinal] = this.#create(ordinal);
    else if (!pod)
      this.pods[ordinal] = { ...this.#create(ordinal), image: this.image, isAvailable: false };
    else if (ordinal < this.machines && pod.image >= 0) this.#runPod(ordinal, pod, claim);
  }

  crash(ordinal: number): void {
    this.faults++;
    this.#stop(this.pods[ordinal]);
  }

  /** Makes a node lag while its pod stays ready. */
  lag(node: string): void {
    this.faults++;
    const member = this.members.get(node);
    if (member) member.isCaughtUp = false;
  }

  loseVolume(ordinal: number, withPod = true): void {
    this.faults++;
    this.#change(this.claims[ordinal], { isDeleting: true });
    if (withPod) this.#change(this.pods[ordinal], { isDeleting: true });
  }

  readRoster(): StoredRoster {
    return this.stored;
  }

  writeRoster(roster: Roster, resourceVersion: string): void {
    if (resourceVersion !== this.stored.resourceVersion) throw new ConflictError();
    for (const [ordinal, { node }] of roster.slots.entries()) {
      const isKept = node === this.stored.roster.slots[ordinal]?.node;
      this.#check(isKept || !this.#assigned.has(node), `${node} is assigned twice`);
      this.#assigned.add(node);
    }
    this.stored = { roster, resourceVersion: String(++this.#version), isPublished: true };
  }

  readWorkload(): Workload {
    const pods = this.pods.map(
      (pod) => pod && { ...pod, isStarted: !!pod.process, isOutdated: pod.image !== this.image },
    );
    const claims = this.claims.map((claim) => claim && { ...claim });
    return { ...this.#set, isSynced: true, pods, claims };
  }

  scale(replicas: number, resourceVersion: string): void {
    if (resourceVersion !== this.#set.resourceVersion) throw new ConflictError();
    this.#check(
      !this.claims.slice(replicas).some((claim) => this.#ownerOf(claim)),
      'a member loses its pod',
    );
    this.#set = { replicas, resourceVersion: String(++this.#version) };
    this.effects.push(`scale ${replicas}`);
  }

  evictPod(target: ObjectState): void {
    if (this.isDraining) throw new BudgetError();
    const pod = this.pods.find((each) => each?.uid === target.uid);
    if (pod === undefined) throw new ConflictError();
    if (!pod.isDeleting) this.#endPod('evict-pod', pod);
  }

  deletePod(target: ObjectState): void {
    const node = this.#endPod('delete-pod', target);
    this.#check(node === undefined || this.isOvertaken, `${node} is stopped past the budget`);
  }

  deleteClaim(target: ObjectState): void {
    const claim = this.#find(this.claims, target);
    this.#check(!this.#ownerOf(claim), 'a member loses its claim');
    this.#change(claim, { isDeleting: true });
    this.effects.push(`delete-claim ${claim.name}`);
  }

  read(): Membership | Waiting {
    if (!this.#hasMajority || !this.#podOf(this.leader)) return waiting('NoMajority', '');
    const members = [...this.members].map(([node, member]) => ({
      node,
      ...member,
      isUp: !!this.#podOf(node),
    }));
    return {
      kind: 'members',
      clusterId: this.clusterId,
      leader: this.leader,
      members,
      problems: [],
    };
  }

  upgradeObstacle(): string | undefined {
    return this.tooOld;
  }

  reasonsNotToStop(): readonly string[] {
    return this.objections;
  }

  add(node: string): boolean {
    if (this.removed.has(node)) return false;
    if (this.members.has(node)) return true;
    const disk = this.pods.find((pod) => pod?.process?.node === node)?.process?.disk;
    if (disk === undefined || !this.#hasMajority) throw new Error('unavailable');
    this.members.set(node, { disk, isVoter: false, isCaughtUp: false });
    this.effects.push(`add ${node}`);
    return true;
  }

  remove(node: string): void {
    if (!this.members.has(node)) return;
    const others = this.voters.filter((each) => each !== node);
    if (!this.#hasMajority || !this.#isMajorityUp(others)) throw new Error('no majority');
    if (this.voters.includes(node) && this.#podOf(node)) this.#checkDisruption(node);
    this.members.delete(node);
    this.removed.add(node);
    this.effects.push(`remove ${node}`);
  }

  transfer(node: string): void {
    if (!this.#hasMajority || !this.#podOf(node)) throw new Error('unavailable');
    if (node === this.leader) return;
    this.leader = node;
    this.effects.push(`transfer ${node}`);
  }

  /** Returns the voter that the pod was running. */
  #endPod(effect: string, target: ObjectState): string | undefined {
    const pod = this.#find(this.pods, target);
    const node = this.voters.find((each) => this.#podOf(each) === pod);
    if (node !== undefined) this.#checkDisruption(node);
    this.#change(pod, { isDeleting: true });
    this.effects.push(`${effect} ${pod.name}`);
    return node;
  }

  #runPod(ordinal: number, pod: Pod, claim: Stored): void {
    const node = pod.process?.node ?? this.stored.roster.slots[ordinal]?.node;
    if (node === undefined) return;
    if (!pod.process) {
      // A failed node may come back while its removal is in flight.
      if (this.stored.roster.slots[ordinal]?.phase === 'leaving') this.faults++;
      return this.#change(pod, { process: { node, disk: claim.uid } });
    }
    const member = this.members.get(node);
    if (member?.disk !== claim.uid || !this.#hasMajority) return;
    if (!member.isCaughtUp) member.isCaughtUp = true;
    else if (!pod.isAvailable) this.#change(pod, { isAvailable: true });
    else member.isVoter = true;
  }

  #stop(pod: Pod | undefined): void {
    const member = this.members.get(pod?.process?.node ?? '');
    if (member) member.isCaughtUp = false;
    this.#change(pod, { process: undefined, isAvailable: false });
  }

  #checkDisruption(node: string): void {
    if (this.isOvertaken) return;
    for (const other of this.voters.filter((each) => each !== node)) {
      const isWell =
        this.members.get(other)?.isCaughtUp === true && !this.#podOf(other)?.isDeleting;
      this.#check(isWell, `${node} is disrupted while ${other} is behind`);
    }
  }

  #check(holds: boolean, violation: string): void {
    if (!holds) this.violations.push(violation);
  }

  get #hasMajority(): boolean {
    return this.#isMajorityUp(this.voters);
  }

  #isMajorityUp(voters: readonly string[]): boolean {
    return 2 * voters.filter((node) => this.#podOf(node)).length > voters.length;
  }

  /** Returns undefined if the member is down. */
  #podOf(node: string): Pod | undefined {
    const disk = this.members.get(node)?.disk;
    return this.pods.find((pod) => pod?.process?.node === node && pod.process.disk === disk);
  }

  #ownerOf(claim: Stored | undefined): Member | undefined {
    return [...this.members.values()].find(({ disk }) => disk === claim?.uid);
  }

  #create(ordinal: number): Stored {
    const uid = String(++this.#version);
    return { name: `kv-${ordinal}`, uid, resourceVersion: uid, isDeleting: false };
  }

  #change(object: Stored | undefined, fields: Partial<Pod>): void {
    if (object) Object.assign(object, fields, { resourceVersion: String(++this.#version) });
  }

  #find(objects: readonly (Stored | undefined)[], { resourceVersion }: ObjectState): Stored {
    const found = objects.find((each) => each?.resourceVersion === resourceVersion);
    if (found === undefined) throw new ConflictError();
    return found;
  }
}
