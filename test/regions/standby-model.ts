/**
 * Two regions, an edge and perhaps a witness, and what an operator and bad luck do to them. The seed chooses the steps. Gateways,
 * followers and state machines are the real ones, and run in real time.
 *
 * Invariants
 *   1. Two primaries that reach each other both raise the alarm, and no promotion yields to one that it knew of.
 *   2. A planned switch loses no key, rule or event.
 *   3. A demoted store exports every value that the other region never had, names such rules, and reports no later expiry.
 *   4. A unique index that was ready admits no duplicate.
 *   5. A receiver equals the primary. It needs a resync only after a forced promotion or an older disk.
 *   6. A mirror that calls itself current equals its source, and the source of such an edge serves.
 *   7. The health checks and the lag of a sink agree with the state of the store.
 *   8. With a witness, at most one region serves.
 */
import { SeededRandom } from '@kvstore/std';
import {
  pair,
  MemoryRegion,
  until,
  witnessedPair,
} from '../../apps/gateway/test/mirrors/pair.test-support.ts';
import { Receiver } from '../../apps/gateway/test/mirrors/receiver.test-support.ts';
import type { Witness } from '../../apps/gateway/test/mirrors/witness.test-support.ts';
import {
  checkExport,
  checkHealth,
  checkMirror,
  checkNamedRules,
  checkSchema,
  checkUnique,
} from './checks.ts';
import { LARGE_BYTES, ModelSite } from './model-site.ts';
import { type Model, pickStep, type Step } from './steps.ts';

/** An index over this many keys takes two steps to build. */
const INDEXED_KEYS = 140;
const STEP_MS = 1_000;
/** The silence and the wait of a takeover fit into this many leaps of the witness's clock. */
const TAKEOVER_LEAPS = 10;

export class StandbyModel implements Model {
  readonly trace: string[] = [];
  readonly #random: SeededRandom;
  readonly #sites: readonly [ModelSite, ModelSite];
  readonly #edge: ModelSite;
  readonly #witness: Witness | undefined;
  /** Only some seeds use schemas, because each gateway starts a thread to validate them. */
  readonly #hasSchemas: boolean;
  readonly #rolledBack = new Set<ModelSite>();
  #receiver = new Receiver();
  #isLinked = true;
  #serial = 0;
  #nowMs = Date.now();

  private constructor(
    seed: number,
    east: MemoryRegion,
    west: MemoryRegion,
    edge: MemoryRegion,
    witness?: Witness,
  ) {
    this.#witness = witness;
    this.#hasSchemas = seed % 5 === 0;
    this.#random = new SeededRandom(seed);
    this.#sites = [new ModelSite('east', east), new ModelSite('west', west)];
    this.#edge = new ModelSite('edge', edge);
    this.#sites[0].feedsReceiver = true;
  }

  static async start(seed: number, hasWitness: boolean): Promise<StandbyModel> {
    const [east, west, witness] = hasWitness ? await witnessedPair() : await pair();
    const range = { namespace: 'default', prefix: 'k/' };
    const edge = await MemoryRegion.start(east, range);
    const operations = Array.from({ length: INDEXED_KEYS }, (_, n) => ({
      type: 'put',
      key: `u/${n}`,
      value: `{"mail":"${n}"}`,
    }));
    await east.call('POST', 'transaction', { operations });
    await east.call('PUT', 'admin/sinks/out', {
      destination: 'pull',
      only_namespace: range.namespace,
      prefix: range.prefix,
    });
    await east.call('PUT', 'admin/roles/admin', { permissions: ['kvstore:*', 'cluster:*'] });
    await until(async () => 'name' in (await west.call('GET', 'admin/sinks/out')));
    await edge.catchUp(east);
    edge.urls.push(west.url);
    return new StandbyModel(seed, east, west, edge, witness);
  }

  async step(): Promise<void> {
    this.#nowMs += STEP_MS;
    for (const { region } of [...this.#sites, this.#edge]) region.client.nowMs = this.#nowMs;
    for (const site of this.#sites) await this.#write(site);
    const site = this.#sites[this.#random.below(2)] as ModelSite;
    const [, name, take] = pickStep(this.#random, await this.#stepsOf(site));
    this.trace.push(`${site.name} (${await site.role()}): ${name}`);
    await take();
    await this.#check();
  }

  async end(): Promise<void> {
    this.#link(true);
    await this.#check();
    await this.#passTime(TAKEOVER_LEAPS);
    for (const site of this.#sites) if (await site.region.isServing()) await checkSchema(site);
  }

  close(): Promise<void> {
    const regions = [...this.#sites, this.#edge].map(({ region }) => region);
    return MemoryRegion.closeAll(this.#witness ? [...regions, this.#witness] : regions);
  }

  async #stepsOf(site: ModelSite): Promise<readonly Step[]> {
    const { region } = site;
    const role = await site.role();
    const always: readonly Step[] = [
      this.#isLinked ? [1, 'cut', () => this.#link(false)] : [5, 'heal', () => this.#link(true)],
      [1, 'restart', () => region.restartFollower()],
      [2, site.putDiskBack ? 'older disk' : 'copy disk', () => this.#useDiskCopy(site)],
      [this.#witness ? 3 : 0, 'isolate', () => this.#isolate(site)],
      [this.#witness ? 3 : 0, 'wait', () => this.#passTime(TAKEOVER_LEAPS)],
    ];
    const force = () => this.#force(site);
    if (role === 'demoted')
      return [...always, [5, 'follow', () => this.#follow(site)], [3, 'force', force]];
    if (role === 'standby') {
      return [
        ...always,
        [6, 'switch', () => this.#switchTo(site)],
        [3, 'force', force],
        [1, 'follow', () => this.#follow(site)],
      ];
    }
    return [
      ...always,
      [1, 'demote', () => region.mirror('demote')],
      [1, 'restore', () => this.#restore(site)],
      [3, 'index', () => this.#addIndex(site)],
      [1, 'quota', () => this.#setRule(site, 'quotas/shop', { keys: ++this.#serial })],
      [1, 'user', () => this.#setUser(site)],
      [this.#hasSchemas ? 4 : 0, 'schema', () => this.#setSchema(site)],
      [2, 'receive', () => this.#receive(site)],
    ];
  }

  #other(site: ModelSite): ModelSite {
    return this.#sites[site === this.#sites[0] ? 1 : 0];
  }

  #link(isLinked: boolean): void {
    this.#isLinked = isLinked;
    if (isLinked) this.#witness?.heal();
    for (const { region } of this.#sites) {
      if (isLinked) region.proxy.heal();
      else region.cutOff();
    }
  }

  /** Isolates a region, which accepts writes for a while that are not copied. */
  async #isolate(site: ModelSite): Promise<void> {
    this.#link(false);
    this.#witness?.cutOff(site.region.harness);
    await site.region.call('PUT', 'keys/k/0', 'v'.repeat(LARGE_BYTES + ++this.#serial));
    for (let left = this.#random.below(8); left > 0; left--) await this.#write(site);
    await this.#passTime(TAKEOVER_LEAPS);
  }

  async #setUser(site: ModelSite): Promise<void> {
    const user = { roles: ['admin'], auth_method: 'certificate', watches: ++this.#serial };
    return this.#setRule(site, `users/user-${this.#random.below(2)}`, user);
  }

  #setSchema(site: ModelSite): Promise<void> {
    const schema = JSON.stringify({ minimum: 0, maximum: ++this.#serial });
    return this.#setRule(site, 'schema', { prefix: 's/', schema });
  }

  async #setRule({ region }: ModelSite, path: string, rule: object): Promise<void> {
    if (!(await region.isServing())) return;
    const { detail } = await region.call('PUT', `admin/${path}?timeout=60s`, rule);
    expect(detail).toBeUndefined();
  }

  async #write({ region }: ModelSite): Promise<void> {
    const [path, serial] = [`keys/k/${this.#random.below(6)}`, ++this.#serial];
    const kind = this.#random.below(12);
    if (kind === 0) await region.call('PUT', path, 'v'.repeat(LARGE_BYTES + serial));
    else if (kind < 3) await region.call('DELETE', path);
    else await region.call('PUT', kind < 7 ? `${path}?ttl=2s` : path, `${serial}`);
  }

  async #addIndex(site: ModelSite): Promise<void> {
    const { region } = site;
    await region.call('PUT', 'admin/indexes/mail', {
      prefix: 'u/',
      fields: ['/mail'],
      unique: true,
    });
    if (this.#random.below(3) > 0) region.client.step();
  }

  async #restore(site: ModelSite): Promise<void> {
    await site.region.restore();
    await site.region.call('DELETE', 'keys?prefix=k/');
    for (const each of this.#sites) each.knows = undefined;
  }

  async #useDiskCopy(site: ModelSite): Promise<void> {
    const { region, putDiskBack } = site;
    site.putDiskBack = putDiskBack ? undefined : region.client.copyDisk();
    if (putDiskBack === undefined) return;
    const wasLinked = this.#isLinked;
    this.#link(false);
    await region.restartFollower();
    await site.recordValues();
    putDiskBack();
    this.#rolledBack.add(site);
    site.isUnique = false;
    // The rules of a receiver do not cover a cluster that uses revisions twice, so it starts over.
    this.#receiver = new Receiver();
    for (const each of this.#sites) {
      each.knows = undefined;
      each.feedsReceiver = false;
    }
    // A start takes time. Writes before the first contact hide that the revision went back.
    region.client.nowMs += 1;
    for (let left = this.#random.below(8); left > 0; left--) await this.#write(site);
    this.#link(wasLinked);
  }

  async #follow(site: ModelSite): Promise<void> {
    await site.recordValues();
    if ('code' in (await site.region.mirror('follow', { discard: true }))) return;
    site.knows = undefined;
    site.isUnique = false;
    // Without a cut, the first copy would be complete before the health is checked.
    const wasLinked = this.#isLinked;
    this.#link(false);
    await checkHealth(site);
    this.#link(wasLinked);
  }

  async #force(site: ModelSite): Promise<void> {
    const wasStandby = (await site.role()) === 'standby';
    await site.recordValues();
    if ('code' in (await site.region.mirror('promote', { force: true }))) return;
    site.wasReinstated ||= !wasStandby && this.#witness !== undefined;
    await this.#notePromotion(site, wasStandby);
  }

  async #notePromotion(site: ModelSite, wasStandby: boolean): Promise<void> {
    site.promotion = ++this.#serial;
    site.feedsReceiver = false;
    if (wasStandby) site.isUnique = (await site.indexState()) !== undefined;
  }

  /** Switches regions while a client writes. The receiver and the builds are stalled at first. */
  async #switchTo(site: ModelSite): Promise<void> {
    const source = this.#other(site);
    await site.recordValues();
    if (!(await this.#promote(site, '4s'))) {
      const receiver = source.feedsReceiver ? this.#receiver : new Receiver();
      await this.#promote(site, '6s', async () => {
        await source.region.call('PUT', 'keys/k/busy', `${++this.#serial}`);
        for (const { region } of this.#sites) region.client.step();
        // A fenced primary holds its expiries back, so the reader would wait.
        const isFenced = (await source.role()) === 'primary' && !(await source.region.isServing());
        if (!isFenced) await receiver.drain(source.region);
      });
    }
    if ((await site.role()) !== 'primary') return;
    this.trace.push('switched');
    site.promotion = source.knows = ++this.#serial;
    expect(await site.keys()).toEqual(await source.keys());
    expect(await site.rules()).toEqual(await source.rules());
    expect(await site.indexState()).toEqual(await source.indexState());
    await this.#passTime(3);
    if (await this.#hasProvenRollback(source)) source.feedsReceiver = false;
    [site.feedsReceiver, source.feedsReceiver] = [source.feedsReceiver, false];
    await this.#receive(site);
  }

  /** Returns whether the promotion has succeeded. */
  async #promote(
    site: ModelSite,
    timeout: string,
    meanwhile?: () => Promise<void>,
  ): Promise<boolean> {
    let answer: object | undefined;
    const answered = site.region
      .call('POST', `admin/mirror/promote?timeout=${timeout}`, {})
      .then((done) => (answer = done));
    await until(async () => {
      await meanwhile?.();
      if ((await site.role()) === 'primary') await this.#witness?.round(100);
      return answer !== undefined;
    });
    return !('code' in (await answered));
  }

  async #receive(site: ModelSite): Promise<void> {
    if (this.#witness && !(await site.region.isServing())) return;
    if (!site.feedsReceiver)
      await site.region.call('POST', 'admin/sinks/out/resume', { resync: true });
    for (const each of this.#sites) each.feedsReceiver = each === site;
    let isDrained = await this.#receiver.drain(site.region);
    if (!isDrained && (await this.#hasProvenRollback(site))) {
      await site.region.call('POST', 'admin/sinks/out/resume', { resync: true });
      this.#receiver = new Receiver();
      isDrained = await this.#receiver.drain(site.region);
    }
    expect(isDrained).toBe(true);
    expect(this.#receiver.keys).toEqual(await site.keys());
    expect(this.#receiver.hasDiverged).toBe(false);
  }

  /** The standby may prove an older disk at any later time, which pauses the sink. */
  async #hasProvenRollback(site: ModelSite): Promise<boolean> {
    if (!this.#rolledBack.has(site)) return false;
    const { detail } = await site.region.call('GET', 'admin/sinks/out');
    return String(detail).includes('this store has lost');
  }

  /** Rounds of the failover, each after a third of the lease. */
  async #passTime(leaps: number): Promise<void> {
    for (let leap = 0; leap < leaps; leap++) await this.#round(true);
  }

  async #round(isLeap = false): Promise<void> {
    if (this.#witness === undefined) return;
    const before = await Promise.all(this.#sites.map((site) => site.role()));
    await (isLeap ? this.#witness.leap() : this.#witness.round());
    for (const [n, site] of this.#sites.entries()) {
      if (before[n] !== 'standby' || (await site.role()) !== 'primary') continue;
      this.trace.push(`${site.name} took over`);
      await this.#notePromotion(site, true);
    }
    expect(await Promise.all(this.#sites.map(({ region }) => region.isServing()))).toContain(false);
  }

  async #check(): Promise<void> {
    const stores = [...this.#sites, this.#edge];
    await this.#checkPrimaries();
    await Promise.all(
      stores.map(async (site) => {
        if (this.#isLinked) await checkMirror(site, this.#sites);
        await checkHealth(site);
      }),
    );
    for (const site of this.#sites) {
      const [role, other] = [await site.role(), this.#other(site)];
      if (role === 'demoted') {
        await checkExport(site, other);
        if (this.#isLinked && (await other.role()) === 'primary')
          await checkNamedRules(site, other);
      } else if (role === 'primary') {
        await checkUnique(site);
        await this.#checkSinkLag(site);
      }
    }
  }

  async #checkPrimaries(): Promise<void> {
    const roles = await Promise.all(this.#sites.map((site) => site.role()));
    await this.#round();
    if (roles.some((role) => role !== 'primary')) return;
    // An alarm of an earlier step may last two seconds more, although its region is about to yield.
    for (const { region } of this.#sites) {
      if (region.harness.mirror?.follower.alarm) await region.restartFollower();
    }
    await until(async () => {
      await this.#round();
      const both = await Promise.all(this.#sites.map(({ region }) => region.mirror()));
      return (
        !this.#isLinked ||
        both.some(({ role }) => role === 'demoted') ||
        both.every(({ detail }) => String(detail).includes('primary too'))
      );
    });
    for (const site of this.#sites) {
      if (site.knows === this.#other(site).promotion) expect(await site.role()).toBe('primary');
    }
  }

  async #checkSinkLag(site: ModelSite): Promise<void> {
    if (!site.feedsReceiver) return;
    const { lag } = await site.region.call('GET', 'admin/sinks/out');
    if (await this.#hasProvenRollback(site)) return;
    if (lag === 0) expect(this.#receiver.keys).toEqual(await site.keys());
  }
}
