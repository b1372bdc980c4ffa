/**
 * Checks what consensus sends to other processes (I19, S1, S2): entries that it serves,
 * announcements, answers to proposals and granted read indexes.
 */
import {
  decodeCommitNotice,
  decodeLive,
  decodeAnnouncement,
  decodeProposeReply,
  decodePullReply,
  decodeReadIndexReply,
  FrameKind,
  type LogEntry,
  RefusalReason,
  TERM_REPLY,
} from '@kvstore/contract';
import type { NodeId } from '@kvstore/std';
import { type FaultAtlas, FaultClass } from '../world/faults/fault-atlas.ts';
import type { SimProcess } from '../world/sim-process.ts';
import type { PeekedFrame } from './frame-bytes.ts';
import type { Ghost } from './ghost.ts';
import type { LeaseInvariants } from './lease-invariants.ts';
import type { Ledger } from './ledger.ts';
import type { MembershipInvariants } from './membership-invariants.ts';

export class ServiceInvariants {
  readonly #ghost: Ghost;
  readonly #ledger: Ledger;
  readonly #members: MembershipInvariants;
  readonly #leases: LeaseInvariants;
  readonly #atlas: FaultAtlas;
  /** The acknowledged index at the time of each read index request. */
  readonly #askedAt = new Map<string, number>();

  constructor(
    ghost: Ghost,
    ledger: Ledger,
    atlas: FaultAtlas,
    told: { readonly members: MembershipInvariants; readonly leases: LeaseInvariants },
  ) {
    this.#members = told.members;
    this.#leases = told.leases;
    this.#atlas = atlas;
    this.#ghost = ghost;
    this.#ledger = ledger;
  }

  /** `commitIndex` is the sender's own commit index. */
  sent(
    from: SimProcess,
    { kind, body }: PeekedFrame,
    exchange: string | undefined,
    commitIndex: number,
  ): void {
    switch (kind) {
      case FrameKind.live:
        this.#served(from, [decodeLive(body).entry], commitIndex);
        return;
      case FrameKind.pullReply:
        this.#served(from, decodePullReply(body).entries, commitIndex);
        return;
      case FrameKind.commitNotice:
        this.#notified(from, body, commitIndex);
        return;
      case FrameKind.announcement:
        this.#marked(from, body);
        return;
      case FrameKind.proposeReply:
        this.#answered(from, body);
        return;
      case FrameKind.readIndex:
        this.#askedAt.set(exchange as string, this.#ghost.acknowledgedIndex);
        return;
      case FrameKind.readIndexReply:
        this.#granted(from, body, exchange as string);
        return;
      case FrameKind.termReply:
        this.#claimed(from, body);
        return;
      default:
    }
  }

  #served(from: SimProcess, entries: readonly LogEntry[], commitIndex: number): void {
    for (const { index, chain } of entries) {
      this.#leases.tells(from.machine as NodeId, index);
      const isCommitted = this.#ghost.committed[index - 1]?.chain === chain;
      this.#ledger.expect('S1', isCommitted && index <= commitIndex, () => {
        return `${from.machine} serves entry ${index}, its commit index is ${commitIndex}, ${isCommitted ? '' : 'and it is not committed'}`;
      });
    }
  }

  #notified(from: SimProcess, body: Uint8Array, commitIndex: number): void {
    const { lastIndex } = decodeCommitNotice(body);
    this.#leases.tells(from.machine as NodeId, lastIndex);
    this.#ledger.expect('S1', lastIndex <= commitIndex, () => {
      return `${from.machine} sends a notice of entry ${lastIndex}, its commit index is ${commitIndex}`;
    });
  }

  #marked(from: SimProcess, body: Uint8Array): void {
    const { commitIndex, chain, cutPoint } = decodeAnnouncement(body);
    this.#members.announced(from.machine as NodeId, cutPoint);
    this.#leases.tells(from.machine as NodeId, commitIndex);
    this.#ledger.expect('S2', this.#ghost.committed[commitIndex - 1]?.chain === chain, () => {
      return `${from.machine} announces ${commitIndex}, which is not committed so`;
    });
  }

  #answered(from: SimProcess, body: Uint8Array): void {
    const reply = decodeProposeReply(body);
    if (reply.kind === 'refused' && reply.reason === RefusalReason.diskFull) {
      this.#atlas.count(FaultClass.diskFullRefusal);
    }
    if (reply.kind !== 'committed') return;
    this.#leases.tells(from.machine as NodeId, reply.index);
    this.#ledger.expect('I15', reply.index <= this.#ghost.committed.length, () => {
      return `${from.machine} acknowledges entry ${reply.index}, which is not committed`;
    });
    this.#ghost.acknowledgedIndex = Math.max(this.#ghost.acknowledgedIndex, reply.index);
  }

  #claimed(from: SimProcess, body: Uint8Array): void {
    const { term, unconfirmed } = TERM_REPLY.decode(body);
    if (unconfirmed === undefined) return;
    const { index } = unconfirmed;
    this.#leases.tells(from.machine as NodeId, index);
    this.#ledger.expect('I19', this.#ghost.committed[index - 1]?.term === term, () => {
      return `${from.machine} names the read index ${index}, which is no committed entry of its term ${term}`;
    });
  }

  #granted(from: SimProcess, body: Uint8Array, exchange: string): void {
    const reply = decodeReadIndexReply(body);
    if (reply.kind !== 'granted') return;
    this.#leases.tells(from.machine as NodeId, reply.index);
    const asked = this.#askedAt.get(exchange) ?? 0;
    this.#ledger.expect('I19', reply.index >= asked, () => {
      return `${from.machine} grants a read at ${reply.index} that was asked for when ${asked} was acknowledged`;
    });
  }
}
