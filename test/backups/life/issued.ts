/**
 * The ids and revisions that a store and its predecessors have issued. Each new one has to be higher.
 * Stores that know nothing of each other have to differ in their ids.
 */
export class Issued {
  #lease = 0;
  #revision = 0;
  /** All stores of a life share this set. */
  readonly #leases: Set<number>;

  constructor(leases = new Set<number>()) {
    this.#leases = leases;
  }

  /** A copy for a store that runs alongside this one. */
  copy(): Issued {
    const copy = new Issued(this.#leases);
    copy.#lease = this.#lease;
    copy.#revision = this.#revision;
    return copy;
  }

  /** A fresh record for a new store, which has no predecessor until it is restored. */
  unrelated(): Issued {
    return new Issued(this.#leases);
  }

  /** An older copy that is simply started cannot know the later revisions. Its ids still have to rise. */
  forgetRevisionsSince(earlier: Issued): void {
    this.#revision = earlier.#revision;
  }

  lease(id: number): number {
    if (this.#leases.has(id)) throw new Error(`lease ${id} is issued twice`);
    if (id <= this.#lease) throw new Error(`lease ${id} is issued after lease ${this.#lease}`);
    this.#leases.add(id);
    return (this.#lease = id);
  }

  revision(at: number): number {
    if (at <= this.#revision) throw new Error(`revision ${at} is issued after ${this.#revision}`);
    return (this.#revision = at);
  }
}
