/**
 * Asks a Bloom filter that the index cache has evicted, by reading only the pages that its probes
 * hit. An absent key takes two probes on average.
 *
 * A file has one checksum for the whole filter. So the checksums of the pages are computed when the
 * verified filter is first read, and stay in memory: 4 bytes for each page.
 */
import { crc32c } from '@kvstore/std';
import {
  type BloomFilter,
  type FilterShape,
  type PrefixHash,
  probeFilter,
} from './bloom-filter.ts';
import { FILTER_PAGE_BYTES, type SegmentSource } from './segment-store.ts';

/**
 * Once the pages that were read add up to this multiple of the filter, it is read whole and cached
 * again. So a filter in use returns to the cache, and if it cannot stay, the reloads add only a quarter.
 */
const READS_PER_RELOAD = 4;

export class PagedFilter {
  readonly byteLength: number;
  readonly #source: SegmentSource;
  readonly #shape: FilterShape;
  readonly #checksums: Uint32Array;
  #pagesRead = 0;

  /** `bytes` are the verified encoding of `filter`, and are not kept. */
  constructor(source: SegmentSource, filter: BloomFilter, bytes: Uint8Array) {
    this.byteLength = bytes.length;
    this.#source = source;
    this.#shape = filter.shape;
    const length = Math.ceil(bytes.length / FILTER_PAGE_BYTES);
    this.#checksums = Uint32Array.from({ length }, (_, page) =>
      crc32c(bytes.subarray(page * FILTER_PAGE_BYTES, (page + 1) * FILTER_PAGE_BYTES)),
    );
  }

  /**
   * Undefined means that the caller must read the whole filter: its reload is due, the file has no
   * pages, or a page is damaged, which that read then reports.
   */
  mayContain(hash: PrefixHash): boolean | undefined {
    if (this.#pagesRead >= READS_PER_RELOAD * this.#checksums.length) {
      this.#pagesRead = 0;
      return undefined;
    }
    return probeFilter(this.#shape, hash, (offset) => this.#byteAt(offset));
  }

  #byteAt(offset: number): number | undefined {
    const number = Math.floor(offset / FILTER_PAGE_BYTES);
    const page = this.#source.filterPage?.(number);
    if (page === undefined || crc32c(page) !== this.#checksums[number]) return undefined;
    this.#pagesRead += 1;
    return page[offset % FILTER_PAGE_BYTES];
  }
}
