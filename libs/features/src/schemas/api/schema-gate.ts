/**
 * The schema check that every user write passes through. Writes go straight to the cluster until it
 * rejects one because the namespace has schemas. Only then is the validation code loaded.
 */
import type { KvCluster, WriteResult } from '@kvstore/cluster-client';
import type { WriteGate } from '@kvstore/service';
import type { WriteRequest } from '@kvstore/state-machine';
import { hasStaleSchemas } from './stale-schemas.ts';
import type { ValidatedWrites } from './validated-writes.ts';

export class SchemaGate implements WriteGate {
  readonly #client: KvCluster;
  readonly #memoryBytes: number | undefined;
  #loading: Promise<ValidatedWrites> | undefined;
  #validatedWrites: ValidatedWrites | undefined;

  /** `client` makes no access checks. `memoryBytes` sizes the heaps of the validation threads. */
  constructor(client: KvCluster, memoryBytes?: number) {
    this.#client = client;
    this.#memoryBytes = memoryBytes;
  }

  /** `allowedBy` is the revision of the access rules that authorized the write. */
  write(request: WriteRequest, timeoutMs: number, allowedBy: number): Promise<WriteResult> {
    return (this.#validatedWrites ?? this.#client).write(request, timeoutMs, allowedBy);
  }

  /**
   * Validates and resends a write that the cluster refused because it was not validated against the
   * namespace's current schemas. Returns undefined for any other `result`.
   */
  retry(
    request: WriteRequest,
    result: WriteResult,
    deadlineMs: number,
    allowedBy: number,
  ): Promise<WriteResult> | undefined {
    if (!hasStaleSchemas(result)) return undefined;
    const retry = (writes: ValidatedWrites) => writes.retry(request, result, deadlineMs, allowedBy);
    return this.#validatedWrites === undefined
      ? this.open().then(retry)
      : retry(this.#validatedWrites);
  }

  /** Loads the validation code, once. From then on, all writes go through `ValidatedWrites`. */
  open(): Promise<ValidatedWrites> {
    return (this.#loading ??= import('./validated-writes.ts').then(
      ({ ValidatedWrites }) =>
        (this.#validatedWrites = new ValidatedWrites(this.#client, this.#memoryBytes)),
      (error: unknown) => {
        // The next request tries again, as after a lack of file descriptors.
        this.#loading = undefined;
        throw error;
      },
    ));
  }

  async close(): Promise<void> {
    await (await this.#loading)?.validator.close();
  }
}
