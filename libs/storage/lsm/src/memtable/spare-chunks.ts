/**
 * The chunks that held the values of flushed memtables, kept for the next memtable. Only a full
 * garbage collection in two threads frees shared memory, and new memory costs a page fault for
 * every 4 KiB.
 *
 * Invariants
 *   1. A chunk is overwritten only by a write to the store, which ends all views of its values.
 *   2. A chunk is allocated only if none is spare. So spare and used chunks together never exceed the
 *      most that the memtables have used at one time.
 */
export class SpareChunks {
  readonly #bySize = new Map<number, SharedArrayBuffer[]>();

  /** `sizes` are those of ordinary chunks. Others are left to the garbage collector. */
  constructor(sizes: readonly number[]) {
    for (const size of sizes) this.#bySize.set(size, []);
  }

  /** The chunk may hold old bytes. */
  take(size: number): SharedArrayBuffer {
    return this.#bySize.get(size)?.pop() ?? new SharedArrayBuffer(size);
  }

  accepts({ byteLength }: SharedArrayBuffer): boolean {
    return this.#bySize.has(byteLength);
  }

  add(chunks: readonly SharedArrayBuffer[]): void {
    for (const chunk of chunks) this.#bySize.get(chunk.byteLength)?.push(chunk);
  }

  clear(): void {
    for (const chunks of this.#bySize.values()) chunks.length = 0;
  }
}
