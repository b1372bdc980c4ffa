/**
 * lsm: the storage engine of a replica, a log-structured merge tree. The replicated log is its
 * write-ahead log. Start at `LsmEngine`, and see DESIGN.md for an overview. The lib does no IO
 * itself: the `sqlite` lib implements its ports `SegmentStore` and `Manifest`.
 */
export type { Cursor, Layer } from './cursor.ts';
export { mergeRuns } from './compaction/merge.ts';
export type { MergeResult, MergeTask } from './compaction/merge-task.ts';
export { filterPrefixLengthOf, WHOLE_KEYS } from './key-rules.ts';
export type { KeyRules } from './key-rules.ts';
export { lsmConfig } from './lsm-config.ts';
export type { LsmConfig } from './lsm-config.ts';
export { LsmEngine } from './lsm-engine.ts';
export { LsmStore } from './lsm-store.ts';
export type { LsmStoreOptions } from './lsm-store.ts';
export { Memtable } from './memtable/memtable.ts';
export type { SharedMemtable } from './memtable/memtable.ts';
export type { KeyBounds, KeyValue } from './scan.ts';
export { SegmentError } from './segment/segment-error.ts';
export type { SegmentErrorCode } from './segment/segment-error.ts';
export {
  Compression,
  compressionOf,
  SEGMENT_FORMAT_VERSION,
  SegmentPart,
  VALUE_LEVEL,
} from './segment/segment-metadata.ts';
export type {
  SegmentFormat,
  SegmentMetadata,
  SegmentProperties,
  ValueFileUsage,
} from './segment/segment-metadata.ts';
export type {
  BlockRoom,
  ChecksummedBytes,
  SegmentSource,
  SegmentStore,
} from './segment/segment-store.ts';
export type { SegmentOptions, SegmentSink } from './segment/segment-writer.ts';
export { writeSegment } from './segment/write-segment.ts';
export type { SegmentSinks } from './segment/value-separator.ts';
export type { EngineFiles, IncomingFiles, OpenFiles } from './snapshot/engine-files.ts';
export type { ReceivedSnapshot } from './snapshot/received-snapshot.ts';
export { decodeSnapshotManifest, encodeSnapshotManifest } from './snapshot/snapshot-manifest.ts';
export type { SnapshotSegment, SnapshotState } from './snapshot/snapshot-manifest.ts';
export { TOMBSTONE } from './stored.ts';
export type { Stored } from './stored.ts';
export { ManifestError } from './version/manifest-error.ts';
export {
  applyEdit,
  EMPTY_MANIFEST,
  inManifestOrder,
  manifestFault,
} from './version/manifest-edit.ts';
export type { Manifest, ManifestEdit, ManifestFormat, ManifestState } from './version/manifest.ts';
export { PART_PAGE_BYTES } from './segment/segment-store.ts';
