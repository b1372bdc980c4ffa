/**
 * Serves `/livez` and `/readyz`. `?verbose` lists the checks, and `?caught-up` waits until the
 * node's log and storage have caught up.
 */
import { Controller, Get, Inject, Module, Req, type DynamicModule } from '@nestjs/common';
import { failure, FailureException } from '@kvstore/contract';
import type { HttpRequest } from '../http/http-types.ts';
import { HealthRegistry, unhealthyReason, type CheckResult } from '@kvstore/process';

interface Healthy {
  readonly status: 'ok';
  /** The result of each check: `ok`, or a note about a problem that does not prevent serving. */
  readonly checks?: Readonly<Record<string, string>>;
}

@Controller()
export class HealthController {
  readonly #health: HealthRegistry;

  constructor(@Inject(HealthRegistry) health: HealthRegistry) {
    this.#health = health;
  }

  @Get('livez')
  async live(@Req() request: HttpRequest): Promise<Healthy> {
    return answer(await this.#health.answer({ kind: 'live' }), request);
  }

  @Get('readyz')
  async ready(@Req() request: HttpRequest): Promise<Healthy> {
    // A verbose request also runs the slower checks that query other processes.
    const includesAsyncNotes = hasQueryParameter(request, 'verbose');
    const awaitsCatchUp = hasQueryParameter(request, 'caught-up');
    return answer(
      await this.#health.answer({ kind: 'ready', includesAsyncNotes, awaitsCatchUp }),
      request,
    );
  }
}

@Module({})
export class HealthModule {
  static register(health: HealthRegistry): DynamicModule {
    return {
      module: HealthModule,
      controllers: [HealthController],
      providers: [{ provide: HealthRegistry, useValue: health }],
      exports: [HealthRegistry],
    };
  }
}

function answer(results: readonly CheckResult[], request: HttpRequest): Healthy {
  const verbose = hasQueryParameter(request, 'verbose');
  const checks = Object.fromEntries(
    results.map(({ name, failing: reason }) => [name, reason ?? 'ok']),
  );
  const detail = unhealthyReason(results);
  if (detail !== undefined) {
    throw new FailureException(failure('UNAVAILABLE', detail, verbose ? { extra: checks } : {}));
  }
  return verbose ? { status: 'ok', checks } : { status: 'ok' };
}

function hasQueryParameter({ raw: { url = '' } }: HttpRequest, parameter: string): boolean {
  const query = url.indexOf('?');
  return query !== -1 && new URLSearchParams(url.slice(query + 1)).has(parameter);
}
