/**
 * The feature level of this build. Each new kind of command or record, and each changed limit on
 * applying entries, needs a new level. While the state has an older level, entries are applied as
 * builds of that level would apply them. The list says what each level added, and for some levels
 * names a Git commit that has it.
 *
 * 1: commit 66b2b92. 2: transactions, deletes of ranges, changes of a time to live, content
 * encodings. 3: leases and locks, compaction of history, expiry in slices. 4: idempotency keys with
 * their own TTL. 5: values that consist of chunks. 6: an empty store can move its revision ahead.
 * 7: access rules. Commit 540eda48. 8: a lease records its owner; keys of leases do not keep the
 * revision from moving ahead. 9: stored definitions, quotas, encrypted files and links. 10: a store
 * that was made from the files of a backup hides their revisions. 11: sinks, whose cursors hold
 * history. 12: schemas; a write identifies the schemas that it was validated with. 13: mirrors, and
 * the role of a store. 14: secondary indexes. 15: active-active namespaces. 16: stamped puts in
 * transactions; the query for usage. 17: what etcd's API needs: nested transactions, wide leases,
 * marks of compaction, ranges without values. Transactions can refer to uploads, and age-based
 * retention keeps one more revision. Commit 2176e1d4. 18: a restore or a recovery moves ids ahead,
 * and a restore moves the revision while there are keys. 19: the ids of sessions, leases and
 * uploads follow log time. 20: JSON merge patches; an addition gives a time to live to the key that
 * it creates. 21: a promoted standby enforces unique indexes that it is still building;
 * active-active notices an older disk. 22: indexes on array elements and case-insensitive indexes;
 * a new index counts the keys that it leaves out. 23: schemas that the gateways of earlier levels
 * cannot enforce. 24: a lease can be imported with its remaining time. Commit f2b7a88e. 25: the
 * work of an entry is bounded (`work/DESIGN.md`). 26: a restore keeps the versions and times of
 * keys.
 */
export const FEATURE_LEVEL = 26;

export const NESTED_TRANSACTIONS_LEVEL = 17;
export const TRANSACTION_UPLOADS_LEVEL = 17;
export const WIDE_LEASES_LEVEL = 17;
export const LEASE_LIST_LEVEL = 17;
export const COMPACTION_MARKS_LEVEL = 17;
export const RANGE_OPTIONS_LEVEL = 17;
/** From this level on, age-based retention keeps one more revision. */
export const SPARED_REVISION_LEVEL = 17;
export const PATCH_LEVEL = 20;
export const REGION_CHECKS_LEVEL = 21;
export const LEASE_IMPORT_LEVEL = 24;
export const WORK_LIMIT_LEVEL = 25;
export const RESTORED_METADATA_LEVEL = 26;

/** The level of the first release, which cannot open data of a higher level. */
export const RELEASED_LEVEL = 1;

/** Thrown for data that only a newer build can read. The replica stops and reports the error. */
export class FeatureLevelError extends Error {
  override readonly name = 'FeatureLevelError';
  readonly code = 'FEATURE_LEVEL';
  readonly retryable = false;

  constructor(what: 'an entry' | 'the data', level: number) {
    super(
      `${what} needs feature level ${level}, this build has ${FEATURE_LEVEL}: upgrade this node`,
    );
  }
}
