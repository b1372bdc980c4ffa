/** `@InjectQueue` and `@Processor`, and the search for the processors of an application. */
import { Inject, type Type } from '@nestjs/common';
import type { ModulesContainer } from '@nestjs/core';
import type { Job } from '../../coordination/queue/job.ts';
import type { WorkOptions } from '../../coordination/queue/work-options.ts';
import { checkFunction, checkName, checkObject, invalid } from '../../model/checks.ts';

export interface JobProcessor<Data = unknown> {
  /** The job is done when this returns, and is retried if it throws. */
  process(job: Job<Data>): unknown;
}

export interface ProcessorOptions extends WorkOptions {
  /** The `connection` with which the queue is registered. */
  readonly connection?: string;
}

export interface ProcessorMetadata {
  readonly queue: string;
  readonly options: ProcessorOptions;
}

const PROCESSOR = 'kvstore:processor';

/** Returns the injection token of a queue. */
export function queueToken(name: string, connection?: string): string {
  checkName(name, 'the name of a queue');
  return connection === undefined ? `KvQueue:${name}` : `KvQueue:${connection}/${name}`;
}

/** Injects a registered queue, as in `@InjectQueue('mails') private readonly mails: Queue<Mail>`. */
export function InjectQueue(
  name: string,
  connection?: string,
): PropertyDecorator & ParameterDecorator {
  return Inject(queueToken(name, connection));
}

/** Makes a provider the worker of a registered queue, from the application's start to its shutdown. */
export function Processor(
  queue: string,
  options: ProcessorOptions = {},
): (type: Type<JobProcessor>) => void {
  checkName(queue, 'the name of a queue');
  checkObject(options, 'options');
  const metadata: ProcessorMetadata = { queue, options };
  return (type) => Reflect.defineMetadata(PROCESSOR, metadata, type.prototype as object);
}

export function findProcessors(modules: ModulesContainer): Map<JobProcessor, ProcessorMetadata> {
  const processors = new Map<JobProcessor, ProcessorMetadata>();
  for (const provider of [...modules.values()].flatMap(({ providers }) => [
    ...providers.values(),
  ])) {
    const { instance } = provider;
    if (typeof instance !== 'object' || instance === null) continue;
    const metadata = Reflect.getMetadata(PROCESSOR, instance) as ProcessorMetadata | undefined;
    if (metadata === undefined) continue;
    const { name } = instance.constructor;
    if (provider.isTransient || !provider.isDependencyTreeStatic())
      throw invalid(
        `the processor ${name} must be a singleton: get scoped providers with ModuleRef.resolve`,
      );
    checkFunction(Reflect.get(instance, 'process'), `${name}.process`);
    processors.set(instance as JobProcessor, metadata);
  }
  return processors;
}
