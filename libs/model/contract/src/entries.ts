/**
 * Committed entries as they are sent to storages: pushed in a `Live` message, or requested from a
 * consensus process by a `Pull`. In the layouts, `·` means "followed by".
 *
 *   entry:      u64 index · u64 term · u8 kind · u64 chain · u32 length · body
 *   live:       u64 cluster tag · entry · u16 count · count × route
 *   archived:   u64 commit index · u16 count · count × entry
 *   pull reply: u64 cluster tag · u64 first index · archived
 *
 * A route says which storage sends a batch's outcomes to which gateway. There is one for each batch
 * of the entry, in order. `archived` is the body of a message in the archive stream KV_LOG, and a
 * pull reply reuses that layout.
 *
 * A pull is answered only with entries at or below the answering node's own commit index. If the
 * reply's first index is above `from`, the requested entry was compacted away.
 */
import {
  ByteReader,
  ByteWriter,
  type Chain,
  chain,
  DecodeError,
  Field,
  joinParts,
  logIndex,
  type LogIndex,
  struct,
  type Term,
  term,
  type ValueOf,
} from '@kvstore/std';
import { type BodyFormat, FrameKind } from './frame.ts';
import { decodeRoute, encodeRoute, type OutcomeRoute } from './propose.ts';

/** The parts of a log entry that a storage needs. */
export interface LogEntry {
  readonly index: LogIndex;
  readonly term: Term;
  /** 0 opens a term, 1 carries data, 2 holds a configuration. */
  readonly kind: 0 | 1 | 2;
  readonly chain: Chain;
  readonly body: Uint8Array;
}

/** The size of an entry's fields before its body. */
const ENTRY_OVERHEAD_BYTES = 29;

export function encodeEntry(writer: ByteWriter, entry: LogEntry): void {
  encodeEntryHead(writer, entry).raw(entry.body);
}

/** Writes all of an entry but its body. */
export function encodeEntryHead(writer: ByteWriter, entry: LogEntry): ByteWriter {
  const { index, term: entryTerm, kind, chain: entryChain, body } = entry;
  return writer.u64(index).u64(entryTerm).u8(kind).u64(entryChain).u32(body.length);
}

export function decodeEntry(reader: ByteReader): LogEntry {
  const index = logIndex(reader.u64());
  const entryTerm = term(reader.u64());
  const kind = reader.u8();
  if (kind !== 0 && kind !== 1 && kind !== 2) throw new DecodeError('unknown entry kind');
  return { index, term: entryTerm, kind, chain: chain(reader.u64()), body: reader.bytes32() };
}

export interface Live {
  /**
   * Identifies the cluster whose log this is. The tag is needed because another cluster may share
   * the bus, the name and the secret.
   */
  readonly clusterTag: number;
  readonly entry: LogEntry;
  readonly routes: readonly OutcomeRoute[];
}

export const LIVE: BodyFormat<Live> = {
  kind: FrameKind.live,
  encode: liveParts,
  decode: decodeLive,
};

export function encodeLive(live: Live): Uint8Array {
  return joinParts(liveParts(live));
}

function liveParts({ clusterTag, entry, routes }: Live): readonly Uint8Array[] {
  const head = encodeEntryHead(ByteWriter.pooled(8 + ENTRY_OVERHEAD_BYTES).u64(clusterTag), entry);
  // The initial capacity allows 98 bytes for each route, which holds two names.
  const tail = ByteWriter.pooled(2 + routes.length * 98).u16(routes.length);
  for (const route of routes) encodeRoute(tail, route);
  return [head.finish(), entry.body, tail.finish()];
}

export function decodeLive(body: Uint8Array): Live {
  const reader = new ByteReader(body);
  const clusterTag = reader.u64();
  const entry = decodeEntry(reader);
  const routes = reader.list(reader.u16(), decodeRoute);
  reader.end();
  return { clusterTag, entry, routes };
}

export type Pull = ValueOf<typeof PULL>;
const PULL = struct({ from: Field.logIndex, maxBytes: Field.u32 });

export const { encode: encodePull, decode: decodePull } = PULL;

/** Consecutive committed entries. */
export interface Archived {
  readonly commitIndex: LogIndex;
  readonly entries: readonly LogEntry[];
}

export interface PullReply extends Archived {
  readonly clusterTag: number;
  /** The first entry that the answering node's log still holds. */
  readonly firstIndex: LogIndex;
}

export function encodePullReply(reply: PullReply): Uint8Array {
  const writer = new ByteWriter(16 + archivedBytes(reply))
    .u64(reply.clusterTag)
    .u64(reply.firstIndex);
  writeArchived(writer, reply);
  return writer.finish();
}

export function decodePullReply(body: Uint8Array): PullReply {
  const reader = new ByteReader(body);
  const clusterTag = reader.u64();
  const firstIndex = logIndex(reader.u64());
  const archived = readArchived(reader);
  reader.end();
  return { clusterTag, firstIndex, ...archived };
}

export function encodeArchived(archived: Archived): Uint8Array {
  const writer = new ByteWriter(archivedBytes(archived));
  writeArchived(writer, archived);
  return writer.finish();
}

export function decodeArchived(body: Uint8Array): Archived {
  const reader = new ByteReader(body);
  const archived = readArchived(reader);
  reader.end();
  return archived;
}

function archivedBytes({ entries }: Archived): number {
  // The commit index takes 8 bytes, and the number of entries takes 2.
  let bytes = 10;
  for (const entry of entries) bytes += ENTRY_OVERHEAD_BYTES + entry.body.length;
  return bytes;
}

function writeArchived(writer: ByteWriter, { commitIndex, entries }: Archived): void {
  writer.u64(commitIndex).u16(entries.length);
  for (const entry of entries) encodeEntry(writer, entry);
}

function readArchived(reader: ByteReader): Archived {
  const commitIndex = logIndex(reader.u64());
  const entries = reader.list(reader.u16(), decodeEntry);
  return { commitIndex, entries };
}
