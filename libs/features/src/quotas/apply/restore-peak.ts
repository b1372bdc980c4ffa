/**
 * The most that a restore adds to one usage at any moment. Its early steps free room before the
 * others begin. Those run in any order, so what one of them frees does not count for another.
 */
import type { Growth, PreviewedChange } from '@kvstore/state-machine';
import type { QuotaLimits } from './quota.ts';
import { exceededResource } from './refusal.ts';

export class RestorePeak {
  /** The growth of the early steps, which is never positive. */
  readonly #freed = { keys: 0, bytes: 0 };
  readonly #added = { keys: 0, bytes: 0 };

  get grows(): boolean {
    return this.#added.keys + this.#added.bytes > 0;
  }

  /** Counts one step. Only quotas for folders count tags. */
  add(changes: readonly PreviewedChange[], { isEarly, countsTags }: StepOptions): void {
    let [keys, bytes] = [0, 0];
    for (const { key, before, after } of changes) {
      const sizeOf = (size: typeof before): number =>
        size === undefined ? 0 : key.length + size.valueBytes + (countsTags ? size.tagBytes : 0);
      keys += Number(after !== undefined) - Number(before !== undefined);
      bytes += sizeOf(after) - sizeOf(before);
    }
    const sum = isEarly ? this.#freed : this.#added;
    sum.keys += isEarly ? keys : Math.max(keys, 0);
    sum.bytes += isEarly ? bytes : Math.max(bytes, 0);
  }

  /** Says how the peak exceeds a limit, as in "would have 3 keys". Undefined if it fits. */
  describeExcess(limits: QuotaLimits, used: Growth): string | undefined {
    const least = { keys: used.keys + this.#freed.keys, bytes: used.bytes + this.#freed.bytes };
    const resource = exceededResource(limits, least, this.#added);
    if (resource === undefined) return undefined;
    const peak = least[resource] + this.#added[resource];
    return `would have ${peak} ${resource}, and its quota allows ${limits[resource]}`;
  }
}

interface StepOptions {
  readonly isEarly: boolean;
  readonly countsTags: boolean;
}
