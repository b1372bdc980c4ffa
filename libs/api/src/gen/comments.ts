// Generated from proto/kvstore/v1/kvstore.proto by `npm run generate`: change that file instead.
import type { DeclarationTexts } from '../schema.ts';

export const declarationTexts = (): DeclarationTexts => ({
  "comments": {
    "Put": "Writes a key. Value, content type, tags and time to live are replaced together.",
    "Get": "Reads a key. KEY_NOT_FOUND when there is none.",
    "Delete": "Deletes a key. Succeeds whether or not it was there, unless strict.",
    "List": "Lists the keys of a namespace, or a part of them. They come in the order of their bytes, a page at a time. Every page of a listing shows the same revision.",
    "History": "Lists the versions of a key. The newest comes first; removals are among them.",
    "Namespaces": "Lists the namespaces that have a key, and how much is in each.",
    "IndexAdd": "Adds an index on JSON fields or tags. It is built while clients write. The answer comes when it is ready or has failed, or after half of the time limit. Adding a failed index builds it again. CONDITION_FAILED if the name has other settings.",
    "IndexQuery": "Finds keys by an index. They come in the order of its fields, a page at a time, all of one revision. KEY_NOT_FOUND if there is no such index, CONDITION_FAILED if it is not ready.",
    "Traverse": "Lists the nodes that can be reached over the edges of an index. It searches breadth first, at one revision. An edge is a key: the first field of the index has the node that it leaves, and `follow` the one that it leads to.",
    "IndexGet": "Shows an index and its state. KEY_NOT_FOUND if there is none.",
    "IndexList": "Lists the indexes of all namespaces, with their state.",
    "IndexRemove": "Removes an index, and no key. It succeeds also when there is none.",
    "Usage": "Shows the number and the size of keys, with the largest folders. It visits every key with the prefix, at one revision.",
    "Aggregate": "Counts and adds up a field of JSON values. It reads every value with the prefix, at one revision, and reports the keys that it has skipped.",
    "HotKeys": "Shows the keys that were read and written most in the last minute. It covers the requests of the gateway that answers.",
    "SeriesAppend": "Appends samples to a time series. It takes up to 10,000 of up to 500 different hours, all or none.",
    "SeriesGet": "Reads the samples of a time series, or buckets of them. Every page shows the same revision. CONDITION_FAILED names a key of the series whose value no append has written.",
    "SeriesDelete": "Deletes the samples of a time series in a range of time. A large range is deleted in several revisions. After COMMIT_UNKNOWN, send the request again.",
    "Watch": "Watches a key, a prefix, a range, or an index query. Every change is delivered, in order and once; what one revision changed comes together. After an interruption, watch from the last revision that came. REVISION_COMPACTED when history does not reach back so far: list the keys, and watch from the revision of the listing.",
    "Changes": "Reads a page of the changes after a cursor, of one namespace or of all. REVISION_COMPACTED if some of them are gone, CURSOR_INVALID for a cursor of another cluster.",
    "SetTtl": "Changes when a key expires, and nothing else. KEY_NOT_FOUND when there is no such key.",
    "Patch": "Changes members of a JSON value. It applies a merge patch (RFC 7396) atomically, and numbers keep their digits. The key keeps its content type and tags. KEY_NOT_FOUND when there is no such key, CONDITION_FAILED when its value is not JSON.",
    "DeleteRange": "Deletes a range of keys. It deletes what was there when it began: more than 1,000 keys in several steps, each in one revision.",
    "BatchPut": "Writes up to 1,000 keys. Each has a result of its own.",
    "BatchGet": "Reads up to 1,000 keys. Each has a result of its own.",
    "BatchDelete": "Deletes up to 1,000 keys. Each has a result of its own.",
    "Transaction": "Carries out several operations, all or none, in one revision. Either `operations` have conditions of their own, of which one that fails is CONDITION_FAILED; or `compare` decides between `success` and `failure`.",
    "LeaseGrant": "Grants a lease. Keys that are attached to it are deleted when it is revoked, or when it expires because its client stops renewing it.",
    "LeaseKeepAlive": "Renews a lease for its full time to live. Renew three times within that time. LEASE_NOT_FOUND when it is gone.",
    "LeaseGet": "Shows a lease and the keys attached to it.",
    "LockAcquire": "Takes a lock. It is held until it is released or its lease expires. CONDITION_FAILED when another lease holds it; its holder gets the same answer again.",
    "LockGet": "Shows who holds a lock. KEY_NOT_FOUND when it is free.",
    "LockRelease": "Releases a lock. CONDITION_FAILED when another lease holds it.",
    "LeaseRevoke": "Revokes a lease. Its keys are deleted in one revision, its locks are free.",
    "Status": "Shows the state of the cluster: members, leader, revision and sizes.",
    "Metrics": "Shows the last minute: the requests of the gateway that answers, and what each node has done.",
    "Advice": "Recommends changes of the configuration, each with its evidence. Most rules look at the last minute.",
    "Retention": "Shows how much history is kept, and from when on there is some.",
    "SetRetention": "Sets how much history is kept. The cluster drops by itself what the rule does not keep.",
    "WorkLimitGet": "Shows the work limit. The limit bounds what one transaction, or the end of one lease, may write with its index rows.",
    "WorkLimitSet": "Sets the work limit. A member with too little memory for the limit can be killed by one write.",
    "Compact": "Drops the history before a revision now. It is dropped for all namespaces, except the last two minutes: `oldest` says what can still be read.",
    "AuditAnchors": "Lists the anchors of the audit log. Each is the last record of a chain that a gateway has noted in the store.",
    "QuotaSet": "Limits how many keys and bytes a namespace may hold. A write that would add to it beyond a limit fails with QUOTA_EXCEEDED. It replaces both limits. A quota below the present usage is accepted, and deletes nothing.",
    "QuotaGet": "Shows the quota of a namespace, and its usage. KEY_NOT_FOUND if it has none.",
    "QuotaList": "Lists all quotas, and their usage.",
    "QuotaDelete": "Removes the quota of a namespace. It succeeds also when there is none.",
    "SchemaSet": "Sets the JSON Schema that values under a prefix must match. Other writes fail with SCHEMA_VIOLATION; stored values stay. CONDITION_FAILED if it is not compatible with the previous version. The same schema again makes no new version.",
    "SchemaGet": "Shows the schema of a prefix, or one of its last versions. KEY_NOT_FOUND if there is none.",
    "SchemaList": "Lists the schemas of a namespace.",
    "SchemaCheck": "Lists the stored values of a prefix that do not match its schema, or a proposed one. It changes nothing.",
    "SchemaValidate": "Validates a value against the schemas of a key, without writing it. It needs the permission to write the key.",
    "SchemaDelete": "Deletes the schema of a prefix, with all its versions. It succeeds also when there is none.",
    "SinkAdd": "Adds a sink, which delivers changes to a destination at least once. Its cursor holds history for up to 24 hours or 10 million revisions. It carries only what the caller may read. CONDITION_FAILED if the name has other settings.",
    "SinkGet": "Shows a sink, its state and its lag. KEY_NOT_FOUND if there is none.",
    "SinkList": "Lists all sinks, with their state and their lag.",
    "SinkPause": "Pauses a sink. Delivery stops within about a second, and its cursor goes on holding history.",
    "SinkResume": "Resumes a sink, with the permissions of the caller from then on. REVISION_COMPACTED if changes after its cursor are gone, unless it resyncs.",
    "SinkRemove": "Removes a sink, which frees the history that it holds. It succeeds also when there is none.",
    "MirrorStatus": "Shows the role of this store, and how far a mirror is behind its source.",
    "MirrorFollow": "Makes this store a standby of `mirror.peer`. It answers at once, and copies in the background. CONDITION_FAILED if it has writes that the peer lacks, or if the peer is this store or a mirror.",
    "MirrorDemote": "Makes a primary refuse writes with NOT_PRIMARY. It still serves reads, and its standby.",
    "MirrorPromote": "Makes a standby the primary. It demotes its source first, and waits until all writes are copied. Before that it waits for index builds and sinks: CONDITION_FAILED if they take longer than half of the timeout.",
    "FailoverStatus": "Shows whether this gateway serves as the primary, and whether the other region and the witness answer.",
    "MirrorRead": "Reads the next page for a mirror. Stores call it; programs use `Changes`.",
    "ActiveAdd": "Makes a namespace active-active with `mirror.peer`: both regions take writes, and the last writer wins. Call it in both. CONDITION_FAILED if both have keys in it, or if it has leases or a unique index.",
    "ActiveList": "Lists the active-active namespaces, with their state and conflicts.",
    "ActiveRemove": "Makes a namespace an ordinary one again. Its keys stay, and its backlog is not sent. It succeeds also when it is one.",
    "ActiveRead": "Reads the next writes of an active-active namespace. Stores call it; programs use `Changes`.",
    "MemberList": "Lists the members of the cluster.",
    "MemberCanStop": "Says whether a node may be stopped now. The other voters have to form a majority whose disks work and whose logs and storages have caught up. The answer reserves nothing, so stop one node at a time.",
    "MemberAdd": "Adds a member. It is a learner, which votes by itself once it has caught up; its processes run already.",
    "Init": "Founds a new store on nodes that have `wait_for_init`. It does so only if every node that they know answers that it has no data. It is safe to repeat: if a store exists, nothing changes. UNAVAILABLE names the nodes that do not answer.",
    "Invite": "Invites a new node: returns a name for it, and what it needs to connect. `kvstore start --join` calls this. A node that runs alone becomes one of a cluster first: it answers UNAVAILABLE, and is unavailable for some seconds. CONDITION_FAILED: the cluster has nats-servers.",
    "MemberRemove": "Removes a member. It may be the leader, or dead; its name is never reused.",
    "MemberPromote": "Makes a learner a voter now. CONDITION_FAILED says what it lacks.",
    "MemberPriority": "Sets the priority of a member. Leadership moves to the voter of the highest priority once it has kept up for 30 s: leads_in_seconds says when, held_back why not.",
    "LeaderTransfer": "Moves leadership to a voter. It answers when that voter leads. A member of higher priority gets it back: leads_in_seconds says when.",
    "EncryptionStatus": "Shows how much data each member stores in plain text, and under each master key.",
    "EncryptionReseal": "Begins to encrypt all stored data with the current master key. The status shows when it has finished. CONDITION_FAILED: the members have no key, or different ones.",
    "BackupList": "Lists the backups of the cluster.",
    "Backup": "Begins a backup, unless one is being made. It is there when the list has it.",
    "BackupVerify": "Restores a backup into a folder of the backup service, and compares its keys with the cluster.",
    "BackupVerifyAll": "Proves that the latest state can be restored from each destination, and repairs damage. The list of backups has the result in `health` once `verifying_all` is false.",
    "Restore": "Restores all keys, or some, as they were at a point of the past: the latest that was archived, a time, a revision, or a backup. It begins when the answer comes, and the list of backups says how far it is. CONDITION_FAILED and INVALID_ARGUMENT say why it cannot be; nothing was changed then.",
    "WhoAmI": "Shows the caller's identity, and what its roles allow.",
    "RoleList": "Lists the roles.",
    "RoleSet": "Creates a role, or replaces its permissions.",
    "RoleDelete": "Removes a role that no user has. It succeeds also when there is no such role. CONDITION_FAILED names users that have it.",
    "UserList": "Lists the users, without their passwords.",
    "UserDelete": "Removes a user. It succeeds also when there is no such user. The user's watches are closed. The last administrator stays, unless the request has the token of the store.",
    "LimitList": "Lists the namespaces whose use is limited.",
    "LimitSet": "Limits what all clients together may ask of each gateway in a namespace. 0 lifts a limit.",
    "UserSet": "Creates or replaces a user. Without a password it keeps the one that it has. From the first user on, every request needs credentials, so the first one must be an administrator: it needs the permission cluster:access.",
    "Consistency.CONSISTENCY_UNSPECIFIED": "The default: linearizable.",
    "Consistency.LEASE": "Linearizable while clocks run evenly. A gateway in the leader's process does not ask it while its lease is valid.",
    "Consistency.SESSION": "At least as new as min_revision, which is required.",
    "Conditions": "All that are set must hold, or the call fails with CONDITION_FAILED.",
    "Conditions.version": "0: the key does not exist.",
    "Conditions.mod_revision_not_in": "A missing key passes.",
    "PutRequest.namespace": "Empty: \"default\".",
    "PutRequest.content_type": "Empty: \"application/octet-stream\".",
    "PutRequest.ttl_seconds": "0: the key does not expire.",
    "PutRequest.content_encoding": "\"gzip\", \"br\" or \"zstd\" when the value is compressed with it; empty: it is not compressed.",
    "PutRequest.lease": "The key expires with this lease, and has no time to live of its own. 0: it has no lease.",
    "PutRequest.keep_ttl": "The key keeps the time to live or the lease that it has. It excludes `ttl_seconds` and `lease`.",
    "GetRequest.min_revision": "Wait until the store has reached it; 0: do not wait.",
    "GetRequest.revision": "Read the past; 0: the present.",
    "GetResponse.revision": "Of the store, when it was read.",
    "GetResponse.lease": "The key expires with it.",
    "GetResponse.checksum": "Of the value: \"crc32c:\" and 8 hexadecimal digits.",
    "DeleteRequest.strict": "A key that is not there is KEY_NOT_FOUND.",
    "PatchRequest.patch": "JSON text. Objects are merged, null removes a member, and any other value replaces the stored one. The patch, the value and the result have at most 320 KiB each.",
    "PatchRequest.ttl_seconds": "From now on; 0: the key does not expire. Unset: the key keeps its time to live or its lease.",
    "SetTtlRequest.ttl_seconds": "From now on; 0: the key does not expire.",
    "DeleteRangeRequest": "One of prefix, start and end is needed.",
    "DeleteRangeRequest.prefix": "Keys that begin with it.",
    "DeleteRangeRequest.start": "Of these, those from it on.",
    "DeleteRangeRequest.end": "Of these, those before it.",
    "DeleteRangeResponse.steps": "Above 1: others may have seen the keys go one part after the other.",
    "Entry": "A key with its value and metadata.",
    "Entry.content_encoding": "The coding that the value is stored in, as in HTTP; empty: it is not compressed.",
    "Entry.checksum": "Of the value: \"crc32c:\" and 8 hexadecimal digits.",
    "Entry.removed": "In a history: \"delete\" or \"expire\" when the key was removed at mod_revision, at the time updated_at. Nothing else is set then.",
    "Entry.lease": "The key expires with it.",
    "Entry.omitted_bytes": "The value is larger than 320 KiB, and not in this answer: this is its size. A Get of the key has the newest one. When its mod_revision is another, a Get with the revision mod_revision of this entry has this one, as long as history has it.",
    "ListRequest.prefix": "Keys that begin with it; empty: all.",
    "ListRequest.start": "Of these, those from it on.",
    "ListRequest.end": "Of these, those before it.",
    "ListRequest.limit": "Keys and common prefixes in a page, at most 1,000; 0: 100. A page ends at 4 MiB, too.",
    "ListRequest.cursor": "next_cursor of the page before, with the same request otherwise.",
    "ListRequest.reverse": "From the last key to the first one.",
    "ListRequest.keys_only": "Entries have no more than key, version and mod_revision.",
    "ListRequest.count_only": "No entries: how many there are, all pages together.",
    "ListRequest.revision": "Read the past; 0: the present.",
    "ListRequest.min_revision": "Wait until the store has reached it; 0: do not wait.",
    "ListRequest.delimiter": "Keys that share what comes before the next delimiter after `prefix` are answered once, in `prefixes`.",
    "ListRequest.every": "With keys_only: only the first key and each Nth after it, which split the range into parts of N keys. 0: all keys.",
    "ListResponse.next_cursor": "Unset: this was the last page.",
    "ListResponse.revision": "What was read.",
    "ListResponse.prefixes": "Common prefixes, each up to and with its delimiter.",
    "NamespacesRequest.min_revision": "Wait until the store has reached it; 0: do not wait.",
    "NamespacesResponse.revision": "What was read.",
    "Namespace.bytes": "Of keys and their values.",
    "HistoryRequest.limit": "Versions in a page, at most 1,000; 0: 100. A page ends at 4 MiB, too.",
    "HistoryRequest.cursor": "next_cursor of the page before.",
    "HistoryRequest.min_revision": "Wait until the store has reached it; 0: do not wait.",
    "HistoryResponse.next_cursor": "Unset: this was the last page.",
    "HistoryResponse.oldest": "History is kept from this revision on: of what was written before, only the version that was current then is left.",
    "HistoryResponse.revision": "Of the store, when it was read.",
    "HistoryStatus": "What is older than the age, or has more revisions after it than these, is not kept.",
    "HistoryStatus.oldest": "The oldest revision that can be read.",
    "HistoryStatus.oldest_at": "When it was written; unset while nothing was dropped.",
    "HistoryStatus.age_seconds": "0: forever.",
    "HistoryStatus.revisions": "0: unlimited.",
    "RetentionResponse.age_seconds": "What was current within this time can be read; 0: forever.",
    "RetentionResponse.revisions": "At most so many revisions before the present one are kept; 0: unlimited. The last two minutes always are.",
    "RetentionResponse.oldest": "The oldest revision that can be read.",
    "RetentionResponse.oldest_at": "When it was written; unset while nothing was dropped.",
    "RetentionResponse.revision": "Of the store.",
    "WorkLimit": "The most work that one atomic change of several keys may cause.",
    "WorkLimit.bytes": "The limit, in bytes of keys, values and index rows.",
    "WorkLimit.automatic": "The limit follows the memory of the smallest member. False: an operator has set it.",
    "WorkLimit.safe_bytes": "The highest limit that is safe for the smallest member.",
    "WorkLimit.smallest_member": "The member with the least memory, among those that answered.",
    "WorkLimit.memory_bytes": "The memory limit of that member's storage.",
    "WorkLimit.warning": "Set if the limit is above the safe one, or a member did not answer.",
    "WorkLimitSetRequest.bytes": "The new limit, from 16 MiB to 2 GiB. Give either this or `automatic`.",
    "WorkLimitSetRequest.automatic": "Lets the limit follow the memory of the smallest member again.",
    "SetRetentionRequest.age_seconds": "At least 120, or 0: forever.",
    "SetRetentionRequest.revisions": "0: unlimited.",
    "CompactRequest.revision": "The oldest one that shall be left.",
    "CompactResponse.oldest": "The oldest revision that can be read now.",
    "CompactResponse.revision": "Of the store.",
    "WatchRequest": "One of key, prefix, and a range of start and end; none of them: every key.",
    "WatchRequest.key": "Only this key.",
    "WatchRequest.prefix": "Keys that begin with it.",
    "WatchRequest.start": "Keys from it on.",
    "WatchRequest.end": "Keys before it.",
    "WatchRequest.from_revision": "Changes above this revision; 0: from the first one on. Absent: changes from now on.",
    "WatchRequest.previous": "Each change also has what was there before.",
    "WatchRequest.progress_ms": "Between two answers without changes while nothing happens; 0: 10 seconds. At least 100.",
    "WatchRequest.current": "Begins with a snapshot of the current keys. With a from_revision above 0 it resumes there instead. Whenever history lacks the changes that come next, a new snapshot is sent in place of REVISION_COMPACTED.",
    "WatchRequest.index": "Makes the watch a live query of this index. A key that enters the result or changes in it is a put, and one that leaves it is a delete. Of the selectors above, only prefix can be combined with it.",
    "WatchRequest.eq": "The values of the first fields of the index, as in IndexQuery. None: all keys of the index.",
    "WatchRequest.from": "Inclusive lower bound of the next field. Empty: no bound.",
    "WatchRequest.to": "Exclusive upper bound of the next field. Empty: no bound.",
    "WatchRequest.lease": "The gateway keeps this lease alive while the watch is open. The watch ends with LEASE_NOT_FOUND if the lease has ended.",
    "WatchRequest.lease_only": "The watch has no keys, and only keeps its lease alive.",
    "WatchResponse.revision": "All changes up to it have been delivered now. The first answer says where the watch begins. With `current` it is 0 until the last page of a snapshot, so an interrupted snapshot starts again.",
    "WatchResponse.events": "What happened in this revision, in the order of the operations. None: nothing happened since the answer before.",
    "WatchResponse.snapshot": "Present if the events are a page of the current keys, as puts in the order of the keys or of the index.",
    "WatchResponse.store": "Only in the first answer: the id of the store. If a resumed watch gets another one, its revision was not of this store.",
    "SnapshotPage": "The position of a page in a snapshot. All its pages show one revision, and no change comes between them.",
    "SnapshotPage.first": "The snapshot begins: discard the keys that came before.",
    "SnapshotPage.last": "The snapshot is complete with this page.",
    "Change.type": "\"put\", \"delete\" or \"expire\". After the last two there is no value. A sink also has \"reset\": drop your copy of its range, whose namespace and prefix are in `namespace` and `key`; the keys as of mod_revision follow.",
    "Change.version": "Of a put: 1 when it created the key.",
    "Change.previous": "The key before the change, where it was asked for and was there.",
    "Change.omitted_bytes": "As in an entry: the size of a value that is too large for this answer.",
    "Change.id": "Not in a watch: \"<cluster>:<revision>:<n>\". It is the same whenever the change is read again.",
    "Change.time": "Not in a watch: when it happened.",
    "Change.lease": "Not in a watch: the key expires with this lease.",
    "Change.key_base64": "Not in a watch: the bytes of a key that is not UTF-8, as etcd's API can write it. `key` has U+FFFD in their place.",
    "Change.order": "Set on the puts of a live query. Sorting by this opaque text, then by key, gives the order of the index.",
    "Change.left": "True on a delete of a live query if the key still exists, but no longer matches.",
    "ChangesRequest.after": "`next` of the page before, the id of a change, or a revision. Empty: the present, or the cursor of the sink.",
    "ChangesRequest.only_namespace": "Empty: all namespaces. With a prefix: \"default\".",
    "ChangesRequest.prefix": "Only keys that begin with it. Empty: all.",
    "ChangesRequest.sink": "A sink with the destination \"pull\", which has its own namespace and prefix. `after` becomes its cursor.",
    "ChangesRequest.wait_seconds": "How long to wait for a change if there is none, at most 60 seconds; 0: do not wait.",
    "ChangesRequest.limit": "Changes in a page, at most 1,000; 0: 1,000. A page may have fewer although more follow.",
    "ChangesRequest.large_value": "Needs a limit of 1. The change has its value even if that is above 320 KiB. False: such a value is left out.",
    "ChangesResponse.changes": "In the order of their revisions.",
    "ChangesResponse.next": "`after` of the next request. It also moves past changes of other keys.",
    "ChangesResponse.more": "More changes may be there already.",
    "BatchPutEntry.ttl_seconds": "0: the key does not expire.",
    "BatchPutEntry.if_version": "0: the key does not exist.",
    "BatchPutEntry.lease": "The key expires with it. 0: it has none.",
    "BatchPutEntry.keep_ttl": "The key keeps the time to live or the lease that it has. It excludes `ttl_seconds` and `lease`.",
    "BatchPutResult.status": "\"ok\" or \"error\".",
    "BatchPutResult.code": "Of an error.",
    "BatchPutResult.index": "With UNIQUE_VIOLATION: the name of the index.",
    "BatchGetRequest.min_revision": "Wait until the store has reached it; 0: do not wait.",
    "BatchGetResult": "What an Entry has, or an error; a key that does not exist is KEY_NOT_FOUND.",
    "BatchGetResult.status": "\"ok\" or \"error\".",
    "BatchDeleteResult.status": "\"ok\" or \"error\".",
    "OperationType.GET": "Sees what the operations before it have done.",
    "OperationType.ADD": "Adds `by` to a decimal integer; a missing key counts as 0.",
    "TransactionRequest": "At most 512 operations. A value has up to 16 MiB, and all but the values 352 KiB. A list of operations writes a key once at most.",
    "TransactionOperation.ttl_seconds": "0: the key does not expire. An ADD sets it only when it creates the key.",
    "TransactionOperation.conditions": "Of `operations` only.",
    "TransactionOperation.lease": "Of a PUT: the key expires with it. 0: it has none.",
    "TransactionOperation.keep_ttl": "Of a PUT: the key keeps the time to live or the lease that it has. It excludes `ttl_seconds` and `lease`.",
    "OperationCondition": "Of the operation's key; all that are set must hold.",
    "OperationCondition.if_version_match": "0: the key does not exist.",
    "Compare": "Numbers of a missing key are 0; its value compares to nothing.",
    "Compare.op": "Unspecified: EQUAL.",
    "Compare.value": "For VALUE.",
    "Compare.number": "For all others; for EXISTS 0 or 1.",
    "TransactionResponse.succeeded": "With `compare`: whether it held.",
    "TransactionResponse.results": "Of the operations that were carried out, in their order.",
    "TransactionResult.type": "\"put\", \"delete\", \"get\" or \"add\".",
    "TransactionResult.version": "Of a put and an addition.",
    "TransactionResult.existed": "Of a delete.",
    "TransactionResult.number": "Of an addition.",
    "TransactionResult.entry": "Of a get; unset: there is no such key.",
    "LeaseGrantRequest.namespace": "Of all its keys.",
    "LeaseGrantRequest.ttl_seconds": "1 second to 24 hours.",
    "LeaseGrantResponse.expires_at": "When it expires unless it is renewed.",
    "LeaseKeepAliveResponse.expires_at": "When it expires unless it is renewed.",
    "LeaseGetResponse.expires_at": "When it expires unless it is renewed.",
    "LeaseGetResponse.keys": "At most 1,000.",
    "LeaseGetResponse.revision": "Of the store, when it was read.",
    "LeaseRevokeResponse.deleted": "Keys that were deleted with it.",
    "LockAcquireRequest.name": "The key that is the lock.",
    "LockAcquireRequest.lease": "The lock is released when it expires.",
    "LockAcquireRequest.value": "What others read of the holder, such as its address.",
    "LockAcquireRequest.wait": "Wait until the lock is free, for most of the time that the request may take. The lease needs its keep-alives meanwhile.",
    "LockAcquireResponse.revision": "The fencing revision: the create_revision of the key while it is held. Compare it in the transactions that the lock guards.",
    "LockGetResponse.revision": "The fencing revision of the holder.",
    "LockReleaseResponse.existed": "Whether it was held.",
    "Index.prefix": "Empty: all keys of the namespace.",
    "Index.state": "\"building\", \"ready\" or \"failed\".",
    "Index.keys": "How many keys it has. A key that lacks one of the fields is not among them.",
    "Index.ready_revision": "When ready: the first revision at which it can be read.",
    "Index.detail": "When failed: at which keys and why.",
    "Index.left_out_keys": "When ready: how many keys with its prefix it leaves out, because a field is missing, null or an empty array. Unset also if it was built below feature level 22.",
    "Index.warning": "Set if it leaves out all keys with its prefix, which suggests a misspelt field. IndexAdd and IndexGet also name a standby that is too old for the index.",
    "IndexAddRequest.namespace": "Empty: \"default\".",
    "IndexAddRequest.prefix": "It covers the keys that begin with it; empty: all.",
    "IndexAddRequest.fields": "One to three: a JSON pointer to a string such as \"/mail\", or \"number:/age\", \"boolean:/active\" or \"tag:team\". \"nocase:/mail\" ignores case. \"each:/labels\" or \"each:number:/scores\" indexes the elements of an array.",
    "IndexAddRequest.unique": "A write that would give a second key the same values fails with UNIQUE_VIOLATION.",
    "IndexQueryRequest.namespace": "Empty: \"default\".",
    "IndexQueryRequest.eq": "The values of the first fields, as text: a number is written as in JSON. None: any values.",
    "IndexQueryRequest.from": "Keys whose next field has at least this value; empty: no bound.",
    "IndexQueryRequest.to": "Keys whose next field is below this value; empty: no bound.",
    "IndexQueryRequest.limit": "Keys in a page, at most 1,000; 0: 100. A page ends at 4 MiB, too.",
    "IndexQueryRequest.cursor": "next_cursor of the page before, with the same request otherwise.",
    "IndexQueryRequest.reverse": "From the highest value to the lowest one.",
    "IndexQueryRequest.keys_only": "Entries have no more than key, version and mod_revision.",
    "IndexQueryRequest.revision": "Read the past; 0: the present.",
    "IndexQueryRequest.min_revision": "Wait until the store has reached it; 0: do not wait.",
    "IndexQueryRequest.prefix": "Only keys that begin with it, and permissions are needed only for these; empty: all keys of the index.",
    "IndexQueryRequest.count_only": "Answer with the number of all matching keys, and no entries.",
    "IndexQueryResponse.next_cursor": "Unset: this was the last page.",
    "IndexQueryResponse.revision": "What was read.",
    "IndexQueryResponse.count": "With count_only: how many keys match.",
    "TraverseRequest.namespace": "Empty: \"default\".",
    "TraverseRequest.index": "Its first field is the node that an edge leaves.",
    "TraverseRequest.start": "1 to 1,000 nodes, as text: a number is written as in JSON.",
    "TraverseRequest.follow": "The field with the node that an edge leads to: a JSON pointer to a string such as \"/to\", or \"number:/to\" or \"tag:to\". \"each:/to\" follows all elements of an array.",
    "TraverseRequest.depth": "The most edges between a start and a node, at most 5; 0: 5.",
    "TraverseRequest.limit": "The most nodes in the answer, at most 10,000; 0: 10,000.",
    "TraverseRequest.eq": "Only edges with these values in the further fields of the index. None: all edges.",
    "TraverseRequest.revision": "Read the past; 0: the present.",
    "TraverseRequest.min_revision": "Wait until the store has reached it; 0: do not wait.",
    "TraverseRequest.prefix": "Only edges whose keys begin with it, and permissions are needed only for these; empty: all keys of the index.",
    "GraphNode.depth": "Number of edges on a shortest path from a start.",
    "GraphNode.parent": "The node before it on that path. Unset for a start.",
    "GraphNode.edge": "The key of the edge from the parent. Unset for a start.",
    "TraverseResponse.nodes": "Each once, by depth. The starts come first.",
    "TraverseResponse.truncated": "More nodes can be reached, or may be.",
    "TraverseResponse.truncated_by": "\"depth\", \"limit\", \"size\" (of the answer) or \"time\". Unset: it is not truncated.",
    "TraverseResponse.edges": "Number of edges that were looked at.",
    "TraverseResponse.skipped_edges": "Those of them that have no node in the field `follow`.",
    "TraverseResponse.warning": "Says why nodes may be missing: it names the first skipped edge, and the keys that the index leaves out.",
    "TraverseResponse.revision": "What was read.",
    "TraverseResponse.left_out_keys": "How many keys the index leaves out at present, because they lack one of its fields. They are never followed. Unset if `prefix` selects a part of the index, or if that was built below feature level 22.",
    "IndexGetRequest.namespace": "Empty: \"default\".",
    "IndexListResponse.indexes": "By namespace and name.",
    "IndexRemoveRequest.namespace": "Empty: \"default\".",
    "UsageRequest.prefix": "Keys that begin with it; empty: all.",
    "UsageRequest.delimiter": "A folder ends with the first one after `prefix`; empty: each key is a group.",
    "UsageRequest.limit": "Of groups, at most 1,000; 0: 100.",
    "UsageRequest.revision": "Read the past; 0: the present.",
    "UsageRequest.paged": "If time runs short, answer for the keys so far, with next_cursor. Otherwise that is DEADLINE_EXCEEDED.",
    "UsageRequest.cursor": "next_cursor of the page before, with the same request otherwise.",
    "UsageRequest.min_revision": "Wait until the store has reached it; 0: do not wait.",
    "UsageResponse.keys": "Of all groups, also those beyond the limit.",
    "UsageResponse.bytes": "Of keys and values, as a quota counts them.",
    "UsageResponse.groups": "The largest first.",
    "UsageResponse.next_cursor": "Of a paged scan that is not complete. Each group is in one page, and the totals of all pages add up.",
    "UsageGroup": "A folder, or a key that is in none.",
    "UsageGroup.name": "The key, or what the keys of the folder begin with.",
    "AggregateRequest.prefix": "Keys that begin with it; empty: all.",
    "AggregateRequest.field": "A JSON pointer to a number, such as \"/price\". Empty: the whole value, or with group_by only counts.",
    "AggregateRequest.group_by": "A JSON pointer to a string, an integer or a boolean; empty: no groups. There may be 1,000 groups.",
    "AggregateRequest.revision": "Read the past; 0: the present.",
    "AggregateRequest.paged": "If time runs short, answer for the keys so far, with next_cursor. Otherwise that is DEADLINE_EXCEEDED.",
    "AggregateRequest.cursor": "next_cursor of the page before, with the same request otherwise.",
    "AggregateRequest.min_revision": "Wait until the store has reached it; 0: do not wait.",
    "AggregateResponse.count": "The values that were counted. Without a number, sum, min and max are unset.",
    "AggregateResponse.skipped": "The keys that are not in the figures.",
    "AggregateResponse.next_cursor": "Of a paged scan that is not complete. The figures are those of this page.",
    "AggregateGroup.group": "What its values have at group_by, as JSON: a string has its quotes.",
    "SkippedKeys.reason": "not_json, too_deep, duplicate_member, large, compressed, no_field, not_a_number or no_group.",
    "HotKeysRequest.only_namespace": "Empty: all namespaces.",
    "HotKeysRequest.limit": "At most 100; 0: 20.",
    "HotKeysResponse.gateway": "The requests of other gateways are not counted.",
    "HotKeysResponse.seconds": "The time that the figures cover.",
    "HotKeysResponse.keys": "The hottest first. Only keys that the caller may list.",
    "HotKey": "Under load, the numbers are estimates from samples.",
    "SeriesAppendRequest.name": "1 to 256 bytes. The first append creates the series.",
    "SeriesAppendRequest.samples": "In any order. A sample replaces an earlier one with the same time.",
    "SeriesAppendRequest.retention_seconds": "How long these samples are kept, from now on; 0: they do not expire.",
    "SampleInput.time_ms": "Milliseconds since 1970; 0 is refused.",
    "SampleInput.keep_others": "It is stored beside earlier samples with the same time; false: it replaces them.",
    "SeriesAppendResponse.kept_others": "Confirms keep_others, which a gateway of version 0.2.0 skips over gRPC. Unset if no sample had it.",
    "SeriesAppendResponse.warning": "A warning that a time looks like seconds. The sample is stored all the same, in 1970.",
    "SeriesDeleteRequest": "One of from and to is needed.",
    "SeriesDeleteRequest.from": "Milliseconds since 1970 (13 digits, or 0), or a time with its zone in ISO 8601; unset: from the first sample.",
    "SeriesDeleteRequest.to": "The same, and excluded; unset: up to the last sample.",
    "SeriesDeleteResponse.deleted": "The number of stored samples, including those that later appends had replaced.",
    "SeriesAggregate": "What becomes of the samples in a bucket.",
    "SeriesAggregate.SERIES_AGGREGATE_UNSPECIFIED": "The default: their mean.",
    "SeriesGetRequest.name": "A series that does not exist has no samples.",
    "SeriesGetRequest.from": "Milliseconds since 1970, or a time with its zone in ISO 8601; empty: from the first sample.",
    "SeriesGetRequest.to": "The same, and excluded; empty: up to the last sample.",
    "SeriesGetRequest.step": "The length of a bucket, such as \"5m\"; empty: samples come as they are.",
    "SeriesGetRequest.aggregate": "It needs a step. Without it: avg.",
    "SeriesGetRequest.limit": "Samples or buckets in a page, at most 10,000; 0: 1,000.",
    "SeriesGetRequest.cursor": "next_cursor of the page before, with the same request otherwise.",
    "SeriesGetRequest.revision": "Read the past; 0: the present.",
    "SeriesGetRequest.min_revision": "Wait until the store has reached it; 0: do not wait.",
    "SeriesGetRequest.reverse": "Newest first; false: oldest first.",
    "SeriesGetResponse.samples": "In order of time. Buckets without a sample are left out.",
    "SeriesGetResponse.next_cursor": "Unset on the last page.",
    "SeriesGetResponse.reversed": "Confirms reverse, which a gateway of version 0.2.0 skips over gRPC. Unset: the oldest sample is first.",
    "SeriesGetResponse.warning": "A warning that from or to looks like seconds. It is read as milliseconds all the same.",
    "Sample.time_ms": "Milliseconds since 1970. Of a bucket: its start, a multiple of the step.",
    "Schema": "The limits of a namespace, and its usage. History does not count.",
    "Schema.version": "1, 2, 3…",
    "Schema.oldest_version": "The oldest version that is kept.",
    "Schema.compatibility": "\"backward\", \"forward\", \"full\" or \"none\".",
    "Schema.schema": "JSON Schema, as JSON text. Unset in a list.",
    "Schema.warnings": "Only in the answer to SchemaSet: what is not enforced, and what the change puts at risk.",
    "SchemaViolation": "The first reason why a value does not match a schema.",
    "SchemaViolation.prefix": "Of the schema.",
    "SchemaViolation.version": "Of the schema. 0: a proposed one.",
    "SchemaViolation.pointer": "JSON pointer into the value. Empty: the whole value.",
    "SchemaSetRequest.namespace": "Empty: \"default\".",
    "SchemaSetRequest.prefix": "Empty: the whole namespace.",
    "SchemaSetRequest.schema": "JSON Schema 2020-12 or draft 7, as JSON text.",
    "SchemaSetRequest.compatibility": "The rule for this change and later ones: \"backward\", \"forward\", \"full\" or \"none\". Empty: as before, at first \"backward\".",
    "SchemaSetRequest.if_version": "The version that the schema must have now. 0: there must be none. Unset: any.",
    "SchemaSetRequest.force": "Skips the comparison with the previous version, for this change only. False: the rule applies.",
    "SchemaGetRequest.namespace": "Empty: \"default\".",
    "SchemaGetRequest.prefix": "Empty: the whole namespace.",
    "SchemaGetRequest.version": "0: the newest.",
    "SchemaListRequest.namespace": "Empty: \"default\".",
    "SchemaListResponse.schemas": "By prefix.",
    "SchemaCheckRequest.namespace": "Empty: \"default\".",
    "SchemaCheckRequest.prefix": "Empty: the whole namespace.",
    "SchemaCheckRequest.schema": "A proposed JSON Schema, as JSON text. Empty: the schema of the prefix.",
    "SchemaCheckRequest.cursor": "next_cursor of the previous page. Empty: the first page.",
    "SchemaCheckResponse.checked": "Number of values in this page.",
    "SchemaCheckResponse.violations": "By key, at most 1,000.",
    "SchemaCheckResponse.next_cursor": "Unset: this is the last page.",
    "SchemaCheckResponse.revision": "The revision that this page has read.",
    "SchemaCheckResponse.warnings": "What is not enforced of a proposed schema.",
    "SchemaValidateRequest.namespace": "Empty: \"default\".",
    "SchemaValidateResponse.has_schema": "Whether a schema applies to the key.",
    "SchemaValidateResponse.violation": "Unset: the value matches.",
    "SchemaDeleteRequest.namespace": "Empty: \"default\".",
    "SchemaDeleteRequest.prefix": "Empty: the whole namespace.",
    "Quota.keys": "Unset: unlimited.",
    "Quota.bytes": "Of keys and values. Unset: unlimited.",
    "Quota.upload_bytes": "What large values that are still arriving will add. It counts against `bytes`, too.",
    "Quota.used_percent": "Of the tighter limit. Above 100 if the quota is below the usage.",
    "Quota.counting": "The keys that were there before the quota are still being counted. Until then nothing is refused.",
    "Quota.warning": "Set while it is counting, from 80 % on, and if the usage could not be read.",
    "QuotaSetRequest.keys": "The most keys that it may have. Unset: unlimited. 0 allows none.",
    "QuotaSetRequest.bytes": "The most bytes of keys and values that it may have. Unset: unlimited. At least one of the limits is needed.",
    "QuotaListResponse.quotas": "By namespace.",
    "Sink.only_namespace": "Empty: all namespaces.",
    "Sink.on_gap": "\"stop\" or \"resync\".",
    "Sink.owner": "It carries only what this principal may read.",
    "Sink.state": "\"running\", \"snapshot\", \"waiting\" (for a gateway), \"paused\", \"failing\", \"blocked\", \"denied\" or \"lost\".",
    "Sink.detail": "Why it does not deliver, and what to do.",
    "Sink.cursor": "Every change up to this revision is delivered.",
    "Sink.lag": "Revisions after the cursor, of any key.",
    "Sink.gateway": "The gateway that delivers it.",
    "Sink.resynced_at": "When it last sent the present keys in place of changes that it had not delivered.",
    "Sink.in_snapshot": "It has not sent all keys of a snapshot yet, whatever its state is. Absent otherwise.",
    "Sink.read_at": "When a reader last asked a pull sink for changes, exact to a minute. Unset if none has.",
    "SinkAddRequest.destination": "The name of an entry of `sinks.destinations` in the configuration of the gateways, or \"pull\".",
    "SinkAddRequest.only_namespace": "Empty: all namespaces. With a prefix: \"default\".",
    "SinkAddRequest.prefix": "Only keys that begin with it. Empty: all.",
    "SinkAddRequest.snapshot": "Sends \"reset\" and the present keys first.",
    "SinkAddRequest.after": "Begins after this cursor or revision. Empty: now.",
    "SinkAddRequest.on_gap": "If changes are gone before it has delivered them: \"stop\", or \"resync\" with \"reset\" and the present keys. Empty: \"stop\".",
    "SinkAddRequest.reader": "Of \"pull\": a principal that may read it without cluster:write. Empty: none.",
    "SinkListResponse.sinks": "By name.",
    "SinkListResponse.destinations": "The destinations that this gateway has.",
    "SinkResumeRequest.resync": "Begins again with \"reset\" and the present keys.",
    "SinkResumeRequest.after": "Continues after this cursor, id or revision, and skips what is before. Empty: after its own cursor.",
    "Mirror.role": "\"primary\", \"demoted\", \"standby\" or \"edge\". Only a primary takes writes.",
    "Mirror.state": "Of a standby or an edge: \"following\", \"copying\" (all keys), \"waiting\" (for a gateway) or \"failing\".",
    "Mirror.detail": "What an operator should know, and what to do.",
    "Mirror.lag": "Revisions of the source that it has heard of and not copied.",
    "Mirror.age_ms": "Milliseconds since it last had all writes of its source. Absent: it never had.",
    "Mirror.is_incomplete": "A copy of all keys is under way: it has no state that its source had.",
    "Mirror.source": "The cluster that it follows, or followed until its promotion.",
    "Mirror.cursor": "Every revision of the source up to this one is copied.",
    "Mirror.lost_from": "After a forced promotion, and of a demoted store: the first revision of the former primary that may not be copied.",
    "Mirror.only_namespace": "The range of an edge.",
    "Mirror.gateway": "The gateway that copies.",
    "Mirror.changed_at": "When it took its role.",
    "Mirror.cluster": "The first 13 digits of this cluster's id.",
    "Mirror.lineage": "Rises when this store starts over, as by a restore.",
    "Mirror.turn": "Rises with every change of the role, and of the gateway that copies.",
    "Mirror.changed_revision": "Its own revision when it took its role.",
    "Mirror.known_peer": "What it last learned of the other region while it was no primary. Two primaries decide by this which one yields.",
    "Mirror.plan": "Only in the answer to a request with `dry_run`.",
    "KnownPeer.fingerprint": "Identifies a revision that was copied from it. Empty: none.",
    "MirrorPlan": "What a change of the role would do now. Each item is a sentence.",
    "MirrorFollowRequest.discard": "Replaces the keys of a demoted store or a mirror, even if the peer lacks their writes.",
    "MirrorFollowRequest.dry_run": "For a demoted store: changes nothing, and answers with the users, roles and definitions that differ at the peer.",
    "MirrorPromoteRequest.force": "Does not ask the source: for one that is lost. Its last writes may be missing.",
    "MirrorPromoteRequest.incomplete": "With force: even within a copy of all keys.",
    "MirrorPromoteRequest.dry_run": "Changes nothing, and answers with what it would wait for or lose now.",
    "MirrorPromoteRequest.skip_sinks": "Without force: does not wait for sinks. Those with a backlog are paused here, and need a resync.",
    "MirrorDemoteRequest.if_cluster": "Only if this is the cluster with these first 13 digits. Empty: any.",
    "FailoverStatusResponse.enabled": "False: this gateway has no `failover.witness`, and the other fields are unset.",
    "FailoverStatusResponse.serving": "This gateway holds a promise that its region is the primary.",
    "FailoverStatusResponse.peer": "\"ok\", or what is wrong with the other region.",
    "FailoverStatusResponse.witness": "\"ok\", or why the witness cannot decide a failover.",
    "FailoverStatusResponse.role": "\"primary\", \"demoted\", \"standby\", or \"copying\": a standby whose first copy is not complete.",
    "FailoverStatusResponse.phase": "\"new\", \"taking-over\", \"established\" (it may serve) or \"yielded\" (it never serves again).",
    "FailoverStatusResponse.cluster": "The first 13 digits of the id of this cluster, and of the one that it follows or has followed.",
    "FailoverStatusResponse.generation": "A standby has a higher one than its source.",
    "FailoverStatusResponse.pair": "The random name of the two regions, and the times with which they were paired.",
    "FailoverStatusResponse.lock": "The id of the lock that this region accepts, and how many it has accepted.",
    "MirrorReadRequest.mirror": "The first 13 digits of the id of the cluster that asks.",
    "MirrorReadRequest.source": "The source that it expects. Empty: the answer only says who this is.",
    "MirrorReadRequest.only_namespace": "The range of an edge. Both empty: a standby, which also gets users and definitions.",
    "MirrorReadRequest.position": "`next` of the page before. Empty: a copy of all keys begins.",
    "MirrorReadRequest.acknowledged": "History is held from here on, and settings are compared. Absent: neither. Without `source` it asks for the settings and rules, and holds nothing.",
    "MirrorReadRequest.access": "Of the last answers that had them.",
    "MirrorReadRequest.level": "The feature level of the mirror.",
    "MirrorReadRequest.fingerprint": "Of the last page that had one. CONDITION_FAILED if the history of the source has no such revision.",
    "MirrorReadResponse.parts": "Items of keys and changes, in base64. Each part fits one command.",
    "MirrorReadResponse.more": "The page ends before `revision`.",
    "MirrorReadResponse.access": "The access rules in base64, and their revision, if the mirror has others.",
    "MirrorReadResponse.digest": "Items of the definitions and the retention in base64, and their digest, if the mirror has others.",
    "MirrorReadResponse.drained": "The turn in which the source was demoted, if the mirror has everything with this page. Otherwise 0.",
    "MirrorReadResponse.needs_protection": "The source asks for credentials although it has no users.",
    "MirrorReadResponse.turn": "As in the status of the source.",
    "MirrorReadResponse.fingerprint": "Identifies the last revision of this page.",
    "MirrorReadResponse.predecessor": "Only without `source`, from a primary: \"<cluster>/<lineage>\" of the store that it has replaced.",
    "ActiveNamespace.state": "\"active\", \"catching-up\", \"waiting\" (for a gateway), \"failing\" or \"stopped\".",
    "ActiveNamespace.detail": "What an operator should know, and what to do.",
    "ActiveNamespace.age_ms": "Milliseconds since this region last had all writes of the other one. Absent: it never had.",
    "ActiveNamespace.backlog": "Keys whose last write the other region has not acknowledged.",
    "ActiveNamespace.conflicts": "Writes of the other region that met such a key. One of the two writes was discarded.",
    "ActiveNamespace.peer": "The cluster of the other region.",
    "ActiveNamespace.gateway": "The gateway that pulls its writes.",
    "ActiveListResponse.namespaces": "By name.",
    "ActiveReadRequest.namespace": "Empty: \"default\".",
    "ActiveReadRequest.cluster": "The first 13 digits of the id of the cluster that asks.",
    "ActiveReadRequest.position": "`next` of the last page. Empty: it only asks whether the namespace has keys.",
    "ActiveReadRequest.if_cluster": "CONDITION_FAILED unless this cluster answers. Empty: any.",
    "ActiveReadResponse.cluster": "The cluster that answers.",
    "ActiveReadResponse.has_keys": "Only in the answer to a request without a position.",
    "ActiveReadResponse.parts": "In base64. Each is one command of the store that asks.",
    "ActiveReadResponse.more": "There are writes after these.",
    "ActiveReadResponse.time_ms": "Unix time in milliseconds, by the clock of the gateway that answers.",
    "StatusResponse": "What a node did not report is unset.",
    "StatusResponse.nats": "Unset without a nats-server.",
    "StatusResponse.feature_level": "What the data may hold. It rises by itself once every process of the cluster is new enough; the version before can read it no more then.",
    "StatusResponse.upgrade_pending": "Processes that are too old for it to rise, or may be, by name.",
    "StatusResponse.history": "How much history there is, and by which rule it is dropped.",
    "StatusResponse.capacity": "Of each node that answers: its disk, and its requests.",
    "StatusResponse.open_gateways": "Gateways that serve anyone while others of the cluster ask for credentials, by name.",
    "StatusResponse.backups": "Which node makes backups. Unset for a single node without backups, and where the backup service is a process of its own.",
    "StatusResponse.plain_traffic": "What this gateway and the members send beyond their machine without encryption, one sentence each.",
    "StatusResponse.quotas": "The 20 quotas of which most is used, the fullest first.",
    "StatusResponse.warnings": "Warnings about wrong clocks, master keys, certificates, host names without an answer, nats-servers, and unfinished imports.",
    "StatusResponse.mirror": "Unset unless the gateway has `mirror.peer` or `follow`.",
    "StatusResponse.failover": "Whether this gateway serves, and what it knows of the other region and the witness. Unset without `failover.witness`.",
    "StatusResponse.active": "Empty unless the gateway has `mirror.peer`.",
    "StatusResponse.tuning": "Of each node that answers and has `tuning: auto`.",
    "Tuning": "How a storage divides its memory at present.",
    "Tuning.pool_bytes": "What memtables and the block cache share.",
    "Tuning.block_cache_bytes": "What the block cache may hold.",
    "Tuning.write_bytes": "The rest: memtables, and the buffers of a flush or a merge.",
    "BackupStatus.running": "Whether a backup service runs.",
    "BackupStatus.standby": "Nodes that take over when it is removed or lost.",
    "BackupStatus.troubles": "The nodes that have trouble with a backup destination. One that could not make backups is not in `standby`.",
    "BackupNodeTrouble.remedy": "What to do.",
    "Capacity": "One resource of a node: how much of it is used, and how much will be.",
    "Capacity.resource": "\"storage\", in bytes of its disk, or \"requests\", in a second.",
    "Capacity.level": "\"ok\", \"warning\" or \"critical\": the highest threshold that is reached.",
    "Capacity.growth": "As \"10GB/month\" or \"15%/quarter\"; unset while it is not known.",
    "Capacity.horizon_days": "How far the projection goes.",
    "Capacity.projected": "What is used then; unset while growth is not known.",
    "Capacity.warning_in_days": "Unset if that is not known, or after the horizon.",
    "MemberStatus.address": "As in Member. The host of the node that answers may be 0.0.0.0 or [::], until another node has reached it.",
    "MemberStatus.fault": "Why the consensus is not healthy, if that is known: \"disk-stalled\", \"disk-failing\", \"disk-full\", \"directory-missing\", \"directory-replaced\", or \"stuck\" (it answers, but makes no progress).",
    "MemberStatus.host": "Host name of the machine of the consensus, as last reported to this gateway. Unset for versions before 0.4.0.",
    "StorageStatus.chain": "Chain of the log up to applied_index: equal wherever the index is.",
    "StorageStatus.fault": "Why the storage is not healthy, if that is known. The codes are those of MemberStatus.",
    "StorageStatus.host": "Host name of the machine of the storage.",
    "AdviceResponse.findings": "The most urgent first.",
    "AdviceResponse.unchecked": "Services that did not answer or are too old for some rules, one sentence each.",
    "Finding.rule": "\"other-store\", \"second-store\", \"memory-limit\", \"slow-fsync\", \"busy-thread\", \"cache-misses\", \"history-size\" or \"hot-key\".",
    "Finding.node": "Unset if it is about the whole cluster.",
    "Finding.evidence": "What was measured.",
    "Finding.option": "What to change: mostly an option of the configuration.",
    "Finding.value": "What to change it to.",
    "Finding.remedy": "How to do that.",
    "MetricsResponse.gateway": "The gateway whose requests these are.",
    "MetricsResponse.at": "The end of the minute.",
    "MetricsResponse.requests": "All of them, but for administrative ones and those that wait for other clients.",
    "MetricsResponse.operations": "Each operation that was asked for.",
    "MetricsResponse.seconds": "The same as requests for each of the last 60 whole seconds, the oldest first.",
    "MetricsResponse.minutes": "The whole cluster in each of the last 60 whole minutes, the oldest first.",
    "MinuteFigures": "Of the nodes that answer now. A figure is absent if none of them has measured it since its start.",
    "MinuteFigures.at": "Its beginning.",
    "MinuteFigures.reads": "Reads that the storages have answered.",
    "MinuteFigures.writes": "Commands that were applied.",
    "MinuteFigures.commit_p99_us": "From the arrival of writes at the leader until a majority had them on disk.",
    "MinuteFigures.fsync_p99_us": "What the slowest disk took to make the log durable.",
    "RequestFigures": "Durations are in microseconds, within a tenth, and unset without requests.",
    "RequestFigures.errors": "Those that failed by a fault of the store, or because it was overloaded.",
    "OperationFigures": "See RequestFigures.",
    "OperationFigures.op": "As in the metric kvstore_request_duration_seconds.",
    "SecondFigures": "See RequestFigures.",
    "SecondFigures.at": "Its beginning.",
    "NodeFigures": "What a node did not report, or had nothing to measure of, is unset.",
    "NodeFigures.elections": "That it has won.",
    "NodeFigures.log_lag": "Committed entries that its log lacks now.",
    "NodeFigures.commit_p99_us": "While it led: from the arrival of writes until a majority had them on disk.",
    "NodeFigures.fsync_p99_us": "What its disk took to make the log durable.",
    "NodeFigures.apply_lag": "Committed entries that its storage has not applied now.",
    "NodeFigures.writes": "Commands that its storage has applied.",
    "NodeFigures.reads": "Reads that its storage has answered.",
    "NodeFigures.cache_hit_percent": "Of the cache of blocks.",
    "NodeFigures.cpu_percent": "Of its consensus and storage; 100 is one core.",
    "NodeFigures.memory_bytes": "Of these processes, now.",
    "Members.configuration_index": "Of the log's entry that holds this configuration; 0: the cluster was founded with it.",
    "Members.warning": "Only after a removal: what the cluster has lost with the member, such as its backups.",
    "Member.role": "\"voter\" or \"learner\".",
    "Member.change": "\"joining\": a learner that will vote; \"leaving\": a voter until the change is committed.",
    "Member.leads_in_seconds": "Its priority is higher than the leader's, and leadership goes to it after so long if it keeps up until then.",
    "Member.held_back": "Why it does not lead, although its priority is higher than the leader's: \"silent\" (it does not answer), \"lags\", \"disk-full\" (also for other faults of its disk) or \"learner\".",
    "Member.address": "Where it accepts links from other nodes, as host:port. Unset in a cluster with nats-servers, and for a node alone.",
    "MemberCanStopResponse.can_stop": "True if the cluster goes on serving without the node.",
    "MemberCanStopResponse.reasons": "Why the node must not be stopped, as sentences. Empty if it may be.",
    "MemberCanStopResponse.warnings": "Consequences that do not forbid the stop, such as a pause of the backups.",
    "InitResponse.founded": "False: a store existed already, and nothing was changed.",
    "InitResponse.members": "Set if other nodes have yet to join the new store, which restarts for that: the number of members that it will have.",
    "InviteRequest.public_key": "Of X25519, as SubjectPublicKeyInfo in base64. The secret of the cluster is encrypted for it.",
    "InviteResponse.node": "Nothing else has had this name.",
    "InviteResponse.inviter": "The node that answers.",
    "InviteResponse.peers": "Where each node accepts links, as node-1=10.0.0.1:4300. That of the inviter may have no host: it is where this answer came from.",
    "Backups.target": "A folder, or \"s3://bucket/prefix\".",
    "Backups.backups": "The newest first.",
    "Backups.next_at": "When the next one is due by the schedule.",
    "Backups.archive_lag_ms": "How long the oldest committed write waits that is not archived. Absent: nothing is archived yet.",
    "Backups.trouble": "The last error, if the last job or the archiving failed.",
    "Backups.restore": "The restore that runs, or the last one.",
    "Backups.copy": "Absent: backups are not copied to a second destination.",
    "Backups.health": "Absent: verification is off.",
    "Backups.verifying_all": "BackupVerifyAll is running.",
    "Backups.restorable": "The times that can be restored from this destination. Absent: it cannot be read now, or the backup service is older than 0.4.0.",
    "RestorableTimes.ranges": "The ranges that can be restored, the oldest first.",
    "RestorableTimes.gaps": "The periods whose log is missing or damaged, the oldest first.",
    "RestorableRange.from": "The first time that a restore accepts. If it equals `to`, restore the backup by its id.",
    "RestorableRange.to": "The last time that a restore accepts.",
    "RestorableRange.backup": "The id of the backup with which the range begins.",
    "RestorableGap.from": "The end of the range before the gap.",
    "RestorableGap.to": "The beginning of the next range. Absent: no backup follows the gap yet.",
    "BackupHealth": "Whether a destination can be restored from.",
    "BackupHealth.state": "\"restorable\": its newest backup and the log after it are proven. Otherwise \"failing\", or \"unverified\" before the first check.",
    "BackupHealth.restorable_to": "The newest point that is proven restorable. Absent: there is none.",
    "BackupHealth.backup": "The id of the backup that a restore of that point begins with.",
    "BackupHealth.verified_at": "When the files of the newest backup were last read.",
    "BackupHealth.trouble": "Why it is failing.",
    "BackupHealth.repaired": "The last damage that was repaired. Absent: there was none.",
    "BackupCopy.target": "A folder, or \"s3://bucket/prefix\".",
    "BackupCopy.lag_ms": "Time since the copy last had everything that the first destination had, or since the start of the service.",
    "BackupCopy.newest": "The id of its newest backup. Absent: it has none, or was not read yet.",
    "BackupCopy.trouble": "The error, while copying fails.",
    "BackupCopy.health": "Absent: verification is off.",
    "BackupCopy.restorable": "The times that can be restored from the copy. Absent: it cannot be read now.",
    "BackupEntry.id": "Its time, and its revision.",
    "BackupEntry.bytes": "Of its files, before they were compressed. Backups have most of them in common.",
    "BackupEntry.verified_at": "When it was last verified: restored, and compared with the cluster.",
    "BackupEntry.verified_files_only": "That verification checked only the files. The cluster no longer had the backup's revision to compare with.",
    "BackupEntry.damaged": "A file of it is missing or cannot be read, or it has failed its verification.",
    "BackupJob.job": "\"backup\", \"verification\", \"retention\" or \"restore\".",
    "BackupTrouble.remedy": "What to do.",
    "BackupListRequest.restore_ticket": "The ticket of a restore. With it the answer has only that restore, and REST needs no credentials. gRPC always needs them.",
    "RestoreRequest.time": "Everything that was written up to then, such as \"2026-12-23T02:00:00Z\". At most one of time, revision and backup is set.",
    "RestoreRequest.revision": "Everything up to this revision of the old cluster. 0: not set.",
    "RestoreRequest.backup": "Id of a backup, without what was written after it.",
    "RestoreRequest.only_namespace": "Empty: all namespaces. With a prefix: \"default\".",
    "RestoreRequest.prefix": "Only keys that begin with it. Empty: not set, so all keys.",
    "RestoreRequest.from": "Id or name of the cluster that the backups are of. Needed if they are of several.",
    "RestoreRequest.replace": "Removes the keys that are there, except those of live leases. Without it, there must be none.",
    "RestoreState.since": "When it was asked for. No two restores have the same.",
    "RestoreState.phase": "\"waiting\", \"choosing\", \"reading\", \"replaying\", \"removing\", \"copying\", \"comparing\", \"done\" or \"failed\".",
    "RestoreState.done": "How much of the phase is done: bytes, entries of the log, or keys.",
    "RestoreState.source": "Where the state that is restored comes from, when it is known.",
    "RestoreState.keys": "Keys that were restored.",
    "RestoreState.expired_keys": "Keys that were left out, because their time to live had passed.",
    "RestoreState.leased_keys": "Keys that were left out, because they belong to a lease of the old cluster.",
    "RestoreState.new_revision": "The current revision of the cluster after the restore.",
    "RestoreState.trouble": "Why it failed.",
    "RestoreState.kept_keys": "Keys of the cluster that replace left as they are, because they belong to live leases.",
    "RestoreState.settings": "What became of everything but the keys, when it is known.",
    "RestoreState.warnings": "What may not be as it was meant, such as protected keys in a store without users.",
    "RestoreState.ticket": "Only in the answer that begins a restore without credentials. If the restore brings users back, it can still be followed with this as restore_ticket, until ten minutes after its end.",
    "RestoredSettings": "Each is \"restored\" (those of the backup), \"merged\" (of both), \"kept\" (the cluster's own), \"skipped\" (only the backup has any, and they were not restored) or \"none\" (neither has any).",
    "RestoredSettings.limits": "Of namespaces.",
    "RestoredSettings.retention": "How much history is kept. The default counts as none.",
    "RestoredSettings.quotas": "Of namespaces. Unset if the backup service is older than quotas.",
    "RestoredSettings.indexes": "Unset if the backup service is older than indexes.",
    "RestoredSettings.schemas": "Unset if the backup service is older than schemas.",
    "RestoreSource.cluster_id": "Id of the old cluster.",
    "RestoreSource.backup": "Id of the backup that it begins with.",
    "RestoreSource.revision": "The revision of the old cluster that is restored.",
    "RestoreSource.time": "When it was the present one.",
    "Encryption.enabled": "Some member has a master key.",
    "Encryption.complete": "Every member has answered, and stores nothing in plain text or under a previous master key.",
    "Encryption.warnings": "Members that do not answer or have different keys, key services that fail, folders that may hold plain text.",
    "Encryption.never_encrypted": "What encryption at rest does not cover.",
    "EncryptionProcess.part": "\"consensus\", which holds the log and archives it, or \"storage\".",
    "EncryptionProcess.master_key": "The name of its current master key. Absent: it has none.",
    "EncryptionProcess.plaintext_bytes": "Absent: it has not answered.",
    "EncryptionProcess.reseal_error": "Why its last reseal failed.",
    "EncryptionProcess.plain_leftovers": "Folders that were set aside after damage or a recovery. They may hold plain text, and a reseal leaves them alone.",
    "EncryptionResealRequest.discard_unarchived": "Also removes old log that no backup service has archived, so that its times can never be restored. It needs backup:write. Default: the reseal waits for the service, and fails after two minutes.",
    "Role.permissions": "Such as \"kvstore:read\", or \"kvstore:list:app:*\" for keys that begin with \"app:\".",
    "User.auth_method": "How it authenticates: \"password\" (the default), \"certificate\", \"jwt\" or \"ldap\".",
    "User.namespace_prefix": "Its roles apply only to keys with this prefix.",
    "User.namespaces": "Its roles apply only in these namespaces. None: in all.",
    "User.requests_per_second": "Its rate limits at each gateway. 0: unlimited.",
    "WhoAmIResponse.principal": "The name of the user, \"jwt:NAME\", \"ldap:NAME\", \"token\", \"(guest)\", or \"anonymous\" in an open store.",
    "WhoAmIResponse.permissions": "The permissions of all its roles, with claims replaced by their values. None with everything_allowed.",
    "WhoAmIResponse.everything_allowed": "It has the token of the store, or the store has no users.",
    "WhoAmIResponse.namespace_prefix": "Its roles apply only to keys with this prefix.",
    "WhoAmIResponse.namespaces": "Its roles apply only in these namespaces. None: in all.",
    "WhoAmIResponse.sub": "The text that the claim sub has in permissions. Absent if the caller has no usable one.",
    "WhoAmIResponse.guest": "The request has no credentials, and got the roles of guests.",
    "WhoAmIResponse.warnings": "The reasons why a permission or a group mapping grants nothing to this caller.",
    "WhoAmIResponse.time": "The store's current time, by which keys expire. Absent before 0.4.0.",
    "RoleListResponse.access_revision": "Grows with each change of roles and users.",
    "RoleSetRequest.permissions": "Such as \"kvstore:read\", or \"kvstore:list:app:*\" for keys that begin with \"app:\".",
    "RoleSetResponse.warnings": "Hints about permissions that are valid, but may not mean what was intended.",
    "LimitSetRequest.requests_per_second": "Reads and writes of keys that each gateway carries out in a second. 0: unlimited.",
    "LimitSetRequest.bytes_per_second": "Bytes of values that are written through each gateway in a second. 0: unlimited.",
    "UserSetRequest.auth_method": "How it authenticates: \"password\" (the default), \"certificate\", \"jwt\" or \"ldap\".",
    "UserSetRequest.namespace_prefix": "Its roles apply only to keys with this prefix.",
    "UserSetRequest.namespaces": "Its roles apply only in these namespaces. None: in all.",
    "UserSetRequest.requests_per_second": "Requests that it may send to each gateway in a second. 0: unlimited.",
    "UserSetRequest.bytes_per_second": "Bytes of values that it may write through each gateway in a second. 0: unlimited.",
    "UserSetRequest.watches": "Watches that it may have open at each gateway. 0: unlimited.",
    "UserSetRequest.password": "8 to 1,024 bytes.",
    "UserDeleteResponse.warnings": "A hint if a person of this name can now log in through a group mapping.",
    "AuditAnchor": "A chain has the records of one run of one gateway for one destination.",
    "AuditAnchor.destination": "`file`, `syslog` or `webhook`, with a number from the second of a type on.",
    "AuditAnchor.started": "When the chain began.",
    "AuditAnchor.seq": "Number of the anchored record, from 1.",
    "AuditAnchor.mac": "Its HMAC."
  },
  "examples": {
    "Put": [
      {
        "key": "greeting",
        "value": "hello",
        "content_type": "text/plain"
      }
    ],
    "Get": [
      {
        "key": "greeting"
      }
    ],
    "Delete": [
      {
        "key": "example/old"
      }
    ],
    "List": [
      {
        "prefix": "gr",
        "limit": 10
      }
    ],
    "History": [
      {
        "key": "greeting"
      }
    ],
    "Namespaces": [
      {}
    ],
    "IndexAdd": [
      {
        "name": "mail",
        "prefix": "users/",
        "fields": [
          "/mail"
        ],
        "unique": true
      }
    ],
    "IndexQuery": [
      {
        "name": "mail",
        "eq": [
          "ann@example.org"
        ]
      }
    ],
    "Traverse": [
      {
        "index": "mail",
        "start": [
          "ann@example.org"
        ],
        "follow": "/manager",
        "depth": 2
      }
    ],
    "IndexGet": [
      {
        "name": "mail"
      }
    ],
    "IndexList": [
      {}
    ],
    "IndexRemove": [
      {
        "name": "mail"
      }
    ],
    "Usage": [
      {
        "prefix": "gr",
        "delimiter": "/"
      }
    ],
    "Aggregate": [
      {
        "prefix": "order/",
        "field": "/total",
        "group_by": "/country"
      }
    ],
    "HotKeys": [
      {
        "limit": 10
      }
    ],
    "SeriesAppend": [
      {
        "name": "room/1",
        "samples": [
          {
            "time_ms": 1798372800000,
            "value": 20.5
          }
        ],
        "retention_seconds": 86400
      }
    ],
    "SeriesGet": [
      {
        "name": "room/1",
        "from": "2026-12-27T12:00:00Z",
        "step": "5m",
        "aggregate": "max"
      }
    ],
    "SeriesDelete": [
      {
        "name": "room/1",
        "to": "2026-12-27T12:00:00Z"
      }
    ],
    "Watch": [
      {
        "prefix": "gr"
      }
    ],
    "Changes": [
      {
        "only_namespace": "shop",
        "limit": 10
      }
    ],
    "SetTtl": [
      {
        "key": "greeting",
        "ttl_seconds": 1800
      }
    ],
    "Patch": [
      {
        "key": "profile",
        "patch": "{}"
      }
    ],
    "DeleteRange": [
      {
        "prefix": "example/"
      }
    ],
    "BatchPut": [
      {
        "entries": [
          {
            "key": "example/ada",
            "json": {
              "born": 1815
            }
          },
          {
            "key": "example/alan",
            "json": {
              "born": 1912
            },
            "ttl_seconds": 3600
          }
        ]
      }
    ],
    "BatchGet": [
      {
        "keys": [
          "example/ada",
          "example/alan",
          "example/none"
        ]
      }
    ],
    "BatchDelete": [
      {
        "keys": [
          "example/ada"
        ]
      }
    ],
    "Transaction": [
      {
        "operations": [
          {
            "type": "put",
            "key": "example/order",
            "value": "paid",
            "conditions": [
              {
                "if_exists": false
              }
            ]
          },
          {
            "type": "add",
            "key": "example/orders",
            "by": 1
          }
        ]
      },
      {
        "compare": [
          {
            "key": "example/order",
            "target": "value",
            "op": "=",
            "value": "paid"
          }
        ],
        "success": [
          {
            "type": "put",
            "key": "example/order",
            "value": "sent"
          }
        ],
        "failure": [
          {
            "type": "get",
            "key": "example/order"
          }
        ]
      }
    ],
    "LeaseGrant": [
      {
        "ttl_seconds": 30
      }
    ],
    "LeaseKeepAlive": [
      {
        "lease": 4096
      }
    ],
    "LeaseGet": [
      {
        "lease": 4096
      }
    ],
    "LockAcquire": [
      {
        "name": "example/leader",
        "lease": 4096,
        "value": "node-a:8080"
      }
    ],
    "LockGet": [
      {
        "name": "example/leader"
      }
    ],
    "LockRelease": [
      {
        "name": "example/leader",
        "lease": 4096
      }
    ],
    "LeaseRevoke": [
      {
        "lease": 4096
      }
    ],
    "Status": [
      {}
    ],
    "Metrics": [
      {}
    ],
    "Advice": [
      {}
    ],
    "Retention": [
      {}
    ],
    "SetRetention": [
      {
        "age_seconds": 86400,
        "revisions": 1000000
      }
    ],
    "WorkLimitGet": [
      {}
    ],
    "WorkLimitSet": [
      {
        "bytes": 67108864
      }
    ],
    "Compact": [
      {
        "revision": 1
      }
    ],
    "AuditAnchors": [
      {}
    ],
    "QuotaSet": [
      {
        "namespace": "shop",
        "keys": 100000,
        "bytes": 1073741824
      }
    ],
    "QuotaGet": [
      {
        "namespace": "shop"
      }
    ],
    "QuotaList": [
      {}
    ],
    "QuotaDelete": [
      {
        "namespace": "shop"
      }
    ],
    "SchemaSet": [
      {
        "prefix": "users/",
        "schema": "{\"type\": \"object\", \"required\": [\"mail\"]}"
      }
    ],
    "SchemaGet": [
      {
        "prefix": "users/"
      }
    ],
    "SchemaList": [
      {}
    ],
    "SchemaCheck": [
      {
        "prefix": "users/"
      }
    ],
    "SchemaValidate": [
      {
        "key": "users/ada",
        "json": {}
      }
    ],
    "SchemaDelete": [
      {
        "prefix": "users/"
      }
    ],
    "SinkAdd": [
      {
        "name": "search",
        "destination": "pull",
        "only_namespace": "shop"
      }
    ],
    "SinkGet": [
      {
        "name": "search"
      }
    ],
    "SinkList": [
      {}
    ],
    "SinkPause": [
      {
        "name": "search"
      }
    ],
    "SinkResume": [
      {
        "name": "search"
      }
    ],
    "SinkRemove": [
      {
        "name": "search"
      }
    ],
    "MirrorStatus": [
      {}
    ],
    "MirrorFollow": [
      {}
    ],
    "MirrorDemote": [
      {}
    ],
    "MirrorPromote": [
      {
        "force": true
      }
    ],
    "FailoverStatus": [
      {}
    ],
    "MirrorRead": [
      {
        "mirror": "3f9c2a71b04de"
      }
    ],
    "ActiveAdd": [
      {
        "namespace": "carts"
      }
    ],
    "ActiveList": [
      {}
    ],
    "ActiveRemove": [
      {
        "namespace": "carts"
      }
    ],
    "ActiveRead": [
      {
        "namespace": "carts",
        "cluster": "3f9c2a71b04de"
      }
    ],
    "MemberList": [
      {}
    ],
    "MemberCanStop": [
      {
        "node": "node-1"
      }
    ],
    "MemberAdd": [
      {
        "node": "node-4"
      }
    ],
    "Init": [
      {}
    ],
    "Invite": [
      {
        "public_key": "MCowBQYDK2VuAyEAZo7cE9ZTAbFqSdZufCS3idE6CDgzEqU3Hmv/w5RvLDg="
      }
    ],
    "MemberRemove": [
      {
        "node": "node-4"
      }
    ],
    "MemberPromote": [
      {
        "node": "node-4"
      }
    ],
    "MemberPriority": [
      {
        "node": "node-1",
        "priority": 1
      }
    ],
    "LeaderTransfer": [
      {
        "node": "node-1"
      }
    ],
    "EncryptionStatus": [
      {}
    ],
    "EncryptionReseal": [
      {}
    ],
    "BackupList": [
      {}
    ],
    "Backup": [
      {}
    ],
    "BackupVerify": [
      {
        "id": "20261223T020000Z-1042"
      }
    ],
    "BackupVerifyAll": [
      {}
    ],
    "Restore": [
      {
        "time": "2026-12-23T02:00:00Z",
        "prefix": "example/"
      }
    ],
    "WhoAmI": [
      {}
    ],
    "RoleList": [
      {}
    ],
    "RoleSet": [
      {
        "role": "admin",
        "permissions": [
          "kvstore:*",
          "cluster:*",
          "backup:*"
        ]
      }
    ],
    "RoleDelete": [
      {
        "role": "unused"
      }
    ],
    "UserList": [
      {}
    ],
    "UserDelete": [
      {
        "username": "bob"
      }
    ],
    "LimitList": [
      {}
    ],
    "LimitSet": [
      {
        "namespace": "batch",
        "requests_per_second": 1000
      }
    ],
    "UserSet": [
      {
        "username": "ann",
        "roles": [
          "admin"
        ],
        "password": "correct horse battery"
      }
    ]
  }
});
