/**
 * Asks a Bloom filter that the index cache has evicted, by reading only the pages that its probes
 * hit. An absent key takes two probes on average.
 */
import {
  type BloomFilter,
  type FilterShape,
  type PrefixHash,
  probeFilter,
} from './bloom-filter.ts';
import { PagedPart } from './paged-part.ts';
import { SegmentPart } from './segment-metadata.ts';
import { PART_PAGE_BYTES, type SegmentSource } from './segment-store.ts';

export class PagedFilter {
  readonly byteLength: number;
  readonly #pages: PagedPart;
  readonly #shape: FilterShape;

  /** `bytes` are the verified encoding of `filter`, and are not kept. */
  constructor(source: SegmentSource, filter: BloomFilter, bytes: Uint8Array) {
    this.byteLength = bytes.length;
    this.#pages = new PagedPart(source, SegmentPart.filter, bytes);
    this.#shape = filter.shape;
  }

  /** Undefined means that the caller must read the whole filter (`PagedPart.page`). */
  mayContain(hash: PrefixHash): boolean | undefined {
    return probeFilter(
      this.#shape,
      hash,
      (offset) =>
        this.#pages.page(Math.floor(offset / PART_PAGE_BYTES))?.[offset % PART_PAGE_BYTES],
    );
  }
}
