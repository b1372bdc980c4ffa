/**
 * The message in which a gateway proposes one batch to the leader, and its reply. Below, `·` means
 * "followed by", and `u8+x` is a u8 length followed by the bytes of x.
 *
 *   propose  u8+home · u8+gateway · u32+batch [· u8 write class]
 *   reply    u8 kind · the fields of that kind
 *
 * `home` is the storage that sends the batch's outcomes to `gateway`. Both are used only for
 * routing, and never enter the log. Nor does the write class.
 */
import {
  assertNever,
  ByteReader,
  ByteWriter,
  DecodeError,
  encodeName,
  encodeUtf8,
  isNodeId,
  joinParts,
  logIndex,
  type LogIndex,
  type NodeId,
} from '@kvstore/std';
import { type BodyFormat, FrameKind } from './frame.ts';
import { WriteClass } from './space.ts';
import { isSubjectToken } from './subjects.ts';

/** Where the outcomes of a batch go: applied at `home`, sent to `gateway`. */
export interface OutcomeRoute {
  readonly home: NodeId;
  readonly gateway: string;
}

export interface Propose {
  readonly route: OutcomeRoute;
  readonly batch: Uint8Array;
  /** The class of all commands in the batch. Default: `growing`. */
  readonly writeClass?: WriteClass | undefined;
}

export function encodeRoute(writer: ByteWriter, route: OutcomeRoute): void {
  writer.bytes8(encodeName(route.home)).bytes8(encodeName(route.gateway));
}

export function decodeRoute(reader: ByteReader): OutcomeRoute {
  const home = reader.name8();
  const gateway = reader.name8();
  if (!isNodeId(home) || !isSubjectToken(gateway)) throw new DecodeError('bad route');
  return { home, gateway };
}

export const PROPOSE: BodyFormat<Propose> = {
  kind: FrameKind.propose,
  encode: proposeParts,
  decode: decodePropose,
};

export function encodePropose(propose: Propose): Uint8Array {
  return joinParts(proposeParts(propose));
}

function proposeParts({ route, batch, writeClass }: Propose): readonly Uint8Array[] {
  const head = ByteWriter.pooled(128);
  encodeRoute(head, route);
  const parts = [head.u32(batch.length).finish(), batch];
  if (writeClass !== undefined && writeClass !== WriteClass.growing)
    parts.push(Uint8Array.of(writeClass));
  return parts;
}

export function decodePropose(body: Uint8Array): Propose {
  const reader = new ByteReader(body);
  const propose = { route: decodeRoute(reader), batch: reader.bytes32() };
  if (reader.remaining === 0) return propose;
  const writeClass = reader.u8();
  reader.end();
  if (writeClass !== WriteClass.deleting && writeClass !== WriteClass.essential)
    throw new DecodeError('unknown write class');
  return { ...propose, writeClass };
}

export const RefusalReason = {
  /** Uncommitted or unapplied work exceeds its limit. */
  overloaded: 1,
  /** The members cannot write their files, or their disks are too full for writes of this class. */
  diskFull: 2,
  /** The batch is malformed or exceeds the size limits. */
  malformed: 3,
  /** Too many members have lost their data directories. */
  directoryLost: 4,
} as const;
export type RefusalReason = (typeof RefusalReason)[keyof typeof RefusalReason];

export type ProposeReply =
  /** Committed at this index. */
  | { readonly kind: 'committed'; readonly index: LogIndex }
  /** After 'not-leader' or 'refused', this attempt has certainly not appended the batch. */
  | { readonly kind: 'not-leader'; readonly leader: NodeId | undefined }
  | { readonly kind: 'refused'; readonly reason: RefusalReason }
  /** The batch was appended before leadership was lost, and may still be committed. */
  | { readonly kind: 'unknown' };

export const PROPOSE_REPLY: BodyFormat<ProposeReply> = {
  kind: FrameKind.proposeReply,
  encode: encodeProposeReply,
  decode: decodeProposeReply,
};

export function encodeProposeReply(reply: ProposeReply): Uint8Array {
  const writer = ByteWriter.pooled(48);
  switch (reply.kind) {
    case 'committed':
      return writer.u8(1).u64(reply.index).finish();
    case 'not-leader':
      return writer
        .u8(2)
        .bytes8(encodeUtf8(reply.leader ?? ''))
        .finish();
    case 'refused':
      return writer.u8(3).u8(reply.reason).finish();
    case 'unknown':
      return writer.u8(4).finish();
    default:
      return assertNever(reply);
  }
}

export function decodeProposeReply(body: Uint8Array): ProposeReply {
  const reader = new ByteReader(body);
  const reply = decodeReply(reader);
  reader.end();
  return reply;
}

function decodeReply(reader: ByteReader): ProposeReply {
  const kind = reader.u8();
  if (kind === 1) return { kind: 'committed', index: logIndex(reader.u64()) };
  if (kind === 2) return { kind: 'not-leader', leader: readOptionalNodeId(reader) };
  if (kind === 3) return { kind: 'refused', reason: refusalReason(reader.u8()) };
  if (kind === 4) return { kind: 'unknown' };
  throw new DecodeError('unknown propose reply');
}

function refusalReason(value: number): RefusalReason {
  for (const reason of Object.values(RefusalReason)) if (reason === value) return reason;
  throw new DecodeError('unknown refusal reason');
}

/** A node id in a u8-length field; empty means none. */
export function readNodeId(reader: ByteReader): NodeId {
  const node = readOptionalNodeId(reader);
  if (node === undefined) throw new DecodeError('bad node id');
  return node;
}

export function readOptionalNodeId(reader: ByteReader): NodeId | undefined {
  const name = reader.name8();
  if (name === '') return undefined;
  if (!isNodeId(name)) throw new DecodeError('bad node id');
  return name;
}
