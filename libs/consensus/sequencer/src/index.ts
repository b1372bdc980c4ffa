/**
 * sequencer: runs one node's replica of a group's Raft log. `Sequencer` drives the Raft core over
 * the `Bus`, the `LogStore` and the `HardStateStore`; the last two are ports defined here.
 */
export type { ArchiveSource, ArchiveState } from './log/archive-source.ts';
export type { BackupHoldStore } from './log/backup-needs.ts';
export { checkAndRecordStart } from './start/disk-starts.ts';
export type { StartStore } from './start/disk-starts.ts';
export { decideFounding, decideRejoin } from './start/founding.ts';
export type { FoundingDecision, RejoinDecision } from './start/founding.ts';
export { GatewayBoard } from './members/gateway-board.ts';
export {
  decodeBaseNote,
  decodeLogBase,
  encodeBaseNote,
  encodeLogBase,
} from './wire/log-base-codec.ts';
export { LogError } from './log/log-store.ts';
export type { HardStateStore, LogStore, RecoveredLog } from './log/log-store.ts';
export { Sequencer } from './sequencer.ts';
export { lastConfigurationOf } from './start/create-core.ts';
export type { SequencerConfig, SequencerOptions } from './sequencer-options.ts';
export type { ClockNotice, MemberChange, SequencerNotice } from './sequencer-report.ts';
export { renewStart, takePart } from './start/take-part.ts';
export type { StartNotice } from './start/take-part.ts';
