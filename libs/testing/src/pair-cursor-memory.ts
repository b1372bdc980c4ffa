/**
 * A `PairCursor` over a scan of a store in memory. It does everything inconvenient that the port
 * allows: other bytes follow a key and surround a value, a key is overwritten by the next step, and
 * every other value is separated, with or without a head.
 */
import { sharesPrefix } from '@kvstore/std';
import { KEY_RULES, type KeyValue, type PairCursor, type PairView } from '@kvstore/state-machine';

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
        return (placed = place(step.value, count++));
      }
      return undefined;
    },
    close: () => void pairs.return?.(),
  };
}

function place({ key, value }: KeyValue, position: number): PairView {
  const isSeparated = position % 2 === 0 && value.length > 0;
  const headBytes = position % 4 === 0 ? KEY_RULES.valueHeads.bytes : 1;
  return {
    key: padded(key, 0),
    keyLength: key.length,
    bytes: padded(isSeparated ? value.subarray(0, 1) : value, 2),
    valueOffset: 2,
    valueLength: isSeparated ? 1 : value.length,
    isSeparated,
    separatedValue: () => ({
      head: value.slice(0, headBytes),
      length: value.length,
      load: () => value,
    }),
  };
}

function padded(bytes: Uint8Array, before: number): Uint8Array {
  const whole = new Uint8Array(before + bytes.length + 2).fill(OTHER);
  whole.set(bytes, before);
  return whole;
}
