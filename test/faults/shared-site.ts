/** The site that faults share, one after the other, for as long as they have the same setup. */
import { isDeepStrictEqual } from 'node:util';
import { type Setup, FaultSite } from './site.ts';

export class SharedSite {
  #running: { readonly setup: Setup; readonly site: FaultSite } | undefined;

  /** Returns the running site if it has this setup, and replaces it otherwise. Resolves when the cluster is ready. */
  async with(setup: Setup): Promise<FaultSite> {
    if (this.#running !== undefined && !isSameSetup(this.#running.setup, setup)) await this.stop();
    this.#running ??= { setup, site: await FaultSite.launch(setup) };
    await this.#running.site.cluster.untilReady();
    return this.#running.site;
  }

  async stop(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    await running?.site.stop();
  }
}

/** Moves items with the same setup together, so that few clusters are started. Their order is kept otherwise. */
export function groupedBySetup<Item>(
  items: readonly Item[],
  setupOf: (item: Item) => Setup,
): readonly Item[] {
  const firstAlike = (item: Item): number =>
    items.findIndex((other) => isSameSetup(setupOf(other), setupOf(item)));
  return items.toSorted((a, b) => firstAlike(a) - firstAlike(b));
}

/** Needs are compared by identity. */
function isSameSetup(a: Setup, b: Setup): boolean {
  return isDeepStrictEqual([a.flags, a.needs ?? []], [b.flags, b.needs ?? []]);
}
