/**
 * The frame around every message on the bus. In its layout, `·` separates consecutive fields,
 * `u8+x` is `x` preceded by its length as a u8, and `group` names the Raft group.
 *
 *   u8 version · u8 kind · u64 incarnation · u64 term · u8+cluster · u8+group · u8+sender
 *   · u32+body · tail · 16 bytes MAC
 *
 * A body never changes. A kind of frame grows by tagged fields in its tail (`tail.ts` of `std`),
 * which a receiver skips if it does not know them (ADR 59).
 *
 * The MAC is HMAC-SHA-256 over all preceding bytes, keyed with the cluster's secret and truncated
 * to 128 bits. During a secret rotation, a second secret is also accepted, but never used to sign.
 * A receiver refuses another version, cluster or group, a sender whose role may not send this kind,
 * and a wrong MAC; a refused frame is counted by reason and otherwise ignored.
 *
 * Between the services of one process a frame ends with the process's local tag in place of a MAC.
 * The tag is random and never leaves the process: `frameSigner` replaces it with a MAC in outgoing
 * frames. A frame from outside therefore cannot have the tag, and needs a valid MAC. The exception
 * is a link whose TLS session already authenticates the peer. Such a link puts the local tag on
 * each frame that it receives (`link-frames.ts` of `bus`). The kinds in `ALWAYS_SIGNED` get a MAC
 * even within a process.
 *
 * Within one thread, a frame need not be encoded at all. `FrameCodec.wrap` makes a `ValueFrame`, an
 * object that becomes bytes only if it leaves the thread.
 */
import { randomBytes } from 'node:crypto';
import {
  assert,
  type ByteParts,
  ByteReader,
  ByteWriter,
  DecodeError,
  EMPTY_TAIL,
  encodeUtf8,
  partsLength,
  partsOf,
  pooledBytes,
  tail as declareTail,
  type Term,
  term,
} from '@kvstore/std';
import { endsWithTag, FrameMac, MAC_BYTES } from './frame-mac.ts';
import { type Payload, payloadBytes } from './payload.ts';

const VERSION = 1;
/** Version, kind, incarnation, term and the length of the body. */
const FIXED_BYTES = 1 + 1 + 8 + 8 + 4;
const RECENT_SENDERS_MAX = 64;
const UNKNOWN_LEVEL = 0;
/** A smaller body is cheaper to copy into its frame than to pass on as a part. */
const UNCOPIED_BODY_BYTES_MIN = 4 * 1024;
/** Fills the MAC's place in a frame until `sign` overwrites it. */
const MAC_PLACEHOLDER = new Uint8Array(MAC_BYTES);
/** Knows no tag, so decoding only checks that a tail is well formed. */
const ANY_TAIL = declareTail({});

export const SenderRole = {
  consensus: 'consensus',
  storage: 'storage',
  gateway: 'gateway',
  backup: 'backup',
} as const;
export type SenderRole = (typeof SenderRole)[keyof typeof SenderRole];

/**
 * The frame kinds, with their numbers on the wire. Numbers are never reused. `sendersOf` lists the
 * roles that may send each kind.
 */
export const FrameKind = {
  propose: 1,
  proposeReply: 2,
  readIndex: 3,
  readIndexReply: 4,
  pull: 5,
  pullReply: 6,
  raft: 7,
  live: 8,
  announcement: 9,
  beacon: 10,
  outcomes: 11,
  outcomesQuery: 12,
  read: 13,
  readReply: 14,
  // 15 to 17 are retired: the first version used them for status frames.
  controlRequest: 18,
  controlReply: 19,
  archive: 20,
  snapshotRequest: 21,
  snapshotReply: 22,
  query: 23,
  queryReply: 24,
  compareRequest: 25,
  compareReply: 26,
  // A reply "under rules" also carries the revision of the access rules under which the data was
  // read.
  readReplyUnderRules: 27,
  queryReplyUnderRules: 28,
  encryptedArchive: 29,
  commitNotice: 30,
  termQuery: 31,
  termReply: 32,
  earlyRead: 33,
  earlyReadReply: 34,
  report: 35,
} as const;
export type FrameKind = (typeof FrameKind)[keyof typeof FrameKind];

const EVERY_ROLE = Object.values(SenderRole);

const sendersOf: Readonly<Record<FrameKind, readonly SenderRole[]>> = {
  [FrameKind.propose]: ['gateway'],
  [FrameKind.proposeReply]: ['consensus'],
  [FrameKind.readIndex]: ['gateway'],
  [FrameKind.readIndexReply]: ['consensus'],
  [FrameKind.pull]: ['storage', 'backup'],
  [FrameKind.pullReply]: ['consensus'],
  [FrameKind.raft]: ['consensus'],
  [FrameKind.live]: ['consensus'],
  [FrameKind.announcement]: ['consensus'],
  [FrameKind.beacon]: ['storage'],
  [FrameKind.outcomes]: ['storage'],
  [FrameKind.outcomesQuery]: ['gateway'],
  [FrameKind.read]: ['gateway'],
  [FrameKind.readReply]: ['storage'],
  [FrameKind.controlRequest]: EVERY_ROLE,
  [FrameKind.controlReply]: EVERY_ROLE,
  [FrameKind.archive]: ['consensus'],
  [FrameKind.snapshotRequest]: ['storage', 'backup'],
  [FrameKind.snapshotReply]: ['storage'],
  [FrameKind.query]: ['gateway'],
  [FrameKind.queryReply]: ['storage'],
  [FrameKind.compareRequest]: ['storage'],
  [FrameKind.compareReply]: ['storage'],
  [FrameKind.readReplyUnderRules]: ['storage'],
  [FrameKind.queryReplyUnderRules]: ['storage'],
  [FrameKind.encryptedArchive]: ['consensus'],
  [FrameKind.commitNotice]: ['consensus'],
  [FrameKind.termQuery]: ['gateway'],
  [FrameKind.termReply]: ['consensus'],
  [FrameKind.earlyRead]: ['gateway'],
  [FrameKind.earlyReadReply]: ['storage'],
  [FrameKind.report]: ['storage', 'backup'],
};

/**
 * Frame kinds that always get a MAC instead of the local tag, because some of their receivers have
 * no local tag. These frames are either rare, so that signing costs little, or are stored, and so
 * outlive the process and its tag.
 */
const ALWAYS_SIGNED: ReadonlySet<FrameKind> = new Set([
  FrameKind.announcement,
  FrameKind.beacon,
  FrameKind.controlRequest,
  FrameKind.controlReply,
  FrameKind.archive,
  FrameKind.encryptedArchive,
  FrameKind.compareRequest,
  FrameKind.compareReply,
]);

export interface Sender {
  readonly role: SenderRole;
  /** Node id of a consensus or storage, name of a gateway. */
  readonly name: string;
  /** Grows with every start of this sender. */
  readonly incarnation: number;
}

export interface Frame<Body = Uint8Array> {
  readonly kind: FrameKind;
  readonly sender: Sender;
  /** The sender's Raft term as far as it knows; 0 when it knows none. */
  readonly term: Term;
  /** Shares memory with the frame's bytes, or with the sender's value. */
  readonly body: Body;
}

/** A frame that has arrived as bytes. */
interface OpenedFrame extends Frame {
  readonly tail: Uint8Array;
}

/**
 * The encoding of one kind of frame body. Within a thread the body is passed without encoding, so a
 * receiver must behave the same for the original value and for a decoded copy.
 */
export interface BodyFormat<Body> {
  readonly kind: FrameKind;
  readonly encode: (body: Body) => ByteParts;
  /** Throws `DecodeError`. */
  readonly decode: (bytes: Uint8Array) => Body;
}

export const FrameRefusal = {
  malformed: 'malformed',
  version: 'version',
  cluster: 'cluster',
  kind: 'kind',
  role: 'role',
  mac: 'mac',
  /**
   * A wrong MAC in the archived log. Counted separately, because archived frames stay signed with
   * the old secret after a rotation.
   */
  archiveMac: 'archive-mac',
  /** Authentic, but from a separately founded cluster with the same name. */
  foreign: 'foreign',
  /** Authentic, but from an earlier run of its sender. */
  former: 'former',
} as const;
export type FrameRefusal = (typeof FrameRefusal)[keyof typeof FrameRefusal];

/** At least 16 bytes. With two secrets, the first signs, and both are accepted. */
export type FrameSecret = Uint8Array | readonly [signs: Uint8Array, also: Uint8Array];

export interface FrameIdentity {
  readonly cluster: string;
  readonly group: string;
  readonly sender: Sender;
  readonly secret: FrameSecret;
  /**
   * The random bytes that replace the MAC within a process. The services and links of the process
   * share them. Any other transport that leaves the process must pass its frames through
   * `frameSigner`.
   */
  readonly localTag?: Uint8Array | undefined;
}

export function newLocalTag(): Uint8Array {
  return new Uint8Array(randomBytes(MAC_BYTES));
}

/**
 * Returns a function for frames that leave the process. If a frame ends with the local tag, the
 * function returns a signed copy. Other frames are returned unchanged.
 */
export function frameSigner(
  secret: FrameSecret,
  localTag: Uint8Array,
): (frame: Uint8Array) => Uint8Array {
  const mac = new FrameMac(secret instanceof Uint8Array ? secret : secret[0]);
  return (frame) => {
    if (!endsWithTag(frame, localTag)) return frame;
    const signed = pooledBytes(frame.length);
    signed.set(frame);
    mac.sign(signed);
    return signed;
  };
}

/** Returns the frame's kind without verifying it, for subjects that carry several kinds. */
export function claimedKind(payload: Payload): number | undefined {
  return payload instanceof ValueFrame ? payload.kind : payloadBytes(payload)[1];
}

/**
 * Seals (encodes and signs) the frames of one sender, and opens (verifies and decodes) the frames
 * that this sender receives.
 *
 * `seal` and `open` handle the body as bytes, and `receive` is `open` plus decoding the body.
 * `wrap` and `unwrap` handle the body as a value, and skip all encoding within a thread.
 */
export class FrameCodec {
  readonly #mac: FrameMac;
  readonly #secondMac: FrameMac | undefined;
  /** Cluster, group and sender, encoded. */
  readonly #encodedOwnNames: Uint8Array;
  readonly #identity: FrameIdentity;
  readonly #refusalCounts = new Map<FrameRefusal, number>();
  readonly #secondSecretCounts = new Map<string, number>();
  /** The latest senders of authentic frames. Their names are recognized by their bytes, and not decoded again. */
  #recentSenders: readonly SenderNames[] = [];
  #featureLevel = UNKNOWN_LEVEL;
  /** Called after every frame that was refused. */
  onRefused: (() => void) | undefined;

  constructor(identity: FrameIdentity) {
    const { secret } = identity;
    const [signingSecret, secondSecret] = secret instanceof Uint8Array ? [secret] : secret;
    this.#identity = identity;
    this.#mac = new FrameMac(signingSecret);
    this.#secondMac = secondSecret && new FrameMac(secondSecret);
    this.#encodedOwnNames = new ByteWriter()
      .bytes8(encodeUtf8(identity.cluster))
      .bytes8(encodeUtf8(identity.group))
      .bytes8(encodeUtf8(`${identity.sender.role}/${identity.sender.name}`))
      .finish();
  }

  /** Frames refused so far, by reason. */
  get refusalCounts(): ReadonlyMap<FrameRefusal, number> {
    return this.#refusalCounts;
  }

  get hasSecondSecret(): boolean {
    return this.#secondMac !== undefined;
  }

  /**
   * The number of frames accepted under the second secret, by sender (such as `storage/node-1`).
   * Frames of the archived log are not counted.
   */
  get secondSecretCounts(): ReadonlyMap<string, number> {
    return this.#secondSecretCounts;
  }

  /**
   * The highest feature level that the store is known to have reached, or 0. Every process supports
   * that level, so it decides which frames may be sent.
   */
  get featureLevel(): number {
    return this.#featureLevel;
  }

  /** `level` must come from a storage of the sender's own cluster. */
  recordFeatureLevel(level: number | undefined): void {
    this.#featureLevel = Math.max(this.#featureLevel, level ?? UNKNOWN_LEVEL);
  }

  seal(kind: FrameKind, atTerm: Term, body: ByteParts, tail = EMPTY_TAIL): Uint8Array {
    const tag = this.#localTagFor(kind);
    const writer = this.#beginFrame(kind, atTerm, partsLength(body) + tail.length + MAC_BYTES);
    writer.parts32(body);
    if (tail.length > 0) writer.raw(tail);
    const frame = writer.raw(tag ?? MAC_PLACEHOLDER).finish();
    if (tag === undefined) this.#mac.sign(frame);
    return frame;
  }

  /**
   * Like `seal`, but a large body that needs no MAC and has no tail is not copied. It must never
   * change afterwards. The last part is then the local tag.
   */
  sealInParts(kind: FrameKind, atTerm: Term, body: ByteParts, tail = EMPTY_TAIL): ByteParts {
    const tag = this.#localTagFor(kind);
    const bodyBytes = partsLength(body);
    if (tag === undefined || bodyBytes < UNCOPIED_BODY_BYTES_MIN || tail.length > 0)
      return this.seal(kind, atTerm, body, tail);
    return [this.#beginFrame(kind, atTerm, 0).u32(bodyBytes).finish(), ...partsOf(body), tag];
  }

  #localTagFor(kind: FrameKind): Uint8Array | undefined {
    return ALWAYS_SIGNED.has(kind) ? undefined : this.#identity.localTag;
  }

  /** Writes the fields before the body's length, and leaves room for it and for `moreBytes`. */
  #beginFrame(kind: FrameKind, atTerm: Term, moreBytes: number): ByteWriter {
    const { sender } = this.#identity;
    assert(sendersOf[kind].includes(sender.role), 'this role may not send this kind');
    return ByteWriter.pooled(FIXED_BYTES + this.#encodedOwnNames.length + moreBytes)
      .u8(VERSION)
      .u8(kind)
      .u64(sender.incarnation)
      .u64(atTerm)
      .raw(this.#encodedOwnNames);
  }

  /** The frame, or undefined when it is refused. `kinds` lists the accepted frame kinds. */
  open(payload: Payload, ...kinds: readonly FrameKind[]): OpenedFrame | undefined {
    const result = this.#parseAndVerify(payloadBytes(payload), kinds);
    if (typeof result !== 'string') return result;
    this.#recordRefusal(result);
    return undefined;
  }

  /**
   * The frame and its decoded body, or undefined when the frame is refused. An authentic frame with
   * a body that cannot be decoded comes from a faulty build, and is refused as malformed.
   */
  receive<Body>(
    payload: Payload,
    kind: FrameKind,
    decode: (body: Uint8Array, tail: Uint8Array) => Body,
  ): { readonly frame: OpenedFrame; readonly body: Body } | undefined {
    const frame = this.open(payload, kind);
    if (frame === undefined) return undefined;
    try {
      return { frame, body: decode(frame.body, frame.tail) };
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#recordRefusal(FrameRefusal.malformed);
      return undefined;
    }
  }

  /** A frame that is sealed only if it leaves this thread. The body must never change afterwards. */
  wrap<Body>(format: BodyFormat<Body>, atTerm: Term, body: Body): Payload {
    const { sender } = this.#identity;
    assert(sendersOf[format.kind].includes(sender.role), 'this role may not send this kind');
    return new ValueFrame(this, format, sender, atTerm, body);
  }

  /** The frame with its body as a value, however it travelled. Undefined when it is refused. */
  unwrap<Body>(payload: Payload, format: BodyFormat<Body>): Frame<Body> | undefined {
    // A frame from this thread is used as it is, if its format, cluster and group match. Any other
    // frame is checked as bytes by `receive`, which also counts refusals.
    if (payload instanceof ValueFrame && payload.format === format) {
      const { cluster, group } = payload.codec.#identity;
      const isSameClusterAndGroup =
        cluster === this.#identity.cluster && group === this.#identity.group;
      if (isSameClusterAndGroup) return payload as Frame<Body>;
    }
    const received = this.receive(payload, format.kind, format.decode);
    if (received === undefined) return undefined;
    const { frame, body } = received;
    return { kind: frame.kind, sender: frame.sender, term: frame.term, body };
  }

  /** Counts a frame that its receiver has refused because of the body's content. */
  recordRefusal(reason: FrameRefusal): void {
    this.#recordRefusal(reason);
  }

  #recordRefusal(reason: FrameRefusal): void {
    this.#refusalCounts.set(reason, (this.#refusalCounts.get(reason) ?? 0) + 1);
    this.onRefused?.();
  }

  #parseAndVerify(bytes: Uint8Array, kinds: readonly FrameKind[]): OpenedFrame | FrameRefusal {
    const reader = new ByteReader(bytes);
    try {
      if (reader.u8() !== VERSION) return FrameRefusal.version;
      const kind = reader.u8() as FrameKind;
      if (!kinds.includes(kind)) return FrameRefusal.kind;
      const incarnation = reader.u64();
      const atTerm = term(reader.u64());
      const recentSender = this.#readRecentSender(reader);
      const claimedSender = recentSender ?? this.#readNames(reader);
      if (claimedSender === undefined) return FrameRefusal.cluster;
      const body = reader.bytes32();
      const tailBytes = reader.remaining - MAC_BYTES;
      if (tailBytes < 0) return FrameRefusal.malformed;
      const tail = tailBytes === 0 ? EMPTY_TAIL : reader.raw(tailBytes);
      ANY_TAIL.decode(tail);
      const authenticatedBy = this.#authenticate(bytes);
      const isArchived = kind === FrameKind.archive || kind === FrameKind.encryptedArchive;
      if (authenticatedBy === undefined) {
        return isArchived ? FrameRefusal.archiveMac : FrameRefusal.mac;
      }
      const { role, name } = claimedSender;
      if (role === undefined || !sendersOf[kind].includes(role)) return FrameRefusal.role;
      if (recentSender === undefined)
        this.#recentSenders = [claimedSender, ...this.#recentSenders].slice(0, RECENT_SENDERS_MAX);
      if (authenticatedBy === 'second-secret' && !isArchived) {
        const sender = `${role}/${name}`;
        this.#secondSecretCounts.set(sender, (this.#secondSecretCounts.get(sender) ?? 0) + 1);
      }
      return { kind, sender: { role, name, incarnation }, term: atTerm, body, tail };
    } catch (error) {
      if (error instanceof DecodeError) return FrameRefusal.malformed;
      throw error;
    }
  }

  /** Returns what proves that the frame is authentic, or undefined if nothing does. */
  #authenticate(bytes: Uint8Array): 'local-tag' | 'first-secret' | 'second-secret' | undefined {
    const { localTag } = this.#identity;
    if (localTag !== undefined && endsWithTag(bytes, localTag)) return 'local-tag';
    if (this.#mac.hasValidMac(bytes)) return 'first-secret';
    return this.#secondMac?.hasValidMac(bytes) === true ? 'second-secret' : undefined;
  }

  /** Consumes the frame's names if they are those of a recent sender, and otherwise nothing. */
  #readRecentSender(reader: ByteReader): SenderNames | undefined {
    return this.#recentSenders.find(({ bytes }) => reader.skipIfNext(bytes));
  }

  /** Undefined for another cluster or group. */
  #readNames(reader: ByteReader): SenderNames | undefined {
    const { cluster, group } = this.#identity;
    const start = reader.offset;
    if (reader.name8() !== cluster || reader.name8() !== group) return undefined;
    const claimedSender = reader.name8();
    const role = EVERY_ROLE.find((each) => claimedSender.startsWith(`${each}/`));
    return {
      bytes: reader.bytesSince(start).slice(),
      role,
      name: claimedSender.slice(claimedSender.indexOf('/') + 1),
    };
  }
}

interface SenderNames {
  /** Cluster, group and sender, as in a frame. */
  readonly bytes: Uint8Array;
  readonly role: SenderRole | undefined;
  readonly name: string;
}

/** A frame whose body has not been encoded yet. */
class ValueFrame<Body> implements Frame<Body> {
  readonly codec: FrameCodec;
  readonly format: BodyFormat<Body>;
  readonly sender: Sender;
  readonly term: Term;
  readonly body: Body;

  constructor(
    codec: FrameCodec,
    format: BodyFormat<Body>,
    sender: Sender,
    atTerm: Term,
    body: Body,
  ) {
    this.codec = codec;
    this.format = format;
    this.sender = sender;
    this.term = atTerm;
    this.body = body;
  }

  get kind(): FrameKind {
    return this.format.kind;
  }

  encode(): ByteParts {
    return this.codec.sealInParts(this.kind, this.term, this.format.encode(this.body));
  }
}
