/**
 * Decodes header blocks (RFC 7541, sections 3 and 6) with the dynamic table of one connection.
 *
 * `listBytesMax` limits a block's decoded size, in which each field counts as its text plus 32
 * octets (RFC 9113, section 6.5.2). A limit on the encoded size alone would not do, because a
 * one-octet index may expand to 4 KiB. A block over the limit is still decoded to its end, so that
 * the table stays in sync with the peer. But its fields are dropped, and `tooLarge` is set.
 *
 * An invalid block throws `HpackError`, and the decoder cannot be used afterwards.
 *
 * A whole block goes to `decode`. For a block in parts, `SplitBlock` calls `begin`, then
 * `decodePart` and `skipField` as needed, then `finish`. A part may end within a field, so
 * `decodePart` does not treat `BlockEndsError` as a failure.
 */
import { DynamicTable } from './dynamic-table.ts';
import { BlockEndsError, HpackError } from './hpack-error.ts';
import { decodeHuffman } from './huffman.ts';
import { IntegerReader } from './integer.ts';
import type { HeaderField } from './static-table.ts';

export interface HeaderLimits {
  readonly tableBytesMax: number;
  readonly listBytesMax: number;
}

export interface HeaderList {
  readonly fields: readonly HeaderField[];
  readonly tooLarge: boolean;
}

const FIELD_OVERHEAD = 32;
/** The highest set bit of a field's first octet gives its kind. Below these: a plain literal. */
const INDEXED_FIELD = 0b1000_0000;
const LITERAL_FOR_TABLE = 0b0100_0000;
const TABLE_SIZE_UPDATE = 0b0010_0000;
let huffmanOutput = Buffer.allocUnsafeSlow(1_024);

export class HeaderDecoder {
  readonly #table: DynamicTable;
  readonly #listBytesMax: number;
  /**
   * Reads HPACK integers. The last argument of `read` says how many low bits of the first octet
   * belong to the integer. Afterwards `#integerReader.at` is the position after the integer.
   */
  readonly #integerReader = new IntegerReader();
  #fields: HeaderField[] = [];
  #listBytes = 0;
  /** The position after the last complete field. */
  #decodedEnd = 0;

  constructor(limits: HeaderLimits) {
    this.#table = new DynamicTable(limits.tableBytesMax);
    this.#listBytesMax = limits.listBytesMax;
  }

  /**
   * The version of the dynamic table, which lets a caller cache decoded blocks. If decoding a block
   * has not changed the version, the same bytes give the same fields until the version changes.
   */
  get tableVersion(): number {
    return this.#table.version;
  }

  decode(bytes: Buffer, start: number, end: number): HeaderList {
    this.begin();
    this.#decodeFields(bytes, start, end);
    return this.finish();
  }

  begin(): void {
    this.#fields = [];
    this.#listBytes = 0;
  }

  /**
   * Decodes the complete fields in one part of a block. Returns the offset of the first byte that
   * was not decoded, where an incomplete field may begin.
   */
  decodePart(bytes: Buffer): number {
    try {
      this.#decodeFields(bytes, 0, bytes.length);
    } catch (error) {
      if (!(error instanceof BlockEndsError)) throw error;
    }
    return this.#decodedEnd;
  }

  /**
   * Accounts for a literal field that the caller has skipped because it fits neither the list nor
   * the table. The list then counts as too large. If the field was to be added to the table, the
   * table is emptied, as HPACK requires.
   */
  skipField(addsToTable: boolean): void {
    this.#listBytes = Infinity;
    if (addsToTable) this.#table.clear();
  }

  finish(): HeaderList {
    const tooLarge = this.#listBytes > this.#listBytesMax;
    return { fields: tooLarge ? [] : this.#fields, tooLarge };
  }

  #decodeFields(bytes: Buffer, start: number, end: number): void {
    this.#decodedEnd = start;
    while (this.#decodedEnd < end)
      this.#decodedEnd = this.#decodeField(bytes, this.#decodedEnd, end);
  }

  /**
   * Decodes one field and returns its end. Changes nothing if the field is incomplete. Each kind
   * begins with an integer in the low 7, 6, 5 or 4 bits: a table index, or the new table size.
   */
  #decodeField(bytes: Buffer, at: number, end: number): number {
    const integerReader = this.#integerReader;
    const octet = bytes[at] as number;
    if (octet >= INDEXED_FIELD) {
      this.#addField(this.#table.field(integerReader.read(bytes, at, end, 7)));
      return integerReader.at;
    }
    if (octet >= LITERAL_FOR_TABLE) {
      return this.#decodeLiteral(bytes, at, end, /* prefixBits */ 6, /* addsToTable */ true);
    }
    if (octet >= TABLE_SIZE_UPDATE) {
      // An update is allowed only before a block's first field.
      if (this.#listBytes > 0) throw new HpackError('a table size update follows a field');
      this.#table.resize(integerReader.read(bytes, at, end, 5));
      return integerReader.at;
    }
    return this.#decodeLiteral(bytes, at, end, /* prefixBits */ 4, /* addsToTable */ false);
  }

  #decodeLiteral(
    bytes: Buffer,
    start: number,
    end: number,
    prefixBits: number,
    addsToTable: boolean,
  ): number {
    const integerReader = this.#integerReader;
    // Index 0 means that the name is not taken from the table, but follows as a string.
    const nameIndex = integerReader.read(bytes, start, end, prefixBits);
    let at = integerReader.at;
    let name: string;
    if (nameIndex === 0) {
      name = this.#readString(bytes, at, end);
      at = integerReader.at;
    } else {
      name = this.#table.field(nameIndex).name;
    }
    const value = this.#readString(bytes, at, end);
    const field = { name, value };
    this.#addField(field);
    if (addsToTable) this.#table.add(field);
    return integerReader.at;
  }

  /**
   * Reads a string, which is Huffman-coded if its first bit is set. Leaves `#integerReader.at`
   * after the string.
   */
  #readString(bytes: Buffer, start: number, end: number): string {
    const integerReader = this.#integerReader;
    const length = integerReader.read(bytes, start, end, 7);
    const from = integerReader.at;
    const to = from + length;
    if (to > end) throw new BlockEndsError('a header string passes the end of its block');
    integerReader.at = to;
    const isHuffmanCoded = (bytes[start] as number) >= 0x80;
    if (!isHuffmanCoded) return bytes.toString('latin1', from, to);
    // The shortest Huffman code has 5 bits, which bounds the decoded length.
    const decodedBytesMax = Math.ceil((length * 8) / 5);
    if (huffmanOutput.length < decodedBytesMax)
      huffmanOutput = Buffer.allocUnsafeSlow(decodedBytesMax);
    return huffmanOutput.toString('latin1', 0, decodeHuffman(bytes, from, to, huffmanOutput));
  }

  #addField(field: HeaderField): void {
    this.#listBytes += field.name.length + field.value.length + FIELD_OVERHEAD;
    if (this.#listBytes <= this.#listBytesMax) this.#fields.push(field);
  }
}
