/** A report that is cached for an hour. A lock lets one instance compute it while the others wait. */
import { Controller, Get, Inject } from '@nestjs/common';
import type { KvClient } from 'kvstore/client';
import { InjectKv } from 'kvstore/client/nest';
import { UserId } from './user-id.decorator.ts';
import { UsersService } from './users.service.ts';

interface Report {
  readonly users: number;
  readonly requestedBy: string;
}

@Controller('report')
export class ReportController {
  constructor(
    @InjectKv() private readonly kv: KvClient,
    @Inject(UsersService) private readonly users: UsersService,
  ) {}

  @Get()
  async report(@UserId() userId: string): Promise<Report> {
    const cached = await this.kv.get<Report>('report');
    if (cached) return cached.value;
    return this.kv.withLock('locks/report', ({ signal }) => this.compute(userId, signal), {
      wait: '30s',
    });
  }

  /** `signal` aborts if the lock is lost. */
  private async compute(requestedBy: string, signal: AbortSignal): Promise<Report> {
    // The previous holder of the lock may have stored it.
    const cached = await this.kv.get<Report>('report');
    if (cached) return cached.value;
    const report = { users: await this.users.count(), requestedBy };
    await this.kv.put('report', report, { ttl: '1h', signal });
    return report;
  }
}
