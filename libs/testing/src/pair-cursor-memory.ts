/**
 * A `PairCursor` over a scan of a store in memory. It does everything inconvenient that the port
 * allows: other bytes follow a key and surround a value, a key is overwritten by the next step, and
 * every other value is separated.
 */
import { sharesPrefix } from '@kvstore/std';
import type { KeyValue, PairCursor, PairView } from '@kvstore/state-machine';

const OTHER = 0xee;

export function cursorOver(scan: Iterable<KeyValue>): PairCursor {
  const pairs = scan[Symbol.iterator]();
  let last: Uint8Array = new Uint8Array(0);
  let placed: PairView | undefined;
  let count = 0;
  return {
    next(sharing) {
      placed?.key.fill(OTHER);
      for (let step = pairs.next(); step.done !== true; step = pairs.next()) {
        if (sharing > 0 && sharesPrefix(step.value.key, last, sharing)) continue;
        last = step.value.key;
        return (placed = place(step.value, count++ % 2 === 0));
      }
      return undefined;
    },
    close: () => void pairs.return?.(),
  };
}

function place({ key, value }: KeyValue, separates: boolean): PairView {
  const isSeparated = separates && value.length > 0;
  const pair = {
    key: padded(key, 0),
    keyLength: key.length,
    bytes: padded(isSeparated ? value.subarray(0, 1) : value, 2),
    valueOffset: 2,
    valueLength: isSeparated ? 1 : value.length,
    isSeparated,
    loadSeparatedValue(): void {
      Object.assign(pair, { bytes: value, valueOffset: 0, valueLength: value.length });
      pair.isSeparated = false;
    },
  };
  return pair;
}

function padded(bytes: Uint8Array, before: number): Uint8Array {
  const whole = new Uint8Array(before + bytes.length + 2).fill(OTHER);
  whole.set(bytes, before);
  return whole;
}
