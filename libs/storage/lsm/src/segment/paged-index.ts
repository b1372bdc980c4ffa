/**
 * Searches a block index that the index cache has evicted, by reading only the entries around a key.
 *
 * The entries are divided into sections of about one page. The last key of each section stays in
 * memory, as in the top level of RocksDB's partitioned index. It is derived when the index is first
 * read, so the file needs nothing for it.
 */
import { BlockIndex, type BlockLocator, COUNT_BYTES, encodeBlockIndex } from './block-index.ts';
import { PagedPart } from './paged-part.ts';
import { SegmentPart } from './segment-metadata.ts';
import { PART_PAGE_BYTES, type SegmentSource } from './segment-store.ts';
import { putU32 } from './u32.ts';

/** With long keys, this keeps the keys in memory at a small fraction of the index. */
const SECTION_BLOCKS_MIN = 32;
const NO_KEY = new Uint8Array(0);

export class PagedIndex {
  readonly #pages: PagedPart;
  /** Has one entry for each section, of which only the last key is used. */
  readonly #sections: BlockIndex;
  /** Both have one element for each section, and a further one for the end. */
  readonly #firstBlocks: Uint32Array;
  readonly #offsets: Uint32Array;

  /** `bytes` are the verified encoding of `index`. Neither is kept. */
  constructor(source: SegmentSource, index: BlockIndex, bytes: Uint8Array) {
    this.#pages = new PagedPart(source, SegmentPart.index, bytes);
    const bounds = sectionBoundsOf(index);
    this.#firstBlocks = Uint32Array.from(bounds);
    this.#offsets = Uint32Array.from(bounds, (block) => index.offsetOf(block));
    const sections = bounds
      .slice(1)
      .map((end) => ({ bytes: 0, entries: 0, firstKey: NO_KEY, lastKey: index.lastKey(end - 1) }));
    // Why a copy: the writer's buffer may be larger.
    this.#sections = new BlockIndex(new Uint8Array(encodeBlockIndex(sections)));
  }

  /**
   * Returns a locator that is valid only for `key`. Undefined means that the caller must read the
   * whole index: it has a single section, or see `PagedPart.page`.
   */
  around(key: Uint8Array): BlockLocator | undefined {
    const lastSection = this.#sections.blockCount - 1;
    if (lastSection < 1) return undefined;
    const section = Math.min(this.#sections.blockAtOrAfter(key), lastSection);
    const index = this.#read(section);
    const firstBlock = this.#firstBlocks[section] as number;
    return (
      index && {
        blockAtOrAfter: (sought) => firstBlock + index.blockAtOrAfter(sought),
        blockBelow: (sought) => firstBlock + index.blockBelow(sought),
        covers: (block, sought) => index.covers(block - firstBlock, sought),
      }
    );
  }

  /** Reads a section as an index of its own. */
  #read(section: number): BlockIndex | undefined {
    const from = this.#offsets[section] as number;
    const to = this.#offsets[section + 1] as number;
    const blocks =
      (this.#firstBlocks[section + 1] as number) - (this.#firstBlocks[section] as number);
    const bytes = new Uint8Array(COUNT_BYTES + to - from);
    putU32(bytes, 0, blocks);
    for (let at = from; at < to;) {
      const page = this.#pages.page(Math.floor(at / PART_PAGE_BYTES));
      if (page === undefined) return undefined;
      const start = at % PART_PAGE_BYTES;
      const piece = page.subarray(start, start + to - at);
      bytes.set(piece, COUNT_BYTES + at - from);
      at += piece.length;
    }
    return new BlockIndex(bytes);
  }
}

/** The first block of each section, and then the number of blocks. */
function sectionBoundsOf(index: BlockIndex): readonly number[] {
  const bounds = [0];
  for (let first = 0, end = 1; end <= index.blockCount; end++) {
    const isFull =
      end - first >= SECTION_BLOCKS_MIN &&
      index.offsetOf(end) - index.offsetOf(first) >= PART_PAGE_BYTES;
    if (isFull || end === index.blockCount) bounds.push((first = end));
  }
  return bounds;
}
