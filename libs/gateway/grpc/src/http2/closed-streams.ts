/**
 * Tracks streams that this side ended while the peer was still sending, because late frames on such
 * streams are not an error. Only this many recent streams are remembered. Older streams are treated
 * like any other closed stream.
 */
const REMEMBERED_MAX = 2_048;

export class ClosedStreams {
  readonly #ids = new Set<number>();

  add(id: number): void {
    this.#ids.add(id);
    if (this.#ids.size <= REMEMBERED_MAX) return;
    for (const oldest of this.#ids) {
      this.#ids.delete(oldest);
      return;
    }
  }

  has(id: number): boolean {
    return this.#ids.has(id);
  }
}
