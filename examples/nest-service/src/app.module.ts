/** Connects to the store and keeps the sessions in it, so that any instance can serve any request. */
import {
  type DynamicModule,
  Inject,
  type MiddlewareConsumer,
  Module,
  type NestModule,
  StandardSchemaValidationPipe,
} from '@nestjs/common';
import { APP_PIPE } from '@nestjs/core';
import session from 'express-session';
import type { KvClient } from 'kvstore/client';
import { InjectKv, KvModule } from 'kvstore/client/nest';
import { sessionStore } from 'kvstore/client/sessions';
import { AccountController } from './account.controller.ts';
import { ReportController } from './report.controller.ts';
import { UsersService } from './users.service.ts';

interface AppOptions {
  readonly endpoints: readonly string[];
  readonly sessionSecret: string;
}

const SESSION_SECRET = Symbol('session secret');

@Module({
  controllers: [AccountController, ReportController],
  providers: [UsersService, { provide: APP_PIPE, useValue: new StandardSchemaValidationPipe() }],
})
export class AppModule implements NestModule {
  static register({ endpoints, sessionSecret }: AppOptions): DynamicModule {
    return {
      module: AppModule,
      imports: [KvModule.forRoot({ endpoints })],
      providers: [{ provide: SESSION_SECRET, useValue: sessionSecret }],
    };
  }

  constructor(
    @InjectKv() private readonly kv: KvClient,
    @Inject(SESSION_SECRET) private readonly secret: string,
  ) {}

  configure(consumer: MiddlewareConsumer): void {
    const sessions = session({
      store: sessionStore(this.kv, { Store: session.Store, ttl: '30m' }),
      secret: this.secret,
      resave: false,
      saveUninitialized: false,
      cookie: { sameSite: 'lax', secure: 'auto' },
    });
    consumer.apply(sessions).forRoutes(AccountController, ReportController);
  }
}
