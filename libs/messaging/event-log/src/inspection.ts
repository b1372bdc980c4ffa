/**
 * Checks whether an archive stream is complete, and finds the position for the next append.
 *
 * Each JetStream message holds Raft log entries. A stream is complete if its messages are numbered
 * from 1 without a hole, and its last entry has the chain that our own log has at that index. That
 * entry may also be the last one that our log has compacted away.
 *
 * Earlier messages need no check, because appends are conditional: the NATS server accepts a
 * message only directly after the one that it is meant to continue.
 *
 * An incomplete stream counts as a loss. An unavailable server or encryption key is not a loss,
 * because it says nothing about the stream.
 */
import type { FrameCodec, LogEntry } from '@kvstore/contract';
import type { Keyring } from '@kvstore/encryption';
import type { ArchiveSource, ArchiveState } from '@kvstore/sequencer';
import { logIndex, nextChain } from '@kvstore/std';
import { readMessage } from './archive-message.ts';
import type { LogStreams, StreamEnd, StreamMetadata, Unavailable } from './log-streams.ts';

export const Loss = {
  missing: 'missing',
  /** The stream was deleted and created again. */
  recreated: 'recreated',
  /** A foreign stream already has the name of the new epoch's stream. */
  occupied: 'occupied',
  /** The stream has no messages, but should have some. */
  emptied: 'emptied',
  /** Messages at the stream's end are gone. */
  shrunk: 'shrunk',
  /** Messages at the beginning or in the middle of the stream are gone. */
  holes: 'holes',
  /** The stream exists, but no longer receives our messages. */
  diverted: 'diverted',
  /** The stream's last message is not a frame of this cluster, or is out of place. */
  foreignMessage: 'foreign-message',
  /** The stream's last entry is above our commit index. */
  ahead: 'ahead',
  /** The stream holds the history of another cluster with the same name. */
  otherChain: 'other-chain',
  /** Our log was compacted past the end of the stream. */
  overtaken: 'overtaken',
} as const;
export type Loss = (typeof Loss)[keyof typeof Loss];

/**
 * The result of an inspection. 'whole' means that the stream is complete, and `end` is where the
 * next append goes.
 */
export type Verdict =
  | { readonly kind: 'whole'; readonly end: StreamEnd }
  /** The stream has never had a message, as after its creation. */
  | { readonly kind: 'new'; readonly created: string }
  | { readonly kind: 'lost'; readonly loss: Loss }
  /** The stream cannot be checked against our own log at the moment. */
  | { readonly kind: 'undecided' }
  | Unavailable;

interface Inspector {
  readonly frames: FrameCodec;
  readonly source: ArchiveSource;
  readonly keyring?: Keyring | undefined;
}

/** `knownEnd` is the end that the stream acknowledged to this archiver, if any. */
export async function inspectStream(
  streams: LogStreams,
  { frames, source, keyring }: Inspector,
  state: ArchiveState,
  knownEnd: StreamEnd | undefined,
): Promise<Verdict> {
  const metadata = await streams.readMetadata(state.epoch);
  if (metadata.kind === 'unavailable') return metadata;
  if (metadata.kind === 'missing') return lost(Loss.missing);
  const loss = lossOf(metadata, knownEnd);
  if (loss !== undefined) return lost(loss);
  const { created, lastSequence, bytes } = metadata;
  if (lastSequence === 0) return { kind: 'new', created };

  const message = await streams.fetchMessage(state.epoch, lastSequence);
  if (message.kind === 'unavailable') return message;
  if (message.kind === 'missing') return lost(Loss.holes);
  const decoded = await readMessage(frames, keyring, message.data);
  if (decoded.kind === 'unavailable') return decoded;
  const { entries, masterKey } = decoded;
  const lastEntry = entries?.at(-1);
  if (lastEntry === undefined) return lost(Loss.foreignMessage);
  const nextIndex = lastEntry.index + 1;
  // The message is an authentic frame of this cluster, but it may be an older one that was copied
  // to the end.
  if (knownEnd !== undefined && nextIndex < knownEnd.next) return lost(Loss.foreignMessage);
  // Each message carries the creation time of the stream that the archiver meant to append to.
  if (message.streamCreated !== created) return lost(Loss.recreated);
  // Read our log's state again: during the requests above, more entries may have been committed,
  // and archived by another leader. Against the old commit index, the stream would wrongly seem to
  // be ahead.
  const currentState = source.state ?? state;
  if (lastEntry.index > currentState.commitIndex) return lost(Loss.ahead);
  if (nextIndex < currentState.firstIndex) return lost(Loss.overtaken);
  const inOurLog = await isInLog(source, currentState, lastEntry);
  if (inOurLog === undefined) return { kind: 'undecided' };
  if (!inOurLog) return lost(Loss.otherChain);
  const next = logIndex(nextIndex);
  return { kind: 'whole', end: { created, sequence: lastSequence, next, bytes, masterKey } };
}

/** Detects a loss from the stream's metadata alone. */
export function lossOf(
  metadata: StreamMetadata,
  knownEnd: StreamEnd | undefined,
): Loss | undefined {
  const { created, firstSequence, lastSequence, messages } = metadata;
  if (knownEnd !== undefined && created !== knownEnd.created) return Loss.recreated;
  if (knownEnd !== undefined && lastSequence < knownEnd.sequence) return Loss.shrunk;
  if (messages === 0 && lastSequence > 0) return Loss.emptied;
  if (firstSequence > 1 || messages !== lastSequence) return Loss.holes;
  if (!metadata.storesEpochSubject) return Loss.diverted;
  return undefined;
}

/**
 * Whether our log agrees with this entry, and so with everything before it. Undefined if the entry
 * is committed, but not yet on our disk. The entry's index must be at least `state.firstIndex - 1`.
 */
async function isInLog(
  source: ArchiveSource,
  state: ArchiveState,
  entry: LogEntry,
): Promise<boolean | undefined> {
  const isCompacted = entry.index < state.firstIndex;
  // The 1 is a limit in bytes, but `read` returns the first entry whatever its size.
  const [ours] = await source.read(isCompacted ? state.firstIndex : entry.index, 1);
  if (ours === undefined) return undefined;
  if (!isCompacted) return ours.index === entry.index && ours.chain === entry.chain;
  // The entry itself is compacted away, so its successor was read. Check that the successor
  // continues the entry's chain.
  return ours.chain === nextChain(entry.chain, ours.index, ours.term, ours.kind, ours.body);
}

function lost(loss: Loss): Verdict {
  return { kind: 'lost', loss };
}
