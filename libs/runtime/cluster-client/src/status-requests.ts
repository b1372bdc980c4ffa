/**
 * Asks the members' processes for their status. A status request doubles as the carrier for clocks,
 * encryption requests and the gateways' reports.
 */
import {
  type Bus,
  type ConsensusStatus,
  ControlOperation,
  FEATURE_LEVEL,
  type FrameCodec,
  type GatewayClaim,
  SenderRole,
  type StatusRequest,
  type StorageStatus,
  type Subjects,
  tryRequestControl,
} from '@kvstore/contract';
import type { NodeId } from '@kvstore/std';
import type { NodeStatus } from './kv-cluster.ts';
import type { Routing } from './routing.ts';
import type { SessionKeeper } from './session-keeper.ts';

interface StatusRequestsOptions {
  readonly gateway: string;
  readonly levelLimit: number | undefined;
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly routing: Routing;
  readonly sessions: SessionKeeper;
  /** Gets each storage's level at once, so that a silent member delays no request. */
  readonly onLevel: (level: number) => void;
}

export class StatusRequests {
  readonly #options: StatusRequestsOptions;
  /**
   * The host that each node last reported, so that the status can name it while the node does not
   * answer.
   */
  readonly #hosts = new Map<NodeId, string>();

  constructor(options: StatusRequestsOptions) {
    this.#options = options;
  }

  /**
   * This gateway's description of itself for other processes: its sessions, and the highest feature
   * level that it supports or allows.
   */
  get ownClaim(): GatewayClaim | undefined {
    const { current, formerIds: formerSessions } = this.#options.sessions;
    const { gateway: name, levelLimit } = this.#options;
    const level =
      levelLimit === undefined ? { knows: FEATURE_LEVEL } : { knows: levelLimit, isHeld: true };
    return current && { name, session: current.id, ...level, formerSessions };
  }

  ofMembers(timeoutMs: number, extraFields: StatusRequest = {}): Promise<readonly NodeStatus[]> {
    const request = { gateway: this.ownClaim, ...extraFields };
    return Promise.all(
      this.#options.routing.members.map((node) => this.#ofNode(node, request, timeoutMs)),
    );
  }

  ofProcess<Status>(
    role: SenderRole,
    node: NodeId,
    request: StatusRequest,
    timeoutMs: number,
  ): Promise<Status | undefined> {
    const { bus, frames, subjects } = this.#options;
    const subject = subjects.control(role, node, ControlOperation.status);
    return tryRequestControl(bus, frames, subject, request, timeoutMs);
  }

  async #ofNode(node: NodeId, request: StatusRequest, timeoutMs: number): Promise<NodeStatus> {
    const [consensus, storage] = await Promise.all([
      this.ofProcess<ConsensusStatus>(SenderRole.consensus, node, request, timeoutMs),
      this.ofProcess<StorageStatus>(SenderRole.storage, node, request, timeoutMs),
    ]);
    // The storage's list may include sessions that this process registered without receiving the
    // outcome.
    this.#options.sessions.claimOwnSessions(storage?.sessions ?? []);
    if (storage?.featureLevel !== undefined) this.#options.onLevel(storage.featureLevel);
    if (consensus?.host !== undefined) this.#hosts.set(node, consensus.host);
    return { node, host: this.#hosts.get(node), consensus, storage };
  }
}
