/**
 * `[{"key": "a", "value": "aGk="}]` may be text, or a dump of Consul without its flags, whose values
 * are base64. Records are held back until one of them can only be text.
 */
import { isUtf8 } from 'node:buffer';
import { type Imported, Unreadable } from './imported.ts';

const HELD_RECORDS_MAX = 1_000;
const HELD_BYTES_MAX = 16 * 1024 * 1024;
/** Shorter words, such as `true` and `8080`, are often valid base64 by chance. */
const CHANCE_CHARS_MAX = 32;

export class MaybeBase64 {
  #isUndecided: boolean;
  readonly #held: Imported[] = [];
  #heldBytes = 0;

  constructor(isUndecided: boolean) {
    this.#isUndecided = isUndecided;
  }

  /** Returns the records that are now known to be text. */
  add(record: Imported, fieldCount: number): readonly Imported[] {
    this.#held.push(record);
    this.#isUndecided &&= fieldCount === 2 && decoded(record) !== undefined;
    if (!this.#isUndecided) return this.#held.splice(0);
    this.#heldBytes += record.value.length;
    const isFull = this.#held.length === HELD_RECORDS_MAX || this.#heldBytes > HELD_BYTES_MAX;
    return isFull ? this.end() : [];
  }

  /** Returns the records that were held back. Throws `Unreadable` if one of them looks encoded. */
  end(): readonly Imported[] {
    const encoded = this.#held.find(looksEncoded);
    if (encoded !== undefined) {
      throw new Unreadable(
        encoded.place,
        'the values may be base64: --format consul decodes them, and --format export stores them as they are',
      );
    }
    this.#heldBytes = 0;
    return this.#held.splice(0);
  }
}

function decoded({ value }: Imported): Buffer | undefined {
  const text = Buffer.from(value).toString();
  const bytes = Buffer.from(text, 'base64');
  return bytes.toString('base64') === text ? bytes : undefined;
}

function looksEncoded(record: Imported): boolean {
  const bytes = decoded(record);
  if (bytes === undefined || bytes.length === 0) return false;
  const isPadded = bytes.length % 3 !== 0;
  return isPadded || record.value.length > CHANCE_CHARS_MAX || isUtf8(bytes);
}
