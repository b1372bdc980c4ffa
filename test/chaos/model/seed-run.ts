/**
 * One seed of the model: a store is filled and aged, callers work densely, then with all kinds of actions without
 * faults and with them, and after the repair they repeat what has failed. Then the store's changes are read, and the
 * rules are checked. At last, guests try to read what was replaced long ago.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Dice } from '@kvstore/testing';
import { NEWEST_LEVEL, releasedPackage } from '../../releases/fixtures.ts';
import { bulkAction } from './actions/catalogue.ts';
import { bounded } from './bounded.ts';
import { Caller } from './callers/caller.ts';
import { CallerFaults } from './callers/caller-faults.ts';
import { castOf } from './callers/cast.ts';
import { workDensely } from './callers/dense-phase.ts';
import { GuestPhase } from './callers/guest-phase.ts';
import { returnToEarlierState } from './callers/earlier-states.ts';
import { restoreRunningJobs } from './callers/restored-jobs.ts';
import { restoreBesideCallers } from './callers/restored-range.ts';
import { Workload } from './callers/workload.ts';
import { type Circumstances, circumstancesOf } from './circumstances.ts';
import { History } from './history.ts';
import { OWNERS, Rights, VISITOR } from './people.ts';
import { CHECKOUT, type Product } from './product.ts';
import { keepEvidence, type SeedReport } from './report.ts';
import { ChangeLog } from './rules/change-log.ts';
import { difference } from './rules/difference.ts';
import { type FolderUsage, quotaViolations } from './rules/folder-quota.ts';
import { violationsOf } from './rules/rules.ts';
import { diceOf } from './seed-dice.ts';
import { Administrator, REQUESTS_PER_SECOND, type Snapshot } from './store/administrator.ts';
import { age, fill } from './store/ageing.ts';
import { startCluster } from './store/cluster.ts';
import { type Deployment, FAULT_MS } from './store/deployment.ts';
import { UPGRADE } from './store/outages.ts';
import { FaultyProxy } from './store/proxy.ts';
import { startStandalone } from './store/standalone.ts';

const FAULT_DELAY_MS_MAX = 500;

/** The evidence of a seed with violations is kept below `evidence`. */
export async function runModel(
  seed: number,
  product: Product,
  evidence: string,
): Promise<SeedReport> {
  const began = performance.now();
  const circumstances = {
    ...circumstancesOf(seed),
    ...(product.isUpgraded && { outage: UPGRADE }),
  };
  const { layout } = circumstances;
  const dice = diceOf(seed, 'run');
  const build = circumstances.age === 'released' ? releasedPackage() : product.build;
  const deployment = await (layout === 'standalone'
    ? startStandalone(circumstances, build)
    : startCluster(layout, circumstances, build, dice));
  try {
    const run = new SeedRun(circumstances, product, deployment, dice, diceOf(seed, 'fields'));
    const { history, log } = await run.run();
    const violations = log ? violationsOf(history, log, circumstances) : history.violations;
    const seconds = (performance.now() - began) / 1_000;
    const report = { seed, circumstances, history, log, violations, seconds };
    if (violations.length > 0) deployment.saveLogs(keepEvidence(evidence, report));
    return report;
  } finally {
    await bounded('the stop of the store', deployment.stop());
  }
}

class SeedRun {
  readonly #circumstances: Circumstances;
  readonly #product: Product;
  readonly #deployment: Deployment;
  readonly #dice: Dice;
  readonly #fieldDice: Dice;
  readonly #admin: Administrator;
  readonly #rights: Rights;
  readonly #faults: CallerFaults;
  readonly #history = new History();
  readonly #usages: FolderUsage[] = [];

  constructor(
    circumstances: Circumstances,
    product: Product,
    deployment: Deployment,
    dice: Dice,
    fieldDice: Dice,
  ) {
    this.#circumstances = circumstances;
    this.#product = product;
    this.#deployment = deployment;
    this.#dice = dice;
    this.#fieldDice = fieldDice;
    this.#admin = new Administrator(deployment, deployment.logins.admin);
    this.#rights = new Rights(circumstances.login);
    this.#faults = new CallerFaults(circumstances.callerFaults, this.#ownDice());
  }

  /** The log is undefined if the store could not be set up or read. */
  async run(): Promise<{ history: History; log: ChangeLog | undefined }> {
    const history = this.#history;
    const initial = await bounded('the preparation', this.#prepare()).catch(this.#stuck);
    if (initial === undefined) return { history, log: undefined };
    await this.#work(initial.revision).catch(this.#stuck);
    const log = await bounded('the read of the changes', this.#readLog(initial)).catch(this.#stuck);
    if (log !== undefined && this.#rights.hasRoles)
      await bounded('the phase of the guests', this.#workAsGuests()).catch(this.#stuck);
    return { history, log };
  }

  async #prepare(): Promise<Snapshot> {
    const admin = this.#admin;
    await this.#deployment.untilWhole();
    await admin.addPeople(this.#circumstances);
    const written = await fill(admin, this.#rights.folders, this.#ownDice());
    await age(this.#circumstances, this.#deployment, admin, this.#product.build);
    const initial = await admin.snapshot();
    this.#expectNo('the aged store differs', difference(written, initial.entries, 'written'));
    await admin.limitFolders();
    if (this.#rights.hasRoles) await admin.grantHistory();
    return initial;
  }

  async #work(base: number): Promise<void> {
    const proxies = await this.#startProxies();
    const callers = this.#cast(base, proxies);
    const workload = new Workload(callers, this.#ownDice());
    try {
      await bounded('the dense phase', workDensely(callers, this.#admin, this.#ownDice()));
      await this.#readUsages();
      await this.#admin.setLimits(this.#circumstances);
      await bounded('the start of the workers', workload.jobWorkers.start());
      await workload.workFirstHalf();
      await this.#workUnderFaults(workload);
      this.#history.aloneFrom = performance.now();
      await workload.repeatFailed();
      if (this.#circumstances.limits === 'quota') await this.#readUsages();
      await this.#admin.removeLimits(this.#circumstances);
      await bounded('the wait for the watches', workload.untilWatchesAreCurrent());
      await bounded('the count of effects', workload.jobWorkers.checkEffects());
      const workers = workload.jobWorkers.callers;
      // Only a restored store has backups.
      const admin = this.#circumstances.age === 'restored' ? this.#admin : undefined;
      await bounded('the revert', returnToEarlierState(workers[0]!, this.#ownDice(), admin));
      if (admin !== undefined) {
        await bounded('the restore of jobs', restoreRunningJobs(workers, admin));
        await bounded(
          'the restore of a range',
          restoreBesideCallers(workers, admin, this.#ownDice()),
        );
      }
    } finally {
      await bounded('the close of the clients', workload.stop()).catch(this.#stuck);
      for (const proxy of proxies) proxy.stop();
    }
  }

  async #workUnderFaults(workload: Workload): Promise<void> {
    const [faults, history] = [this.#faults, this.#history];
    history.faults.from = performance.now();
    faults.begin();
    const roles = this.#rights.hasRoles
      ? faults.changeRoles(this.#admin, history).catch(this.#stuck)
      : undefined;
    let isRepaired = false;
    const disturbance = sleep(this.#dice.below(FAULT_DELAY_MS_MAX))
      // The callers work until this ends, so it needs a bound of its own.
      .then(() => bounded('the fault', this.#disturb()))
      .catch(this.#stuck)
      .finally(() => (isRepaired = true));
    const bulk = bulkAction(this.#circumstances.bulk);
    await workload.workSecondHalf(bulk, () => !isRepaired).finally(() => faults.end());
    await disturbance;
    await bounded('the change of roles', Promise.resolve(roles));
    await bounded('the wait for the whole store', this.#deployment.untilWhole());
    await faults.restoreRoles(this.#admin, history);
    await workload.untilServed();
    history.faults.to = performance.now();
  }

  async #disturb(): Promise<void> {
    if (this.#circumstances.outage !== UPGRADE) return this.#deployment.disturb();
    await this.#deployment.roll(CHECKOUT.build, NEWEST_LEVEL);
    await sleep(FAULT_MS);
    await this.#deployment.roll(releasedPackage());
    await sleep(FAULT_MS);
    await this.#deployment.roll(CHECKOUT.build);
    await this.#admin.untilNewestLevel();
    // The callers go on, so that they also meet what the new level turns on.
    await sleep(FAULT_MS);
  }

  async #readLog({ revision, entries }: Snapshot): Promise<ChangeLog> {
    await this.#admin.removeLimits(this.#circumstances);
    const last = await this.#admin.snapshot();
    await this.#deployment.untilWhole();
    const log = new ChangeLog(revision, entries, await this.#admin.changes(revision));
    this.#expectNo(
      'the last listing differs',
      difference(last.entries, log.at(last.revision).list('')),
    );
    this.#history.violations.push(...quotaViolations(log, this.#usages));
    return log;
  }

  /** One person keeps its login. The others work without one. */
  async #workAsGuests(): Promise<void> {
    await this.#admin.admitGuests();
    const { logins, folder } = this.#deployment;
    const credentials = { ann: {}, bob: {}, ida: {}, [VISITOR]: logins.credentials[VISITOR] };
    const [proxies, history] = [await this.#startProxies(), new History()];
    try {
      const callers = this.#cast(0, proxies, history, { ...logins, credentials }).map((caller) => {
        const { name, person, wire, scene } = caller;
        return person === VISITOR ? caller : new Caller(`guest-${name}`, person, wire, scene);
      });
      const phase = new GuestPhase(callers, history, this.#admin, this.#ownDice());
      this.#history.violations.push(...(await phase.run(folder)));
    } finally {
      for (const proxy of proxies) proxy.stop();
    }
  }

  async #readUsages(): Promise<void> {
    for (const person of OWNERS)
      this.#usages.push(await this.#admin.usageOf(this.#rights.folderOf(person)));
  }

  #startProxies(): Promise<FaultyProxy[]> {
    const { route } = this.#circumstances;
    const deployment = this.#deployment;
    const common = {
      logins: deployment.logins,
      compresses: route === 'compressing-proxy',
      isFailing: () => this.#faults.has('proxy-fails'),
      dice: this.#ownDice(),
      lostKeys: new Set<string>(),
    };
    const start = (_gateway: unknown, i: number) => {
      const upstream = ({ gateways } = deployment) => gateways[i % gateways.length]!.http;
      return FaultyProxy.start({ ...common, upstream });
    };
    return Promise.all(route === 'direct' ? [] : deployment.gateways.map(start));
  }

  #cast(
    base: number,
    proxies: readonly FaultyProxy[],
    history = this.#history,
    logins = this.#deployment.logins,
  ): Caller[] {
    const deployment = this.#deployment;
    const { drawTimeoutMs, fetchToken } = this.#faults;
    // Larger batches would only make all callers wait for the rate limit.
    const keysMax = this.#circumstances.limits === 'rate' ? 1.3 * REQUESTS_PER_SECOND : Infinity;
    return castOf({
      scene: {
        history,
        rights: this.#rights,
        base,
        keysMax,
        hasSmallMemory: this.#circumstances.memory === 'small',
        version: this.#product.version,
        drawTimeoutMs,
      },
      dice: this.#dice,
      fieldDice: this.#fieldDice,
      logins,
      Client: this.#product.Client,
      transport: this.#circumstances.transport,
      httpAddresses: () =>
        proxies.length > 0
          ? proxies.map(({ url }) => url)
          : deployment.gateways.map(({ http }) => http),
      grpcAddresses: () => deployment.gateways.map(({ grpc }) => grpc),
      fetchToken,
    });
  }

  /** Each part has its own dice, so that its timing does not change the choices of the others. */
  #ownDice(): Dice {
    return new Dice(this.#dice.below(2 ** 30));
  }

  #expectNo(what: string, flaw: string | undefined): void {
    if (flaw !== undefined)
      this.#history.violations.push({ rule: 'once', reason: `${what}: ${flaw}`, calls: [] });
  }

  readonly #stuck = (error: unknown): undefined => {
    const reason = `the run is stuck: ${(error as Error).stack}`;
    this.#history.violations.push({ rule: 'progress', reason, calls: [] });
  };
}
