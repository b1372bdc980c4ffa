/**
 * Two regions with a witness, as real processes. Each of the four routes between them has a
 * `TcpProxy` that adds latency.
 */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, TcpProxy } from '@kvstore/testing';
import { Member } from '../member.ts';
import { type ProcessRegion, type RegionOptions, startRegions } from './regions.ts';

type Pair<Item> = readonly [Item, Item];

const DELAY_MS = 80;
const TOKEN_FILE = 'witness-token';

export class WitnessedRegions {
  readonly regions: Pair<ProcessRegion>;
  witness!: Member;
  readonly #toWitness: Pair<TcpProxy>;
  readonly #folder: string;

  private constructor(folder: string, regions: Pair<ProcessRegion>, toWitness: Pair<TcpProxy>) {
    this.regions = regions;
    this.#toWitness = toWitness;
    this.#folder = folder;
  }

  /** Resolves when the first region serves, and a failover is possible. */
  static async start(
    folder: string,
    options: (name: string) => RegionOptions,
  ): Promise<WitnessedRegions> {
    writeFileSync(join(folder, TOKEN_FILE), 'token-of-the-witness-0123456789\n');
    const toWitness = [await TcpProxy.start(0), await TcpProxy.start(0)] as const;
    const optionsOf = (name: string, { port }: TcpProxy): RegionOptions => {
      const given = options(name);
      return {
        ...given,
        env: {
          KVSTORE_FAILOVER_WITNESS: `http://127.0.0.1:${port}`,
          KVSTORE_FAILOVER_TOKEN_FILE: join(folder, TOKEN_FILE),
          ...given.env,
        },
      };
    };
    const regions = await startRegions(folder, [
      optionsOf('east', toWitness[0]),
      optionsOf('west', toWitness[1]),
    ]);
    const all = new WitnessedRegions(folder, regions, toWitness);
    await all.startEmptyWitness();
    all.heal();
    await all.follow(regions[1]);
    await all.untilProtected();
    return all;
  }

  async startEmptyWitness(): Promise<void> {
    const dataDir = join(this.#folder, 'witness');
    rmSync(dataDir, { recursive: true, force: true });
    const env = { KVSTORE_AUTH_TOKEN_FILE: join(this.#folder, TOKEN_FILE) };
    this.witness = await Member.start({ dataDir, env });
    for (const proxy of this.#toWitness) proxy.redirect(Number(new URL(this.witness.rest).port));
  }

  other(region: ProcessRegion): ProcessRegion {
    return this.regions[1 - this.regions.indexOf(region)] as ProcessRegion;
  }

  /** Cuts the regions off from each other. Data sent meanwhile arrives after `heal`. */
  cutRegions(): void {
    for (const { proxy } of this.regions) proxy.blackHole();
  }

  cutWitness(from: ProcessRegion): void {
    this.#toWitness[this.regions.indexOf(from)]?.blackHole();
  }

  heal(): void {
    for (const proxy of [...this.regions.map((region) => region.proxy), ...this.#toWitness]) {
      proxy.heal();
      proxy.delay(DELAY_MS);
    }
  }

  async follow(region: ProcessRegion): Promise<void> {
    let shown = {};
    await eventually(
      () => `it follows: ${JSON.stringify(shown)}`,
      async () => 'role' in (shown = await region.mirror('follow', { discard: true })),
    );
  }

  /** Makes a demoted region the standby, and resolves with the primary when either could replace the other. */
  async untilProtected(): Promise<ProcessRegion> {
    let shown: Record<string, unknown>[] = [];
    const place = (): number => shown.findIndex(({ serving }) => serving === true);
    await eventually(
      () => `one region serves, and the other one can take over: ${JSON.stringify(shown)}`,
      async () => {
        shown = await Promise.all(this.regions.map(failoverOf));
        const standby = shown[1 - place()];
        if (standby?.['role'] === 'demoted')
          await this.follow(this.regions[1 - place()] as ProcessRegion);
        const isWell = shown.every(({ peer, witness }) => peer === 'ok' && witness === 'ok');
        return isWell && standby?.['role'] === 'standby' && standby['phase'] === 'new';
      },
    );
    return this.regions[place()] as ProcessRegion;
  }
}

/** Retries a timeout: the read has only a fraction of the failover lease, which is short in tests. */
export async function failoverOf(region: ProcessRegion): Promise<Record<string, unknown>> {
  let status: Record<string, unknown> = {};
  await eventually('the failover status is read in time', async () => {
    status = await region.call('GET', 'admin/failover');
    return status['code'] !== 'DEADLINE_EXCEEDED';
  });
  return status;
}
