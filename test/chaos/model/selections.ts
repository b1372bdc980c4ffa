/** The parts of a prefix that listings, range deletes and watches select: by key, folder or color. */
import type { Dice, Entry } from '@kvstore/testing';
import { documentOf } from './values.ts';

export interface KeyBounds {
  readonly start?: string;
  readonly end?: string;
}

export interface ColorBounds {
  readonly from?: string;
  readonly to?: string;
}

/** Some of the bounds are keys, and others lie between two. */
export function drawKeyBounds(dice: Dice, prefix: string): Required<KeyBounds> {
  return {
    start: prefix + dice.pick(['0', '01', '02']),
    end: prefix + dice.pick(['03', '2', '20', '4']),
  };
}

/** In two of three cases, one side stays open. */
export function drawOpenKeyBounds(dice: Dice, prefix: string): KeyBounds {
  const { start, end } = drawKeyBounds(dice, prefix);
  return dice.pick([{ start }, { end }, { start, end }]);
}

export function isWithin(key: string, { start = '', end }: KeyBounds): boolean {
  return key >= start && (end === undefined || key < end);
}

/** Undefined if the key has no delimiter after the prefix. */
export function folderOf(key: string, prefix: string, delimiter: string): string | undefined {
  const at = key.indexOf(delimiter, prefix.length);
  return at < 0 ? undefined : key.slice(0, at + delimiter.length);
}

export function drawColorBounds(dice: Dice): ColorBounds {
  const [from, to] = [dice.pick(['c', 'green']), dice.pick(['red', 's'])];
  return dice.pick([{ from }, { to }, { from, to }]);
}

export function hasColorWithin(entry: Entry, { from = '', to }: ColorBounds): boolean {
  const color = colorOf(entry);
  return color !== '' && color >= from && (to === undefined || color < to);
}

/** The order of an index of colors, for a stable sort of entries that are in the order of their keys. */
export function byColor(a: Entry, b: Entry): number {
  return colorOf(a).localeCompare(colorOf(b));
}

function colorOf({ value }: Entry): string {
  return documentOf(value)?.color ?? '';
}
