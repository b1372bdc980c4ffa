/** Connects to the store and keeps the sessions in it, so that any instance can serve any request. */
import {
  type DynamicModule,
  Inject,
  type MiddlewareConsumer,
  Module,
  type NestModule,
  StandardSchemaValidationPipe,
} from '@nestjs/common';
import { APP_GUARD, APP_PIPE } from '@nestjs/core';
import { ScheduleModule } from '@nestjs/schedule';
import { ThrottlerGuard, ThrottlerModule } from '@nestjs/throttler';
import session from 'express-session';
import { KvClient } from 'kvstore/client';
import { InjectKv, KvModule } from 'kvstore/client/nest';
import { KvJobsModule } from 'kvstore/client/nest-jobs';
import { sessionStore } from 'kvstore/client/sessions';
import { AccountController } from './account.controller.ts';
import { DigestService } from './digest.service.ts';
import { Mailer } from './mailer.ts';
import { APP_OPTIONS, type AppOptions } from './options.ts';
import { rateLimits } from './rate-limits.ts';
import { ReportsController } from './reports.controller.ts';
import { ReportsService } from './reports.service.ts';
import { UsersService } from './users.service.ts';
import { WELCOME_QUEUE, WelcomeProcessor } from './welcome.processor.ts';

@Module({
  imports: [
    KvJobsModule.forRoot({ shutdownTimeout: '5s' }),
    KvJobsModule.registerQueue({ name: WELCOME_QUEUE }),
    ScheduleModule.forRoot(),
    ThrottlerModule.forRootAsync({ inject: [KvClient], useFactory: rateLimits }),
  ],
  controllers: [AccountController, ReportsController],
  providers: [
    UsersService,
    ReportsService,
    DigestService,
    Mailer,
    WelcomeProcessor,
    { provide: APP_GUARD, useClass: ThrottlerGuard },
    { provide: APP_PIPE, useValue: new StandardSchemaValidationPipe() },
  ],
})
export class AppModule implements NestModule {
  static register(options: AppOptions): DynamicModule {
    return {
      module: AppModule,
      // Without a timeout, sessions and rate limits fail after two seconds of an outage.
      imports: [KvModule.forRoot({ endpoints: options.endpoints, timeout: '10s' })],
      providers: [{ provide: APP_OPTIONS, useValue: options }],
    };
  }

  constructor(
    @InjectKv() private readonly kv: KvClient,
    @Inject(APP_OPTIONS) private readonly options: AppOptions,
  ) {}

  configure(consumer: MiddlewareConsumer): void {
    const sessions = session({
      store: sessionStore(this.kv, { Store: session.Store, ttl: '30m' }),
      secret: this.options.sessionSecret,
      resave: false,
      saveUninitialized: false,
      cookie: { sameSite: 'lax', secure: 'auto' },
    });
    consumer.apply(sessions).forRoutes(AccountController, ReportsController);
  }
}
