/** A count that threads can share. */
export class SharedCount {
  static readonly BYTES = Int32Array.BYTES_PER_ELEMENT;
  readonly #cell: Int32Array;

  /** Without `memory`, the count belongs to one thread. */
  constructor(memory: ArrayBufferLike = new ArrayBuffer(SharedCount.BYTES)) {
    this.#cell = new Int32Array(memory);
  }

  get value(): number {
    return Atomics.load(this.#cell, 0);
  }

  /** Returns the new count. */
  add(amount: number): number {
    return Atomics.add(this.#cell, 0, amount) + amount;
  }
}
