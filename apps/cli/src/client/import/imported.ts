/** What every import format is read into, and how a file is refused. */
import { CommandError } from '../../command-error.ts';

export interface Imported {
  /** Its position in the file, for messages. */
  readonly place: string;
  readonly key: string;
  readonly value: Uint8Array;
  readonly contentType?: string;
  readonly contentEncoding?: string;
  readonly tags?: Readonly<Record<string, string>>;
  readonly ttlMs?: number;
  /** Milliseconds since 1970. */
  readonly expiresAt?: number;
  /** In the store that the file is from: its namespace, the revision of its last write, and whether it had a lease. */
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

/** `Buffer.from` would replace half of a surrogate pair, which JSON can spell. */
export function utf8Of(text: string, place: string): Uint8Array {
  if (text.isWellFormed()) return Buffer.from(text);
  throw new Unreadable(place, 'a string has half of a surrogate pair, which UTF-8 cannot hold');
}
