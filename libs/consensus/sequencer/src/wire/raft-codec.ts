/**
 * Raft messages on the wire. A message has, in this order: u64 cluster tag, u64 wall clock, u8
 * format, u16 `restMs`, u8 kind, sender, receiver, u64 term, and the fields of its kind. Sender and
 * receiver are each prefixed with a u8 length. Log entries use the common entry encoding.
 *
 * The tag distinguishes clusters that have the same name and secret but were founded separately.
 * The wall clock is the sender's. A new leader has received votes from a majority, so it knows
 * their clocks before it timestamps its first entry.
 *
 * A message of another format is refused, because missing fields cannot be guessed. Decoding throws
 * `DecodeError`. A well-formed message with wrong content is refused by the Raft core.
 */
import { decodeEntry, encodeEntryHead } from '@kvstore/contract';
import {
  assertNever,
  type ByteParts,
  ByteReader,
  ByteWriter,
  chain,
  DecodeError,
  encodeUtf8,
  joinParts,
  logIndex,
  type NodeId,
  term,
  type Term,
} from '@kvstore/std';
import type { AppendResponse, Entry, Message } from '@kvstore/raft';
import { decodeNode } from './configuration-codec.ts';
import { decodeLogBase, encodeLogBase } from './log-base-codec.ts';
import { REST_MS } from '../ticker.ts';

/**
 * Format 2 added numbered heartbeats, forced votes, and base and timeout messages. Format 3 added
 * `restMs`, for idle ("resting") leaders.
 */
const FORMAT = 3;

/** Index, term, kind, chain and length of an entry. */
const ENTRY_OVERHEAD_BYTES = 29;
/** Enough for any message without entries, except for a `base-request` with a large configuration. */
const BYTES_WITHOUT_ENTRIES = 256;

const Kind = {
  preVoteRequest: 1,
  preVoteResponse: 2,
  voteRequest: 3,
  voteResponse: 4,
  appendRequest: 5,
  appendResponse: 6,
  heartbeatRequest: 7,
  heartbeatResponse: 8,
  baseRequest: 9,
  timeoutNow: 10,
} as const;

export interface Envelope {
  readonly clusterTag: number;
  /** Wall clock of the sender when it sent this. */
  readonly wallMs: number;
  /** In a heartbeat: how long the leader will be silent unless work arrives, or 0 if it is not resting. */
  readonly restMs: number;
}

export function encodeMessage(envelope: Envelope, message: Message): Uint8Array {
  return joinParts(messageParts(envelope, message));
}

/** The bodies of an append's entries are parts of their own, and are not copied. */
export function messageParts(
  { clusterTag, wallMs, restMs }: Envelope,
  message: Message,
): ByteParts {
  const writer = ByteWriter.pooled(BYTES_WITHOUT_ENTRIES).u64(clusterTag).u64(wallMs);
  const writeHeader = (kind: number): ByteWriter =>
    writer
      .u8(FORMAT)
      .u16(restMs)
      .u8(kind)
      .bytes8(encodeUtf8(message.from))
      .bytes8(encodeUtf8(message.to))
      .u64(message.term);
  switch (message.kind) {
    case 'pre-vote-request':
      return writeHeader(Kind.preVoteRequest).u64(message.lastIndex).u64(message.lastTerm).finish();
    case 'pre-vote-response':
      return writeHeader(Kind.preVoteResponse)
        .u8(message.granted ? 1 : 0)
        .finish();
    case 'vote-request':
      return writeHeader(Kind.voteRequest)
        .u64(message.lastIndex)
        .u64(message.lastTerm)
        .u8(message.forced ? 1 : 0)
        .finish();
    case 'vote-response':
      return writeHeader(Kind.voteResponse)
        .u8(message.granted ? 1 : 0)
        .finish();
    case 'append-request':
      writeHeader(Kind.appendRequest)
        .u64(message.previousIndex)
        .u64(message.previousTerm)
        .u64(message.previousChain)
        .u64(message.commitIndex)
        .u16(message.entries.length);
      return withEntries(writer.finish(), message.entries);
    case 'append-response':
      encodeResult(writeHeader(Kind.appendResponse), message.result);
      return writer.finish();
    case 'heartbeat-request':
      return writeHeader(Kind.heartbeatRequest)
        .u64(message.commitIndex)
        .u64(message.round)
        .finish();
    case 'heartbeat-response':
      return writeHeader(Kind.heartbeatResponse).u64(message.round).finish();
    case 'base-request':
      return encodeLogBase(writeHeader(Kind.baseRequest), message.base).finish();
    case 'timeout-now':
      return writeHeader(Kind.timeoutNow).finish();
    default:
      return assertNever(message);
  }
}

function withEntries(head: Uint8Array, entries: readonly Entry[]): ByteParts {
  const parts = [head];
  for (const entry of entries) {
    parts.push(
      encodeEntryHead(ByteWriter.pooled(ENTRY_OVERHEAD_BYTES), entry).finish(),
      entry.body,
    );
  }
  return parts;
}

function encodeResult(writer: ByteWriter, result: AppendResponse['result']): void {
  if (result.kind === 'accepted') {
    writer.u8(1).u64(result.matchIndex);
    return;
  }
  writer.u8(0).u64(result.rejectedIndex).u64(result.hintIndex).u64(result.hintTerm);
}

export interface TaggedMessage extends Envelope {
  readonly message: Message;
}

export function decodeMessage(bytes: Uint8Array): TaggedMessage {
  const reader = new ByteReader(bytes);
  const clusterTag = reader.u64();
  const wallMs = reader.u64();
  if (reader.u8() !== FORMAT) throw new DecodeError('unknown raft message format');
  const restMs = reader.u16();
  if (restMs > REST_MS) throw new DecodeError('the rest period of a leader is too long');
  const kind = reader.u8();
  const common = { from: decodeNode(reader), to: decodeNode(reader), term: term(reader.u64()) };
  const message = decodeFields(reader, kind, common);
  reader.end();
  return { clusterTag, wallMs, restMs, message };
}

interface CommonFields {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: Term;
}

/**
 * The frequent messages (appends and heartbeats) list `from`, `to` and `term` instead of spreading
 * `common`, because V8 builds spread objects on a slow path.
 */
function decodeFields(reader: ByteReader, kind: number, common: CommonFields): Message {
  const { from, to, term: senderTerm } = common;
  switch (kind) {
    case Kind.preVoteRequest:
      return { kind: 'pre-vote-request', ...common, ...decodeLastPosition(reader) };
    case Kind.preVoteResponse:
      return { kind: 'pre-vote-response', ...common, granted: reader.flag() };
    case Kind.voteRequest:
      return {
        kind: 'vote-request',
        ...common,
        ...decodeLastPosition(reader),
        forced: reader.flag(),
      };
    case Kind.voteResponse:
      return { kind: 'vote-response', ...common, granted: reader.flag() };
    case Kind.appendRequest:
      return decodeAppend(reader, common);
    case Kind.appendResponse:
      return { kind: 'append-response', from, to, term: senderTerm, result: decodeResult(reader) };
    case Kind.heartbeatRequest:
      return {
        kind: 'heartbeat-request',
        from,
        to,
        term: senderTerm,
        commitIndex: logIndex(reader.u64()),
        round: reader.u64(),
      };
    case Kind.heartbeatResponse:
      return { kind: 'heartbeat-response', from, to, term: senderTerm, round: reader.u64() };
    case Kind.baseRequest:
      return { kind: 'base-request', ...common, base: decodeLogBase(reader) };
    case Kind.timeoutNow:
      return { kind: 'timeout-now', ...common };
    default:
      throw new DecodeError('unknown raft message');
  }
}

function decodeLastPosition(reader: ByteReader) {
  return { lastIndex: logIndex(reader.u64()), lastTerm: term(reader.u64()) };
}

function decodeAppend(reader: ByteReader, common: CommonFields): Message {
  const previousIndex = logIndex(reader.u64());
  const previousTerm = term(reader.u64());
  const previousChain = chain(reader.u64());
  const commitIndex = logIndex(reader.u64());
  const entries = reader.list(reader.u16(), decodeEntry);
  return {
    kind: 'append-request',
    from: common.from,
    to: common.to,
    term: common.term,
    previousIndex,
    previousTerm,
    previousChain,
    commitIndex,
    entries,
  };
}

function decodeResult(reader: ByteReader): AppendResponse['result'] {
  if (reader.flag()) return { kind: 'accepted', matchIndex: logIndex(reader.u64()) };
  return {
    kind: 'rejected',
    rejectedIndex: logIndex(reader.u64()),
    hintIndex: logIndex(reader.u64()),
    hintTerm: term(reader.u64()),
  };
}
