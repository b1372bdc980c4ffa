import { createParamDecorator, UnauthorizedException } from '@nestjs/common';
import type { Request } from 'express';

declare module 'express-session' {
  interface SessionData {
    userId: string;
  }
}

/** The id of the user who is logged in. A request without one gets a 401. */
export const UserId = createParamDecorator((_data: unknown, context): string => {
  const { userId } = context.switchToHttp().getRequest<Request>().session;
  if (userId === undefined) throw new UnauthorizedException('Log in first');
  return userId;
});
