/**
 * The feature level of this build. Each new kind of command or record, and each changed limit on
 * applying entries, needs a new level. While the state has an older level, entries are applied as
 * builds of that level would apply them. The list says what each level added, and for some levels
 * names a Git commit that has it.
 *
 *   1. The first release. Commit 66b2b92.
 *   2. Transactions, deletes of ranges, changes of a time to live, content encodings.
 *   3. Leases and locks, compaction of history, expiry in slices.
 *   4. Idempotency keys with their own TTL.
 *   5. Values that consist of chunks.
 *   6. An empty store can move its revision ahead.
 *   7. Access rules. Commit 540eda48.
 *   8. A lease records its owner. Keys with a lease do not keep the revision from moving ahead.
 *   9. Stored definitions, quotas, encrypted files and links.
 *   10. A store that was made from the files of a backup hides the revisions in those files.
 *   11. Sinks, whose cursors keep history from being compacted.
 *   12. Schemas. A write identifies the schemas that it was validated with.
 *   13. Mirrors, and the role of a store.
 *   14. Secondary indexes.
 *   15. Active-active namespaces.
 *   16. Stamped puts in transactions, which record when they were applied. The query for usage.
 *   17. What etcd's API needs: nested transactions, wide (etcd-style) leases, compaction marks,
 *       ranges without values. Transactions can refer to uploads, and age-based retention keeps one
 *       more revision. Commit 2176e1d4.
 *   18. A restore or a recovery moves ids ahead. A restore moves the revision even if keys exist.
 *   19. The ids of sessions, leases and uploads follow log time.
 *   20. JSON merge patches. An `add` operation can give a time to live to the key that it creates.
 *   21. A promoted standby enforces unique indexes that it is still building. An active-active
 *       region notices that it was rolled back to an older disk.
 *   22. Indexes on array elements, and case-insensitive indexes. A new index counts the keys that
 *       it leaves out.
 *   23. Schemas that the gateways of earlier levels cannot enforce.
 *   24. A lease can be imported with its remaining time. Commit f2b7a88e.
 *   25. The work of an entry is bounded (`work/DESIGN.md`).
 *   26. A restore keeps the versions and times of keys. Commit de9cc9d3.
 *   27. Removed keys do not count towards the limits and the work of a scan.
 *   28. In a segment, the reference to a large record repeats the record's first fields.
 *   29. Indexes on the revision in which a key was created.
 *   30. Quotas for each folder below a prefix. Commit 5aa8b6ef.
 *   31. A restore and a mirror's full copy keep the revision in which each key was created.
 *       Commit b06a07b4.
 *   32. An `add` operation stores its sum as JSON.
 *       A leader that is short of disk space pauses the builds of indexes.
 *       The puts of a transaction keep the versions and times that a restore gives them.
 *   33. A flat transaction has up to 4,096 operations, and conditions on ranges.
 *   34. A revision has an author, and may have a message. All members answer term queries and early
 *       reads. Commit 74470262.
 *   35. A transaction compares a value as a number, and reads at most 32 MiB to compare values.
 *       It brings the scan of its ranges, and may pack its values into one upload. A storage
 *       answers queries for the outline of a key. Every removal in the background can be paused.
 *       Frames have tails, and reports are frames of their own.
 *   36. The outcome of a heavy batch names its costliest command.
 */
export const FEATURE_LEVEL = 36;

/**
 * The level of the previous release. No gateway or backup service serves below it, so only apply
 * knows lower levels (ADR 54).
 */
export const LEVEL_FLOOR = 34;

/**
 * What a user gains from each level above `LEVEL_FLOOR`. The status of a held store lists these.
 * The build fails until a new level has its line.
 */
export const LEVEL_FEATURES = {
  35: 'comparisons of a value as a number, and transactions with thousands of values',
  36: 'pauses after heavy writes, in which other callers are served',
} satisfies Record<number, string> &
  Record<Exclude<typeof FEATURE_LEVEL, typeof LEVEL_FLOOR>, string>;

export const NESTED_TRANSACTIONS_LEVEL = 17;
export const TRANSACTION_UPLOADS_LEVEL = 17;
export const WIDE_LEASES_LEVEL = 17;
export const COMPACTION_MARKS_LEVEL = 17;
/** From this level on, age-based retention keeps one more revision. */
export const EXTRA_REVISION_LEVEL = 17;
export const PATCH_LEVEL = 20;
export const REGION_CHECKS_LEVEL = 21;
export const LEASE_IMPORT_LEVEL = 24;
export const WORK_LIMIT_LEVEL = 25;
export const RESTORED_METADATA_LEVEL = 26;
export const LIVE_SCANS_LEVEL = 27;
export const KEPT_CREATION_LEVEL = 31;
export const RESTORED_TRANSACTIONS_LEVEL = 32;
export const JSON_COUNTERS_LEVEL = 32;
export const FOLDER_TRANSACTIONS_LEVEL = 33;
export const AUTHORS_LEVEL = 34;
export const DECIMAL_COMPARE_LEVEL = 35;
export const BOUNDED_COMPARES_LEVEL = 35;
export const RANGE_SCANS_LEVEL = 35;
export const PACKED_UPLOADS_LEVEL = 35;
export const OUTLINES_LEVEL = 35;
export const PAUSED_REMOVALS_LEVEL = 35;
export const FRAME_TAILS_LEVEL = 35;
export const HEAVY_WRITES_LEVEL = 36;

/** The level of the first release, which cannot open data of a higher level. */
export const FIRST_RELEASE_LEVEL = 1;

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
