/**
 * The state of the archiver, which copies the committed log to JetStream, during one term as
 * leader. Each epoch of the archive has its own stream. To start a new stream, the leader requests
 * the next epoch by proposing a log entry.
 */
import type { ArchiveState } from '@kvstore/sequencer';
import { logIndex, type LogIndex, type Term } from '@kvstore/std';
import type { StreamEnd } from './log-streams.ts';

export interface Tenure {
  readonly term: Term;
  /** The epoch that this leader has requested. 0: none. */
  requestedEpoch: number;
  /**
   * The first entry for the requested epoch's stream. If the log is compacted past this index, the
   * stream starts later.
   */
  requestedStartIndex: LogIndex;
  stream: OpenStream | undefined;
  /** The last epoch in which obsolete streams were deleted, or 0 if that is still due. */
  cleanedUpEpoch: number;
  /**
   * When the stream was first seen to be damaged. The stream is treated as lost only if the damage
   * is seen again after a delay.
   */
  suspectedAtMs: number | undefined;
}

export interface OpenStream extends StreamEnd {
  readonly epoch: number;
  /**
   * Until this time, the archiver trusts what it knows about the stream's end. Afterwards it reads
   * the end from JetStream again before it appends.
   */
  readonly inspectAtMs: number;
}

export function newTenure(term: Term): Tenure {
  return {
    term,
    requestedEpoch: 0,
    requestedStartIndex: logIndex(0),
    stream: undefined,
    cleanedUpEpoch: 0,
    suspectedAtMs: undefined,
  };
}

/** The current epoch's stream, if known. */
export function currentStream(
  tenure: Tenure | undefined,
  state: ArchiveState,
): OpenStream | undefined {
  return tenure?.stream?.epoch === state.epoch ? tenure.stream : undefined;
}

/** The last archived entry. 0: none, or not known. */
export function archivedIndexOf(tenure: Tenure | undefined, state: ArchiveState): LogIndex {
  // The requested epoch's stream may not be open yet. The entries before `requestedStartIndex` then
  // count as archived, because a full stream's successor begins right after its last entry.
  const isRequestedEpoch = tenure?.requestedEpoch === state.epoch;
  const nextIfNotOpen = isRequestedEpoch ? tenure.requestedStartIndex : 0;
  const next = currentStream(tenure, state)?.next ?? nextIfNotOpen;
  return logIndex(Math.max(0, next - 1));
}
