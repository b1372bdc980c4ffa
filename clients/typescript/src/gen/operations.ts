// Generated from proto/kvstore/v1/kvstore.proto by `npm run generate`: change that file instead.

export type Consistency = 'linearizable' | 'lease' | 'session' | 'eventual';

export type OperationType = 'put' | 'delete' | 'get' | 'add';

export type CompareTarget = 'version' | 'create_revision' | 'mod_revision' | 'value' | 'exists';

export type CompareOp = 'equal' | 'not_equal' | 'less' | 'greater';

/** What becomes of the samples in a bucket. */
export type SeriesAggregate = 'avg' | 'min' | 'max' | 'sum' | 'count' | 'first' | 'last';

/** All that are set must hold, or the call fails with CONDITION_FAILED. */
export interface Conditions {
  readonly exists?: boolean;
  /** 0: the key does not exist. */
  readonly version?: number;
  readonly mod_revision_in?: readonly number[];
  /** A missing key passes. */
  readonly mod_revision_not_in?: readonly number[];
}

export interface PutRequest {
  /** Empty: "default". */
  readonly namespace?: string;
  readonly key?: string;
  readonly value?: string;
  /** Empty: "application/octet-stream". */
  readonly content_type?: string;
  /** 0: the key does not expire. */
  readonly ttl_seconds?: number;
  readonly tags?: Readonly<Record<string, string>>;
  readonly conditions?: Conditions;
  readonly idempotency_key?: string;
  /** "gzip", "br" or "zstd" when the value is compressed with it; empty: it is not compressed. */
  readonly content_encoding?: string;
  /** The key expires with this lease, and has no time to live of its own. 0: it has no lease. */
  readonly lease?: number;
  /** The key keeps the time to live or the lease that it has. It excludes `ttl_seconds` and `lease`. */
  readonly keep_ttl?: boolean;
  /** Of its bytes: without it they are text. */
  readonly encoding?: 'utf8' | 'base64';
}

export interface PutResponse {
  readonly namespace?: string;
  readonly key?: string;
  readonly version?: number;
  readonly revision?: number;
  readonly create_revision?: number;
  readonly created_at?: string;
  readonly updated_at?: string;
  readonly expires_at?: string;
}

export interface GetRequest {
  readonly namespace?: string;
  readonly key?: string;
  readonly consistency?: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision?: number;
  /** Read the past; 0: the present. */
  readonly revision?: number;
}

export interface GetResponse {
  readonly namespace?: string;
  readonly key?: string;
  readonly value?: string;
  readonly content_type?: string;
  readonly tags?: Readonly<Record<string, string>>;
  readonly version?: number;
  readonly create_revision?: number;
  readonly mod_revision?: number;
  /** Of the store, when it was read. */
  readonly revision?: number;
  readonly created_at?: string;
  readonly updated_at?: string;
  readonly expires_at?: string;
  readonly content_encoding?: string;
  /** The key expires with it. */
  readonly lease?: number;
  /** Of the value: "crc32c:" and 8 hexadecimal digits. */
  readonly checksum?: string;
  /** Of its bytes: without it they are text. */
  readonly encoding?: 'utf8' | 'base64';
}

export interface DeleteRequest {
  readonly namespace?: string;
  readonly key?: string;
  /** A key that is not there is KEY_NOT_FOUND. */
  readonly strict?: boolean;
  readonly conditions?: Conditions;
  readonly idempotency_key?: string;
}

export interface DeleteResponse {
  readonly revision?: number;
  readonly existed?: boolean;
}

export interface PatchRequest {
  readonly namespace?: string;
  readonly key?: string;
  /**
   * JSON text. Objects are merged, null removes a member, and any other value replaces the stored one. The patch, the
   * value and the result have at most 320 KiB each.
   */
  readonly patch: string;
  /** From now on; 0: the key does not expire. Unset: the key keeps its time to live or its lease. */
  readonly ttl_seconds?: number;
  readonly conditions?: Conditions;
  readonly idempotency_key?: string;
}

export interface PatchResponse {
  readonly namespace?: string;
  readonly key?: string;
  readonly version?: number;
  readonly revision?: number;
  readonly create_revision?: number;
  readonly created_at?: string;
  readonly updated_at?: string;
  readonly expires_at?: string;
}

export interface SetTtlRequest {
  readonly namespace?: string;
  readonly key?: string;
  /** From now on; 0: the key does not expire. */
  readonly ttl_seconds: number;
  readonly conditions?: Conditions;
  readonly idempotency_key?: string;
}

export interface SetTtlResponse {
  readonly namespace?: string;
  readonly key?: string;
  readonly version?: number;
  readonly revision?: number;
  readonly create_revision?: number;
  readonly created_at?: string;
  readonly updated_at?: string;
  readonly expires_at?: string;
}

/** One of prefix, start and end is needed. */
export interface DeleteRangeRequest {
  readonly namespace?: string;
  /** Keys that begin with it. */
  readonly prefix?: string;
  /** Of these, those from it on. */
  readonly start?: string;
  /** Of these, those before it. */
  readonly end?: string;
  readonly idempotency_key?: string;
}

export interface DeleteRangeResponse {
  readonly deleted?: number;
  readonly revision?: number;
  /** Above 1: others may have seen the keys go one part after the other. */
  readonly steps?: number;
}

/** A key with its value and metadata. */
export interface Entry {
  readonly namespace?: string;
  readonly key?: string;
  readonly value?: string;
  readonly content_type?: string;
  readonly tags?: Readonly<Record<string, string>>;
  readonly version?: number;
  readonly create_revision?: number;
  readonly mod_revision?: number;
  readonly created_at?: string;
  readonly updated_at?: string;
  readonly expires_at?: string;
  /** The coding that the value is stored in, as in HTTP; empty: it is not compressed. */
  readonly content_encoding?: string;
  /** Of the value: "crc32c:" and 8 hexadecimal digits. */
  readonly checksum?: string;
  /**
   * In a history: "delete" or "expire" when the key was removed at mod_revision, at the time updated_at. Nothing else is
   * set then.
   */
  readonly removed?: string;
  /** The key expires with it. */
  readonly lease?: number;
  /**
   * The value is larger than 320 KiB, and not in this answer: this is its size. A Get of the key has the newest one. When its
   * mod_revision is another, a Get with the revision mod_revision of this entry has this one, as long as history has it.
   */
  readonly omitted_bytes?: number;
  /** Of its bytes: without it they are text. */
  readonly encoding?: 'utf8' | 'base64';
}

export interface ListRequest {
  readonly namespace?: string;
  /** Keys that begin with it; empty: all. */
  readonly prefix?: string;
  /** Of these, those from it on. */
  readonly start?: string;
  /** Of these, those before it. */
  readonly end?: string;
  /** Keys and common prefixes in a page, at most 1,000; 0: 100. A page ends at 4 MiB, too. */
  readonly limit?: number;
  /** next_cursor of the page before, with the same request otherwise. */
  readonly cursor?: string;
  /** From the last key to the first one. */
  readonly reverse?: boolean;
  /** Entries have no more than key, version and mod_revision. */
  readonly keys_only?: boolean;
  /** No entries: how many there are, all pages together. */
  readonly count_only?: boolean;
  /** Read the past; 0: the present. */
  readonly revision?: number;
  readonly consistency?: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision?: number;
  /** Keys that share what comes before the next delimiter after `prefix` are answered once, in `prefixes`. */
  readonly delimiter?: string;
  /** With keys_only: only the first key and each Nth after it, which split the range into parts of N keys. 0: all keys. */
  readonly every?: number;
}

export interface ListResponse {
  readonly entries?: readonly Entry[];
  /** Unset: this was the last page. */
  readonly next_cursor?: string;
  /** What was read. */
  readonly revision?: number;
  readonly count?: number;
  /** Common prefixes, each up to and with its delimiter. */
  readonly prefixes?: readonly string[];
}

export interface NamespacesRequest {
  readonly consistency?: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision?: number;
}

export interface Namespace {
  readonly name?: string;
  readonly keys?: number;
  /** Of keys and their values. */
  readonly bytes?: number;
}

export interface NamespacesResponse {
  readonly namespaces?: readonly Namespace[];
  /** What was read. */
  readonly revision?: number;
}

export interface HistoryRequest {
  readonly namespace?: string;
  readonly key?: string;
  /** Versions in a page, at most 1,000; 0: 100. A page ends at 4 MiB, too. */
  readonly limit?: number;
  /** next_cursor of the page before. */
  readonly cursor?: string;
  readonly consistency?: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision?: number;
}

export interface HistoryResponse {
  readonly entries?: readonly Entry[];
  /** Unset: this was the last page. */
  readonly next_cursor?: string;
  /** History is kept from this revision on: of what was written before, only the version that was current then is left. */
  readonly oldest?: number;
  /** Of the store, when it was read. */
  readonly revision?: number;
}

/** What is older than the age, or has more revisions after it than these, is not kept. */
export interface HistoryStatus {
  /** The oldest revision that can be read. */
  readonly oldest?: number;
  /** When it was written; unset while nothing was dropped. */
  readonly oldest_at?: string;
  /** 0: forever. */
  readonly age_seconds?: number;
  /** 0: unlimited. */
  readonly revisions?: number;
}

export interface RetentionRequest {}

export interface RetentionResponse {
  /** What was current within this time can be read; 0: forever. */
  readonly age_seconds?: number;
  /** At most so many revisions before the present one are kept; 0: unlimited. The last two minutes always are. */
  readonly revisions?: number;
  /** The oldest revision that can be read. */
  readonly oldest?: number;
  /** When it was written; unset while nothing was dropped. */
  readonly oldest_at?: string;
  /** Of the store. */
  readonly revision?: number;
}

/** The most work that one atomic change of several keys may cause. */
export interface WorkLimit {
  /** The limit, in bytes of keys, values and index rows. */
  readonly bytes?: number;
  /** The limit follows the memory of the smallest member. False: an operator has set it. */
  readonly automatic?: boolean;
  /** The highest limit that is safe for the smallest member. */
  readonly safe_bytes?: number;
  /** The member with the least memory, among those that answered. */
  readonly smallest_member?: string;
  /** The memory limit of that member's storage. */
  readonly memory_bytes?: number;
  /** Set if the limit is above the safe one, or a member did not answer. */
  readonly warning?: string;
}

export interface WorkLimitGetRequest {}

export interface WorkLimitGetResponse {
  readonly limit?: WorkLimit;
}

export interface WorkLimitSetRequest {
  /** The new limit, from 16 MiB to 2 GiB. Give either this or `automatic`. */
  readonly bytes?: number;
  /** Lets the limit follow the memory of the smallest member again. */
  readonly automatic?: boolean;
}

export interface WorkLimitSetResponse {
  readonly limit?: WorkLimit;
}

export interface SetRetentionRequest {
  /** At least 120, or 0: forever. */
  readonly age_seconds: number;
  /** 0: unlimited. */
  readonly revisions: number;
}

export interface SetRetentionResponse {
  readonly age_seconds?: number;
  readonly revisions?: number;
  readonly oldest?: number;
  readonly oldest_at?: string;
  readonly revision?: number;
}

export interface CompactRequest {
  /** The oldest one that shall be left. */
  readonly revision: number;
}

export interface CompactResponse {
  /** The oldest revision that can be read now. */
  readonly oldest?: number;
  readonly oldest_at?: string;
  /** Of the store. */
  readonly revision?: number;
}

export interface Change {
  /**
   * "put", "delete" or "expire". After the last two there is no value. A sink also has "reset": drop your copy of its
   * range, whose namespace and prefix are in `namespace` and `key`; the keys as of mod_revision follow.
   */
  readonly type?: string;
  readonly namespace?: string;
  readonly key?: string;
  readonly value?: string;
  readonly content_type?: string;
  readonly content_encoding?: string;
  readonly tags?: Readonly<Record<string, string>>;
  /** Of a put: 1 when it created the key. */
  readonly version?: number;
  readonly create_revision?: number;
  readonly mod_revision?: number;
  readonly expires_at?: string;
  /** The key before the change, where it was asked for and was there. */
  readonly previous?: Entry;
  /** As in an entry: the size of a value that is too large for this answer. */
  readonly omitted_bytes?: number;
  /** Not in a watch: "<cluster>:<revision>:<n>". It is the same whenever the change is read again. */
  readonly id?: string;
  /** Not in a watch: when it happened. */
  readonly time?: string;
  /** Not in a watch: the key expires with this lease. */
  readonly lease?: number;
  /** Not in a watch: the bytes of a key that is not UTF-8, as etcd's API can write it. `key` has U+FFFD in their place. */
  readonly key_base64?: string;
  /** Set on the puts of a live query. Sorting by this opaque text, then by key, gives the order of the index. */
  readonly order?: string;
  /** True on a delete of a live query if the key still exists, but no longer matches. */
  readonly left?: boolean;
  /** Of its bytes: without it they are text. */
  readonly encoding?: 'utf8' | 'base64';
}

export interface ChangesRequest {
  /** `next` of the page before, the id of a change, or a revision. Empty: the present, or the cursor of the sink. */
  readonly after?: string;
  /** Empty: all namespaces. With a prefix: "default". */
  readonly only_namespace?: string;
  /** Only keys that begin with it. Empty: all. */
  readonly prefix?: string;
  /** A sink with the destination "pull", which has its own namespace and prefix. `after` becomes its cursor. */
  readonly sink?: string;
  /** How long to wait for a change if there is none, at most 60 seconds; 0: do not wait. */
  readonly wait_seconds?: number;
  /** Changes in a page, at most 1,000; 0: 1,000. A page may have fewer although more follow. */
  readonly limit?: number;
  /** Needs a limit of 1. The change has its value even if that is above 320 KiB. False: such a value is left out. */
  readonly large_value?: boolean;
}

export interface ChangesResponse {
  /** In the order of their revisions. */
  readonly changes?: readonly Change[];
  /** `after` of the next request. It also moves past changes of other keys. */
  readonly next?: string;
  /** More changes may be there already. */
  readonly more?: boolean;
}

export interface BatchPutEntry {
  readonly key: string;
  readonly value?: string;
  readonly content_type?: string;
  /** 0: the key does not expire. */
  readonly ttl_seconds?: number;
  readonly tags?: Readonly<Record<string, string>>;
  /** 0: the key does not exist. */
  readonly if_version?: number;
  readonly content_encoding?: string;
  /** The key expires with it. 0: it has none. */
  readonly lease?: number;
  /** The key keeps the time to live or the lease that it has. It excludes `ttl_seconds` and `lease`. */
  readonly keep_ttl?: boolean;
  /** Of its bytes: without it they are text. */
  readonly encoding?: 'utf8' | 'base64';
}

export interface BatchPutRequest {
  readonly namespace?: string;
  readonly entries: readonly BatchPutEntry[];
  readonly idempotency_key?: string;
}

export interface BatchPutResult {
  readonly key?: string;
  /** "ok" or "error". */
  readonly status?: string;
  /** Of an error. */
  readonly code?: string;
  readonly detail?: string;
  readonly version?: number;
  readonly create_revision?: number;
  readonly mod_revision?: number;
  readonly created_at?: string;
  readonly updated_at?: string;
  readonly expires_at?: string;
  /** With UNIQUE_VIOLATION: the name of the index. */
  readonly index?: string;
}

export interface BatchPutResponse {
  readonly results?: readonly BatchPutResult[];
  readonly revision?: number;
}

export interface BatchGetRequest {
  readonly namespace?: string;
  readonly keys: readonly string[];
  readonly consistency?: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision?: number;
}

/** What an Entry has, or an error; a key that does not exist is KEY_NOT_FOUND. */
export interface BatchGetResult {
  readonly namespace?: string;
  readonly key?: string;
  readonly value?: string;
  readonly content_type?: string;
  readonly tags?: Readonly<Record<string, string>>;
  readonly version?: number;
  readonly create_revision?: number;
  readonly mod_revision?: number;
  readonly created_at?: string;
  readonly updated_at?: string;
  readonly expires_at?: string;
  readonly content_encoding?: string;
  readonly checksum?: string;
  /** "ok" or "error". */
  readonly status?: string;
  readonly code?: string;
  readonly detail?: string;
  readonly lease?: number;
  readonly omitted_bytes?: number;
  /** Of its bytes: without it they are text. */
  readonly encoding?: 'utf8' | 'base64';
}

export interface BatchGetResponse {
  readonly results?: readonly BatchGetResult[];
  readonly revision?: number;
}

export interface BatchDeleteRequest {
  readonly namespace?: string;
  readonly keys: readonly string[];
  readonly idempotency_key?: string;
}

export interface BatchDeleteResult {
  readonly key?: string;
  /** "ok" or "error". */
  readonly status?: string;
  readonly code?: string;
  readonly detail?: string;
  readonly existed?: boolean;
}

export interface BatchDeleteResponse {
  readonly results?: readonly BatchDeleteResult[];
  readonly revision?: number;
}

/** Of the operation's key; all that are set must hold. */
export interface OperationCondition {
  /** 0: the key does not exist. */
  readonly if_version_match?: number;
  readonly if_revision_match?: number;
  readonly if_exists?: boolean;
  readonly if_value_match?: string;
  /** Of its bytes: without it they are text. */
  readonly encoding?: 'utf8' | 'base64';
}

export interface TransactionOperation {
  readonly type: OperationType;
  readonly key: string;
  readonly value?: string;
  readonly content_type?: string;
  /** 0: the key does not expire. An ADD sets it only when it creates the key. */
  readonly ttl_seconds?: number;
  readonly tags?: Readonly<Record<string, string>>;
  /** Of `operations` only. */
  readonly conditions?: readonly OperationCondition[];
  readonly by?: number;
  readonly content_encoding?: string;
  /** Of a PUT: the key expires with it. 0: it has none. */
  readonly lease?: number;
  /** Of a PUT: the key keeps the time to live or the lease that it has. It excludes `ttl_seconds` and `lease`. */
  readonly keep_ttl?: boolean;
  /** Of its bytes: without it they are text. */
  readonly encoding?: 'utf8' | 'base64';
}

/** Numbers of a missing key are 0; its value compares to nothing. */
export interface Compare {
  readonly key: string;
  readonly target: CompareTarget;
  /** Unspecified: EQUAL. */
  readonly op?: CompareOp;
  /** For VALUE. */
  readonly value?: string;
  /** For all others; for EXISTS 0 or 1. */
  readonly number?: number;
  /** Of its bytes: without it they are text. */
  readonly encoding?: 'utf8' | 'base64';
}

/** At most 512 operations. A value has up to 16 MiB, and all but the values 352 KiB. A list of operations writes a key once at most. */
export interface TransactionRequest {
  readonly namespace?: string;
  readonly operations?: readonly TransactionOperation[];
  readonly compare?: readonly Compare[];
  readonly success?: readonly TransactionOperation[];
  readonly failure?: readonly TransactionOperation[];
  readonly idempotency_key?: string;
}

export interface TransactionResult {
  /** "put", "delete", "get" or "add". */
  readonly type?: string;
  readonly key?: string;
  /** Of a put and an addition. */
  readonly version?: number;
  /** Of a delete. */
  readonly existed?: boolean;
  /** Of an addition. */
  readonly number?: number;
  /** Of a get; unset: there is no such key. */
  readonly entry?: Entry;
}

export interface TransactionResponse {
  /** With `compare`: whether it held. */
  readonly succeeded?: boolean;
  readonly revision?: number;
  /** Of the operations that were carried out, in their order. */
  readonly results?: readonly TransactionResult[];
}

export interface LeaseGrantRequest {
  /** Of all its keys. */
  readonly namespace?: string;
  /** 1 second to 24 hours. */
  readonly ttl_seconds: number;
  readonly idempotency_key?: string;
}

export interface LeaseGrantResponse {
  readonly lease?: number;
  readonly ttl_seconds?: number;
  /** When it expires unless it is renewed. */
  readonly expires_at?: string;
}

export interface LeaseKeepAliveRequest {
  readonly namespace?: string;
  readonly lease: number;
}

export interface LeaseKeepAliveResponse {
  readonly lease?: number;
  readonly ttl_seconds?: number;
  /** When it expires unless it is renewed. */
  readonly expires_at?: string;
}

export interface LeaseGetRequest {
  readonly namespace?: string;
  readonly lease: number;
}

export interface LeaseGetResponse {
  readonly lease?: number;
  readonly ttl_seconds?: number;
  /** When it expires unless it is renewed. */
  readonly expires_at?: string;
  /** At most 1,000. */
  readonly keys?: readonly string[];
  /** Of the store, when it was read. */
  readonly revision?: number;
}

export interface LeaseRevokeRequest {
  readonly namespace?: string;
  readonly lease: number;
  readonly idempotency_key?: string;
}

export interface LeaseRevokeResponse {
  /** Keys that were deleted with it. */
  readonly deleted?: number;
  readonly revision?: number;
}

export interface LockAcquireRequest {
  readonly namespace?: string;
  /** The key that is the lock. */
  readonly name: string;
  /** The lock is released when it expires. */
  readonly lease: number;
  /** What others read of the holder, such as its address. */
  readonly value?: string;
  /** Wait until the lock is free, for most of the time that the request may take. The lease needs its keep-alives meanwhile. */
  readonly wait?: boolean;
  /** Of its bytes: without it they are text. */
  readonly encoding?: 'utf8' | 'base64';
}

export interface LockAcquireResponse {
  readonly name?: string;
  /**
   * The fencing revision: the create_revision of the key while it is held. Compare it in the transactions that the lock
   * guards.
   */
  readonly revision?: number;
}

export interface LockGetRequest {
  readonly namespace?: string;
  readonly name: string;
}

export interface LockGetResponse {
  readonly name?: string;
  readonly value?: string;
  /** The fencing revision of the holder. */
  readonly revision?: number;
  readonly lease?: number;
  /** Of its bytes: without it they are text. */
  readonly encoding?: 'utf8' | 'base64';
}

export interface LockReleaseRequest {
  readonly namespace?: string;
  readonly name: string;
  readonly lease: number;
}

export interface LockReleaseResponse {
  readonly revision?: number;
  /** Whether it was held. */
  readonly existed?: boolean;
}

export interface Index {
  readonly namespace?: string;
  readonly name?: string;
  /** Empty: all keys of the namespace. */
  readonly prefix?: string;
  readonly fields?: readonly string[];
  readonly unique?: boolean;
  /** "building", "ready" or "failed". */
  readonly state?: string;
  /** How many keys it has. A key that lacks one of the fields is not among them. */
  readonly keys?: number;
  /** When ready: the first revision at which it can be read. */
  readonly ready_revision?: number;
  /** When failed: at which keys and why. */
  readonly detail?: string;
  /**
   * When ready: how many keys with its prefix it leaves out, because a field is missing, null or an empty array. Unset
   * also if it was built below feature level 22.
   */
  readonly left_out_keys?: number;
  /**
   * Set if it leaves out all keys with its prefix, which suggests a misspelt field.
   * IndexAdd and IndexGet also name a standby that is too old for the index.
   */
  readonly warning?: string;
}

export interface IndexAddRequest {
  /** Empty: "default". */
  readonly namespace?: string;
  readonly name: string;
  /** It covers the keys that begin with it; empty: all. */
  readonly prefix?: string;
  /**
   * One to three: a JSON pointer to a string such as "/mail", or "number:/age", "boolean:/active" or "tag:team".
   * "nocase:/mail" ignores case. "each:/labels" or "each:number:/scores" indexes the elements of an array.
   */
  readonly fields?: readonly string[];
  /** A write that would give a second key the same values fails with UNIQUE_VIOLATION. */
  readonly unique?: boolean;
}

export interface IndexAddResponse {
  readonly index?: Index;
}

export interface IndexQueryRequest {
  /** Empty: "default". */
  readonly namespace?: string;
  readonly name: string;
  /** The values of the first fields, as text: a number is written as in JSON. None: any values. */
  readonly eq?: readonly string[];
  /** Keys whose next field has at least this value; empty: no bound. */
  readonly from?: string;
  /** Keys whose next field is below this value; empty: no bound. */
  readonly to?: string;
  /** Keys in a page, at most 1,000; 0: 100. A page ends at 4 MiB, too. */
  readonly limit?: number;
  /** next_cursor of the page before, with the same request otherwise. */
  readonly cursor?: string;
  /** From the highest value to the lowest one. */
  readonly reverse?: boolean;
  /** Entries have no more than key, version and mod_revision. */
  readonly keys_only?: boolean;
  /** Read the past; 0: the present. */
  readonly revision?: number;
  readonly consistency?: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision?: number;
  /** Only keys that begin with it, and permissions are needed only for these; empty: all keys of the index. */
  readonly prefix?: string;
  /** Answer with the number of all matching keys, and no entries. */
  readonly count_only?: boolean;
}

export interface IndexQueryResponse {
  readonly entries?: readonly Entry[];
  /** Unset: this was the last page. */
  readonly next_cursor?: string;
  /** What was read. */
  readonly revision?: number;
  /** With count_only: how many keys match. */
  readonly count?: number;
}

export interface TraverseRequest {
  /** Empty: "default". */
  readonly namespace?: string;
  /** Its first field is the node that an edge leaves. */
  readonly index: string;
  /** 1 to 1,000 nodes, as text: a number is written as in JSON. */
  readonly start?: readonly string[];
  /**
   * The field with the node that an edge leads to: a JSON pointer to a string such as "/to", or "number:/to" or "tag:to".
   * "each:/to" follows all elements of an array.
   */
  readonly follow: string;
  /** The most edges between a start and a node, at most 5; 0: 5. */
  readonly depth?: number;
  /** The most nodes in the answer, at most 10,000; 0: 10,000. */
  readonly limit?: number;
  /** Only edges with these values in the further fields of the index. None: all edges. */
  readonly eq?: readonly string[];
  /** Read the past; 0: the present. */
  readonly revision?: number;
  readonly consistency?: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision?: number;
  /** Only edges whose keys begin with it, and permissions are needed only for these; empty: all keys of the index. */
  readonly prefix?: string;
}

export interface GraphNode {
  readonly id?: string;
  /** Number of edges on a shortest path from a start. */
  readonly depth?: number;
  /** The node before it on that path. Unset for a start. */
  readonly parent?: string;
  /** The key of the edge from the parent. Unset for a start. */
  readonly edge?: string;
}

export interface TraverseResponse {
  /** Each once, by depth. The starts come first. */
  readonly nodes?: readonly GraphNode[];
  /** More nodes can be reached, or may be. */
  readonly truncated?: boolean;
  /** "depth", "limit", "size" (of the answer) or "time". Unset: it is not truncated. */
  readonly truncated_by?: string;
  /** Number of edges that were looked at. */
  readonly edges?: number;
  /** Those of them that have no node in the field `follow`. */
  readonly skipped_edges?: number;
  /** Says why nodes may be missing: it names the first skipped edge, and the keys that the index leaves out. */
  readonly warning?: string;
  /** What was read. */
  readonly revision?: number;
  /**
   * How many keys the index leaves out at present, because they lack one of its fields. They are never followed. Unset if
   * `prefix` selects a part of the index, or if that was built below feature level 22.
   */
  readonly left_out_keys?: number;
}

export interface IndexGetRequest {
  /** Empty: "default". */
  readonly namespace?: string;
  readonly name: string;
}

export interface IndexGetResponse {
  readonly index?: Index;
}

export interface IndexListRequest {}

export interface IndexListResponse {
  /** By namespace and name. */
  readonly indexes?: readonly Index[];
}

export interface IndexRemoveRequest {
  /** Empty: "default". */
  readonly namespace?: string;
  readonly name: string;
}

export interface IndexRemoveResponse {
  readonly existed?: boolean;
}

export interface UsageRequest {
  readonly namespace?: string;
  /** Keys that begin with it; empty: all. */
  readonly prefix?: string;
  /** A folder ends with the first one after `prefix`; empty: each key is a group. */
  readonly delimiter?: string;
  /** Of groups, at most 1,000; 0: 100. */
  readonly limit?: number;
  /** Read the past; 0: the present. */
  readonly revision?: number;
  /** If time runs short, answer for the keys so far, with next_cursor. Otherwise that is DEADLINE_EXCEEDED. */
  readonly paged?: boolean;
  /** next_cursor of the page before, with the same request otherwise. */
  readonly cursor?: string;
  readonly consistency?: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision?: number;
}

/** A folder, or a key that is in none. */
export interface UsageGroup {
  /** The key, or what the keys of the folder begin with. */
  readonly name?: string;
  readonly folder?: boolean;
  readonly keys?: number;
  readonly bytes?: number;
}

export interface UsageResponse {
  /** Of all groups, also those beyond the limit. */
  readonly keys?: number;
  /** Of keys and values, as a quota counts them. */
  readonly bytes?: number;
  /** The largest first. */
  readonly groups?: readonly UsageGroup[];
  readonly revision?: number;
  /** Of a paged scan that is not complete. Each group is in one page, and the totals of all pages add up. */
  readonly next_cursor?: string;
}

export interface AggregateRequest {
  readonly namespace?: string;
  /** Keys that begin with it; empty: all. */
  readonly prefix?: string;
  /** A JSON pointer to a number, such as "/price". Empty: the whole value, or with group_by only counts. */
  readonly field?: string;
  /** A JSON pointer to a string, an integer or a boolean; empty: no groups. There may be 1,000 groups. */
  readonly group_by?: string;
  /** Read the past; 0: the present. */
  readonly revision?: number;
  /** If time runs short, answer for the keys so far, with next_cursor. Otherwise that is DEADLINE_EXCEEDED. */
  readonly paged?: boolean;
  /** next_cursor of the page before, with the same request otherwise. */
  readonly cursor?: string;
  readonly consistency?: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision?: number;
}

export interface AggregateGroup {
  /** What its values have at group_by, as JSON: a string has its quotes. */
  readonly group?: string;
  readonly count?: number;
  readonly sum?: number;
  readonly min?: number;
  readonly max?: number;
}

export interface SkippedKeys {
  /** not_json, too_deep, duplicate_member, large, compressed, no_field, not_a_number or no_group. */
  readonly reason?: string;
  readonly keys?: number;
  readonly first_key?: string;
}

export interface AggregateResponse {
  /** The values that were counted. Without a number, sum, min and max are unset. */
  readonly count?: number;
  readonly sum?: number;
  readonly min?: number;
  readonly max?: number;
  readonly groups?: readonly AggregateGroup[];
  /** The keys that are not in the figures. */
  readonly skipped?: readonly SkippedKeys[];
  readonly revision?: number;
  /** Of a paged scan that is not complete. The figures are those of this page. */
  readonly next_cursor?: string;
}

export interface HotKeysRequest {
  /** Empty: all namespaces. */
  readonly only_namespace?: string;
  /** At most 100; 0: 20. */
  readonly limit?: number;
}

/** Under load, the numbers are estimates from samples. */
export interface HotKey {
  readonly namespace?: string;
  readonly key?: string;
  readonly reads?: number;
  readonly writes?: number;
}

export interface HotKeysResponse {
  /** The requests of other gateways are not counted. */
  readonly gateway?: string;
  /** The time that the figures cover. */
  readonly seconds?: number;
  /** The hottest first. Only keys that the caller may list. */
  readonly keys?: readonly HotKey[];
}

export interface SampleInput {
  /** Milliseconds since 1970; 0 is refused. */
  readonly time_ms: number;
  readonly value: number;
  /** It is stored beside earlier samples with the same time; false: it replaces them. */
  readonly keep_others?: boolean;
}

export interface SeriesAppendRequest {
  readonly namespace?: string;
  /** 1 to 256 bytes. The first append creates the series. */
  readonly name?: string;
  /** In any order. A sample replaces an earlier one with the same time. */
  readonly samples?: readonly SampleInput[];
  /** How long these samples are kept, from now on; 0: they do not expire. */
  readonly retention_seconds?: number;
  readonly idempotency_key?: string;
}

export interface SeriesAppendResponse {
  readonly revision?: number;
  /** Confirms keep_others, which a gateway of version 0.2.0 skips over gRPC. Unset if no sample had it. */
  readonly kept_others?: boolean;
  /** A warning that a time looks like seconds. The sample is stored all the same, in 1970. */
  readonly warning?: string;
}

/** One of from and to is needed. */
export interface SeriesDeleteRequest {
  readonly namespace?: string;
  readonly name?: string;
  /** Milliseconds since 1970 (13 digits, or 0), or a time with its zone in ISO 8601; unset: from the first sample. */
  readonly from?: string;
  /** The same, and excluded; unset: up to the last sample. */
  readonly to?: string;
}

export interface SeriesDeleteResponse {
  /** The number of stored samples, including those that later appends had replaced. */
  readonly deleted?: number;
  readonly revision?: number;
}

export interface SeriesGetRequest {
  readonly namespace?: string;
  /** A series that does not exist has no samples. */
  readonly name?: string;
  /** Milliseconds since 1970, or a time with its zone in ISO 8601; empty: from the first sample. */
  readonly from?: string;
  /** The same, and excluded; empty: up to the last sample. */
  readonly to?: string;
  /** The length of a bucket, such as "5m"; empty: samples come as they are. */
  readonly step?: string;
  /** It needs a step. Without it: avg. */
  readonly aggregate?: SeriesAggregate;
  /** Samples or buckets in a page, at most 10,000; 0: 1,000. */
  readonly limit?: number;
  /** next_cursor of the page before, with the same request otherwise. */
  readonly cursor?: string;
  /** Read the past; 0: the present. */
  readonly revision?: number;
  readonly consistency?: Consistency;
  /** Wait until the store has reached it; 0: do not wait. */
  readonly min_revision?: number;
  /** Newest first; false: oldest first. */
  readonly reverse?: boolean;
}

export interface Sample {
  /** Milliseconds since 1970. Of a bucket: its start, a multiple of the step. */
  readonly time_ms?: number;
  readonly value?: number;
}

export interface SeriesGetResponse {
  /** In order of time. Buckets without a sample are left out. */
  readonly samples?: readonly Sample[];
  readonly revision?: number;
  /** Unset on the last page. */
  readonly next_cursor?: string;
  /** Confirms reverse, which a gateway of version 0.2.0 skips over gRPC. Unset: the oldest sample is first. */
  readonly reversed?: boolean;
  /** A warning that from or to looks like seconds. It is read as milliseconds all the same. */
  readonly warning?: string;
}

/** The limits of a namespace, and its usage. History does not count. */
export interface Schema {
  readonly namespace?: string;
  readonly prefix?: string;
  /** 1, 2, 3… */
  readonly version?: number;
  /** The oldest version that is kept. */
  readonly oldest_version?: number;
  /** "backward", "forward", "full" or "none". */
  readonly compatibility?: string;
  /** JSON Schema, as JSON text. Unset in a list. */
  readonly schema?: string;
  /** Only in the answer to SchemaSet: what is not enforced, and what the change puts at risk. */
  readonly warnings?: readonly string[];
}

/** The first reason why a value does not match a schema. */
export interface SchemaViolation {
  readonly key?: string;
  /** Of the schema. */
  readonly prefix?: string;
  /** Of the schema. 0: a proposed one. */
  readonly version?: number;
  /** JSON pointer into the value. Empty: the whole value. */
  readonly pointer?: string;
  readonly detail?: string;
}

export interface SchemaSetRequest {
  /** Empty: "default". */
  readonly namespace?: string;
  /** Empty: the whole namespace. */
  readonly prefix?: string;
  /** JSON Schema 2020-12 or draft 7, as JSON text. */
  readonly schema: string;
  /** The rule for this change and later ones: "backward", "forward", "full" or "none". Empty: as before, at first "backward". */
  readonly compatibility?: string;
  /** The version that the schema must have now. 0: there must be none. Unset: any. */
  readonly if_version?: number;
  /** Skips the comparison with the previous version, for this change only. False: the rule applies. */
  readonly force?: boolean;
}

export interface SchemaSetResponse {
  readonly schema?: Schema;
}

export interface SchemaGetRequest {
  /** Empty: "default". */
  readonly namespace?: string;
  /** Empty: the whole namespace. */
  readonly prefix?: string;
  /** 0: the newest. */
  readonly version?: number;
}

export interface SchemaGetResponse {
  readonly schema?: Schema;
}

export interface SchemaListRequest {
  /** Empty: "default". */
  readonly namespace?: string;
}

export interface SchemaListResponse {
  /** By prefix. */
  readonly schemas?: readonly Schema[];
}

export interface SchemaCheckRequest {
  /** Empty: "default". */
  readonly namespace?: string;
  /** Empty: the whole namespace. */
  readonly prefix?: string;
  /** A proposed JSON Schema, as JSON text. Empty: the schema of the prefix. */
  readonly schema?: string;
  /** next_cursor of the previous page. Empty: the first page. */
  readonly cursor?: string;
}

export interface SchemaCheckResponse {
  /** Number of values in this page. */
  readonly checked?: number;
  /** By key, at most 1,000. */
  readonly violations?: readonly SchemaViolation[];
  /** Unset: this is the last page. */
  readonly next_cursor?: string;
  /** The revision that this page has read. */
  readonly revision?: number;
  /** What is not enforced of a proposed schema. */
  readonly warnings?: readonly string[];
}

export interface SchemaValidateRequest {
  /** Empty: "default". */
  readonly namespace?: string;
  readonly key: string;
  readonly value: string;
  /** Of its bytes: without it they are text. */
  readonly encoding?: 'utf8' | 'base64';
}

export interface SchemaValidateResponse {
  /** Whether a schema applies to the key. */
  readonly has_schema?: boolean;
  /** Unset: the value matches. */
  readonly violation?: SchemaViolation;
}

export interface SchemaDeleteRequest {
  /** Empty: "default". */
  readonly namespace?: string;
  /** Empty: the whole namespace. */
  readonly prefix?: string;
}

export interface SchemaDeleteResponse {
  readonly existed?: boolean;
}

export interface Quota {
  readonly namespace?: string;
  /** Unset: unlimited. */
  readonly keys?: number;
  /** Of keys and values. Unset: unlimited. */
  readonly bytes?: number;
  readonly used_keys?: number;
  readonly used_bytes?: number;
  /** What large values that are still arriving will add. It counts against `bytes`, too. */
  readonly upload_bytes?: number;
  /** Of the tighter limit. Above 100 if the quota is below the usage. */
  readonly used_percent?: number;
  /** The keys that were there before the quota are still being counted. Until then nothing is refused. */
  readonly counting?: boolean;
  /** Set while it is counting, from 80 % on, and if the usage could not be read. */
  readonly warning?: string;
}

export interface QuotaSetRequest {
  readonly namespace: string;
  /** The most keys that it may have. Unset: unlimited. 0 allows none. */
  readonly keys?: number;
  /** The most bytes of keys and values that it may have. Unset: unlimited. At least one of the limits is needed. */
  readonly bytes?: number;
}

export interface QuotaSetResponse {
  readonly quota?: Quota;
}

export interface QuotaGetRequest {
  readonly namespace: string;
}

export interface QuotaGetResponse {
  readonly quota?: Quota;
}

export interface QuotaListRequest {}

export interface QuotaListResponse {
  /** By namespace. */
  readonly quotas?: readonly Quota[];
}

export interface QuotaDeleteRequest {
  readonly namespace: string;
}

export interface QuotaDeleteResponse {
  readonly existed?: boolean;
}

export interface Sink {
  readonly name?: string;
  readonly destination?: string;
  /** Empty: all namespaces. */
  readonly only_namespace?: string;
  readonly prefix?: string;
  /** "stop" or "resync". */
  readonly on_gap?: string;
  /** It carries only what this principal may read. */
  readonly owner?: string;
  readonly reader?: string;
  /** "running", "snapshot", "waiting" (for a gateway), "paused", "failing", "blocked", "denied" or "lost". */
  readonly state?: string;
  /** Why it does not deliver, and what to do. */
  readonly detail?: string;
  /** Every change up to this revision is delivered. */
  readonly cursor?: number;
  /** Revisions after the cursor, of any key. */
  readonly lag?: number;
  /** The gateway that delivers it. */
  readonly gateway?: string;
  /** When it last sent the present keys in place of changes that it had not delivered. */
  readonly resynced_at?: string;
  /** It has not sent all keys of a snapshot yet, whatever its state is. Absent otherwise. */
  readonly in_snapshot?: boolean;
  /** When a reader last asked a pull sink for changes, exact to a minute. Unset if none has. */
  readonly read_at?: string;
}

export interface SinkAddRequest {
  readonly name: string;
  /** The name of an entry of `sinks.destinations` in the configuration of the gateways, or "pull". */
  readonly destination: string;
  /** Empty: all namespaces. With a prefix: "default". */
  readonly only_namespace?: string;
  /** Only keys that begin with it. Empty: all. */
  readonly prefix?: string;
  /** Sends "reset" and the present keys first. */
  readonly snapshot?: boolean;
  /** Begins after this cursor or revision. Empty: now. */
  readonly after?: string;
  /** If changes are gone before it has delivered them: "stop", or "resync" with "reset" and the present keys. Empty: "stop". */
  readonly on_gap?: string;
  /** Of "pull": a principal that may read it without cluster:write. Empty: none. */
  readonly reader?: string;
}

export interface SinkAddResponse {
  readonly sink?: Sink;
}

export interface SinkGetRequest {
  readonly name: string;
}

export interface SinkGetResponse {
  readonly sink?: Sink;
}

export interface SinkListRequest {}

export interface SinkListResponse {
  /** By name. */
  readonly sinks?: readonly Sink[];
  /** The destinations that this gateway has. */
  readonly destinations?: readonly string[];
}

export interface SinkPauseRequest {
  readonly name: string;
}

export interface SinkPauseResponse {
  readonly sink?: Sink;
}

export interface SinkResumeRequest {
  readonly name: string;
  /** Begins again with "reset" and the present keys. */
  readonly resync?: boolean;
  /** Continues after this cursor, id or revision, and skips what is before. Empty: after its own cursor. */
  readonly after?: string;
}

export interface SinkResumeResponse {
  readonly sink?: Sink;
}

export interface SinkRemoveRequest {
  readonly name: string;
}

export interface SinkRemoveResponse {
  readonly existed?: boolean;
}

export interface KnownPeer {
  readonly cluster?: string;
  readonly lineage?: number;
  readonly turn?: number;
  /** Identifies a revision that was copied from it. Empty: none. */
  readonly fingerprint?: string;
}

/** What a change of the role would do now. Each item is a sentence. */
export interface MirrorPlan {
  readonly waits_for?: readonly string[];
  readonly would_lose?: readonly string[];
}

export interface Mirror {
  /** "primary", "demoted", "standby" or "edge". Only a primary takes writes. */
  readonly role?: string;
  /** Of a standby or an edge: "following", "copying" (all keys), "waiting" (for a gateway) or "failing". */
  readonly state?: string;
  /** What an operator should know, and what to do. */
  readonly detail?: string;
  /** Revisions of the source that it has heard of and not copied. */
  readonly lag?: number;
  /** Milliseconds since it last had all writes of its source. Absent: it never had. */
  readonly age_ms?: number;
  /** A copy of all keys is under way: it has no state that its source had. */
  readonly is_incomplete?: boolean;
  /** The cluster that it follows, or followed until its promotion. */
  readonly source?: string;
  /** Every revision of the source up to this one is copied. */
  readonly cursor?: number;
  /** After a forced promotion, and of a demoted store: the first revision of the former primary that may not be copied. */
  readonly lost_from?: number;
  /** The range of an edge. */
  readonly only_namespace?: string;
  readonly prefix?: string;
  /** The gateway that copies. */
  readonly gateway?: string;
  /** When it took its role. */
  readonly changed_at?: string;
  /** The first 13 digits of this cluster's id. */
  readonly cluster?: string;
  /** Rises when this store starts over, as by a restore. */
  readonly lineage?: number;
  readonly source_lineage?: number;
  /** Rises with every change of the role, and of the gateway that copies. */
  readonly turn?: number;
  /** Its own revision when it took its role. */
  readonly changed_revision?: number;
  /** What it last learned of the other region while it was no primary. Two primaries decide by this which one yields. */
  readonly known_peer?: KnownPeer;
  /** Only in the answer to a request with `dry_run`. */
  readonly plan?: MirrorPlan;
}

export interface MirrorStatusRequest {}

export interface MirrorStatusResponse {
  readonly mirror?: Mirror;
}

export interface MirrorFollowRequest {
  /** Replaces the keys of a demoted store or a mirror, even if the peer lacks their writes. */
  readonly discard?: boolean;
  /** For a demoted store: changes nothing, and answers with the users, roles and definitions that differ at the peer. */
  readonly dry_run?: boolean;
}

export interface MirrorFollowResponse {
  readonly mirror?: Mirror;
}

export interface MirrorPromoteRequest {
  /** Does not ask the source: for one that is lost. Its last writes may be missing. */
  readonly force?: boolean;
  /** With force: even within a copy of all keys. */
  readonly incomplete?: boolean;
  /** Changes nothing, and answers with what it would wait for or lose now. */
  readonly dry_run?: boolean;
  /** Without force: does not wait for sinks. Those with a backlog are paused here, and need a resync. */
  readonly skip_sinks?: boolean;
}

export interface MirrorPromoteResponse {
  readonly mirror?: Mirror;
}

export interface MirrorDemoteRequest {
  /** Only if this is the cluster with these first 13 digits. Empty: any. */
  readonly if_cluster?: string;
}

export interface MirrorDemoteResponse {
  readonly mirror?: Mirror;
}

export interface FailoverStatusRequest {}

export interface FailoverStatusResponse {
  /** False: this gateway has no `failover.witness`, and the other fields are unset. */
  readonly enabled?: boolean;
  /** This gateway holds a promise that its region is the primary. */
  readonly serving?: boolean;
  /** "ok", or what is wrong with the other region. */
  readonly peer?: string;
  /** "ok", or why the witness cannot decide a failover. */
  readonly witness?: string;
  /** "primary", "demoted", "standby", or "copying": a standby whose first copy is not complete. */
  readonly role?: string;
  /** "new", "taking-over", "established" (it may serve) or "yielded" (it never serves again). */
  readonly phase?: string;
  /** The first 13 digits of the id of this cluster, and of the one that it follows or has followed. */
  readonly cluster?: string;
  readonly source?: string;
  /** A standby has a higher one than its source. */
  readonly generation?: number;
  /** The random name of the two regions, and the times with which they were paired. */
  readonly pair?: string;
  readonly promise_ms?: number;
  readonly wait_ms?: number;
  /** The id of the lock that this region accepts, and how many it has accepted. */
  readonly lock?: string;
  readonly lock_serial?: number;
}

export interface MirrorReadRequest {
  /** The first 13 digits of the id of the cluster that asks. */
  readonly mirror: string;
  /** The source that it expects. Empty: the answer only says who this is. */
  readonly source?: string;
  readonly lineage?: number;
  /** The range of an edge. Both empty: a standby, which also gets users and definitions. */
  readonly only_namespace?: string;
  readonly prefix?: string;
  /** `next` of the page before. Empty: a copy of all keys begins. */
  readonly position?: string;
  /**
   * History is held from here on, and settings are compared. Absent: neither.
   * Without `source` it asks for the settings and rules, and holds nothing.
   */
  readonly acknowledged?: number;
  /** Of the last answers that had them. */
  readonly access?: number;
  readonly digest?: string;
  /** The feature level of the mirror. */
  readonly level?: number;
  /** Of the last page that had one. CONDITION_FAILED if the history of the source has no such revision. */
  readonly fingerprint?: string;
}

export interface MirrorReadResponse {
  readonly source?: string;
  readonly lineage?: number;
  readonly revision?: number;
  /** Items of keys and changes, in base64. Each part fits one command. */
  readonly parts?: readonly string[];
  readonly next?: string;
  /** The page ends before `revision`. */
  readonly more?: boolean;
  /** The access rules in base64, and their revision, if the mirror has others. */
  readonly access?: number;
  readonly rules?: string;
  /** Items of the definitions and the retention in base64, and their digest, if the mirror has others. */
  readonly digest?: string;
  readonly settings?: string;
  /** The turn in which the source was demoted, if the mirror has everything with this page. Otherwise 0. */
  readonly drained?: number;
  /** The source asks for credentials although it has no users. */
  readonly needs_protection?: boolean;
  /** As in the status of the source. */
  readonly turn?: number;
  /** Identifies the last revision of this page. */
  readonly fingerprint?: string;
  /** Only without `source`, from a primary: "<cluster>/<lineage>" of the store that it has replaced. */
  readonly predecessor?: string;
}

export interface ActiveNamespace {
  readonly namespace?: string;
  /** "active", "catching-up", "waiting" (for a gateway), "failing" or "stopped". */
  readonly state?: string;
  /** What an operator should know, and what to do. */
  readonly detail?: string;
  /** Milliseconds since this region last had all writes of the other one. Absent: it never had. */
  readonly age_ms?: number;
  /** Keys whose last write the other region has not acknowledged. */
  readonly backlog?: number;
  /** Writes of the other region that met such a key. One of the two writes was discarded. */
  readonly conflicts?: number;
  /** The cluster of the other region. */
  readonly peer?: string;
  /** The gateway that pulls its writes. */
  readonly gateway?: string;
}

export interface ActiveAddRequest {
  readonly namespace: string;
}

export interface ActiveAddResponse {
  readonly active?: ActiveNamespace;
}

export interface ActiveListRequest {}

export interface ActiveListResponse {
  /** By name. */
  readonly namespaces?: readonly ActiveNamespace[];
}

export interface ActiveRemoveRequest {
  readonly namespace: string;
}

export interface ActiveRemoveResponse {
  readonly existed?: boolean;
}

export interface ActiveReadRequest {
  /** Empty: "default". */
  readonly namespace?: string;
  /** The first 13 digits of the id of the cluster that asks. */
  readonly cluster: string;
  /** `next` of the last page. Empty: it only asks whether the namespace has keys. */
  readonly position?: string;
  /** CONDITION_FAILED unless this cluster answers. Empty: any. */
  readonly if_cluster?: string;
}

export interface ActiveReadResponse {
  /** The cluster that answers. */
  readonly cluster?: string;
  /** Only in the answer to a request without a position. */
  readonly has_keys?: boolean;
  /** In base64. Each is one command of the store that asks. */
  readonly parts?: readonly string[];
  readonly next?: string;
  /** There are writes after these. */
  readonly more?: boolean;
  /** Unix time in milliseconds, by the clock of the gateway that answers. */
  readonly time_ms?: number;
}

export interface StatusRequest {}

export interface LogStatus {
  readonly first_index?: number;
  readonly last_index?: number;
  readonly bytes?: number;
}

export interface StorageStatus {
  readonly applied_index?: number;
  readonly durable_index?: number;
  readonly healthy?: boolean;
  readonly keys?: number;
  readonly bytes?: number;
  /** Chain of the log up to applied_index: equal wherever the index is. */
  readonly chain?: number;
  /** Why the storage is not healthy, if that is known. The codes are those of MemberStatus. */
  readonly fault?: string;
  /** Host name of the machine of the storage. */
  readonly host?: string;
}

export interface MemberStatus {
  readonly node?: string;
  readonly role?: string;
  readonly raft_state?: string;
  readonly match_index?: number;
  readonly healthy?: boolean;
  readonly log?: LogStatus;
  readonly storage?: StorageStatus;
  /** As in Member. The host of the node that answers may be 0.0.0.0 or [::], until another node has reached it. */
  readonly address?: string;
  /**
   * Why the consensus is not healthy, if that is known: "disk-stalled", "disk-failing", "disk-full", "directory-missing",
   * "directory-replaced", or "stuck" (it answers, but makes no progress).
   */
  readonly fault?: string;
  /** Host name of the machine of the consensus, as last reported to this gateway. Unset for versions before 0.4.0. */
  readonly host?: string;
}

export interface GroupStatus {
  readonly group?: string;
  readonly term?: number;
  readonly leader?: string;
  readonly commit_index?: number;
  readonly members?: readonly MemberStatus[];
}

export interface GatewayStatus {
  readonly name?: string;
  readonly healthy?: boolean;
}

export interface NatsStatus {
  readonly version?: string;
  readonly jetstream?: boolean;
  readonly connected?: boolean;
}

/** One resource of a node: how much of it is used, and how much will be. */
export interface Capacity {
  readonly node?: string;
  /** "storage", in bytes of its disk, or "requests", in a second. */
  readonly resource?: string;
  /** "ok", "warning" or "critical": the highest threshold that is reached. */
  readonly level?: string;
  readonly used?: number;
  readonly limit?: number;
  readonly used_percent?: number;
  readonly warning_percent?: number;
  readonly critical_percent?: number;
  /** As "10GB/month" or "15%/quarter"; unset while it is not known. */
  readonly growth?: string;
  /** How far the projection goes. */
  readonly horizon_days?: number;
  /** What is used then; unset while growth is not known. */
  readonly projected?: number;
  /** Unset if that is not known, or after the horizon. */
  readonly warning_in_days?: number;
  readonly critical_in_days?: number;
}

export interface BackupNodeTrouble {
  readonly node?: string;
  readonly code?: string;
  readonly message?: string;
  /** What to do. */
  readonly remedy?: string;
}

export interface BackupStatus {
  /** Whether a backup service runs. */
  readonly running?: boolean;
  readonly node?: string;
  /** Nodes that take over when it is removed or lost. */
  readonly standby?: readonly string[];
  /** The nodes that have trouble with a backup destination. One that could not make backups is not in `standby`. */
  readonly troubles?: readonly BackupNodeTrouble[];
}

/** How a storage divides its memory at present. */
export interface Tuning {
  readonly node?: string;
  /** What memtables and the block cache share. */
  readonly pool_bytes?: number;
  /** What the block cache may hold. */
  readonly block_cache_bytes?: number;
  /** The rest: memtables, and the buffers of a flush or a merge. */
  readonly write_bytes?: number;
}

/** What a node did not report is unset. */
export interface StatusResponse {
  readonly cluster_id?: string;
  readonly cluster?: string;
  readonly revision?: number;
  readonly groups?: readonly GroupStatus[];
  readonly gateways?: readonly GatewayStatus[];
  readonly features_off?: readonly string[];
  readonly version?: string;
  /** Unset without a nats-server. */
  readonly nats?: NatsStatus;
  /**
   * What the data may hold. It rises by itself once every process of the cluster is new enough; the version
   * before can read it no more then.
   */
  readonly feature_level?: number;
  /** Processes that are too old for it to rise, or may be, by name. */
  readonly upgrade_pending?: readonly string[];
  /** How much history there is, and by which rule it is dropped. */
  readonly history?: HistoryStatus;
  /** Of each node that answers: its disk, and its requests. */
  readonly capacity?: readonly Capacity[];
  /** Gateways that serve anyone while others of the cluster ask for credentials, by name. */
  readonly open_gateways?: readonly string[];
  /** Which node makes backups. Unset for a single node without backups, and where the backup service is a process of its own. */
  readonly backups?: BackupStatus;
  /** What this gateway and the members send beyond their machine without encryption, one sentence each. */
  readonly plain_traffic?: readonly string[];
  /** The 20 quotas of which most is used, the fullest first. */
  readonly quotas?: readonly Quota[];
  /** Warnings about wrong clocks, master keys, certificates, host names without an answer, nats-servers, and unfinished imports. */
  readonly warnings?: readonly string[];
  /** Unset unless the gateway has `mirror.peer` or `follow`. */
  readonly mirror?: Mirror;
  /** Whether this gateway serves, and what it knows of the other region and the witness. Unset without `failover.witness`. */
  readonly failover?: string;
  /** Empty unless the gateway has `mirror.peer`. */
  readonly active?: readonly ActiveNamespace[];
  /** Of each node that answers and has `tuning: auto`. */
  readonly tuning?: readonly Tuning[];
}

export interface AdviceRequest {}

export interface Finding {
  /** "other-store", "second-store", "memory-limit", "slow-fsync", "busy-thread", "cache-misses", "history-size" or "hot-key". */
  readonly rule?: string;
  /** Unset if it is about the whole cluster. */
  readonly node?: string;
  /** What was measured. */
  readonly evidence?: string;
  /** What to change: mostly an option of the configuration. */
  readonly option?: string;
  /** What to change it to. */
  readonly value?: string;
  /** How to do that. */
  readonly remedy?: string;
}

export interface AdviceResponse {
  /** The most urgent first. */
  readonly findings?: readonly Finding[];
  /** Services that did not answer or are too old for some rules, one sentence each. */
  readonly unchecked?: readonly string[];
}

export interface MetricsRequest {}

/** Durations are in microseconds, within a tenth, and unset without requests. */
export interface RequestFigures {
  readonly count?: number;
  /** Those that failed by a fault of the store, or because it was overloaded. */
  readonly errors?: number;
  readonly p50_us?: number;
  readonly p95_us?: number;
  readonly p99_us?: number;
  readonly max_us?: number;
}

/** See RequestFigures. */
export interface OperationFigures {
  /** As in the metric kvstore_request_duration_seconds. */
  readonly op?: string;
  readonly count?: number;
  readonly errors?: number;
  readonly p50_us?: number;
  readonly p95_us?: number;
  readonly p99_us?: number;
  readonly max_us?: number;
}

/** See RequestFigures. */
export interface SecondFigures {
  /** Its beginning. */
  readonly at?: string;
  readonly count?: number;
  readonly errors?: number;
  readonly p50_us?: number;
  readonly p95_us?: number;
  readonly p99_us?: number;
  readonly max_us?: number;
}

/** What a node did not report, or had nothing to measure of, is unset. */
export interface NodeFigures {
  readonly node?: string;
  /** That it has won. */
  readonly elections?: number;
  /** Committed entries that its log lacks now. */
  readonly log_lag?: number;
  /** While it led: from the arrival of writes until a majority had them on disk. */
  readonly commit_p99_us?: number;
  /** What its disk took to make the log durable. */
  readonly fsync_p99_us?: number;
  /** Committed entries that its storage has not applied now. */
  readonly apply_lag?: number;
  /** Commands that its storage has applied. */
  readonly writes?: number;
  /** Reads that its storage has answered. */
  readonly reads?: number;
  /** Of the cache of blocks. */
  readonly cache_hit_percent?: number;
  readonly compactions?: number;
  /** Of its consensus and storage; 100 is one core. */
  readonly cpu_percent?: number;
  /** Of these processes, now. */
  readonly memory_bytes?: number;
}

/** Of the nodes that answer now. A figure is absent if none of them has measured it since its start. */
export interface MinuteFigures {
  /** Its beginning. */
  readonly at?: string;
  /** Reads that the storages have answered. */
  readonly reads?: number;
  /** Commands that were applied. */
  readonly writes?: number;
  /** From the arrival of writes at the leader until a majority had them on disk. */
  readonly commit_p99_us?: number;
  /** What the slowest disk took to make the log durable. */
  readonly fsync_p99_us?: number;
}

export interface MetricsResponse {
  /** The gateway whose requests these are. */
  readonly gateway?: string;
  /** The end of the minute. */
  readonly at?: string;
  /** All of them, but for administrative ones and those that wait for other clients. */
  readonly requests?: RequestFigures;
  /** Each operation that was asked for. */
  readonly operations?: readonly OperationFigures[];
  /** The same as requests for each of the last 60 whole seconds, the oldest first. */
  readonly seconds?: readonly SecondFigures[];
  readonly nodes?: readonly NodeFigures[];
  /** The whole cluster in each of the last 60 whole minutes, the oldest first. */
  readonly minutes?: readonly MinuteFigures[];
}

export interface Member {
  readonly node?: string;
  /** "voter" or "learner". */
  readonly role?: string;
  /** "joining": a learner that will vote; "leaving": a voter until the change is committed. */
  readonly change?: string;
  readonly priority?: number;
  readonly match_index?: number;
  readonly healthy?: boolean;
  /** Its priority is higher than the leader's, and leadership goes to it after so long if it keeps up until then. */
  readonly leads_in_seconds?: number;
  /**
   * Why it does not lead, although its priority is higher than the leader's: "silent" (it does not answer), "lags",
   * "disk-full" (also for other faults of its disk) or "learner".
   */
  readonly held_back?: string;
  /** Where it accepts links from other nodes, as host:port. Unset in a cluster with nats-servers, and for a node alone. */
  readonly address?: string;
}

export interface Members {
  readonly term?: number;
  readonly leader?: string;
  /** Of the log's entry that holds this configuration; 0: the cluster was founded with it. */
  readonly configuration_index?: number;
  readonly members?: readonly Member[];
  /** Only after a removal: what the cluster has lost with the member, such as its backups. */
  readonly warning?: string;
}

export interface MemberListRequest {}

export interface MemberListResponse {
  readonly members?: Members;
}

export interface MemberCanStopRequest {
  readonly node: string;
}

export interface MemberCanStopResponse {
  /** True if the cluster goes on serving without the node. */
  readonly can_stop?: boolean;
  /** Why the node must not be stopped, as sentences. Empty if it may be. */
  readonly reasons?: readonly string[];
  /** Consequences that do not forbid the stop, such as a pause of the backups. */
  readonly warnings?: readonly string[];
}

export interface MemberAddRequest {
  readonly node: string;
}

export interface MemberAddResponse {
  readonly members?: Members;
}

export interface InitRequest {}

export interface InitResponse {
  /** False: a store existed already, and nothing was changed. */
  readonly founded?: boolean;
  /** Set if other nodes have yet to join the new store, which restarts for that: the number of members that it will have. */
  readonly members?: number;
}

export interface InviteRequest {
  /** Of X25519, as SubjectPublicKeyInfo in base64. The secret of the cluster is encrypted for it. */
  readonly public_key: string;
}

export interface InviteResponse {
  /** Nothing else has had this name. */
  readonly node?: string;
  readonly cluster?: string;
  /** The node that answers. */
  readonly inviter?: string;
  /** Where each node accepts links, as node-1=10.0.0.1:4300. That of the inviter may have no host: it is where this answer came from. */
  readonly peers?: readonly string[];
  readonly sealed_secret?: string;
}

export interface MemberRemoveRequest {
  readonly node: string;
}

export interface MemberRemoveResponse {
  readonly members?: Members;
}

export interface MemberPromoteRequest {
  readonly node: string;
}

export interface MemberPromoteResponse {
  readonly members?: Members;
}

export interface MemberPriorityRequest {
  readonly node: string;
  readonly priority: number;
}

export interface MemberPriorityResponse {
  readonly members?: Members;
}

export interface LeaderTransferRequest {
  readonly node: string;
}

export interface LeaderTransferResponse {
  readonly members?: Members;
}

export interface BackupEntry {
  /** Its time, and its revision. */
  readonly id?: string;
  readonly time?: string;
  readonly revision?: number;
  /** Of its files, before they were compressed. Backups have most of them in common. */
  readonly bytes?: number;
  readonly encrypted?: boolean;
  /** When it was last verified: restored, and compared with the cluster. */
  readonly verified_at?: string;
  /** That verification checked only the files. The cluster no longer had the backup's revision to compare with. */
  readonly verified_files_only?: boolean;
  /** A file of it is missing or cannot be read, or it has failed its verification. */
  readonly damaged?: boolean;
}

export interface BackupJob {
  /** "backup", "verification", "retention" or "restore". */
  readonly job?: string;
  readonly since?: string;
}

export interface BackupTrouble {
  readonly code?: string;
  readonly message?: string;
  /** What to do. */
  readonly remedy?: string;
}

export interface RestoreSource {
  /** Id of the old cluster. */
  readonly cluster_id?: string;
  readonly cluster?: string;
  /** Id of the backup that it begins with. */
  readonly backup?: string;
  /** The revision of the old cluster that is restored. */
  readonly revision?: number;
  /** When it was the present one. */
  readonly time?: string;
}

/**
 * Each is "restored" (those of the backup), "merged" (of both), "kept" (the cluster's own), "skipped" (only the backup has any, and
 * they were not restored) or "none" (neither has any).
 */
export interface RestoredSettings {
  readonly users?: string;
  readonly roles?: string;
  /** Of namespaces. */
  readonly limits?: string;
  /** How much history is kept. The default counts as none. */
  readonly retention?: string;
  /** Of namespaces. Unset if the backup service is older than quotas. */
  readonly quotas?: string;
  /** Unset if the backup service is older than indexes. */
  readonly indexes?: string;
  /** Unset if the backup service is older than schemas. */
  readonly schemas?: string;
}

export interface RestoreState {
  /** When it was asked for. No two restores have the same. */
  readonly since?: string;
  /** "waiting", "choosing", "reading", "replaying", "removing", "copying", "comparing", "done" or "failed". */
  readonly phase?: string;
  /** How much of the phase is done: bytes, entries of the log, or keys. */
  readonly done?: number;
  readonly of?: number;
  /** Where the state that is restored comes from, when it is known. */
  readonly source?: RestoreSource;
  /** Keys that were restored. */
  readonly keys?: number;
  /** Keys that were left out, because their time to live had passed. */
  readonly expired_keys?: number;
  /** Keys that were left out, because they belong to a lease of the old cluster. */
  readonly leased_keys?: number;
  /** The current revision of the cluster after the restore. */
  readonly new_revision?: number;
  /** Why it failed. */
  readonly trouble?: BackupTrouble;
  /** Keys of the cluster that replace left as they are, because they belong to live leases. */
  readonly kept_keys?: number;
  /** What became of everything but the keys, when it is known. */
  readonly settings?: RestoredSettings;
  /** What may not be as it was meant, such as protected keys in a store without users. */
  readonly warnings?: readonly string[];
  /**
   * Only in the answer that begins a restore without credentials. If the restore brings users back, it can still be followed with
   * this as restore_ticket, until ten minutes after its end.
   */
  readonly ticket?: string;
}

/** Whether a destination can be restored from. */
export interface BackupHealth {
  /** "restorable": its newest backup and the log after it are proven. Otherwise "failing", or "unverified" before the first check. */
  readonly state?: string;
  /** The newest point that is proven restorable. Absent: there is none. */
  readonly restorable_to?: string;
  /** The id of the backup that a restore of that point begins with. */
  readonly backup?: string;
  /** When the files of the newest backup were last read. */
  readonly verified_at?: string;
  /** Why it is failing. */
  readonly trouble?: BackupTrouble;
  /** The last damage that was repaired. Absent: there was none. */
  readonly repaired?: string;
  readonly repaired_at?: string;
}

export interface RestorableRange {
  /** The first time that a restore accepts. If it equals `to`, restore the backup by its id. */
  readonly from?: string;
  /** The last time that a restore accepts. */
  readonly to?: string;
  /** The id of the backup with which the range begins. */
  readonly backup?: string;
}

export interface RestorableGap {
  /** The end of the range before the gap. */
  readonly from?: string;
  /** The beginning of the next range. Absent: no backup follows the gap yet. */
  readonly to?: string;
}

export interface RestorableTimes {
  /** The ranges that can be restored, the oldest first. */
  readonly ranges?: readonly RestorableRange[];
  /** The periods whose log is missing or damaged, the oldest first. */
  readonly gaps?: readonly RestorableGap[];
}

export interface BackupCopy {
  /** A folder, or "s3://bucket/prefix". */
  readonly target?: string;
  /** Time since the copy last had everything that the first destination had, or since the start of the service. */
  readonly lag_ms?: number;
  /** The id of its newest backup. Absent: it has none, or was not read yet. */
  readonly newest?: string;
  /** The error, while copying fails. */
  readonly trouble?: BackupTrouble;
  /** Absent: verification is off. */
  readonly health?: BackupHealth;
  /** The times that can be restored from the copy. Absent: it cannot be read now. */
  readonly restorable?: RestorableTimes;
}

export interface Backups {
  /** A folder, or "s3://bucket/prefix". */
  readonly target?: string;
  /** The newest first. */
  readonly backups?: readonly BackupEntry[];
  readonly running?: BackupJob;
  /** When the next one is due by the schedule. */
  readonly next_at?: string;
  /** How long the oldest committed write waits that is not archived. Absent: nothing is archived yet. */
  readonly archive_lag_ms?: number;
  /** The last error, if the last job or the archiving failed. */
  readonly trouble?: BackupTrouble;
  /** The restore that runs, or the last one. */
  readonly restore?: RestoreState;
  /** Absent: backups are not copied to a second destination. */
  readonly copy?: BackupCopy;
  /** Absent: verification is off. */
  readonly health?: BackupHealth;
  /** BackupVerifyAll is running. */
  readonly verifying_all?: boolean;
  /** The times that can be restored from this destination. Absent: it cannot be read now, or the backup service is older than 0.4.0. */
  readonly restorable?: RestorableTimes;
}

export interface BackupListRequest {
  /** The ticket of a restore. With it the answer has only that restore, and REST needs no credentials. gRPC always needs them. */
  readonly restore_ticket?: string;
}

export interface BackupListResponse {
  readonly backups?: Backups;
}

export interface BackupRequest {}

export interface BackupResponse {
  readonly backups?: Backups;
}

export interface BackupVerifyRequest {
  readonly id: string;
}

export interface BackupVerifyResponse {
  readonly backups?: Backups;
}

export interface BackupVerifyAllRequest {}

export interface BackupVerifyAllResponse {
  readonly backups?: Backups;
}

export interface RestoreRequest {
  /** Everything that was written up to then, such as "2026-12-23T02:00:00Z". At most one of time, revision and backup is set. */
  readonly time?: string;
  /** Everything up to this revision of the old cluster. 0: not set. */
  readonly revision?: number;
  /** Id of a backup, without what was written after it. */
  readonly backup?: string;
  /** Empty: all namespaces. With a prefix: "default". */
  readonly only_namespace?: string;
  /** Only keys that begin with it. Empty: not set, so all keys. */
  readonly prefix?: string;
  /** Id or name of the cluster that the backups are of. Needed if they are of several. */
  readonly from?: string;
  /** Removes the keys that are there, except those of live leases. Without it, there must be none. */
  readonly replace?: boolean;
}

export interface RestoreResponse {
  readonly restore?: RestoreState;
}

export interface EncryptedBytes {
  readonly master_key?: string;
  readonly bytes?: number;
}

export interface EncryptionProcess {
  readonly node?: string;
  /** "consensus", which holds the log and archives it, or "storage". */
  readonly part?: string;
  /** The name of its current master key. Absent: it has none. */
  readonly master_key?: string;
  readonly data_key_created_at?: string;
  /** Absent: it has not answered. */
  readonly plaintext_bytes?: number;
  readonly encrypted?: readonly EncryptedBytes[];
  readonly resealing?: boolean;
  /** Why its last reseal failed. */
  readonly reseal_error?: string;
  /** Folders that were set aside after damage or a recovery. They may hold plain text, and a reseal leaves them alone. */
  readonly plain_leftovers?: readonly string[];
}

export interface Encryption {
  /** Some member has a master key. */
  readonly enabled?: boolean;
  /** Every member has answered, and stores nothing in plain text or under a previous master key. */
  readonly complete?: boolean;
  readonly processes?: readonly EncryptionProcess[];
  /** Members that do not answer or have different keys, key services that fail, folders that may hold plain text. */
  readonly warnings?: readonly string[];
  /** What encryption at rest does not cover. */
  readonly never_encrypted?: readonly string[];
}

export interface EncryptionStatusRequest {}

export interface EncryptionStatusResponse {
  readonly encryption?: Encryption;
}

export interface EncryptionResealRequest {
  /**
   * Also removes old log that no backup service has archived, so that its times can never be restored. It needs backup:write.
   * Default: the reseal waits for the service, and fails after two minutes.
   */
  readonly discard_unarchived?: boolean;
}

export interface EncryptionResealResponse {
  readonly encryption?: Encryption;
}

export interface Role {
  readonly name?: string;
  /** Such as "kvstore:read", or "kvstore:list:app:*" for keys that begin with "app:". */
  readonly permissions?: readonly string[];
}

export interface User {
  readonly username?: string;
  readonly roles?: readonly string[];
  /** How it authenticates: "password" (the default), "certificate", "jwt" or "ldap". */
  readonly auth_method?: string;
  /** Its roles apply only to keys with this prefix. */
  readonly namespace_prefix?: string;
  /** Its roles apply only in these namespaces. None: in all. */
  readonly namespaces?: readonly string[];
  /** Its rate limits at each gateway. 0: unlimited. */
  readonly requests_per_second?: number;
  readonly bytes_per_second?: number;
  readonly watches?: number;
}

export interface WhoAmIRequest {}

export interface WhoAmIResponse {
  /** The name of the user, "jwt:NAME", "ldap:NAME", "token", "(guest)", or "anonymous" in an open store. */
  readonly principal?: string;
  readonly roles?: readonly string[];
  /** The permissions of all its roles, with claims replaced by their values. None with everything_allowed. */
  readonly permissions?: readonly string[];
  /** It has the token of the store, or the store has no users. */
  readonly everything_allowed?: boolean;
  /** Its roles apply only to keys with this prefix. */
  readonly namespace_prefix?: string;
  /** Its roles apply only in these namespaces. None: in all. */
  readonly namespaces?: readonly string[];
  /** The text that the claim sub has in permissions. Absent if the caller has no usable one. */
  readonly sub?: string;
  /** The request has no credentials, and got the roles of guests. */
  readonly guest?: boolean;
  /** The reasons why a permission or a group mapping grants nothing to this caller. */
  readonly warnings?: readonly string[];
  /** The store's current time, by which keys expire. Absent before 0.4.0. */
  readonly time?: string;
}

export interface RoleListRequest {}

export interface RoleListResponse {
  readonly roles?: readonly Role[];
  /** Grows with each change of roles and users. */
  readonly access_revision?: number;
}

export interface RoleSetRequest {
  readonly role: string;
  /** Such as "kvstore:read", or "kvstore:list:app:*" for keys that begin with "app:". */
  readonly permissions: readonly string[];
}

export interface RoleSetResponse {
  readonly access_revision?: number;
  /** Hints about permissions that are valid, but may not mean what was intended. */
  readonly warnings?: readonly string[];
}

export interface RoleDeleteRequest {
  readonly role: string;
}

export interface RoleDeleteResponse {
  readonly access_revision?: number;
  readonly existed?: boolean;
}

export interface UserListRequest {}

export interface UserListResponse {
  readonly users?: readonly User[];
  readonly access_revision?: number;
}

export interface Limit {
  readonly namespace?: string;
  readonly requests_per_second?: number;
  readonly bytes_per_second?: number;
}

export interface LimitListRequest {}

export interface LimitListResponse {
  readonly limits?: readonly Limit[];
  readonly access_revision?: number;
}

export interface LimitSetRequest {
  readonly namespace: string;
  /** Reads and writes of keys that each gateway carries out in a second. 0: unlimited. */
  readonly requests_per_second?: number;
  /** Bytes of values that are written through each gateway in a second. 0: unlimited. */
  readonly bytes_per_second?: number;
}

export interface LimitSetResponse {
  readonly access_revision?: number;
}

export interface UserSetRequest {
  readonly username: string;
  readonly roles?: readonly string[];
  /** How it authenticates: "password" (the default), "certificate", "jwt" or "ldap". */
  readonly auth_method?: string;
  /** Its roles apply only to keys with this prefix. */
  readonly namespace_prefix?: string;
  /** Its roles apply only in these namespaces. None: in all. */
  readonly namespaces?: readonly string[];
  /** Requests that it may send to each gateway in a second. 0: unlimited. */
  readonly requests_per_second?: number;
  /** Bytes of values that it may write through each gateway in a second. 0: unlimited. */
  readonly bytes_per_second?: number;
  /** Watches that it may have open at each gateway. 0: unlimited. */
  readonly watches?: number;
  /** 8 to 1,024 bytes. */
  readonly password?: string;
}

export interface UserSetResponse {
  readonly access_revision?: number;
}

export interface UserDeleteRequest {
  readonly username: string;
}

export interface UserDeleteResponse {
  readonly access_revision?: number;
  readonly existed?: boolean;
  /** A hint if a person of this name can now log in through a group mapping. */
  readonly warnings?: readonly string[];
}

export interface AuditAnchorsRequest {}

/** A chain has the records of one run of one gateway for one destination. */
export interface AuditAnchor {
  readonly gateway?: string;
  /** `file`, `syslog` or `webhook`, with a number from the second of a type on. */
  readonly destination?: string;
  readonly chain?: string;
  /** When the chain began. */
  readonly started?: string;
  /** Number of the anchored record, from 1. */
  readonly seq?: number;
  /** Its HMAC. */
  readonly mac?: string;
}

export interface AuditAnchorsResponse {
  readonly anchors?: readonly AuditAnchor[];
}

/** Requests and replies by the name of the operation. */
export interface Operations {
  /** Writes a key. Value, content type, tags and time to live are replaced together. */
  readonly Put: { readonly request: PutRequest; readonly reply: PutResponse };
  /** Reads a key. KEY_NOT_FOUND when there is none. */
  readonly Get: { readonly request: GetRequest; readonly reply: GetResponse };
  /** Deletes a key. Succeeds whether or not it was there, unless strict. */
  readonly Delete: { readonly request: DeleteRequest; readonly reply: DeleteResponse };
  /**
   * Lists the keys of a namespace, or a part of them. They come in the order of their bytes, a page at a time. Every page
   * of a listing shows the same revision.
   */
  readonly List: { readonly request: ListRequest; readonly reply: ListResponse };
  /** Lists the versions of a key. The newest comes first; removals are among them. */
  readonly History: { readonly request: HistoryRequest; readonly reply: HistoryResponse };
  /** Lists the namespaces that have a key, and how much is in each. */
  readonly Namespaces: { readonly request: NamespacesRequest; readonly reply: NamespacesResponse };
  /**
   * Adds an index on JSON fields or tags. It is built while clients write. The answer comes when it is ready or has failed,
   * or after half of the time limit. Adding a failed index builds it again. CONDITION_FAILED if the name has other settings.
   */
  readonly IndexAdd: { readonly request: IndexAddRequest; readonly reply: IndexAddResponse };
  /**
   * Finds keys by an index. They come in the order of its fields, a page at a time, all of one revision. KEY_NOT_FOUND if
   * there is no such index, CONDITION_FAILED if it is not ready.
   */
  readonly IndexQuery: { readonly request: IndexQueryRequest; readonly reply: IndexQueryResponse };
  /**
   * Lists the nodes that can be reached over the edges of an index. It searches breadth first, at one revision. An edge is
   * a key: the first field of the index has the node that it leaves, and `follow` the one that it leads to.
   */
  readonly Traverse: { readonly request: TraverseRequest; readonly reply: TraverseResponse };
  /** Shows an index and its state. KEY_NOT_FOUND if there is none. */
  readonly IndexGet: { readonly request: IndexGetRequest; readonly reply: IndexGetResponse };
  /** Lists the indexes of all namespaces, with their state. */
  readonly IndexList: { readonly request: IndexListRequest; readonly reply: IndexListResponse };
  /** Removes an index, and no key. It succeeds also when there is none. */
  readonly IndexRemove: { readonly request: IndexRemoveRequest; readonly reply: IndexRemoveResponse };
  /** Shows the number and the size of keys, with the largest folders. It visits every key with the prefix, at one revision. */
  readonly Usage: { readonly request: UsageRequest; readonly reply: UsageResponse };
  /**
   * Counts and adds up a field of JSON values. It reads every value with the prefix, at one revision, and reports the keys
   * that it has skipped.
   */
  readonly Aggregate: { readonly request: AggregateRequest; readonly reply: AggregateResponse };
  /** Shows the keys that were read and written most in the last minute. It covers the requests of the gateway that answers. */
  readonly HotKeys: { readonly request: HotKeysRequest; readonly reply: HotKeysResponse };
  /** Appends samples to a time series. It takes up to 10,000 of up to 500 different hours, all or none. */
  readonly SeriesAppend: { readonly request: SeriesAppendRequest; readonly reply: SeriesAppendResponse };
  /**
   * Reads the samples of a time series, or buckets of them. Every page shows the same revision. CONDITION_FAILED names a key
   * of the series whose value no append has written.
   */
  readonly SeriesGet: { readonly request: SeriesGetRequest; readonly reply: SeriesGetResponse };
  /**
   * Deletes the samples of a time series in a range of time. A large range is deleted in several revisions. After
   * COMMIT_UNKNOWN, send the request again.
   */
  readonly SeriesDelete: { readonly request: SeriesDeleteRequest; readonly reply: SeriesDeleteResponse };
  /**
   * Reads a page of the changes after a cursor, of one namespace or of all. REVISION_COMPACTED if some of them are gone,
   * CURSOR_INVALID for a cursor of another cluster.
   */
  readonly Changes: { readonly request: ChangesRequest; readonly reply: ChangesResponse };
  /** Changes when a key expires, and nothing else. KEY_NOT_FOUND when there is no such key. */
  readonly SetTtl: { readonly request: SetTtlRequest; readonly reply: SetTtlResponse };
  /**
   * Changes members of a JSON value. It applies a merge patch (RFC 7396) atomically, and numbers keep their digits. The key
   * keeps its content type and tags. KEY_NOT_FOUND when there is no such key, CONDITION_FAILED when its value is not JSON.
   */
  readonly Patch: { readonly request: PatchRequest; readonly reply: PatchResponse };
  /**
   * Deletes a range of keys. It deletes what was there when it began: more than 1,000 keys in several steps, each in one
   * revision.
   */
  readonly DeleteRange: { readonly request: DeleteRangeRequest; readonly reply: DeleteRangeResponse };
  /** Writes up to 1,000 keys. Each has a result of its own. */
  readonly BatchPut: { readonly request: BatchPutRequest; readonly reply: BatchPutResponse };
  /** Reads up to 1,000 keys. Each has a result of its own. */
  readonly BatchGet: { readonly request: BatchGetRequest; readonly reply: BatchGetResponse };
  /** Deletes up to 1,000 keys. Each has a result of its own. */
  readonly BatchDelete: { readonly request: BatchDeleteRequest; readonly reply: BatchDeleteResponse };
  /**
   * Carries out several operations, all or none, in one revision. Either `operations` have conditions of their own, of
   * which one that fails is CONDITION_FAILED; or `compare` decides between `success` and `failure`.
   */
  readonly Transaction: { readonly request: TransactionRequest; readonly reply: TransactionResponse };
  /**
   * Grants a lease. Keys that are attached to it are deleted when it is revoked, or when it expires because its client
   * stops renewing it.
   */
  readonly LeaseGrant: { readonly request: LeaseGrantRequest; readonly reply: LeaseGrantResponse };
  /** Renews a lease for its full time to live. Renew three times within that time. LEASE_NOT_FOUND when it is gone. */
  readonly LeaseKeepAlive: { readonly request: LeaseKeepAliveRequest; readonly reply: LeaseKeepAliveResponse };
  /** Shows a lease and the keys attached to it. */
  readonly LeaseGet: { readonly request: LeaseGetRequest; readonly reply: LeaseGetResponse };
  /**
   * Takes a lock. It is held until it is released or its lease expires. CONDITION_FAILED when another lease holds it; its
   * holder gets the same answer again.
   */
  readonly LockAcquire: { readonly request: LockAcquireRequest; readonly reply: LockAcquireResponse };
  /** Shows who holds a lock. KEY_NOT_FOUND when it is free. */
  readonly LockGet: { readonly request: LockGetRequest; readonly reply: LockGetResponse };
  /** Releases a lock. CONDITION_FAILED when another lease holds it. */
  readonly LockRelease: { readonly request: LockReleaseRequest; readonly reply: LockReleaseResponse };
  /** Revokes a lease. Its keys are deleted in one revision, its locks are free. */
  readonly LeaseRevoke: { readonly request: LeaseRevokeRequest; readonly reply: LeaseRevokeResponse };
  /** Shows the state of the cluster: members, leader, revision and sizes. */
  readonly Status: { readonly request: StatusRequest; readonly reply: StatusResponse };
  /** Shows the last minute: the requests of the gateway that answers, and what each node has done. */
  readonly Metrics: { readonly request: MetricsRequest; readonly reply: MetricsResponse };
  /** Recommends changes of the configuration, each with its evidence. Most rules look at the last minute. */
  readonly Advice: { readonly request: AdviceRequest; readonly reply: AdviceResponse };
  /** Shows how much history is kept, and from when on there is some. */
  readonly Retention: { readonly request: RetentionRequest; readonly reply: RetentionResponse };
  /** Sets how much history is kept. The cluster drops by itself what the rule does not keep. */
  readonly SetRetention: { readonly request: SetRetentionRequest; readonly reply: SetRetentionResponse };
  /** Shows the work limit. The limit bounds what one transaction, or the end of one lease, may write with its index rows. */
  readonly WorkLimitGet: { readonly request: WorkLimitGetRequest; readonly reply: WorkLimitGetResponse };
  /** Sets the work limit. A member with too little memory for the limit can be killed by one write. */
  readonly WorkLimitSet: { readonly request: WorkLimitSetRequest; readonly reply: WorkLimitSetResponse };
  /**
   * Drops the history before a revision now. It is dropped for all namespaces, except the last two minutes: `oldest`
   * says what can still be read.
   */
  readonly Compact: { readonly request: CompactRequest; readonly reply: CompactResponse };
  /** Lists the anchors of the audit log. Each is the last record of a chain that a gateway has noted in the store. */
  readonly AuditAnchors: { readonly request: AuditAnchorsRequest; readonly reply: AuditAnchorsResponse };
  /**
   * Limits how many keys and bytes a namespace may hold. A write that would add to it beyond a limit fails with
   * QUOTA_EXCEEDED. It replaces both limits. A quota below the present usage is accepted, and deletes nothing.
   */
  readonly QuotaSet: { readonly request: QuotaSetRequest; readonly reply: QuotaSetResponse };
  /** Shows the quota of a namespace, and its usage. KEY_NOT_FOUND if it has none. */
  readonly QuotaGet: { readonly request: QuotaGetRequest; readonly reply: QuotaGetResponse };
  /** Lists all quotas, and their usage. */
  readonly QuotaList: { readonly request: QuotaListRequest; readonly reply: QuotaListResponse };
  /** Removes the quota of a namespace. It succeeds also when there is none. */
  readonly QuotaDelete: { readonly request: QuotaDeleteRequest; readonly reply: QuotaDeleteResponse };
  /**
   * Sets the JSON Schema that values under a prefix must match. Other writes fail with SCHEMA_VIOLATION; stored values
   * stay. CONDITION_FAILED if it is not compatible with the previous version. The same schema again makes no new version.
   */
  readonly SchemaSet: { readonly request: SchemaSetRequest; readonly reply: SchemaSetResponse };
  /** Shows the schema of a prefix, or one of its last versions. KEY_NOT_FOUND if there is none. */
  readonly SchemaGet: { readonly request: SchemaGetRequest; readonly reply: SchemaGetResponse };
  /** Lists the schemas of a namespace. */
  readonly SchemaList: { readonly request: SchemaListRequest; readonly reply: SchemaListResponse };
  /** Lists the stored values of a prefix that do not match its schema, or a proposed one. It changes nothing. */
  readonly SchemaCheck: { readonly request: SchemaCheckRequest; readonly reply: SchemaCheckResponse };
  /** Validates a value against the schemas of a key, without writing it. It needs the permission to write the key. */
  readonly SchemaValidate: { readonly request: SchemaValidateRequest; readonly reply: SchemaValidateResponse };
  /** Deletes the schema of a prefix, with all its versions. It succeeds also when there is none. */
  readonly SchemaDelete: { readonly request: SchemaDeleteRequest; readonly reply: SchemaDeleteResponse };
  /**
   * Adds a sink, which delivers changes to a destination at least once. Its cursor holds history for up to 24 hours or
   * 10 million revisions. It carries only what the caller may read. CONDITION_FAILED if the name has other settings.
   */
  readonly SinkAdd: { readonly request: SinkAddRequest; readonly reply: SinkAddResponse };
  /** Shows a sink, its state and its lag. KEY_NOT_FOUND if there is none. */
  readonly SinkGet: { readonly request: SinkGetRequest; readonly reply: SinkGetResponse };
  /** Lists all sinks, with their state and their lag. */
  readonly SinkList: { readonly request: SinkListRequest; readonly reply: SinkListResponse };
  /** Pauses a sink. Delivery stops within about a second, and its cursor goes on holding history. */
  readonly SinkPause: { readonly request: SinkPauseRequest; readonly reply: SinkPauseResponse };
  /**
   * Resumes a sink, with the permissions of the caller from then on. REVISION_COMPACTED if changes after its cursor are
   * gone, unless it resyncs.
   */
  readonly SinkResume: { readonly request: SinkResumeRequest; readonly reply: SinkResumeResponse };
  /** Removes a sink, which frees the history that it holds. It succeeds also when there is none. */
  readonly SinkRemove: { readonly request: SinkRemoveRequest; readonly reply: SinkRemoveResponse };
  /** Shows the role of this store, and how far a mirror is behind its source. */
  readonly MirrorStatus: { readonly request: MirrorStatusRequest; readonly reply: MirrorStatusResponse };
  /**
   * Makes this store a standby of `mirror.peer`. It answers at once, and copies in the background. CONDITION_FAILED if it
   * has writes that the peer lacks, or if the peer is this store or a mirror.
   */
  readonly MirrorFollow: { readonly request: MirrorFollowRequest; readonly reply: MirrorFollowResponse };
  /** Makes a primary refuse writes with NOT_PRIMARY. It still serves reads, and its standby. */
  readonly MirrorDemote: { readonly request: MirrorDemoteRequest; readonly reply: MirrorDemoteResponse };
  /**
   * Makes a standby the primary. It demotes its source first, and waits until all writes are copied.
   * Before that it waits for index builds and sinks: CONDITION_FAILED if they take longer than half of the timeout.
   */
  readonly MirrorPromote: { readonly request: MirrorPromoteRequest; readonly reply: MirrorPromoteResponse };
  /** Shows whether this gateway serves as the primary, and whether the other region and the witness answer. */
  readonly FailoverStatus: { readonly request: FailoverStatusRequest; readonly reply: FailoverStatusResponse };
  /** Reads the next page for a mirror. Stores call it; programs use `Changes`. */
  readonly MirrorRead: { readonly request: MirrorReadRequest; readonly reply: MirrorReadResponse };
  /**
   * Makes a namespace active-active with `mirror.peer`: both regions take writes, and the last writer wins. Call it in both.
   * CONDITION_FAILED if both have keys in it, or if it has leases or a unique index.
   */
  readonly ActiveAdd: { readonly request: ActiveAddRequest; readonly reply: ActiveAddResponse };
  /** Lists the active-active namespaces, with their state and conflicts. */
  readonly ActiveList: { readonly request: ActiveListRequest; readonly reply: ActiveListResponse };
  /** Makes a namespace an ordinary one again. Its keys stay, and its backlog is not sent. It succeeds also when it is one. */
  readonly ActiveRemove: { readonly request: ActiveRemoveRequest; readonly reply: ActiveRemoveResponse };
  /** Reads the next writes of an active-active namespace. Stores call it; programs use `Changes`. */
  readonly ActiveRead: { readonly request: ActiveReadRequest; readonly reply: ActiveReadResponse };
  /** Lists the members of the cluster. */
  readonly MemberList: { readonly request: MemberListRequest; readonly reply: MemberListResponse };
  /**
   * Says whether a node may be stopped now. The other voters have to form a majority whose disks work and whose logs and storages
   * have caught up. The answer reserves nothing, so stop one node at a time.
   */
  readonly MemberCanStop: { readonly request: MemberCanStopRequest; readonly reply: MemberCanStopResponse };
  /** Adds a member. It is a learner, which votes by itself once it has caught up; its processes run already. */
  readonly MemberAdd: { readonly request: MemberAddRequest; readonly reply: MemberAddResponse };
  /**
   * Founds a new store on nodes that have `wait_for_init`. It does so only if every node that they know answers that it has no data.
   * It is safe to repeat: if a store exists, nothing changes. UNAVAILABLE names the nodes that do not answer.
   */
  readonly Init: { readonly request: InitRequest; readonly reply: InitResponse };
  /**
   * Invites a new node: returns a name for it, and what it needs to connect. `kvstore start --join` calls this.
   * A node that runs alone becomes one of a cluster first: it answers UNAVAILABLE, and is unavailable for some seconds.
   * CONDITION_FAILED: the cluster has nats-servers.
   */
  readonly Invite: { readonly request: InviteRequest; readonly reply: InviteResponse };
  /** Removes a member. It may be the leader, or dead; its name is never reused. */
  readonly MemberRemove: { readonly request: MemberRemoveRequest; readonly reply: MemberRemoveResponse };
  /** Makes a learner a voter now. CONDITION_FAILED says what it lacks. */
  readonly MemberPromote: { readonly request: MemberPromoteRequest; readonly reply: MemberPromoteResponse };
  /**
   * Sets the priority of a member. Leadership moves to the voter of the highest priority once it has kept up for 30 s:
   * leads_in_seconds says when, held_back why not.
   */
  readonly MemberPriority: { readonly request: MemberPriorityRequest; readonly reply: MemberPriorityResponse };
  /**
   * Moves leadership to a voter. It answers when that voter leads. A member of higher priority gets it back:
   * leads_in_seconds says when.
   */
  readonly LeaderTransfer: { readonly request: LeaderTransferRequest; readonly reply: LeaderTransferResponse };
  /** Shows how much data each member stores in plain text, and under each master key. */
  readonly EncryptionStatus: { readonly request: EncryptionStatusRequest; readonly reply: EncryptionStatusResponse };
  /**
   * Begins to encrypt all stored data with the current master key. The status shows when it has finished.
   * CONDITION_FAILED: the members have no key, or different ones.
   */
  readonly EncryptionReseal: { readonly request: EncryptionResealRequest; readonly reply: EncryptionResealResponse };
  /** Lists the backups of the cluster. */
  readonly BackupList: { readonly request: BackupListRequest; readonly reply: BackupListResponse };
  /** Begins a backup, unless one is being made. It is there when the list has it. */
  readonly Backup: { readonly request: BackupRequest; readonly reply: BackupResponse };
  /** Restores a backup into a folder of the backup service, and compares its keys with the cluster. */
  readonly BackupVerify: { readonly request: BackupVerifyRequest; readonly reply: BackupVerifyResponse };
  /**
   * Proves that the latest state can be restored from each destination, and repairs damage. The list of backups has the result in
   * `health` once `verifying_all` is false.
   */
  readonly BackupVerifyAll: { readonly request: BackupVerifyAllRequest; readonly reply: BackupVerifyAllResponse };
  /**
   * Restores all keys, or some, as they were at a point of the past: the latest that was archived, a time, a revision, or a
   * backup. It begins when the answer comes, and the list of backups says how far it is. CONDITION_FAILED and
   * INVALID_ARGUMENT say why it cannot be; nothing was changed then.
   */
  readonly Restore: { readonly request: RestoreRequest; readonly reply: RestoreResponse };
  /** Shows the caller's identity, and what its roles allow. */
  readonly WhoAmI: { readonly request: WhoAmIRequest; readonly reply: WhoAmIResponse };
  /** Lists the roles. */
  readonly RoleList: { readonly request: RoleListRequest; readonly reply: RoleListResponse };
  /** Creates a role, or replaces its permissions. */
  readonly RoleSet: { readonly request: RoleSetRequest; readonly reply: RoleSetResponse };
  /** Removes a role that no user has. It succeeds also when there is no such role. CONDITION_FAILED names users that have it. */
  readonly RoleDelete: { readonly request: RoleDeleteRequest; readonly reply: RoleDeleteResponse };
  /** Lists the users, without their passwords. */
  readonly UserList: { readonly request: UserListRequest; readonly reply: UserListResponse };
  /** Removes a user. It succeeds also when there is no such user. The user's watches are closed. The last administrator stays, unless the request has the token of the store. */
  readonly UserDelete: { readonly request: UserDeleteRequest; readonly reply: UserDeleteResponse };
  /** Lists the namespaces whose use is limited. */
  readonly LimitList: { readonly request: LimitListRequest; readonly reply: LimitListResponse };
  /** Limits what all clients together may ask of each gateway in a namespace. 0 lifts a limit. */
  readonly LimitSet: { readonly request: LimitSetRequest; readonly reply: LimitSetResponse };
  /**
   * Creates or replaces a user. Without a password it keeps the one that it has. From the first user on,
   * every request needs credentials, so the first one must be an administrator: it needs the permission cluster:access.
   */
  readonly UserSet: { readonly request: UserSetRequest; readonly reply: UserSetResponse };
}

export const routes = {
  Put: {"method":"PUT","path":"/api/v1/keys/{key=**}","body":"value","answer":"","once":true,"namespaced":true},
  Get: {"method":"GET","path":"/api/v1/keys/{key=**}","body":"","answer":"value","once":false,"namespaced":true},
  Delete: {"method":"DELETE","path":"/api/v1/keys/{key=**}","body":"","answer":"","once":true,"namespaced":true},
  List: {"method":"GET","path":"/api/v1/keys","body":"","answer":"","once":false,"namespaced":true},
  History: {"method":"GET","path":"/api/v1/history/{key=**}","body":"","answer":"","once":false,"namespaced":true},
  Namespaces: {"method":"GET","path":"/api/v1/namespaces","body":"","answer":"","once":false,"namespaced":false},
  IndexAdd: {"method":"PUT","path":"/api/v1/admin/indexes/{name}","body":"*","answer":"index","once":false,"namespaced":true},
  IndexQuery: {"method":"GET","path":"/api/v1/indexes/{name}","body":"","answer":"","once":false,"namespaced":true},
  Traverse: {"method":"POST","path":"/api/v1/traverse","body":"*","answer":"","once":false,"namespaced":true},
  IndexGet: {"method":"GET","path":"/api/v1/admin/indexes/{name}","body":"","answer":"index","once":false,"namespaced":true},
  IndexList: {"method":"GET","path":"/api/v1/admin/indexes","body":"","answer":"","once":false,"namespaced":false},
  IndexRemove: {"method":"DELETE","path":"/api/v1/admin/indexes/{name}","body":"","answer":"","once":false,"namespaced":true},
  Usage: {"method":"GET","path":"/api/v1/usage","body":"","answer":"","once":false,"namespaced":true},
  Aggregate: {"method":"GET","path":"/api/v1/aggregate","body":"","answer":"","once":false,"namespaced":true},
  HotKeys: {"method":"GET","path":"/api/v1/admin/hot-keys","body":"","answer":"","once":false,"namespaced":false},
  SeriesAppend: {"method":"POST","path":"/api/v1/series/{name=**}","body":"*","answer":"","once":true,"namespaced":true},
  SeriesGet: {"method":"GET","path":"/api/v1/series/{name=**}","body":"","answer":"","once":false,"namespaced":true},
  SeriesDelete: {"method":"DELETE","path":"/api/v1/series/{name=**}","body":"","answer":"","once":false,"namespaced":true},
  Changes: {"method":"GET","path":"/api/v1/changes","body":"","answer":"","once":false,"namespaced":false},
  SetTtl: {"method":"PATCH","path":"/api/v1/keys/{key=**}","body":"","answer":"","once":true,"namespaced":true},
  Patch: {"method":"PATCH","path":"/api/v1/keys/{key=**}","body":"patch","answer":"","once":true,"namespaced":true},
  DeleteRange: {"method":"DELETE","path":"/api/v1/keys","body":"","answer":"","once":true,"namespaced":true},
  BatchPut: {"method":"POST","path":"/api/v1/batch/put","body":"*","answer":"","once":true,"namespaced":true},
  BatchGet: {"method":"POST","path":"/api/v1/batch/get","body":"*","answer":"","once":false,"namespaced":true},
  BatchDelete: {"method":"POST","path":"/api/v1/batch/delete","body":"*","answer":"","once":true,"namespaced":true},
  Transaction: {"method":"POST","path":"/api/v1/transaction","body":"*","answer":"","once":true,"namespaced":true},
  LeaseGrant: {"method":"POST","path":"/api/v1/leases","body":"*","answer":"","once":true,"namespaced":true},
  LeaseKeepAlive: {"method":"POST","path":"/api/v1/leases/{lease}/keep-alive","body":"","answer":"","once":false,"namespaced":true},
  LeaseGet: {"method":"GET","path":"/api/v1/leases/{lease}","body":"","answer":"","once":false,"namespaced":true},
  LockAcquire: {"method":"POST","path":"/api/v1/locks/{name=**}","body":"*","answer":"","once":false,"namespaced":true},
  LockGet: {"method":"GET","path":"/api/v1/locks/{name=**}","body":"","answer":"","once":false,"namespaced":true},
  LockRelease: {"method":"DELETE","path":"/api/v1/locks/{name=**}","body":"","answer":"","once":false,"namespaced":true},
  LeaseRevoke: {"method":"DELETE","path":"/api/v1/leases/{lease}","body":"","answer":"","once":true,"namespaced":true},
  Status: {"method":"GET","path":"/api/v1/admin/status","body":"","answer":"","once":false,"namespaced":false},
  Metrics: {"method":"GET","path":"/api/v1/admin/metrics","body":"","answer":"","once":false,"namespaced":false},
  Advice: {"method":"GET","path":"/api/v1/admin/advice","body":"","answer":"","once":false,"namespaced":false},
  Retention: {"method":"GET","path":"/api/v1/admin/retention","body":"","answer":"","once":false,"namespaced":false},
  SetRetention: {"method":"PUT","path":"/api/v1/admin/retention","body":"*","answer":"","once":false,"namespaced":false},
  WorkLimitGet: {"method":"GET","path":"/api/v1/admin/work-limit","body":"","answer":"","once":false,"namespaced":false},
  WorkLimitSet: {"method":"PUT","path":"/api/v1/admin/work-limit","body":"*","answer":"","once":false,"namespaced":false},
  Compact: {"method":"POST","path":"/api/v1/admin/compact","body":"*","answer":"","once":false,"namespaced":false},
  AuditAnchors: {"method":"GET","path":"/api/v1/admin/audit/anchors","body":"","answer":"","once":false,"namespaced":false},
  QuotaSet: {"method":"PUT","path":"/api/v1/admin/quotas/{namespace}","body":"*","answer":"quota","once":false,"namespaced":true},
  QuotaGet: {"method":"GET","path":"/api/v1/admin/quotas/{namespace}","body":"","answer":"quota","once":false,"namespaced":true},
  QuotaList: {"method":"GET","path":"/api/v1/admin/quotas","body":"","answer":"","once":false,"namespaced":false},
  QuotaDelete: {"method":"DELETE","path":"/api/v1/admin/quotas/{namespace}","body":"","answer":"","once":false,"namespaced":true},
  SchemaSet: {"method":"PUT","path":"/api/v1/admin/schema","body":"*","answer":"schema","once":false,"namespaced":true},
  SchemaGet: {"method":"GET","path":"/api/v1/admin/schema","body":"","answer":"schema","once":false,"namespaced":true},
  SchemaList: {"method":"GET","path":"/api/v1/admin/schemas","body":"","answer":"","once":false,"namespaced":true},
  SchemaCheck: {"method":"POST","path":"/api/v1/admin/schema-check","body":"*","answer":"","once":false,"namespaced":true},
  SchemaValidate: {"method":"POST","path":"/api/v1/validate","body":"*","answer":"","once":false,"namespaced":true},
  SchemaDelete: {"method":"DELETE","path":"/api/v1/admin/schema","body":"","answer":"","once":false,"namespaced":true},
  SinkAdd: {"method":"PUT","path":"/api/v1/admin/sinks/{name}","body":"*","answer":"sink","once":false,"namespaced":false},
  SinkGet: {"method":"GET","path":"/api/v1/admin/sinks/{name}","body":"","answer":"sink","once":false,"namespaced":false},
  SinkList: {"method":"GET","path":"/api/v1/admin/sinks","body":"","answer":"","once":false,"namespaced":false},
  SinkPause: {"method":"POST","path":"/api/v1/admin/sinks/{name}/pause","body":"*","answer":"sink","once":false,"namespaced":false},
  SinkResume: {"method":"POST","path":"/api/v1/admin/sinks/{name}/resume","body":"*","answer":"sink","once":false,"namespaced":false},
  SinkRemove: {"method":"DELETE","path":"/api/v1/admin/sinks/{name}","body":"","answer":"","once":false,"namespaced":false},
  MirrorStatus: {"method":"GET","path":"/api/v1/admin/mirror","body":"","answer":"mirror","once":false,"namespaced":false},
  MirrorFollow: {"method":"POST","path":"/api/v1/admin/mirror/follow","body":"*","answer":"mirror","once":false,"namespaced":false},
  MirrorDemote: {"method":"POST","path":"/api/v1/admin/mirror/demote","body":"*","answer":"mirror","once":false,"namespaced":false},
  MirrorPromote: {"method":"POST","path":"/api/v1/admin/mirror/promote","body":"*","answer":"mirror","once":false,"namespaced":false},
  FailoverStatus: {"method":"GET","path":"/api/v1/admin/failover","body":"","answer":"","once":false,"namespaced":false},
  MirrorRead: {"method":"GET","path":"/api/v1/mirror/page","body":"","answer":"","once":false,"namespaced":false},
  ActiveAdd: {"method":"PUT","path":"/api/v1/admin/active/{namespace}","body":"*","answer":"active","once":false,"namespaced":true},
  ActiveList: {"method":"GET","path":"/api/v1/admin/active","body":"","answer":"","once":false,"namespaced":false},
  ActiveRemove: {"method":"DELETE","path":"/api/v1/admin/active/{namespace}","body":"","answer":"","once":false,"namespaced":true},
  ActiveRead: {"method":"GET","path":"/api/v1/active/page","body":"","answer":"","once":false,"namespaced":true},
  MemberList: {"method":"GET","path":"/api/v1/admin/members","body":"","answer":"members","once":false,"namespaced":false},
  MemberCanStop: {"method":"GET","path":"/api/v1/admin/members/{node}/can-stop","body":"","answer":"","once":false,"namespaced":false},
  MemberAdd: {"method":"POST","path":"/api/v1/admin/members","body":"*","answer":"members","once":false,"namespaced":false},
  Init: {"method":"POST","path":"/api/v1/admin/init","body":"*","answer":"","once":false,"namespaced":false},
  Invite: {"method":"POST","path":"/api/v1/admin/invitations","body":"*","answer":"","once":false,"namespaced":false},
  MemberRemove: {"method":"DELETE","path":"/api/v1/admin/members/{node}","body":"","answer":"members","once":false,"namespaced":false},
  MemberPromote: {"method":"POST","path":"/api/v1/admin/members/{node}/promote","body":"","answer":"members","once":false,"namespaced":false},
  MemberPriority: {"method":"PUT","path":"/api/v1/admin/members/{node}/priority","body":"*","answer":"members","once":false,"namespaced":false},
  LeaderTransfer: {"method":"POST","path":"/api/v1/admin/leader","body":"*","answer":"members","once":false,"namespaced":false},
  EncryptionStatus: {"method":"GET","path":"/api/v1/admin/encryption","body":"","answer":"encryption","once":false,"namespaced":false},
  EncryptionReseal: {"method":"POST","path":"/api/v1/admin/encryption/reseal","body":"","answer":"encryption","once":false,"namespaced":false},
  BackupList: {"method":"GET","path":"/api/v1/admin/backups","body":"","answer":"backups","once":false,"namespaced":false},
  Backup: {"method":"POST","path":"/api/v1/admin/backup","body":"","answer":"backups","once":false,"namespaced":false},
  BackupVerify: {"method":"POST","path":"/api/v1/admin/backups/{id}/verify","body":"","answer":"backups","once":false,"namespaced":false},
  BackupVerifyAll: {"method":"POST","path":"/api/v1/admin/backups/verify","body":"","answer":"backups","once":false,"namespaced":false},
  Restore: {"method":"POST","path":"/api/v1/admin/restore","body":"*","answer":"restore","once":false,"namespaced":false},
  WhoAmI: {"method":"GET","path":"/api/v1/whoami","body":"","answer":"","once":false,"namespaced":false},
  RoleList: {"method":"GET","path":"/api/v1/admin/roles","body":"","answer":"","once":false,"namespaced":false},
  RoleSet: {"method":"PUT","path":"/api/v1/admin/roles/{role}","body":"*","answer":"","once":false,"namespaced":false},
  RoleDelete: {"method":"DELETE","path":"/api/v1/admin/roles/{role}","body":"","answer":"","once":false,"namespaced":false},
  UserList: {"method":"GET","path":"/api/v1/admin/users","body":"","answer":"","once":false,"namespaced":false},
  UserDelete: {"method":"DELETE","path":"/api/v1/admin/users/{username}","body":"","answer":"","once":false,"namespaced":false},
  LimitList: {"method":"GET","path":"/api/v1/admin/limits","body":"","answer":"","once":false,"namespaced":false},
  LimitSet: {"method":"PUT","path":"/api/v1/admin/limits/{namespace}","body":"*","answer":"","once":false,"namespaced":true},
  UserSet: {"method":"PUT","path":"/api/v1/admin/users/{username}","body":"*","answer":"","once":false,"namespaced":false},
} as const;
