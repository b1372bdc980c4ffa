/**
 * event-log: an archive of the committed log in JetStream. `Archiver` appends to the archive on the
 * leader. A storage reads the archive with `StreamArchive` when no consensus process has the
 * entries it needs. The archive plays no part in commits, acknowledgements or elections. A lost
 * stream is rewritten.
 */
export { ArchiveKeys } from './archive-keys.ts';
export { Archiver } from './archiver.ts';
export { ArchiverPhase } from './archiver-report.ts';
export type { ArchiverEvent } from './archiver-report.ts';
export { Loss } from './inspection.ts';
export { StreamArchive } from './stream-archive.ts';
export { StreamErrorKind } from './stream-error.ts';
