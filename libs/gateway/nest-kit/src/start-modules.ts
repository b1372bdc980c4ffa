/**
 * The Nest application of one thread, made of the modules that a layout lists. Their message
 * patterns are the control plane. Without a module that serves HTTP, it is a microservice.
 */
import 'reflect-metadata';
import { type INestApplicationContext, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import type { MicroserviceOptions } from '@nestjs/microservices';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import { assert } from '@kvstore/std';
import type { ControlServerOptions } from './control/control-server.ts';
import { ControlTransport } from './control/control-transport.ts';
import type { ServiceModule } from './control/service-module.ts';

@Module({})
class LayoutModule {}

/**
 * Resolves when the providers exist and the patterns are served. `control` is absent if another
 * thread serves the control plane. Throws the `StartError` of a provider.
 */
export async function startModules(
  modules: readonly ServiceModule[],
  log: KvLogger,
  control?: Pick<ControlServerOptions, 'bus' | 'subjects'>,
): Promise<INestApplicationContext> {
  const root = { module: LayoutModule, imports: [...modules] };
  const services = {};
  for (const module of modules) Object.assign(services, module.services);
  const strategy = control && new ControlTransport({ ...control, services, log });
  const http = modules.find((module) => module.http !== undefined)?.http;
  if (http !== undefined) return http.start(root, strategy);
  assert(strategy !== undefined, 'modules without HTTP need a control plane');
  const options = { strategy, logger: log, abortOnError: false };
  const app = await NestFactory.createMicroservice<MicroserviceOptions>(root, options);
  await app.listen();
  return app;
}
