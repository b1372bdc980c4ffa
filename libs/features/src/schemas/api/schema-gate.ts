/**
 * Every write of a user passes here. Until the cluster refuses one because its namespace has schemas, writes go
 * straight through, and no other file of this folder is loaded.
 *
 *   validated-writes   which schemas a write needs, its place in the order, and the retry after a change
 *   patch-turns        the queue and the retries of the patches of one key
 *   validator          the two threads that validate, and their queues
 *   worker/            what runs in them: a schema is normalized, then compiled by ajv or compared with another
 */
import type { KvClient, WriteResult } from '@kvstore/cluster-client';
import type { WriteRequest } from '@kvstore/state-machine';
import type { StaleSchemas } from './stale-schemas.ts';
import type { ValidatedWrites } from './validated-writes.ts';

export class SchemaGate {
  readonly #client: KvClient;
  #opening: Promise<ValidatedWrites> | undefined;
  #writes: ValidatedWrites | undefined;

  /** `client` makes no access checks. */
  constructor(client: KvClient) {
    this.#client = client;
  }

  /** If the result `hasStaleSchemas`, the caller passes it to `retry`. Why two steps: most writes need only this one. */
  write(request: WriteRequest, timeoutMs: number, allowedBy: number): Promise<WriteResult> {
    return (this.#writes ?? this.#client).write(request, timeoutMs, allowedBy);
  }

  /** `endMs` is a time of `performance.now()`. */
  async retry(
    request: WriteRequest,
    refusal: StaleSchemas,
    endMs: number,
    allowedBy: number,
  ): Promise<WriteResult> {
    return (this.#writes ?? (await this.open())).retry(request, refusal, endMs, allowedBy);
  }

  open(): Promise<ValidatedWrites> {
    return (this.#opening ??= import('./validated-writes.ts').then(
      ({ ValidatedWrites }) => (this.#writes = new ValidatedWrites(this.#client)),
    ));
  }

  async close(): Promise<void> {
    await (await this.#opening)?.validator.close();
  }
}
