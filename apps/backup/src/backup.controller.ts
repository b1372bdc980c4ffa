/** The control plane of a backup service: reports its identity and its backups, and accepts job requests. */
import { Controller, Inject } from '@nestjs/common';
import { MessagePattern, Payload } from '@nestjs/microservices';
import type { AddressedBackupRequest, BackupAnswer, Hello, HelloRequest } from '@kvstore/contract';
import { controlPattern } from '@kvstore/nest-kit';
import { answerBackupRequest } from './backup-report.ts';
import { BackupRunner } from './backup-runner.ts';

@Controller()
export class BackupController {
  readonly #backup: BackupRunner;

  constructor(@Inject(BackupRunner) backup: BackupRunner) {
    this.#backup = backup;
  }

  @MessagePattern(controlPattern('backup', 'hello'))
  hello(@Payload() request: HelloRequest): Hello | undefined {
    return this.#backup.self.hello(request);
  }

  @MessagePattern(controlPattern('backup', 'backup'))
  backup(@Payload() request: AddressedBackupRequest): Promise<BackupAnswer> {
    return answerBackupRequest(this.#backup.opened, request);
  }
}
