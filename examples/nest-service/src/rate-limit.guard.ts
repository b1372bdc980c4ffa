/** Limits the requests of one IP address to one route, over all instances of the service. */
import {
  type CanActivate,
  type ExecutionContext,
  HttpException,
  HttpStatus,
  Injectable,
} from '@nestjs/common';
import type { Request } from 'express';
import type { KvClient } from 'kvstore/client';
import { InjectKv } from 'kvstore/client/nest';

const REQUESTS_MAX = 10;
const WINDOW = '15m';

@Injectable()
export class RateLimitGuard implements CanActivate {
  constructor(@InjectKv() private readonly kv: KvClient) {}

  async canActivate(context: ExecutionContext): Promise<boolean> {
    const { ip } = context.switchToHttp().getRequest<Request>();
    const key = `rate/${context.getHandler().name}/${ip}`;
    // Only the request that creates the counter sets its time to live.
    const count = await this.kv.increment(key, 1, { ttl: WINDOW });
    if (count <= REQUESTS_MAX) return true;
    throw new HttpException('Too many requests', HttpStatus.TOO_MANY_REQUESTS);
  }
}
