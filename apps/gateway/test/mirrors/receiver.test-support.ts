/** The reader of the pull sink `out`, which keeps its copy by the rules of the manual. */
import { type CloudEvent, SinkCopy } from '../../../../clients/typescript/examples/sink-copy.ts';
import type { MemoryRegion } from './pair.test-support.ts';

export type Shown = CloudEvent['data'] & { readonly id: string; readonly time?: string };

/** Large values are told apart by their length. */
export function contentOf({ value, omitted_bytes: bytes }: CloudEvent['data']): string {
  return bytes === undefined ? (value ?? '') : `${bytes} bytes`;
}

export class Receiver {
  readonly events: string[] = [];
  readonly #copy = new SinkCopy();

  get keys(): Map<string, string> {
    return new Map([...this.#copy.puts.values()].map(({ data }) => [data.key, contentOf(data)]));
  }

  get hasDiverged(): boolean {
    return this.#copy.hasDiverged;
  }

  /** Reads and acknowledges all pending events of the region. Returns false if the sink refuses. */
  async drain(region: MemoryRegion): Promise<boolean> {
    for (let after = ''; ;) {
      const page = await region.call('GET', `changes?sink=out${after}`);
      if ('code' in page) return false;
      for (const change of page['changes'] as Shown[]) this.#apply(change);
      const next = `&after=${String(page['next'])}`;
      if (next === after && page['more'] !== true) return true;
      after = next;
    }
  }

  #apply(change: Shown): void {
    const { type, key } = change;
    this.events.push(`${type} ${key}`);
    this.#copy.apply({ id: change.id, time: change.time, data: change });
  }
}
