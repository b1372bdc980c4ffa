/** Provides queues, and ties workers and scheduled jobs to the lifecycle of the application. */
import {
  type DynamicModule,
  Module,
  type ModuleMetadata,
  type OnApplicationBootstrap,
  type OnModuleDestroy,
} from '@nestjs/common';
import { ModuleRef, ModulesContainer } from '@nestjs/core';
import type { Queue, QueueOptions } from '../../coordination/queue/queue.ts';
import type { KvClient } from '../../kv-client.ts';
import {
  checkArray,
  checkName,
  checkOptions,
  checkText,
  describeValue,
  invalid,
  type Rules,
} from '../../model/checks.ts';
import { checkTimeout, type Duration, millisecondsOf } from '../../model/duration.ts';
import { kvToken } from '../nest.ts';
import { JobRunner } from './job-runner.ts';
import { checkOnceNames, resumeTicks } from './once-decorator.ts';
import { findProcessors, queueToken } from './queue-decorators.ts';

export interface KvJobsOptions {
  /** How long a shutdown waits for running jobs before it aborts their signals. Default: 15 seconds. */
  readonly shutdownTimeout?: Duration;
}

export interface RegisterQueueOptions extends QueueOptions {
  readonly name: string;
  /** The `name` of a `KvModule`. */
  readonly connection?: string;
  /** The module that exports the client, if that is not global. */
  readonly imports?: ModuleMetadata['imports'];
}

const QUEUE_RULES: Rules = {
  name: checkName,
  connection: checkName,
  prefix: checkText,
  imports: checkArray,
};
const OPTIONS = Symbol('KvJobsOptions');

export class KvJobsModule {
  /** Enables `@Processor` and `@Once` in all modules. */
  static forRoot(options: KvJobsOptions = {}): DynamicModule {
    checkOptions(options, { shutdownTimeout: checkTimeout });
    return {
      module: KvJobsModule,
      global: true,
      imports: [KvJobsCoreModule],
      providers: [{ provide: OPTIONS, useValue: options }],
      exports: [OPTIONS, KvJobsCoreModule],
    };
  }

  /** Provides a queue for `@InjectQueue` in the importing module, and for `@Processor`. */
  static registerQueue(options: RegisterQueueOptions): DynamicModule {
    checkOptions(options, QUEUE_RULES);
    const { name, connection, imports = [], ...queueOptions } = options;
    const token = queueToken(name, connection);
    const useFactory = (kv: KvClient) => kv.queue(name, queueOptions);
    return {
      module: KvJobsModule,
      imports: [KvJobsCoreModule, ...imports],
      providers: [{ provide: token, inject: [kvToken(connection)], useFactory }],
      exports: [token],
    };
  }
}
Module({})(KvJobsModule);

class JobsLifecycle implements OnApplicationBootstrap, OnModuleDestroy {
  readonly #runner: JobRunner;
  readonly #modules: ModulesContainer;
  readonly #moduleRef: ModuleRef;
  readonly #shutdownMs: number;

  constructor(
    runner: JobRunner,
    modules: ModulesContainer,
    moduleRef: ModuleRef,
    options?: KvJobsOptions,
  ) {
    this.#runner = runner;
    this.#modules = modules;
    this.#moduleRef = moduleRef;
    this.#shutdownMs = millisecondsOf(options?.shutdownTimeout ?? '15s');
    // Jobs may use any provider, but Nest has no hook before `onModuleDestroy`. It orders hooks by
    // the distance from the root module, so a negative one starts last and is destroyed first.
    for (const each of modules.values()) if (each.metatype === KvJobsCoreModule) each.distance = -1;
  }

  async onApplicationBootstrap(): Promise<void> {
    checkOnceNames(this.#modules);
    const starts = Array.from(findProcessors(this.#modules), async ([processor, metadata]) => {
      const { connection, ...options } = metadata.options;
      const queue = this.#queueOf(metadata.queue, connection);
      await this.#runner.work(queue, (job) => processor.process(job), options);
    });
    const failure = (await Promise.allSettled(starts)).find((start) => start.status === 'rejected');
    if (failure === undefined) return resumeTicks(this.#modules);
    // Nest does not shut down an application that has failed to start.
    await this.onModuleDestroy();
    throw failure.reason;
  }

  onModuleDestroy(): Promise<void> {
    return this.#runner.stop(this.#shutdownMs);
  }

  #queueOf(name: string, connection: string | undefined): Queue {
    try {
      return this.#moduleRef.get<Queue>(queueToken(name, connection), { strict: false });
    } catch (cause) {
      const remedy = `import KvJobsModule.registerQueue(${JSON.stringify({ name, connection })})`;
      throw invalid(`the queue ${describeValue(name)} of a processor is unknown: ${remedy}`, cause);
    }
  }
}

/** A static module, so an application has one, however often it is imported. */
class KvJobsCoreModule {}
Module({
  providers: [
    JobRunner,
    {
      provide: JobsLifecycle,
      inject: [JobRunner, ModulesContainer, ModuleRef, { token: OPTIONS, optional: true }],
      useFactory: (...parts: ConstructorParameters<typeof JobsLifecycle>) =>
        new JobsLifecycle(...parts),
    },
  ],
  exports: [JobRunner],
})(KvJobsCoreModule);
