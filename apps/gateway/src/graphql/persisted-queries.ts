/**
 * Automatic persisted queries, as Apollo Client and urql send them: a request names its document by
 * its SHA-256, and is repeated with the text if this gateway does not have it.
 *
 * Invariant: a text is kept only under its own hash, so no client can change what another one runs.
 */
import { hash } from 'node:crypto';
import { failure, FailureException } from '@kvstore/contract';
import type { GraphQLFormattedError } from 'graphql';
import { LRUCache } from 'lru-cache';

const BYTES_MAX = 4 * 1024 * 1024;
const ENTRY_BYTES = 256;

/** Some clients recognize this error by its message, and others by the code of `withProtocolCode`. */
export class PersistedQueryNotFound extends FailureException {
  constructor() {
    super(failure('INVALID_ARGUMENT', 'PersistedQueryNotFound'));
  }
}

export function withProtocolCode(error: GraphQLFormattedError): GraphQLFormattedError {
  return { ...error, extensions: { ...error.extensions, code: 'PERSISTED_QUERY_NOT_FOUND' } };
}

export class PersistedQueries {
  readonly #texts = new LRUCache<string, string>({
    maxSize: BYTES_MAX,
    sizeCalculation: (text) => ENTRY_BYTES + 2 * text.length,
  });

  /** Throws `PersistedQueryNotFound`. */
  textOf(sha256: string): string {
    const text = this.#texts.get(sha256.toLowerCase());
    if (text === undefined) throw new PersistedQueryNotFound();
    return text;
  }

  keep(text: string): void {
    this.#texts.set(hash('sha256', text), text);
  }
}
