/**
 * Reads single pages of an index or a filter that the index cache has evicted.
 *
 * A file has one checksum for the whole part. So the checksums of the pages are computed when the
 * verified part is first read, and stay in memory: 4 bytes for each page.
 */
import { crc32c } from '@kvstore/std';
import type { SegmentPart } from './segment-metadata.ts';
import { PART_PAGE_BYTES, type SegmentSource } from './segment-store.ts';

/**
 * Once the pages that were read add up to this multiple of the part, it is read whole and cached
 * again. So a part in use returns to the cache, and if it cannot stay, the reloads add only a quarter.
 */
const READS_PER_RELOAD = 4;

export class PagedPart {
  readonly #source: SegmentSource;
  readonly #part: SegmentPart;
  readonly #checksums: Uint32Array;
  #pagesRead = 0;

  /** `bytes` are the verified content of the part, and are not kept. */
  constructor(source: SegmentSource, part: SegmentPart, bytes: Uint8Array) {
    this.#source = source;
    this.#part = part;
    const length = Math.ceil(bytes.length / PART_PAGE_BYTES);
    this.#checksums = Uint32Array.from({ length }, (_, page) =>
      crc32c(bytes.subarray(page * PART_PAGE_BYTES, (page + 1) * PART_PAGE_BYTES)),
    );
  }

  /**
   * Undefined means that the caller must read the whole part: its reload is due, the file has no
   * pages, or the page is damaged, which that read then reports.
   */
  page(number: number): Uint8Array | undefined {
    if (this.#pagesRead >= READS_PER_RELOAD * this.#checksums.length) {
      this.#pagesRead = 0;
      return undefined;
    }
    const page = this.#source.partPage?.(this.#part, number);
    if (page === undefined || crc32c(page) !== this.#checksums[number]) return undefined;
    this.#pagesRead += 1;
    return page;
  }
}
