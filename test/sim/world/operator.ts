/**
 * A simulated operator. Through a random gateway it adds, removes and promotes members, sets
 * priorities and transfers leadership, regardless of ongoing faults. Requests state the desired
 * result, and most are refused.
 */
import type { MemberRequest } from '@kvstore/contract';
import { type Configuration, NO_CONFIGURATION, replicasOf } from '@kvstore/raft';
import type { NodeId } from '@kvstore/std';
import type { Dice } from './dice.ts';
import { type FaultAtlas, FaultClass } from './faults/fault-atlas.ts';
import type { Scheduler } from './scheduler.ts';
import type { SimCluster } from './sim-cluster.ts';
import type { SimProcess } from './sim-process.ts';

/** No member is removed below this cluster size. */
const MEMBERS_MIN = 3;
const TIMEOUT_MS = 1_500;
/** `TIMEOUT_MS` on a clock that is 10 % slow, plus the time of a leadership transfer. */
const OVER_AFTER_US = 2_100_000;

const DONE: Readonly<Record<MemberRequest['kind'], FaultClass | undefined>> = {
  add: FaultClass.memberAdded,
  remove: FaultClass.memberRemoved,
  promote: FaultClass.memberPromoted,
  priority: FaultClass.priorityChanged,
  transfer: FaultClass.transfer,
  list: undefined,
};

export class Operator {
  readonly #scheduler: Scheduler;
  readonly #cluster: SimCluster;
  readonly #atlas: FaultAtlas;
  readonly #tell: (what: string) => void;
  #overAtUs = 0;
  readonly #open = new Set<{ readonly process: SimProcess }>();

  constructor(
    scheduler: Scheduler,
    cluster: SimCluster,
    atlas: FaultAtlas,
    tell: (what: string) => void,
  ) {
    this.#scheduler = scheduler;
    this.#cluster = cluster;
    this.#atlas = atlas;
    this.#tell = tell;
  }

  /** The time by which the last request can have no further effect, even if its gateway has died. */
  get overAtUs(): number {
    return this.#overAtUs;
  }

  /** The number of pending requests. */
  get waiting(): number {
    return [...this.#open].filter(({ process }) => process.isAlive).length;
  }

  change(dice: Dice, leader: NodeId): void {
    const request = this.#changeOf(dice, leader);
    if (request !== undefined) this.#ask(dice, request);
  }

  /**
   * Requests a change before the new leader has committed anything or learned the state of the
   * storages. Gateways learn of a new leader later, so they would rarely hit this moment.
   */
  changeAtOnce(dice: Dice, leader: NodeId): void {
    const request = this.#changeOf(dice, leader);
    if (request === undefined) return;
    this.#overAtUs = Math.max(this.#overAtUs, this.#scheduler.nowUs + OVER_AFTER_US);
    this.#tell(`asked of ${leader}, which has just been elected: ${request.kind}`);
    this.#cluster.askMember(this.#cluster.nodeOf(leader), request, TIMEOUT_MS);
  }

  #changeOf(dice: Dice, leader: NodeId): MemberRequest | undefined {
    const members = replicasOf(this.#configurationOf(leader));
    const others = this.#cluster.nodeIds.filter((id) => !members.includes(id));
    const { learners, joining } = this.#configurationOf(leader);
    const candidates = [...learners, ...joining];
    const member = dice.pick(members);
    const isJoining = candidates.length > 0 && dice.chance(0.6);
    const kind = isJoining ? 'promote' : dice.pick(['add', 'add', 'remove', 'priority'] as const);
    switch (kind) {
      case 'add':
        return others.length > 0 ? { kind, node: dice.pick(others) } : undefined;
      case 'priority':
        return { kind, node: member, priority: dice.below(3) };
      case 'promote':
        return { kind, node: dice.pick(candidates) };
      case 'remove':
        return members.length >= MEMBERS_MIN ? { kind, node: member } : undefined;
    }
  }

  transfer(dice: Dice, leader: NodeId): void {
    this.#ask(dice, {
      kind: 'transfer',
      node: dice.pick(replicasOf(this.#configurationOf(leader))),
    });
  }

  #configurationOf(leader: NodeId): Configuration {
    return this.#cluster.nodeOf(leader).sequencer?.configuration ?? NO_CONFIGURATION;
  }

  /** If the gateway dies, the outcome of the request stays unknown. */
  #ask(dice: Dice, request: MemberRequest): void {
    const { process, client } = dice.pick(this.#cluster.gateways);
    if (process?.isAlive !== true || client === undefined) return;
    const what = `${request.kind} ${'node' in request ? request.node : ''}`;
    this.#tell(`asked of ${process.machine}: ${what}`);
    const open = { process };
    this.#open.add(open);
    this.#overAtUs = this.#scheduler.nowUs + OVER_AFTER_US;
    client.admin.members(request, TIMEOUT_MS).then(
      (reply) => {
        this.#open.delete(open);
        const fault = DONE[request.kind];
        if (reply.kind === 'members' && fault !== undefined) this.#atlas.count(fault);
        const outcome = reply.kind === 'failure' ? `${reply.code} ${reply.detail}` : 'it is so';
        this.#tell(`${what}: ${outcome}`);
      },
      (error: unknown) => this.#cluster.fail(error),
    );
  }
}
