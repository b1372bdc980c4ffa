/** Keys are bytes. The import holds them as Latin-1 strings, which sort as the bytes do and can index a map. */
import { isUtf8 } from 'node:buffer';
import type { KeyValue } from '@kvstore/features/etcd/api';

export interface Entry extends Omit<KeyValue, 'key'> {
  readonly key: string;
}

export interface Change {
  readonly key: string;
  /** Undefined if the key was deleted. */
  readonly entry: Entry | undefined;
}

export { MARKER_KEY } from '@kvstore/features/etcd/api';

const SHOWN_LENGTH_MAX = 120;

export function entryOf(pair: KeyValue): Entry {
  return { ...pair, key: Buffer.from(pair.key).toString('latin1') };
}

export function keyBytes(key: string): Buffer {
  return Buffer.from(key, 'latin1');
}

export function quoteKey(key: string): string {
  const bytes = keyBytes(key);
  const text = isUtf8(bytes) ? JSON.stringify(bytes.toString()) : `0x${bytes.toString('hex')}`;
  return text.length > SHOWN_LENGTH_MAX ? `${text.slice(0, SHOWN_LENGTH_MAX)}…` : text;
}

/**
 * Whether the key belongs to a client that competes for a lock or an election. Such a key ends with
 * its lease id, and the key that was created first wins.
 */
export function isContender({ key, lease }: Entry): boolean {
  return lease !== 0n && (key.endsWith(lease.toString(16)) || key.endsWith(lease.toString()));
}
