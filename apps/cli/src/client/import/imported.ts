/** The record type shared by all import formats, and the error for a rejected file. */
import { isUtf8 } from 'node:buffer';
import { TEXT_TYPE } from '@kvstore/std';
import { CommandError } from '../../command-error.ts';

const DOUBTS_MAX = 20;
const [TAB, CARRIAGE_RETURN, SPACE] = [0x09, 0x0d, 0x20];

export interface Imported {
  /** The record's position in the file, for messages. */
  readonly place: string;
  readonly key: string;
  readonly value: Uint8Array;
  readonly contentType?: string;
  readonly contentEncoding?: string;
  readonly tags?: Readonly<Record<string, string>>;
  readonly ttlMs?: number;
  /** Milliseconds since 1970. */
  readonly expiresAt?: number;
  /**
   * The key's metadata in the source store: its namespace, the revision of its last write, and
   * whether it had a lease.
   */
  readonly namespace?: string;
  readonly revision?: number;
  readonly isLeased?: boolean;
}

/** Each call reads the file again. */
export type Records = () => AsyncIterable<Imported>;

export class Unreadable extends CommandError {
  constructor(place: string, cause: string) {
    super(`${place}: ${cause}`);
  }
}

/**
 * Refuses a file that has two plausible readings. Each doubt names the option for each reading. All
 * are reported together, so that one more run is enough.
 */
export function refuseDoubts(doubts: Iterable<string | undefined>): void {
  const found = [...doubts].filter((doubt) => doubt !== undefined);
  if (found.length === 0) return;
  throw new Unreadable('the file is ambiguous', found.slice(0, DOUBTS_MAX).join('. Also, '));
}

export function textRecord(place: string, key: string, text: string): Imported {
  return { place, key, value: utf8Of(text, place), contentType: TEXT_TYPE };
}

/**
 * The type of a value whose source names none. UTF-8 is text, unless it has control characters other
 * than white space, as a short protobuf message does.
 */
export function typeOfUntyped(value: Uint8Array): Pick<Imported, 'contentType'> {
  const isControl = (byte: number): boolean =>
    byte < TAB || (byte > CARRIAGE_RETURN && byte < SPACE);
  return isUtf8(value) && !value.some(isControl) ? { contentType: TEXT_TYPE } : {};
}

/** Rejects a lone surrogate, which JSON can express and `Buffer.from` would silently replace. */
export function utf8Of(text: string, place: string): Uint8Array {
  if (text.isWellFormed()) return Buffer.from(text);
  throw new Unreadable(place, 'a string has half of a surrogate pair, which UTF-8 cannot hold');
}
