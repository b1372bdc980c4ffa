// Generated from proto/kvstore/v1/kvstore.proto by `npm run generate`: change that file instead.

export type Consistency = 'CONSISTENCY_UNSPECIFIED' | 'LINEARIZABLE' | 'LEASE' | 'SESSION' | 'EVENTUAL';

export type OperationType = 'OPERATION_TYPE_UNSPECIFIED' | 'PUT' | 'DELETE' | 'GET' | 'ADD';

export type CompareTarget = 'COMPARE_TARGET_UNSPECIFIED' | 'VERSION' | 'CREATE_REVISION' | 'MOD_REVISION' | 'VALUE' | 'EXISTS';

export type CompareOp = 'COMPARE_OP_UNSPECIFIED' | 'EQUAL' | 'NOT_EQUAL' | 'LESS' | 'GREATER';

/** The function that aggregates the samples in a time bucket. */
export type SeriesAggregate = 'SERIES_AGGREGATE_UNSPECIFIED' | 'AVG' | 'MIN' | 'MAX' | 'SUM' | 'COUNT' | 'FIRST' | 'LAST';

/** Preconditions on a key. If one is not met, the call fails with CONDITION_FAILED. */
export interface Conditions {
  readonly exists: boolean | undefined;
  /** The version that the key must have. 0 requires that the key does not exist. */
  readonly version: number | undefined;
  readonly mod_revision_in: readonly number[];
  /** The key's `mod_revision` must not be any of these revisions. A key that does not exist meets this condition. */
  readonly mod_revision_not_in: readonly number[];
}

export interface PutRequest {
  /** The namespace of the key. Default: "default". */
  readonly namespace: string;
  readonly key: string;
  readonly value: Uint8Array;
  /** The media type to store with the value. Default: "application/octet-stream". */
  readonly content_type: string;
  /** The time to live of the key, in seconds. Default (0): the key does not expire. */
  readonly ttl_seconds: number;
  readonly tags: Readonly<Record<string, string>>;
  readonly conditions: Conditions | undefined;
  readonly idempotency_key: string;
  /** The compression that the client has applied to the value: gzip, br or zstd. Default: none. */
  readonly content_encoding: string;
  /**
   * The id of a lease to attach the key to, instead of a time to live. The key expires with the lease. Default (0): no
   * lease.
   */
  readonly lease: number;
  /** If true, the key keeps its current time to live or lease. Cannot be combined with `ttl_seconds` or `lease`. */
  readonly keep_ttl: boolean;
  /** The reason for the write, at most 1,024 bytes. It is stored with the revision, and shown in history. Default: none. */
  readonly message: string;
}

export interface PutResponse {
  readonly namespace: string;
  readonly key: string;
  readonly version: number;
  readonly revision: number;
  readonly create_revision: number;
  readonly created_at: number | undefined;
  readonly updated_at: number | undefined;
  readonly expires_at: number | undefined;
}

export interface GetRequest {
  readonly namespace: string;
  readonly key: string;
  readonly consistency: Consistency;
  /** The read waits until the store has reached this revision. Default (0): no wait. */
  readonly min_revision: number;
  /** The store revision to read at, for a historical read. Default (0): the current revision. */
  readonly revision: number;
  /**
   * Reads at the last revision at or before this time, such as "2026-12-23T02:10:00Z". Cannot be combined with
   * `revision`. Default: no time.
   */
  readonly time: string;
}

export interface GetResponse {
  readonly namespace: string;
  readonly key: string;
  readonly value: Uint8Array;
  readonly content_type: string;
  readonly tags: Readonly<Record<string, string>>;
  readonly version: number;
  readonly create_revision: number;
  readonly mod_revision: number;
  /** The store revision at which the data was read. */
  readonly revision: number;
  readonly created_at: number | undefined;
  readonly updated_at: number | undefined;
  readonly expires_at: number | undefined;
  readonly content_encoding: string;
  /** The id of the lease that the key expires with, if any. */
  readonly lease: number | undefined;
  /** The CRC-32C checksum of the value: `crc32c:` followed by 8 hexadecimal digits. */
  readonly checksum: string;
}

export interface DeleteRequest {
  readonly namespace: string;
  readonly key: string;
  /** If true, deleting a key that does not exist fails with KEY_NOT_FOUND. Default: false. */
  readonly strict: boolean;
  readonly conditions: Conditions | undefined;
  readonly idempotency_key: string;
  /** The reason for the write, at most 1,024 bytes. It is stored with the revision, and shown in history. Default: none. */
  readonly message: string;
}

export interface DeleteResponse {
  readonly revision: number;
  readonly existed: boolean;
}

export interface PatchRequest {
  readonly namespace: string;
  readonly key: string;
  /**
   * The merge patch (RFC 7396), as JSON text. Objects are merged, null removes a member, and any other value replaces
   * the stored one. The patch, the value and the result are limited to 320 KiB each.
   */
  readonly patch: string;
  /**
   * The new time to live in seconds; 0 means that the key does not expire. Default: the key keeps its time to live or
   * lease.
   */
  readonly ttl_seconds: number | undefined;
  readonly conditions: Conditions | undefined;
  readonly idempotency_key: string;
  /** The reason for the write, at most 1,024 bytes. It is stored with the revision, and shown in history. Default: none. */
  readonly message: string;
}

export interface PatchResponse {
  readonly namespace: string;
  readonly key: string;
  readonly version: number;
  readonly revision: number;
  readonly create_revision: number;
  readonly created_at: number | undefined;
  readonly updated_at: number | undefined;
  readonly expires_at: number | undefined;
}

export interface SetTtlRequest {
  readonly namespace: string;
  readonly key: string;
  /** The new time to live, in seconds from now. 0 means that the key does not expire. */
  readonly ttl_seconds: number;
  readonly conditions: Conditions | undefined;
  readonly idempotency_key: string;
  /** The reason for the write, at most 1,024 bytes. It is stored with the revision, and shown in history. Default: none. */
  readonly message: string;
}

export interface SetTtlResponse {
  readonly namespace: string;
  readonly key: string;
  readonly version: number;
  readonly revision: number;
  readonly create_revision: number;
  readonly created_at: number | undefined;
  readonly updated_at: number | undefined;
  readonly expires_at: number | undefined;
}

/** The key range to delete. At least one of `prefix`, `start` and `end` is required. */
export interface DeleteRangeRequest {
  readonly namespace: string;
  /** Deletes only keys with this prefix. */
  readonly prefix: string;
  /** Inclusive lower bound of the key range. Can be combined with `prefix`. */
  readonly start: string;
  /** Exclusive upper bound of the key range. Can be combined with `prefix`. */
  readonly end: string;
  readonly idempotency_key: string;
  /** The reason for the writes, at most 1,024 bytes. It is stored with each revision, and shown in history. Default: none. */
  readonly message: string;
}

export interface DeleteRangeResponse {
  readonly deleted: number;
  readonly revision: number;
  /** The number of atomic steps that the delete took. If above 1, other clients may have seen a partly deleted range. */
  readonly steps: number;
}

/** A key with its value and metadata. */
export interface Entry {
  readonly namespace: string;
  readonly key: string;
  readonly value: Uint8Array;
  readonly content_type: string;
  readonly tags: Readonly<Record<string, string>>;
  readonly version: number;
  readonly create_revision: number;
  readonly mod_revision: number;
  readonly created_at: number | undefined;
  readonly updated_at: number | undefined;
  readonly expires_at: number | undefined;
  /** The compression of the stored value, as in HTTP's Content-Encoding. Empty if the value is not compressed. */
  readonly content_encoding: string;
  /** The CRC-32C checksum of the value: `crc32c:` followed by 8 hexadecimal digits. */
  readonly checksum: string;
  /**
   * The reason for a removal in a key's history: "delete" or "expire". Such an entry has only the key, and the revision
   * (`mod_revision`) and time (`updated_at`) of the removal.
   */
  readonly removed: string | undefined;
  /** The id of the lease that the key expires with, if any. */
  readonly lease: number | undefined;
  /**
   * The size in bytes of a value that was omitted because it exceeds 320 KiB. Read the value with Get. If the key has
   * changed since, pass this `mod_revision` as `revision`, which works until that revision is compacted.
   */
  readonly omitted_bytes: number | undefined;
  /**
   * The caller that made the revision, or the store's own work in parentheses, such as "(expiry)" or "(restore)".
   * Set only in a key's history. Absent without a login, for a compacted revision, and if the reader may not see it.
   */
  readonly author: string | undefined;
  /** The message of the write, if it had one. Set only in a key's history, for a reader who may see `author`. */
  readonly message: string | undefined;
}

export interface ListRequest {
  readonly namespace: string;
  /** Selects only keys with this prefix. Default: all keys. */
  readonly prefix: string;
  /** Inclusive lower bound of the key range. Can be combined with `prefix`. */
  readonly start: string;
  /** Exclusive upper bound of the key range. Can be combined with `prefix`. */
  readonly end: string;
  /**
   * The maximum number of keys and common prefixes in a page, up to 1,000. Default (0): 100. A page is also limited to
   * 4 MiB.
   */
  readonly limit: number;
  /** The `next_cursor` of the previous page. Keep the other parameters unchanged. Default: the first page. */
  readonly cursor: string;
  /** If true, lists keys in descending order. Default: false. */
  readonly reverse: boolean;
  /** If true, entries contain only `key`, `version` and `mod_revision`. Default: false. */
  readonly keys_only: boolean;
  /** If true, returns the total number of matching keys instead of entries. Default: false. */
  readonly count_only: boolean;
  /** The store revision to read at, for a historical read. Default (0): the current revision. */
  readonly revision: number;
  readonly consistency: Consistency;
  /** The read waits until the store has reached this revision. Default (0): no wait. */
  readonly min_revision: number;
  /**
   * A separator, such as /, that groups keys like folders. A key that contains it after `prefix` is
   * not returned as an entry: its folder, such as users/ for users/ada, is listed once in
   * `prefixes`.
   */
  readonly delimiter: string;
  /**
   * Returns only the first key and every Nth key after it, to split the range into parts of N keys. Requires
   * `keys_only`. Default (0): all keys.
   */
  readonly every: number;
  /**
   * Reads at the last revision at or before this time, such as "2026-12-23T02:10:00Z". Cannot be combined with
   * `revision`. Default: no time.
   */
  readonly time: string;
}

export interface ListResponse {
  readonly entries: readonly Entry[];
  /** The cursor to pass as `cursor` to fetch the next page. Unset on the last page. */
  readonly next_cursor: string | undefined;
  /** The store revision at which the data was read. */
  readonly revision: number;
  readonly count: number | undefined;
  /**
   * The folders that `delimiter` groups keys into, such as users/ for the key users/ada. Each ends
   * with the delimiter, and its keys are not returned as entries.
   */
  readonly prefixes: readonly string[];
}

export interface NamespacesRequest {
  readonly consistency: Consistency;
  /** The read waits until the store has reached this revision. Default (0): no wait. */
  readonly min_revision: number;
}

export interface Namespace {
  readonly name: string;
  readonly keys: number;
  /** The total size of the keys and their values, in bytes. */
  readonly bytes: number;
}

export interface NamespacesResponse {
  readonly namespaces: readonly Namespace[];
  /** The store revision at which the data was read. */
  readonly revision: number;
}

export interface HistoryRequest {
  readonly namespace: string;
  readonly key: string;
  /** The maximum number of entries in a page, up to 1,000. Default (0): 100. A page also ends at about 3.5 MiB. */
  readonly limit: number;
  /** The `next_cursor` of the previous page. Keep the other parameters unchanged. Default: the first page. */
  readonly cursor: string;
  readonly consistency: Consistency;
  /** The read waits until the store has reached this revision. Default (0): no wait. */
  readonly min_revision: number;
}

export interface HistoryResponse {
  readonly entries: readonly Entry[];
  /** The cursor to pass as `cursor` to fetch the next page. Unset on the last page. */
  readonly next_cursor: string | undefined;
  /**
   * The revision from which history is retained. Of the earlier versions, only the one that was current at this
   * revision remains.
   */
  readonly oldest: number;
  /** The store revision at which the data was read. */
  readonly revision: number;
}

export interface RevisionsRequest {
  /** The namespace of the keys. Default: "default". */
  readonly namespace: string;
  /** Selects only keys with this prefix. Default: all keys of the namespace. */
  readonly prefix: string;
  /**
   * The maximum number of revisions in a page, up to 1,000. Default (0): 100. A page may have fewer, or none, even if
   * more follow.
   */
  readonly limit: number;
  /** The `next_cursor` of the previous page. Keep the other parameters unchanged. Default: the first page. */
  readonly cursor: string;
  readonly consistency: Consistency;
  /** The read waits until the store has reached this revision. Default (0): no wait. */
  readonly min_revision: number;
}

export interface KeyChange {
  /** The type of the change: "put", "delete" or "expire". */
  readonly type: string;
  readonly key: string;
  /** The version of the key after a put. 1 means that the put created the key. 0 after a removal. */
  readonly version: number;
}

/**
 * The changes that one revision made to the selected keys. To get the values, read a key at this revision and at the
 * one before it.
 */
export interface Revision {
  readonly revision: number;
  /** The time of the revision, by the store's clock. */
  readonly time: number | undefined;
  /** The first changes: at most 4,096, with at most 256 KiB of keys. */
  readonly changes: readonly KeyChange[];
  /** The number of selected keys that the revision changed, including those that `changes` leaves out. */
  readonly change_count: number;
  /**
   * The caller that made the revision, or the store's own work in parentheses, such as "(expiry)" or "(restore)".
   * Absent without a login, and if the reader may not see it.
   */
  readonly author: string | undefined;
  /** The message of the write, if it had one, and if the reader may see `author`. */
  readonly message: string | undefined;
}

export interface RevisionsResponse {
  /** The revisions that changed a selected key, newest first. */
  readonly revisions: readonly Revision[];
  /** The cursor to pass as `cursor` to fetch the next page. Unset on the last page. */
  readonly next_cursor: string | undefined;
  /** On the last page, the revision from which history is retained. Changes up to it are no longer known. */
  readonly oldest: number | undefined;
  /** The store revision at which the data was read. */
  readonly revision: number;
}

/**
 * The history retention policy. History beyond the age limit or the revision limit is discarded, but the last two
 * minutes are always kept.
 */
export interface HistoryStatus {
  /** The oldest revision that can be read. */
  readonly oldest: number;
  /** The time when the oldest readable revision was written. Unset if no history has been discarded yet. */
  readonly oldest_at: number | undefined;
  /** The time for which history stays readable, in seconds. 0 means no age limit. */
  readonly age_seconds: number;
  /** The maximum number of past revisions to keep. 0 means no limit. */
  readonly revisions: number;
}

export type RetentionRequest = Readonly<Record<never, never>>;

export interface RetentionResponse {
  /** The time for which history stays readable, in seconds. 0 means no age limit. */
  readonly age_seconds: number;
  /** The maximum number of past revisions to keep. 0 means no limit. The last two minutes are always kept. */
  readonly revisions: number;
  /** The oldest revision that can be read. */
  readonly oldest: number;
  /** The time when the oldest readable revision was written. Unset if no history has been discarded yet. */
  readonly oldest_at: number | undefined;
  /** The current revision of the store. */
  readonly revision: number;
}

/** The limit on the bytes that one atomic change of several keys may write. */
export interface WorkLimit {
  /** The limit, in bytes of keys, values and index rows. */
  readonly bytes: number;
  /** True if the limit is derived from the member with the least memory, false if an operator has set it. */
  readonly automatic: boolean;
  /** The highest limit that is safe for the member with the least memory, in bytes. */
  readonly safe_bytes: number;
  /** The member with the least memory, among those that answered. */
  readonly smallest_member: string;
  /** The memory limit of the storage replica of `smallest_member`, in bytes. */
  readonly memory_bytes: number;
  /** A warning if the limit exceeds `safe_bytes`, or if a member did not respond. */
  readonly warning: string | undefined;
}

export type WorkLimitGetRequest = Readonly<Record<never, never>>;

export interface WorkLimitGetResponse {
  readonly limit: WorkLimit | undefined;
}

export interface WorkLimitSetRequest {
  /** The new limit in bytes, from 16 MiB to 2 GiB. Give either this or `automatic`. */
  readonly bytes: number | undefined;
  /** If true, the limit is again derived from the member with the least memory. */
  readonly automatic: boolean;
}

export interface WorkLimitSetResponse {
  readonly limit: WorkLimit | undefined;
}

export interface SetRetentionRequest {
  /** The time for which history stays readable, in seconds: at least 120, or 0 for no age limit. */
  readonly age_seconds: number;
  /** The maximum number of past revisions to keep. 0 means no limit. */
  readonly revisions: number;
  /** The limits to remove: "age_seconds", "revisions". Over gRPC, a limit that is 0 must be listed here. */
  readonly clear: readonly string[];
}

export interface SetRetentionResponse {
  readonly age_seconds: number;
  readonly revisions: number;
  readonly oldest: number;
  readonly oldest_at: number | undefined;
  readonly revision: number;
}

export interface CompactRequest {
  /** The oldest revision to keep. */
  readonly revision: number;
  /**
   * Whether the members also give up the log that no backup has archived, to free disk space. The times that it covers
   * can then never be restored. Also needs `backup:write`. Default: false, so that log is kept.
   */
  readonly discard_unarchived: boolean;
}

export interface CompactResponse {
  /** The oldest revision that can be read now. */
  readonly oldest: number;
  readonly oldest_at: number | undefined;
  /** The current revision of the store. */
  readonly revision: number;
  /** Where compaction stopped, why, and what to do. Unset if it has reached the requested revision. */
  readonly warning: string | undefined;
}

/** A request to watch one `key`, a `prefix`, or a range from `start` to `end`. By default, all keys are watched. */
export interface WatchRequest {
  readonly namespace: string;
  /** A single key to watch, instead of a prefix. */
  readonly key: string;
  /** Selects only keys with this prefix. Default: all keys. */
  readonly prefix: string;
  /** Inclusive lower bound of the key range to watch, instead of a prefix. */
  readonly start: string;
  /** Exclusive upper bound of the key range to watch, instead of a prefix. */
  readonly end: string;
  /**
   * The store revision after which changes are delivered. To resume, pass the last `revision`
   * received; 0 starts at the first change ever made. Default: only new changes.
   */
  readonly from_revision: number | undefined;
  /** If true, each event includes the entry as it was before the change. Default: false. */
  readonly previous: boolean;
  /**
   * The interval between progress messages while no key changes, in milliseconds, 100 to 3,600,000. Default (0): 10
   * seconds.
   */
  readonly progress_ms: number;
  /**
   * If true, the watch starts with a snapshot of the current keys, unless it resumes from a `from_revision` above 0. If
   * the next changes have been compacted, a new snapshot is sent instead of REVISION_COMPACTED. Default: false.
   */
  readonly current: boolean;
  /**
   * Makes the watch a live query of this index. A key that enters the result or changes in it is a put, and one that
   * leaves it is a delete. Can be combined with `prefix`, but not with `key`, `start` or `end`.
   */
  readonly index: string | undefined;
  /**
   * The values that the leading index fields must equal, as text; write numbers as in JSON. Default: all indexed keys
   * match.
   */
  readonly eq: readonly string[];
  /**
   * Inclusive lower bound for the index field after those matched by `eq`, or for the first field
   * if `eq` is omitted. Default: no bound.
   */
  readonly from: string;
  /**
   * Exclusive upper bound for the index field after those matched by `eq`, or for the first field
   * if `eq` is omitted. Default: no bound.
   */
  readonly to: string;
  /**
   * The id of a lease that the gateway keeps alive while the watch is open. The watch fails with LEASE_NOT_FOUND if the
   * lease has expired or was revoked.
   */
  readonly lease: number | undefined;
  /** If true, the watch covers no keys and only keeps `lease` alive. Default: false. */
  readonly lease_only: boolean;
  /**
   * Watches only the first keys of the range or the index query, 1 to 5,000. When a key leaves them, the next one is a
   * put in the same revision. A key that is pushed out is a delete with `left`. Default: all keys.
   */
  readonly limit: number | undefined;
  /**
   * If true, the keys are in descending order: `limit` keeps the last ones, and snapshots and `order` follow that
   * order. Default: false.
   */
  readonly reverse: boolean;
  /** With EVENTUAL, a standby or a demoted region serves the watch from its copy. By default it refuses the watch. */
  readonly consistency: Consistency;
  /**
   * Delivers the changes after this time, such as "2026-12-23T02:10:00Z". To resume, pass `from_revision` instead.
   * Cannot be combined with `from_revision`, `current` or `lease_only`. Default: no time.
   */
  readonly time: string;
}

export interface Change {
  /**
   * The type of the change: "put", "delete" or "expire". Only a put has a value. Sinks also send "reset": discard your
   * copy of the keys in `namespace` with the prefix in `key`; a snapshot at `mod_revision` follows.
   */
  readonly type: string;
  readonly namespace: string;
  readonly key: string;
  readonly value: Uint8Array;
  readonly content_type: string;
  readonly content_encoding: string;
  readonly tags: Readonly<Record<string, string>>;
  /** The version of the key after a PUT. 1 means that the PUT created the key. */
  readonly version: number;
  readonly create_revision: number;
  readonly mod_revision: number;
  readonly expires_at: number | undefined;
  /** The entry before the change. Set only if `previous` was requested and the key existed. */
  readonly previous: Entry | undefined;
  /** The size in bytes of a value that was omitted because it is too large for this response. */
  readonly omitted_bytes: number | undefined;
  /** The id of the change, `<cluster>:<revision>:<n>`, which is the same on every read. Not set in watches. */
  readonly id: string | undefined;
  /** The time of the change. Not set in watches. */
  readonly time: number | undefined;
  /** The id of the lease that the key expires with. Not set in watches. */
  readonly lease: number | undefined;
  /**
   * The key in base64, if it is not valid UTF-8, which the etcd API allows. `key` then has U+FFFD for the invalid
   * bytes. Not set in watches.
   */
  readonly key_base64: string | undefined;
  /**
   * An opaque sort key, set on the PUT events of a live query, or of a watch with `reverse`. Sort by it, then by `key`,
   * to get the order of the query.
   */
  readonly order: string | undefined;
  /** True on a delete of a live query if the key still exists, but no longer matches or is beyond `limit`. */
  readonly left: boolean | undefined;
  /** The time when the key was created, by the store's clock. Set only on a put. */
  readonly created_at: number | undefined;
  /** The time of the last write to the key, by the store's clock. Set only on a put. */
  readonly updated_at: number | undefined;
  /**
   * The caller that made the revision, or the store's own work in parentheses, such as "(expiry)" or "(restore)".
   * Not set in watches and snapshots. Absent without a login, and if the reader may not see it.
   */
  readonly author: string | undefined;
  /** The message of the write, if it had one. Not set in watches and snapshots, or if the reader may not see `author`. */
  readonly message: string | undefined;
}

/** The position of a page in a snapshot. All its pages show one revision, and no change comes between them. */
export interface SnapshotPage {
  /**
   * Whether this is the first page of the snapshot. If so, discard the keys received earlier from
   * this watch: the snapshot replaces them.
   */
  readonly first: boolean;
  /** Whether this is the last page of the snapshot. */
  readonly last: boolean;
}

export interface WatchResponse {
  /**
   * All changes up to this revision have been delivered. In the first message, it is the starting revision. During a
   * snapshot it is 0 until the last page, so an interrupted snapshot starts again.
   */
  readonly revision: number;
  /**
   * The changes of this revision, in operation order, or with `limit` the removals before the puts. Empty if nothing
   * has changed since the previous message.
   */
  readonly events: readonly Change[];
  /**
   * The position of this page in a snapshot, or unset for ordinary changes. A snapshot delivers the current keys as PUT
   * events, in key or index order.
   */
  readonly snapshot: SnapshotPage | undefined;
  /**
   * The id of the store, sent only in the first message. If it differs after a reconnect, the revision that the watch
   * resumed from belongs to another store.
   */
  readonly store: string | undefined;
}

export interface ChangesRequest {
  /**
   * The position to read after: the previous page's `next`, a change id, or a revision. Default: the current revision,
   * or the cursor of `sink`.
   */
  readonly after: string;
  /** Selects only keys in this namespace. Default: all namespaces, or "default" if `prefix` is set. */
  readonly only_namespace: string;
  /** Selects only keys with this prefix. Default: all keys. */
  readonly prefix: string;
  /**
   * The name of a pull sink to read from. The sink's own namespace and prefix apply, and `after` is saved as its
   * cursor.
   */
  readonly sink: string;
  /** The time to wait for a change if there is none, in seconds, up to 60. Default (0): no wait. */
  readonly wait_seconds: number;
  /**
   * The maximum number of changes in a page, up to 1,000. Default (0): 1,000. A page may be shorter even if more
   * changes follow.
   */
  readonly limit: number;
  /** If true, a value above 320 KiB is included instead of omitted. Requires a `limit` of 1. Default: false. */
  readonly large_value: boolean;
  /**
   * Reads the changes after this time, such as "2026-12-23T02:10:00Z". For the next page, pass `after` instead. Cannot
   * be combined with `after` or `sink`. Default: no time.
   */
  readonly time: string;
}

export interface ChangesResponse {
  /** The changes, in revision order. */
  readonly changes: readonly Change[];
  /** The cursor to pass as `after` in the next request. It also advances past changes to keys that were not selected. */
  readonly next: string;
  /** Whether more changes may already be available. */
  readonly more: boolean;
}

export interface BatchPutEntry {
  readonly key: string;
  readonly value: Uint8Array;
  readonly content_type: string;
  /** The time to live of the key, in seconds. Default (0): the key does not expire. */
  readonly ttl_seconds: number;
  readonly tags: Readonly<Record<string, string>>;
  /** Writes the key only if it has this version. 0 requires that the key does not exist. */
  readonly if_version: number | undefined;
  readonly content_encoding: string;
  /**
   * The id of a lease to attach the key to, instead of a time to live. The key expires with the lease. Default (0): no
   * lease.
   */
  readonly lease: number;
  /** If true, the key keeps its current time to live or lease. Cannot be combined with `ttl_seconds` or `lease`. */
  readonly keep_ttl: boolean;
  /** If true, the key is deleted. Allowed only with `in_order`, and with no other field than `key`. */
  readonly delete: boolean;
}

export interface BatchPutRequest {
  readonly namespace: string;
  readonly entries: readonly BatchPutEntry[];
  readonly idempotency_key: string;
  /**
   * If true, each entry is written only after the one before it has succeeded, so entries may name the same key.
   * `results` ends with the first failure, or when half of the timeout has passed. Later entries are not written.
   */
  readonly in_order: boolean;
  /** The reason for the writes, at most 1,024 bytes. It is stored with each revision, and shown in history. Default: none. */
  readonly message: string;
}

export interface BatchPutResult {
  readonly key: string;
  /** The outcome for this key: "ok" or "error". */
  readonly status: string;
  /** The error code. Set only if `status` is "error". */
  readonly code: string | undefined;
  readonly detail: string | undefined;
  readonly version: number | undefined;
  readonly create_revision: number | undefined;
  readonly mod_revision: number | undefined;
  readonly created_at: number | undefined;
  readonly updated_at: number | undefined;
  readonly expires_at: number | undefined;
  /** The name of the violated unique index. Set only if the code is UNIQUE_VIOLATION. */
  readonly index: string | undefined;
  /** The cause of the error, such as "lease-full". Always set if the code is CONDITION_FAILED. */
  readonly reason: string | undefined;
  /** Whether the key existed. Set only for an entry with `delete`. */
  readonly existed: boolean | undefined;
}

export interface BatchPutResponse {
  readonly results: readonly BatchPutResult[];
  readonly revision: number;
}

export interface BatchGetRequest {
  readonly namespace: string;
  readonly keys: readonly string[];
  readonly consistency: Consistency;
  /** The read waits until the store has reached this revision. Default (0): no wait. */
  readonly min_revision: number;
  /**
   * If true, all keys are read from one state of the store, which `revision` and `log_time` of the response name.
   * Default: each key is read by itself.
   */
  readonly snapshot: boolean;
  /** The store revision to read all keys at. Cannot be combined with `snapshot`. Default (0): the current revision. */
  readonly revision: number;
  /**
   * Reads at the last revision at or before this time, such as "2026-12-23T02:10:00Z". Cannot be combined with
   * `revision` or `snapshot`. Default: no time.
   */
  readonly time: string;
}

/** The result of one read in a batch: the fields of an Entry, or an error. A missing key has the code KEY_NOT_FOUND. */
export interface BatchGetResult {
  readonly namespace: string;
  readonly key: string;
  readonly value: Uint8Array;
  readonly content_type: string;
  readonly tags: Readonly<Record<string, string>>;
  readonly version: number;
  readonly create_revision: number;
  readonly mod_revision: number;
  readonly created_at: number | undefined;
  readonly updated_at: number | undefined;
  readonly expires_at: number | undefined;
  readonly content_encoding: string;
  readonly checksum: string;
  /** The outcome for this key: "ok" or "error". */
  readonly status: string;
  readonly code: string | undefined;
  readonly detail: string | undefined;
  readonly lease: number | undefined;
  readonly omitted_bytes: number | undefined;
}

export interface BatchGetResponse {
  readonly results: readonly BatchGetResult[];
  readonly revision: number;
  /**
   * The time of the state that was read, set only with `snapshot`. A later read at `revision` also returns keys that had
   * expired but were not yet removed: their `expires_at` is not after this time.
   */
  readonly log_time: number | undefined;
}

export interface BatchDeleteRequest {
  readonly namespace: string;
  readonly keys: readonly string[];
  readonly idempotency_key: string;
  /** The reason for the writes, at most 1,024 bytes. It is stored with each revision, and shown in history. Default: none. */
  readonly message: string;
}

export interface BatchDeleteResult {
  readonly key: string;
  /** The outcome for this key: "ok" or "error". */
  readonly status: string;
  readonly code: string | undefined;
  readonly detail: string | undefined;
  readonly existed: boolean | undefined;
  /** The cause of the error, if its code has several, such as "work-limit". */
  readonly reason: string | undefined;
}

export interface BatchDeleteResponse {
  readonly results: readonly BatchDeleteResult[];
  readonly revision: number;
}

/** Preconditions on the key of an operation. All that are set must be met. */
export interface OperationCondition {
  /** The version that the key must have. 0 requires that the key does not exist. */
  readonly if_version_match: number | undefined;
  readonly if_revision_match: number | undefined;
  readonly if_exists: boolean | undefined;
  readonly if_value_match: Uint8Array | undefined;
}

export interface TransactionOperation {
  readonly type: OperationType;
  readonly key: string;
  readonly value: Uint8Array;
  readonly content_type: string;
  /** The time to live in seconds, for a PUT or for an ADD that creates the key. Default (0): the key does not expire. */
  readonly ttl_seconds: number;
  readonly tags: Readonly<Record<string, string>>;
  /** Preconditions on the key. Allowed only in `operations`, not in `success` or `failure`. */
  readonly conditions: readonly OperationCondition[];
  readonly by: number;
  readonly content_encoding: string;
  /** The id of a lease that a PUT attaches the key to. The key expires with the lease. Default (0): no lease. */
  readonly lease: number;
  /** If true, a PUT keeps the key's current time to live or lease. Cannot be combined with `ttl_seconds` or `lease`. */
  readonly keep_ttl: boolean;
}

/**
 * A comparison of one property of a key with an operand. If the key does not exist, its version and revisions are 0,
 * and any comparison of its value is false.
 */
export interface Compare {
  readonly key: string;
  readonly target: CompareTarget;
  /** The comparison operator. Default: EQUAL. */
  readonly op: CompareOp;
  /** The bytes to compare with, if the target is VALUE. They are ordered byte by byte, so "9" is greater than "50". */
  readonly value: Uint8Array | undefined;
  /** The number to compare with. For EXISTS, use 1 (exists) or 0 (does not exist). For VALUE, it acts like `decimal`. */
  readonly number: number | undefined;
  /**
   * The number to compare with, if the target is VALUE, such as "100" or "-0.5". All its digits count. If the stored
   * value is no number, the comparison is false.
   */
  readonly decimal: string | undefined;
}

/**
 * Holds if no key of a range is newer than `revision`, and the range has `count` keys. So it fails after a write, a
 * delete or an expiry there. Without `prefix`, `start` and `end`, the range is the whole namespace.
 */
export interface RangeCondition {
  /** Selects only keys with this prefix. */
  readonly prefix: string;
  /** Inclusive lower bound of the key range. Can be combined with `prefix`. */
  readonly start: string;
  /** Exclusive upper bound of the key range. Can be combined with `prefix`. */
  readonly end: string;
  /** The `revision` of the listing that has read the range. */
  readonly revision: number | undefined;
  /** The number of keys in all pages of that listing. */
  readonly count: number | undefined;
}

/**
 * A transaction of at most 4,096 operations. Each value is limited to 16 MiB, and the rest of the request to 352 KiB.
 * A list of operations may write each key at most once.
 */
export interface TransactionRequest {
  readonly namespace: string;
  readonly operations: readonly TransactionOperation[];
  readonly compare: readonly Compare[];
  readonly success: readonly TransactionOperation[];
  readonly failure: readonly TransactionOperation[];
  readonly idempotency_key: string;
  /**
   * Requires that these ranges are as they were read. With `operations`, a changed range fails the transaction with
   * CONDITION_FAILED. Otherwise it counts as a false comparison.
   */
  readonly if_unchanged: readonly RangeCondition[];
  /** The reason for the write, at most 1,024 bytes. It is stored with the revision, and shown in history. Default: none. */
  readonly message: string;
}

export interface TransactionResult {
  /** The type of the operation: "put", "delete", "get" or "add". */
  readonly type: string;
  readonly key: string;
  /** The new version of the key. Set only for PUT and ADD. */
  readonly version: number | undefined;
  /** Whether the key existed before the operation. Set only for DELETE. */
  readonly existed: boolean | undefined;
  /** The value of the key after the addition. Set only for ADD. */
  readonly number: number | undefined;
  /** The entry that a GET read. Unset if the key does not exist, and for other operations. */
  readonly entry: Entry | undefined;
}

export interface TransactionResponse {
  /** Whether all comparisons in `compare` were true, so that `success` ran instead of `failure`. */
  readonly succeeded: boolean;
  readonly revision: number;
  /** The results of the operations that ran, in request order. */
  readonly results: readonly TransactionResult[];
}

export interface LeaseGrantRequest {
  /** The namespace of the lease and of all its keys. Default: "default". */
  readonly namespace: string;
  /** The time to live of the lease, from 1 second to 24 hours. */
  readonly ttl_seconds: number;
  readonly idempotency_key: string;
}

export interface LeaseGrantResponse {
  readonly lease: number;
  readonly ttl_seconds: number;
  /** The time when the lease expires unless it is renewed. */
  readonly expires_at: number | undefined;
}

export interface LeaseKeepAliveRequest {
  readonly namespace: string;
  readonly lease: number;
}

export interface LeaseKeepAliveResponse {
  readonly lease: number;
  readonly ttl_seconds: number;
  /** The time when the lease expires unless it is renewed. */
  readonly expires_at: number | undefined;
}

export interface LeaseGetRequest {
  readonly namespace: string;
  readonly lease: number;
}

export interface LeaseGetResponse {
  readonly lease: number;
  readonly ttl_seconds: number;
  /** The time when the lease expires unless it is renewed. */
  readonly expires_at: number | undefined;
  /** The keys attached to the lease. At most 1,000 are returned. */
  readonly keys: readonly string[];
  /** The store revision at which the data was read. */
  readonly revision: number;
}

export interface LeaseRevokeRequest {
  readonly namespace: string;
  readonly lease: number;
  readonly idempotency_key: string;
}

export interface LeaseRevokeResponse {
  /** The number of keys deleted with the lease. */
  readonly deleted: number;
  readonly revision: number;
}

export interface LockAcquireRequest {
  readonly namespace: string;
  /** The name of the lock, which is also the key that stores it. */
  readonly name: string;
  /** The id of the lease that will hold the lock. The lock is released when the lease expires. */
  readonly lease: number;
  /** A value that describes the lock holder to other clients, such as its address. */
  readonly value: Uint8Array;
  /**
   * If true, waits for the lock to become free, for up to three quarters of the request timeout. Keep renewing the
   * lease meanwhile. Default: false.
   */
  readonly wait: boolean;
}

export interface LockAcquireResponse {
  readonly name: string;
  /**
   * The fencing token. In each transaction that the lock guards, compare it with the `create_revision` of the lock's
   * key.
   */
  readonly revision: number;
}

export interface LockGetRequest {
  readonly namespace: string;
  readonly name: string;
}

export interface LockGetResponse {
  readonly name: string;
  readonly value: Uint8Array;
  /**
   * The holder's fencing token: a number that is higher for each new holder of the lock, so that
   * writes from a former holder can be rejected. It is the `create_revision` of the lock's key.
   */
  readonly revision: number;
  readonly lease: number;
}

export interface LockReleaseRequest {
  readonly namespace: string;
  readonly name: string;
  readonly lease: number;
}

export interface LockReleaseResponse {
  readonly revision: number;
  /** Whether the lock was held before this request. */
  readonly existed: boolean;
}

export interface Index {
  readonly namespace: string;
  readonly name: string;
  /** The key prefix that the index covers. Empty means the whole namespace. */
  readonly prefix: string;
  readonly fields: readonly string[];
  readonly unique: boolean;
  /** The state of the index: "building", "ready" or "failed". */
  readonly state: string;
  /** The number of indexed keys. Keys that lack an indexed field are not counted. */
  readonly keys: number;
  /** The first revision at which the index can be queried. Set only if the index is ready. */
  readonly ready_revision: number | undefined;
  /** The reason why the index build failed, and the keys that caused it. Set only if the index has failed. */
  readonly detail: string | undefined;
  /**
   * The number of keys under the prefix that are not indexed because a field is missing, null or an empty array. Unset
   * if the index is not ready, or was built below feature level 22.
   */
  readonly left_out_keys: number | undefined;
  /**
   * A warning if no key under the prefix is indexed, which suggests a misspelt field. IndexAdd and IndexGet also warn
   * of a standby that is too old for the index.
   */
  readonly warning: string | undefined;
}

export interface IndexAddRequest {
  /** The namespace of the index. Default: "default". */
  readonly namespace: string;
  readonly name: string;
  /** The key prefix that the index covers. Empty means the whole namespace. */
  readonly prefix: string;
  /**
   * The fields to index, one to three. Each is a JSON pointer to a string such as "/mail", or "number:/age",
   * "boolean:/active" or "tag:team". "nocase:/mail" ignores case. "each:/labels" or "each:number:/scores" indexes the
   * elements of an array. "create_revision" is the revision in which the key was created, as a number.
   */
  readonly fields: readonly string[];
  /** If true, a write that would give two keys the same indexed values fails with UNIQUE_VIOLATION. Default: false. */
  readonly unique: boolean;
}

export interface IndexAddResponse {
  readonly index: Index | undefined;
}

export interface IndexQueryRequest {
  /** The namespace of the index. Default: "default". */
  readonly namespace: string;
  readonly name: string;
  /**
   * The values that the leading index fields must equal, as text; write numbers as in JSON. Default: all indexed keys
   * match.
   */
  readonly eq: readonly string[];
  /**
   * Inclusive lower bound for the index field after those matched by `eq`, or for the first field
   * if `eq` is omitted. Default: no bound.
   */
  readonly from: string;
  /**
   * Exclusive upper bound for the index field after those matched by `eq`, or for the first field
   * if `eq` is omitted. Default: no bound.
   */
  readonly to: string;
  /** The maximum number of entries in a page, up to 1,000. Default (0): 100. A page also ends at about 3.5 MiB. */
  readonly limit: number;
  /** The `next_cursor` of the previous page. Keep the other parameters unchanged. Default: the first page. */
  readonly cursor: string;
  /** If true, returns keys in descending index order. Default: false. */
  readonly reverse: boolean;
  /** If true, entries contain only `key`, `version` and `mod_revision`. Default: false. */
  readonly keys_only: boolean;
  /** The store revision to read at, for a historical read. Default (0): the current revision. */
  readonly revision: number;
  readonly consistency: Consistency;
  /** The read waits until the store has reached this revision. Default (0): no wait. */
  readonly min_revision: number;
  /**
   * The prefix that matching keys must have. If set, the caller needs permissions only for keys
   * with this prefix, instead of for all keys of the index. Default: all indexed keys.
   */
  readonly prefix: string;
  /** If true, returns the total number of matching keys instead of entries. Default: false. */
  readonly count_only: boolean;
  /**
   * Reads at the last revision at or before this time, such as "2026-12-23T02:10:00Z". Cannot be combined with
   * `revision`. Default: no time.
   */
  readonly time: string;
}

export interface IndexQueryResponse {
  readonly entries: readonly Entry[];
  /** The cursor to pass as `cursor` to fetch the next page. Unset on the last page. */
  readonly next_cursor: string | undefined;
  /** The store revision at which the data was read. */
  readonly revision: number;
  /** The number of matching keys. Set only with `count_only`. */
  readonly count: number | undefined;
}

export interface TraverseRequest {
  /** The namespace of the index. Default: "default". */
  readonly namespace: string;
  /** The name of the index of edges. Its first field must hold the source node of each edge. */
  readonly index: string;
  /**
   * The names of the graph nodes to start from: 1 to 1,000 values of the index's first field. Pass
   * a number as a string, such as `"42"`.
   */
  readonly start: readonly string[];
  /**
   * The field that holds the target node of an edge: a JSON pointer to a string such as "/to", or "number:/to" or
   * "tag:to". "each:/to" follows all elements of an array.
   */
  readonly follow: string;
  /** The maximum number of edges to follow from a start node, up to 5. Default (0): 5. */
  readonly depth: number;
  /** The maximum number of nodes to return, up to 10,000. Default (0): 10,000. */
  readonly limit: number;
  /** Follows only edges whose index fields after the first equal these values. Default: all edges. */
  readonly eq: readonly string[];
  /** The store revision to read at, for a historical read. Default (0): the current revision. */
  readonly revision: number;
  readonly consistency: Consistency;
  /** The read waits until the store has reached this revision. Default (0): no wait. */
  readonly min_revision: number;
  /**
   * The prefix that an edge's key must have for the edge to be followed. If set, the caller needs
   * permissions only for keys with this prefix, instead of for all keys of the index. Default: all
   * indexed keys.
   */
  readonly prefix: string;
  /**
   * Reads at the last revision at or before this time, such as "2026-12-23T02:10:00Z". Cannot be combined with
   * `revision`. Default: no time.
   */
  readonly time: string;
}

export interface GraphNode {
  readonly id: string;
  /** The number of edges on a shortest path from a start node. */
  readonly depth: number;
  /** The previous node on a shortest path to this node. Unset for a start node. */
  readonly parent: string | undefined;
  /** The key of the edge from `parent` to this node. Unset for a start node. */
  readonly edge: string | undefined;
}

export interface TraverseResponse {
  /** The reached nodes, without duplicates and ordered by depth. The start nodes come first. */
  readonly nodes: readonly GraphNode[];
  /** Whether the traversal stopped at a limit, so that more nodes may be reachable. */
  readonly truncated: boolean;
  /**
   * The limit that stopped the traversal: `depth` (the maximum depth), `limit` (the maximum number
   * of nodes), `size` (3.5 MiB of node names and edge keys) or `time` (three quarters of the
   * request timeout). Unset if it was not truncated.
   */
  readonly truncated_by: string | undefined;
  /** The number of edges examined. */
  readonly edges: number;
  /**
   * The number of edges that were not followed because no target node could be read from the field
   * named by `follow`, for example because it is missing or has the wrong type.
   */
  readonly skipped_edges: number;
  /**
   * A warning that the result may be missing nodes, or unset if there is no warning. It reports
   * edges skipped because the field named by `follow` holds no valid target (for example, it is
   * missing or has the wrong type), and names the first such edge. It also reports when the index
   * leaves out, or may leave out, edges that lack an indexed field.
   */
  readonly warning: string | undefined;
  /** The store revision at which the data was read. */
  readonly revision: number;
  /**
   * The number of keys that the index currently leaves out because they lack an indexed field. They
   * are never followed as edges, so a count above 0 means that the result may be missing nodes.
   * Unset if the count is unknown: `prefix` selects only part of the index, or the index was built
   * before the cluster was upgraded from KVStore 0.2.0 (remove it and add it again to get a count).
   */
  readonly left_out_keys: number | undefined;
}

export interface IndexGetRequest {
  /** The namespace of the index. Default: "default". */
  readonly namespace: string;
  readonly name: string;
}

export interface IndexGetResponse {
  readonly index: Index | undefined;
}

export type IndexListRequest = Readonly<Record<never, never>>;

export interface IndexListResponse {
  /** The indexes, sorted by namespace and name. */
  readonly indexes: readonly Index[];
}

export interface IndexRemoveRequest {
  /** The namespace of the index. Default: "default". */
  readonly namespace: string;
  readonly name: string;
}

export interface IndexRemoveResponse {
  readonly existed: boolean;
}

export interface UsageRequest {
  readonly namespace: string;
  /** Selects only keys with this prefix. Default: all keys. */
  readonly prefix: string;
  /**
   * The separator that groups keys into folders, at its first occurrence after `prefix`. Default: each key is its own
   * group.
   */
  readonly delimiter: string;
  /** The maximum number of groups to return, up to 1,000. Default (0): 100. */
  readonly limit: number;
  /** The store revision to read at, for a historical read. Default (0): the current revision. */
  readonly revision: number;
  /**
   * Whether a scan that is about to time out returns a partial result, with a `next_cursor` to
   * continue from. Default: false, so the scan fails with DEADLINE_EXCEEDED.
   */
  readonly paged: boolean;
  /** The `next_cursor` of the previous page. Keep the other parameters unchanged. Default: the first page. */
  readonly cursor: string;
  readonly consistency: Consistency;
  /** The read waits until the store has reached this revision. Default (0): no wait. */
  readonly min_revision: number;
  /**
   * Reads at the last revision at or before this time, such as "2026-12-23T02:10:00Z". Cannot be combined with
   * `revision`. Default: no time.
   */
  readonly time: string;
}

/** The usage of one folder (keys with a common prefix), or of a single key outside any folder. */
export interface UsageGroup {
  /** The common prefix of the folder, or the key if the group is a single key. */
  readonly name: string;
  readonly folder: boolean;
  readonly keys: number;
  readonly bytes: number;
}

export interface UsageResponse {
  /** The number of keys in all groups, including groups beyond `limit`. */
  readonly keys: number;
  /** The total size of the keys and their values in bytes, as counted for quotas. */
  readonly bytes: number;
  /** The folders and single keys under the prefix, largest first. */
  readonly groups: readonly UsageGroup[];
  readonly revision: number;
  /**
   * The cursor that continues a `paged` scan; unset if the scan is complete. Each group appears in only one page. Add
   * up all pages to get the totals.
   */
  readonly next_cursor: string | undefined;
}

export interface AggregateRequest {
  readonly namespace: string;
  /** Selects only keys with this prefix. Default: all keys. */
  readonly prefix: string;
  /**
   * A JSON pointer to the number to aggregate, such as /price. If omitted, the whole value is the number; with
   * `group_by`, values are then only counted.
   */
  readonly field: string;
  /**
   * A JSON pointer to the string, integer or boolean to group by. At most 1,000 groups are allowed. Default: no
   * grouping.
   */
  readonly group_by: string;
  /** The store revision to read at, for a historical read. Default (0): the current revision. */
  readonly revision: number;
  /**
   * Whether a scan that is about to time out returns a partial result, with a `next_cursor` to
   * continue from. Default: false, so the scan fails with DEADLINE_EXCEEDED.
   */
  readonly paged: boolean;
  /** The `next_cursor` of the previous page. Keep the other parameters unchanged. Default: the first page. */
  readonly cursor: string;
  readonly consistency: Consistency;
  /** The read waits until the store has reached this revision. Default (0): no wait. */
  readonly min_revision: number;
  /**
   * Reads at the last revision at or before this time, such as "2026-12-23T02:10:00Z". Cannot be combined with
   * `revision`. Default: no time.
   */
  readonly time: string;
}

export interface AggregateGroup {
  /** The value of the `group_by` field for this group, as JSON text, so a string includes its quotes. */
  readonly group: string;
  readonly count: number;
  readonly sum: number | undefined;
  readonly min: number | undefined;
  readonly max: number | undefined;
}

export interface SkippedKeys {
  /**
   * The reason why the keys were left out of the aggregate:
   * - `not_json`: the value is not valid JSON.
   * - `too_deep`: the value is nested more than 64 levels deep.
   * - `duplicate_member`: an object in the value has the same member name twice.
   * - `large`: the value exceeds 320 KiB.
   * - `compressed`: the value is stored with a content encoding, such as gzip.
   * - `no_field`: the field to aggregate is missing or null.
   * - `not_a_number`: the field to aggregate is not a number, or is beyond the range of a float.
   * - `no_group`: the field to group by is missing, or is not a boolean, an exact integer or a
   * string of up to 256 characters.
   */
  readonly reason: string;
  readonly keys: number;
  readonly first_key: string;
}

export interface AggregateResponse {
  /** The number of aggregated values. If no number was aggregated, `sum`, `min` and `max` are unset. */
  readonly count: number;
  readonly sum: number | undefined;
  readonly min: number | undefined;
  readonly max: number | undefined;
  readonly groups: readonly AggregateGroup[];
  /** The keys that could not be aggregated, counted by reason. */
  readonly skipped: readonly SkippedKeys[];
  readonly revision: number;
  /** The cursor that continues a `paged` scan; unset if the scan is complete. The aggregates cover only this page. */
  readonly next_cursor: string | undefined;
}

export interface HotKeysRequest {
  /** Reports only keys in this namespace. Default: all namespaces. */
  readonly only_namespace: string;
  /** The maximum number of keys to return, up to 100. Default (0): 20. */
  readonly limit: number;
}

/** The access counts of one key. Under load, they are estimated by sampling. */
export interface HotKey {
  readonly namespace: string;
  readonly key: string;
  readonly reads: number;
  readonly writes: number;
}

export interface HotKeysResponse {
  /** The name of the gateway whose requests were counted. Other gateways are not included. */
  readonly gateway: string;
  /** The length of the measurement window, in seconds. */
  readonly seconds: number;
  /** The most accessed keys, busiest first. Includes only keys that the caller may list. */
  readonly keys: readonly HotKey[];
}

export interface SampleInput {
  /** The time of the sample, as Unix time in milliseconds. 0 is rejected. */
  readonly time_ms: number;
  readonly value: number;
  /** If true, samples already stored at this timestamp are kept instead of replaced. Default: false. */
  readonly keep_others: boolean;
}

export interface SeriesAppendRequest {
  readonly namespace: string;
  /** The name of the time series: 1 to 256 bytes. The first append creates the series. */
  readonly name: string;
  /**
   * The samples to append, in any order. A sample replaces a previously appended one with the same
   * timestamp, unless it sets `keep_others`.
   */
  readonly samples: readonly SampleInput[];
  /** The time to keep these samples, in seconds from now. Default (0): they do not expire. */
  readonly retention_seconds: number;
  readonly idempotency_key: string;
}

export interface SeriesAppendResponse {
  readonly revision: number;
  /** True if `keep_others` was applied; unset if no sample had it. */
  readonly kept_others: boolean | undefined;
  /**
   * A warning if a sample's time appears to be in seconds instead of milliseconds. The sample is still stored, with a
   * date in 1970.
   */
  readonly warning: string | undefined;
}

/** The time range to delete from a time series. At least one of `from` and `to` is required. */
export interface SeriesDeleteRequest {
  readonly namespace: string;
  readonly name: string;
  /**
   * Inclusive start of the time range: Unix time in milliseconds (13 digits, or 0), or ISO 8601 with a time zone.
   * Default: no bound.
   */
  readonly from: string | undefined;
  /**
   * Exclusive end of the time range: Unix time in milliseconds (13 digits, or 0), or ISO 8601 with a time zone. Default: no
   * bound.
   */
  readonly to: string | undefined;
}

export interface SeriesDeleteResponse {
  /** The number of deleted samples, including stored samples that later appends had replaced. */
  readonly deleted: number;
  readonly revision: number;
}

export interface SeriesGetRequest {
  readonly namespace: string;
  /** The name of the time series. A series that does not exist is treated as empty. */
  readonly name: string;
  /** Inclusive start of the time range: Unix time in milliseconds, or ISO 8601 with a time zone. Default: no bound. */
  readonly from: string;
  /** Exclusive end of the time range: Unix time in milliseconds, or ISO 8601 with a time zone. Default: no bound. */
  readonly to: string;
  /** The duration of each time bucket, such as 5m. Default: raw samples are returned. */
  readonly step: string;
  /** The function that aggregates the samples in each bucket. Requires `step`. Default: avg. */
  readonly aggregate: SeriesAggregate;
  /** The maximum number of samples or buckets in a page, up to 10,000. Default (0): 1,000. */
  readonly limit: number;
  /** The `next_cursor` of the previous page. Keep the other parameters unchanged. Default: the first page. */
  readonly cursor: string;
  /** The store revision to read at, for a historical read. Default (0): the current revision. */
  readonly revision: number;
  readonly consistency: Consistency;
  /** The read waits until the store has reached this revision. Default (0): no wait. */
  readonly min_revision: number;
  /** If true, returns the newest sample or bucket first. Default: false. */
  readonly reverse: boolean;
  /**
   * Reads at the last revision at or before this time, such as "2026-12-23T02:10:00Z". Cannot be combined with
   * `revision`. Default: no time.
   */
  readonly time: string;
}

export interface Sample {
  /** The time of the sample, or the start of the bucket (a multiple of `step`), as Unix time in milliseconds. */
  readonly time_ms: number;
  readonly value: number;
}

export interface SeriesGetResponse {
  /** The samples or buckets, in time order. Empty buckets are omitted. */
  readonly samples: readonly Sample[];
  readonly revision: number;
  /** The cursor to pass as `cursor` to fetch the next page. Unset on the last page. */
  readonly next_cursor: string | undefined;
  /** True if the samples are ordered newest first; unset if oldest first. */
  readonly reversed: boolean | undefined;
  /** A warning if `from` or `to` appears to be in seconds. The number is still read as milliseconds. */
  readonly warning: string | undefined;
}

/** A version of the JSON Schema of a key prefix. */
export interface Schema {
  readonly namespace: string;
  readonly prefix: string;
  /** The version number of the schema, starting at 1. */
  readonly version: number;
  /** The oldest version of the schema that is still stored. */
  readonly oldest_version: number;
  /**
   * The compatibility rule for changes to the schema: `backward` (the new schema must accept the
   * values that the previous one allows), `forward` (the previous schema must accept the values
   * that the new one allows), `full` (both) or `none` (no check).
   */
  readonly compatibility: string;
  /** The JSON Schema, as JSON text. Unset in the results of SchemaList. */
  readonly schema: string | undefined;
  /**
   * Warnings about parts of the schema that are not enforced, and about risks of the change. Returned only by
   * SchemaSet.
   */
  readonly warnings: readonly string[];
}

/** The first reason why a value does not match a schema. */
export interface SchemaViolation {
  readonly key: string;
  /** The key prefix of the violated schema. */
  readonly prefix: string;
  /**
   * The version of the violated schema, or 0 for a proposed schema that was only passed in for
   * checking.
   */
  readonly version: number;
  /** A JSON pointer to the invalid part of the value. Empty means the whole value. */
  readonly pointer: string;
  readonly detail: string;
}

export interface SchemaSetRequest {
  /** The namespace of the schema. Default: "default". */
  readonly namespace: string;
  /** The key prefix that the schema applies to. Empty means the whole namespace. */
  readonly prefix: string;
  /** The JSON Schema (2020-12 or draft 7), as JSON text. */
  readonly schema: string;
  /**
   * The compatibility rule for this and later changes to the schema: `backward` (the new schema
   * must accept the values that the previous one allows), `forward` (the previous schema must
   * accept the values that the new one allows), `full` (both) or `none` (no check). Default: the
   * current rule, or `backward` for a new schema.
   */
  readonly compatibility: string;
  /** Sets the schema only if this is its current version. 0 requires that no schema exists. Default: no check. */
  readonly if_version: number | undefined;
  /** If true, skips the compatibility check against the previous version, for this change only. Default: false. */
  readonly force: boolean;
}

export interface SchemaSetResponse {
  readonly schema: Schema | undefined;
}

export interface SchemaGetRequest {
  /** The namespace of the schema. Default: "default". */
  readonly namespace: string;
  /** The key prefix that the schema applies to. Empty means the whole namespace. */
  readonly prefix: string;
  /** The schema version to read. Default (0): the latest. */
  readonly version: number;
}

export interface SchemaGetResponse {
  readonly schema: Schema | undefined;
}

export interface SchemaListRequest {
  /** The namespace whose schemas are listed. Default: "default". */
  readonly namespace: string;
}

export interface SchemaListResponse {
  /** The schemas, sorted by key prefix. */
  readonly schemas: readonly Schema[];
}

export interface SchemaCheckRequest {
  /** The namespace of the schema. Default: "default". */
  readonly namespace: string;
  /** The key prefix that the schema applies to. Empty means the whole namespace. */
  readonly prefix: string;
  /** A proposed JSON Schema to check against, as JSON text. Default: the current schema of the prefix. */
  readonly schema: string;
  /** The `next_cursor` of the previous page. Keep the other parameters unchanged. Default: the first page. */
  readonly cursor: string;
}

export interface SchemaCheckResponse {
  /** The number of values checked for this page. */
  readonly checked: number;
  /** The schema violations in this page, sorted by key. At most 1,000. */
  readonly violations: readonly SchemaViolation[];
  /** The cursor to pass as `cursor` to fetch the next page. Unset on the last page. */
  readonly next_cursor: string | undefined;
  /** The store revision at which the data was read. */
  readonly revision: number;
  /** Warnings about parts of the proposed schema that would not be enforced. */
  readonly warnings: readonly string[];
}

export interface SchemaValidateRequest {
  /** The namespace of the key. Default: "default". */
  readonly namespace: string;
  readonly key: string;
  readonly value: Uint8Array;
}

export interface SchemaValidateResponse {
  /** Whether a schema applies to the key. */
  readonly has_schema: boolean;
  /** The first schema violation, or unset if the value is valid. */
  readonly violation: SchemaViolation | undefined;
}

export interface SchemaValidateEntry {
  readonly key: string;
  readonly value: Uint8Array;
}

export interface SchemaValidateBatchRequest {
  /** The namespace of the keys. Default: "default". */
  readonly namespace: string;
  readonly entries: readonly SchemaValidateEntry[];
}

export interface SchemaValidateBatchResponse {
  /** The first violation of each invalid value, in the order of the entries. Empty if all values are valid. */
  readonly violations: readonly SchemaViolation[];
}

export interface SchemaDeleteRequest {
  /** The namespace of the schema. Default: "default". */
  readonly namespace: string;
  /** The key prefix that the schema applies to. Empty means the whole namespace. */
  readonly prefix: string;
}

export interface SchemaDeleteResponse {
  readonly existed: boolean;
}

/** The limits of a namespace, and its usage. History does not count. */
export interface Quota {
  readonly namespace: string;
  /** The maximum number of keys in the namespace. Unset means no limit. */
  readonly keys: number | undefined;
  /** The maximum total size of keys and values, in bytes. Unset means no limit. */
  readonly bytes: number | undefined;
  readonly used_keys: number;
  readonly used_bytes: number;
  /** The bytes that unfinished uploads of large values will add. They also count against `bytes`. */
  readonly upload_bytes: number;
  /**
   * The usage as a percentage of the key limit or the byte limit, whichever is higher. Above 100 if the usage exceeds
   * the quota.
   */
  readonly used_percent: number;
  /**
   * True while the keys that existed before the quota are being counted. The quota is not enforced until the count
   * completes.
   */
  readonly counting: boolean;
  /** A warning if keys are still being counted, if usage is at least 80 %, or if the usage could not be read. */
  readonly warning: string | undefined;
}

export interface QuotaSetRequest {
  readonly namespace: string;
  /** The maximum number of keys in the namespace. 0 allows no keys. Default: unchanged. */
  readonly keys: number | undefined;
  /** The maximum total size of keys and values, in bytes. Default: unchanged. */
  readonly bytes: number | undefined;
  /** The limits to remove: "keys", "bytes". A quota with no limit left is deleted. */
  readonly clear: readonly string[];
}

export interface QuotaSetResponse {
  readonly quota: Quota | undefined;
}

export interface QuotaGetRequest {
  readonly namespace: string;
}

export interface QuotaGetResponse {
  readonly quota: Quota | undefined;
}

export type QuotaListRequest = Readonly<Record<never, never>>;

export interface QuotaListResponse {
  /** The quotas, sorted by namespace. */
  readonly quotas: readonly Quota[];
}

export interface QuotaDeleteRequest {
  readonly namespace: string;
}

export interface QuotaDeleteResponse {
  readonly existed: boolean;
}

/** What one folder holds. */
export interface FolderUsage {
  /** The name of the folder, without the prefix. */
  readonly folder: string;
  readonly used_keys: number;
  readonly used_bytes: number;
  /** The bytes that unfinished uploads of large values will add. They also count against the limit of bytes. */
  readonly upload_bytes: number;
  /**
   * The usage as a percentage of the key limit or the byte limit, whichever is higher. Above 100 if the usage exceeds
   * the quota.
   */
  readonly used_percent: number;
}

/** The limits that hold for each folder below a prefix. History does not count. */
export interface FolderQuota {
  readonly namespace: string;
  readonly prefix: string;
  /** The maximum number of keys in a folder. Unset means no limit. */
  readonly keys: number | undefined;
  /** The maximum total size of the keys, values and tags in a folder, in bytes. Unset means no limit. */
  readonly bytes: number | undefined;
  /**
   * True while the keys that existed before the quota are being counted. The quota is not enforced until the count
   * completes.
   */
  readonly counting: boolean;
  /** The usage of the folder that the request names. Unset if it names none. */
  readonly usage: FolderUsage | undefined;
  /** A warning if keys are still being counted, or if a standby is too old to copy the quota. */
  readonly warning: string | undefined;
}

export interface FolderQuotaSetRequest {
  readonly namespace: string;
  /** The prefix of the folders, such as "users/". It ends with a slash. */
  readonly prefix: string;
  /** The maximum number of keys in a folder. 0 allows no keys. Default: unchanged. */
  readonly keys: number | undefined;
  /** The maximum total size of the keys, values and tags in a folder, in bytes. Default: unchanged. */
  readonly bytes: number | undefined;
  /** The limits to remove: "keys", "bytes". A quota with no limit left is deleted. */
  readonly clear: readonly string[];
}

export interface FolderQuotaSetResponse {
  readonly quota: FolderQuota | undefined;
}

export interface FolderQuotaGetRequest {
  readonly namespace: string;
  /** The prefix with which the quota was set. */
  readonly prefix: string;
  /**
   * The name of a folder whose usage is shown, such as "ann" for "users/ann/". It needs the permission to list that
   * folder. Default: no usage is shown.
   */
  readonly folder: string;
}

export interface FolderQuotaGetResponse {
  readonly quota: FolderQuota | undefined;
}

export type FolderQuotaListRequest = Readonly<Record<never, never>>;

export interface FolderQuotaListResponse {
  /** The quotas, sorted by namespace and prefix. */
  readonly quotas: readonly FolderQuota[];
}

export interface FolderQuotaDeleteRequest {
  readonly namespace: string;
  /** The prefix with which the quota was set. */
  readonly prefix: string;
}

export interface FolderQuotaDeleteResponse {
  readonly existed: boolean;
}

export interface Sink {
  readonly name: string;
  readonly destination: string;
  /** The namespace whose changes the sink delivers. Empty means all namespaces. */
  readonly only_namespace: string;
  readonly prefix: string;
  /** The action taken if changes are compacted before delivery: "stop" or "resync". */
  readonly on_gap: string;
  /** The principal that owns the sink. The sink delivers only keys that its owner may read. */
  readonly owner: string;
  readonly reader: string | undefined;
  /**
   * The state of the sink: "running", "snapshot", "waiting" (for a gateway), "paused", "failing", "blocked", "denied"
   * or "lost".
   */
  readonly state: string;
  /** The reason why the sink is not delivering, and how to fix it. */
  readonly detail: string | undefined;
  /** All changes up to this revision have been delivered. */
  readonly cursor: number;
  /** The number of store revisions after `cursor`, including those that changed only keys outside the sink. */
  readonly lag: number;
  /** The name of the gateway that delivers the sink's changes. */
  readonly gateway: string | undefined;
  /** The time of the last resync, when the sink sent a snapshot in place of undelivered changes. */
  readonly resynced_at: number | undefined;
  /** True while the sink has an unfinished snapshot, regardless of `state`. Otherwise unset. */
  readonly in_snapshot: boolean | undefined;
  /** The time when a pull sink was last read, accurate to a minute. Unset if it was never read. */
  readonly read_at: number | undefined;
}

export interface SinkAddRequest {
  readonly name: string;
  /** The name of an entry of `sinks.destinations` in the configuration of the gateways, or "pull". */
  readonly destination: string;
  /** Selects only keys in this namespace. Default: all namespaces, or "default" if `prefix` is set. */
  readonly only_namespace: string;
  /** Selects only keys with this prefix. Default: all keys. */
  readonly prefix: string;
  /** If true, the sink first sends a "reset" event and a snapshot of the current keys. Default: false. */
  readonly snapshot: boolean;
  /** The cursor or revision after which delivery starts. Default: the current revision. */
  readonly after: string;
  /**
   * The action to take if changes are compacted before delivery: "stop", or "resync" to send a "reset" event and a
   * snapshot. Default: "stop".
   */
  readonly on_gap: string;
  /** A principal that may read this pull sink without the permission cluster:write. Default: none. */
  readonly reader: string;
}

export interface SinkAddResponse {
  readonly sink: Sink | undefined;
}

export interface SinkGetRequest {
  readonly name: string;
}

export interface SinkGetResponse {
  readonly sink: Sink | undefined;
}

export type SinkListRequest = Readonly<Record<never, never>>;

export interface SinkListResponse {
  /** The sinks, sorted by name. */
  readonly sinks: readonly Sink[];
  /** The names of the sink destinations configured on this gateway. */
  readonly destinations: readonly string[];
}

export interface SinkPauseRequest {
  readonly name: string;
}

export interface SinkPauseResponse {
  readonly sink: Sink | undefined;
}

export interface SinkResumeRequest {
  readonly name: string;
  /** If true, the sink restarts with a "reset" event and a snapshot of the current keys. Default: false. */
  readonly resync: boolean;
  /** The cursor, change id or revision to resume after. Earlier changes are skipped. Default: the sink's own cursor. */
  readonly after: string;
}

export interface SinkResumeResponse {
  readonly sink: Sink | undefined;
}

export interface SinkRemoveRequest {
  readonly name: string;
}

export interface SinkRemoveResponse {
  readonly existed: boolean;
}

export interface KnownPeer {
  readonly cluster: string;
  readonly lineage: number;
  readonly turn: number;
  /** The fingerprint of a revision replicated from the other region. Empty if there is none. */
  readonly fingerprint: string;
}

/** The predicted effects of a role change, each as a sentence. */
export interface MirrorPlan {
  readonly waits_for: readonly string[];
  readonly would_lose: readonly string[];
}

export interface Mirror {
  /** The role of this store: "primary", "demoted", "standby" or "edge". Only a primary takes writes. */
  readonly role: string;
  /**
   * The replication state of a standby or an edge: "following", "copying" (all keys), "waiting" (for a gateway) or
   * "failing".
   */
  readonly state: string | undefined;
  /** An explanation of the current state for operators, with the action to take. */
  readonly detail: string | undefined;
  /** The number of known revisions of the source store that are not yet replicated. */
  readonly lag: number | undefined;
  /** The time since the mirror was last fully caught up with its source, in milliseconds. Unset if it never was. */
  readonly age_ms: number | undefined;
  /** True during a full copy of the keys, when the mirror's data is not a consistent state of its source. */
  readonly is_incomplete: boolean | undefined;
  /** The cluster that this store follows, or followed until its promotion. */
  readonly source: string | undefined;
  /** All revisions of the source store up to this one have been replicated. */
  readonly cursor: number | undefined;
  /**
   * The first revision of the former primary that may not have been replicated. Set after a forced promotion, and on a
   * demoted store.
   */
  readonly lost_from: number | undefined;
  /** The namespace that an edge replicates. */
  readonly only_namespace: string | undefined;
  /** The key prefix that an edge replicates. */
  readonly prefix: string | undefined;
  /** The name of the gateway that runs the replication. */
  readonly gateway: string | undefined;
  /** The time when this store took its current role. */
  readonly changed_at: number | undefined;
  /** The first 13 digits of this cluster's id. */
  readonly cluster: string;
  /** A number that increases whenever this store's history starts over, such as after a restore. */
  readonly lineage: number;
  readonly source_lineage: number | undefined;
  /** A counter that increases whenever the store's role or the replicating gateway changes. */
  readonly turn: number;
  /** The revision of this store when it took its current role. */
  readonly changed_revision: number | undefined;
  /**
   * The last known state of the other region, recorded while this store was not the primary. If both regions are
   * primaries, it decides which one steps down.
   */
  readonly known_peer: KnownPeer | undefined;
  /** The predicted effects of the role change. Set only if the request had `dry_run`. */
  readonly plan: MirrorPlan | undefined;
  /**
   * The first revision of this store that the other region may lack. Set only at a primary that was replaced and has
   * not stored its demotion, as on a full disk.
   */
  readonly uncopied_from: number | undefined;
}

export type MirrorStatusRequest = Readonly<Record<never, never>>;

export interface MirrorStatusResponse {
  readonly mirror: Mirror | undefined;
}

export interface MirrorFollowRequest {
  /**
   * If true, replaces the keys of a demoted store or a mirror, even if that loses writes that the peer lacks. Default:
   * false.
   */
  readonly discard: boolean;
  /**
   * If true, changes nothing, and reports the users, roles and definitions that differ between this demoted store and
   * the peer.
   */
  readonly dry_run: boolean;
}

export interface MirrorFollowResponse {
  readonly mirror: Mirror | undefined;
}

export interface MirrorPromoteRequest {
  /**
   * If true, promotes even if the source store is lost, whose last writes may then be missing. A source that
   * answers is demoted first.
   */
  readonly force: boolean;
  /** If true, a forced promotion is allowed even during an unfinished full copy of the keys. Requires `force`. */
  readonly incomplete: boolean;
  /** If true, changes nothing, and reports what a promotion would wait for or lose now. */
  readonly dry_run: boolean;
  /**
   * If true, a promotion without `force` does not wait for sinks. Sinks with a backlog are paused on this store, and
   * need a resync.
   */
  readonly skip_sinks: boolean;
}

export interface MirrorPromoteResponse {
  readonly mirror: Mirror | undefined;
}

export interface MirrorDemoteRequest {
  /** Demotes the store only if these are the first 13 digits of its cluster id. Default: no check. */
  readonly if_cluster: string;
}

export interface MirrorDemoteResponse {
  readonly mirror: Mirror | undefined;
}

export type FailoverStatusRequest = Readonly<Record<never, never>>;

export interface FailoverStatusResponse {
  /** Whether this gateway has `failover.witness` configured. If false, the other fields are unset. */
  readonly enabled: boolean;
  /**
   * Whether this gateway holds the lease (the "promise") that lets its region serve as the primary, and `writes` is
   * "ok".
   */
  readonly serving: boolean | undefined;
  /** The health of the other region: "ok", or a description of the problem. */
  readonly peer: string | undefined;
  /** The health of the witness: "ok", or the reason why it cannot decide a failover. */
  readonly witness: string | undefined;
  /** The role of this region: "primary", "demoted", "standby", or "copying": a standby whose first copy is not complete. */
  readonly role: string | undefined;
  /**
   * The failover phase of this region: "new", "taking-over", "established" (it may serve) or "yielded" (it never serves
   * again).
   */
  readonly phase: string | undefined;
  /** The first 13 digits of this cluster's id. */
  readonly cluster: string | undefined;
  /** The first 13 digits of the id of the cluster that this region follows or has followed. */
  readonly source: string | undefined;
  /** The failover generation of this region. A standby has a higher generation than its source. */
  readonly generation: number | undefined;
  /** The random name that identifies this pair of regions. */
  readonly pair: string | undefined;
  /** The duration of the primary's lease when the regions were paired, in milliseconds. */
  readonly promise_ms: number | undefined;
  /** The standby's takeover delay (`failover.wait`) when the regions were paired, in milliseconds. */
  readonly wait_ms: number | undefined;
  /** The id of the witness lock that this region accepts. */
  readonly lock: string | undefined;
  /** The number of witness locks that this region has accepted. */
  readonly lock_serial: number | undefined;
  /** Whether this region can commit writes: "ok", or the reason why it cannot. */
  readonly writes: string | undefined;
  /** The current revision of this region. A standby copies up to it before it takes over. */
  readonly revision: number | undefined;
  /** What a takeover still copies from the old primary, and how to end that wait. Unset at other times. */
  readonly waits_for: string | undefined;
}

export interface MirrorReadRequest {
  /** The first 13 digits of the id of the requesting cluster. */
  readonly mirror: string;
  /** The source cluster that the mirror expects to read from. If empty, the response only identifies this store. */
  readonly source: string;
  readonly lineage: number;
  /**
   * The namespace that an edge replicates. A standby leaves this and `prefix` empty, and also receives users and
   * definitions.
   */
  readonly only_namespace: string;
  /** The key prefix that an edge replicates. Empty for a standby. */
  readonly prefix: string;
  /** The `next` of the previous page. If empty, a full copy of the keys starts. */
  readonly position: string;
  /**
   * The revision from which the source retains history for the mirror. Setting it also makes the source compare
   * settings; if unset, neither happens. Without `source`, it only requests the settings and access rules, and retains
   * no history.
   */
  readonly acknowledged: number | undefined;
  /** The revision of the access rules that the mirror last received. */
  readonly access: number;
  /** The digest of the settings that the mirror last received. */
  readonly digest: string;
  /** The feature level of the mirror. */
  readonly level: number;
  /**
   * The last `fingerprint` that the mirror received. The call fails with CONDITION_FAILED if the source's history has
   * no matching revision.
   */
  readonly fingerprint: string;
}

export interface MirrorReadResponse {
  readonly source: string;
  readonly lineage: number;
  readonly revision: number;
  /** The replicated keys and changes, in base64. Each part fits into one command of the mirror's log. */
  readonly parts: readonly string[];
  readonly next: string;
  /** Whether more pages are needed to reach `revision`. */
  readonly more: boolean;
  /** The revision of the source's access rules. Set only if the mirror's rules differ. */
  readonly access: number | undefined;
  /** The source's access rules, in base64. Set only if the mirror's rules differ. */
  readonly rules: string | undefined;
  /** The digest of `settings`. Set only if the mirror's settings differ. */
  readonly digest: string | undefined;
  /** The source's definitions and retention policy, in base64. Set only if the mirror's settings differ. */
  readonly settings: string | undefined;
  /** The `turn` at which the source was demoted, if this page completes the mirror's copy. Otherwise 0. */
  readonly drained: number;
  /** Whether the source requires credentials although it has no users. */
  readonly needs_protection: boolean;
  /** The source's counter of role and gateway changes, as in `turn` of MirrorStatus. */
  readonly turn: number | undefined;
  /** Identifies the last revision of this page. */
  readonly fingerprint: string | undefined;
  /**
   * The store that this primary has replaced, as `<cluster>/<lineage>`. Set only by a primary, and only if the request
   * had no `source`.
   */
  readonly predecessor: string | undefined;
}

export interface ActiveNamespace {
  readonly namespace: string;
  /** The replication state of the namespace: "active", "catching-up", "waiting" (for a gateway), "failing" or "stopped". */
  readonly state: string;
  /** An explanation of the current state for operators, with the action to take. */
  readonly detail: string | undefined;
  /** The time since this region last had all writes of the other region, in milliseconds. Unset if it never had them. */
  readonly age_ms: number | undefined;
  /** The number of keys whose last write the other region has not acknowledged. */
  readonly backlog: number;
  /**
   * The number of writes from the other region that conflicted with an unacknowledged local write. Each conflict
   * discarded one of the two writes.
   */
  readonly conflicts: number;
  /** The cluster of the other region. */
  readonly peer: string;
  /** The name of the gateway that pulls the other region's writes. */
  readonly gateway: string | undefined;
}

export interface ActiveAddRequest {
  readonly namespace: string;
}

export interface ActiveAddResponse {
  readonly active: ActiveNamespace | undefined;
}

export type ActiveListRequest = Readonly<Record<never, never>>;

export interface ActiveListResponse {
  /** The active-active namespaces, sorted by name. */
  readonly namespaces: readonly ActiveNamespace[];
}

export interface ActiveRemoveRequest {
  readonly namespace: string;
  /** If true, writes that the other region has not acknowledged are never sent. Default: false. */
  readonly discard: boolean;
}

export interface ActiveRemoveResponse {
  readonly existed: boolean;
}

export interface ActiveReadRequest {
  /** The active-active namespace to read. Default: "default". */
  readonly namespace: string;
  /** The first 13 digits of the id of the requesting cluster. */
  readonly cluster: string;
  /** The `next` of the previous page. If empty, the call only reports whether the namespace has keys. */
  readonly position: string;
  /** The cluster that is expected to respond. Any other fails the call with CONDITION_FAILED. Default: no check. */
  readonly if_cluster: string;
}

export interface ActiveReadResponse {
  /** The id of the responding cluster. */
  readonly cluster: string;
  /** Whether the namespace has keys. Set only if the request had no `position`. */
  readonly has_keys: boolean;
  /** The replicated writes, in base64. Each part is one command for the requesting store. */
  readonly parts: readonly string[];
  readonly next: string;
  /** Whether more writes follow this page. */
  readonly more: boolean;
  /** The current time of the responding gateway, as Unix time in milliseconds. */
  readonly time_ms: number | undefined;
}

export type StatusRequest = Readonly<Record<never, never>>;

export interface LogStatus {
  readonly first_index: number;
  readonly last_index: number;
  readonly bytes: number;
}

export interface StorageStatus {
  readonly applied_index: number;
  readonly durable_index: number;
  readonly healthy: boolean;
  readonly keys: number;
  readonly bytes: number;
  /** A checksum of the log up to `applied_index`. Replicas at the same index have the same checksum. */
  readonly chain: number;
  /**
   * The reason why the storage replica is unhealthy, if known, such as "disk-stalled". The codes are those of
   * `MemberStatus.fault`.
   */
  readonly fault: string | undefined;
  /** The host name of the machine that runs the storage replica. */
  readonly host: string | undefined;
}

export interface MemberStatus {
  readonly node: string;
  /** `voter`, or `learner` if the member does not vote yet. */
  readonly role: string;
  /** The member's state in Raft, such as `leader` or `follower`. Unset if its consensus service does not answer. */
  readonly raft_state: string | undefined;
  /** The last log entry that the leader knows this member to have. */
  readonly match_index: number | undefined;
  /** Whether the member's consensus service answers and has no fault. `storage` has its own field. */
  readonly healthy: boolean;
  readonly log: LogStatus | undefined;
  readonly storage: StorageStatus | undefined;
  /**
   * The host:port at which the member accepts links from other nodes. Unset with NATS servers, and for a single node.
   * The responding node's own host may be 0.0.0.0 or [::] until another node has reached it.
   */
  readonly address: string | undefined;
  /**
   * The reason why the member's consensus service is unhealthy, if known: "disk-stalled", "disk-failing", "disk-full",
   * "no-descriptors", "directory-missing", "directory-replaced", "directory-new" (it was started without its data),
   * "stuck" (it answers, but makes no progress), or "slow" (its node is still applying one log entry).
   */
  readonly fault: string | undefined;
  /** The host name of the machine that runs the member's consensus service, as last reported to this gateway. */
  readonly host: string | undefined;
}

export interface GroupStatus {
  readonly group: string;
  readonly term: number | undefined;
  readonly leader: string | undefined;
  readonly commit_index: number | undefined;
  readonly members: readonly MemberStatus[];
}

export interface GatewayStatus {
  readonly name: string;
  readonly healthy: boolean;
}

export interface NatsStatus {
  readonly version: string;
  readonly jetstream: boolean;
  readonly connected: boolean;
}

/** The current and projected usage of one resource of a node. */
export interface Capacity {
  readonly node: string;
  /** The measured resource: `storage` (bytes of disk space) or `requests` (requests per second). */
  readonly resource: string;
  /**
   * The alert level of the current usage: `ok` (below the warning threshold), `warning` (that
   * threshold is reached) or `critical` (the critical threshold is reached).
   */
  readonly level: string;
  /**
   * The current usage of the resource. For `storage`, the bytes used on the node's disk, by any
   * program. For `requests`, the reads and writes per second in the last minute.
   */
  readonly used: number;
  /**
   * The capacity of the resource. For `storage`, the size of the node's disk in bytes. For
   * `requests`, the configured estimate of the requests per second that the node can serve, which
   * is not a rate limit.
   */
  readonly limit: number;
  readonly used_percent: number;
  readonly warning_percent: number;
  readonly critical_percent: number;
  /** The growth rate of the usage, such as 10GB/month or 15%/quarter. Unset if unknown. */
  readonly growth: string | undefined;
  /** The number of days that the usage projection looks ahead. */
  readonly horizon_days: number;
  /** The projected usage after `horizon_days`, in the unit of `used`. Unset if the growth rate is unknown. */
  readonly projected: number | undefined;
  /** The projected number of days until usage reaches the warning threshold. Unset if unknown or beyond `horizon_days`. */
  readonly warning_in_days: number | undefined;
  /** The projected number of days until usage reaches the critical threshold. Unset if unknown or beyond `horizon_days`. */
  readonly critical_in_days: number | undefined;
}

export interface BackupNodeTrouble {
  readonly node: string;
  readonly code: string;
  readonly message: string;
  /** The recommended action to fix the error. */
  readonly remedy: string;
}

export interface BackupStatus {
  /** Whether a backup service runs. */
  readonly running: boolean;
  readonly node: string | undefined;
  /** The nodes that can take over backups if the current backup node is removed or lost. */
  readonly standby: readonly string[];
  /**
   * The errors that nodes have with a backup destination. A node that could not make backups is not listed in
   * `standby`.
   */
  readonly troubles: readonly BackupNodeTrouble[];
}

/** The current memory allocation of a storage replica. */
export interface Tuning {
  readonly node: string;
  /** The memory shared by memtables and the block cache, in bytes. */
  readonly pool_bytes: number;
  /** The current size limit of the block cache, in bytes. */
  readonly block_cache_bytes: number;
  /** The memory left for memtables and for flush and merge buffers, in bytes. */
  readonly write_bytes: number;
}

export interface StatusProblem {
  /** The kind of problem, such as "disk-stalled". `kvstore docs health` lists the codes. Later versions may add more. */
  readonly code: string;
  /** "critical" or "warning". */
  readonly level: string;
  /** The affected member or gateway. Unset if the problem concerns the whole store. */
  readonly member: string | undefined;
  /** The member's services that the problem makes unhealthy: "consensus", "storage", both or none. */
  readonly services: readonly string[];
  /** The name of the affected sink or namespace, if any. */
  readonly subject: string | undefined;
  /** What is wrong. The wording may change, so programs should use `code`. */
  readonly text: string;
  /** The recommended action. */
  readonly remedy: string;
}

/** The status of the cluster. A field is unset if no node reported it. */
export interface StatusResponse {
  readonly cluster_id: string;
  readonly cluster: string;
  /** The highest revision that a storage has reported. */
  readonly revision: number | undefined;
  readonly groups: readonly GroupStatus[];
  /** The gateway that answers. */
  readonly gateways: readonly GatewayStatus[];
  /** The features for which the NATS server is too old, or `nats` if the cluster runs without one. */
  readonly features_off: readonly string[];
  readonly version: string;
  /** The status of the NATS server, or unset if the cluster runs without one. */
  readonly nats: NatsStatus | undefined;
  /**
   * The feature level, which determines the data formats that the cluster may use. It rises automatically once every
   * process is new enough; the previous version can then no longer read the data.
   */
  readonly feature_level: number | undefined;
  /** The names of the processes that are, or may be, too old for the feature level to rise. */
  readonly upgrade_pending: readonly string[];
  /** The level at which the option `feature_level_limit` holds the store. Unset if the level is not held. */
  readonly feature_level_limit: number | undefined;
  /** The features that are unavailable because the level is held, each with the level that it needs. */
  readonly waiting_for_level: readonly string[];
  /** The oldest readable revision and the history retention policy. */
  readonly history: HistoryStatus | undefined;
  /** The disk capacity and request capacity of each node that responded. */
  readonly capacity: readonly Capacity[];
  /** The names of the gateways that require no credentials although other gateways of the cluster do. */
  readonly open_gateways: readonly string[];
  /** Which node makes backups. Unset for a single node without backups, and where the backup service is a process of its own. */
  readonly backups: BackupStatus | undefined;
  /** The unencrypted traffic that this gateway and the members send to other machines, one sentence for each kind. */
  readonly plain_traffic: readonly string[];
  /** The 20 quotas with the highest usage, fullest first. */
  readonly quotas: readonly Quota[];
  /** Some of `problems`, as sentences. Use `problems` instead. */
  readonly warnings: readonly string[];
  /** The role and replication lag of this store. Unset unless the gateway has `mirror.peer` or `follow`. */
  readonly mirror: Mirror | undefined;
  /**
   * A summary of automated failover: whether this gateway serves, and the health of the other region and the witness.
   * Unset without `failover.witness`.
   */
  readonly failover: string | undefined;
  /** The active-active namespaces. Empty unless the gateway has `mirror.peer`. */
  readonly active: readonly ActiveNamespace[];
  /** The memory allocation of each responding node that has `tuning: auto`. */
  readonly tuning: readonly Tuning[];
  /** Everything that needs an operator's attention, critical problems first. A gateway of 0.7.0 does not send this list. */
  readonly problems: readonly StatusProblem[];
}

export type AdviceRequest = Readonly<Record<never, never>>;

export interface Finding {
  /**
   * The rule that produced this finding: "other-store", "second-store", "memory-limit", "slow-fsync", "busy-thread",
   * "index-cache", "cache-misses", "history-size", "hot-key" or "work-limit".
   */
  readonly rule: string;
  /** The affected node. Unset if the finding concerns the whole cluster. */
  readonly node: string | undefined;
  /** The measurements that support the finding. */
  readonly evidence: string;
  /** The setting to change, usually a configuration option. */
  readonly option: string;
  /** The recommended value for `option`. */
  readonly value: string;
  /** Instructions for making the recommended change. */
  readonly remedy: string;
}

export interface AdviceResponse {
  /** The recommendations, most urgent first. */
  readonly findings: readonly Finding[];
  /**
   * The services that were not fully checked because they did not respond or are too old for some rules, one sentence
   * each.
   */
  readonly unchecked: readonly string[];
}

export type MetricsRequest = Readonly<Record<never, never>>;

/** Request counts and latencies. Latencies are in microseconds, accurate to 10 %, and unset if there were no requests. */
export interface RequestFigures {
  readonly count: number;
  /** The number of requests that failed because of a server fault or overload. */
  readonly errors: number;
  /** The median duration in microseconds. The next fields are two higher percentiles and the maximum. */
  readonly p50_us: number | undefined;
  readonly p95_us: number | undefined;
  readonly p99_us: number | undefined;
  readonly max_us: number | undefined;
}

/** The request counts and latencies of one operation. The fields are those of RequestFigures. */
export interface OperationFigures {
  /** The name of the operation, as in the label `op` of the metric kvstore_request_duration_seconds. */
  readonly op: string;
  readonly count: number;
  /** The number of requests that failed because of a server fault or overload. */
  readonly errors: number;
  /** The median duration in microseconds. The next fields are two higher percentiles and the maximum. */
  readonly p50_us: number | undefined;
  readonly p95_us: number | undefined;
  readonly p99_us: number | undefined;
  readonly max_us: number | undefined;
}

/** The request counts and latencies of one second. The fields are those of RequestFigures. */
export interface SecondFigures {
  /** The start of the second. */
  readonly at: number | undefined;
  readonly count: number;
  /** The number of requests that failed because of a server fault or overload. */
  readonly errors: number;
  /** The median duration in microseconds. The next fields are two higher percentiles and the maximum. */
  readonly p50_us: number | undefined;
  readonly p95_us: number | undefined;
  readonly p99_us: number | undefined;
  readonly max_us: number | undefined;
}

/** The metrics of one node. A metric is unset if the node did not report it, or had nothing to measure. */
export interface NodeFigures {
  readonly node: string;
  /** The number of leader elections that the node has won. */
  readonly elections: number | undefined;
  /** The number of committed entries currently missing from the node's log. */
  readonly log_lag: number | undefined;
  /**
   * The 99th percentile of commit latency while the node was leader, in microseconds: from a write's arrival until a
   * majority has it on disk.
   */
  readonly commit_p99_us: number | undefined;
  /** The 99th percentile of log fsync latency on the node's disk, in microseconds. */
  readonly fsync_p99_us: number | undefined;
  /** The number of committed entries that the node's storage replica has not yet applied. */
  readonly apply_lag: number | undefined;
  /** The number of write commands applied by the node's storage replica. */
  readonly writes: number | undefined;
  /** The number of reads served by the node's storage replica. */
  readonly reads: number | undefined;
  /** The hit rate of the block cache, in percent. */
  readonly cache_hit_percent: number | undefined;
  /** The number of compactions in the last minute. */
  readonly compactions: number | undefined;
  /** The CPU usage of the node's consensus and storage services, in percent of one core. */
  readonly cpu_percent: number | undefined;
  /** The current memory usage of the node's consensus and storage processes, in bytes. */
  readonly memory_bytes: number | undefined;
}

/**
 * The metrics of one minute, from the nodes that currently respond. A metric is unset if none of these nodes has
 * measured it since starting.
 */
export interface MinuteFigures {
  /** The start of the minute. */
  readonly at: number | undefined;
  /** The number of reads served by the storage replicas. */
  readonly reads: number | undefined;
  /** The number of write commands applied. */
  readonly writes: number | undefined;
  /**
   * The 99th percentile of commit latency, in microseconds: from a write's arrival at the leader until a majority has
   * it on disk.
   */
  readonly commit_p99_us: number | undefined;
  /** The 99th percentile of log fsync latency on the slowest disk, in microseconds. */
  readonly fsync_p99_us: number | undefined;
}

export interface MetricsResponse {
  /** The name of the gateway whose requests were measured. */
  readonly gateway: string;
  /** The end of the one-minute measurement window. */
  readonly at: number | undefined;
  /** The totals of all requests, except administrative requests and those that wait for other clients. */
  readonly requests: RequestFigures | undefined;
  /** The request metrics of each operation that was called. */
  readonly operations: readonly OperationFigures[];
  /**
   * The request metrics for each of the last 60 whole seconds, oldest first. They cover the same requests as
   * `requests`.
   */
  readonly seconds: readonly SecondFigures[];
  readonly nodes: readonly NodeFigures[];
  /** The cluster-wide metrics for each of the last 60 whole minutes, oldest first. */
  readonly minutes: readonly MinuteFigures[];
}

export interface Member {
  readonly node: string;
  /** The role of the member: `voter`, or `learner` if it does not vote yet. */
  readonly role: string;
  /**
   * The pending membership change: "joining" (a learner that will become a voter) or "leaving" (a voter until its
   * removal is committed).
   */
  readonly change: string | undefined;
  /** The voter with the highest priority becomes the leader. The default is 0. */
  readonly priority: number;
  /** The last log entry that the leader knows this member to have. */
  readonly match_index: number;
  /** Whether the member answers the leader, and can write its log. */
  readonly healthy: boolean;
  /**
   * The seconds until leadership moves to this member, provided that it keeps up. Set only if its priority is higher
   * than the leader's.
   */
  readonly leads_in_seconds: number | undefined;
  /**
   * The reason why the member is not the leader, although its priority is higher than the leader's: "silent" (it does
   * not answer), "lags", "disk-full" (also for other faults of its disk) or "learner".
   */
  readonly held_back: string | undefined;
  /** The host:port at which the member accepts links from other nodes. Unset with NATS servers, and for a single node. */
  readonly address: string | undefined;
}

export interface Members {
  readonly term: number;
  readonly leader: string | undefined;
  /** The index of the log entry that holds this membership configuration. 0 for the initial configuration. */
  readonly configuration_index: number;
  readonly members: readonly Member[];
  /** A warning about what the cluster lost with a removed member, such as its backups. Set only after a removal. */
  readonly warning: string | undefined;
}

export type MemberListRequest = Readonly<Record<never, never>>;

export interface MemberListResponse {
  readonly members: Members | undefined;
}

export interface MemberCanStopRequest {
  readonly node: string;
}

export interface MemberCanStopResponse {
  /** Whether the cluster keeps serving requests without the node. */
  readonly can_stop: boolean;
  /** The reasons why the node must not be stopped, as sentences. Empty if stopping it is safe. */
  readonly reasons: readonly string[];
  /** Consequences that do not forbid the stop, such as a pause of the backups. */
  readonly warnings: readonly string[];
}

export interface MemberAddRequest {
  readonly node: string;
}

export interface MemberAddResponse {
  readonly members: Members | undefined;
}

export type InitRequest = Readonly<Record<never, never>>;

export interface InitResponse {
  /** True if this call founded the store. False if a store already existed, and nothing was changed. */
  readonly founded: boolean;
  /**
   * The number of members that the new store will have. Set only if other nodes have yet to join, for which the store
   * restarts.
   */
  readonly members: number | undefined;
}

export interface InviteRequest {
  /**
   * The X25519 public key of the new node, as SubjectPublicKeyInfo in base64. The cluster secret is returned encrypted
   * for this key.
   */
  readonly public_key: string;
}

export interface InviteResponse {
  /** The name assigned to the new node. It has never been used before. */
  readonly node: string;
  readonly cluster: string;
  /** The name of the node that issued the invitation. */
  readonly inviter: string;
  /**
   * The link address of each node, such as node-1=10.0.0.1:4300. If the inviter's address has no host, use the host
   * that sent this response.
   */
  readonly peers: readonly string[];
  readonly sealed_secret: string;
}

export interface MemberRemoveRequest {
  readonly node: string;
}

export interface MemberRemoveResponse {
  readonly members: Members | undefined;
}

export interface MemberPromoteRequest {
  readonly node: string;
}

export interface MemberPromoteResponse {
  readonly members: Members | undefined;
}

export interface MemberPriorityRequest {
  readonly node: string;
  readonly priority: number;
}

export interface MemberPriorityResponse {
  readonly members: Members | undefined;
}

export interface LeaderTransferRequest {
  readonly node: string;
}

export interface LeaderTransferResponse {
  readonly members: Members | undefined;
}

export interface BackupEntry {
  /** The id of the backup, made of its time and revision, such as "20261223T020000Z-1042". */
  readonly id: string;
  readonly time: number | undefined;
  readonly revision: number;
  /** The uncompressed size of the backup's files, in bytes. Most files are shared between backups. */
  readonly bytes: number;
  readonly encrypted: boolean;
  /** The time when the backup was last verified, by restoring it and comparing it with the cluster. */
  readonly verified_at: number | undefined;
  /**
   * True if the last verification checked only the files, because the cluster no longer had the backup's revision to
   * compare with, or the disk had no room for a trial restore.
   */
  readonly verified_files_only: boolean;
  /** True if a file of the backup is missing or unreadable, or if the backup failed verification. */
  readonly damaged: boolean;
  /** True if the backup was made while a restore was unfinished, so that it has old and restored keys. */
  readonly half_restored: boolean;
}

export interface BackupJob {
  /** The type of the job: "backup", "verification", "retention" or "restore". */
  readonly job: string;
  readonly since: number | undefined;
}

export interface BackupTrouble {
  readonly code: string;
  readonly message: string;
  /** The recommended action to fix the error. */
  readonly remedy: string;
}

export interface RestoreSource {
  /** The id of the backed-up cluster. */
  readonly cluster_id: string;
  readonly cluster: string;
  /** The id of the backup that the restore starts from. */
  readonly backup: string;
  /** The revision of the backed-up cluster that is restored. */
  readonly revision: number;
  /** The time at which the restored revision was current. */
  readonly time: number | undefined;
}

/**
 * The outcome of a restore for each kind of setting: "restored" (from the backup), "merged" (from the backup and the
 * cluster), "kept" (the cluster's own), "skipped" (only the backup has any, and they were not restored) or "none"
 * (neither has any).
 */
export interface RestoredSettings {
  readonly users: string;
  readonly roles: string;
  /** The outcome of the restore for the rate limits of namespaces. */
  readonly limits: string;
  /** The outcome of the restore for the history retention policy. The default policy counts as no setting. */
  readonly retention: string;
  /** The outcome of the restore for quotas. Unset if the backup service is too old to support them. */
  readonly quotas: string | undefined;
  /** The outcome of the restore for indexes. Unset if the backup service is too old to support them. */
  readonly indexes: string | undefined;
  /** The outcome of the restore for schemas. Unset if the backup service is too old to support them. */
  readonly schemas: string | undefined;
}

export interface RestoreState {
  /** The time when the restore was requested, which is unique to this restore. */
  readonly since: number | undefined;
  /** The phase of the restore: "waiting", "choosing", "reading", "replaying", "comparing", "copying", "done" or "failed". */
  readonly phase: string;
  /** The progress of the current phase, in bytes, log entries or keys, depending on the phase. */
  readonly done: number;
  readonly of: number | undefined;
  /** The origin of the restored data, once it is known. */
  readonly source: RestoreSource | undefined;
  /** The number of the backup's keys that the range has after the restore, including those that needed no write. */
  readonly keys: number;
  /** The number of keys skipped because they had expired. */
  readonly expired_keys: number;
  /** The number of keys skipped because they were attached to a lease of the backed-up cluster. */
  readonly leased_keys: number;
  /** The current revision of the cluster after the restore. */
  readonly new_revision: number | undefined;
  /** The error, if the restore failed. */
  readonly trouble: BackupTrouble | undefined;
  /** The number of existing keys that `replace` kept because they are attached to live leases. */
  readonly kept_keys: number;
  /** The outcome of the restore for users, roles and other settings, once it is known. */
  readonly settings: RestoredSettings | undefined;
  /** Warnings about results that may be unintended, such as protected keys restored into a store without users. */
  readonly warnings: readonly string[];
  /**
   * A ticket for tracking the restore even if it restores users, who make credentials necessary. Pass it as
   * `restore_ticket`, until ten minutes after the restore ends. Returned only when a restore is started without
   * credentials.
   */
  readonly ticket: string | undefined;
  /** The number of keys that were written so far. For a dry run, the number that a restore would write. */
  readonly written_keys: number;
  /** The number of keys that were deleted so far. For a dry run, the number that a restore would delete. */
  readonly deleted_keys: number;
  /** An estimate of the disk space that the changes take on each member, in bytes. */
  readonly needed_bytes: number;
  /** Identifies the writes and deletes of the restore, once they are known. Pass that of a dry run as `expected_plan`. */
  readonly plan: string | undefined;
}

/** Whether a destination can be restored from. */
export interface BackupHealth {
  /**
   * The health of the destination: "restorable" (its newest backup and the log after it are verified), "failing", or
   * "unverified" (not checked yet).
   */
  readonly state: string;
  /** The latest time that is verified as restorable, if any. */
  readonly restorable_to: number | undefined;
  /** The id of the backup that a restore to `restorable_to` starts from. */
  readonly backup: string | undefined;
  /** The time when the files of the newest backup were last read for verification. */
  readonly verified_at: number | undefined;
  /** The error, if `state` is "failing". */
  readonly trouble: BackupTrouble | undefined;
  /** A description of the last damage that was repaired, if any. */
  readonly repaired: string | undefined;
  readonly repaired_at: number | undefined;
}

export interface RestorableRange {
  /** The time from which a restore is sure to be possible. If it equals `to`, restore the backup by its id. */
  readonly from: number | undefined;
  /** The last time that a restore accepts. */
  readonly to: number | undefined;
  /** The id of the backup with which the range begins. */
  readonly backup: string;
}

export interface RestorableGap {
  /** The end of the range before the gap. */
  readonly from: number | undefined;
  /** The start of the next restorable range. Unset if no backup follows the gap yet. */
  readonly to: number | undefined;
}

export interface RestorableTimes {
  /** The ranges that can be restored, the oldest first. */
  readonly ranges: readonly RestorableRange[];
  /** The periods whose log is missing or damaged, the oldest first. */
  readonly gaps: readonly RestorableGap[];
}

export interface BackupCopy {
  /** The second backup destination: a folder, or "s3://bucket/prefix". */
  readonly target: string;
  /**
   * The milliseconds since the copy was last in sync with the first destination, or else since the backup service
   * started.
   */
  readonly lag_ms: number;
  /** The id of the newest backup in the copy. Unset if the copy has no backup, or has not been read yet. */
  readonly newest: string | undefined;
  /** The error, while copying fails. */
  readonly trouble: BackupTrouble | undefined;
  /** The result of verifying this backup destination. Unset if verification is off. */
  readonly health: BackupHealth | undefined;
  /** The times that can be restored from the copy. Unset if the copy cannot be read now. */
  readonly restorable: RestorableTimes | undefined;
}

export interface Backups {
  /** The backup destination: a folder, or "s3://bucket/prefix". */
  readonly target: string;
  /** The backups, newest first. */
  readonly backups: readonly BackupEntry[];
  readonly running: BackupJob | undefined;
  /** The time of the next scheduled backup. */
  readonly next_at: number | undefined;
  /**
   * The age of the oldest committed write that is not yet archived, in milliseconds. Unset if nothing has been archived
   * yet.
   */
  readonly archive_lag_ms: number | undefined;
  /** The last error, if the last job or the archiving failed. */
  readonly trouble: BackupTrouble | undefined;
  /** The state of the running restore, or else of the last restore. */
  readonly restore: RestoreState | undefined;
  /** The status of the copy at a second destination. Unset if backups are not copied. */
  readonly copy: BackupCopy | undefined;
  /** The result of verifying this backup destination. Unset if verification is off. */
  readonly health: BackupHealth | undefined;
  /** Whether BackupVerifyAll is running. */
  readonly verifying_all: boolean;
  /** The times that can be restored from this destination. Unset if the destination cannot be read now. */
  readonly restorable: RestorableTimes | undefined;
  /** The state of the running dry run of a restore, or else of the last one. */
  readonly restore_preview: RestoreState | undefined;
  /** One text for each restore that has stopped halfway, with the ways to finish or undo it. */
  readonly unfinished_restores: readonly string[];
}

export interface BackupListRequest {
  /**
   * The `ticket` returned by Restore. If set, the response contains only that restore, and REST needs no credentials.
   * gRPC always needs them.
   */
  readonly restore_ticket: string;
}

export interface BackupListResponse {
  readonly backups: Backups | undefined;
}

export type BackupRequest = Readonly<Record<never, never>>;

export interface BackupResponse {
  readonly backups: Backups | undefined;
}

export interface BackupVerifyRequest {
  readonly id: string;
}

export interface BackupVerifyResponse {
  readonly backups: Backups | undefined;
}

export type BackupVerifyAllRequest = Readonly<Record<never, never>>;

export interface BackupVerifyAllResponse {
  readonly backups: Backups | undefined;
}

export interface RestoreRequest {
  /** The time to restore to, such as "2026-12-23T02:00:00Z". Set at most one of `time`, `revision` and `backup`. */
  readonly time: string;
  /** The revision of the backed-up cluster to restore to. */
  readonly revision: number;
  /** The id of a backup to restore, without the writes made after it. */
  readonly backup: string;
  /** Selects only keys in this namespace. Default: all namespaces, or "default" if `prefix` is set. */
  readonly only_namespace: string;
  /** Restores only keys with this prefix. Default: all keys. */
  readonly prefix: string;
  /**
   * The id or name of the cluster whose backups are restored. Required if the destination has backups of several
   * clusters.
   */
  readonly from: string;
  /**
   * If true, keys of the range that differ from the backup are overwritten or deleted, except those attached to live
   * leases. By default, the range must be empty.
   */
  readonly replace: boolean;
  /** Confirms that the whole store is restored. Required with `replace` if neither `only_namespace` nor `prefix` is set. */
  readonly all: boolean;
  /**
   * The `plan` of a dry run. The restore is refused with the reason PLAN_CHANGED if it would now write or delete other
   * keys than that dry run found. Required to delete all keys of a range that is empty in the backup. Default: no check.
   */
  readonly expected_plan: string | undefined;
}

export interface RestoreResponse {
  readonly restore: RestoreState | undefined;
}

export interface RestoreCancelRequest {
  /**
   * If true, the keys of unfinished restores are accepted as they are, so that later backups are not marked as half
   * restored. Default: the mark stays until a restore of that range has finished.
   */
  readonly accept: boolean;
}

export interface RestoreCancelResponse {
  readonly backups: Backups | undefined;
}

export interface EncryptedBytes {
  readonly master_key: string;
  readonly bytes: number;
}

export interface EncryptionProcess {
  readonly node: string;
  /** The service of the node: "consensus", which holds the log and archives it, or "storage". */
  readonly part: string;
  /** The name of the current master key of the process, if it has one. */
  readonly master_key: string | undefined;
  readonly data_key_created_at: number | undefined;
  /** The number of bytes that the process stores unencrypted. Unset if it did not respond. */
  readonly plaintext_bytes: number | undefined;
  readonly encrypted: readonly EncryptedBytes[];
  readonly resealing: boolean;
  /** The reason why the last reseal (re-encryption) by this process failed. */
  readonly reseal_error: string | undefined;
  /** Folders that were set aside after damage or a recovery. They may hold plain text, and a reseal leaves them alone. */
  readonly plain_leftovers: readonly string[];
}

export interface Encryption {
  /** Whether at least one member has a master key. */
  readonly enabled: boolean;
  /** Whether every member has responded, and stores nothing in plain text or under a previous master key. */
  readonly complete: boolean;
  readonly processes: readonly EncryptionProcess[];
  /**
   * Warnings about members that do not respond or have different keys, failing key services, and folders that may hold
   * plain text.
   */
  readonly warnings: readonly string[];
  /** The kinds of data that encryption at rest does not cover. */
  readonly never_encrypted: readonly string[];
}

export type EncryptionStatusRequest = Readonly<Record<never, never>>;

export interface EncryptionStatusResponse {
  readonly encryption: Encryption | undefined;
}

export interface EncryptionResealRequest {
  /**
   * If true, also deletes old log entries that no backup service has archived, so their period can never be restored.
   * Requires backup:write. Default: the reseal waits for the service, and fails after two minutes.
   */
  readonly discard_unarchived: boolean;
  /** If true, ends a running reseal instead of beginning one. What it has encrypted stays encrypted. */
  readonly cancel: boolean;
}

export interface EncryptionResealResponse {
  readonly encryption: Encryption | undefined;
}

export interface Role {
  readonly name: string;
  /** The permissions of the role, such as "kvstore:read", or "kvstore:list:app:*" for keys that begin with "app:". */
  readonly permissions: readonly string[];
}

export interface User {
  readonly username: string;
  readonly roles: readonly string[];
  /** The user's authentication method: "password" (the default), "certificate", "jwt" or "ldap". */
  readonly auth_method: string;
  /** The key prefix that the user's roles are restricted to, if any. */
  readonly namespace_prefix: string;
  /** The namespaces in which the user's roles apply. Empty means all namespaces. */
  readonly namespaces: readonly string[];
  /** The maximum number of requests per second that the user may send to each gateway. 0 means no limit. */
  readonly requests_per_second: number;
  /** The maximum bytes of values per second that the user may write through each gateway. 0 means no limit. */
  readonly bytes_per_second: number;
  /** The maximum number of watches that the user may have open at each gateway. 0 means no limit. */
  readonly watches: number;
}

export type WhoAmIRequest = Readonly<Record<never, never>>;

export interface WhoAmIResponse {
  /**
   * The caller's identity: a username, "jwt:NAME", "ldap:NAME", "token", "(guest)", or "anonymous" in a store without
   * authentication.
   */
  readonly principal: string;
  readonly roles: readonly string[];
  /**
   * The permissions of the caller's roles, such as `kvstore:write:users/ann/*`. Placeholders for
   * login claims, such as `sub`, are replaced by the caller's values. Empty if `everything_allowed`
   * is true.
   */
  readonly permissions: readonly string[];
  /** Whether the caller has full access, because it sent the store's token or the store requires no authentication. */
  readonly everything_allowed: boolean;
  /** The key prefix that the caller's roles are restricted to, if any. */
  readonly namespace_prefix: string | undefined;
  /** The namespaces in which at least one of the caller's roles applies. Empty means all namespaces. */
  readonly namespaces: readonly string[];
  /**
   * The caller's subject, which replaces the `sub` placeholder in permissions to give each person
   * their own keys. It is the `sub` claim of a JWT, or the login method and name, such as
   * `password~ann`. Unset if the caller has no subject that permissions can use, as with a guest or
   * the store's token.
   */
  readonly sub: string | undefined;
  /** Whether the request has no credentials and was given the guest roles. */
  readonly guest: boolean;
  /** The reasons why a permission or a group mapping grants nothing to this caller. */
  readonly warnings: readonly string[];
  /** The store's current time, by which keys expire. */
  readonly time: number | undefined;
}

export type RoleListRequest = Readonly<Record<never, never>>;

export interface RoleListResponse {
  readonly roles: readonly Role[];
  /** The revision of the access rules, which increases with each change to roles or users. */
  readonly access_revision: number;
}

export interface RoleSetRequest {
  readonly role: string;
  /** The permissions of the role, such as "kvstore:read", or "kvstore:list:app:*" for keys that begin with "app:". */
  readonly permissions: readonly string[];
  /**
   * If false, the role must be new. If true, it must exist. Otherwise the call fails with CONDITION_FAILED. Default: no
   * check.
   */
  readonly if_exists: boolean | undefined;
}

export interface RoleSetResponse {
  readonly access_revision: number;
  /** Hints about permissions that are valid, but may not mean what was intended. */
  readonly warnings: readonly string[];
}

export interface RoleDeleteRequest {
  readonly role: string;
}

export interface RoleDeleteResponse {
  readonly access_revision: number;
  readonly existed: boolean;
}

export type UserListRequest = Readonly<Record<never, never>>;

export interface UserListResponse {
  readonly users: readonly User[];
  readonly access_revision: number;
}

export interface Limit {
  readonly namespace: string;
  readonly requests_per_second: number;
  readonly bytes_per_second: number;
}

export type LimitListRequest = Readonly<Record<never, never>>;

export interface LimitListResponse {
  readonly limits: readonly Limit[];
  readonly access_revision: number;
}

export interface LimitSetRequest {
  readonly namespace: string;
  /** The maximum number of key reads and writes per second in the namespace, at each gateway. Default: unchanged. */
  readonly requests_per_second: number;
  /** The maximum bytes of values written to the namespace per second, at each gateway. Default: unchanged. */
  readonly bytes_per_second: number;
  /** The limits to remove: "requests_per_second", "bytes_per_second". */
  readonly clear: readonly string[];
}

export interface LimitSetResponse {
  readonly access_revision: number;
  /** The limits of the namespace after the change. */
  readonly limit: Limit | undefined;
}

export interface UserSetRequest {
  readonly username: string;
  /** All roles of the user. Default: unchanged. */
  readonly roles: readonly string[];
  /**
   * The user's authentication method: "password", "certificate", "jwt" or "ldap". Default: unchanged, and "password"
   * for a new user.
   */
  readonly auth_method: string;
  /** The key prefix that the user's roles are restricted to. Default: unchanged. */
  readonly namespace_prefix: string;
  /**
   * The namespaces in which the user's roles apply, or ["*"] for all. Default: unchanged, and all for a new user. But a
   * user without a list of namespaces who gets a new `namespace_prefix` is restricted to "default".
   */
  readonly namespaces: readonly string[];
  /** The maximum number of requests per second that the user may send to each gateway. Default: unchanged. */
  readonly requests_per_second: number;
  /** The maximum bytes of values per second that the user may write through each gateway. Default: unchanged. */
  readonly bytes_per_second: number;
  /** The maximum number of watches that the user may have open at each gateway. Default: unchanged. */
  readonly watches: number;
  /** The user's password, 8 to 1,024 bytes. Default: unchanged. */
  readonly password: string;
  /**
   * The fields to remove: "roles", "namespace_prefix", "namespaces", "requests_per_second", "bytes_per_second",
   * "watches". Without its namespaces, a user with a key prefix is restricted to "default".
   */
  readonly clear: readonly string[];
  /**
   * If false, the user must be new. If true, it must exist. Otherwise the call fails with CONDITION_FAILED. Default: no
   * check.
   */
  readonly if_exists: boolean | undefined;
}

export interface UserSetResponse {
  readonly access_revision: number;
  /** The user after the change. */
  readonly user: User | undefined;
  /** Whether the user is new. */
  readonly created: boolean;
}

export interface UserDeleteRequest {
  readonly username: string;
}

export interface UserDeleteResponse {
  readonly access_revision: number;
  readonly existed: boolean;
  /** A hint if a person of this name can now log in through a group mapping. */
  readonly warnings: readonly string[];
}

export type AuditAnchorsRequest = Readonly<Record<never, never>>;

/** A checkpoint of an audit chain. A chain holds the records that one run of one gateway sent to one destination. */
export interface AuditAnchor {
  readonly gateway: string;
  /** The audit destination: `file`, `syslog` or `webhook`. Further destinations of the same type also have a number. */
  readonly destination: string;
  readonly chain: string;
  /** The time when the audit chain started. */
  readonly started: number | undefined;
  /** The sequence number of the anchored record, starting at 1. */
  readonly seq: number;
  /** The HMAC of the anchored record. */
  readonly mac: string;
}

export interface AuditAnchorsResponse {
  readonly anchors: readonly AuditAnchor[];
}
