/**
 * Converts header blocks to requests, and caches the last few blocks. Clients send the same block
 * over and over, and decoding, checking and interpreting it costs more than the rest of a small
 * call.
 *
 * A block is cached only if decoding it did not change HPACK's dynamic table. A block may refer to
 * entries of that table, so the cached result is valid only until the table changes. All requests
 * with the same block share the result of `interpret`. So that result must be immutable and depend
 * only on the fields.
 *
 * Trailers, and blocks that arrive in parts, are also decoded here, because they use the same
 * table. They are never cached.
 */
import { HeaderDecoder, type HeaderList } from '../hpack/header-decoder.ts';
import { SplitBlock } from '../hpack/split-block.ts';
import type { HeaderField } from '../hpack/static-table.ts';
import { HEADER_TABLE_BYTES } from './protocol.ts';
import { checkRequestFields, checkTrailers, trimValues } from './request-fields.ts';

export type Head<Request> =
  | { readonly kind: 'malformed'; readonly why: string }
  | { readonly kind: 'too-large' }
  | {
      readonly kind: 'request';
      readonly request: Request;
      readonly contentLength: number | undefined;
    };

interface CachedHead<Request> {
  readonly block: Buffer;
  readonly tableVersion: number;
  readonly head: Head<Request>;
}

const CACHE_SLOTS = 16;
const CACHED_BLOCK_BYTES_MAX = 512;
const HASH_PRIME = 0x0100_0193;

export class RequestHeadDecoder<Request> {
  /** Decodes blocks that arrive in parts. The resulting lists are passed to `fromHeaderList` or `areValidTrailers`. */
  readonly splitBlock: SplitBlock;
  readonly #decoder: HeaderDecoder;
  readonly #interpret: (fields: readonly HeaderField[]) => Request;
  readonly #cache: (CachedHead<Request> | undefined)[] = new Array<undefined>(CACHE_SLOTS).fill(
    undefined,
  );

  constructor(listBytesMax: number, interpret: (fields: readonly HeaderField[]) => Request) {
    this.#decoder = new HeaderDecoder({ tableBytesMax: HEADER_TABLE_BYTES, listBytesMax });
    this.splitBlock = new SplitBlock(this.#decoder);
    this.#interpret = interpret;
  }

  /** Throws `HpackError`. */
  decode(bytes: Buffer, start: number, end: number): Head<Request> {
    if (end - start > CACHED_BLOCK_BYTES_MAX) {
      return this.fromHeaderList(this.#decoder.decode(bytes, start, end));
    }
    const version = this.#decoder.tableVersion;
    const slot = cacheSlotOf(bytes, start, end);
    const cached = this.#cache[slot];
    if (cached?.tableVersion === version && isSame(cached.block, bytes, start, end))
      return cached.head;
    const head = this.fromHeaderList(this.#decoder.decode(bytes, start, end));
    if (this.#decoder.tableVersion === version) {
      const block = Buffer.from(bytes.subarray(start, end));
      this.#cache[slot] = { block, tableVersion: version, head };
    }
    return head;
  }

  /**
   * Decodes the block, because that may change the table. Returns whether it is valid as trailers.
   */
  decodeTrailers(bytes: Buffer, start: number, end: number): boolean {
    return this.areValidTrailers(this.#decoder.decode(bytes, start, end));
  }

  fromHeaderList({ fields, tooLarge }: HeaderList): Head<Request> {
    if (tooLarge) return { kind: 'too-large' };
    const trimmed = trimValues(fields);
    const check = checkRequestFields(trimmed);
    if (check.kind === 'malformed') return check;
    const { contentLength } = check;
    return { kind: 'request', request: this.#interpret(trimmed), contentLength };
  }

  areValidTrailers({ fields, tooLarge }: HeaderList): boolean {
    return !tooLarge && checkTrailers(trimValues(fields));
  }
}

/**
 * Hashes a block, in the style of FNV-1a, to its slot in the cache. The number of slots must be a
 * power of two.
 */
function cacheSlotOf(bytes: Buffer, start: number, end: number): number {
  let hash = end - start;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ (bytes[at] as number), HASH_PRIME);
  return (hash ^ (hash >>> 15)) & (CACHE_SLOTS - 1);
}

function isSame(block: Buffer, bytes: Buffer, start: number, end: number): boolean {
  if (block.length !== end - start) return false;
  for (let i = 0; i < block.length; i++) if (block[i] !== bytes[start + i]) return false;
  return true;
}
