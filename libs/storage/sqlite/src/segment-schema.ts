/** SQLite's `application_id` of segment files: "kvsg" in ASCII. */
export const SEGMENT_APPLICATION_ID = 0x6b_76_73_67;

/**
 * The tables of a segment file of format 1. `block` has one row per block, keyed by its number.
 * `part` holds the index, filter and properties, keyed by `SegmentPart`. The reader verifies the
 * checksums, because SQLite has none.
 *
 * A block spans several pages. Small pages of 4 KiB waste the least space on padding.
 */
export const SEGMENT_SCHEMA = `
  PRAGMA page_size = 4096;
  PRAGMA journal_mode = OFF;
  PRAGMA application_id = ${SEGMENT_APPLICATION_ID};
  CREATE TABLE block (id INTEGER PRIMARY KEY, checksum INTEGER NOT NULL, bytes BLOB NOT NULL) STRICT;
  CREATE TABLE part (id INTEGER PRIMARY KEY, checksum INTEGER NOT NULL, bytes BLOB NOT NULL) STRICT;
`;
