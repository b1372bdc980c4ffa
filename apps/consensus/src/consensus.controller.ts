/** The control plane of a consensus process: its identity, its state and the members. */
import { Controller, Inject } from '@nestjs/common';
import { MessagePattern, Payload } from '@nestjs/microservices';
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
import { controlPattern, type Self } from '@kvstore/nest-kit';
import { GatewayBoard } from '@kvstore/sequencer';
import { logIndex } from '@kvstore/std';
import type { Consensus } from './consensus.ts';
import { CONSENSUS, CONSENSUS_SELF } from './consensus-tokens.ts';
import { ProtectionBoard } from './protection-board.ts';

@Controller()
export class ConsensusController {
  readonly #consensus: Consensus;
  readonly #self: Self;
  readonly #board = new GatewayBoard();
  readonly #protections = new ProtectionBoard(systemClock);

  constructor(@Inject(CONSENSUS) consensus: Consensus, @Inject(CONSENSUS_SELF) self: Self) {
    this.#consensus = consensus;
    this.#self = self;
  }

  @MessagePattern(controlPattern('consensus', 'hello'))
  async hello(@Payload() request: HelloRequest): Promise<Hello | undefined> {
    const hello = this.#self.hello(request);
    if (hello?.member === undefined || request.start === undefined) return hello;
    const forgotten = await this.#consensus.answerStart(decodeDiskStart(request.start));
    return { ...hello, member: { ...hello.member, ...(forgotten && { forgotten }) } };
  }

  @MessagePattern(controlPattern('consensus', 'status'))
  status(@Payload() request: StatusRequest): ConsensusStatus {
    const { sequencer, usage, onFeatureLevel, plainTraffic } = this.#consensus;
    const { timesOf, encryption, protection, flushTo, featureLevel } = request;
    if (featureLevel !== undefined) onFeatureLevel?.(featureLevel);
    const status = this.#consensus.status();
    if (flushTo !== undefined) {
      sequencer?.flushStorages(logIndex(flushTo));
      return status;
    }
    if (encryption !== undefined) {
      return { ...status, encryption: this.#consensus.encryption.answer(encryption) };
    }
    if (timesOf !== undefined) return { ...status, times: sequencer?.commits.timesOf(timesOf) };
    if (protection !== undefined)
      return { ...status, protections: this.#protections.exchange(protection) };
    return {
      ...this.#board.answer(request, status),
      usage: usage?.(),
      plainTraffic: plainTraffic?.(),
    };
  }

  @MessagePattern(controlPattern('consensus', 'members'))
  async members(@Payload() question: MemberQuestion): Promise<MemberReply> {
    const { sequencer } = this.#consensus;
    return sequencer?.answerAboutMembers(question) ?? { kind: 'not-leader', leader: undefined };
  }
}
