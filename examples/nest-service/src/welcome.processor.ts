/** Sends the welcome mails. If this instance dies, another one takes over its jobs. */
import { Inject } from '@nestjs/common';
import type { Job } from 'kvstore/client';
import { type JobProcessor, Processor } from 'kvstore/client/nest-jobs';
import { Mailer } from './mailer.ts';

export interface Welcome {
  readonly userId: string;
  readonly email: string;
}

export const WELCOME_QUEUE = 'welcome';

@Processor(WELCOME_QUEUE, { concurrency: 10, ttl: '5s', timeout: '1m' })
export class WelcomeProcessor implements JobProcessor<Welcome> {
  constructor(@Inject(Mailer) private readonly mailer: Mailer) {}

  async process({ id, data, signal, complete }: Job<Welcome>): Promise<void> {
    await this.mailer.send({ to: data.email, subject: 'Welcome' }, id, signal);
    // This write is committed with the job's completion, so it happens once.
    await complete((tx) => tx.put(`welcomed/${data.userId}`, new Date()));
  }
}
