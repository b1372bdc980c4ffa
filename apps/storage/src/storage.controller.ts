/** The control plane of a storage process: its identity and its state. */
import { Controller, Inject } from '@nestjs/common';
import { MessagePattern, Payload } from '@nestjs/microservices';
import type { Hello, HelloRequest, StatusRequest, StorageStatus } from '@kvstore/contract';
import { controlPattern, type Self } from '@kvstore/nest-kit';
import type { Replica } from '@kvstore/replica';
import { UsageWatch } from './capacity/usage-watch.ts';
import { REPLICA, STORAGE_SELF } from './storage-tokens.ts';

@Controller()
export class StorageController {
  readonly #replica: Replica;
  readonly #self: Self;
  readonly #watch: UsageWatch;

  constructor(
    @Inject(REPLICA) replica: Replica,
    @Inject(STORAGE_SELF) self: Self,
    @Inject(UsageWatch) watch: UsageWatch,
  ) {
    this.#replica = replica;
    this.#self = self;
    this.#watch = watch;
  }

  @MessagePattern(controlPattern('storage', 'hello'))
  hello(@Payload() request: HelloRequest): Hello | undefined {
    return this.#self.hello(request);
  }

  @MessagePattern(controlPattern('storage', 'status'))
  status(@Payload() { timesOf }: StatusRequest): StorageStatus {
    const replica = this.#replica;
    if (timesOf !== undefined) return { ...replica.status(), times: replica.times.of(timesOf) };
    const watch = this.#watch;
    return { ...replica.statusWithSessions(), usage: watch.usage(), capacity: watch.capacity() };
  }
}
