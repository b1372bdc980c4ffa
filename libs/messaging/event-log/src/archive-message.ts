/**
 * A message in the log archive's JetStream stream: consecutive committed entries in one
 * authenticated frame of kind `archive`. The frame's body is, in order:
 *
 *   u64 index of the last entry · u16 number of entries · the entries
 *
 * With encryption at rest, that body is encrypted (`encrypted-message.ts`), and the kind is
 * `encryptedArchive`.
 *
 * Invariants
 *   1. A message holds at least one entry, and its entries are consecutive.
 *   2. A message with a single entry, however large, fits in `Limits.frameBytesMax`.
 */
import {
  claimedKind,
  decodeArchived,
  encodeArchived,
  type FrameCodec,
  FrameKind,
  FrameRefusal,
  type LogEntry,
} from '@kvstore/contract';
import { type DataKey, type Keyring, KeyUnavailableError } from '@kvstore/encryption';
import { assert, DecodeError, type LogIndex, type Term } from '@kvstore/std';
import { decryptBody, encryptBody, encryptedBodyOf } from './encrypted-message.ts';
import type { Unavailable } from './log-streams.ts';
import { StreamErrorKind } from './stream-error.ts';

/** The bytes that an entry adds to a message besides its body, rounded up. */
const ENTRY_OVERHEAD_BYTES = 32;

/**
 * The entries of the next message, with bodies of about `bytesMax` in all. At least one, unless
 * `entries` is empty.
 */
export function entriesForNextMessage(
  entries: readonly LogEntry[],
  bytesMax: number,
): readonly LogEntry[] {
  let bytes = 0;
  let count = 0;
  for (const entry of entries) {
    bytes += entry.body.length + ENTRY_OVERHEAD_BYTES;
    if (count > 0 && bytes > bytesMax) break;
    count += 1;
  }
  return entries.slice(0, count);
}

export function sealMessage(
  frames: FrameCodec,
  atTerm: Term,
  entries: readonly LogEntry[],
  key?: DataKey,
): Uint8Array {
  const last = entries.at(-1);
  assert(last !== undefined, 'a message must have at least one entry');
  // The codec calls the index of the last entry `commitIndex`.
  const body = encodeArchived({ commitIndex: last.index, entries });
  return key === undefined
    ? frames.seal(FrameKind.archive, atTerm, body)
    : frames.seal(FrameKind.encryptedArchive, atTerm, encryptBody(key, body));
}

export interface OpenedMessage {
  readonly kind: 'opened';
  /** Undefined if the message is not a valid one of this cluster. */
  readonly entries: readonly LogEntry[] | undefined;
  /** Identifies the master key that protects the message. Undefined for an unencrypted message. */
  readonly masterKey: string | undefined;
}

/**
 * Authenticates and decodes a message, decrypting it if necessary. If the decryption key is
 * missing, the message may still be valid, so the result is `Unavailable` and not an invalid
 * message.
 */
export async function readMessage(
  frames: FrameCodec,
  keyring: Keyring | undefined,
  message: Uint8Array,
): Promise<OpenedMessage | Unavailable> {
  if (claimedKind(message) !== FrameKind.encryptedArchive) {
    return { kind: 'opened', entries: openPlainMessage(frames, message), masterKey: undefined };
  }
  const body = encryptedBodyOf(frames, message);
  let entries: readonly LogEntry[] | undefined;
  try {
    const plain = body && (await decryptBody(frames, keyring, body));
    entries = plain && ifConsecutive(frames, decodeArchived(plain).entries);
  } catch (error) {
    if (error instanceof KeyUnavailableError) {
      return { kind: 'unavailable', error: StreamErrorKind.key, detail: error.message };
    }
    if (!(error instanceof DecodeError)) throw error;
    frames.recordRefusal(FrameRefusal.malformed);
  }
  return { kind: 'opened', entries, masterKey: body?.key.masterKey };
}

/**
 * Returns the entries of an unencrypted message, or undefined if the message is invalid or from
 * another cluster. `frames` counts the refused messages.
 */
export function openPlainMessage(
  frames: FrameCodec,
  message: Uint8Array,
): readonly LogEntry[] | undefined {
  const entries = frames.receive(message, FrameKind.archive, decodeArchived)?.body.entries;
  return entries && ifConsecutive(frames, entries);
}

function ifConsecutive(
  frames: FrameCodec,
  entries: readonly LogEntry[],
): readonly LogEntry[] | undefined {
  const first = entries[0];
  if (first !== undefined && areConsecutive(entries, first.index)) return entries;
  frames.recordRefusal(FrameRefusal.malformed);
  return undefined;
}

export function areConsecutive(entries: readonly LogEntry[], from: LogIndex): boolean {
  return entries.every((entry, offset) => entry.index === from + offset);
}
