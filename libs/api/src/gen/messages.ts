// Generated from proto/kvstore/v1/kvstore.proto by `npm run generate`: change that file instead.

export type Consistency = 'CONSISTENCY_UNSPECIFIED' | 'LINEARIZABLE' | 'LEASE' | 'SESSION' | 'EVENTUAL';

export type OperationType = 'OPERATION_TYPE_UNSPECIFIED' | 'PUT' | 'DELETE' | 'GET' | 'ADD';

export type CompareTarget = 'COMPARE_TARGET_UNSPECIFIED' | 'VERSION' | 'CREATE_REVISION' | 'MOD_REVISION' | 'VALUE' | 'EXISTS';

export type CompareOp = 'COMPARE_OP_UNSPECIFIED' | 'EQUAL' | 'NOT_EQUAL' | 'LESS' | 'GREATER';

/** What becomes of the samples in a bucket. */
export type SeriesAggregate = 'SERIES_AGGREGATE_UNSPECIFIED' | 'AVG' | 'MIN' | 'MAX' | 'SUM' | 'COUNT' | 'FIRST' | 'LAST';

/** All that are set must hold, or the call fails with CONDITION_FAILED. */
export interface Conditions {
  readonly exists: boolean | undefined;
  /** 0: the key does not exist. */
  readonly version: number | undefined;
  readonly mod_revision_in: readonly number[];
  /** A missing key passes. */
  readonly mod_revision_not_in: readonly number[];
}

export interface PutRequest {
  /** Empty: "default". */
  readonly namespace: string;
  readonly key: string;
  readonly value: Uint8Array;
  /** Empty: "application/octet-stream". */
  readonly content_type: string;
  /** 0: the key does not expire. */
  readonly ttl_seconds: number;
  readonly tags: Readonly<Record<string, string>>;
  readonly conditions: Conditions | undefined;
  readonly idempotency_key: string;
  /** "gzip", "br" or "zstd" when the value is compressed with it; empty: it is not compressed. */
  readonly content_encoding: string;
  /** The key expires with this lease, and has no time to live of its own. 0: it has no lease. */
  readonly lease: number;
  /** The key keeps the time to live or the lease that it has. It excludes `ttl_seconds` and `lease`. */
  readonly keep_ttl: boolean;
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
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision: number;
  /** Read the past; 0: the present. */
  readonly revision: number;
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
  /** Of the store, when it was read. */
  readonly revision: number;
  readonly created_at: number | undefined;
  readonly updated_at: number | undefined;
  readonly expires_at: number | undefined;
  readonly content_encoding: string;
  /** The key expires with it. */
  readonly lease: number | undefined;
  /** Of the value: "crc32c:" and 8 hexadecimal digits. */
  readonly checksum: string;
}

export interface DeleteRequest {
  readonly namespace: string;
  readonly key: string;
  /** A key that is not there is KEY_NOT_FOUND. */
  readonly strict: boolean;
  readonly conditions: Conditions | undefined;
  readonly idempotency_key: string;
}

export interface DeleteResponse {
  readonly revision: number;
  readonly existed: boolean;
}

export interface PatchRequest {
  readonly namespace: string;
  readonly key: string;
  /**
   * JSON text. Objects are merged, null removes a member, and any other value replaces the stored one. The patch, the
   * value and the result have at most 320 KiB each.
   */
  readonly patch: string;
  /** From now on; 0: the key does not expire. Unset: the key keeps its time to live or its lease. */
  readonly ttl_seconds: number | undefined;
  readonly conditions: Conditions | undefined;
  readonly idempotency_key: string;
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
  /** From now on; 0: the key does not expire. */
  readonly ttl_seconds: number;
  readonly conditions: Conditions | undefined;
  readonly idempotency_key: string;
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

/** One of prefix, start and end is needed. */
export interface DeleteRangeRequest {
  readonly namespace: string;
  /** Keys that begin with it. */
  readonly prefix: string;
  /** Of these, those from it on. */
  readonly start: string;
  /** Of these, those before it. */
  readonly end: string;
  readonly idempotency_key: string;
}

export interface DeleteRangeResponse {
  readonly deleted: number;
  readonly revision: number;
  /** Above 1: others may have seen the keys go one part after the other. */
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
  /** The coding that the value is stored in, as in HTTP; empty: it is not compressed. */
  readonly content_encoding: string;
  /** Of the value: "crc32c:" and 8 hexadecimal digits. */
  readonly checksum: string;
  /**
   * In a history: "delete" or "expire" when the key was removed at mod_revision, at the time updated_at. Nothing else is
   * set then.
   */
  readonly removed: string | undefined;
  /** The key expires with it. */
  readonly lease: number | undefined;
  /**
   * The value is larger than 320 KiB, and not in this answer: this is its size. A Get of the key has the newest one. When its
   * mod_revision is another, a Get with the revision mod_revision of this entry has this one, as long as history has it.
   */
  readonly omitted_bytes: number | undefined;
}

export interface ListRequest {
  readonly namespace: string;
  /** Keys that begin with it; empty: all. */
  readonly prefix: string;
  /** Of these, those from it on. */
  readonly start: string;
  /** Of these, those before it. */
  readonly end: string;
  /** Keys and common prefixes in a page, at most 1,000; 0: 100. A page ends at 4 MiB, too. */
  readonly limit: number;
  /** next_cursor of the page before, with the same request otherwise. */
  readonly cursor: string;
  /** From the last key to the first one. */
  readonly reverse: boolean;
  /** Entries have no more than key, version and mod_revision. */
  readonly keys_only: boolean;
  /** No entries: how many there are, all pages together. */
  readonly count_only: boolean;
  /** Read the past; 0: the present. */
  readonly revision: number;
  readonly consistency: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision: number;
  /** Keys that share what comes before the next delimiter after `prefix` are answered once, in `prefixes`. */
  readonly delimiter: string;
  /** With keys_only: only the first key and each Nth after it, which split the range into parts of N keys. 0: all keys. */
  readonly every: number;
}

export interface ListResponse {
  readonly entries: readonly Entry[];
  /** Unset: this was the last page. */
  readonly next_cursor: string | undefined;
  /** What was read. */
  readonly revision: number;
  readonly count: number | undefined;
  /** Common prefixes, each up to and with its delimiter. */
  readonly prefixes: readonly string[];
}

export interface NamespacesRequest {
  readonly consistency: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision: number;
}

export interface Namespace {
  readonly name: string;
  readonly keys: number;
  /** Of keys and their values. */
  readonly bytes: number;
}

export interface NamespacesResponse {
  readonly namespaces: readonly Namespace[];
  /** What was read. */
  readonly revision: number;
}

export interface HistoryRequest {
  readonly namespace: string;
  readonly key: string;
  /** Versions in a page, at most 1,000; 0: 100. A page ends at 4 MiB, too. */
  readonly limit: number;
  /** next_cursor of the page before. */
  readonly cursor: string;
  readonly consistency: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision: number;
}

export interface HistoryResponse {
  readonly entries: readonly Entry[];
  /** Unset: this was the last page. */
  readonly next_cursor: string | undefined;
  /** History is kept from this revision on: of what was written before, only the version that was current then is left. */
  readonly oldest: number;
  /** Of the store, when it was read. */
  readonly revision: number;
}

/** What is older than the age, or has more revisions after it than these, is not kept. */
export interface HistoryStatus {
  /** The oldest revision that can be read. */
  readonly oldest: number;
  /** When it was written; unset while nothing was dropped. */
  readonly oldest_at: number | undefined;
  /** 0: forever. */
  readonly age_seconds: number;
  /** 0: unlimited. */
  readonly revisions: number;
}

export type RetentionRequest = Readonly<Record<never, never>>;

export interface RetentionResponse {
  /** What was current within this time can be read; 0: forever. */
  readonly age_seconds: number;
  /** At most so many revisions before the present one are kept; 0: unlimited. The last two minutes always are. */
  readonly revisions: number;
  /** The oldest revision that can be read. */
  readonly oldest: number;
  /** When it was written; unset while nothing was dropped. */
  readonly oldest_at: number | undefined;
  /** Of the store. */
  readonly revision: number;
}

/** The most work that one atomic change of several keys may cause. */
export interface WorkLimit {
  /** The limit, in bytes of keys, values and index rows. */
  readonly bytes: number;
  /** The limit follows the memory of the smallest member. False: an operator has set it. */
  readonly automatic: boolean;
  /** The highest limit that is safe for the smallest member. */
  readonly safe_bytes: number;
  /** The member with the least memory, among those that answered. */
  readonly smallest_member: string;
  /** The memory limit of that member's storage. */
  readonly memory_bytes: number;
  /** Set if the limit is above the safe one, or a member did not answer. */
  readonly warning: string | undefined;
}

export type WorkLimitGetRequest = Readonly<Record<never, never>>;

export interface WorkLimitGetResponse {
  readonly limit: WorkLimit | undefined;
}

export interface WorkLimitSetRequest {
  /** The new limit, from 16 MiB to 2 GiB. Give either this or `automatic`. */
  readonly bytes: number | undefined;
  /** Lets the limit follow the memory of the smallest member again. */
  readonly automatic: boolean;
}

export interface WorkLimitSetResponse {
  readonly limit: WorkLimit | undefined;
}

export interface SetRetentionRequest {
  /** At least 120, or 0: forever. */
  readonly age_seconds: number;
  /** 0: unlimited. */
  readonly revisions: number;
}

export interface SetRetentionResponse {
  readonly age_seconds: number;
  readonly revisions: number;
  readonly oldest: number;
  readonly oldest_at: number | undefined;
  readonly revision: number;
}

export interface CompactRequest {
  /** The oldest one that shall be left. */
  readonly revision: number;
}

export interface CompactResponse {
  /** The oldest revision that can be read now. */
  readonly oldest: number;
  readonly oldest_at: number | undefined;
  /** Of the store. */
  readonly revision: number;
}

/** One of key, prefix, and a range of start and end; none of them: every key. */
export interface WatchRequest {
  readonly namespace: string;
  /** Only this key. */
  readonly key: string;
  /** Keys that begin with it. */
  readonly prefix: string;
  /** Keys from it on. */
  readonly start: string;
  /** Keys before it. */
  readonly end: string;
  /** Changes above this revision; 0: from the first one on. Absent: changes from now on. */
  readonly from_revision: number | undefined;
  /** Each change also has what was there before. */
  readonly previous: boolean;
  /** Between two answers without changes while nothing happens; 0: 10 seconds. At least 100. */
  readonly progress_ms: number;
  /**
   * Begins with a snapshot of the current keys. With a from_revision above 0 it resumes there instead. Whenever history
   * lacks the changes that come next, a new snapshot is sent in place of REVISION_COMPACTED.
   */
  readonly current: boolean;
  /**
   * Makes the watch a live query of this index. A key that enters the result or changes in it is a put, and one that leaves
   * it is a delete. Of the selectors above, only prefix can be combined with it.
   */
  readonly index: string | undefined;
  /** The values of the first fields of the index, as in IndexQuery. None: all keys of the index. */
  readonly eq: readonly string[];
  /** Inclusive lower bound of the next field. Empty: no bound. */
  readonly from: string;
  /** Exclusive upper bound of the next field. Empty: no bound. */
  readonly to: string;
  /** The gateway keeps this lease alive while the watch is open. The watch ends with LEASE_NOT_FOUND if the lease has ended. */
  readonly lease: number | undefined;
  /** The watch has no keys, and only keeps its lease alive. */
  readonly lease_only: boolean;
}

export interface Change {
  /**
   * "put", "delete" or "expire". After the last two there is no value. A sink also has "reset": drop your copy of its
   * range, whose namespace and prefix are in `namespace` and `key`; the keys as of mod_revision follow.
   */
  readonly type: string;
  readonly namespace: string;
  readonly key: string;
  readonly value: Uint8Array;
  readonly content_type: string;
  readonly content_encoding: string;
  readonly tags: Readonly<Record<string, string>>;
  /** Of a put: 1 when it created the key. */
  readonly version: number;
  readonly create_revision: number;
  readonly mod_revision: number;
  readonly expires_at: number | undefined;
  /** The key before the change, where it was asked for and was there. */
  readonly previous: Entry | undefined;
  /** As in an entry: the size of a value that is too large for this answer. */
  readonly omitted_bytes: number | undefined;
  /** Not in a watch: "<cluster>:<revision>:<n>". It is the same whenever the change is read again. */
  readonly id: string | undefined;
  /** Not in a watch: when it happened. */
  readonly time: number | undefined;
  /** Not in a watch: the key expires with this lease. */
  readonly lease: number | undefined;
  /** Not in a watch: the bytes of a key that is not UTF-8, as etcd's API can write it. `key` has U+FFFD in their place. */
  readonly key_base64: string | undefined;
  /** Set on the puts of a live query. Sorting by this opaque text, then by key, gives the order of the index. */
  readonly order: string | undefined;
  /** True on a delete of a live query if the key still exists, but no longer matches. */
  readonly left: boolean | undefined;
}

/** The position of a page in a snapshot. All its pages show one revision, and no change comes between them. */
export interface SnapshotPage {
  /** The snapshot begins: discard the keys that came before. */
  readonly first: boolean;
  /** The snapshot is complete with this page. */
  readonly last: boolean;
}

export interface WatchResponse {
  /**
   * All changes up to it have been delivered now. The first answer says where the watch begins.
   * With `current` it is 0 until the last page of a snapshot, so an interrupted snapshot starts again.
   */
  readonly revision: number;
  /** What happened in this revision, in the order of the operations. None: nothing happened since the answer before. */
  readonly events: readonly Change[];
  /** Present if the events are a page of the current keys, as puts in the order of the keys or of the index. */
  readonly snapshot: SnapshotPage | undefined;
  /** Only in the first answer: the id of the store. If a resumed watch gets another one, its revision was not of this store. */
  readonly store: string | undefined;
}

export interface ChangesRequest {
  /** `next` of the page before, the id of a change, or a revision. Empty: the present, or the cursor of the sink. */
  readonly after: string;
  /** Empty: all namespaces. With a prefix: "default". */
  readonly only_namespace: string;
  /** Only keys that begin with it. Empty: all. */
  readonly prefix: string;
  /** A sink with the destination "pull", which has its own namespace and prefix. `after` becomes its cursor. */
  readonly sink: string;
  /** How long to wait for a change if there is none, at most 60 seconds; 0: do not wait. */
  readonly wait_seconds: number;
  /** Changes in a page, at most 1,000; 0: 1,000. A page may have fewer although more follow. */
  readonly limit: number;
  /** Needs a limit of 1. The change has its value even if that is above 320 KiB. False: such a value is left out. */
  readonly large_value: boolean;
}

export interface ChangesResponse {
  /** In the order of their revisions. */
  readonly changes: readonly Change[];
  /** `after` of the next request. It also moves past changes of other keys. */
  readonly next: string;
  /** More changes may be there already. */
  readonly more: boolean;
}

export interface BatchPutEntry {
  readonly key: string;
  readonly value: Uint8Array;
  readonly content_type: string;
  /** 0: the key does not expire. */
  readonly ttl_seconds: number;
  readonly tags: Readonly<Record<string, string>>;
  /** 0: the key does not exist. */
  readonly if_version: number | undefined;
  readonly content_encoding: string;
  /** The key expires with it. 0: it has none. */
  readonly lease: number;
  /** The key keeps the time to live or the lease that it has. It excludes `ttl_seconds` and `lease`. */
  readonly keep_ttl: boolean;
}

export interface BatchPutRequest {
  readonly namespace: string;
  readonly entries: readonly BatchPutEntry[];
  readonly idempotency_key: string;
}

export interface BatchPutResult {
  readonly key: string;
  /** "ok" or "error". */
  readonly status: string;
  /** Of an error. */
  readonly code: string | undefined;
  readonly detail: string | undefined;
  readonly version: number | undefined;
  readonly create_revision: number | undefined;
  readonly mod_revision: number | undefined;
  readonly created_at: number | undefined;
  readonly updated_at: number | undefined;
  readonly expires_at: number | undefined;
  /** With UNIQUE_VIOLATION: the name of the index. */
  readonly index: string | undefined;
}

export interface BatchPutResponse {
  readonly results: readonly BatchPutResult[];
  readonly revision: number;
}

export interface BatchGetRequest {
  readonly namespace: string;
  readonly keys: readonly string[];
  readonly consistency: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision: number;
}

/** What an Entry has, or an error; a key that does not exist is KEY_NOT_FOUND. */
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
  /** "ok" or "error". */
  readonly status: string;
  readonly code: string | undefined;
  readonly detail: string | undefined;
  readonly lease: number | undefined;
  readonly omitted_bytes: number | undefined;
}

export interface BatchGetResponse {
  readonly results: readonly BatchGetResult[];
  readonly revision: number;
}

export interface BatchDeleteRequest {
  readonly namespace: string;
  readonly keys: readonly string[];
  readonly idempotency_key: string;
}

export interface BatchDeleteResult {
  readonly key: string;
  /** "ok" or "error". */
  readonly status: string;
  readonly code: string | undefined;
  readonly detail: string | undefined;
  readonly existed: boolean | undefined;
}

export interface BatchDeleteResponse {
  readonly results: readonly BatchDeleteResult[];
  readonly revision: number;
}

/** Of the operation's key; all that are set must hold. */
export interface OperationCondition {
  /** 0: the key does not exist. */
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
  /** 0: the key does not expire. An ADD sets it only when it creates the key. */
  readonly ttl_seconds: number;
  readonly tags: Readonly<Record<string, string>>;
  /** Of `operations` only. */
  readonly conditions: readonly OperationCondition[];
  readonly by: number;
  readonly content_encoding: string;
  /** Of a PUT: the key expires with it. 0: it has none. */
  readonly lease: number;
  /** Of a PUT: the key keeps the time to live or the lease that it has. It excludes `ttl_seconds` and `lease`. */
  readonly keep_ttl: boolean;
}

/** Numbers of a missing key are 0; its value compares to nothing. */
export interface Compare {
  readonly key: string;
  readonly target: CompareTarget;
  /** Unspecified: EQUAL. */
  readonly op: CompareOp;
  /** For VALUE. */
  readonly value: Uint8Array | undefined;
  /** For all others; for EXISTS 0 or 1. */
  readonly number: number | undefined;
}

/** At most 512 operations. A value has up to 16 MiB, and all but the values 352 KiB. A list of operations writes a key once at most. */
export interface TransactionRequest {
  readonly namespace: string;
  readonly operations: readonly TransactionOperation[];
  readonly compare: readonly Compare[];
  readonly success: readonly TransactionOperation[];
  readonly failure: readonly TransactionOperation[];
  readonly idempotency_key: string;
}

export interface TransactionResult {
  /** "put", "delete", "get" or "add". */
  readonly type: string;
  readonly key: string;
  /** Of a put and an addition. */
  readonly version: number | undefined;
  /** Of a delete. */
  readonly existed: boolean | undefined;
  /** Of an addition. */
  readonly number: number | undefined;
  /** Of a get; unset: there is no such key. */
  readonly entry: Entry | undefined;
}

export interface TransactionResponse {
  /** With `compare`: whether it held. */
  readonly succeeded: boolean;
  readonly revision: number;
  /** Of the operations that were carried out, in their order. */
  readonly results: readonly TransactionResult[];
}

export interface LeaseGrantRequest {
  /** Of all its keys. */
  readonly namespace: string;
  /** 1 second to 24 hours. */
  readonly ttl_seconds: number;
  readonly idempotency_key: string;
}

export interface LeaseGrantResponse {
  readonly lease: number;
  readonly ttl_seconds: number;
  /** When it expires unless it is renewed. */
  readonly expires_at: number | undefined;
}

export interface LeaseKeepAliveRequest {
  readonly namespace: string;
  readonly lease: number;
}

export interface LeaseKeepAliveResponse {
  readonly lease: number;
  readonly ttl_seconds: number;
  /** When it expires unless it is renewed. */
  readonly expires_at: number | undefined;
}

export interface LeaseGetRequest {
  readonly namespace: string;
  readonly lease: number;
}

export interface LeaseGetResponse {
  readonly lease: number;
  readonly ttl_seconds: number;
  /** When it expires unless it is renewed. */
  readonly expires_at: number | undefined;
  /** At most 1,000. */
  readonly keys: readonly string[];
  /** Of the store, when it was read. */
  readonly revision: number;
}

export interface LeaseRevokeRequest {
  readonly namespace: string;
  readonly lease: number;
  readonly idempotency_key: string;
}

export interface LeaseRevokeResponse {
  /** Keys that were deleted with it. */
  readonly deleted: number;
  readonly revision: number;
}

export interface LockAcquireRequest {
  readonly namespace: string;
  /** The key that is the lock. */
  readonly name: string;
  /** The lock is released when it expires. */
  readonly lease: number;
  /** What others read of the holder, such as its address. */
  readonly value: Uint8Array;
  /** Wait until the lock is free, for most of the time that the request may take. The lease needs its keep-alives meanwhile. */
  readonly wait: boolean;
}

export interface LockAcquireResponse {
  readonly name: string;
  /**
   * The fencing revision: the create_revision of the key while it is held. Compare it in the transactions that the lock
   * guards.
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
  /** The fencing revision of the holder. */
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
  /** Whether it was held. */
  readonly existed: boolean;
}

export interface Index {
  readonly namespace: string;
  readonly name: string;
  /** Empty: all keys of the namespace. */
  readonly prefix: string;
  readonly fields: readonly string[];
  readonly unique: boolean;
  /** "building", "ready" or "failed". */
  readonly state: string;
  /** How many keys it has. A key that lacks one of the fields is not among them. */
  readonly keys: number;
  /** When ready: the first revision at which it can be read. */
  readonly ready_revision: number | undefined;
  /** When failed: at which keys and why. */
  readonly detail: string | undefined;
  /**
   * When ready: how many keys with its prefix it leaves out, because a field is missing, null or an empty array. Unset
   * also if it was built below feature level 22.
   */
  readonly left_out_keys: number | undefined;
  /**
   * Set if it leaves out all keys with its prefix, which suggests a misspelt field.
   * IndexAdd and IndexGet also name a standby that is too old for the index.
   */
  readonly warning: string | undefined;
}

export interface IndexAddRequest {
  /** Empty: "default". */
  readonly namespace: string;
  readonly name: string;
  /** It covers the keys that begin with it; empty: all. */
  readonly prefix: string;
  /**
   * One to three: a JSON pointer to a string such as "/mail", or "number:/age", "boolean:/active" or "tag:team".
   * "nocase:/mail" ignores case. "each:/labels" or "each:number:/scores" indexes the elements of an array.
   */
  readonly fields: readonly string[];
  /** A write that would give a second key the same values fails with UNIQUE_VIOLATION. */
  readonly unique: boolean;
}

export interface IndexAddResponse {
  readonly index: Index | undefined;
}

export interface IndexQueryRequest {
  /** Empty: "default". */
  readonly namespace: string;
  readonly name: string;
  /** The values of the first fields, as text: a number is written as in JSON. None: any values. */
  readonly eq: readonly string[];
  /** Keys whose next field has at least this value; empty: no bound. */
  readonly from: string;
  /** Keys whose next field is below this value; empty: no bound. */
  readonly to: string;
  /** Keys in a page, at most 1,000; 0: 100. A page ends at 4 MiB, too. */
  readonly limit: number;
  /** next_cursor of the page before, with the same request otherwise. */
  readonly cursor: string;
  /** From the highest value to the lowest one. */
  readonly reverse: boolean;
  /** Entries have no more than key, version and mod_revision. */
  readonly keys_only: boolean;
  /** Read the past; 0: the present. */
  readonly revision: number;
  readonly consistency: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision: number;
  /** Only keys that begin with it, and permissions are needed only for these; empty: all keys of the index. */
  readonly prefix: string;
  /** Answer with the number of all matching keys, and no entries. */
  readonly count_only: boolean;
}

export interface IndexQueryResponse {
  readonly entries: readonly Entry[];
  /** Unset: this was the last page. */
  readonly next_cursor: string | undefined;
  /** What was read. */
  readonly revision: number;
  /** With count_only: how many keys match. */
  readonly count: number | undefined;
}

export interface TraverseRequest {
  /** Empty: "default". */
  readonly namespace: string;
  /** Its first field is the node that an edge leaves. */
  readonly index: string;
  /** 1 to 1,000 nodes, as text: a number is written as in JSON. */
  readonly start: readonly string[];
  /**
   * The field with the node that an edge leads to: a JSON pointer to a string such as "/to", or "number:/to" or "tag:to".
   * "each:/to" follows all elements of an array.
   */
  readonly follow: string;
  /** The most edges between a start and a node, at most 5; 0: 5. */
  readonly depth: number;
  /** The most nodes in the answer, at most 10,000; 0: 10,000. */
  readonly limit: number;
  /** Only edges with these values in the further fields of the index. None: all edges. */
  readonly eq: readonly string[];
  /** Read the past; 0: the present. */
  readonly revision: number;
  readonly consistency: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision: number;
  /** Only edges whose keys begin with it, and permissions are needed only for these; empty: all keys of the index. */
  readonly prefix: string;
}

export interface GraphNode {
  readonly id: string;
  /** Number of edges on a shortest path from a start. */
  readonly depth: number;
  /** The node before it on that path. Unset for a start. */
  readonly parent: string | undefined;
  /** The key of the edge from the parent. Unset for a start. */
  readonly edge: string | undefined;
}

export interface TraverseResponse {
  /** Each once, by depth. The starts come first. */
  readonly nodes: readonly GraphNode[];
  /** More nodes can be reached, or may be. */
  readonly truncated: boolean;
  /** "depth", "limit", "size" (of the answer) or "time". Unset: it is not truncated. */
  readonly truncated_by: string | undefined;
  /** Number of edges that were looked at. */
  readonly edges: number;
  /** Those of them that have no node in the field `follow`. */
  readonly skipped_edges: number;
  /** Says why nodes may be missing: it names the first skipped edge, and the keys that the index leaves out. */
  readonly warning: string | undefined;
  /** What was read. */
  readonly revision: number;
  /**
   * How many keys the index leaves out at present, because they lack one of its fields. They are never followed. Unset if
   * `prefix` selects a part of the index, or if that was built below feature level 22.
   */
  readonly left_out_keys: number | undefined;
}

export interface IndexGetRequest {
  /** Empty: "default". */
  readonly namespace: string;
  readonly name: string;
}

export interface IndexGetResponse {
  readonly index: Index | undefined;
}

export type IndexListRequest = Readonly<Record<never, never>>;

export interface IndexListResponse {
  /** By namespace and name. */
  readonly indexes: readonly Index[];
}

export interface IndexRemoveRequest {
  /** Empty: "default". */
  readonly namespace: string;
  readonly name: string;
}

export interface IndexRemoveResponse {
  readonly existed: boolean;
}

export interface UsageRequest {
  readonly namespace: string;
  /** Keys that begin with it; empty: all. */
  readonly prefix: string;
  /** A folder ends with the first one after `prefix`; empty: each key is a group. */
  readonly delimiter: string;
  /** Of groups, at most 1,000; 0: 100. */
  readonly limit: number;
  /** Read the past; 0: the present. */
  readonly revision: number;
  /** If time runs short, answer for the keys so far, with next_cursor. Otherwise that is DEADLINE_EXCEEDED. */
  readonly paged: boolean;
  /** next_cursor of the page before, with the same request otherwise. */
  readonly cursor: string;
  readonly consistency: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision: number;
}

/** A folder, or a key that is in none. */
export interface UsageGroup {
  /** The key, or what the keys of the folder begin with. */
  readonly name: string;
  readonly folder: boolean;
  readonly keys: number;
  readonly bytes: number;
}

export interface UsageResponse {
  /** Of all groups, also those beyond the limit. */
  readonly keys: number;
  /** Of keys and values, as a quota counts them. */
  readonly bytes: number;
  /** The largest first. */
  readonly groups: readonly UsageGroup[];
  readonly revision: number;
  /** Of a paged scan that is not complete. Each group is in one page, and the totals of all pages add up. */
  readonly next_cursor: string | undefined;
}

export interface AggregateRequest {
  readonly namespace: string;
  /** Keys that begin with it; empty: all. */
  readonly prefix: string;
  /** A JSON pointer to a number, such as "/price". Empty: the whole value, or with group_by only counts. */
  readonly field: string;
  /** A JSON pointer to a string, an integer or a boolean; empty: no groups. There may be 1,000 groups. */
  readonly group_by: string;
  /** Read the past; 0: the present. */
  readonly revision: number;
  /** If time runs short, answer for the keys so far, with next_cursor. Otherwise that is DEADLINE_EXCEEDED. */
  readonly paged: boolean;
  /** next_cursor of the page before, with the same request otherwise. */
  readonly cursor: string;
  readonly consistency: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision: number;
}

export interface AggregateGroup {
  /** What its values have at group_by, as JSON: a string has its quotes. */
  readonly group: string;
  readonly count: number;
  readonly sum: number | undefined;
  readonly min: number | undefined;
  readonly max: number | undefined;
}

export interface SkippedKeys {
  /** not_json, too_deep, duplicate_member, large, compressed, no_field, not_a_number or no_group. */
  readonly reason: string;
  readonly keys: number;
  readonly first_key: string;
}

export interface AggregateResponse {
  /** The values that were counted. Without a number, sum, min and max are unset. */
  readonly count: number;
  readonly sum: number | undefined;
  readonly min: number | undefined;
  readonly max: number | undefined;
  readonly groups: readonly AggregateGroup[];
  /** The keys that are not in the figures. */
  readonly skipped: readonly SkippedKeys[];
  readonly revision: number;
  /** Of a paged scan that is not complete. The figures are those of this page. */
  readonly next_cursor: string | undefined;
}

export interface HotKeysRequest {
  /** Empty: all namespaces. */
  readonly only_namespace: string;
  /** At most 100; 0: 20. */
  readonly limit: number;
}

/** Under load, the numbers are estimates from samples. */
export interface HotKey {
  readonly namespace: string;
  readonly key: string;
  readonly reads: number;
  readonly writes: number;
}

export interface HotKeysResponse {
  /** The requests of other gateways are not counted. */
  readonly gateway: string;
  /** The time that the figures cover. */
  readonly seconds: number;
  /** The hottest first. Only keys that the caller may list. */
  readonly keys: readonly HotKey[];
}

export interface SampleInput {
  /** Milliseconds since 1970; 0 is refused. */
  readonly time_ms: number;
  readonly value: number;
  /** It is stored beside earlier samples with the same time; false: it replaces them. */
  readonly keep_others: boolean;
}

export interface SeriesAppendRequest {
  readonly namespace: string;
  /** 1 to 256 bytes. The first append creates the series. */
  readonly name: string;
  /** In any order. A sample replaces an earlier one with the same time. */
  readonly samples: readonly SampleInput[];
  /** How long these samples are kept, from now on; 0: they do not expire. */
  readonly retention_seconds: number;
  readonly idempotency_key: string;
}

export interface SeriesAppendResponse {
  readonly revision: number;
  /** Confirms keep_others, which a gateway of version 0.2.0 skips over gRPC. Unset if no sample had it. */
  readonly kept_others: boolean | undefined;
  /** A warning that a time looks like seconds. The sample is stored all the same, in 1970. */
  readonly warning: string | undefined;
}

/** One of from and to is needed. */
export interface SeriesDeleteRequest {
  readonly namespace: string;
  readonly name: string;
  /** Milliseconds since 1970 (13 digits, or 0), or a time with its zone in ISO 8601; unset: from the first sample. */
  readonly from: string | undefined;
  /** The same, and excluded; unset: up to the last sample. */
  readonly to: string | undefined;
}

export interface SeriesDeleteResponse {
  /** The number of stored samples, including those that later appends had replaced. */
  readonly deleted: number;
  readonly revision: number;
}

export interface SeriesGetRequest {
  readonly namespace: string;
  /** A series that does not exist has no samples. */
  readonly name: string;
  /** Milliseconds since 1970, or a time with its zone in ISO 8601; empty: from the first sample. */
  readonly from: string;
  /** The same, and excluded; empty: up to the last sample. */
  readonly to: string;
  /** The length of a bucket, such as "5m"; empty: samples come as they are. */
  readonly step: string;
  /** It needs a step. Without it: avg. */
  readonly aggregate: SeriesAggregate;
  /** Samples or buckets in a page, at most 10,000; 0: 1,000. */
  readonly limit: number;
  /** next_cursor of the page before, with the same request otherwise. */
  readonly cursor: string;
  /** Read the past; 0: the present. */
  readonly revision: number;
  readonly consistency: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision: number;
  /** Newest first; false: oldest first. */
  readonly reverse: boolean;
}

export interface Sample {
  /** Milliseconds since 1970. Of a bucket: its start, a multiple of the step. */
  readonly time_ms: number;
  readonly value: number;
}

export interface SeriesGetResponse {
  /** In order of time. Buckets without a sample are left out. */
  readonly samples: readonly Sample[];
  readonly revision: number;
  /** Unset on the last page. */
  readonly next_cursor: string | undefined;
  /** Confirms reverse, which a gateway of version 0.2.0 skips over gRPC. Unset: the oldest sample is first. */
  readonly reversed: boolean | undefined;
  /** A warning that from or to looks like seconds. It is read as milliseconds all the same. */
  readonly warning: string | undefined;
}

/** The limits of a namespace, and its usage. History does not count. */
export interface Schema {
  readonly namespace: string;
  readonly prefix: string;
  /** 1, 2, 3… */
  readonly version: number;
  /** The oldest version that is kept. */
  readonly oldest_version: number;
  /** "backward", "forward", "full" or "none". */
  readonly compatibility: string;
  /** JSON Schema, as JSON text. Unset in a list. */
  readonly schema: string | undefined;
  /** Only in the answer to SchemaSet: what is not enforced, and what the change puts at risk. */
  readonly warnings: readonly string[];
}

/** The first reason why a value does not match a schema. */
export interface SchemaViolation {
  readonly key: string;
  /** Of the schema. */
  readonly prefix: string;
  /** Of the schema. 0: a proposed one. */
  readonly version: number;
  /** JSON pointer into the value. Empty: the whole value. */
  readonly pointer: string;
  readonly detail: string;
}

export interface SchemaSetRequest {
  /** Empty: "default". */
  readonly namespace: string;
  /** Empty: the whole namespace. */
  readonly prefix: string;
  /** JSON Schema 2020-12 or draft 7, as JSON text. */
  readonly schema: string;
  /** The rule for this change and later ones: "backward", "forward", "full" or "none". Empty: as before, at first "backward". */
  readonly compatibility: string;
  /** The version that the schema must have now. 0: there must be none. Unset: any. */
  readonly if_version: number | undefined;
  /** Skips the comparison with the previous version, for this change only. False: the rule applies. */
  readonly force: boolean;
}

export interface SchemaSetResponse {
  readonly schema: Schema | undefined;
}

export interface SchemaGetRequest {
  /** Empty: "default". */
  readonly namespace: string;
  /** Empty: the whole namespace. */
  readonly prefix: string;
  /** 0: the newest. */
  readonly version: number;
}

export interface SchemaGetResponse {
  readonly schema: Schema | undefined;
}

export interface SchemaListRequest {
  /** Empty: "default". */
  readonly namespace: string;
}

export interface SchemaListResponse {
  /** By prefix. */
  readonly schemas: readonly Schema[];
}

export interface SchemaCheckRequest {
  /** Empty: "default". */
  readonly namespace: string;
  /** Empty: the whole namespace. */
  readonly prefix: string;
  /** A proposed JSON Schema, as JSON text. Empty: the schema of the prefix. */
  readonly schema: string;
  /** next_cursor of the previous page. Empty: the first page. */
  readonly cursor: string;
}

export interface SchemaCheckResponse {
  /** Number of values in this page. */
  readonly checked: number;
  /** By key, at most 1,000. */
  readonly violations: readonly SchemaViolation[];
  /** Unset: this is the last page. */
  readonly next_cursor: string | undefined;
  /** The revision that this page has read. */
  readonly revision: number;
  /** What is not enforced of a proposed schema. */
  readonly warnings: readonly string[];
}

export interface SchemaValidateRequest {
  /** Empty: "default". */
  readonly namespace: string;
  readonly key: string;
  readonly value: Uint8Array;
}

export interface SchemaValidateResponse {
  /** Whether a schema applies to the key. */
  readonly has_schema: boolean;
  /** Unset: the value matches. */
  readonly violation: SchemaViolation | undefined;
}

export interface SchemaDeleteRequest {
  /** Empty: "default". */
  readonly namespace: string;
  /** Empty: the whole namespace. */
  readonly prefix: string;
}

export interface SchemaDeleteResponse {
  readonly existed: boolean;
}

export interface Quota {
  readonly namespace: string;
  /** Unset: unlimited. */
  readonly keys: number | undefined;
  /** Of keys and values. Unset: unlimited. */
  readonly bytes: number | undefined;
  readonly used_keys: number;
  readonly used_bytes: number;
  /** What large values that are still arriving will add. It counts against `bytes`, too. */
  readonly upload_bytes: number;
  /** Of the tighter limit. Above 100 if the quota is below the usage. */
  readonly used_percent: number;
  /** The keys that were there before the quota are still being counted. Until then nothing is refused. */
  readonly counting: boolean;
  /** Set while it is counting, from 80 % on, and if the usage could not be read. */
  readonly warning: string | undefined;
}

export interface QuotaSetRequest {
  readonly namespace: string;
  /** The most keys that it may have. Unset: unlimited. 0 allows none. */
  readonly keys: number | undefined;
  /** The most bytes of keys and values that it may have. Unset: unlimited. At least one of the limits is needed. */
  readonly bytes: number | undefined;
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
  /** By namespace. */
  readonly quotas: readonly Quota[];
}

export interface QuotaDeleteRequest {
  readonly namespace: string;
}

export interface QuotaDeleteResponse {
  readonly existed: boolean;
}

export interface Sink {
  readonly name: string;
  readonly destination: string;
  /** Empty: all namespaces. */
  readonly only_namespace: string;
  readonly prefix: string;
  /** "stop" or "resync". */
  readonly on_gap: string;
  /** It carries only what this principal may read. */
  readonly owner: string;
  readonly reader: string | undefined;
  /** "running", "snapshot", "waiting" (for a gateway), "paused", "failing", "blocked", "denied" or "lost". */
  readonly state: string;
  /** Why it does not deliver, and what to do. */
  readonly detail: string | undefined;
  /** Every change up to this revision is delivered. */
  readonly cursor: number;
  /** Revisions after the cursor, of any key. */
  readonly lag: number;
  /** The gateway that delivers it. */
  readonly gateway: string | undefined;
  /** When it last sent the present keys in place of changes that it had not delivered. */
  readonly resynced_at: number | undefined;
  /** It has not sent all keys of a snapshot yet, whatever its state is. Absent otherwise. */
  readonly in_snapshot: boolean | undefined;
  /** When a reader last asked a pull sink for changes, exact to a minute. Unset if none has. */
  readonly read_at: number | undefined;
}

export interface SinkAddRequest {
  readonly name: string;
  /** The name of an entry of `sinks.destinations` in the configuration of the gateways, or "pull". */
  readonly destination: string;
  /** Empty: all namespaces. With a prefix: "default". */
  readonly only_namespace: string;
  /** Only keys that begin with it. Empty: all. */
  readonly prefix: string;
  /** Sends "reset" and the present keys first. */
  readonly snapshot: boolean;
  /** Begins after this cursor or revision. Empty: now. */
  readonly after: string;
  /** If changes are gone before it has delivered them: "stop", or "resync" with "reset" and the present keys. Empty: "stop". */
  readonly on_gap: string;
  /** Of "pull": a principal that may read it without cluster:write. Empty: none. */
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
  /** By name. */
  readonly sinks: readonly Sink[];
  /** The destinations that this gateway has. */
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
  /** Begins again with "reset" and the present keys. */
  readonly resync: boolean;
  /** Continues after this cursor, id or revision, and skips what is before. Empty: after its own cursor. */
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
  /** Identifies a revision that was copied from it. Empty: none. */
  readonly fingerprint: string;
}

/** What a change of the role would do now. Each item is a sentence. */
export interface MirrorPlan {
  readonly waits_for: readonly string[];
  readonly would_lose: readonly string[];
}

export interface Mirror {
  /** "primary", "demoted", "standby" or "edge". Only a primary takes writes. */
  readonly role: string;
  /** Of a standby or an edge: "following", "copying" (all keys), "waiting" (for a gateway) or "failing". */
  readonly state: string | undefined;
  /** What an operator should know, and what to do. */
  readonly detail: string | undefined;
  /** Revisions of the source that it has heard of and not copied. */
  readonly lag: number | undefined;
  /** Milliseconds since it last had all writes of its source. Absent: it never had. */
  readonly age_ms: number | undefined;
  /** A copy of all keys is under way: it has no state that its source had. */
  readonly is_incomplete: boolean | undefined;
  /** The cluster that it follows, or followed until its promotion. */
  readonly source: string | undefined;
  /** Every revision of the source up to this one is copied. */
  readonly cursor: number | undefined;
  /** After a forced promotion, and of a demoted store: the first revision of the former primary that may not be copied. */
  readonly lost_from: number | undefined;
  /** The range of an edge. */
  readonly only_namespace: string | undefined;
  readonly prefix: string | undefined;
  /** The gateway that copies. */
  readonly gateway: string | undefined;
  /** When it took its role. */
  readonly changed_at: number | undefined;
  /** The first 13 digits of this cluster's id. */
  readonly cluster: string;
  /** Rises when this store starts over, as by a restore. */
  readonly lineage: number;
  readonly source_lineage: number | undefined;
  /** Rises with every change of the role, and of the gateway that copies. */
  readonly turn: number;
  /** Its own revision when it took its role. */
  readonly changed_revision: number | undefined;
  /** What it last learned of the other region while it was no primary. Two primaries decide by this which one yields. */
  readonly known_peer: KnownPeer | undefined;
  /** Only in the answer to a request with `dry_run`. */
  readonly plan: MirrorPlan | undefined;
}

export type MirrorStatusRequest = Readonly<Record<never, never>>;

export interface MirrorStatusResponse {
  readonly mirror: Mirror | undefined;
}

export interface MirrorFollowRequest {
  /** Replaces the keys of a demoted store or a mirror, even if the peer lacks their writes. */
  readonly discard: boolean;
  /** For a demoted store: changes nothing, and answers with the users, roles and definitions that differ at the peer. */
  readonly dry_run: boolean;
}

export interface MirrorFollowResponse {
  readonly mirror: Mirror | undefined;
}

export interface MirrorPromoteRequest {
  /** Does not ask the source: for one that is lost. Its last writes may be missing. */
  readonly force: boolean;
  /** With force: even within a copy of all keys. */
  readonly incomplete: boolean;
  /** Changes nothing, and answers with what it would wait for or lose now. */
  readonly dry_run: boolean;
  /** Without force: does not wait for sinks. Those with a backlog are paused here, and need a resync. */
  readonly skip_sinks: boolean;
}

export interface MirrorPromoteResponse {
  readonly mirror: Mirror | undefined;
}

export interface MirrorDemoteRequest {
  /** Only if this is the cluster with these first 13 digits. Empty: any. */
  readonly if_cluster: string;
}

export interface MirrorDemoteResponse {
  readonly mirror: Mirror | undefined;
}

export type FailoverStatusRequest = Readonly<Record<never, never>>;

export interface FailoverStatusResponse {
  /** False: this gateway has no `failover.witness`, and the other fields are unset. */
  readonly enabled: boolean;
  /** This gateway holds a promise that its region is the primary. */
  readonly serving: boolean | undefined;
  /** "ok", or what is wrong with the other region. */
  readonly peer: string | undefined;
  /** "ok", or why the witness cannot decide a failover. */
  readonly witness: string | undefined;
  /** "primary", "demoted", "standby", or "copying": a standby whose first copy is not complete. */
  readonly role: string | undefined;
  /** "new", "taking-over", "established" (it may serve) or "yielded" (it never serves again). */
  readonly phase: string | undefined;
  /** The first 13 digits of the id of this cluster, and of the one that it follows or has followed. */
  readonly cluster: string | undefined;
  readonly source: string | undefined;
  /** A standby has a higher one than its source. */
  readonly generation: number | undefined;
  /** The random name of the two regions, and the times with which they were paired. */
  readonly pair: string | undefined;
  readonly promise_ms: number | undefined;
  readonly wait_ms: number | undefined;
  /** The id of the lock that this region accepts, and how many it has accepted. */
  readonly lock: string | undefined;
  readonly lock_serial: number | undefined;
}

export interface MirrorReadRequest {
  /** The first 13 digits of the id of the cluster that asks. */
  readonly mirror: string;
  /** The source that it expects. Empty: the answer only says who this is. */
  readonly source: string;
  readonly lineage: number;
  /** The range of an edge. Both empty: a standby, which also gets users and definitions. */
  readonly only_namespace: string;
  readonly prefix: string;
  /** `next` of the page before. Empty: a copy of all keys begins. */
  readonly position: string;
  /**
   * History is held from here on, and settings are compared. Absent: neither.
   * Without `source` it asks for the settings and rules, and holds nothing.
   */
  readonly acknowledged: number | undefined;
  /** Of the last answers that had them. */
  readonly access: number;
  readonly digest: string;
  /** The feature level of the mirror. */
  readonly level: number;
  /** Of the last page that had one. CONDITION_FAILED if the history of the source has no such revision. */
  readonly fingerprint: string;
}

export interface MirrorReadResponse {
  readonly source: string;
  readonly lineage: number;
  readonly revision: number;
  /** Items of keys and changes, in base64. Each part fits one command. */
  readonly parts: readonly string[];
  readonly next: string;
  /** The page ends before `revision`. */
  readonly more: boolean;
  /** The access rules in base64, and their revision, if the mirror has others. */
  readonly access: number | undefined;
  readonly rules: string | undefined;
  /** Items of the definitions and the retention in base64, and their digest, if the mirror has others. */
  readonly digest: string | undefined;
  readonly settings: string | undefined;
  /** The turn in which the source was demoted, if the mirror has everything with this page. Otherwise 0. */
  readonly drained: number;
  /** The source asks for credentials although it has no users. */
  readonly needs_protection: boolean;
  /** As in the status of the source. */
  readonly turn: number | undefined;
  /** Identifies the last revision of this page. */
  readonly fingerprint: string | undefined;
  /** Only without `source`, from a primary: "<cluster>/<lineage>" of the store that it has replaced. */
  readonly predecessor: string | undefined;
}

export interface ActiveNamespace {
  readonly namespace: string;
  /** "active", "catching-up", "waiting" (for a gateway), "failing" or "stopped". */
  readonly state: string;
  /** What an operator should know, and what to do. */
  readonly detail: string | undefined;
  /** Milliseconds since this region last had all writes of the other one. Absent: it never had. */
  readonly age_ms: number | undefined;
  /** Keys whose last write the other region has not acknowledged. */
  readonly backlog: number;
  /** Writes of the other region that met such a key. One of the two writes was discarded. */
  readonly conflicts: number;
  /** The cluster of the other region. */
  readonly peer: string;
  /** The gateway that pulls its writes. */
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
  /** By name. */
  readonly namespaces: readonly ActiveNamespace[];
}

export interface ActiveRemoveRequest {
  readonly namespace: string;
}

export interface ActiveRemoveResponse {
  readonly existed: boolean;
}

export interface ActiveReadRequest {
  /** Empty: "default". */
  readonly namespace: string;
  /** The first 13 digits of the id of the cluster that asks. */
  readonly cluster: string;
  /** `next` of the last page. Empty: it only asks whether the namespace has keys. */
  readonly position: string;
  /** CONDITION_FAILED unless this cluster answers. Empty: any. */
  readonly if_cluster: string;
}

export interface ActiveReadResponse {
  /** The cluster that answers. */
  readonly cluster: string;
  /** Only in the answer to a request without a position. */
  readonly has_keys: boolean;
  /** In base64. Each is one command of the store that asks. */
  readonly parts: readonly string[];
  readonly next: string;
  /** There are writes after these. */
  readonly more: boolean;
  /** Unix time in milliseconds, by the clock of the gateway that answers. */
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
  /** Chain of the log up to applied_index: equal wherever the index is. */
  readonly chain: number;
  /** Why the storage is not healthy, if that is known. The codes are those of MemberStatus. */
  readonly fault: string | undefined;
  /** Host name of the machine of the storage. */
  readonly host: string | undefined;
}

export interface MemberStatus {
  readonly node: string;
  readonly role: string;
  readonly raft_state: string | undefined;
  readonly match_index: number | undefined;
  readonly healthy: boolean;
  readonly log: LogStatus | undefined;
  readonly storage: StorageStatus | undefined;
  /** As in Member. The host of the node that answers may be 0.0.0.0 or [::], until another node has reached it. */
  readonly address: string | undefined;
  /**
   * Why the consensus is not healthy, if that is known: "disk-stalled", "disk-failing", "disk-full", "directory-missing",
   * "directory-replaced", or "stuck" (it answers, but makes no progress).
   */
  readonly fault: string | undefined;
  /** Host name of the machine of the consensus, as last reported to this gateway. Unset for versions before 0.4.0. */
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

/** One resource of a node: how much of it is used, and how much will be. */
export interface Capacity {
  readonly node: string;
  /** "storage", in bytes of its disk, or "requests", in a second. */
  readonly resource: string;
  /** "ok", "warning" or "critical": the highest threshold that is reached. */
  readonly level: string;
  readonly used: number;
  readonly limit: number;
  readonly used_percent: number;
  readonly warning_percent: number;
  readonly critical_percent: number;
  /** As "10GB/month" or "15%/quarter"; unset while it is not known. */
  readonly growth: string | undefined;
  /** How far the projection goes. */
  readonly horizon_days: number;
  /** What is used then; unset while growth is not known. */
  readonly projected: number | undefined;
  /** Unset if that is not known, or after the horizon. */
  readonly warning_in_days: number | undefined;
  readonly critical_in_days: number | undefined;
}

export interface BackupNodeTrouble {
  readonly node: string;
  readonly code: string;
  readonly message: string;
  /** What to do. */
  readonly remedy: string;
}

export interface BackupStatus {
  /** Whether a backup service runs. */
  readonly running: boolean;
  readonly node: string | undefined;
  /** Nodes that take over when it is removed or lost. */
  readonly standby: readonly string[];
  /** The nodes that have trouble with a backup destination. One that could not make backups is not in `standby`. */
  readonly troubles: readonly BackupNodeTrouble[];
}

/** How a storage divides its memory at present. */
export interface Tuning {
  readonly node: string;
  /** What memtables and the block cache share. */
  readonly pool_bytes: number;
  /** What the block cache may hold. */
  readonly block_cache_bytes: number;
  /** The rest: memtables, and the buffers of a flush or a merge. */
  readonly write_bytes: number;
}

/** What a node did not report is unset. */
export interface StatusResponse {
  readonly cluster_id: string;
  readonly cluster: string;
  readonly revision: number | undefined;
  readonly groups: readonly GroupStatus[];
  readonly gateways: readonly GatewayStatus[];
  readonly features_off: readonly string[];
  readonly version: string;
  /** Unset without a nats-server. */
  readonly nats: NatsStatus | undefined;
  /**
   * What the data may hold. It rises by itself once every process of the cluster is new enough; the version
   * before can read it no more then.
   */
  readonly feature_level: number | undefined;
  /** Processes that are too old for it to rise, or may be, by name. */
  readonly upgrade_pending: readonly string[];
  /** How much history there is, and by which rule it is dropped. */
  readonly history: HistoryStatus | undefined;
  /** Of each node that answers: its disk, and its requests. */
  readonly capacity: readonly Capacity[];
  /** Gateways that serve anyone while others of the cluster ask for credentials, by name. */
  readonly open_gateways: readonly string[];
  /** Which node makes backups. Unset for a single node without backups, and where the backup service is a process of its own. */
  readonly backups: BackupStatus | undefined;
  /** What this gateway and the members send beyond their machine without encryption, one sentence each. */
  readonly plain_traffic: readonly string[];
  /** The 20 quotas of which most is used, the fullest first. */
  readonly quotas: readonly Quota[];
  /** Warnings about wrong clocks, master keys, certificates, host names without an answer, nats-servers, and unfinished imports. */
  readonly warnings: readonly string[];
  /** Unset unless the gateway has `mirror.peer` or `follow`. */
  readonly mirror: Mirror | undefined;
  /** Whether this gateway serves, and what it knows of the other region and the witness. Unset without `failover.witness`. */
  readonly failover: string | undefined;
  /** Empty unless the gateway has `mirror.peer`. */
  readonly active: readonly ActiveNamespace[];
  /** Of each node that answers and has `tuning: auto`. */
  readonly tuning: readonly Tuning[];
}

export type AdviceRequest = Readonly<Record<never, never>>;

export interface Finding {
  /** "other-store", "second-store", "memory-limit", "slow-fsync", "busy-thread", "cache-misses", "history-size" or "hot-key". */
  readonly rule: string;
  /** Unset if it is about the whole cluster. */
  readonly node: string | undefined;
  /** What was measured. */
  readonly evidence: string;
  /** What to change: mostly an option of the configuration. */
  readonly option: string;
  /** What to change it to. */
  readonly value: string;
  /** How to do that. */
  readonly remedy: string;
}

export interface AdviceResponse {
  /** The most urgent first. */
  readonly findings: readonly Finding[];
  /** Services that did not answer or are too old for some rules, one sentence each. */
  readonly unchecked: readonly string[];
}

export type MetricsRequest = Readonly<Record<never, never>>;

/** Durations are in microseconds, within a tenth, and unset without requests. */
export interface RequestFigures {
  readonly count: number;
  /** Those that failed by a fault of the store, or because it was overloaded. */
  readonly errors: number;
  readonly p50_us: number | undefined;
  readonly p95_us: number | undefined;
  readonly p99_us: number | undefined;
  readonly max_us: number | undefined;
}

/** See RequestFigures. */
export interface OperationFigures {
  /** As in the metric kvstore_request_duration_seconds. */
  readonly op: string;
  readonly count: number;
  readonly errors: number;
  readonly p50_us: number | undefined;
  readonly p95_us: number | undefined;
  readonly p99_us: number | undefined;
  readonly max_us: number | undefined;
}

/** See RequestFigures. */
export interface SecondFigures {
  /** Its beginning. */
  readonly at: number | undefined;
  readonly count: number;
  readonly errors: number;
  readonly p50_us: number | undefined;
  readonly p95_us: number | undefined;
  readonly p99_us: number | undefined;
  readonly max_us: number | undefined;
}

/** What a node did not report, or had nothing to measure of, is unset. */
export interface NodeFigures {
  readonly node: string;
  /** That it has won. */
  readonly elections: number | undefined;
  /** Committed entries that its log lacks now. */
  readonly log_lag: number | undefined;
  /** While it led: from the arrival of writes until a majority had them on disk. */
  readonly commit_p99_us: number | undefined;
  /** What its disk took to make the log durable. */
  readonly fsync_p99_us: number | undefined;
  /** Committed entries that its storage has not applied now. */
  readonly apply_lag: number | undefined;
  /** Commands that its storage has applied. */
  readonly writes: number | undefined;
  /** Reads that its storage has answered. */
  readonly reads: number | undefined;
  /** Of the cache of blocks. */
  readonly cache_hit_percent: number | undefined;
  readonly compactions: number | undefined;
  /** Of its consensus and storage; 100 is one core. */
  readonly cpu_percent: number | undefined;
  /** Of these processes, now. */
  readonly memory_bytes: number | undefined;
}

/** Of the nodes that answer now. A figure is absent if none of them has measured it since its start. */
export interface MinuteFigures {
  /** Its beginning. */
  readonly at: number | undefined;
  /** Reads that the storages have answered. */
  readonly reads: number | undefined;
  /** Commands that were applied. */
  readonly writes: number | undefined;
  /** From the arrival of writes at the leader until a majority had them on disk. */
  readonly commit_p99_us: number | undefined;
  /** What the slowest disk took to make the log durable. */
  readonly fsync_p99_us: number | undefined;
}

export interface MetricsResponse {
  /** The gateway whose requests these are. */
  readonly gateway: string;
  /** The end of the minute. */
  readonly at: number | undefined;
  /** All of them, but for administrative ones and those that wait for other clients. */
  readonly requests: RequestFigures | undefined;
  /** Each operation that was asked for. */
  readonly operations: readonly OperationFigures[];
  /** The same as requests for each of the last 60 whole seconds, the oldest first. */
  readonly seconds: readonly SecondFigures[];
  readonly nodes: readonly NodeFigures[];
  /** The whole cluster in each of the last 60 whole minutes, the oldest first. */
  readonly minutes: readonly MinuteFigures[];
}

export interface Member {
  readonly node: string;
  /** "voter" or "learner". */
  readonly role: string;
  /** "joining": a learner that will vote; "leaving": a voter until the change is committed. */
  readonly change: string | undefined;
  readonly priority: number;
  readonly match_index: number;
  readonly healthy: boolean;
  /** Its priority is higher than the leader's, and leadership goes to it after so long if it keeps up until then. */
  readonly leads_in_seconds: number | undefined;
  /**
   * Why it does not lead, although its priority is higher than the leader's: "silent" (it does not answer), "lags",
   * "disk-full" (also for other faults of its disk) or "learner".
   */
  readonly held_back: string | undefined;
  /** Where it accepts links from other nodes, as host:port. Unset in a cluster with nats-servers, and for a node alone. */
  readonly address: string | undefined;
}

export interface Members {
  readonly term: number;
  readonly leader: string | undefined;
  /** Of the log's entry that holds this configuration; 0: the cluster was founded with it. */
  readonly configuration_index: number;
  readonly members: readonly Member[];
  /** Only after a removal: what the cluster has lost with the member, such as its backups. */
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
  /** True if the cluster goes on serving without the node. */
  readonly can_stop: boolean;
  /** Why the node must not be stopped, as sentences. Empty if it may be. */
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
  /** False: a store existed already, and nothing was changed. */
  readonly founded: boolean;
  /** Set if other nodes have yet to join the new store, which restarts for that: the number of members that it will have. */
  readonly members: number | undefined;
}

export interface InviteRequest {
  /** Of X25519, as SubjectPublicKeyInfo in base64. The secret of the cluster is encrypted for it. */
  readonly public_key: string;
}

export interface InviteResponse {
  /** Nothing else has had this name. */
  readonly node: string;
  readonly cluster: string;
  /** The node that answers. */
  readonly inviter: string;
  /** Where each node accepts links, as node-1=10.0.0.1:4300. That of the inviter may have no host: it is where this answer came from. */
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
  /** Its time, and its revision. */
  readonly id: string;
  readonly time: number | undefined;
  readonly revision: number;
  /** Of its files, before they were compressed. Backups have most of them in common. */
  readonly bytes: number;
  readonly encrypted: boolean;
  /** When it was last verified: restored, and compared with the cluster. */
  readonly verified_at: number | undefined;
  /** That verification checked only the files. The cluster no longer had the backup's revision to compare with. */
  readonly verified_files_only: boolean;
  /** A file of it is missing or cannot be read, or it has failed its verification. */
  readonly damaged: boolean;
}

export interface BackupJob {
  /** "backup", "verification", "retention" or "restore". */
  readonly job: string;
  readonly since: number | undefined;
}

export interface BackupTrouble {
  readonly code: string;
  readonly message: string;
  /** What to do. */
  readonly remedy: string;
}

export interface RestoreSource {
  /** Id of the old cluster. */
  readonly cluster_id: string;
  readonly cluster: string;
  /** Id of the backup that it begins with. */
  readonly backup: string;
  /** The revision of the old cluster that is restored. */
  readonly revision: number;
  /** When it was the present one. */
  readonly time: number | undefined;
}

/**
 * Each is "restored" (those of the backup), "merged" (of both), "kept" (the cluster's own), "skipped" (only the backup has any, and
 * they were not restored) or "none" (neither has any).
 */
export interface RestoredSettings {
  readonly users: string;
  readonly roles: string;
  /** Of namespaces. */
  readonly limits: string;
  /** How much history is kept. The default counts as none. */
  readonly retention: string;
  /** Of namespaces. Unset if the backup service is older than quotas. */
  readonly quotas: string | undefined;
  /** Unset if the backup service is older than indexes. */
  readonly indexes: string | undefined;
  /** Unset if the backup service is older than schemas. */
  readonly schemas: string | undefined;
}

export interface RestoreState {
  /** When it was asked for. No two restores have the same. */
  readonly since: number | undefined;
  /** "waiting", "choosing", "reading", "replaying", "removing", "copying", "comparing", "done" or "failed". */
  readonly phase: string;
  /** How much of the phase is done: bytes, entries of the log, or keys. */
  readonly done: number;
  readonly of: number | undefined;
  /** Where the state that is restored comes from, when it is known. */
  readonly source: RestoreSource | undefined;
  /** Keys that were restored. */
  readonly keys: number;
  /** Keys that were left out, because their time to live had passed. */
  readonly expired_keys: number;
  /** Keys that were left out, because they belong to a lease of the old cluster. */
  readonly leased_keys: number;
  /** The current revision of the cluster after the restore. */
  readonly new_revision: number | undefined;
  /** Why it failed. */
  readonly trouble: BackupTrouble | undefined;
  /** Keys of the cluster that replace left as they are, because they belong to live leases. */
  readonly kept_keys: number;
  /** What became of everything but the keys, when it is known. */
  readonly settings: RestoredSettings | undefined;
  /** What may not be as it was meant, such as protected keys in a store without users. */
  readonly warnings: readonly string[];
  /**
   * Only in the answer that begins a restore without credentials. If the restore brings users back, it can still be followed with
   * this as restore_ticket, until ten minutes after its end.
   */
  readonly ticket: string | undefined;
}

/** Whether a destination can be restored from. */
export interface BackupHealth {
  /** "restorable": its newest backup and the log after it are proven. Otherwise "failing", or "unverified" before the first check. */
  readonly state: string;
  /** The newest point that is proven restorable. Absent: there is none. */
  readonly restorable_to: number | undefined;
  /** The id of the backup that a restore of that point begins with. */
  readonly backup: string | undefined;
  /** When the files of the newest backup were last read. */
  readonly verified_at: number | undefined;
  /** Why it is failing. */
  readonly trouble: BackupTrouble | undefined;
  /** The last damage that was repaired. Absent: there was none. */
  readonly repaired: string | undefined;
  readonly repaired_at: number | undefined;
}

export interface RestorableRange {
  /** The first time that a restore accepts. If it equals `to`, restore the backup by its id. */
  readonly from: number | undefined;
  /** The last time that a restore accepts. */
  readonly to: number | undefined;
  /** The id of the backup with which the range begins. */
  readonly backup: string;
}

export interface RestorableGap {
  /** The end of the range before the gap. */
  readonly from: number | undefined;
  /** The beginning of the next range. Absent: no backup follows the gap yet. */
  readonly to: number | undefined;
}

export interface RestorableTimes {
  /** The ranges that can be restored, the oldest first. */
  readonly ranges: readonly RestorableRange[];
  /** The periods whose log is missing or damaged, the oldest first. */
  readonly gaps: readonly RestorableGap[];
}

export interface BackupCopy {
  /** A folder, or "s3://bucket/prefix". */
  readonly target: string;
  /** Time since the copy last had everything that the first destination had, or since the start of the service. */
  readonly lag_ms: number;
  /** The id of its newest backup. Absent: it has none, or was not read yet. */
  readonly newest: string | undefined;
  /** The error, while copying fails. */
  readonly trouble: BackupTrouble | undefined;
  /** Absent: verification is off. */
  readonly health: BackupHealth | undefined;
  /** The times that can be restored from the copy. Absent: it cannot be read now. */
  readonly restorable: RestorableTimes | undefined;
}

export interface Backups {
  /** A folder, or "s3://bucket/prefix". */
  readonly target: string;
  /** The newest first. */
  readonly backups: readonly BackupEntry[];
  readonly running: BackupJob | undefined;
  /** When the next one is due by the schedule. */
  readonly next_at: number | undefined;
  /** How long the oldest committed write waits that is not archived. Absent: nothing is archived yet. */
  readonly archive_lag_ms: number | undefined;
  /** The last error, if the last job or the archiving failed. */
  readonly trouble: BackupTrouble | undefined;
  /** The restore that runs, or the last one. */
  readonly restore: RestoreState | undefined;
  /** Absent: backups are not copied to a second destination. */
  readonly copy: BackupCopy | undefined;
  /** Absent: verification is off. */
  readonly health: BackupHealth | undefined;
  /** BackupVerifyAll is running. */
  readonly verifying_all: boolean;
  /** The times that can be restored from this destination. Absent: it cannot be read now, or the backup service is older than 0.4.0. */
  readonly restorable: RestorableTimes | undefined;
}

export interface BackupListRequest {
  /** The ticket of a restore. With it the answer has only that restore, and REST needs no credentials. gRPC always needs them. */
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
  /** Everything that was written up to then, such as "2026-12-23T02:00:00Z". At most one of time, revision and backup is set. */
  readonly time: string;
  /** Everything up to this revision of the old cluster. 0: not set. */
  readonly revision: number;
  /** Id of a backup, without what was written after it. */
  readonly backup: string;
  /** Empty: all namespaces. With a prefix: "default". */
  readonly only_namespace: string;
  /** Only keys that begin with it. Empty: not set, so all keys. */
  readonly prefix: string;
  /** Id or name of the cluster that the backups are of. Needed if they are of several. */
  readonly from: string;
  /** Removes the keys that are there, except those of live leases. Without it, there must be none. */
  readonly replace: boolean;
}

export interface RestoreResponse {
  readonly restore: RestoreState | undefined;
}

export interface EncryptedBytes {
  readonly master_key: string;
  readonly bytes: number;
}

export interface EncryptionProcess {
  readonly node: string;
  /** "consensus", which holds the log and archives it, or "storage". */
  readonly part: string;
  /** The name of its current master key. Absent: it has none. */
  readonly master_key: string | undefined;
  readonly data_key_created_at: number | undefined;
  /** Absent: it has not answered. */
  readonly plaintext_bytes: number | undefined;
  readonly encrypted: readonly EncryptedBytes[];
  readonly resealing: boolean;
  /** Why its last reseal failed. */
  readonly reseal_error: string | undefined;
  /** Folders that were set aside after damage or a recovery. They may hold plain text, and a reseal leaves them alone. */
  readonly plain_leftovers: readonly string[];
}

export interface Encryption {
  /** Some member has a master key. */
  readonly enabled: boolean;
  /** Every member has answered, and stores nothing in plain text or under a previous master key. */
  readonly complete: boolean;
  readonly processes: readonly EncryptionProcess[];
  /** Members that do not answer or have different keys, key services that fail, folders that may hold plain text. */
  readonly warnings: readonly string[];
  /** What encryption at rest does not cover. */
  readonly never_encrypted: readonly string[];
}

export type EncryptionStatusRequest = Readonly<Record<never, never>>;

export interface EncryptionStatusResponse {
  readonly encryption: Encryption | undefined;
}

export interface EncryptionResealRequest {
  /**
   * Also removes old log that no backup service has archived, so that its times can never be restored. It needs backup:write.
   * Default: the reseal waits for the service, and fails after two minutes.
   */
  readonly discard_unarchived: boolean;
}

export interface EncryptionResealResponse {
  readonly encryption: Encryption | undefined;
}

export interface Role {
  readonly name: string;
  /** Such as "kvstore:read", or "kvstore:list:app:*" for keys that begin with "app:". */
  readonly permissions: readonly string[];
}

export interface User {
  readonly username: string;
  readonly roles: readonly string[];
  /** How it authenticates: "password" (the default), "certificate", "jwt" or "ldap". */
  readonly auth_method: string;
  /** Its roles apply only to keys with this prefix. */
  readonly namespace_prefix: string;
  /** Its roles apply only in these namespaces. None: in all. */
  readonly namespaces: readonly string[];
  /** Its rate limits at each gateway. 0: unlimited. */
  readonly requests_per_second: number;
  readonly bytes_per_second: number;
  readonly watches: number;
}

export type WhoAmIRequest = Readonly<Record<never, never>>;

export interface WhoAmIResponse {
  /** The name of the user, "jwt:NAME", "ldap:NAME", "token", "(guest)", or "anonymous" in an open store. */
  readonly principal: string;
  readonly roles: readonly string[];
  /** The permissions of all its roles, with claims replaced by their values. None with everything_allowed. */
  readonly permissions: readonly string[];
  /** It has the token of the store, or the store has no users. */
  readonly everything_allowed: boolean;
  /** Its roles apply only to keys with this prefix. */
  readonly namespace_prefix: string | undefined;
  /** Its roles apply only in these namespaces. None: in all. */
  readonly namespaces: readonly string[];
  /** The text that the claim sub has in permissions. Absent if the caller has no usable one. */
  readonly sub: string | undefined;
  /** The request has no credentials, and got the roles of guests. */
  readonly guest: boolean;
  /** The reasons why a permission or a group mapping grants nothing to this caller. */
  readonly warnings: readonly string[];
  /** The store's current time, by which keys expire. Absent before 0.4.0. */
  readonly time: number | undefined;
}

export type RoleListRequest = Readonly<Record<never, never>>;

export interface RoleListResponse {
  readonly roles: readonly Role[];
  /** Grows with each change of roles and users. */
  readonly access_revision: number;
}

export interface RoleSetRequest {
  readonly role: string;
  /** Such as "kvstore:read", or "kvstore:list:app:*" for keys that begin with "app:". */
  readonly permissions: readonly string[];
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
  /** Reads and writes of keys that each gateway carries out in a second. 0: unlimited. */
  readonly requests_per_second: number;
  /** Bytes of values that are written through each gateway in a second. 0: unlimited. */
  readonly bytes_per_second: number;
}

export interface LimitSetResponse {
  readonly access_revision: number;
}

export interface UserSetRequest {
  readonly username: string;
  readonly roles: readonly string[];
  /** How it authenticates: "password" (the default), "certificate", "jwt" or "ldap". */
  readonly auth_method: string;
  /** Its roles apply only to keys with this prefix. */
  readonly namespace_prefix: string;
  /** Its roles apply only in these namespaces. None: in all. */
  readonly namespaces: readonly string[];
  /** Requests that it may send to each gateway in a second. 0: unlimited. */
  readonly requests_per_second: number;
  /** Bytes of values that it may write through each gateway in a second. 0: unlimited. */
  readonly bytes_per_second: number;
  /** Watches that it may have open at each gateway. 0: unlimited. */
  readonly watches: number;
  /** 8 to 1,024 bytes. */
  readonly password: string;
}

export interface UserSetResponse {
  readonly access_revision: number;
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

/** A chain has the records of one run of one gateway for one destination. */
export interface AuditAnchor {
  readonly gateway: string;
  /** `file`, `syslog` or `webhook`, with a number from the second of a type on. */
  readonly destination: string;
  readonly chain: string;
  /** When the chain began. */
  readonly started: number | undefined;
  /** Number of the anchored record, from 1. */
  readonly seq: number;
  /** Its HMAC. */
  readonly mac: string;
}

export interface AuditAnchorsResponse {
  readonly anchors: readonly AuditAnchor[];
}
