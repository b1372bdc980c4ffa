/**
 * The handshake of a link (a direct connection between two processes). Both sides prove that they
 * know the cluster secret, without sending it. There are four messages:
 *
 *   dialer → listener   greeting: a nonce, the cluster, the group, the lane and both names
 *   dialer ← listener   a nonce
 *   dialer → listener   proof
 *   dialer ← listener   proof
 * With certificates, the socket already uses TLS when the handshake begins. Without them, the four
 * messages are plain text, and the sides then start TLS with a pre-shared key, derived from the
 * secret (`link-encryption.ts`).
 *
 * A proof is a MAC over the first two messages and the TLS channel binding, if any. So nothing can
 * be replayed, reflected or relayed by a third process. During a rotation, a side has two secrets:
 * it signs with the first, and accepts both.
 *
 * A fixed prefix of each nonce states that its side encrypts. A longer one also offers a link tag:
 * a secret value of the connection, which frames within TLS carry in place of a costly MAC
 * (`link-frames.ts`).
 *
 * Invariants
 *   1. The listener sends no MAC before the dialer has authenticated: an attacker gets nothing to
 *      test guesses of the secret against.
 *   2. The handshake ends within `HANDSHAKE_MS`, and buffers at most one short message ("piece")
 *      from an unauthenticated peer.
 *   3. No link carries plain text.
 *   4. A wrong proof is answered with `NO_PROOF`, so both sides learn that their secrets differ.
 *      The exception is a listener that belongs to no store yet (`hasNoStore`).
 *   5. Both sides derive the same link tag, or neither has one. A link tag requires TLS, and that
 *      both sides sign with the same secret. The TLS session is bound to the proofs, by the channel
 *      binding or by the pre-shared key.
 */
import {
  createHmac,
  createSecretKey,
  type KeyObject,
  randomBytes,
  timingSafeEqual,
} from 'node:crypto';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { type FrameSecret, MAC_BYTES } from '@kvstore/contract';
import { DecodeError } from '@kvstore/std';
import type { ReadTls } from '../nats/nats-tls.ts';
import { encryptAccepted, encryptDialled } from './link-encryption.ts';
import { LinkError, RefusedCallError } from './link-error.ts';
import { type LinkFrames, linkFrames } from './link-frames.ts';
import {
  decodeGreeting,
  encodeGreeting,
  encodePiece,
  type Greeting,
  HANDSHAKE_BYTES_MAX,
  NONCE_BYTES,
  PieceReader,
} from './link-wire.ts';

/** How a process identifies itself to others. */
export interface LinkIdentity {
  readonly cluster: string;
  readonly group: string;
  readonly name: string;
  /** With two secrets, the first one signs and both are accepted. */
  readonly secret: FrameSecret;
  /**
   * Within one process, frames may carry this secret value instead of a MAC (`FrameIdentity`). It
   * must be set if such frames are sent, because the link has to replace it with a MAC or the link
   * tag. Only a process with a local tag offers a link tag.
   */
  readonly localTag?: Uint8Array | undefined;
  /** If set, both sides need a certificate. */
  readonly tls: ReadTls | undefined;
  /**
   * Returns true while this process belongs to no store yet. A wrong proof then gets no answer (an
   * exception to invariant 4), because `NO_PROOF` would make the dialer conclude that this process
   * is a member of another store.
   */
  readonly hasNoStore?: () => boolean;
}

export interface AuthenticatedLink {
  readonly socket: Socket;
  readonly frames: LinkFrames;
}

export const HANDSHAKE_MS = 5_000;
const BINDING_BYTES = 32;
const BINDING_LABEL = 'EXPORTER-kvstore-link';
/** The nonce prefix with which a side offers encryption. */
const ENCRYPTION_OFFER = Buffer.from('KVLINKTL', 'latin1');
/** The nonce prefix of a side that also offers a link tag. The rest of a nonce is random. */
const ENCRYPTION_AND_LINK_TAG_OFFER = Buffer.concat([
  ENCRYPTION_OFFER,
  Buffer.from('FRAMETAG', 'latin1'),
]);
/**
 * Sent in place of the listener's proof when the dialer's proof is wrong. The dialer needs no
 * special case, because this value matches no secret.
 */
const NO_PROOF = new Uint8Array(1);

/** The dialer's side of the handshake. Rejects with `LinkError`. */
export function initiateHandshake(
  socket: Socket,
  identity: LinkIdentity,
  { lane, to }: Pick<Greeting, 'lane' | 'to'>,
): Promise<AuthenticatedLink> {
  const { cluster, group, name: from, secret } = identity;
  return runHandshake(socket, async (channel) => {
    const nonce = newNonce(identity);
    const greeting = encodeGreeting({ nonce, cluster, group, lane, from, to });
    channel.send(greeting);
    const listenerNonce = await channel.receive();
    if (listenerNonce.length !== NONCE_BYTES) throw new LinkError('malformed');
    const proofs = new Proofs(secret, [greeting, listenerNonce, bindingOf(socket)]);
    const ownProof = proofs.createProof('dials');
    channel.send(ownProof.proof);
    const listenerKey = proofs.findMatchingKey('was dialled', await channel.receive());
    if (listenerKey === undefined) throw new LinkError('secret');
    const linkSocket = needsTlsUpgrade(socket, listenerNonce)
      ? await encryptDialled(socket, proofs.sessionKey(ownProof.key), channel.closed)
      : socket;
    const linkTag = agreesOnLinkTag([nonce, listenerNonce])
      ? proofs.linkTag(listenerKey)
      : undefined;
    return { socket: linkSocket, frames: linkFrames(identity, linkTag) };
  });
}

/** The listener's side of the handshake. Rejects with `LinkError`. */
export function acceptHandshake(
  socket: Socket,
  identity: LinkIdentity,
  servesLane: (lane: string) => boolean,
): Promise<Greeting & AuthenticatedLink> {
  const { cluster, group, name, secret } = identity;
  return runHandshake(socket, async (channel) => {
    const bytes = await channel.receive();
    const greeting = decodeGreeting(bytes);
    if (greeting.cluster !== cluster || greeting.group !== group) throw new LinkError('cluster');
    // The dialer may have asked for another member, whose address this node has taken over. Such a
    // call is refused only after authentication, so that this node knows whether it came from a
    // real member.
    const isAddressee = greeting.to === name;
    if (isAddressee && !servesLane(greeting.lane)) throw new LinkError('name');
    const listenerNonce = newNonce(identity);
    channel.send(listenerNonce);
    const proofs = new Proofs(secret, [bytes, listenerNonce, bindingOf(socket)]);
    const dialerKey = proofs.findMatchingKey('dials', await channel.receive());
    if (dialerKey === undefined) {
      if (identity.hasNoStore?.() !== true) channel.send(NO_PROOF);
      throw new RefusedCallError('secret', greeting);
    }
    if (!isAddressee) throw new RefusedCallError('name', greeting);
    // A peer that cannot encrypt is refused here, before it gets this side's proof.
    const upgradesToTls = needsTlsUpgrade(socket, greeting.nonce);
    channel.send(proofs.createProof('was dialled').proof);
    const linkSocket = upgradesToTls
      ? await encryptAccepted(socket, proofs.sessionKey(dialerKey), channel.closed)
      : socket;
    const linkTag = agreesOnLinkTag([greeting.nonce, listenerNonce])
      ? proofs.linkTag(dialerKey)
      : undefined;
    return { ...greeting, socket: linkSocket, frames: linkFrames(identity, linkTag) };
  });
}

function newNonce({ localTag }: LinkIdentity): Uint8Array {
  const offer = localTag === undefined ? ENCRYPTION_OFFER : ENCRYPTION_AND_LINK_TAG_OFFER;
  return Buffer.concat([offer, randomBytes(NONCE_BYTES - offer.length)]);
}

function offers(nonce: Uint8Array, offer: Buffer): boolean {
  return offer.equals(nonce.subarray(0, offer.length));
}

function agreesOnLinkTag(nonces: readonly Uint8Array[]): boolean {
  return nonces.every((nonce) => offers(nonce, ENCRYPTION_AND_LINK_TAG_OFFER));
}

/** Whether TLS with a pre-shared key must be started. `nonce` is the peer's authenticated nonce. */
function needsTlsUpgrade(socket: Socket, nonce: Uint8Array): boolean {
  if (socket instanceof TLSSocket) return false;
  if (offers(nonce, ENCRYPTION_OFFER)) return true;
  throw new LinkError('plain');
}

type Side = 'dials' | 'was dialled';

/** Derives the proofs, the TLS key and the link tag of one handshake from the cluster secret. */
class Proofs {
  /** The cluster secrets: two during a rotation, of which the first signs. */
  readonly #keys: readonly KeyObject[];
  /**
   * The parts that each MAC covers. They can be concatenated without ambiguity: every part has a
   * fixed length except the greeting, which encodes its own length.
   */
  readonly #transcript: readonly Uint8Array[];

  constructor(secret: FrameSecret, transcript: readonly Uint8Array[]) {
    const secrets = secret instanceof Uint8Array ? [secret] : secret;
    this.#keys = secrets.map((each) => createSecretKey(each));
    this.#transcript = transcript;
  }

  createProof(side: Side): { readonly key: KeyObject; readonly proof: Uint8Array } {
    const key = this.#keys[0] as KeyObject;
    return { key, proof: this.#mac(key, `the side that ${side}`) };
  }

  /** Returns the secret that the peer used, or undefined if none of this side's secrets matches. */
  findMatchingKey(side: Side, proof: Uint8Array): KeyObject | undefined {
    return this.#keys.find((key) => {
      const expected = this.#mac(key, `the side that ${side}`);
      return expected.length === proof.length && timingSafeEqual(expected, proof);
    });
  }

  /** Derives the pre-shared key for TLS. Both sides use the secret of the dialer's proof. */
  sessionKey(dialerKey: KeyObject): Uint8Array {
    return this.#mac(dialerKey, 'the key of TLS');
  }

  /**
   * Derives the link tag. Returns undefined if the two sides sign with different secrets, as during
   * a rotation. Frames then keep their MACs, which show the operator which processes still use the
   * other secret.
   */
  linkTag(peerKey: KeyObject): Uint8Array | undefined {
    if (peerKey !== this.#keys[0]) return undefined;
    return new Uint8Array(this.#mac(peerKey, 'the tag of frames').subarray(0, MAC_BYTES));
  }

  /**
   * The MACs of frames use the same key. No frame starts with the text prefix below, so a MAC of
   * the handshake cannot pass for that of a frame.
   */
  #mac(key: KeyObject, purpose: string): Uint8Array {
    const mac = createHmac('sha256', key).update(`kvstore link, ${purpose}\n`);
    for (const part of this.#transcript) mac.update(part);
    return mac.digest();
  }
}

/** The TLS channel binding, known only to both ends of the connection. Empty without TLS. */
function bindingOf(socket: Socket): Uint8Array {
  if (!(socket instanceof TLSSocket)) return new Uint8Array(0);
  if (socket.destroyed) throw new LinkError('hung-up');
  return socket.exportKeyingMaterial(BINDING_BYTES, BINDING_LABEL, Buffer.alloc(0));
}

interface HandshakeChannel {
  send(bytes: Uint8Array): void;
  /** Receives the next piece. The peer sends no more until this side has replied. */
  receive(): Promise<Uint8Array>;
  readonly closed: AbortSignal;
}

async function runHandshake<Result>(
  socket: Socket,
  run: (channel: HandshakeChannel) => Promise<Result>,
): Promise<Result> {
  const ended = new AbortController();
  const end = (): void => ended.abort();
  socket.once('close', end);
  const timeout = setTimeout(() => socket.destroy(), HANDSHAKE_MS);
  const reader = new PieceReader(HANDSHAKE_BYTES_MAX);
  try {
    return await run({
      send: (bytes) => void socket.write(encodePiece(bytes)),
      receive: () => nextPiece(socket, reader, ended.signal),
      closed: ended.signal,
    });
  } catch (error) {
    throw error instanceof DecodeError ? new LinkError('malformed', error) : error;
  } finally {
    clearTimeout(timeout);
    socket.off('close', end);
  }
}

async function nextPiece(
  socket: Socket,
  reader: PieceReader,
  signal: AbortSignal,
): Promise<Uint8Array> {
  for (;;) {
    // Read everything that is buffered, because a stream that keeps a remainder would emit
    // `readable` in an endless loop.
    const chunk = socket.read() as Buffer | null;
    if (chunk === null) {
      if (socket.destroyed) throw new LinkError('hung-up');
      await readable(socket, signal);
      continue;
    }
    const [piece, ...more] = reader.feed(chunk);
    if (piece === undefined) continue;
    if (more.length > 0 || !reader.isEmpty) throw new LinkError('malformed');
    return piece;
  }
}

async function readable(socket: Socket, signal: AbortSignal): Promise<void> {
  try {
    await once(socket, 'readable', { signal });
  } catch (error) {
    throw new LinkError('hung-up', error);
  }
}
