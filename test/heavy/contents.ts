/** The worst legal contents. Each is the worst for another factor. */
import { Limits } from '@kvstore/contract';
import { amount } from '@kvstore/testing';
import type { Fields } from './rest-request.ts';

/** All keys of a scene have this prefix. */
export const PREFIX = 'p/';

export interface Content {
  /** The number of keys that a scene begins with. */
  readonly keys: number;
  /** Limits the items of a batch where a full one takes minutes. */
  readonly batchItems?: number;
  /** The most keys that a transaction can replace within the highest automatic work limit. */
  readonly keysWithinWorkLimit?: number;
  /** Only the first keys get the lease, where all would exceed its limits. */
  readonly leasedKeys?: number;
  readonly isLeftOutOfCi?: true;
  readonly isJson: boolean;
  key(n: number): string;
  /** Values of different `version` share no index row. */
  value(version: number): string;
  readonly tags?: Fields;
}

const numbered = (n: number): string => PREFIX + String(n).padStart(5, '0');

/** A value with the maximum number of array elements that an index accepts. */
export function taggedValue(version: number): string {
  const tags = Array.from({ length: 256 }, (_, i) => ((version % 128) * 256 + i).toString(36));
  return JSON.stringify({ tags });
}

export const CONTENTS = {
  /** Each index row repeats the key. */
  'long keys with 256 array elements': {
    keys: amount(3, 64, 3),
    batchItems: amount(8, 200, 8),
    leasedKeys: 12,
    keysWithinWorkLimit: 44,
    isJson: true,
    key: (n) => numbered(n).padEnd(Limits.keyBytesMax, 'k'),
    value: taggedValue,
  },
  /** A zero byte takes almost nothing when compressed, and six bytes in JSON. */
  'values of 300,000 zero bytes': {
    keys: amount(128, 320, 128),
    isJson: false,
    key: numbered,
    value: () => '\0'.repeat(300_000),
  },
  'values of 16,000,000 zero bytes': {
    keys: amount(3, 6, 3),
    isJson: false,
    key: numbered,
    value: () => '\0'.repeat(16_000_000),
  },
  /** Three bytes of text become an object when they are parsed. */
  'JSON of tiny elements': {
    keys: amount(3, 16, 3),
    batchItems: amount(2, 16, 2),
    isJson: true,
    key: numbered,
    value: (version) => `{"tags":["${version}"],"items":[${'{},'.repeat(100_000)}0]}`,
  },
  /** Limits that count only values miss these bytes. */
  'empty values with the most metadata': {
    keys: amount(100, 1_000, 100),
    isJson: false,
    key: (n) => numbered(n).padEnd(Limits.keyBytesMax, '"'),
    value: () => '',
    tags: Object.fromEntries(
      Array.from({ length: Limits.tagsMax }, (_, i) => [
        `t${i}`,
        'v'.repeat(Limits.tagValueBytesMax),
      ]),
    ),
  },
  /** Requests that walk a range pay for each key. */
  'many small keys': {
    keys: amount(2_000, 100_000),
    leasedKeys: 1_000,
    isLeftOutOfCi: true,
    isJson: false,
    key: numbered,
    value: String,
  },
} as const satisfies Readonly<Record<string, Content>>;

export function times<Item>(count: number, item: (n: number) => Item): Item[] {
  return Array.from({ length: count }, (_, n) => item(n));
}
