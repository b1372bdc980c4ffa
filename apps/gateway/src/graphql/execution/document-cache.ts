/**
 * Caches the most recently used documents, so that each is parsed, checked and planned once.
 *
 * Invariant: the cached documents use at most the memory that the cache was given, whatever clients send.
 */
import type { GraphQLSchema } from 'graphql';
import { LRUCache } from 'lru-cache';
import { Document } from './document.ts';
import type { PreparedOperation } from './execute.ts';
import type { Variables } from './plan.ts';

export interface GraphqlCall {
  readonly document: string;
  readonly variables: Variables;
  readonly operationName: string | undefined;
}

export const CACHE_BYTES_MAX = 16 * 1024 * 1024;

export class DocumentCache {
  readonly #schema: GraphQLSchema;
  readonly #documents: LRUCache<string, Document>;
  #misses = 0;

  /** Takes `affordableBytes`, but no more than `CACHE_BYTES_MAX`. */
  constructor(schema: GraphQLSchema, affordableBytes = CACHE_BYTES_MAX) {
    const maxSize = Math.floor(Math.min(affordableBytes, CACHE_BYTES_MAX));
    this.#schema = schema;
    this.#documents = new LRUCache({
      maxSize,
      // One document must not evict all others.
      maxEntrySize: Math.ceil(maxSize / 4),
      sizeCalculation: ({ bytes }) => bytes,
    });
  }

  get bytes(): number {
    return this.#documents.calculatedSize;
  }

  get misses(): number {
    return this.#misses;
  }

  /** Throws if the document or the variables are invalid. */
  prepare({ document: text, variables, operationName }: GraphqlCall): PreparedOperation {
    let document = this.#documents.get(text);
    if (document === undefined) {
      this.#misses++;
      document = new Document(this.#schema, text, variables);
    }
    const { bytes } = document;
    const prepared = document.prepare(operationName, variables);
    if (document.bytes > bytes) {
      // The document has grown, because `prepare` has added a plan. A new document always grows, so
      // this is also where it first enters the cache. A cached one must be reinserted, because the
      // cache measures an entry only on insertion.
      this.#documents.delete(text);
      this.#documents.set(text, document);
    }
    return prepared;
  }
}
