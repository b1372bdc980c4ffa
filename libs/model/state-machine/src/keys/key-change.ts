/** A key that a command is about to write, its new value, and how much that adds to its namespace. */
import type { Content } from '../commands/content.ts';
import type { Tag } from '../commands/write.ts';
import { utf8Length } from '../records/fixed-fields.ts';
import type { UserKey } from './ordered-keys.ts';
import type { Chunks, LiveVersion } from '../records/stored-record.ts';

/** A key that was looked up and may be written next. */
export interface LoadedKey extends UserKey {
  /** The newest version. Undefined if there is none or it is a tombstone. */
  readonly live: LiveVersion | undefined;
  /**
   * The encoded record of `live`, or undefined if it is large. The bytes are a view, valid until
   * the next write of any key.
   */
  readonly smallRecord: Uint8Array | undefined;
  /** Size of the record of `live`, or 0. */
  readonly recordBytes: number;
  /** Data that a feature derives from the key and keeps up to date. Only that feature knows the type. */
  readonly derived: object | undefined;
  /** Undefined unless a feature counts this key in a part of its namespace, such as a folder. */
  readonly metering: KeyMetering | undefined;
}

export interface KeyMetering {
  /** The number of stored counters that a change of the key updates. */
  readonly counters: number;
  /** The size of the tags of `live`, or 0. */
  readonly tagBytes: number;
}

/**
 * The new value of a key. A large value is stored separately in `chunks`, and the inherited `value`
 * is then empty.
 */
export interface NewValue extends Content {
  readonly chunks?: Chunks;
  readonly checksum?: number;
}

export interface KeyChange {
  /** The key, with its state before the change. */
  readonly loadedKey: LoadedKey;
  /** Undefined if the key is deleted. In a `KeyWrite`, also undefined if `isRead` or `keepsValue` is set. */
  readonly content: NewValue | undefined;
}

/** One key of a command, as passed to the checks that run before the command writes anything. */
export interface KeyWrite extends KeyChange {
  readonly lease: number | undefined;
  /** True if the key is only read. `content` is then undefined. */
  readonly isRead?: boolean;
  /** True if the key's new version keeps the old value. `content` is then undefined. */
  readonly keepsValue?: boolean;
}

/** An undefined element stands for an operation that writes nothing. */
export type KeyChanges = readonly (KeyChange | undefined)[];

/** The keys and bytes that a command adds to a namespace. Negative if it removes them. */
export interface Growth {
  readonly keys: number;
  readonly bytes: number;
}

/** The growth if the key gets a value of this size. Without a size, the key is deleted. */
export function growthOf({ key, live }: LoadedKey, valueLength: number | undefined): Growth {
  const before = live === undefined ? 0 : key.length + live.valueLength;
  const after = valueLength === undefined ? 0 : key.length + valueLength;
  // No key is empty, so the sign of a size is 1 if the key exists, and 0 otherwise.
  return { keys: Math.sign(after) - Math.sign(before), bytes: after - before };
}

/** What the change of one key adds to its counters. Unlike the usage of a namespace, these include tags. */
export interface KeyGrowth extends Growth {
  readonly key: Uint8Array;
}

/** The growth if a key with `metering` gets a value of this size, and these tags. Without a size, it is deleted. */
export function keyGrowthOf(
  loadedKey: LoadedKey,
  valueLength: number | undefined,
  tags: readonly Tag[] = [],
): KeyGrowth {
  const { keys, bytes } = growthOf(loadedKey, valueLength);
  const tagGrowth = tagBytesOf(tags) - (loadedKey.metering?.tagBytes ?? 0);
  return { key: loadedKey.key, keys, bytes: bytes + tagGrowth };
}

/** The growth of each changed key that has `metering`. */
export function keyGrowthsOf(changes: KeyChanges): KeyGrowth[] {
  return changes.flatMap((change) => {
    if (change?.loadedKey.metering === undefined) return [];
    const { loadedKey, content } = change;
    return keyGrowthOf(loadedKey, content?.chunks?.bytes ?? content?.value.length, content?.tags);
  });
}

export function tagBytesOf(tags: readonly Tag[]): number {
  let bytes = 0;
  for (const { name, value } of tags) bytes += utf8Length(name) + utf8Length(value);
  return bytes;
}

export function netGrowth(changes: KeyChanges): Growth {
  const net = { keys: 0, bytes: 0 };
  for (const change of changes) {
    if (change === undefined) continue;
    const { loadedKey, content } = change;
    const { keys, bytes } = growthOf(loadedKey, content?.chunks?.bytes ?? content?.value.length);
    net.keys += keys;
    net.bytes += bytes;
  }
  return net;
}
