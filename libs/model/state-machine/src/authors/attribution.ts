/**
 * Who made a revision, and why: its author and its message (ADR 55).
 *
 * Invariant: an author in parentheses is never a user. No username has a control character, so no
 * caller has a principal of `ownPrincipal`, and a username that begins with `(` gets a prefix.
 *
 *   attribution: u16+author · u16+message (empty: none)
 */
import {
  type ByteReader,
  type ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeName,
  encodeUtf8,
} from '@kvstore/std';

export interface Attribution {
  /** Undefined for a caller of a store without logins. */
  readonly author: string | undefined;
  readonly message: string | undefined;
}

export const MESSAGE_BYTES_MAX = 1_024;
/** A principal of 255 bytes after `USER_PREFIX`. */
const AUTHOR_BYTES_MAX = 260;

/** The principal of every caller of a store without logins. */
export const ANONYMOUS_PRINCIPAL = 'anonymous';
export const GUEST_PRINCIPAL = '(guest)';

/** The kinds of work for which the store changes keys without a caller. */
type OwnWork = 'expiry' | 'restore' | 'replication' | 'etcd-port';

const OWN_MARK = '\0';
const USER_PREFIX = 'user:';
const NO_BYTES = new Uint8Array(0);

/** The principal of the commands with which the store itself writes keys. */
export function ownPrincipal(work: OwnWork): string {
  return OWN_MARK + work;
}

export function ownAttribution(work: OwnWork): Attribution {
  return { author: authorOf(ownPrincipal(work)), message: undefined };
}

export function authorOf(principal: string): string | undefined {
  if (principal === ANONYMOUS_PRINCIPAL || principal === '') return undefined;
  if (principal.startsWith(OWN_MARK)) return `(${principal.slice(OWN_MARK.length)})`;
  const looksLikeOwnWork = principal.startsWith('(') && principal !== GUEST_PRINCIPAL;
  return looksLikeOwnWork ? USER_PREFIX + principal : principal;
}

export function writeAttribution(writer: ByteWriter, { author, message }: Attribution): void {
  writer
    .bytes16(author === undefined ? NO_BYTES : encodeName(author))
    .bytes16(message === undefined ? NO_BYTES : encodeUtf8(message));
}

/** Throws `DecodeError`. */
export function readAttribution(reader: ByteReader): Attribution {
  return {
    author: readText(reader, AUTHOR_BYTES_MAX),
    message: readText(reader, MESSAGE_BYTES_MAX),
  };
}

function readText(reader: ByteReader, bytesMax: number): string | undefined {
  const length = reader.u16();
  if (length > bytesMax) throw new DecodeError('an author or a message is too long');
  return length === 0 ? undefined : decodeUtf8(reader.raw(length));
}
