/**
 * The members of one JSON object of an import, read strictly: an unknown or repeated name is
 * refused, and so is a value of the wrong type.
 */
import { editDistance, nearestName } from '@kvstore/std';
import { type JsonMember, losesDigitsWhenParsed } from '../json-text.ts';
import { quoted } from '../quoted.ts';
import { Unreadable } from './imported.ts';

const UINT64_MAX = 2n ** 64n - 1n;

export class Fields<Name extends string> {
  /** The object's location in the input, for error messages. */
  readonly place: string;
  /** The value of each member, as unparsed JSON text. */
  readonly #rawJsonByName = new Map<Name, string>();

  constructor(members: Iterable<JsonMember>, names: readonly Name[], place: string) {
    this.place = place;
    for (const [given, source] of members) {
      const name = names.find((each) => each === given) ?? this.#refuseUnknown(given, names);
      if (this.#rawJsonByName.has(name)) this.refuse(`"${name}" is given twice`);
      this.#rawJsonByName.set(name, source);
    }
  }

  /**
   * Returns the member's JSON text, or undefined if the member is missing or null. `jq` writes null
   * for a missing member.
   */
  rawJson(name: Name): string | undefined {
    const source = this.#rawJsonByName.get(name);
    return source === 'null' ? undefined : source;
  }

  isNull(name: Name): boolean {
    return this.#rawJsonByName.get(name) === 'null';
  }

  text(name: Name): string | undefined {
    const source = this.rawJson(name);
    if (source === undefined) return undefined;
    return source.startsWith('"')
      ? (JSON.parse(source) as string)
      : this.refuseInvalid(name, 'a string');
  }

  number(name: Name): number | undefined {
    const source = this.rawJson(name);
    if (source === undefined) return undefined;
    const isExact = /^\d/.test(source) && !losesDigitsWhenParsed(source);
    return isExact ? Number(source) : this.refuseInvalid(name, 'a number of 0 or more');
  }

  /** Reads a 64-bit integer. Tools also write integers as strings, or as `42.0`. */
  integer(name: Name): bigint | undefined {
    const source = this.rawJson(name);
    if (source === undefined) return undefined;
    const digits = /^("?)(\d{1,20})(?:[.]0+)?\1$/.exec(source)?.[2];
    if (digits !== undefined && BigInt(digits) <= UINT64_MAX) return BigInt(digits);
    return this.refuseInvalid(name, 'a whole number from 0 to 2^64-1');
  }

  base64(name: Name): Uint8Array | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const isBase64 = /^[A-Za-z0-9+/]*={0,2}$/.test(text) && text.length % 4 === 0;
    return isBase64 ? Buffer.from(text, 'base64') : this.refuse(`"${name}" is not base64`);
  }

  refuseMissing(name: Name): never {
    return this.refuse(`"${name}" is missing`);
  }

  refuseInvalid(name: Name, expected: string): never {
    return this.refuse(`"${name}" must be ${expected}`);
  }

  refuse(cause: string): never {
    throw new Unreadable(this.place, cause);
  }

  #refuseUnknown(given: string, names: readonly string[]): never {
    const nearest = similarName(given, names);
    const hint = nearest === undefined ? 'remove it' : `the nearest is "${nearest}"`;
    return this.refuse(`there is no field ${quoted(given)}; ${hint}`);
  }
}

/** The name that was probably meant: `ttl_seconds` for `ttl`, `value` for `Value`. */
export function similarName(given: string, names: readonly string[]): string | undefined {
  const name = given.slice(0, 64);
  const nearest = nearestName(name, names) ?? '';
  const isTypo = editDistance(name, nearest) <= Math.min(2, name.length >> 1);
  return isTypo || nearest.split('_').includes(name.toLowerCase()) ? nearest : undefined;
}
