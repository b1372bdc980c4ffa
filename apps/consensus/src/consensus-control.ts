/**
 * The control plane of a consensus service: answers requests about its identity, its state and the
 * cluster's members. The status request also carries reports and commands, which `status` lists.
 */
import { hostname } from 'node:os';
import {
  type ConsensusStatus,
  decodeDiskStart,
  type Hello,
  type HelloRequest,
  type MemberQuestion,
  type MemberReply,
  type StatusRequest,
} from '@kvstore/contract';
import { systemClock } from '@kvstore/lifecycle';
import { Self } from '@kvstore/nest-kit';
import { dataKeyText, type NodeContext, storedSecrets } from '@kvstore/process';
import { GatewayBoard } from '@kvstore/sequencer';
import { type Clock, logIndex } from '@kvstore/std';
import type { Consensus } from './consensus.ts';
import { ProtectionBoard } from './protection-board.ts';

export class ConsensusControl {
  readonly self: Self;
  readonly consensus: Consensus;
  readonly #dataPath: string;
  readonly #clock: Clock;
  /**
   * The two boards collect what each gateway reports about itself in its status requests, and pass
   * it on in the replies. `#protectionBoard` handles only the field `protection`.
   */
  readonly #gatewayBoard = new GatewayBoard();
  readonly #protectionBoard = new ProtectionBoard(systemClock);

  /** `link` is the address at which other members can open direct links to this process. */
  constructor(consensus: Consensus, context: NodeContext, link?: string) {
    this.consensus = consensus;
    this.#dataPath = context.dataPath;
    this.#clock = context.clock;
    this.self = selfOf(context, consensus, link);
  }

  /**
   * Reports this member's identity.
   *
   * A caller that is starting also announces its start, and members remember each other's starts.
   * If this member remembers a start that the caller's disk does not record, that disk is an older
   * copy. The reply then has the missing start in `forgotten`.
   */
  async hello(request: HelloRequest): Promise<Hello | undefined> {
    const hello = this.self.hello(request);
    if (hello?.member === undefined || request.start === undefined) return hello;
    const forgotten = await this.consensus.answerStart(decodeDiskStart(request.start));
    return { ...hello, member: { ...hello.member, ...(forgotten && { forgotten }) } };
  }

  /**
   * Returns the member's status. The request may also carry these fields:
   *   - `init` is the permission from `kvstore init` to found the cluster.
   *   - `releasesBackupHold` gives up the log that no backup has archived.
   *
   * Each of the following fields gets a shorter reply, without details such as the host and the
   * warnings. If several are set, only the first is handled.
   *   - `flushTo` makes the storages flush up to that log index.
   *   - `encryption` is an encryption command.
   *   - `clock` is the caller's clock, for clock synchronization.
   *   - `timesOf` asks for the commit times of entries, for traces.
   *   - `protection` reports whether a gateway requires credentials.
   */
  status(request: StatusRequest): ConsensusStatus {
    const { sequencer, usage, plainTraffic } = this.consensus;
    const { timesOf, encryption, protection, flushTo, init } = request;
    if (request.releasesBackupHold === true) sequencer?.releaseBackupHold();
    const status = this.consensus.status();
    if (init !== undefined)
      this.consensus.lastInitRequest = { id: init, atMs: this.#clock.monotonicMs() };
    if (flushTo !== undefined) {
      sequencer?.flushStorages(logIndex(flushTo));
      return status;
    }
    if (encryption !== undefined) {
      // A reseal (re-encryption of the data) arrives as up to three requests: 'check', optionally
      // 'discard-unarchived', and then 'reseal'. So 'check' clears the flag that an earlier reseal
      // may have set.
      if (encryption === 'check') this.consensus.logEncryption.discardsUnarchived = false;
      if (encryption === 'discard-unarchived')
        this.consensus.logEncryption.discardsUnarchived = true;
      const state = this.consensus.encryption.handleRequest(encryption);
      return { ...status, encryption: { ...state, plainSecrets: storedSecrets(this.#dataPath) } };
    }
    if (request.clock !== undefined)
      return { ...status, time: sequencer?.clocks?.exchangeTime(request.clock) };
    if (timesOf !== undefined) return { ...status, times: sequencer?.commits.timesOf(timesOf) };
    if (protection !== undefined)
      return { ...status, protections: this.#protectionBoard.exchange(protection) };
    return {
      ...this.#gatewayBoard.answer(request, status),
      host: hostname(),
      founding: this.consensus.founding,
      foundedBy: this.consensus.foundedBy,
      otherStore: this.consensus.otherStoreAlarm?.detail,
      wrongClocks: sequencer?.clocks?.wrongClocks,
      time: sequencer?.clocks?.time,
      foundsWith: this.consensus.foundsWith,
      usage: usage?.(),
      plainTraffic: plainTraffic?.(),
      warnings: this.consensus.warnings(),
      archiveBytes: this.consensus.archive?.storedBytes(),
    };
  }

  async members(question: MemberQuestion): Promise<MemberReply> {
    const { sequencer } = this.consensus;
    return sequencer?.handleMemberRequest(question) ?? { kind: 'not-leader', leader: undefined };
  }
}

/**
 * Creates the object that answers `hello`. The callback gives this member's current identity.
 * `admitted` maps each member that joined after the founding to the name of its disk.
 */
function selfOf(
  { node, directory, keyring }: NodeContext,
  consensus: Consensus,
  link: string | undefined,
): Self {
  return new Self('consensus', node, () => {
    const { disk, clusterId, founders } = directory.identity;
    const { disks = [], removed = [] } = consensus.sequencer?.committedConfiguration ?? {};
    const admitted = Object.fromEntries(disks.map((each) => [each.node, each.disk]));
    const { term } = consensus.status();
    const start = consensus.stores.starts.ownStart;
    return {
      disk,
      clusterId,
      founders,
      admitted,
      removed,
      term,
      start,
      ...(link !== undefined && { link }),
      ...(clusterId === undefined && consensus.awaitsFirstAnswer && { isStarting: true }),
      ...(keyring !== undefined && { dataKey: dataKeyText(keyring) }),
    };
  });
}
