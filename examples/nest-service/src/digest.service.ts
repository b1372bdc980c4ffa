/** A nightly job that may outlast a deploy. An instance that starts meanwhile takes it over. */
import { Inject, Injectable, Logger } from '@nestjs/common';
import { Cron, CronExpression } from '@nestjs/schedule';
import { Once, type ScheduledRun } from 'kvstore/client/nest-jobs';
import { Mailer } from './mailer.ts';
import { UsersService } from './users.service.ts';

const SCHEDULE = process.env['DIGEST_CRON'] ?? CronExpression.EVERY_DAY_AT_3AM;

@Injectable()
export class DigestService {
  private readonly logger = new Logger(DigestService.name);

  constructor(
    @Inject(UsersService) private readonly users: UsersService,
    @Inject(Mailer) private readonly mailer: Mailer,
  ) {}

  @Cron(SCHEDULE, { timeZone: 'UTC', waitForCompletion: true })
  @Once('digest', { period: '1d' })
  async send({ tick, signal, complete }: ScheduledRun): Promise<void> {
    const users = await this.users.count();
    const mail = { to: 'team@example.com', subject: `We have ${users} users` };
    await this.mailer.send(mail, `digest/${tick}`, signal);
    await complete((tx) => tx.put(`digests/${tick}`, { users }, { ttl: '30d' }));
    this.logger.log(`Sent the digest of ${tick}`);
  }
}
