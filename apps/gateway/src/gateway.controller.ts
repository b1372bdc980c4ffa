/** The control plane of a gateway, which only answers `hello` with the gateway's identity. */
import { Controller, Inject } from '@nestjs/common';
import { MessagePattern, Payload } from '@nestjs/microservices';
import type { Hello, HelloRequest } from '@kvstore/contract';
import { controlPattern, Self } from '@kvstore/nest-kit';

@Controller()
export class GatewayController {
  readonly #self: Self;

  constructor(@Inject(Self) self: Self) {
    this.#self = self;
  }

  @MessagePattern(controlPattern('gateway', 'hello'))
  hello(@Payload() request: HelloRequest): Hello | undefined {
    return this.#self.hello(request);
  }
}
