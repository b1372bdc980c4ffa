/**
 * disk: the durable state of a Raft replica: its log, its term and vote, and a record of its
 * process starts. These implement ports of the sequencer over the `Disk` port, and `NodeDisk`
 * implements `Disk` over node:fs. This lib knows nothing of elections, commands or storage.
 */
export { openBackupHold } from './backup-hold-file.ts';
export { openHardState } from './hard-state-file.ts';
export { clearMember, moveMember, prepareMember } from './member-folders.ts';
export { NodeDisk } from './node-disk.ts';
export { openSegmentedLog } from './open-segmented-log.ts';
export type { SegmentedLog } from './segmented-log.ts';
export { openStarts } from './start-file.ts';
export type { StartFileOptions } from './start-file.ts';
