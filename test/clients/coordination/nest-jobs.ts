import 'reflect-metadata';
import { type Job, KvClient, millisecondsOf, type Queue } from '@kvstore/client';
import { KvModule, kvToken } from '@kvstore/client/nest';
import {
  InjectQueue,
  KvJobsModule,
  Once,
  Processor,
  type ScheduledRun,
} from '@kvstore/client/nest-jobs';
import { eventually } from '@kvstore/testing';
import {
  type INestApplicationContext,
  Injectable,
  type ModuleMetadata,
  type Provider,
  Scope,
} from '@nestjs/common';
import { Cron, ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import { Test } from '@nestjs/testing';
import { aborted, type Clients } from './clients.ts';

/** No test crosses the end of this period, or loses its lock. */
const ONE_TICK = { period: '3000d', ttl: '1h' } as const;

export function testNestJobs({ connect }: Clients): void {
  const apps: INestApplicationContext[] = [];
  afterEach(async () => {
    await Promise.all(apps.splice(0).map((app) => app.close()));
  });

  async function start(providers: Provider[], imports: ModuleMetadata['imports'] = jobModules()) {
    const clients = [
      KvModule.forRoot({ endpoints: [] }),
      KvModule.forRoot({ endpoints: [], name: 'other' }),
    ];
    const kv = connect();
    const app = await Test.createTestingModule({ imports: [...clients, ...imports], providers })
      .overrideProvider(KvClient)
      .useValue(kv)
      .overrideProvider(kvToken('other'))
      .useValue(kv.namespace(`${kv.namespaceName}-other`))
      .compile();
    app.useLogger(false);
    apps.push(await app.init());
    return app;
  }

  test('a processor has one worker, which gets the jobs of an injected queue and retries them', async () => {
    const done = Promise.withResolvers<Job<string>>();
    @Processor('q', { connection: 'other', backoff: '1ms', ttl: '1h' })
    class Mails {
      @InjectQueue('q', 'other') readonly queue!: Queue<string>;
      process(job: Job<string>) {
        if (job.attempt === 1) throw new Error('not yet');
        done.resolve(job);
      }
    }
    const other = KvJobsModule.registerQueue({ name: 'q', connection: 'other', prefix: 'own/' });
    const app = await start(
      [Mails, { provide: 'alias', useExisting: Mails }],
      [...jobModules(), other],
    );
    await app.get(Mails).queue.add('hello');
    expect(await done.promise).toMatchObject({ data: 'hello', attempt: 2 });
    expect(await app.get<KvClient>(kvToken('other')).count('own/q/workers/')).toBe(1);
  });

  test('one of two replicas runs a method of @Cron, with the decorators in either order', async () => {
    const runs: string[] = [];
    class Reports {
      @Cron('0 3 * * *', { disabled: true, waitForCompletion: true })
      @Once('below', ONE_TICK)
      below() {
        runs.push('below');
      }

      @Once('above', ONE_TICK)
      @Cron('0 3 * * *', { disabled: true, waitForCompletion: true })
      async above({ complete }: ScheduledRun) {
        await complete(() => runs.push('above'));
      }
    }
    for (let replica = 0; replica < 2; replica++) {
      const app = await start([Reports], [ScheduleModule.forRoot(), KvJobsModule.forRoot()]);
      for (const job of app.get(SchedulerRegistry).getCronJobs().values()) await job.fireOnTick();
      expect(runs).toEqual(['below', 'above']);
    }
  });

  test('an early and a late timer have the same tick, and the next period has another', async () => {
    const ticks: unknown[] = [];
    class Reports {
      @Once('report', { period: '1h', ttl: '1h' })
      async make(run?: ScheduledRun) {
        await run?.complete(() => ticks.push(run.tick));
      }
    }
    const reports = (await start([Reports])).get(Reports);
    for (const time of ['02:59:59.990', '03:00:00', '03:40:00', '04:00:00']) {
      const clock = jest.spyOn(Date, 'now').mockReturnValue(Date.parse(`2030-01-31T${time}Z`));
      const made = reports.make();
      clock.mockRestore();
      await made;
    }
    expect(ticks).toEqual(['2030-01-31T03:00:00.000Z', '2030-01-31T04:00:00.000Z']);
  });

  /** Starts an application, and resolves when a queued and a scheduled job wait in it for `finish`. */
  async function startBusy(imports = jobModules()) {
    const events: string[] = [];
    const { promise: finished, resolve: finish } = Promise.withResolvers<void>();
    const queue = connect().queue('q');
    @Processor('q', { ttl: '1h' })
    class Busy {
      async process({ signal }: Pick<Job, 'signal'>) {
        events.push('begun');
        signal.addEventListener('abort', () => events.push('aborted'));
        await finished;
        if (!signal.aborted) events.push('done');
      }
      @Once('report', ONE_TICK)
      report(run?: ScheduledRun) {
        return this.process(run!);
      }
      async onApplicationBootstrap() {
        events.push(`${await connect().count('queues/q/workers/')} workers`);
      }
      onModuleDestroy() {
        events.push('destroyed');
      }
    }
    await Promise.all([queue.add(1), queue.add(2)]);
    const app = await start([Busy], imports);
    const report = app.get(Busy).report();
    await eventually('both jobs run', () => events.length === 3);
    expect(events.splice(0)).toEqual(['0 workers', 'begun', 'begun']);
    return { app, events, queue, report, finish };
  }

  test('a shutdown begins no job, and finishes the running ones before any provider is destroyed', async () => {
    const { app, events, queue, report, finish } = await startBusy();
    const closed = app.close();
    expect(await queue.counts()).toMatchObject({ waiting: 1, running: 1 });
    finish();
    await Promise.all([closed, report]);
    expect(events).toEqual(['done', 'done', 'destroyed']);
    expect(await queue.counts()).toEqual({ waiting: 1, delayed: 0, running: 0, dead: 0 });
  });

  test('a shutdown aborts jobs after its timeout, and ends even if they go on', async () => {
    const { app, events, report, finish } = await startBusy(jobModules('1ms'));
    await app.close();
    finish();
    await expect(report).rejects.toThrow('has shut down');
    expect(events).toEqual(['aborted', 'aborted', 'destroyed']);
  });

  test('a shutdown does not wait for the scheduled job of another replica', async () => {
    const { report, finish } = await startBusy();
    class Reports {
      @Once('report', ONE_TICK)
      make() {
        return Promise.reject(new Error('ran twice'));
      }
    }
    const app = await start([Reports]);
    const waiting = app.get(Reports).make();
    await connect().put('round trip', 1);
    await Promise.all([app.close(), waiting]);
    await app.get(Reports).make();
    finish();
    await report;
  });

  test('a job that ignores its signal is done, although its worker lost its lock meanwhile', async () => {
    const kv = connect();
    const queue = kv.queue('q');
    const errors: unknown[] = [];
    let runs = 0;
    const onError = (error: unknown, job?: Job) => job && errors.push(error);
    @Processor('q', { ttl: '1h', attempts: 1, onError })
    class Mails {
      async process() {
        runs++;
        await kv.deleteRange('queues/q/workers/');
        await eventually(
          'it has a new lock',
          async () => (await kv.count('queues/q/workers/')) > 0,
        );
      }
    }
    await queue.add(1);
    const app = await start([Mails]);
    await eventually('the job runs', () => runs > 0);
    await eventually('it has left running/', async () => (await queue.counts()).running === 0);
    await app.close();
    expect([runs, errors]).toEqual([1, []]);
  });

  describe('a replica that starts during a tick', () => {
    /** `outcome` says how the job ends in this replica. */
    async function startReplica(runs: string[], outcome: 'hangs' | 'throws' | 'completes') {
      class Reports {
        @Once('report', ONE_TICK)
        async make(run?: ScheduledRun) {
          runs.push(outcome);
          if (outcome === 'throws') throw new Error('no such report');
          if (outcome === 'hangs') await aborted(run!.signal);
          else await run!.complete((tx) => tx.put('report', run!.tick));
        }
      }
      const app = await start([Reports], jobModules('1ms'));
      return { app, fire: () => app.get(Reports).make() };
    }

    /** Starts a replica that would complete the job, and waits until it has had the lock of the tick. */
    async function expectNoTakeover(): Promise<void> {
      const runs: string[] = [];
      await using locks = connect().watch('once/report/running/');
      await locks.ready;
      await startReplica(runs, 'completes');
      for await (const { type } of locks) if (type !== 'put') break;
      expect(runs).toEqual([]);
    }

    test.each(['before', 'after'])(
      'takes it over, if it starts %s the other one stops',
      async (when) => {
        const runs: string[] = [];
        const old = await startReplica(runs, 'hangs');
        const fired = old.fire().catch(() => undefined);
        await eventually('the job runs', () => runs.length === 1);
        if (when === 'after') await old.app.close();
        await Promise.all([startReplica(runs, 'completes'), startReplica(runs, 'completes')]);
        await Promise.all([old.app.close(), fired]);
        await eventually(
          'the report is written',
          async () => (await connect().count('report')) > 0,
        );
        await Promise.all(apps.splice(0).map((app) => app.close()));
        expect(runs).toEqual(['hangs', 'completes']);
      },
    );

    test('does not repeat it after an error of the job', async () => {
      await expect((await startReplica([], 'throws')).fire()).rejects.toThrow('no such report');
      await expectNoTakeover();
    });

    test('gives up after three takeovers', async () => {
      const runs: string[] = [];
      for (let replica = 0; replica < 4; replica++) {
        const { app, fire } = await startReplica(runs, 'hangs');
        const fired = replica === 0 ? fire().catch(() => undefined) : undefined;
        await eventually('the job runs', () => runs.length > replica);
        await Promise.all([app.close(), fired]);
      }
      await expectNoTakeover();
    });

    test('does not take it over after its period', async () => {
      const runs: string[] = [];
      const old = await startReplica(runs, 'hangs');
      const fired = old.fire().catch(() => undefined);
      await eventually('the job runs', () => runs.length === 1);
      await using locks = connect().watch('once/report/running/');
      await locks.ready;
      await startReplica(runs, 'completes');
      const clock = jest
        .spyOn(Date, 'now')
        .mockReturnValue(Date.now() + millisecondsOf(ONE_TICK.period));
      try {
        await Promise.all([old.app.close(), fired]);
        let releases = 0;
        for await (const { type } of locks) if (type !== 'put' && ++releases === 2) break;
      } finally {
        clock.mockRestore();
      }
      expect(runs).toEqual(['hangs']);
    });
  });

  test('a mistake fails the start, and leaves no worker', async () => {
    @Processor('q')
    class Good {
      process() {}
    }
    @Processor('misspelt')
    class Unregistered extends Good {}
    @Injectable({ scope: Scope.REQUEST })
    class Scoped extends Good {}
    class Reports {
      @Once('report', ONE_TICK)
      make() {}
    }
    class Namesake {
      @Once('report', { ...ONE_TICK, prefix: 'once/' })
      send() {}
    }
    await expect(start([Good, Reports, Namesake])).rejects.toThrow(
      'Reports.make and Namesake.send',
    );
    await expect(start([Good, Unregistered])).rejects.toThrow('registerQueue({"name":"misspelt"})');
    await expect(start([Scoped])).rejects.toThrow('Scoped must be a singleton');
    await expect(start([Reports], [])).rejects.toThrow('KvJobsModule.forRoot()');
    expect(() => Once('report', { period: 0 })).toThrow('whole seconds');
    expect(await connect().count()).toBe(0);
  });
}

function jobModules(shutdownTimeout: '1h' | '1ms' = '1h') {
  return [KvJobsModule.forRoot({ shutdownTimeout }), KvJobsModule.registerQueue({ name: 'q' })];
}
