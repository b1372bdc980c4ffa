/**
 * Reads committed entries for storages that pull them, and for the archiver. Entries come from
 * memory or disk, and must be both committed and durable here. After a restart, nothing is returned
 * until a leader announces the commit index.
 */
import { Limits, type PullReply } from '@kvstore/contract';
import type { Entry, RaftNode } from '@kvstore/raft';
import { logIndex, type LogIndex } from '@kvstore/std';
import { RECORD_OVERHEAD_BYTES } from './log-room.ts';
import type { LogStore } from './log-store.ts';

export class CommittedLog {
  readonly #log: LogStore;
  readonly #raft: RaftNode;

  constructor(log: LogStore, raft: RaftNode) {
    this.#log = log;
    this.#raft = raft;
  }

  /** As many entries from `from` on as fit one frame; at least one when there is one. */
  async read(from: LogIndex, maxBytes: number): Promise<Omit<PullReply, 'clusterTag'>> {
    // Stop at the durable index, even if more entries are committed. When a new leader replaces a
    // conflicting suffix, the new entries may be committed before they reach this disk. Reading
    // their indexes from disk would then return the old entries.
    const status = this.#raft.status();
    const commitIndex = logIndex(Math.min(status.commitIndex, status.durableIndex));
    const firstIndex = logIndex(status.baseIndex + 1);
    if (from > commitIndex) return { commitIndex, firstIndex, entries: [] };
    // Try memory first: nearly all pulls ask for entries that have just been committed.
    const recent = this.#raft.entriesFrom(from, maxBytes);
    const stored = recent.length > 0 ? recent : await this.#log.read(from, maxBytes);
    const entries = withinFrame(stored.filter(({ index }) => index <= commitIndex));
    return { commitIndex, firstIndex, entries };
  }
}

/** The first entries that fit one frame; at least one when there is one. */
function withinFrame(entries: readonly Entry[]): readonly Entry[] {
  let bytes = 0;
  let count = 0;
  for (const entry of entries) {
    bytes += entry.body.length + RECORD_OVERHEAD_BYTES;
    if (count > 0 && bytes > Limits.entryBytesMax) break;
    count += 1;
  }
  return entries.slice(0, count);
}
