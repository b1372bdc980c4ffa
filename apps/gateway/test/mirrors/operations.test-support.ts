/**
 * Two regions and an edge, and what an operator and bad luck do to them. The seed chooses the steps. Gateways,
 * followers and state machines are the real ones, and run in real time.
 *
 * Invariants
 *   1. Two primaries that reach each other both raise the alarm, and no promotion yields to one that it knew of.
 *   2. A planned switch loses no key, rule or event.
 *   3. A demoted store exports every value that the other region never had, and reports no later expiry.
 *   4. A unique index that was ready admits no duplicate.
 *   5. A receiver equals the primary. It needs a resync only after a forced promotion or an older disk.
 *   6. A mirror that calls itself current equals its source, and the source of such an edge is a primary.
 */
import { SeededRandom } from '@kvstore/std';
import { pair, Region, until } from './pair.test-support.ts';
import { contentOf, Receiver } from './receiver.test-support.ts';
import { Site } from './site.test-support.ts';

type Step = readonly [weight: number, name: string, take: () => unknown];

/** An index over these takes two steps to build. */
const INDEXED_KEYS = 140;
const STEP_MS = 1_000;

export class Operations {
  readonly trace: string[] = [];
  readonly #random: SeededRandom;
  readonly #sites: readonly [Site, Site];
  readonly #edge: Site;
  #receiver = new Receiver();
  #isLinked = true;
  #serial = 0;
  #nowMs = Date.now();

  private constructor(seed: number, east: Region, west: Region, edge: Region) {
    this.#random = new SeededRandom(seed);
    this.#sites = [new Site('east', east), new Site('west', west)];
    this.#edge = new Site('edge', edge);
    this.#sites[0].feedsReceiver = true;
  }

  static async start(seed: number): Promise<Operations> {
    const [east, west] = await pair();
    const range = { namespace: 'default', prefix: 'k/' };
    const edge = await Region.start(east, range);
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
    await east.call('PUT', 'admin/roles/reader', { permissions: ['kvstore:read'] });
    await until(async () => 'name' in (await west.call('GET', 'admin/sinks/out')));
    await edge.catchUp(east);
    edge.urls.push(west.url);
    return new Operations(seed, east, west, edge);
  }

  async step(): Promise<void> {
    this.#nowMs += STEP_MS;
    for (const { region } of [...this.#sites, this.#edge]) region.client.nowMs = this.#nowMs;
    for (const site of this.#sites) await this.#write(site);
    const site = this.#sites[this.#random.below(2)] as Site;
    const steps = (await this.#stepsOf(site)).flatMap((step) => Array<Step>(step[0]).fill(step));
    const [, name, take] = steps[this.#random.below(steps.length)] as Step;
    this.trace.push(`${site.name} (${await site.role()}): ${name}`);
    await take();
    await this.#check();
  }

  async end(): Promise<void> {
    this.#link(true);
    await this.#check();
  }

  async #stepsOf(site: Site): Promise<readonly Step[]> {
    const { region } = site;
    const role = await site.role();
    const always: readonly Step[] = [
      this.#isLinked ? [1, 'cut', () => this.#link(false)] : [5, 'heal', () => this.#link(true)],
      [1, 'restart', () => region.restartFollower()],
      [2, site.putDiskBack ? 'older disk' : 'copy disk', () => this.#useDiskCopy(site)],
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
      [1, 'quota', () => region.call('PUT', 'admin/quotas/shop', { keys: ++this.#serial })],
      [2, 'receive', () => this.#receive(site)],
    ];
  }

  #other(site: Site): Site {
    return this.#sites[site === this.#sites[0] ? 1 : 0];
  }

  #link(isLinked: boolean): void {
    this.#isLinked = isLinked;
    for (const { region } of this.#sites) {
      if (isLinked) region.proxy.heal();
      else region.cutOff();
    }
  }

  async #write({ region }: Site): Promise<void> {
    const [path, serial] = [`keys/k/${this.#random.below(6)}`, ++this.#serial];
    const kind = this.#random.below(12);
    if (kind === 0) await region.call('PUT', path, 'v'.repeat(400_000 + serial));
    else if (kind < 3) await region.call('DELETE', path);
    else await region.call('PUT', kind < 7 ? `${path}?ttl=2s` : path, `${serial}`);
  }

  async #addIndex(site: Site): Promise<void> {
    const { region } = site;
    await region.call('PUT', 'admin/indexes/mail', {
      prefix: 'u/',
      fields: ['/mail'],
      unique: true,
    });
    if (this.#random.below(3) > 0) region.client.step();
  }

  async #restore(site: Site): Promise<void> {
    await site.region.restore();
    await site.region.call('DELETE', 'keys?prefix=k/');
    for (const each of this.#sites) each.knows = undefined;
  }

  async #useDiskCopy(site: Site): Promise<void> {
    const { region, putDiskBack } = site;
    site.putDiskBack = putDiskBack ? undefined : region.client.copyDisk();
    if (putDiskBack === undefined) return;
    const wasLinked = this.#isLinked;
    this.#link(false);
    await region.restartFollower();
    await site.recordValues();
    putDiskBack();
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

  async #follow(site: Site): Promise<void> {
    await site.recordValues();
    if ('code' in (await site.region.mirror('follow', { discard: true }))) return;
    site.knows = undefined;
    site.isUnique = false;
  }

  async #force(site: Site): Promise<void> {
    const wasStandby = (await site.role()) === 'standby';
    if ('code' in (await site.region.mirror('promote', { force: true }))) return;
    site.promotion = ++this.#serial;
    site.feedsReceiver = false;
    if (wasStandby) site.isUnique = (await site.indexState()) !== undefined;
  }

  /** Under a writer. The receiver and the builds are stalled at first. */
  async #switchTo(site: Site): Promise<void> {
    const source = this.#other(site);
    const promote = (timeout: string) =>
      site.region.call('POST', `admin/mirror/promote?timeout=${timeout}`, {});
    let answer: object | undefined = await promote('4s');
    if ('code' in answer) {
      answer = undefined;
      const receiver = source.feedsReceiver ? this.#receiver : new Receiver();
      void promote('6s').then((done) => (answer = done));
      await until(async () => {
        await source.region.call('PUT', 'keys/k/busy', `${++this.#serial}`);
        for (const { region } of this.#sites) region.client.step();
        await receiver.drain(source.region);
        return answer !== undefined;
      });
    }
    if ((await site.role()) !== 'primary') return;
    this.trace.push('switched');
    site.promotion = source.knows = ++this.#serial;
    expect(await site.keys()).toEqual(await source.keys());
    expect(await site.rules()).toEqual(await source.rules());
    site.feedsReceiver = source.feedsReceiver;
    await this.#receive(site);
  }

  async #receive(site: Site): Promise<void> {
    if (!site.feedsReceiver)
      await site.region.call('POST', 'admin/sinks/out/resume', { resync: true });
    for (const each of this.#sites) each.feedsReceiver = each === site;
    expect(await this.#receiver.drain(site.region)).toBe(true);
    expect(this.#receiver.keys).toEqual(await site.keys());
  }

  async #check(): Promise<void> {
    if (this.#isLinked) {
      await this.#checkPrimaries();
      await Promise.all([...this.#sites, this.#edge].map((site) => this.#checkMirror(site)));
    }
    for (const site of this.#sites) {
      const role = await site.role();
      if (role === 'demoted') await this.#checkExport(site);
      if (role === 'primary') await this.#checkUnique(site);
    }
  }

  async #checkPrimaries(): Promise<void> {
    const statuses = () => Promise.all(this.#sites.map(({ region }) => region.mirror()));
    if ((await statuses()).some(({ role }) => role !== 'primary')) return;
    await until(async () => {
      const both = await statuses();
      return (
        both.some(({ role }) => role === 'demoted') ||
        both.every(({ detail }) => String(detail).includes('primary too'))
      );
    });
    for (const site of this.#sites) {
      if (site.knows === this.#other(site).promotion) expect(await site.role()).toBe('primary');
    }
  }

  async #checkMirror(mirror: Site): Promise<void> {
    const sinceMs = Date.now();
    const read = () => mirror.region.ask({ kind: 'mirror' });
    let state = await read();
    if (state.role !== 'standby' && state.role !== 'edge') return;
    await until(async () => {
      state = await read();
      return state.syncedAt > sinceMs || state.problem.includes('answers:');
    });
    if (state.syncedAt <= sinceMs) return;
    const [east, west] = this.#sites;
    const source = (await east.region.mirror())['cluster'] === state.source ? east : west;
    expect(await mirror.keys()).toEqual(await source.keys());
    if (state.role === 'edge') expect(await source.role()).toBe('primary');
    mirror.knows = source.promotion;
  }

  async #checkExport(site: Site): Promise<void> {
    const { lost_from: from } = await site.region.mirror();
    const exported = from === undefined ? [] : await site.changesAfter(Number(from) - 1);
    const other = this.#other(site);
    await other.recordValues();
    const saved = new Set([...other.values, ...exported.map(contentOf)]);
    expect([...(await site.keys())].filter(([, value]) => !saved.has(value))).toEqual([]);
    const { changedRevision } = await site.region.ask({ kind: 'mirror' });
    expect(await site.changesAfter(changedRevision)).toEqual([]);
  }

  async #checkUnique(site: Site): Promise<void> {
    site.isUnique ||= (await site.indexState()) === 'ready';
    if (!site.isUnique) return;
    expect(await site.region.call('PUT', 'keys/u/twin', { mail: '99' })).toHaveProperty('code');
  }
}
