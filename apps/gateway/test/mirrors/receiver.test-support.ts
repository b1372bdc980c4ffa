/** The reader of the pull sink `out`, with its copy of the keys. */
import type { Region } from './pair.test-support.ts';

export interface Shown {
  readonly type: string;
  readonly key: string;
  readonly value?: string;
  readonly omitted_bytes?: number;
}

/** Large values are told apart by their length. */
export function contentOf({ value, omitted_bytes: bytes }: Shown): string {
  return bytes === undefined ? (value ?? '') : `${bytes} bytes`;
}

export class Receiver {
  readonly keys = new Map<string, string>();
  readonly events: string[] = [];

  /** Reads and acknowledges all that the region has. False: the sink refuses. */
  async drain(region: Region): Promise<boolean> {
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
    if (type === 'reset') this.keys.clear();
    else if (type === 'put') this.keys.set(key, contentOf(change));
    else this.keys.delete(key);
  }
}
