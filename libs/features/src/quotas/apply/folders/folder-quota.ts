/**
 * A quota that holds for each folder below a prefix, and its stored form. It is a definition whose
 * name is the prefix, and whose body has the limits of `quota.ts`. Its state is a record of its own.
 */
import {
  type DefinitionId,
  type FoundDefinition,
  type NewValue,
  tagBytesOf,
} from '@kvstore/state-machine';
import { copied, encodeUtf8, Field, optional, sharesPrefix, struct } from '@kvstore/std';
import { decodeQuotaLimits, type QuotaLimits, whyLimitsAreInvalid } from '../quota.ts';

export const FOLDER_QUOTA_KIND = 'folder-quota';
/** Bounds the counters that one write updates, because prefixes may be nested. */
export const FOLDER_QUOTAS_PER_NAMESPACE_MAX = 8;

const SLASH = 0x2f;

export interface FolderQuota {
  readonly namespace: string;
  /** Ends with a slash. */
  readonly prefix: string;
  readonly prefixBytes: Uint8Array;
  /** Names the stored counters. It is the version with which the definition was created, so it is never reused. */
  readonly id: number;
  limits: QuotaLimits;
  /** The first key that is not counted yet, or undefined once all are counted. */
  cursor: Uint8Array | undefined;
}

const STATE = struct({ id: Field.u64, cursor: optional(copied(Field.bytes16)) });

export function folderQuotaId(namespace: string, prefix: string): DefinitionId {
  return { kind: FOLDER_QUOTA_KIND, namespace, name: prefix };
}

/** Returns the rule that the definition violates, or undefined if it is valid. */
export function whyFolderQuotaIsInvalid(id: DefinitionId, body: Uint8Array): string | undefined {
  if (id.namespace === '' || !id.name.endsWith('/')) {
    return 'a quota for folders has a namespace, and a prefix that ends with /';
  }
  return whyLimitsAreInvalid(body);
}

export function isBelowPrefix({ prefixBytes }: FolderQuota, key: Uint8Array): boolean {
  return sharesPrefix(key, prefixBytes, prefixBytes.length);
}

/**
 * The folder of a key below the prefix, as a view: the key up to and including the next slash. A key
 * without a further slash is a folder by itself. So the keys of each folder are adjacent in key order.
 */
export function folderOf({ prefixBytes }: FolderQuota, key: Uint8Array): Uint8Array {
  const slashAt = key.indexOf(SLASH, prefixBytes.length);
  return slashAt < 0 ? key : key.subarray(0, slashAt + 1);
}

/** The bytes with which a key counts in its folder. */
export function sizeInFolder(
  key: Uint8Array,
  { value, chunks, tags }: Pick<NewValue, 'value' | 'chunks' | 'tags'>,
): number {
  return key.length + (chunks?.bytes ?? value.length) + tagBytesOf(tags);
}

export const encodeFolderQuotaState = STATE.encode;

/** Throws `DecodeError`. */
export function decodeFolderQuota({
  id: { namespace, name: prefix },
  body,
  state,
}: Pick<FoundDefinition, 'id' | 'body' | 'state'>): FolderQuota {
  const { id, cursor } = STATE.decode(state);
  const limits = decodeQuotaLimits(body);
  return { namespace, prefix, prefixBytes: encodeUtf8(prefix), id, limits, cursor };
}
