/** What a watch or a view covers: a range of keys, or one key. */
import { checkMembers, checkName, typeOf } from '../../model/checks.ts';
import { type KeyRange, type Range, rangeOf } from '../../model/range.ts';

export interface OneKey {
  /** Covers only this key, and needs no permission to list. */
  readonly key: string;
}

export type WatchedKeys = KeyRange | OneKey;

/** The fields of the request. `key` excludes the others. */
export type KeySelector = Range & Partial<OneKey>;

export function selectorOf(keys: WatchedKeys): KeySelector {
  if (typeOf(keys) !== 'Object' || !('key' in (keys as object))) return rangeOf(keys as KeyRange);
  const { key } = keys as OneKey;
  // An undefined key is refused too, because it would cover all keys.
  checkName(key, 'the key');
  checkMembers(keys, 'a watch of one key', { key: checkName });
  return { key };
}
