/** `ConsensusControl` as Nest's message patterns. */
import { Controller, Inject } from '@nestjs/common';
import { MessagePattern, Payload } from '@nestjs/microservices';
import type {
  ConsensusStatus,
  Hello,
  HelloRequest,
  MemberQuestion,
  MemberReply,
  StatusRequest,
} from '@kvstore/contract';
import { controlPattern } from '@kvstore/nest-kit';
import { ConsensusControl } from './consensus-control.ts';

@Controller()
export class ConsensusController {
  readonly #control: ConsensusControl;

  constructor(@Inject(ConsensusControl) control: ConsensusControl) {
    this.#control = control;
  }

  @MessagePattern(controlPattern('consensus', 'hello'))
  hello(@Payload() request: HelloRequest): Promise<Hello | undefined> {
    return this.#control.hello(request);
  }

  @MessagePattern(controlPattern('consensus', 'status'))
  status(@Payload() request: StatusRequest): ConsensusStatus {
    return this.#control.status(request);
  }

  @MessagePattern(controlPattern('consensus', 'members'))
  members(@Payload() question: MemberQuestion): Promise<MemberReply> {
    return this.#control.members(question);
  }
}
