// Generated from proto/kvstore/v1/kvstore.proto by `npm run generate`: change that file instead.
import type { DeclarationTexts } from '../schema.ts';

export const declarationTexts = (): DeclarationTexts => ({
  "comments": {
    "Put": "Writes a key. Value, content type, tags and time to live are replaced together.",
    "Get": "Reads a key. Fails with KEY_NOT_FOUND if the key does not exist.",
    "Delete": "Deletes a key. Succeeds even if the key does not exist, unless `strict` is set.",
    "List": "Lists the keys of a namespace, prefix or range. Keys are returned in byte order, one page at a time. All pages are read at the same revision.",
    "History": "Lists the versions of a key. The newest is first, and deletions and expirations are included.",
    "Revisions": "Lists the revisions that changed a folder. The newest is first, and each names the keys that it wrote and removed.",
    "Namespaces": "Lists the non-empty namespaces, with their sizes.",
    "IndexAdd": "Adds an index on JSON fields or tags. The build does not block writes. The call returns when the index is ready or has failed, or after half of the timeout. Adding a failed index rebuilds it. Fails with CONDITION_FAILED if an index of this name has different settings.",
    "IndexQuery": "Finds keys by an index. Keys are returned in index order, one page at a time, all at the same revision. Fails with KEY_NOT_FOUND if the index does not exist, and with CONDITION_FAILED if it is not ready.",
    "Traverse": "Lists the nodes that can be reached over the edges of an index. It searches breadth first, at one revision. Each indexed key is an edge: the first index field holds its source node, and the `follow` field its target node.",
    "IndexGet": "Shows an index and its state. Fails with KEY_NOT_FOUND if the index does not exist.",
    "IndexList": "Lists the indexes of all namespaces, with their state.",
    "IndexRemove": "Removes an index, but not its keys. Succeeds even if the index does not exist.",
    "Usage": "Shows the number and the size of keys, with the largest folders. It visits every key with the prefix, at one revision.",
    "Aggregate": "Counts and adds up a field of JSON values. It reads every value with the prefix, at one revision, and reports the keys that it has skipped.",
    "HotKeys": "Shows the keys that were read and written most in the last minute. Only requests to the responding gateway are counted.",
    "SeriesAppend": "Appends samples to a time series. An append is atomic, and takes up to 10,000 samples from up to 500 distinct hours.",
    "SeriesGet": "Reads the samples of a time series, or buckets of them. Every page shows the same revision. Fails with CONDITION_FAILED, naming the key, if a key of the series holds a value that was not written by an append.",
    "SeriesDelete": "Deletes the samples of a time series in a range of time. A large range is deleted in several revisions. After COMMIT_UNKNOWN, send the request again.",
    "Watch": "Watches a key, a prefix, a range, or an index query. Each change is delivered once and in order, with one message per revision. To resume, watch from the last revision received. Fails with REVISION_COMPACTED if that revision is no longer in history: list the keys, then watch from the revision of the listing.",
    "Changes": "Reads a page of the changes after a cursor, of one namespace or of all. Fails with REVISION_COMPACTED if some of the changes were compacted, and with CURSOR_INVALID if the cursor is from another cluster.",
    "SetTtl": "Changes when a key expires, and detaches the key from its lease. The value is kept. Fails with KEY_NOT_FOUND if the key does not exist.",
    "Patch": "Changes members of a JSON value. It applies a merge patch (RFC 7396) atomically, and numbers keep their full precision. The key keeps its content type and tags. Fails with KEY_NOT_FOUND if the key does not exist, and with CONDITION_FAILED if its value is not JSON.",
    "DeleteRange": "Deletes a range of keys. Only keys that exist when the request starts are deleted. A large range is deleted in several steps, each in one revision. A step deletes at most 1,000 keys, and fewer if they exceed the work limit.",
    "BatchPut": "Writes up to 1,000 keys. Each key succeeds or fails independently, and has its own result.",
    "BatchGet": "Reads up to 1,000 keys. Each key succeeds or fails independently, and has its own result.",
    "BatchDelete": "Deletes up to 1,000 keys. Each key succeeds or fails independently, and has its own result.",
    "Transaction": "Runs several operations atomically, in one revision. With `operations`, an unmet condition fails the whole transaction with CONDITION_FAILED. With `compare` instead, the `success` operations run if all comparisons are true, and the `failure` operations otherwise.",
    "LeaseGrant": "Grants a lease. Keys that are attached to it are deleted when it is revoked, or when it expires because its client stops renewing it.",
    "LeaseKeepAlive": "Renews a lease for its full time to live. Call it three times per time to live. Fails with LEASE_NOT_FOUND if the lease has expired or was revoked.",
    "LeaseGet": "Shows a lease and the keys attached to it.",
    "LockAcquire": "Takes a lock. It is held until it is released or its lease expires. Fails with CONDITION_FAILED if another lease holds it. A retry by the holder returns the same response.",
    "LockGet": "Shows who holds a lock. Fails with KEY_NOT_FOUND if the lock is free.",
    "LockRelease": "Releases a lock. Fails with CONDITION_FAILED if another lease holds it.",
    "LeaseRevoke": "Revokes a lease. Its keys are deleted in one revision, and its locks are released.",
    "Status": "Shows the state of the cluster: members, leader, revision and sizes.",
    "Metrics": "Shows the metrics of the last minute. They cover the requests to the responding gateway, and the activity of each node.",
    "Advice": "Recommends changes of the configuration, each with its evidence. Most rules look at the last minute.",
    "Retention": "Shows how much history is kept, and the oldest readable revision.",
    "SetRetention": "Sets how much history is kept. The cluster automatically compacts history beyond these limits.",
    "WorkLimitGet": "Shows the work limit. The limit bounds what one transaction, or the expiry or revocation of one lease, may write, including index rows.",
    "WorkLimitSet": "Sets the work limit. A member with too little memory for the limit can be killed by one write.",
    "Compact": "Drops the history before a revision now. This affects all namespaces. The last two minutes are always kept, and `oldest` in the response is the oldest readable revision.",
    "AuditAnchors": "Lists the anchors of the audit log. An anchor identifies the latest record of an audit chain that a gateway has checkpointed in the store.",
    "QuotaSet": "Limits how many keys and bytes a namespace may hold. A write that would grow the namespace beyond a limit fails with QUOTA_EXCEEDED. A limit that the request does not name is kept. A quota below the present usage is accepted, and deletes nothing.",
    "QuotaGet": "Shows the quota of a namespace, and its usage. Fails with KEY_NOT_FOUND if the namespace has no quota.",
    "QuotaList": "Lists all quotas, and their usage.",
    "QuotaDelete": "Removes the quota of a namespace. Succeeds even if none exists.",
    "FolderQuotaSet": "Limits how many keys and bytes each folder below a prefix may hold. With the prefix \"users/\", the keys below \"users/ann/\" are one folder. A write that would grow a folder beyond a limit fails with QUOTA_EXCEEDED. The call keeps a limit that it does not name, and deletes no keys.",
    "FolderQuotaGet": "Shows a quota for folders, and the usage of one folder. Fails with KEY_NOT_FOUND if the prefix has no such quota.",
    "FolderQuotaList": "Lists all quotas for folders.",
    "FolderQuotaDelete": "Removes a quota for folders. Succeeds even if none exists.",
    "SchemaSet": "Sets the JSON Schema that values under a prefix must match. Writes of invalid values then fail with SCHEMA_VIOLATION; existing values are not changed. Fails with CONDITION_FAILED if the schema is incompatible with the previous version. Setting the same schema again creates no new version.",
    "SchemaGet": "Shows the schema of a prefix, or one of its last versions. Fails with KEY_NOT_FOUND if it does not exist.",
    "SchemaList": "Lists the schemas of a namespace.",
    "SchemaCheck": "Lists the stored values of a prefix that do not match its schema, or a proposed one. It changes nothing.",
    "SchemaValidate": "Validates a value against the schemas of a key, without writing it. It needs the permission to write the key.",
    "SchemaValidateBatch": "Validates up to 4,096 values, as many as one transaction writes. It needs the permission to read all the keys, or to write them all.",
    "SchemaDelete": "Deletes the schema of a prefix, with all its versions. Succeeds even if none exists.",
    "SinkAdd": "Adds a sink, which delivers changes to a destination at least once. Its cursor delays the compaction of history by up to 24 hours or 10 million revisions. The sink delivers only keys that the caller may read. Fails with CONDITION_FAILED if a sink of this name has different settings.",
    "SinkGet": "Shows a sink, its state and its lag. Fails with KEY_NOT_FOUND if it does not exist.",
    "SinkList": "Lists all sinks, with their state and their lag.",
    "SinkPause": "Pauses a sink. Delivery stops within about a second, and the history after its cursor is still retained.",
    "SinkResume": "Resumes a sink, with the permissions of the caller from then on. Fails with REVISION_COMPACTED if changes after its cursor were compacted, unless `resync` is set.",
    "SinkRemove": "Removes a sink, which frees the history that it holds. Succeeds even if none exists.",
    "MirrorStatus": "Shows the role of this store, and how far a mirror is behind its source.",
    "MirrorFollow": "Makes this store a standby of `mirror.peer`. The call returns immediately, and data is copied in the background. Fails with CONDITION_FAILED if this store has writes that the peer lacks, or if the peer is this store or a mirror.",
    "MirrorDemote": "Makes a primary refuse writes and default reads with NOT_PRIMARY. It still replicates to its standby.",
    "MirrorPromote": "Makes a standby the primary. It demotes its source first, and waits until all writes are copied. Before that it waits for index builds and sinks, and fails with CONDITION_FAILED if they take longer than half of the timeout.",
    "FailoverStatus": "Shows whether this gateway serves as the primary, and whether the other region and the witness answer.",
    "MirrorRead": "Reads the next page for a mirror. This method is for replication between stores; applications use `Changes`.",
    "ActiveAdd": "Makes a namespace active-active with `mirror.peer`: both regions take writes, and the last writer wins. Call it in both regions. Fails with CONDITION_FAILED if the namespace has keys in both, or if it has leases or a unique index.",
    "ActiveList": "Lists the active-active namespaces, with their state and conflicts.",
    "ActiveRemove": "Turns off active-active replication of a namespace. Its keys are kept. Waits until the other region has all writes of this one, and fails with CONDITION_FAILED if it does not get them. Succeeds even if the namespace is not active-active.",
    "ActiveRead": "Reads the next writes of an active-active namespace. This method is for replication between stores; applications use `Changes`.",
    "MemberList": "Lists the members of the cluster.",
    "MemberCanStop": "Says whether a node may be stopped now. The other voters have to form a majority whose disks work and whose logs and storages have caught up. The answer reserves nothing, so stop one node at a time.",
    "MemberAdd": "Adds a member. It joins as a learner, and becomes a voter automatically once it has caught up. Its processes must already be running.",
    "Init": "Founds a new store on nodes that have `wait_for_init`. Every known node must first confirm that it has no data. It is safe to repeat: if a store exists, nothing changes. Fails with UNAVAILABLE, naming the nodes, if some do not respond.",
    "Invite": "Invites a new node: returns a name for it, and what it needs to connect. `kvstore start --join` calls this. A standalone node first converts itself into a cluster member: it returns UNAVAILABLE, and is unavailable for some seconds. Fails with CONDITION_FAILED if the cluster uses NATS servers.",
    "MemberRemove": "Removes a member. This also works for the leader and for a dead node. The member's name is never reused.",
    "MemberPromote": "Makes a learner a voter now. Fails with CONDITION_FAILED, giving the reason, if the learner is not ready.",
    "MemberPriority": "Sets the priority of a member. Leadership moves to the voter of the highest priority once it has kept up for 30 s. In the response, `leads_in_seconds` is the time until the transfer, and `held_back` is what prevents it.",
    "LeaderTransfer": "Moves leadership to a voter. The call returns once that voter is the leader. A member with a higher priority takes leadership back after `leads_in_seconds`.",
    "EncryptionStatus": "Shows how much data each member stores in plain text, and under each master key.",
    "EncryptionReseal": "Begins to encrypt all stored data with the current master key. The status shows when it has finished. Fails with CONDITION_FAILED if the members have no master key, or different ones.",
    "BackupList": "Lists the backups of the cluster.",
    "Backup": "Starts a backup, unless one is running. The backup is complete when it appears in the list of backups.",
    "BackupVerify": "Restores a backup into a folder of the backup service, and compares its keys with the cluster.",
    "BackupVerifyAll": "Proves that the latest state can be restored from each destination, and repairs damage. The list of backups has the result in `health` once `verifying_all` is false.",
    "Restore": "Restores all keys, or some, to an earlier state. Only keys that differ are changed. The restore point is the latest archived state, a time, a revision, or a backup. The restore runs in the background, and the list of backups shows its progress. If the call fails with CONDITION_FAILED or INVALID_ARGUMENT, nothing was changed.",
    "RestorePreview": "Counts what a restore would write and delete, and changes nothing. It is refused whenever that restore would be. The dry run continues in the background, and the list of backups has its progress and result in `restore_preview`.",
    "RestoreCancel": "Stops the running restore. Each key keeps its old or its restored value, and the same restore can finish it later.",
    "WhoAmI": "Shows the caller's identity, and what its roles allow.",
    "RoleList": "Lists the roles.",
    "RoleSet": "Creates a role, or replaces its permissions.",
    "RoleDelete": "Removes a role that no user has. Succeeds even if the role does not exist. Fails with CONDITION_FAILED, naming users, if the role is still assigned.",
    "UserList": "Lists the users, without their passwords.",
    "UserDelete": "Removes a user. Succeeds even if the user does not exist. The user's watches are closed. The last administrator can be removed only with the token of the store.",
    "LimitList": "Lists the namespaces that have rate limits.",
    "LimitSet": "Sets the rate limits of a namespace. They apply per gateway, to all clients together. A limit that the request does not name is kept.",
    "UserSet": "Creates a user, or changes the fields that the request names. Once a user exists, every request needs credentials, so the first user must be an administrator: it needs the permission cluster:access.",
    "Consistency.CONSISTENCY_UNSPECIFIED": "The default: linearizable, except at an edge, which answers from its copy.",
    "Consistency.LINEARIZABLE": "The read sees every write that was acknowledged before it started.",
    "Consistency.LEASE": "The read is linearizable as long as the nodes' clocks run at the same rate. A gateway in the leader's process skips the check with the leader while the leader lease is valid.",
    "Consistency.SESSION": "The read sees the store at `min_revision` or later. Requires `min_revision`.",
    "Consistency.EVENTUAL": "The read is served by the nearest storage replica, and may return stale data. A standby or a demoted region answers only this level.",
    "Conditions": "Preconditions on a key. If one is not met, the call fails with CONDITION_FAILED.",
    "Conditions.version": "The version that the key must have. 0 requires that the key does not exist.",
    "Conditions.mod_revision_not_in": "The key's `mod_revision` must not be any of these revisions. A key that does not exist meets this condition.",
    "PutRequest.namespace": "The namespace of the key. Default: \"default\".",
    "PutRequest.content_type": "The media type to store with the value. Default: \"application/octet-stream\".",
    "PutRequest.ttl_seconds": "The time to live of the key, in seconds. Default (0): the key does not expire.",
    "PutRequest.content_encoding": "The compression that the client has applied to the value: gzip, br or zstd. Default: none.",
    "PutRequest.lease": "The id of a lease to attach the key to, instead of a time to live. The key expires with the lease. Default (0): no lease.",
    "PutRequest.keep_ttl": "If true, the key keeps its current time to live or lease. Cannot be combined with `ttl_seconds` or `lease`.",
    "PutRequest.message": "The reason for the write, at most 1,024 bytes. It is stored with the revision, and shown in history. Default: none.",
    "GetRequest.min_revision": "The read waits until the store has reached this revision. Default (0): no wait.",
    "GetRequest.revision": "The store revision to read at, for a historical read. Default (0): the current revision.",
    "GetRequest.time": "Reads at the last revision at or before this time, such as \"2026-12-23T02:10:00Z\". Cannot be combined with `revision`. Default: no time.",
    "GetResponse.revision": "The store revision at which the data was read.",
    "GetResponse.lease": "The id of the lease that the key expires with, if any.",
    "GetResponse.checksum": "The CRC-32C checksum of the value: `crc32c:` followed by 8 hexadecimal digits.",
    "DeleteRequest.strict": "If true, deleting a key that does not exist fails with KEY_NOT_FOUND. Default: false.",
    "DeleteRequest.message": "The reason for the write, at most 1,024 bytes. It is stored with the revision, and shown in history. Default: none.",
    "PatchRequest.patch": "The merge patch (RFC 7396), as JSON text. Objects are merged, null removes a member, and any other value replaces the stored one. The patch, the value and the result are limited to 320 KiB each.",
    "PatchRequest.ttl_seconds": "The new time to live in seconds; 0 means that the key does not expire. Default: the key keeps its time to live or lease.",
    "PatchRequest.message": "The reason for the write, at most 1,024 bytes. It is stored with the revision, and shown in history. Default: none.",
    "SetTtlRequest.ttl_seconds": "The new time to live, in seconds from now. 0 means that the key does not expire.",
    "SetTtlRequest.message": "The reason for the write, at most 1,024 bytes. It is stored with the revision, and shown in history. Default: none.",
    "DeleteRangeRequest": "The key range to delete. At least one of `prefix`, `start` and `end` is required.",
    "DeleteRangeRequest.prefix": "Deletes only keys with this prefix.",
    "DeleteRangeRequest.start": "Inclusive lower bound of the key range. Can be combined with `prefix`.",
    "DeleteRangeRequest.end": "Exclusive upper bound of the key range. Can be combined with `prefix`.",
    "DeleteRangeRequest.message": "The reason for the writes, at most 1,024 bytes. It is stored with each revision, and shown in history. Default: none.",
    "DeleteRangeResponse.steps": "The number of atomic steps that the delete took. If above 1, other clients may have seen a partly deleted range.",
    "Entry": "A key with its value and metadata.",
    "Entry.content_encoding": "The compression of the stored value, as in HTTP's Content-Encoding. Empty if the value is not compressed.",
    "Entry.checksum": "The CRC-32C checksum of the value: `crc32c:` followed by 8 hexadecimal digits.",
    "Entry.removed": "The reason for a removal in a key's history: \"delete\" or \"expire\". Such an entry has only the key, and the revision (`mod_revision`) and time (`updated_at`) of the removal.",
    "Entry.lease": "The id of the lease that the key expires with, if any.",
    "Entry.omitted_bytes": "The size in bytes of a value that was omitted because it exceeds 320 KiB. Read the value with Get. If the key has changed since, pass this `mod_revision` as `revision`, which works until that revision is compacted.",
    "Entry.author": "The caller that made the revision, or the store's own work in parentheses, such as \"(expiry)\" or \"(restore)\". Set only in a key's history. Absent without a login, for a compacted revision, and if the reader may not see it.",
    "Entry.message": "The message of the write, if it had one. Set only in a key's history, for a reader who may see `author`.",
    "ListRequest.prefix": "Selects only keys with this prefix. Default: all keys.",
    "ListRequest.start": "Inclusive lower bound of the key range. Can be combined with `prefix`.",
    "ListRequest.end": "Exclusive upper bound of the key range. Can be combined with `prefix`.",
    "ListRequest.limit": "The maximum number of keys and common prefixes in a page, up to 1,000. Default (0): 100. A page is also limited to 4 MiB.",
    "ListRequest.cursor": "The `next_cursor` of the previous page. Keep the other parameters unchanged. Default: the first page.",
    "ListRequest.reverse": "If true, lists keys in descending order. Default: false.",
    "ListRequest.keys_only": "If true, entries contain only `key`, `version` and `mod_revision`. Default: false.",
    "ListRequest.count_only": "If true, returns the total number of matching keys instead of entries. Default: false.",
    "ListRequest.revision": "The store revision to read at, for a historical read. Default (0): the current revision.",
    "ListRequest.min_revision": "The read waits until the store has reached this revision. Default (0): no wait.",
    "ListRequest.delimiter": "A separator, such as /, that groups keys like folders. A key that contains it after `prefix` is not returned as an entry: its folder, such as users/ for users/ada, is listed once in `prefixes`.",
    "ListRequest.every": "Returns only the first key and every Nth key after it, to split the range into parts of N keys. Requires `keys_only`. Default (0): all keys.",
    "ListRequest.time": "Reads at the last revision at or before this time, such as \"2026-12-23T02:10:00Z\". Cannot be combined with `revision`. Default: no time.",
    "ListResponse.next_cursor": "The cursor to pass as `cursor` to fetch the next page. Unset on the last page.",
    "ListResponse.revision": "The store revision at which the data was read.",
    "ListResponse.prefixes": "The folders that `delimiter` groups keys into, such as users/ for the key users/ada. Each ends with the delimiter, and its keys are not returned as entries.",
    "NamespacesRequest.min_revision": "The read waits until the store has reached this revision. Default (0): no wait.",
    "NamespacesResponse.revision": "The store revision at which the data was read.",
    "Namespace.bytes": "The total size of the keys and their values, in bytes.",
    "HistoryRequest.limit": "The maximum number of entries in a page, up to 1,000. Default (0): 100. A page also ends at about 3.5 MiB.",
    "HistoryRequest.cursor": "The `next_cursor` of the previous page. Keep the other parameters unchanged. Default: the first page.",
    "HistoryRequest.min_revision": "The read waits until the store has reached this revision. Default (0): no wait.",
    "HistoryResponse.next_cursor": "The cursor to pass as `cursor` to fetch the next page. Unset on the last page.",
    "HistoryResponse.oldest": "The revision from which history is retained. Of the earlier versions, only the one that was current at this revision remains.",
    "HistoryResponse.revision": "The store revision at which the data was read.",
    "RevisionsRequest.namespace": "The namespace of the keys. Default: \"default\".",
    "RevisionsRequest.prefix": "Selects only keys with this prefix. Default: all keys of the namespace.",
    "RevisionsRequest.limit": "The maximum number of revisions in a page, up to 1,000. Default (0): 100. A page may have fewer, or none, even if more follow.",
    "RevisionsRequest.cursor": "The `next_cursor` of the previous page. Keep the other parameters unchanged. Default: the first page.",
    "RevisionsRequest.min_revision": "The read waits until the store has reached this revision. Default (0): no wait.",
    "RevisionsResponse.revisions": "The revisions that changed a selected key, newest first.",
    "RevisionsResponse.next_cursor": "The cursor to pass as `cursor` to fetch the next page. Unset on the last page.",
    "RevisionsResponse.oldest": "On the last page, the revision from which history is retained. Changes up to it are no longer known.",
    "RevisionsResponse.revision": "The store revision at which the data was read.",
    "Revision": "The changes that one revision made to the selected keys. To get the values, read a key at this revision and at the one before it.",
    "Revision.time": "The time of the revision, by the store's clock.",
    "Revision.changes": "The first changes: at most 4,096, with at most 256 KiB of keys.",
    "Revision.change_count": "The number of selected keys that the revision changed, including those that `changes` leaves out.",
    "Revision.author": "The caller that made the revision, or the store's own work in parentheses, such as \"(expiry)\" or \"(restore)\". Absent without a login, and if the reader may not see it.",
    "Revision.message": "The message of the write, if it had one, and if the reader may see `author`.",
    "KeyChange.type": "The type of the change: \"put\", \"delete\" or \"expire\".",
    "KeyChange.version": "The version of the key after a put. 1 means that the put created the key. 0 after a removal.",
    "HistoryStatus": "The history retention policy. History beyond the age limit or the revision limit is discarded, but the last two minutes are always kept.",
    "HistoryStatus.oldest": "The oldest revision that can be read.",
    "HistoryStatus.oldest_at": "The time when the oldest readable revision was written. Unset if no history has been discarded yet.",
    "HistoryStatus.age_seconds": "The time for which history stays readable, in seconds. 0 means no age limit.",
    "HistoryStatus.revisions": "The maximum number of past revisions to keep. 0 means no limit.",
    "RetentionResponse.age_seconds": "The time for which history stays readable, in seconds. 0 means no age limit.",
    "RetentionResponse.revisions": "The maximum number of past revisions to keep. 0 means no limit. The last two minutes are always kept.",
    "RetentionResponse.oldest": "The oldest revision that can be read.",
    "RetentionResponse.oldest_at": "The time when the oldest readable revision was written. Unset if no history has been discarded yet.",
    "RetentionResponse.revision": "The current revision of the store.",
    "WorkLimit": "The limit on the bytes that one atomic change of several keys may write.",
    "WorkLimit.bytes": "The limit, in bytes of keys, values and index rows.",
    "WorkLimit.automatic": "True if the limit is derived from the member with the least memory, false if an operator has set it.",
    "WorkLimit.safe_bytes": "The highest limit that is safe for the member with the least memory, in bytes.",
    "WorkLimit.smallest_member": "The member with the least memory, among those that answered.",
    "WorkLimit.memory_bytes": "The memory limit of the storage replica of `smallest_member`, in bytes.",
    "WorkLimit.warning": "A warning if the limit exceeds `safe_bytes`, or if a member did not respond.",
    "WorkLimitSetRequest.bytes": "The new limit in bytes, from 16 MiB to 2 GiB. Give either this or `automatic`.",
    "WorkLimitSetRequest.automatic": "If true, the limit is again derived from the member with the least memory.",
    "SetRetentionRequest.age_seconds": "The time for which history stays readable, in seconds: at least 120, or 0 for no age limit.",
    "SetRetentionRequest.revisions": "The maximum number of past revisions to keep. 0 means no limit.",
    "SetRetentionRequest.clear": "The limits to remove: \"age_seconds\", \"revisions\". Over gRPC, a limit that is 0 must be listed here.",
    "CompactRequest.revision": "The oldest revision to keep.",
    "CompactRequest.discard_unarchived": "Whether the members also give up the log that no backup has archived, to free disk space. The times that it covers can then never be restored. Also needs `backup:write`. Default: false, so that log is kept.",
    "CompactResponse.oldest": "The oldest revision that can be read now.",
    "CompactResponse.revision": "The current revision of the store.",
    "CompactResponse.warning": "Where compaction stopped, why, and what to do. Unset if it has reached the requested revision.",
    "WatchRequest": "A request to watch one `key`, a `prefix`, or a range from `start` to `end`. By default, all keys are watched.",
    "WatchRequest.key": "A single key to watch, instead of a prefix.",
    "WatchRequest.prefix": "Selects only keys with this prefix. Default: all keys.",
    "WatchRequest.start": "Inclusive lower bound of the key range to watch, instead of a prefix.",
    "WatchRequest.end": "Exclusive upper bound of the key range to watch, instead of a prefix.",
    "WatchRequest.from_revision": "The store revision after which changes are delivered. To resume, pass the last `revision` received; 0 starts at the first change ever made. Default: only new changes.",
    "WatchRequest.previous": "If true, each event includes the entry as it was before the change. Default: false.",
    "WatchRequest.progress_ms": "The interval between progress messages while no key changes, in milliseconds, 100 to 3,600,000. Default (0): 10 seconds.",
    "WatchRequest.current": "If true, the watch starts with a snapshot of the current keys, unless it resumes from a `from_revision` above 0. If the next changes have been compacted, a new snapshot is sent instead of REVISION_COMPACTED. Default: false.",
    "WatchRequest.index": "Makes the watch a live query of this index. A key that enters the result or changes in it is a put, and one that leaves it is a delete. Can be combined with `prefix`, but not with `key`, `start` or `end`.",
    "WatchRequest.eq": "The values that the leading index fields must equal, as text; write numbers as in JSON. Default: all indexed keys match.",
    "WatchRequest.from": "Inclusive lower bound for the index field after those matched by `eq`, or for the first field if `eq` is omitted. Default: no bound.",
    "WatchRequest.to": "Exclusive upper bound for the index field after those matched by `eq`, or for the first field if `eq` is omitted. Default: no bound.",
    "WatchRequest.lease": "The id of a lease that the gateway keeps alive while the watch is open. The watch fails with LEASE_NOT_FOUND if the lease has expired or was revoked.",
    "WatchRequest.lease_only": "If true, the watch covers no keys and only keeps `lease` alive. Default: false.",
    "WatchRequest.limit": "Watches only the first keys of the range or the index query, 1 to 5,000. When a key leaves them, the next one is a put in the same revision. A key that is pushed out is a delete with `left`. Default: all keys.",
    "WatchRequest.reverse": "If true, the keys are in descending order: `limit` keeps the last ones, and snapshots and `order` follow that order. Default: false.",
    "WatchRequest.consistency": "With EVENTUAL, a standby or a demoted region serves the watch from its copy. By default it refuses the watch.",
    "WatchRequest.time": "Delivers the changes after this time, such as \"2026-12-23T02:10:00Z\". To resume, pass `from_revision` instead. Cannot be combined with `from_revision`, `current` or `lease_only`. Default: no time.",
    "WatchResponse.revision": "All changes up to this revision have been delivered. In the first message, it is the starting revision. During a snapshot it is 0 until the last page, so an interrupted snapshot starts again.",
    "WatchResponse.events": "The changes of this revision, in operation order, or with `limit` the removals before the puts. Empty if nothing has changed since the previous message.",
    "WatchResponse.snapshot": "The position of this page in a snapshot, or unset for ordinary changes. A snapshot delivers the current keys as PUT events, in key or index order.",
    "WatchResponse.store": "The id of the store, sent only in the first message. If it differs after a reconnect, the revision that the watch resumed from belongs to another store.",
    "SnapshotPage": "The position of a page in a snapshot. All its pages show one revision, and no change comes between them.",
    "SnapshotPage.first": "Whether this is the first page of the snapshot. If so, discard the keys received earlier from this watch: the snapshot replaces them.",
    "SnapshotPage.last": "Whether this is the last page of the snapshot.",
    "Change.type": "The type of the change: \"put\", \"delete\" or \"expire\". Only a put has a value. Sinks also send \"reset\": discard your copy of the keys in `namespace` with the prefix in `key`; a snapshot at `mod_revision` follows.",
    "Change.version": "The version of the key after a PUT. 1 means that the PUT created the key.",
    "Change.previous": "The entry before the change. Set only if `previous` was requested and the key existed.",
    "Change.omitted_bytes": "The size in bytes of a value that was omitted because it is too large for this response.",
    "Change.id": "The id of the change, `<cluster>:<revision>:<n>`, which is the same on every read. Not set in watches.",
    "Change.time": "The time of the change. Not set in watches.",
    "Change.lease": "The id of the lease that the key expires with. Not set in watches.",
    "Change.key_base64": "The key in base64, if it is not valid UTF-8, which the etcd API allows. `key` then has U+FFFD for the invalid bytes. Not set in watches.",
    "Change.order": "An opaque sort key, set on the PUT events of a live query, or of a watch with `reverse`. Sort by it, then by `key`, to get the order of the query.",
    "Change.left": "True on a delete of a live query if the key still exists, but no longer matches or is beyond `limit`.",
    "Change.created_at": "The time when the key was created, by the store's clock. Set only on a put.",
    "Change.updated_at": "The time of the last write to the key, by the store's clock. Set only on a put.",
    "Change.author": "The caller that made the revision, or the store's own work in parentheses, such as \"(expiry)\" or \"(restore)\". Not set in watches and snapshots. Absent without a login, and if the reader may not see it.",
    "Change.message": "The message of the write, if it had one. Not set in watches and snapshots, or if the reader may not see `author`.",
    "ChangesRequest.after": "The position to read after: the previous page's `next`, a change id, or a revision. Default: the current revision, or the cursor of `sink`.",
    "ChangesRequest.only_namespace": "Selects only keys in this namespace. Default: all namespaces, or \"default\" if `prefix` is set.",
    "ChangesRequest.prefix": "Selects only keys with this prefix. Default: all keys.",
    "ChangesRequest.sink": "The name of a pull sink to read from. The sink's own namespace and prefix apply, and `after` is saved as its cursor.",
    "ChangesRequest.wait_seconds": "The time to wait for a change if there is none, in seconds, up to 60. Default (0): no wait.",
    "ChangesRequest.limit": "The maximum number of changes in a page, up to 1,000. Default (0): 1,000. A page may be shorter even if more changes follow.",
    "ChangesRequest.large_value": "If true, a value above 320 KiB is included instead of omitted. Requires a `limit` of 1. Default: false.",
    "ChangesRequest.time": "Reads the changes after this time, such as \"2026-12-23T02:10:00Z\". For the next page, pass `after` instead. Cannot be combined with `after` or `sink`. Default: no time.",
    "ChangesResponse.changes": "The changes, in revision order.",
    "ChangesResponse.next": "The cursor to pass as `after` in the next request. It also advances past changes to keys that were not selected.",
    "ChangesResponse.more": "Whether more changes may already be available.",
    "BatchPutRequest.in_order": "If true, each entry is written only after the one before it has succeeded, so entries may name the same key. `results` ends with the first failure, or when half of the timeout has passed. Later entries are not written.",
    "BatchPutRequest.message": "The reason for the writes, at most 1,024 bytes. It is stored with each revision, and shown in history. Default: none.",
    "BatchPutEntry.ttl_seconds": "The time to live of the key, in seconds. Default (0): the key does not expire.",
    "BatchPutEntry.if_version": "Writes the key only if it has this version. 0 requires that the key does not exist.",
    "BatchPutEntry.lease": "The id of a lease to attach the key to, instead of a time to live. The key expires with the lease. Default (0): no lease.",
    "BatchPutEntry.keep_ttl": "If true, the key keeps its current time to live or lease. Cannot be combined with `ttl_seconds` or `lease`.",
    "BatchPutEntry.delete": "If true, the key is deleted. Allowed only with `in_order`, and with no other field than `key`.",
    "BatchPutResult.status": "The outcome for this key: \"ok\" or \"error\".",
    "BatchPutResult.code": "The error code. Set only if `status` is \"error\".",
    "BatchPutResult.index": "The name of the violated unique index. Set only if the code is UNIQUE_VIOLATION.",
    "BatchPutResult.reason": "The cause of the error, such as \"lease-full\". Always set if the code is CONDITION_FAILED.",
    "BatchPutResult.existed": "Whether the key existed. Set only for an entry with `delete`.",
    "BatchGetRequest.min_revision": "The read waits until the store has reached this revision. Default (0): no wait.",
    "BatchGetRequest.snapshot": "If true, all keys are read from one state of the store, which `revision` and `log_time` of the response name. Default: each key is read by itself.",
    "BatchGetRequest.revision": "The store revision to read all keys at. Cannot be combined with `snapshot`. Default (0): the current revision.",
    "BatchGetRequest.time": "Reads at the last revision at or before this time, such as \"2026-12-23T02:10:00Z\". Cannot be combined with `revision` or `snapshot`. Default: no time.",
    "BatchGetResponse.log_time": "The time of the state that was read, set only with `snapshot`. A later read at `revision` also returns keys that had expired but were not yet removed: their `expires_at` is not after this time.",
    "BatchGetResult": "The result of one read in a batch: the fields of an Entry, or an error. A missing key has the code KEY_NOT_FOUND.",
    "BatchGetResult.status": "The outcome for this key: \"ok\" or \"error\".",
    "BatchDeleteRequest.message": "The reason for the writes, at most 1,024 bytes. It is stored with each revision, and shown in history. Default: none.",
    "BatchDeleteResult.status": "The outcome for this key: \"ok\" or \"error\".",
    "BatchDeleteResult.reason": "The cause of the error, if its code has several, such as \"work-limit\".",
    "OperationType.GET": "Reads the key, including changes made by earlier operations of the transaction.",
    "OperationType.ADD": "Adds `by` to the key's value, which must be a decimal integer. A key that does not exist counts as 0. The sum is stored as `application/json`.",
    "TransactionRequest": "A transaction of at most 4,096 operations. Each value is limited to 16 MiB, and the rest of the request to 352 KiB. A list of operations may write each key at most once.",
    "TransactionRequest.if_unchanged": "Requires that these ranges are as they were read. With `operations`, a changed range fails the transaction with CONDITION_FAILED. Otherwise it counts as a false comparison.",
    "TransactionRequest.message": "The reason for the write, at most 1,024 bytes. It is stored with the revision, and shown in history. Default: none.",
    "RangeCondition": "Holds if no key of a range is newer than `revision`, and the range has `count` keys. So it fails after a write, a delete or an expiry there. Without `prefix`, `start` and `end`, the range is the whole namespace.",
    "RangeCondition.prefix": "Selects only keys with this prefix.",
    "RangeCondition.start": "Inclusive lower bound of the key range. Can be combined with `prefix`.",
    "RangeCondition.end": "Exclusive upper bound of the key range. Can be combined with `prefix`.",
    "RangeCondition.revision": "The `revision` of the listing that has read the range.",
    "RangeCondition.count": "The number of keys in all pages of that listing.",
    "TransactionOperation.ttl_seconds": "The time to live in seconds, for a PUT or for an ADD that creates the key. Default (0): the key does not expire.",
    "TransactionOperation.conditions": "Preconditions on the key. Allowed only in `operations`, not in `success` or `failure`.",
    "TransactionOperation.lease": "The id of a lease that a PUT attaches the key to. The key expires with the lease. Default (0): no lease.",
    "TransactionOperation.keep_ttl": "If true, a PUT keeps the key's current time to live or lease. Cannot be combined with `ttl_seconds` or `lease`.",
    "OperationCondition": "Preconditions on the key of an operation. All that are set must be met.",
    "OperationCondition.if_version_match": "The version that the key must have. 0 requires that the key does not exist.",
    "Compare": "A comparison of one property of a key with an operand. If the key does not exist, its version and revisions are 0, and any comparison of its value is false.",
    "Compare.op": "The comparison operator. Default: EQUAL.",
    "Compare.value": "The bytes to compare with, if the target is VALUE. They are ordered byte by byte, so \"9\" is greater than \"50\".",
    "Compare.number": "The number to compare with. For EXISTS, use 1 (exists) or 0 (does not exist). For VALUE, it acts like `decimal`.",
    "Compare.decimal": "The number to compare with, if the target is VALUE, such as \"100\" or \"-0.5\". All its digits count. If the stored value is no number, the comparison is false.",
    "TransactionResponse.succeeded": "Whether all comparisons in `compare` were true, so that `success` ran instead of `failure`.",
    "TransactionResponse.results": "The results of the operations that ran, in request order.",
    "TransactionResult.type": "The type of the operation: \"put\", \"delete\", \"get\" or \"add\".",
    "TransactionResult.version": "The new version of the key. Set only for PUT and ADD.",
    "TransactionResult.existed": "Whether the key existed before the operation. Set only for DELETE.",
    "TransactionResult.number": "The value of the key after the addition. Set only for ADD.",
    "TransactionResult.entry": "The entry that a GET read. Unset if the key does not exist, and for other operations.",
    "LeaseGrantRequest.namespace": "The namespace of the lease and of all its keys. Default: \"default\".",
    "LeaseGrantRequest.ttl_seconds": "The time to live of the lease, from 1 second to 24 hours.",
    "LeaseGrantResponse.expires_at": "The time when the lease expires unless it is renewed.",
    "LeaseKeepAliveResponse.expires_at": "The time when the lease expires unless it is renewed.",
    "LeaseGetResponse.expires_at": "The time when the lease expires unless it is renewed.",
    "LeaseGetResponse.keys": "The keys attached to the lease. At most 1,000 are returned.",
    "LeaseGetResponse.revision": "The store revision at which the data was read.",
    "LeaseRevokeResponse.deleted": "The number of keys deleted with the lease.",
    "LockAcquireRequest.name": "The name of the lock, which is also the key that stores it.",
    "LockAcquireRequest.lease": "The id of the lease that will hold the lock. The lock is released when the lease expires.",
    "LockAcquireRequest.value": "A value that describes the lock holder to other clients, such as its address.",
    "LockAcquireRequest.wait": "If true, waits for the lock to become free, for up to three quarters of the request timeout. Keep renewing the lease meanwhile. Default: false.",
    "LockAcquireResponse.revision": "The fencing token. In each transaction that the lock guards, compare it with the `create_revision` of the lock's key.",
    "LockGetResponse.revision": "The holder's fencing token: a number that is higher for each new holder of the lock, so that writes from a former holder can be rejected. It is the `create_revision` of the lock's key.",
    "LockReleaseResponse.existed": "Whether the lock was held before this request.",
    "Index.prefix": "The key prefix that the index covers. Empty means the whole namespace.",
    "Index.state": "The state of the index: \"building\", \"ready\" or \"failed\".",
    "Index.keys": "The number of indexed keys. Keys that lack an indexed field are not counted.",
    "Index.ready_revision": "The first revision at which the index can be queried. Set only if the index is ready.",
    "Index.detail": "The reason why the index build failed, and the keys that caused it. Set only if the index has failed.",
    "Index.left_out_keys": "The number of keys under the prefix that are not indexed because a field is missing, null or an empty array. Unset if the index is not ready, or was built below feature level 22.",
    "Index.warning": "A warning if no key under the prefix is indexed, which suggests a misspelt field. IndexAdd and IndexGet also warn of a standby that is too old for the index.",
    "IndexAddRequest.namespace": "The namespace of the index. Default: \"default\".",
    "IndexAddRequest.prefix": "The key prefix that the index covers. Empty means the whole namespace.",
    "IndexAddRequest.fields": "The fields to index, one to three. Each is a JSON pointer to a string such as \"/mail\", or \"number:/age\", \"boolean:/active\" or \"tag:team\". \"nocase:/mail\" ignores case. \"each:/labels\" or \"each:number:/scores\" indexes the elements of an array. \"create_revision\" is the revision in which the key was created, as a number.",
    "IndexAddRequest.unique": "If true, a write that would give two keys the same indexed values fails with UNIQUE_VIOLATION. Default: false.",
    "IndexQueryRequest.namespace": "The namespace of the index. Default: \"default\".",
    "IndexQueryRequest.eq": "The values that the leading index fields must equal, as text; write numbers as in JSON. Default: all indexed keys match.",
    "IndexQueryRequest.from": "Inclusive lower bound for the index field after those matched by `eq`, or for the first field if `eq` is omitted. Default: no bound.",
    "IndexQueryRequest.to": "Exclusive upper bound for the index field after those matched by `eq`, or for the first field if `eq` is omitted. Default: no bound.",
    "IndexQueryRequest.limit": "The maximum number of entries in a page, up to 1,000. Default (0): 100. A page also ends at about 3.5 MiB.",
    "IndexQueryRequest.cursor": "The `next_cursor` of the previous page. Keep the other parameters unchanged. Default: the first page.",
    "IndexQueryRequest.reverse": "If true, returns keys in descending index order. Default: false.",
    "IndexQueryRequest.keys_only": "If true, entries contain only `key`, `version` and `mod_revision`. Default: false.",
    "IndexQueryRequest.revision": "The store revision to read at, for a historical read. Default (0): the current revision.",
    "IndexQueryRequest.min_revision": "The read waits until the store has reached this revision. Default (0): no wait.",
    "IndexQueryRequest.prefix": "The prefix that matching keys must have. If set, the caller needs permissions only for keys with this prefix, instead of for all keys of the index. Default: all indexed keys.",
    "IndexQueryRequest.count_only": "If true, returns the total number of matching keys instead of entries. Default: false.",
    "IndexQueryRequest.time": "Reads at the last revision at or before this time, such as \"2026-12-23T02:10:00Z\". Cannot be combined with `revision`. Default: no time.",
    "IndexQueryResponse.next_cursor": "The cursor to pass as `cursor` to fetch the next page. Unset on the last page.",
    "IndexQueryResponse.revision": "The store revision at which the data was read.",
    "IndexQueryResponse.count": "The number of matching keys. Set only with `count_only`.",
    "TraverseRequest.namespace": "The namespace of the index. Default: \"default\".",
    "TraverseRequest.index": "The name of the index of edges. Its first field must hold the source node of each edge.",
    "TraverseRequest.start": "The names of the graph nodes to start from: 1 to 1,000 values of the index's first field. Pass a number as a string, such as `\"42\"`.",
    "TraverseRequest.follow": "The field that holds the target node of an edge: a JSON pointer to a string such as \"/to\", or \"number:/to\" or \"tag:to\". \"each:/to\" follows all elements of an array.",
    "TraverseRequest.depth": "The maximum number of edges to follow from a start node, up to 5. Default (0): 5.",
    "TraverseRequest.limit": "The maximum number of nodes to return, up to 10,000. Default (0): 10,000.",
    "TraverseRequest.eq": "Follows only edges whose index fields after the first equal these values. Default: all edges.",
    "TraverseRequest.revision": "The store revision to read at, for a historical read. Default (0): the current revision.",
    "TraverseRequest.min_revision": "The read waits until the store has reached this revision. Default (0): no wait.",
    "TraverseRequest.prefix": "The prefix that an edge's key must have for the edge to be followed. If set, the caller needs permissions only for keys with this prefix, instead of for all keys of the index. Default: all indexed keys.",
    "TraverseRequest.time": "Reads at the last revision at or before this time, such as \"2026-12-23T02:10:00Z\". Cannot be combined with `revision`. Default: no time.",
    "GraphNode.depth": "The number of edges on a shortest path from a start node.",
    "GraphNode.parent": "The previous node on a shortest path to this node. Unset for a start node.",
    "GraphNode.edge": "The key of the edge from `parent` to this node. Unset for a start node.",
    "TraverseResponse.nodes": "The reached nodes, without duplicates and ordered by depth. The start nodes come first.",
    "TraverseResponse.truncated": "Whether the traversal stopped at a limit, so that more nodes may be reachable.",
    "TraverseResponse.truncated_by": "The limit that stopped the traversal: `depth` (the maximum depth), `limit` (the maximum number of nodes), `size` (3.5 MiB of node names and edge keys) or `time` (three quarters of the request timeout). Unset if it was not truncated.",
    "TraverseResponse.edges": "The number of edges examined.",
    "TraverseResponse.skipped_edges": "The number of edges that were not followed because no target node could be read from the field named by `follow`, for example because it is missing or has the wrong type.",
    "TraverseResponse.warning": "A warning that the result may be missing nodes, or unset if there is no warning. It reports edges skipped because the field named by `follow` holds no valid target (for example, it is missing or has the wrong type), and names the first such edge. It also reports when the index leaves out, or may leave out, edges that lack an indexed field.",
    "TraverseResponse.revision": "The store revision at which the data was read.",
    "TraverseResponse.left_out_keys": "The number of keys that the index currently leaves out because they lack an indexed field. They are never followed as edges, so a count above 0 means that the result may be missing nodes. Unset if the count is unknown: `prefix` selects only part of the index, or the index was built before the cluster was upgraded from KVStore 0.2.0 (remove it and add it again to get a count).",
    "IndexGetRequest.namespace": "The namespace of the index. Default: \"default\".",
    "IndexListResponse.indexes": "The indexes, sorted by namespace and name.",
    "IndexRemoveRequest.namespace": "The namespace of the index. Default: \"default\".",
    "UsageRequest.prefix": "Selects only keys with this prefix. Default: all keys.",
    "UsageRequest.delimiter": "The separator that groups keys into folders, at its first occurrence after `prefix`. Default: each key is its own group.",
    "UsageRequest.limit": "The maximum number of groups to return, up to 1,000. Default (0): 100.",
    "UsageRequest.revision": "The store revision to read at, for a historical read. Default (0): the current revision.",
    "UsageRequest.paged": "Whether a scan that is about to time out returns a partial result, with a `next_cursor` to continue from. Default: false, so the scan fails with DEADLINE_EXCEEDED.",
    "UsageRequest.cursor": "The `next_cursor` of the previous page. Keep the other parameters unchanged. Default: the first page.",
    "UsageRequest.min_revision": "The read waits until the store has reached this revision. Default (0): no wait.",
    "UsageRequest.time": "Reads at the last revision at or before this time, such as \"2026-12-23T02:10:00Z\". Cannot be combined with `revision`. Default: no time.",
    "UsageResponse.keys": "The number of keys in all groups, including groups beyond `limit`.",
    "UsageResponse.bytes": "The total size of the keys and their values in bytes, as counted for quotas.",
    "UsageResponse.groups": "The folders and single keys under the prefix, largest first.",
    "UsageResponse.next_cursor": "The cursor that continues a `paged` scan; unset if the scan is complete. Each group appears in only one page. Add up all pages to get the totals.",
    "UsageGroup": "The usage of one folder (keys with a common prefix), or of a single key outside any folder.",
    "UsageGroup.name": "The common prefix of the folder, or the key if the group is a single key.",
    "AggregateRequest.prefix": "Selects only keys with this prefix. Default: all keys.",
    "AggregateRequest.field": "A JSON pointer to the number to aggregate, such as /price. If omitted, the whole value is the number; with `group_by`, values are then only counted.",
    "AggregateRequest.group_by": "A JSON pointer to the string, integer or boolean to group by. At most 1,000 groups are allowed. Default: no grouping.",
    "AggregateRequest.revision": "The store revision to read at, for a historical read. Default (0): the current revision.",
    "AggregateRequest.paged": "Whether a scan that is about to time out returns a partial result, with a `next_cursor` to continue from. Default: false, so the scan fails with DEADLINE_EXCEEDED.",
    "AggregateRequest.cursor": "The `next_cursor` of the previous page. Keep the other parameters unchanged. Default: the first page.",
    "AggregateRequest.min_revision": "The read waits until the store has reached this revision. Default (0): no wait.",
    "AggregateRequest.time": "Reads at the last revision at or before this time, such as \"2026-12-23T02:10:00Z\". Cannot be combined with `revision`. Default: no time.",
    "AggregateResponse.count": "The number of aggregated values. If no number was aggregated, `sum`, `min` and `max` are unset.",
    "AggregateResponse.skipped": "The keys that could not be aggregated, counted by reason.",
    "AggregateResponse.next_cursor": "The cursor that continues a `paged` scan; unset if the scan is complete. The aggregates cover only this page.",
    "AggregateGroup.group": "The value of the `group_by` field for this group, as JSON text, so a string includes its quotes.",
    "SkippedKeys.reason": "The reason why the keys were left out of the aggregate: - `not_json`: the value is not valid JSON. - `too_deep`: the value is nested more than 64 levels deep. - `duplicate_member`: an object in the value has the same member name twice. - `large`: the value exceeds 320 KiB. - `compressed`: the value is stored with a content encoding, such as gzip. - `no_field`: the field to aggregate is missing or null. - `not_a_number`: the field to aggregate is not a number, or is beyond the range of a float. - `no_group`: the field to group by is missing, or is not a boolean, an exact integer or a string of up to 256 characters.",
    "HotKeysRequest.only_namespace": "Reports only keys in this namespace. Default: all namespaces.",
    "HotKeysRequest.limit": "The maximum number of keys to return, up to 100. Default (0): 20.",
    "HotKeysResponse.gateway": "The name of the gateway whose requests were counted. Other gateways are not included.",
    "HotKeysResponse.seconds": "The length of the measurement window, in seconds.",
    "HotKeysResponse.keys": "The most accessed keys, busiest first. Includes only keys that the caller may list.",
    "HotKey": "The access counts of one key. Under load, they are estimated by sampling.",
    "SeriesAppendRequest.name": "The name of the time series: 1 to 256 bytes. The first append creates the series.",
    "SeriesAppendRequest.samples": "The samples to append, in any order. A sample replaces a previously appended one with the same timestamp, unless it sets `keep_others`.",
    "SeriesAppendRequest.retention_seconds": "The time to keep these samples, in seconds from now. Default (0): they do not expire.",
    "SampleInput.time_ms": "The time of the sample, as Unix time in milliseconds. 0 is rejected.",
    "SampleInput.keep_others": "If true, samples already stored at this timestamp are kept instead of replaced. Default: false.",
    "SeriesAppendResponse.kept_others": "True if `keep_others` was applied; unset if no sample had it.",
    "SeriesAppendResponse.warning": "A warning if a sample's time appears to be in seconds instead of milliseconds. The sample is still stored, with a date in 1970.",
    "SeriesDeleteRequest": "The time range to delete from a time series. At least one of `from` and `to` is required.",
    "SeriesDeleteRequest.from": "Inclusive start of the time range: Unix time in milliseconds (13 digits, or 0), or ISO 8601 with a time zone. Default: no bound.",
    "SeriesDeleteRequest.to": "Exclusive end of the time range: Unix time in milliseconds (13 digits, or 0), or ISO 8601 with a time zone. Default: no bound.",
    "SeriesDeleteResponse.deleted": "The number of deleted samples, including stored samples that later appends had replaced.",
    "SeriesAggregate": "The function that aggregates the samples in a time bucket.",
    "SeriesAggregate.SERIES_AGGREGATE_UNSPECIFIED": "The default: AVG, the mean of the values in the bucket.",
    "SeriesGetRequest.name": "The name of the time series. A series that does not exist is treated as empty.",
    "SeriesGetRequest.from": "Inclusive start of the time range: Unix time in milliseconds, or ISO 8601 with a time zone. Default: no bound.",
    "SeriesGetRequest.to": "Exclusive end of the time range: Unix time in milliseconds, or ISO 8601 with a time zone. Default: no bound.",
    "SeriesGetRequest.step": "The duration of each time bucket, such as 5m. Default: raw samples are returned.",
    "SeriesGetRequest.aggregate": "The function that aggregates the samples in each bucket. Requires `step`. Default: avg.",
    "SeriesGetRequest.limit": "The maximum number of samples or buckets in a page, up to 10,000. Default (0): 1,000.",
    "SeriesGetRequest.cursor": "The `next_cursor` of the previous page. Keep the other parameters unchanged. Default: the first page.",
    "SeriesGetRequest.revision": "The store revision to read at, for a historical read. Default (0): the current revision.",
    "SeriesGetRequest.min_revision": "The read waits until the store has reached this revision. Default (0): no wait.",
    "SeriesGetRequest.reverse": "If true, returns the newest sample or bucket first. Default: false.",
    "SeriesGetRequest.time": "Reads at the last revision at or before this time, such as \"2026-12-23T02:10:00Z\". Cannot be combined with `revision`. Default: no time.",
    "SeriesGetResponse.samples": "The samples or buckets, in time order. Empty buckets are omitted.",
    "SeriesGetResponse.next_cursor": "The cursor to pass as `cursor` to fetch the next page. Unset on the last page.",
    "SeriesGetResponse.reversed": "True if the samples are ordered newest first; unset if oldest first.",
    "SeriesGetResponse.warning": "A warning if `from` or `to` appears to be in seconds. The number is still read as milliseconds.",
    "Sample.time_ms": "The time of the sample, or the start of the bucket (a multiple of `step`), as Unix time in milliseconds.",
    "Schema": "A version of the JSON Schema of a key prefix.",
    "Schema.version": "The version number of the schema, starting at 1.",
    "Schema.oldest_version": "The oldest version of the schema that is still stored.",
    "Schema.compatibility": "The compatibility rule for changes to the schema: `backward` (the new schema must accept the values that the previous one allows), `forward` (the previous schema must accept the values that the new one allows), `full` (both) or `none` (no check).",
    "Schema.schema": "The JSON Schema, as JSON text. Unset in the results of SchemaList.",
    "Schema.warnings": "Warnings about parts of the schema that are not enforced, and about risks of the change. Returned only by SchemaSet.",
    "SchemaViolation": "The first reason why a value does not match a schema.",
    "SchemaViolation.prefix": "The key prefix of the violated schema.",
    "SchemaViolation.version": "The version of the violated schema, or 0 for a proposed schema that was only passed in for checking.",
    "SchemaViolation.pointer": "A JSON pointer to the invalid part of the value. Empty means the whole value.",
    "SchemaSetRequest.namespace": "The namespace of the schema. Default: \"default\".",
    "SchemaSetRequest.prefix": "The key prefix that the schema applies to. Empty means the whole namespace.",
    "SchemaSetRequest.schema": "The JSON Schema (2020-12 or draft 7), as JSON text.",
    "SchemaSetRequest.compatibility": "The compatibility rule for this and later changes to the schema: `backward` (the new schema must accept the values that the previous one allows), `forward` (the previous schema must accept the values that the new one allows), `full` (both) or `none` (no check). Default: the current rule, or `backward` for a new schema.",
    "SchemaSetRequest.if_version": "Sets the schema only if this is its current version. 0 requires that no schema exists. Default: no check.",
    "SchemaSetRequest.force": "If true, skips the compatibility check against the previous version, for this change only. Default: false.",
    "SchemaGetRequest.namespace": "The namespace of the schema. Default: \"default\".",
    "SchemaGetRequest.prefix": "The key prefix that the schema applies to. Empty means the whole namespace.",
    "SchemaGetRequest.version": "The schema version to read. Default (0): the latest.",
    "SchemaListRequest.namespace": "The namespace whose schemas are listed. Default: \"default\".",
    "SchemaListResponse.schemas": "The schemas, sorted by key prefix.",
    "SchemaCheckRequest.namespace": "The namespace of the schema. Default: \"default\".",
    "SchemaCheckRequest.prefix": "The key prefix that the schema applies to. Empty means the whole namespace.",
    "SchemaCheckRequest.schema": "A proposed JSON Schema to check against, as JSON text. Default: the current schema of the prefix.",
    "SchemaCheckRequest.cursor": "The `next_cursor` of the previous page. Keep the other parameters unchanged. Default: the first page.",
    "SchemaCheckResponse.checked": "The number of values checked for this page.",
    "SchemaCheckResponse.violations": "The schema violations in this page, sorted by key. At most 1,000.",
    "SchemaCheckResponse.next_cursor": "The cursor to pass as `cursor` to fetch the next page. Unset on the last page.",
    "SchemaCheckResponse.revision": "The store revision at which the data was read.",
    "SchemaCheckResponse.warnings": "Warnings about parts of the proposed schema that would not be enforced.",
    "SchemaValidateRequest.namespace": "The namespace of the key. Default: \"default\".",
    "SchemaValidateResponse.has_schema": "Whether a schema applies to the key.",
    "SchemaValidateResponse.violation": "The first schema violation, or unset if the value is valid.",
    "SchemaValidateBatchRequest.namespace": "The namespace of the keys. Default: \"default\".",
    "SchemaValidateBatchResponse.violations": "The first violation of each invalid value, in the order of the entries. Empty if all values are valid.",
    "SchemaDeleteRequest.namespace": "The namespace of the schema. Default: \"default\".",
    "SchemaDeleteRequest.prefix": "The key prefix that the schema applies to. Empty means the whole namespace.",
    "Quota": "The limits of a namespace, and its usage. History does not count.",
    "Quota.keys": "The maximum number of keys in the namespace. Unset means no limit.",
    "Quota.bytes": "The maximum total size of keys and values, in bytes. Unset means no limit.",
    "Quota.upload_bytes": "The bytes that unfinished uploads of large values will add. They also count against `bytes`.",
    "Quota.used_percent": "The usage as a percentage of the key limit or the byte limit, whichever is higher. Above 100 if the usage exceeds the quota.",
    "Quota.counting": "True while the keys that existed before the quota are being counted. The quota is not enforced until the count completes.",
    "Quota.warning": "A warning if keys are still being counted, if usage is at least 80 %, or if the usage could not be read.",
    "QuotaSetRequest.keys": "The maximum number of keys in the namespace. 0 allows no keys. Default: unchanged.",
    "QuotaSetRequest.bytes": "The maximum total size of keys and values, in bytes. Default: unchanged.",
    "QuotaSetRequest.clear": "The limits to remove: \"keys\", \"bytes\". A quota with no limit left is deleted.",
    "QuotaListResponse.quotas": "The quotas, sorted by namespace.",
    "FolderQuota": "The limits that hold for each folder below a prefix. History does not count.",
    "FolderQuota.keys": "The maximum number of keys in a folder. Unset means no limit.",
    "FolderQuota.bytes": "The maximum total size of the keys, values and tags in a folder, in bytes. Unset means no limit.",
    "FolderQuota.counting": "True while the keys that existed before the quota are being counted. The quota is not enforced until the count completes.",
    "FolderQuota.usage": "The usage of the folder that the request names. Unset if it names none.",
    "FolderQuota.warning": "A warning if keys are still being counted, or if a standby is too old to copy the quota.",
    "FolderUsage": "What one folder holds.",
    "FolderUsage.folder": "The name of the folder, without the prefix.",
    "FolderUsage.upload_bytes": "The bytes that unfinished uploads of large values will add. They also count against the limit of bytes.",
    "FolderUsage.used_percent": "The usage as a percentage of the key limit or the byte limit, whichever is higher. Above 100 if the usage exceeds the quota.",
    "FolderQuotaSetRequest.prefix": "The prefix of the folders, such as \"users/\". It ends with a slash.",
    "FolderQuotaSetRequest.keys": "The maximum number of keys in a folder. 0 allows no keys. Default: unchanged.",
    "FolderQuotaSetRequest.bytes": "The maximum total size of the keys, values and tags in a folder, in bytes. Default: unchanged.",
    "FolderQuotaSetRequest.clear": "The limits to remove: \"keys\", \"bytes\". A quota with no limit left is deleted.",
    "FolderQuotaGetRequest.prefix": "The prefix with which the quota was set.",
    "FolderQuotaGetRequest.folder": "The name of a folder whose usage is shown, such as \"ann\" for \"users/ann/\". It needs the permission to list that folder. Default: no usage is shown.",
    "FolderQuotaListResponse.quotas": "The quotas, sorted by namespace and prefix.",
    "FolderQuotaDeleteRequest.prefix": "The prefix with which the quota was set.",
    "Sink.only_namespace": "The namespace whose changes the sink delivers. Empty means all namespaces.",
    "Sink.on_gap": "The action taken if changes are compacted before delivery: \"stop\" or \"resync\".",
    "Sink.owner": "The principal that owns the sink. The sink delivers only keys that its owner may read.",
    "Sink.state": "The state of the sink: \"running\", \"snapshot\", \"waiting\" (for a gateway), \"paused\", \"failing\", \"blocked\", \"denied\" or \"lost\".",
    "Sink.detail": "The reason why the sink is not delivering, and how to fix it.",
    "Sink.cursor": "All changes up to this revision have been delivered.",
    "Sink.lag": "The number of store revisions after `cursor`, including those that changed only keys outside the sink.",
    "Sink.gateway": "The name of the gateway that delivers the sink's changes.",
    "Sink.resynced_at": "The time of the last resync, when the sink sent a snapshot in place of undelivered changes.",
    "Sink.in_snapshot": "True while the sink has an unfinished snapshot, regardless of `state`. Otherwise unset.",
    "Sink.read_at": "The time when a pull sink was last read, accurate to a minute. Unset if it was never read.",
    "SinkAddRequest.destination": "The name of an entry of `sinks.destinations` in the configuration of the gateways, or \"pull\".",
    "SinkAddRequest.only_namespace": "Selects only keys in this namespace. Default: all namespaces, or \"default\" if `prefix` is set.",
    "SinkAddRequest.prefix": "Selects only keys with this prefix. Default: all keys.",
    "SinkAddRequest.snapshot": "If true, the sink first sends a \"reset\" event and a snapshot of the current keys. Default: false.",
    "SinkAddRequest.after": "The cursor or revision after which delivery starts. Default: the current revision.",
    "SinkAddRequest.on_gap": "The action to take if changes are compacted before delivery: \"stop\", or \"resync\" to send a \"reset\" event and a snapshot. Default: \"stop\".",
    "SinkAddRequest.reader": "A principal that may read this pull sink without the permission cluster:write. Default: none.",
    "SinkListResponse.sinks": "The sinks, sorted by name.",
    "SinkListResponse.destinations": "The names of the sink destinations configured on this gateway.",
    "SinkResumeRequest.resync": "If true, the sink restarts with a \"reset\" event and a snapshot of the current keys. Default: false.",
    "SinkResumeRequest.after": "The cursor, change id or revision to resume after. Earlier changes are skipped. Default: the sink's own cursor.",
    "Mirror.role": "The role of this store: \"primary\", \"demoted\", \"standby\" or \"edge\". Only a primary takes writes.",
    "Mirror.state": "The replication state of a standby or an edge: \"following\", \"copying\" (all keys), \"waiting\" (for a gateway) or \"failing\".",
    "Mirror.detail": "An explanation of the current state for operators, with the action to take.",
    "Mirror.lag": "The number of known revisions of the source store that are not yet replicated.",
    "Mirror.age_ms": "The time since the mirror was last fully caught up with its source, in milliseconds. Unset if it never was.",
    "Mirror.is_incomplete": "True during a full copy of the keys, when the mirror's data is not a consistent state of its source.",
    "Mirror.source": "The cluster that this store follows, or followed until its promotion.",
    "Mirror.cursor": "All revisions of the source store up to this one have been replicated.",
    "Mirror.lost_from": "The first revision of the former primary that may not have been replicated. Set after a forced promotion, and on a demoted store.",
    "Mirror.only_namespace": "The namespace that an edge replicates.",
    "Mirror.prefix": "The key prefix that an edge replicates.",
    "Mirror.gateway": "The name of the gateway that runs the replication.",
    "Mirror.changed_at": "The time when this store took its current role.",
    "Mirror.cluster": "The first 13 digits of this cluster's id.",
    "Mirror.lineage": "A number that increases whenever this store's history starts over, such as after a restore.",
    "Mirror.turn": "A counter that increases whenever the store's role or the replicating gateway changes.",
    "Mirror.changed_revision": "The revision of this store when it took its current role.",
    "Mirror.known_peer": "The last known state of the other region, recorded while this store was not the primary. If both regions are primaries, it decides which one steps down.",
    "Mirror.plan": "The predicted effects of the role change. Set only if the request had `dry_run`.",
    "Mirror.uncopied_from": "The first revision of this store that the other region may lack. Set only at a primary that was replaced and has not stored its demotion, as on a full disk.",
    "KnownPeer.fingerprint": "The fingerprint of a revision replicated from the other region. Empty if there is none.",
    "MirrorPlan": "The predicted effects of a role change, each as a sentence.",
    "MirrorFollowRequest.discard": "If true, replaces the keys of a demoted store or a mirror, even if that loses writes that the peer lacks. Default: false.",
    "MirrorFollowRequest.dry_run": "If true, changes nothing, and reports the users, roles and definitions that differ between this demoted store and the peer.",
    "MirrorPromoteRequest.force": "If true, promotes even if the source store is lost, whose last writes may then be missing. A source that answers is demoted first.",
    "MirrorPromoteRequest.incomplete": "If true, a forced promotion is allowed even during an unfinished full copy of the keys. Requires `force`.",
    "MirrorPromoteRequest.dry_run": "If true, changes nothing, and reports what a promotion would wait for or lose now.",
    "MirrorPromoteRequest.skip_sinks": "If true, a promotion without `force` does not wait for sinks. Sinks with a backlog are paused on this store, and need a resync.",
    "MirrorDemoteRequest.if_cluster": "Demotes the store only if these are the first 13 digits of its cluster id. Default: no check.",
    "FailoverStatusResponse.enabled": "Whether this gateway has `failover.witness` configured. If false, the other fields are unset.",
    "FailoverStatusResponse.serving": "Whether this gateway holds the lease (the \"promise\") that lets its region serve as the primary, and `writes` is \"ok\".",
    "FailoverStatusResponse.peer": "The health of the other region: \"ok\", or a description of the problem.",
    "FailoverStatusResponse.witness": "The health of the witness: \"ok\", or the reason why it cannot decide a failover.",
    "FailoverStatusResponse.role": "The role of this region: \"primary\", \"demoted\", \"standby\", or \"copying\": a standby whose first copy is not complete.",
    "FailoverStatusResponse.phase": "The failover phase of this region: \"new\", \"taking-over\", \"established\" (it may serve) or \"yielded\" (it never serves again).",
    "FailoverStatusResponse.cluster": "The first 13 digits of this cluster's id.",
    "FailoverStatusResponse.source": "The first 13 digits of the id of the cluster that this region follows or has followed.",
    "FailoverStatusResponse.generation": "The failover generation of this region. A standby has a higher generation than its source.",
    "FailoverStatusResponse.pair": "The random name that identifies this pair of regions.",
    "FailoverStatusResponse.promise_ms": "The duration of the primary's lease when the regions were paired, in milliseconds.",
    "FailoverStatusResponse.wait_ms": "The standby's takeover delay (`failover.wait`) when the regions were paired, in milliseconds.",
    "FailoverStatusResponse.lock": "The id of the witness lock that this region accepts.",
    "FailoverStatusResponse.lock_serial": "The number of witness locks that this region has accepted.",
    "FailoverStatusResponse.writes": "Whether this region can commit writes: \"ok\", or the reason why it cannot.",
    "FailoverStatusResponse.revision": "The current revision of this region. A standby copies up to it before it takes over.",
    "FailoverStatusResponse.waits_for": "What a takeover still copies from the old primary, and how to end that wait. Unset at other times.",
    "MirrorReadRequest.mirror": "The first 13 digits of the id of the requesting cluster.",
    "MirrorReadRequest.source": "The source cluster that the mirror expects to read from. If empty, the response only identifies this store.",
    "MirrorReadRequest.only_namespace": "The namespace that an edge replicates. A standby leaves this and `prefix` empty, and also receives users and definitions.",
    "MirrorReadRequest.prefix": "The key prefix that an edge replicates. Empty for a standby.",
    "MirrorReadRequest.position": "The `next` of the previous page. If empty, a full copy of the keys starts.",
    "MirrorReadRequest.acknowledged": "The revision from which the source retains history for the mirror. Setting it also makes the source compare settings; if unset, neither happens. Without `source`, it only requests the settings and access rules, and retains no history.",
    "MirrorReadRequest.access": "The revision of the access rules that the mirror last received.",
    "MirrorReadRequest.digest": "The digest of the settings that the mirror last received.",
    "MirrorReadRequest.level": "The feature level of the mirror.",
    "MirrorReadRequest.fingerprint": "The last `fingerprint` that the mirror received. The call fails with CONDITION_FAILED if the source's history has no matching revision.",
    "MirrorReadResponse.parts": "The replicated keys and changes, in base64. Each part fits into one command of the mirror's log.",
    "MirrorReadResponse.more": "Whether more pages are needed to reach `revision`.",
    "MirrorReadResponse.access": "The revision of the source's access rules. Set only if the mirror's rules differ.",
    "MirrorReadResponse.rules": "The source's access rules, in base64. Set only if the mirror's rules differ.",
    "MirrorReadResponse.digest": "The digest of `settings`. Set only if the mirror's settings differ.",
    "MirrorReadResponse.settings": "The source's definitions and retention policy, in base64. Set only if the mirror's settings differ.",
    "MirrorReadResponse.drained": "The `turn` at which the source was demoted, if this page completes the mirror's copy. Otherwise 0.",
    "MirrorReadResponse.needs_protection": "Whether the source requires credentials although it has no users.",
    "MirrorReadResponse.turn": "The source's counter of role and gateway changes, as in `turn` of MirrorStatus.",
    "MirrorReadResponse.fingerprint": "Identifies the last revision of this page.",
    "MirrorReadResponse.predecessor": "The store that this primary has replaced, as `<cluster>/<lineage>`. Set only by a primary, and only if the request had no `source`.",
    "ActiveNamespace.state": "The replication state of the namespace: \"active\", \"catching-up\", \"waiting\" (for a gateway), \"failing\" or \"stopped\".",
    "ActiveNamespace.detail": "An explanation of the current state for operators, with the action to take.",
    "ActiveNamespace.age_ms": "The time since this region last had all writes of the other region, in milliseconds. Unset if it never had them.",
    "ActiveNamespace.backlog": "The number of keys whose last write the other region has not acknowledged.",
    "ActiveNamespace.conflicts": "The number of writes from the other region that conflicted with an unacknowledged local write. Each conflict discarded one of the two writes.",
    "ActiveNamespace.peer": "The cluster of the other region.",
    "ActiveNamespace.gateway": "The name of the gateway that pulls the other region's writes.",
    "ActiveListResponse.namespaces": "The active-active namespaces, sorted by name.",
    "ActiveRemoveRequest.discard": "If true, writes that the other region has not acknowledged are never sent. Default: false.",
    "ActiveReadRequest.namespace": "The active-active namespace to read. Default: \"default\".",
    "ActiveReadRequest.cluster": "The first 13 digits of the id of the requesting cluster.",
    "ActiveReadRequest.position": "The `next` of the previous page. If empty, the call only reports whether the namespace has keys.",
    "ActiveReadRequest.if_cluster": "The cluster that is expected to respond. Any other fails the call with CONDITION_FAILED. Default: no check.",
    "ActiveReadResponse.cluster": "The id of the responding cluster.",
    "ActiveReadResponse.has_keys": "Whether the namespace has keys. Set only if the request had no `position`.",
    "ActiveReadResponse.parts": "The replicated writes, in base64. Each part is one command for the requesting store.",
    "ActiveReadResponse.more": "Whether more writes follow this page.",
    "ActiveReadResponse.time_ms": "The current time of the responding gateway, as Unix time in milliseconds.",
    "StatusResponse": "The status of the cluster. A field is unset if no node reported it.",
    "StatusResponse.revision": "The highest revision that a storage has reported.",
    "StatusResponse.gateways": "The gateway that answers.",
    "StatusResponse.features_off": "The features for which the NATS server is too old, or `nats` if the cluster runs without one.",
    "StatusResponse.nats": "The status of the NATS server, or unset if the cluster runs without one.",
    "StatusResponse.feature_level": "The feature level, which determines the data formats that the cluster may use. It rises automatically once every process is new enough; the previous version can then no longer read the data.",
    "StatusResponse.upgrade_pending": "The names of the processes that are, or may be, too old for the feature level to rise.",
    "StatusResponse.feature_level_limit": "The level at which the option `feature_level_limit` holds the store. Unset if the level is not held.",
    "StatusResponse.waiting_for_level": "The features that are unavailable because the level is held, each with the level that it needs.",
    "StatusResponse.history": "The oldest readable revision and the history retention policy.",
    "StatusResponse.capacity": "The disk capacity and request capacity of each node that responded.",
    "StatusResponse.open_gateways": "The names of the gateways that require no credentials although other gateways of the cluster do.",
    "StatusResponse.backups": "Which node makes backups. Unset for a single node without backups, and where the backup service is a process of its own.",
    "StatusResponse.plain_traffic": "The unencrypted traffic that this gateway and the members send to other machines, one sentence for each kind.",
    "StatusResponse.quotas": "The 20 quotas with the highest usage, fullest first.",
    "StatusResponse.warnings": "Some of `problems`, as sentences. Use `problems` instead.",
    "StatusResponse.mirror": "The role and replication lag of this store. Unset unless the gateway has `mirror.peer` or `follow`.",
    "StatusResponse.failover": "A summary of automated failover: whether this gateway serves, and the health of the other region and the witness. Unset without `failover.witness`.",
    "StatusResponse.active": "The active-active namespaces. Empty unless the gateway has `mirror.peer`.",
    "StatusResponse.tuning": "The memory allocation of each responding node that has `tuning: auto`.",
    "StatusResponse.problems": "Everything that needs an operator's attention, critical problems first. A gateway of 0.7.0 does not send this list.",
    "StatusProblem.code": "The kind of problem, such as \"disk-stalled\". `kvstore docs health` lists the codes. Later versions may add more.",
    "StatusProblem.level": "\"critical\" or \"warning\".",
    "StatusProblem.member": "The affected member or gateway. Unset if the problem concerns the whole store.",
    "StatusProblem.services": "The member's services that the problem makes unhealthy: \"consensus\", \"storage\", both or none.",
    "StatusProblem.subject": "The name of the affected sink or namespace, if any.",
    "StatusProblem.text": "What is wrong. The wording may change, so programs should use `code`.",
    "StatusProblem.remedy": "The recommended action.",
    "Tuning": "The current memory allocation of a storage replica.",
    "Tuning.pool_bytes": "The memory shared by memtables and the block cache, in bytes.",
    "Tuning.block_cache_bytes": "The current size limit of the block cache, in bytes.",
    "Tuning.write_bytes": "The memory left for memtables and for flush and merge buffers, in bytes.",
    "BackupStatus.running": "Whether a backup service runs.",
    "BackupStatus.standby": "The nodes that can take over backups if the current backup node is removed or lost.",
    "BackupStatus.troubles": "The errors that nodes have with a backup destination. A node that could not make backups is not listed in `standby`.",
    "BackupNodeTrouble.remedy": "The recommended action to fix the error.",
    "Capacity": "The current and projected usage of one resource of a node.",
    "Capacity.resource": "The measured resource: `storage` (bytes of disk space) or `requests` (requests per second).",
    "Capacity.level": "The alert level of the current usage: `ok` (below the warning threshold), `warning` (that threshold is reached) or `critical` (the critical threshold is reached).",
    "Capacity.used": "The current usage of the resource. For `storage`, the bytes used on the node's disk, by any program. For `requests`, the reads and writes per second in the last minute.",
    "Capacity.limit": "The capacity of the resource. For `storage`, the size of the node's disk in bytes. For `requests`, the configured estimate of the requests per second that the node can serve, which is not a rate limit.",
    "Capacity.growth": "The growth rate of the usage, such as 10GB/month or 15%/quarter. Unset if unknown.",
    "Capacity.horizon_days": "The number of days that the usage projection looks ahead.",
    "Capacity.projected": "The projected usage after `horizon_days`, in the unit of `used`. Unset if the growth rate is unknown.",
    "Capacity.warning_in_days": "The projected number of days until usage reaches the warning threshold. Unset if unknown or beyond `horizon_days`.",
    "Capacity.critical_in_days": "The projected number of days until usage reaches the critical threshold. Unset if unknown or beyond `horizon_days`.",
    "MemberStatus.role": "`voter`, or `learner` if the member does not vote yet.",
    "MemberStatus.raft_state": "The member's state in Raft, such as `leader` or `follower`. Unset if its consensus service does not answer.",
    "MemberStatus.match_index": "The last log entry that the leader knows this member to have.",
    "MemberStatus.healthy": "Whether the member's consensus service answers and has no fault. `storage` has its own field.",
    "MemberStatus.address": "The host:port at which the member accepts links from other nodes. Unset with NATS servers, and for a single node. The responding node's own host may be 0.0.0.0 or [::] until another node has reached it.",
    "MemberStatus.fault": "The reason why the member's consensus service is unhealthy, if known: \"disk-stalled\", \"disk-failing\", \"disk-full\", \"no-descriptors\", \"directory-missing\", \"directory-replaced\", \"directory-new\" (it was started without its data), \"stuck\" (it answers, but makes no progress), or \"slow\" (its node is still applying one log entry).",
    "MemberStatus.host": "The host name of the machine that runs the member's consensus service, as last reported to this gateway.",
    "StorageStatus.chain": "A checksum of the log up to `applied_index`. Replicas at the same index have the same checksum.",
    "StorageStatus.fault": "The reason why the storage replica is unhealthy, if known, such as \"disk-stalled\". The codes are those of `MemberStatus.fault`.",
    "StorageStatus.host": "The host name of the machine that runs the storage replica.",
    "AdviceResponse.findings": "The recommendations, most urgent first.",
    "AdviceResponse.unchecked": "The services that were not fully checked because they did not respond or are too old for some rules, one sentence each.",
    "Finding.rule": "The rule that produced this finding: \"other-store\", \"second-store\", \"memory-limit\", \"slow-fsync\", \"busy-thread\", \"index-cache\", \"cache-misses\", \"history-size\", \"hot-key\" or \"work-limit\".",
    "Finding.node": "The affected node. Unset if the finding concerns the whole cluster.",
    "Finding.evidence": "The measurements that support the finding.",
    "Finding.option": "The setting to change, usually a configuration option.",
    "Finding.value": "The recommended value for `option`.",
    "Finding.remedy": "Instructions for making the recommended change.",
    "MetricsResponse.gateway": "The name of the gateway whose requests were measured.",
    "MetricsResponse.at": "The end of the one-minute measurement window.",
    "MetricsResponse.requests": "The totals of all requests, except administrative requests and those that wait for other clients.",
    "MetricsResponse.operations": "The request metrics of each operation that was called.",
    "MetricsResponse.seconds": "The request metrics for each of the last 60 whole seconds, oldest first. They cover the same requests as `requests`.",
    "MetricsResponse.minutes": "The cluster-wide metrics for each of the last 60 whole minutes, oldest first.",
    "MinuteFigures": "The metrics of one minute, from the nodes that currently respond. A metric is unset if none of these nodes has measured it since starting.",
    "MinuteFigures.at": "The start of the minute.",
    "MinuteFigures.reads": "The number of reads served by the storage replicas.",
    "MinuteFigures.writes": "The number of write commands applied.",
    "MinuteFigures.commit_p99_us": "The 99th percentile of commit latency, in microseconds: from a write's arrival at the leader until a majority has it on disk.",
    "MinuteFigures.fsync_p99_us": "The 99th percentile of log fsync latency on the slowest disk, in microseconds.",
    "RequestFigures": "Request counts and latencies. Latencies are in microseconds, accurate to 10 %, and unset if there were no requests.",
    "RequestFigures.errors": "The number of requests that failed because of a server fault or overload.",
    "RequestFigures.p50_us": "The median duration in microseconds. The next fields are two higher percentiles and the maximum.",
    "OperationFigures": "The request counts and latencies of one operation. The fields are those of RequestFigures.",
    "OperationFigures.op": "The name of the operation, as in the label `op` of the metric kvstore_request_duration_seconds.",
    "OperationFigures.errors": "The number of requests that failed because of a server fault or overload.",
    "OperationFigures.p50_us": "The median duration in microseconds. The next fields are two higher percentiles and the maximum.",
    "SecondFigures": "The request counts and latencies of one second. The fields are those of RequestFigures.",
    "SecondFigures.at": "The start of the second.",
    "SecondFigures.errors": "The number of requests that failed because of a server fault or overload.",
    "SecondFigures.p50_us": "The median duration in microseconds. The next fields are two higher percentiles and the maximum.",
    "NodeFigures": "The metrics of one node. A metric is unset if the node did not report it, or had nothing to measure.",
    "NodeFigures.elections": "The number of leader elections that the node has won.",
    "NodeFigures.log_lag": "The number of committed entries currently missing from the node's log.",
    "NodeFigures.commit_p99_us": "The 99th percentile of commit latency while the node was leader, in microseconds: from a write's arrival until a majority has it on disk.",
    "NodeFigures.fsync_p99_us": "The 99th percentile of log fsync latency on the node's disk, in microseconds.",
    "NodeFigures.apply_lag": "The number of committed entries that the node's storage replica has not yet applied.",
    "NodeFigures.writes": "The number of write commands applied by the node's storage replica.",
    "NodeFigures.reads": "The number of reads served by the node's storage replica.",
    "NodeFigures.cache_hit_percent": "The hit rate of the block cache, in percent.",
    "NodeFigures.compactions": "The number of compactions in the last minute.",
    "NodeFigures.cpu_percent": "The CPU usage of the node's consensus and storage services, in percent of one core.",
    "NodeFigures.memory_bytes": "The current memory usage of the node's consensus and storage processes, in bytes.",
    "Members.configuration_index": "The index of the log entry that holds this membership configuration. 0 for the initial configuration.",
    "Members.warning": "A warning about what the cluster lost with a removed member, such as its backups. Set only after a removal.",
    "Member.role": "The role of the member: `voter`, or `learner` if it does not vote yet.",
    "Member.change": "The pending membership change: \"joining\" (a learner that will become a voter) or \"leaving\" (a voter until its removal is committed).",
    "Member.priority": "The voter with the highest priority becomes the leader. The default is 0.",
    "Member.match_index": "The last log entry that the leader knows this member to have.",
    "Member.healthy": "Whether the member answers the leader, and can write its log.",
    "Member.leads_in_seconds": "The seconds until leadership moves to this member, provided that it keeps up. Set only if its priority is higher than the leader's.",
    "Member.held_back": "The reason why the member is not the leader, although its priority is higher than the leader's: \"silent\" (it does not answer), \"lags\", \"disk-full\" (also for other faults of its disk) or \"learner\".",
    "Member.address": "The host:port at which the member accepts links from other nodes. Unset with NATS servers, and for a single node.",
    "MemberCanStopResponse.can_stop": "Whether the cluster keeps serving requests without the node.",
    "MemberCanStopResponse.reasons": "The reasons why the node must not be stopped, as sentences. Empty if stopping it is safe.",
    "MemberCanStopResponse.warnings": "Consequences that do not forbid the stop, such as a pause of the backups.",
    "InitResponse.founded": "True if this call founded the store. False if a store already existed, and nothing was changed.",
    "InitResponse.members": "The number of members that the new store will have. Set only if other nodes have yet to join, for which the store restarts.",
    "InviteRequest.public_key": "The X25519 public key of the new node, as SubjectPublicKeyInfo in base64. The cluster secret is returned encrypted for this key.",
    "InviteResponse.node": "The name assigned to the new node. It has never been used before.",
    "InviteResponse.inviter": "The name of the node that issued the invitation.",
    "InviteResponse.peers": "The link address of each node, such as node-1=10.0.0.1:4300. If the inviter's address has no host, use the host that sent this response.",
    "Backups.target": "The backup destination: a folder, or \"s3://bucket/prefix\".",
    "Backups.backups": "The backups, newest first.",
    "Backups.next_at": "The time of the next scheduled backup.",
    "Backups.archive_lag_ms": "The age of the oldest committed write that is not yet archived, in milliseconds. Unset if nothing has been archived yet.",
    "Backups.trouble": "The last error, if the last job or the archiving failed.",
    "Backups.restore": "The state of the running restore, or else of the last restore.",
    "Backups.copy": "The status of the copy at a second destination. Unset if backups are not copied.",
    "Backups.health": "The result of verifying this backup destination. Unset if verification is off.",
    "Backups.verifying_all": "Whether BackupVerifyAll is running.",
    "Backups.restorable": "The times that can be restored from this destination. Unset if the destination cannot be read now.",
    "Backups.restore_preview": "The state of the running dry run of a restore, or else of the last one.",
    "Backups.unfinished_restores": "One text for each restore that has stopped halfway, with the ways to finish or undo it.",
    "RestorableTimes.ranges": "The ranges that can be restored, the oldest first.",
    "RestorableTimes.gaps": "The periods whose log is missing or damaged, the oldest first.",
    "RestorableRange.from": "The time from which a restore is sure to be possible. If it equals `to`, restore the backup by its id.",
    "RestorableRange.to": "The last time that a restore accepts.",
    "RestorableRange.backup": "The id of the backup with which the range begins.",
    "RestorableGap.from": "The end of the range before the gap.",
    "RestorableGap.to": "The start of the next restorable range. Unset if no backup follows the gap yet.",
    "BackupHealth": "Whether a destination can be restored from.",
    "BackupHealth.state": "The health of the destination: \"restorable\" (its newest backup and the log after it are verified), \"failing\", or \"unverified\" (not checked yet).",
    "BackupHealth.restorable_to": "The latest time that is verified as restorable, if any.",
    "BackupHealth.backup": "The id of the backup that a restore to `restorable_to` starts from.",
    "BackupHealth.verified_at": "The time when the files of the newest backup were last read for verification.",
    "BackupHealth.trouble": "The error, if `state` is \"failing\".",
    "BackupHealth.repaired": "A description of the last damage that was repaired, if any.",
    "BackupCopy.target": "The second backup destination: a folder, or \"s3://bucket/prefix\".",
    "BackupCopy.lag_ms": "The milliseconds since the copy was last in sync with the first destination, or else since the backup service started.",
    "BackupCopy.newest": "The id of the newest backup in the copy. Unset if the copy has no backup, or has not been read yet.",
    "BackupCopy.trouble": "The error, while copying fails.",
    "BackupCopy.health": "The result of verifying this backup destination. Unset if verification is off.",
    "BackupCopy.restorable": "The times that can be restored from the copy. Unset if the copy cannot be read now.",
    "BackupEntry.id": "The id of the backup, made of its time and revision, such as \"20261223T020000Z-1042\".",
    "BackupEntry.bytes": "The uncompressed size of the backup's files, in bytes. Most files are shared between backups.",
    "BackupEntry.verified_at": "The time when the backup was last verified, by restoring it and comparing it with the cluster.",
    "BackupEntry.verified_files_only": "True if the last verification checked only the files, because the cluster no longer had the backup's revision to compare with, or the disk had no room for a trial restore.",
    "BackupEntry.damaged": "True if a file of the backup is missing or unreadable, or if the backup failed verification.",
    "BackupEntry.half_restored": "True if the backup was made while a restore was unfinished, so that it has old and restored keys.",
    "BackupJob.job": "The type of the job: \"backup\", \"verification\", \"retention\" or \"restore\".",
    "BackupTrouble.remedy": "The recommended action to fix the error.",
    "BackupListRequest.restore_ticket": "The `ticket` returned by Restore. If set, the response contains only that restore, and REST needs no credentials. gRPC always needs them.",
    "RestoreRequest.time": "The time to restore to, such as \"2026-12-23T02:00:00Z\". Set at most one of `time`, `revision` and `backup`.",
    "RestoreRequest.revision": "The revision of the backed-up cluster to restore to.",
    "RestoreRequest.backup": "The id of a backup to restore, without the writes made after it.",
    "RestoreRequest.only_namespace": "Selects only keys in this namespace. Default: all namespaces, or \"default\" if `prefix` is set.",
    "RestoreRequest.prefix": "Restores only keys with this prefix. Default: all keys.",
    "RestoreRequest.from": "The id or name of the cluster whose backups are restored. Required if the destination has backups of several clusters.",
    "RestoreRequest.replace": "If true, keys of the range that differ from the backup are overwritten or deleted, except those attached to live leases. By default, the range must be empty.",
    "RestoreRequest.all": "Confirms that the whole store is restored. Required with `replace` if neither `only_namespace` nor `prefix` is set.",
    "RestoreRequest.expected_plan": "The `plan` of a dry run. The restore is refused with the reason PLAN_CHANGED if it would now write or delete other keys than that dry run found. Required to delete all keys of a range that is empty in the backup. Default: no check.",
    "RestoreCancelRequest.accept": "If true, the keys of unfinished restores are accepted as they are, so that later backups are not marked as half restored. Default: the mark stays until a restore of that range has finished.",
    "RestoreState.since": "The time when the restore was requested, which is unique to this restore.",
    "RestoreState.phase": "The phase of the restore: \"waiting\", \"choosing\", \"reading\", \"replaying\", \"comparing\", \"copying\", \"done\" or \"failed\".",
    "RestoreState.done": "The progress of the current phase, in bytes, log entries or keys, depending on the phase.",
    "RestoreState.source": "The origin of the restored data, once it is known.",
    "RestoreState.keys": "The number of the backup's keys that the range has after the restore, including those that needed no write.",
    "RestoreState.expired_keys": "The number of keys skipped because they had expired.",
    "RestoreState.leased_keys": "The number of keys skipped because they were attached to a lease of the backed-up cluster.",
    "RestoreState.new_revision": "The current revision of the cluster after the restore.",
    "RestoreState.trouble": "The error, if the restore failed.",
    "RestoreState.kept_keys": "The number of existing keys that `replace` kept because they are attached to live leases.",
    "RestoreState.settings": "The outcome of the restore for users, roles and other settings, once it is known.",
    "RestoreState.warnings": "Warnings about results that may be unintended, such as protected keys restored into a store without users.",
    "RestoreState.ticket": "A ticket for tracking the restore even if it restores users, who make credentials necessary. Pass it as `restore_ticket`, until ten minutes after the restore ends. Returned only when a restore is started without credentials.",
    "RestoreState.written_keys": "The number of keys that were written so far. For a dry run, the number that a restore would write.",
    "RestoreState.deleted_keys": "The number of keys that were deleted so far. For a dry run, the number that a restore would delete.",
    "RestoreState.needed_bytes": "An estimate of the disk space that the changes take on each member, in bytes.",
    "RestoreState.plan": "Identifies the writes and deletes of the restore, once they are known. Pass that of a dry run as `expected_plan`.",
    "RestoredSettings": "The outcome of a restore for each kind of setting: \"restored\" (from the backup), \"merged\" (from the backup and the cluster), \"kept\" (the cluster's own), \"skipped\" (only the backup has any, and they were not restored) or \"none\" (neither has any).",
    "RestoredSettings.limits": "The outcome of the restore for the rate limits of namespaces.",
    "RestoredSettings.retention": "The outcome of the restore for the history retention policy. The default policy counts as no setting.",
    "RestoredSettings.quotas": "The outcome of the restore for quotas. Unset if the backup service is too old to support them.",
    "RestoredSettings.indexes": "The outcome of the restore for indexes. Unset if the backup service is too old to support them.",
    "RestoredSettings.schemas": "The outcome of the restore for schemas. Unset if the backup service is too old to support them.",
    "RestoreSource.cluster_id": "The id of the backed-up cluster.",
    "RestoreSource.backup": "The id of the backup that the restore starts from.",
    "RestoreSource.revision": "The revision of the backed-up cluster that is restored.",
    "RestoreSource.time": "The time at which the restored revision was current.",
    "Encryption.enabled": "Whether at least one member has a master key.",
    "Encryption.complete": "Whether every member has responded, and stores nothing in plain text or under a previous master key.",
    "Encryption.warnings": "Warnings about members that do not respond or have different keys, failing key services, and folders that may hold plain text.",
    "Encryption.never_encrypted": "The kinds of data that encryption at rest does not cover.",
    "EncryptionProcess.part": "The service of the node: \"consensus\", which holds the log and archives it, or \"storage\".",
    "EncryptionProcess.master_key": "The name of the current master key of the process, if it has one.",
    "EncryptionProcess.plaintext_bytes": "The number of bytes that the process stores unencrypted. Unset if it did not respond.",
    "EncryptionProcess.reseal_error": "The reason why the last reseal (re-encryption) by this process failed.",
    "EncryptionProcess.plain_leftovers": "Folders that were set aside after damage or a recovery. They may hold plain text, and a reseal leaves them alone.",
    "EncryptionResealRequest.discard_unarchived": "If true, also deletes old log entries that no backup service has archived, so their period can never be restored. Requires backup:write. Default: the reseal waits for the service, and fails after two minutes.",
    "EncryptionResealRequest.cancel": "If true, ends a running reseal instead of beginning one. What it has encrypted stays encrypted.",
    "Role.permissions": "The permissions of the role, such as \"kvstore:read\", or \"kvstore:list:app:*\" for keys that begin with \"app:\".",
    "User.auth_method": "The user's authentication method: \"password\" (the default), \"certificate\", \"jwt\" or \"ldap\".",
    "User.namespace_prefix": "The key prefix that the user's roles are restricted to, if any.",
    "User.namespaces": "The namespaces in which the user's roles apply. Empty means all namespaces.",
    "User.requests_per_second": "The maximum number of requests per second that the user may send to each gateway. 0 means no limit.",
    "User.bytes_per_second": "The maximum bytes of values per second that the user may write through each gateway. 0 means no limit.",
    "User.watches": "The maximum number of watches that the user may have open at each gateway. 0 means no limit.",
    "WhoAmIResponse.principal": "The caller's identity: a username, \"jwt:NAME\", \"ldap:NAME\", \"token\", \"(guest)\", or \"anonymous\" in a store without authentication.",
    "WhoAmIResponse.permissions": "The permissions of the caller's roles, such as `kvstore:write:users/ann/*`. Placeholders for login claims, such as `sub`, are replaced by the caller's values. Empty if `everything_allowed` is true.",
    "WhoAmIResponse.everything_allowed": "Whether the caller has full access, because it sent the store's token or the store requires no authentication.",
    "WhoAmIResponse.namespace_prefix": "The key prefix that the caller's roles are restricted to, if any.",
    "WhoAmIResponse.namespaces": "The namespaces in which at least one of the caller's roles applies. Empty means all namespaces.",
    "WhoAmIResponse.sub": "The caller's subject, which replaces the `sub` placeholder in permissions to give each person their own keys. It is the `sub` claim of a JWT, or the login method and name, such as `password~ann`. Unset if the caller has no subject that permissions can use, as with a guest or the store's token.",
    "WhoAmIResponse.guest": "Whether the request has no credentials and was given the guest roles.",
    "WhoAmIResponse.warnings": "The reasons why a permission or a group mapping grants nothing to this caller.",
    "WhoAmIResponse.time": "The store's current time, by which keys expire.",
    "RoleListResponse.access_revision": "The revision of the access rules, which increases with each change to roles or users.",
    "RoleSetRequest.permissions": "The permissions of the role, such as \"kvstore:read\", or \"kvstore:list:app:*\" for keys that begin with \"app:\".",
    "RoleSetRequest.if_exists": "If false, the role must be new. If true, it must exist. Otherwise the call fails with CONDITION_FAILED. Default: no check.",
    "RoleSetResponse.warnings": "Hints about permissions that are valid, but may not mean what was intended.",
    "LimitSetRequest.requests_per_second": "The maximum number of key reads and writes per second in the namespace, at each gateway. Default: unchanged.",
    "LimitSetRequest.bytes_per_second": "The maximum bytes of values written to the namespace per second, at each gateway. Default: unchanged.",
    "LimitSetRequest.clear": "The limits to remove: \"requests_per_second\", \"bytes_per_second\".",
    "LimitSetResponse.limit": "The limits of the namespace after the change.",
    "UserSetRequest.roles": "All roles of the user. Default: unchanged.",
    "UserSetRequest.auth_method": "The user's authentication method: \"password\", \"certificate\", \"jwt\" or \"ldap\". Default: unchanged, and \"password\" for a new user.",
    "UserSetRequest.namespace_prefix": "The key prefix that the user's roles are restricted to. Default: unchanged.",
    "UserSetRequest.namespaces": "The namespaces in which the user's roles apply, or [\"*\"] for all. Default: unchanged, and all for a new user. But a user without a list of namespaces who gets a new `namespace_prefix` is restricted to \"default\".",
    "UserSetRequest.requests_per_second": "The maximum number of requests per second that the user may send to each gateway. Default: unchanged.",
    "UserSetRequest.bytes_per_second": "The maximum bytes of values per second that the user may write through each gateway. Default: unchanged.",
    "UserSetRequest.watches": "The maximum number of watches that the user may have open at each gateway. Default: unchanged.",
    "UserSetRequest.password": "The user's password, 8 to 1,024 bytes. Default: unchanged.",
    "UserSetRequest.clear": "The fields to remove: \"roles\", \"namespace_prefix\", \"namespaces\", \"requests_per_second\", \"bytes_per_second\", \"watches\". Without its namespaces, a user with a key prefix is restricted to \"default\".",
    "UserSetRequest.if_exists": "If false, the user must be new. If true, it must exist. Otherwise the call fails with CONDITION_FAILED. Default: no check.",
    "UserSetResponse.user": "The user after the change.",
    "UserSetResponse.created": "Whether the user is new.",
    "UserDeleteResponse.warnings": "A hint if a person of this name can now log in through a group mapping.",
    "AuditAnchor": "A checkpoint of an audit chain. A chain holds the records that one run of one gateway sent to one destination.",
    "AuditAnchor.destination": "The audit destination: `file`, `syslog` or `webhook`. Further destinations of the same type also have a number.",
    "AuditAnchor.started": "The time when the audit chain started.",
    "AuditAnchor.seq": "The sequence number of the anchored record, starting at 1.",
    "AuditAnchor.mac": "The HMAC of the anchored record."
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
    "Revisions": [
      {
        "prefix": "gr",
        "limit": 10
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
    "FolderQuotaSet": [
      {
        "namespace": "shop",
        "prefix": "users/",
        "keys": 1000,
        "bytes": 1048576
      }
    ],
    "FolderQuotaGet": [
      {
        "namespace": "shop",
        "prefix": "users/",
        "folder": "ann"
      }
    ],
    "FolderQuotaList": [
      {}
    ],
    "FolderQuotaDelete": [
      {
        "namespace": "shop",
        "prefix": "users/"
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
    "SchemaValidateBatch": [
      {
        "entries": [
          {
            "key": "users/ada",
            "json": {}
          }
        ]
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
    "RestorePreview": [
      {
        "time": "2026-12-23T02:00:00Z",
        "prefix": "example/"
      }
    ],
    "RestoreCancel": [
      {}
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
