/**
 * Describes the layout of the stored keys to the engine. The engine's owner (the state machine)
 * defines these rules. They are plain data, because functions cannot be sent to worker threads.
 *
 * The rules say which prefix of a key the Bloom filters cover (its "filter prefix"), which
 * key-value pairs are historical versions, and where the owner stores the watermark below which
 * history may be dropped. The owner's feature level is stored there too, and decides which file
 * formats the engine may write.
 */

export interface KeyRules {
  /**
   * The first rule whose `begins` matches the start of a key applies. Without a matching rule, the
   * filter covers the whole key.
   */
  readonly filters: readonly FilterRule[];
  /** If undefined, no pair counts as history, and only overwritten pairs are dropped. */
  readonly history?: HistoryRules | undefined;
  /**
   * From the feature level `level` on, a reference to a value file repeats the first `bytes` bytes
   * of the value, at most 255. `newestHead` returns them without reading that file.
   */
  readonly valueHeads?: { readonly bytes: number; readonly level: number };
  /** From the feature level `level` on, a reference with a head also repeats the value's trailer. */
  readonly valueTrailers?: TrailerRule & { readonly level: number };
}

/**
 * Describes values that consist of at least `headerBytes` of header, a payload, and further fields.
 * The trailer begins at `headerBytes` plus the payload's length. If the header is longer, the trailer
 * therefore begins within the payload. A reference with a trailer repeats no more leading bytes than
 * the value has outside its payload.
 */
export interface TrailerRule {
  readonly headerBytes: number;
  /** Offset of the payload's u32 length in the header. */
  readonly payloadLengthAt: number;
  /** A longer trailer is cut off. Together with a head, at most 254. */
  readonly bytesMax: number;
}

/**
 * Defines the filter prefix of the keys that start with the bytes `begins`. For example, the stored
 * key of a version ends with 8 bytes of revision. With `leavesOut: 8`, one filter lookup tells
 * whether a segment may have any version of a user's key.
 */
export interface FilterRule {
  readonly begins: readonly number[];
  /** How many bytes at the end of the key the filter prefix leaves out. `all`: no filter. */
  readonly leavesOut: number | 'all';
}

/**
 * Each version of a user's key is stored as a separate key-value pair, which is never overwritten.
 * Revisions are u64. The watermark is the oldest revision that can still be read.
 */
export interface HistoryRules {
  readonly versions: {
    /**
     * The first byte of version keys. They end with the bitwise complement of the revision, so that
     * the newest version sorts first.
     */
    readonly begins: number;
    /** A value that starts with one of these bytes marks the key as removed at that revision. */
    readonly removed: readonly number[];
  };
  readonly changes: {
    /**
     * The first byte of the change log's keys. The revision follows it. Changes below the watermark
     * can be dropped.
     */
    readonly begins: number;
  };
  /** The key-value pair that holds the owner's state. It is rewritten whenever a log entry is applied. */
  readonly state: {
    readonly key: readonly number[];
    /** Offset of the u64 watermark in this pair's value. */
    readonly watermarkAt: number;
    /** Offset of the u16 feature level in this pair's value. */
    readonly levelAt: number;
    /**
     * The lowest feature level at which every process can read segment files of format 2, and a
     * leveled LSM tree.
     */
    readonly levelOfFormat2: number;
    /**
     * The lowest feature level at which every process can read encrypted files. Defaults to
     * `levelOfFormat2`.
     */
    readonly levelOfEncryption?: number;
  };
}

/** Filters over whole keys, and no history. */
export const WHOLE_KEYS: KeyRules = { filters: [] };

/**
 * Returns the length of the key's filter prefix, or 0 for no filter. If `length` is given, only the
 * first `length` bytes of `key` are the key.
 */
type FilterPrefixLengthWithin = (key: Uint8Array, length?: number) => number;

/**
 * Returns a function that gives the length of a key's filter prefix.
 *
 * The rules must be consistent: if P is the filter prefix of one stored key, it must be that of
 * every stored key that starts with P. Otherwise a lookup of P would skip segments that have such
 * keys.
 */
export function filterPrefixLengthOf({ filters }: KeyRules): FilterPrefixLengthWithin {
  // Index the rules by first byte: the function runs for every read and write, and most keys then
  // have only one candidate rule.
  const rulesByFirstByte = Array.from({ length: 256 }, (_, first) =>
    filters.filter(({ begins }) => begins.length === 0 || begins[0] === first),
  );
  const emptyKeyRules = filters.filter(({ begins }) => begins.length === 0);
  return (key, length = key.length) => {
    const rules =
      length === 0 ? emptyKeyRules : (rulesByFirstByte[key[0] as number] as readonly FilterRule[]);
    for (const { begins, leavesOut } of rules) {
      if (length < begins.length || !startsWith(key, begins)) continue;
      return leavesOut === 'all' ? 0 : Math.max(0, length - leavesOut);
    }
    return length;
  };
}

function startsWith(key: Uint8Array, begins: readonly number[]): boolean {
  for (let at = 0; at < begins.length; at++) if (key[at] !== begins[at]) return false;
  return true;
}
