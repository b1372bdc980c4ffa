/**
 * Two regions with an active-active namespace, under cuts, restarts, restores and older disks.
 *
 * Invariants
 *   1. Regions that both call themselves `active`, without a backlog, have the same keys.
 *   2. Unless one has lost data since they were joined, they reach that state, and each key has its
 *      last write.
 */
import { SeededRandom } from '@kvstore/std';
import { MemoryRegion, until } from '../../apps/gateway/test/mirrors/pair.test-support.ts';
import { LARGE_BYTES, ModelSite } from './model-site.ts';
import { type Model, pickStep } from './steps.ts';

interface Written {
  readonly content: string;
  readonly expiresAt: number;
}

interface Status {
  readonly state: string;
  readonly detail?: string;
  readonly backlog: number;
  readonly age_ms?: number;
}

const PATH = 'admin/active/default';
const WRITE_MS = 500;
const TTL_MS = 2_000;

export class ActiveModel implements Model {
  readonly trace: string[] = [];
  readonly #random: SeededRandom;
  readonly #sites: readonly [ModelSite, ModelSite];
  /** The last write of each key since the regions were joined. */
  readonly #written = new Map<string, Written>();
  /**
   * The regions that write. Often only one does, because an older disk is harder to notice if it
   * lacks only its own writes.
   */
  #writers: readonly ModelSite[];
  #hasLostData = false;
  #isLinked = true;
  #serial = 0;
  #nowMs = Date.now();

  private constructor(seed: number, east: MemoryRegion, west: MemoryRegion) {
    this.#random = new SeededRandom(seed);
    this.#sites = [new ModelSite('east', east), new ModelSite('west', west)];
    this.#writers = [this.#sites[0]];
  }

  static async start(seed: number): Promise<ActiveModel> {
    const east = await MemoryRegion.start();
    const model = new ActiveModel(seed, east, await MemoryRegion.start(east));
    await model.#add();
    return model;
  }

  async step(): Promise<void> {
    for (const site of this.#writers) await this.#write(site);
    const site = this.#sites[this.#random.below(2)] as ModelSite;
    const [, name, take] = pickStep(this.#random, [
      this.#isLinked ? [2, 'cut', () => this.#link(false)] : [5, 'heal', () => this.#link(true)],
      [2, 'writes alone', () => (this.#writers = [site])],
      [2, 'both write', () => (this.#writers = this.#sites)],
      [1, 'restart', () => site.region.restartFollower()],
      [7, site.putDiskBack ? 'older disk' : 'copy disk', () => this.#useDiskCopy(site)],
      [1, 'restore', () => this.#restore(site)],
      [this.#hasLostData ? 8 : 0, 'join again', () => this.#joinAgain(site)],
    ]);
    this.trace.push(`${site.name}: ${name}`);
    await take();
    if (this.#isLinked) await this.#check();
  }

  async end(): Promise<void> {
    this.#link(true);
    await this.#check();
  }

  close(): Promise<void> {
    return MemoryRegion.closeAll(this.#sites.map(({ region }) => region));
  }

  #link(isLinked: boolean): void {
    this.#isLinked = isLinked;
    for (const { region } of this.#sites) {
      if (isLinked) region.proxy.heal();
      else region.cutOff();
    }
  }

  #passTime(): void {
    this.#nowMs += WRITE_MS;
    for (const { region } of this.#sites) region.client.nowMs = this.#nowMs;
  }

  async #write({ region }: ModelSite): Promise<void> {
    this.#passTime();
    const [key, serial, kind] = [
      `k/${this.#random.below(12)}`,
      ++this.#serial,
      this.#random.below(12),
    ];
    if (kind === 0) {
      await region.call('PUT', `keys/${key}`, 'v'.repeat(LARGE_BYTES + serial));
      this.#written.set(key, { content: `${LARGE_BYTES + serial} bytes`, expiresAt: Infinity });
    } else if (kind < 3) {
      await region.call('DELETE', `keys/${key}`);
      this.#written.set(key, { content: '', expiresAt: 0 });
    } else {
      const expires = kind < 6;
      await region.call(
        'PUT',
        `keys/${key}${expires ? `?ttl=${TTL_MS / 1_000}s` : ''}`,
        `${serial}`,
      );
      this.#written.set(key, {
        content: `${serial}`,
        expiresAt: expires ? this.#nowMs + TTL_MS : Infinity,
      });
    }
  }

  async #useDiskCopy(site: ModelSite): Promise<void> {
    const { region, putDiskBack } = site;
    site.putDiskBack = putDiskBack ? undefined : region.client.copyDisk();
    if (putDiskBack === undefined) return;
    const wasLinked = this.#isLinked;
    this.#link(false);
    await region.restartFollower();
    putDiskBack();
    this.#hasLostData = true;
    for (let left = this.#random.below(3); left > 0; left--) await this.#write(site);
    this.#link(wasLinked);
  }

  async #restore({ region }: ModelSite): Promise<void> {
    await region.restore();
    await region.call('DELETE', 'keys?prefix=k/');
    this.#hasLostData = true;
  }

  /** Joins the regions again as the manual describes. */
  async #joinAgain(emptied: ModelSite): Promise<void> {
    this.#link(true);
    for (const { region } of this.#sites) await region.call('DELETE', `${PATH}?discard=true`);
    await emptied.region.call('DELETE', 'keys?prefix=k/');
    await this.#add();
    this.#written.clear();
    this.#hasLostData = false;
  }

  async #add(): Promise<void> {
    this.#passTime();
    for (const { region } of this.#sites) {
      // The first try may use a connection that was cut.
      await until(async () => 'namespace' in (await region.call('PUT', PATH, {})));
    }
  }

  /** A problem stays in the status until the next exchange. A short cut replaces it, so any other one is new. */
  async #clearProblems(): Promise<void> {
    this.#link(false);
    await until(async () => {
      const both = await Promise.all(this.#sites.map(statusOf));
      return both.every(
        ({ state, detail }) => state !== 'failing' || detail?.includes('cannot be reached'),
      );
    });
    this.#link(true);
  }

  async #check(): Promise<void> {
    if (this.#hasLostData) await this.#clearProblems();
    const sinceMs = Date.now();
    let isActive = false;
    await until(async () => {
      const waitedMs = Date.now() - sinceMs;
      const both = await Promise.all(this.#sites.map(statusOf));
      isActive = both.every(
        ({ state, backlog, age_ms: ageMs = Infinity }) =>
          state === 'active' && backlog === 0 && ageMs < waitedMs,
      );
      return (
        isActive ||
        (this.#hasLostData &&
          both.every(({ detail }) => detail?.includes('join the regions again')))
      );
    });
    if (!isActive) return;
    const [east, west] = this.#sites;
    const keys = await east.keys();
    expect(await west.keys()).toEqual(keys);
    if (this.#hasLostData) return;
    for (const [key, { content, expiresAt }] of this.#written) {
      expect([key, keys.get(key)]).toEqual([key, expiresAt > this.#nowMs ? content : undefined]);
    }
  }
}

async function statusOf({ region }: ModelSite): Promise<Status> {
  return ((await region.call('GET', 'admin/active'))['namespaces'] as [Status])[0];
}
