/**
 * event-log: the committed log in JetStream. On the node that leads, `Archiver` appends to it. A
 * storage reads it with `StreamArchive` when no consensus process has the entries that it needs.
 * Nothing is decided, acknowledged or elected here. A lost stream is written again.
 */
export { ArchiveKeys } from './archive-keys.ts';
export { Archiver } from './archiver.ts';
export type { ArchiverOptions } from './archiver.ts';
export type { ArchiverConfig } from './archiver-config.ts';
export { ArchiverPhase } from './archiver-report.ts';
export type { ArchiverCounters, ArchiverEvent, ArchiverStatus } from './archiver-report.ts';
export { Loss } from './inspection.ts';
export { StreamArchive } from './stream-archive.ts';
export type { StreamArchiveCounters, StreamArchiveOptions } from './stream-archive.ts';
export { StreamErrorKind } from './stream-error.ts';
