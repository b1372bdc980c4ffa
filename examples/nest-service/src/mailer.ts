import { Inject, Injectable, Logger } from '@nestjs/common';
import { APP_OPTIONS, type AppOptions } from './options.ts';

export interface Mail {
  readonly to: string;
  readonly subject: string;
}

@Injectable()
export class Mailer {
  private readonly logger = new Logger(Mailer.name);

  constructor(@Inject(APP_OPTIONS) private readonly options: AppOptions) {}

  /** A job can run twice. `id` lets the mail service drop the second mail. */
  async send(mail: Mail, id: string, signal: AbortSignal): Promise<void> {
    const { mailUrl } = this.options;
    if (mailUrl === undefined) return this.logger.log(`${mail.subject}, ${mail.to}`);
    const answer = await fetch(mailUrl, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'idempotency-key': id },
      body: JSON.stringify(mail),
      signal,
    });
    const text = await answer.text();
    if (!answer.ok) throw new Error(`The mail service answered ${answer.status}: ${text}`);
  }
}
