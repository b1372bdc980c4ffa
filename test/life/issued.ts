/** The ids and revisions that a store and its predecessors have issued. Each new one has to be higher. */
export class Issued {
  #lease = 0;
  #revision = 0;

  /** For a copy of a data directory, which cannot know what the original issues afterwards. */
  copy(): Issued {
    const copy = new Issued();
    copy.#lease = this.#lease;
    copy.#revision = this.#revision;
    return copy;
  }

  lease(id: number): number {
    if (id <= this.#lease) throw new Error(`lease ${id} is issued after lease ${this.#lease}`);
    return (this.#lease = id);
  }

  revision(at: number): number {
    if (at <= this.#revision) throw new Error(`revision ${at} is issued after ${this.#revision}`);
    return (this.#revision = at);
  }
}
