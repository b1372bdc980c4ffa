/** The control plane of a backup service: reports its identity and its backups, and accepts job requests. */
import { Controller, Inject } from '@nestjs/common';
import { MessagePattern, Payload } from '@nestjs/microservices';
import type { AddressedBackupRequest, BackupAnswer, Hello, HelloRequest } from '@kvstore/contract';
import { controlPattern, type Self } from '@kvstore/nest-kit';
import { answerBackupRequest } from './backup-report.ts';
import { BACKUP_SELF, BACKUPS } from './backup-tokens.ts';
import type { OpenedService } from './open-service.ts';

@Controller()
export class BackupController {
  readonly #opened: OpenedService;
  readonly #self: Self;

  constructor(@Inject(BACKUPS) opened: OpenedService, @Inject(BACKUP_SELF) self: Self) {
    this.#opened = opened;
    this.#self = self;
  }

  @MessagePattern(controlPattern('backup', 'hello'))
  hello(@Payload() request: HelloRequest): Hello | undefined {
    return this.#self.hello(request);
  }

  @MessagePattern(controlPattern('backup', 'backup'))
  backup(@Payload() request: AddressedBackupRequest): Promise<BackupAnswer> {
    return answerBackupRequest(this.#opened, request);
  }
}
