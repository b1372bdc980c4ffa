/** A NestJS microservice that prints every change of the namespace `default`. `docker compose` runs it as `consumer`. */
import { KvClient } from '@kvstore/client';
import { type Change, KvSinkServer } from '@kvstore/client/nest-microservice';
import { Controller, Logger, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { EventPattern } from '@nestjs/microservices';

@Controller()
class Changes {
  @EventPattern('default')
  onChange({ type, key, value }: Change): void {
    Logger.log(`${type} ${key} ${value ?? ''}`, 'Changes');
  }
}

@Module({ controllers: [Changes] })
class AppModule {}

const endpoint = process.env['KVSTORE_ENDPOINTS'] ?? 'http://127.0.0.1:8080';
const token = process.env['KVSTORE_AUTH_TOKEN'];
const kv = new KvClient(endpoint, token === undefined ? {} : { token });
try {
  // The client retries until the timeout, so the store may still be starting.
  const sink = { name: 'consumer', destination: 'pull', only_namespace: 'default' };
  await kv.call('SinkAdd', sink, { timeout: '5m' });
} catch (error) {
  Logger.error(`Cannot add the sink at ${endpoint}: ${(error as Error).message}`, 'Consumer');
  process.exit(1);
}
const strategy = new KvSinkServer(kv, { sink: 'consumer' });
const app = await NestFactory.createMicroservice(AppModule, { strategy });
await app.enableShutdownHooks().listen();
