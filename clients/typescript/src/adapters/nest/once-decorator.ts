/**
 * `@Once`: `kv.once` around a method that a scheduler calls in every replica.
 *
 * A replica's timer and its tick follow the same clock, so replicas agree on the tick even if their
 * clocks differ.
 */
import { Inject } from '@nestjs/common';
import type { ModulesContainer } from '@nestjs/core';
import { folderOf } from '../../coordination/names.ts';
import { ONCE_PREFIX, type OnceOptions, type OnceRun } from '../../coordination/once.ts';
import type { KvClient } from '../../kv-client.ts';
import {
  checkName,
  checkText,
  describeValue,
  givenOptions,
  invalid,
  type Rules,
} from '../../model/checks.ts';
import { checkDuration, type Duration, millisecondsOf } from '../../model/duration.ts';
import { kvToken } from '../nest.ts';
import { extendRun } from './extend-run.ts';
import { JobRunner, type ScheduledTick } from './job-runner.ts';

export interface ScheduledOptions extends Pick<OnceOptions, 'ttl' | 'prefix'> {
  /** Calls within one period, counted in UTC, are one run. At most the shortest time between two runs. */
  readonly period: Duration;
  /** The `name` of a `KvModule`. */
  readonly connection?: string;
}

export interface ScheduledRun extends OnceRun {
  /** The start of the period, such as `2030-01-31T03:00:00.000Z`. */
  readonly tick: string;
}

interface NamedJob {
  readonly name: string;
  /** Equal for jobs that share their keys. */
  readonly place: string;
  /** Takes over the current tick if it is abandoned. */
  readonly resume: (instance: object) => void;
}

type ScheduledMethod = (run: ScheduledRun) => unknown;
type ScheduledDecorator = (
  prototype: object,
  key: string | symbol,
  descriptor: { value?: ScheduledMethod },
) => void;

const RULES: Rules = {
  period: checkSeconds,
  ttl: checkSeconds,
  prefix: checkText,
  connection: checkName,
};
/** A timer can fire just before the wall clock reaches its time. */
const EARLY_TIMER_MS = 100;
/** A finished tick is known for this long after its period, for replicas whose clocks are behind. */
const CLOCK_SKEW_MS_MAX = 86_400_000;
const JOBS = 'kvstore:once';

/** Runs the method in one replica for each period. It works above and below `@Cron`. */
export function Once(name: string, options: ScheduledOptions): ScheduledDecorator {
  const { period, connection, ...given } = givenOptions(options, RULES);
  checkSeconds(period, 'period');
  const folder = folderOf(given.prefix ?? ONCE_PREFIX, name);
  const periodMs = millisecondsOf(period);
  const onceOptions: OnceOptions = { ...given, remember: `${periodMs + CLOCK_SKEW_MS_MAX}ms` };

  return (prototype, key, descriptor) => {
    const method = descriptor.value as ScheduledMethod;
    // Nest names these properties in its error if a module is missing.
    const clientKey = Symbol('@Once needs KvModule.forRoot()');
    const runnerKey = Symbol('@Once needs KvJobsModule.forRoot()');
    Inject(kvToken(connection))(prototype, clientKey);
    Inject(JobRunner)(prototype, runnerKey);

    const currentTickOf = (instance: object): [JobRunner, ScheduledTick] => {
      const kv = Reflect.get(instance, clientKey) as KvClient | undefined;
      const runner = Reflect.get(instance, runnerKey) as JobRunner | undefined;
      if (kv === undefined || runner === undefined)
        throw invalid(
          `@Once needs an instance that Nest has made: list the class ${prototype.constructor.name} in providers`,
        );
      const tick = currentTick(periodMs);
      const job = (run: OnceRun) => method.call(instance, extendRun(run, { tick }));
      return [runner, { kv, name, folder, tick, periodMs, options: onceOptions, job }];
    };
    const resume = (instance: object): void => {
      // Nest has a placeholder without injected members for each scoped provider.
      if (!(runnerKey in instance)) return;
      const [runner, tick] = currentTickOf(instance);
      runner.resume(tick);
    };
    const job: NamedJob = { name, place: JSON.stringify([connection, folder]), resume };
    Reflect.defineMetadata(JOBS, { ...jobsOf(prototype), [key]: job }, prototype);

    async function runOnce(this: object): Promise<void> {
      const [runner, tick] = currentTickOf(this);
      await runner.once(tick);
    }
    copyMetadata(method, runOnce);
    descriptor.value = runOnce;
  };
}

/** Throws if two methods have one name. Only one of them would run at each tick. */
export function checkOnceNames(modules: ModulesContainer): void {
  const methodsByPlace = new Map<string, string>();
  for (const instance of instancesOf(modules)) {
    for (const [key, { name, place }] of Object.entries(jobsOf(instance))) {
      const method = `${instance.constructor.name}.${key}`;
      const other = methodsByPlace.get(place) ?? method;
      if (other !== method)
        throw invalid(`${other} and ${method} both have @Once(${describeValue(name)}): rename one`);
      methodsByPlace.set(place, method);
    }
  }
}

/** The timers of an application that has just started have missed the current ticks. */
export function resumeTicks(modules: ModulesContainer): void {
  for (const instance of instancesOf(modules))
    for (const { resume } of Object.values(jobsOf(instance))) resume(instance);
}

function instancesOf(modules: ModulesContainer): Set<object> {
  const instances = [...modules.values()]
    .flatMap(({ providers, controllers }) => [...providers.values(), ...controllers.values()])
    .map(({ instance }): unknown => instance);
  return new Set(instances.filter((each) => typeof each === 'object' && each !== null));
}

/** The scheduled jobs of an instance or a prototype, by the names of their methods. */
function jobsOf(target: object): Readonly<Record<string, NamedJob>> {
  return (Reflect.getMetadata(JOBS, target) ?? {}) as Record<string, NamedJob>;
}

function currentTick(periodMs: number): string {
  return new Date(Math.floor((Date.now() + EARLY_TIMER_MS) / periodMs) * periodMs).toISOString();
}

/** Decorators such as `@Cron` keep their settings on the function of the method. */
function copyMetadata(from: ScheduledMethod, to: ScheduledMethod): void {
  Object.defineProperty(to, 'name', { value: from.name });
  for (const key of Reflect.getOwnMetadataKeys(from))
    Reflect.defineMetadata(key, Reflect.getOwnMetadata(key, from), to);
}

function checkSeconds(duration: unknown, name: string): void {
  const ms = checkDuration(duration, name);
  if (ms === 0 || ms % 1_000 !== 0) throw invalid(`${name} must be 1 or more whole seconds`);
}
