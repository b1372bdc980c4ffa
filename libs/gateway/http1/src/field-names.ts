/**
 * The header fields that the parser recognizes. A name is a token (RFC 9110, 5.6.2), compared
 * case-insensitively. Names are looked up in the request's bytes, without creating strings.
 */

/** What the parser does with a field. */
export const FieldRole = {
  /** The field is ignored. */
  skipped: 0,
  /** Handlers need the field, so its value is kept. */
  asked: 1,
  host: 2,
  contentLength: 3,
  connection: 4,
  /**
   * The field changes the framing or the protocol, so the request is handed over to the `node:http`
   * server.
   */
  refused: 5,
} as const;
export type FieldRole = (typeof FieldRole)[keyof typeof FieldRole];

export interface FieldName {
  readonly name: string;
  readonly role: FieldRole;
}

interface Candidate extends FieldName {
  readonly bytes: Buffer;
}

const BUILT_IN_FIELDS: readonly FieldName[] = [
  { name: 'host', role: FieldRole.host },
  { name: 'content-length', role: FieldRole.contentLength },
  { name: 'connection', role: FieldRole.connection },
  { name: 'proxy-connection', role: FieldRole.refused },
  { name: 'transfer-encoding', role: FieldRole.refused },
  { name: 'expect', role: FieldRole.refused },
  { name: 'upgrade', role: FieldRole.refused },
  { name: 'te', role: FieldRole.refused },
  { name: 'trailer', role: FieldRole.refused },
];
const SKIPPED: FieldName = { name: '', role: FieldRole.skipped };
const NONE: readonly Candidate[] = [];

/** Maps each token character to its lower case, and any other byte to 0. */
const TOKEN = new Uint8Array(256);
for (const char of "!#$%&'*+-.^_`|~0123456789abcdefghijklmnopqrstuvwxyz") {
  TOKEN[char.charCodeAt(0)] = char.charCodeAt(0);
  TOKEN[char.toUpperCase().charCodeAt(0)] = char.charCodeAt(0);
}

export class FieldNames {
  /** The known names, indexed by their length. */
  readonly #byLength: (readonly Candidate[])[] = [];

  /** `asked` lists the fields that handlers need, in lower case. */
  constructor(asked: readonly string[]) {
    const names = [...BUILT_IN_FIELDS, ...asked.map((name) => ({ name, role: FieldRole.asked }))];
    for (const each of names) {
      const { length } = each.name;
      while (this.#byLength.length <= length) this.#byLength.push(NONE);
      const candidate = { ...each, bytes: Buffer.from(each.name, 'latin1') };
      this.#byLength[length] = [...(this.#byLength[length] ?? NONE), candidate];
    }
  }

  /** Returns the end offset of the token that begins at `start`, at most `end`. */
  tokenEnd(bytes: Buffer, start: number, end: number): number {
    let at = start;
    while (at < end && TOKEN[bytes[at] as number] !== 0) at++;
    return at;
  }

  find(bytes: Buffer, start: number, end: number): FieldName {
    const candidates = this.#byLength[end - start] ?? NONE;
    for (const candidate of candidates) if (equals(bytes, start, candidate.bytes)) return candidate;
    return SKIPPED;
  }
}

function equals(bytes: Buffer, start: number, name: Buffer): boolean {
  for (let i = 0; i < name.length; i++) {
    if (TOKEN[bytes[start + i] as number] !== name[i]) return false;
  }
  return true;
}
