/**
 * Automatic persisted queries, as Apollo Client and urql send them: a request carries only the
 * SHA-256 of its query text. If this gateway does not know the hash, the client repeats the request
 * with the text. Each thread of a gateway has its own cache, and asks the other threads before it
 * gives up.
 *
 * Invariant: a text is kept only under its own hash, so no client can change what another one runs.
 */
import { hash } from 'node:crypto';
import { failure, FailureException } from '@kvstore/contract';
import type { ThreadChannel } from '@kvstore/lifecycle';
import type { GraphQLFormattedError } from 'graphql';
import { LRUCache } from 'lru-cache';

const BYTES_MAX = 4 * 1024 * 1024;
const ENTRY_OVERHEAD_BYTES = 256;
const HASH_LENGTH = 64;

/** Some clients recognize this error by its message, and others by the code that `withProtocolCode` adds. */
export class PersistedQueryNotFound extends FailureException {
  constructor() {
    super(failure('INVALID_ARGUMENT', 'PersistedQueryNotFound'));
  }
}

export function withProtocolCode(error: GraphQLFormattedError): GraphQLFormattedError {
  return { ...error, extensions: { ...error.extensions, code: 'PERSISTED_QUERY_NOT_FOUND' } };
}

/** Asks the other threads of the gateway for the query text that has a given hash. */
export type PersistedQueryChannel = ThreadChannel<string, string | undefined>;

export class PersistedQueries {
  readonly #texts = new LRUCache<string, string>({
    maxSize: BYTES_MAX,
    sizeCalculation: (text) => ENTRY_OVERHEAD_BYTES + 2 * text.length,
  });
  readonly #threads: PersistedQueryChannel | undefined;
  readonly #fetches = new Map<string, Promise<void>>();

  constructor(threads?: PersistedQueryChannel) {
    this.#threads = threads;
  }

  find(sha256: string): string | undefined {
    return this.#texts.get(sha256.toLowerCase());
  }

  /**
   * If the request names a hash that this thread does not know, fetches its query text from the
   * gateway's other threads. Otherwise returns undefined, so that the caller need not wait.
   */
  fetchIfUnknown(body: unknown): Promise<void> | undefined {
    if (this.#threads === undefined) return undefined;
    const sha256 = requestedHash(body);
    if (sha256 === undefined || this.find(sha256) !== undefined) return undefined;
    const fetching = this.#fetches.get(sha256) ?? this.#fetch(this.#threads, sha256);
    this.#fetches.set(sha256, fetching);
    return fetching;
  }

  async #fetch(threads: PersistedQueryChannel, sha256: string): Promise<void> {
    const texts = await threads.askOthers(sha256).finally(() => this.#fetches.delete(sha256));
    const text = texts.find((each) => each !== undefined);
    if (text !== undefined) this.store(text);
  }

  /** Throws `PersistedQueryNotFound`. */
  textOf(sha256: string): string {
    const text = this.find(sha256);
    if (text === undefined) throw new PersistedQueryNotFound();
    return text;
  }

  store(text: string): void {
    this.#texts.set(hash('sha256', text), text);
  }
}

/** Returns the hash that the body sends instead of query text. The body has not been validated yet. */
function requestedHash(body: unknown): string | undefined {
  const { query, extensions } = (body ?? {}) as {
    readonly query?: unknown;
    readonly extensions?: { readonly persistedQuery?: { readonly sha256Hash?: unknown } };
  };
  const sha256 = query ? undefined : extensions?.persistedQuery?.sha256Hash;
  return typeof sha256 === 'string' && sha256.length === HASH_LENGTH ? sha256 : undefined;
}
