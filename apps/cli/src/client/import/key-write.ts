/**
 * The write of one imported key, which may be sent several times.
 *
 * Invariants
 *   1. With `ifAbsent`, every attempt is the same request with the same idempotency key. Otherwise
 *      a retry would find the key of its own first attempt, and count it as existing.
 *   2. An unknown outcome stays unknown until an attempt gets a result.
 *   3. Without `ifAbsent`, an unknown outcome is final. Another attempt would have a new idempotency
 *      key, and could overwrite what another program has written since the first.
 *   4. The request changes only after a schema has refused it, and no attempt may have been applied.
 */
import { isUtf8 } from 'node:buffer';
import { type KvClient, KvError } from '@kvstore/client';
import { BYTES_TYPE, JSON_TYPE, TEXT_TYPE } from '@kvstore/std';
import { causeOf, isUnknownOutcome } from '../partial-failure.ts';
import { isRateLimited } from '../rate-limit.ts';
import { needsTransaction } from './checks.ts';
import type { Imported } from './imported.ts';

/** How long the store remembers an idempotency key, and how much of that time is used for retries. */
const REMEMBERED_MINUTES = 60;
const RETRY_MS_MAX = (REMEMBERED_MINUTES / 2) * 60_000;

interface TypedBytes {
  readonly value: Uint8Array;
  readonly contentType?: string | undefined;
  readonly contentEncoding?: string | undefined;
}

type Result = 'written' | 'existed' | 'failed';

export class KeyWrite {
  #record: Imported;
  readonly #ttlSeconds: number | undefined;
  /** Set only with `ifAbsent`, because a put that has one cannot share a request. */
  readonly #idempotencyKey: string | undefined;
  #unknownSinceMs: number | undefined;
  /** The error of the last attempt, or undefined after a result. */
  error: unknown;

  constructor(record: Imported, ttlSeconds: number | undefined, ifAbsent: boolean) {
    this.#record = record;
    this.#ttlSeconds = ttlSeconds;
    this.#idempotencyKey = ifAbsent
      ? `${crypto.randomUUID()};ttl=${REMEMBERED_MINUTES}m`
      : undefined;
  }

  get record(): Imported {
    return this.#record;
  }

  get isUnknown(): boolean {
    return this.error !== undefined && this.#unknownSinceMs !== undefined;
  }

  get mayRetry(): boolean {
    const { error } = this;
    if (!isRateLimited(error) && !KvError.is(error, 'DEADLINE_EXCEEDED', 'COMMIT_UNKNOWN'))
      return false;
    if (this.#unknownSinceMs === undefined) return true;
    if (this.#idempotencyKey === undefined) return false;
    // A region that was promoted meanwhile does not know the idempotency key.
    if (error.details['promoted'] === true) return false;
    return performance.now() - this.#unknownSinceMs < RETRY_MS_MAX;
  }

  /** A schema validates only JSON, so text that it refuses is sent again as a JSON string. */
  async attempt(kv: KvClient): Promise<Result> {
    const result = await this.#send(kv);
    const textError = this.error;
    if (!KvError.is(textError, 'SCHEMA_VIOLATION') || this.isUnknown) return result;
    const text = this.#record;
    const jsonString = asJsonString(text);
    if (jsonString === undefined) return result;
    this.#record = jsonString;
    const stringResult = await this.#send(kv);
    // Of the text `99999`, "must be <= 65535" says more than "must be integer".
    if (KvError.is(this.error, 'SCHEMA_VIOLATION') && isJsonText(text.value))
      this.error = bothViolations(textError, this.error);
    return stringResult;
  }

  async #send(kv: KvClient): Promise<Result> {
    const startedAtMs = performance.now();
    this.error = undefined;
    try {
      await (needsTransaction(this.record) ? this.#transact(kv) : this.#put(kv));
      return 'written';
    } catch (error) {
      if (this.#idempotencyKey !== undefined && KvError.is(error, 'CONDITION_FAILED'))
        return 'existed';
      if (isUnknownOutcome(error)) this.#unknownSinceMs ??= startedAtMs;
      this.error = error;
      return 'failed';
    }
  }

  #put(kv: KvClient): Promise<unknown> {
    const { key, value, contentType = BYTES_TYPE, contentEncoding, tags } = this.record;
    const idempotencyKey = this.#idempotencyKey;
    return kv.put(key, value, {
      contentType,
      ...(contentEncoding !== undefined && { contentEncoding }),
      ...(tags && { tags }),
      ...(this.#ttlSeconds !== undefined && { ttl: this.#ttlSeconds }),
      ...(idempotencyKey !== undefined && { ifVersion: 0, idempotencyKey }),
    });
  }

  #transact(kv: KvClient): Promise<unknown> {
    const { key, value, contentType = BYTES_TYPE, contentEncoding, tags } = this.record;
    const idempotencyKey = this.#idempotencyKey;
    const operation = {
      type: 'put',
      key,
      value: Buffer.from(value).toString('base64'),
      encoding: 'base64',
      content_type: contentType,
      ...(contentEncoding !== undefined && { content_encoding: contentEncoding }),
      ...(tags && { tags }),
      ...(this.#ttlSeconds !== undefined && { ttl_seconds: this.#ttlSeconds }),
      ...(idempotencyKey !== undefined && { conditions: [{ if_exists: false }] }),
    } as const;
    return kv.call('Transaction', {
      operations: [operation],
      ...(idempotencyKey !== undefined && { idempotency_key: idempotencyKey }),
    });
  }
}

/** Returns undefined unless the record is plain text. Clients and `env` read both forms alike. */
export function asJsonString<Text extends TypedBytes>(
  record: Text,
): (Text & { readonly contentType: string }) | undefined {
  const { value, contentType, contentEncoding } = record;
  if (contentType !== TEXT_TYPE || contentEncoding !== undefined || !isUtf8(value))
    return undefined;
  const json = JSON.stringify(Buffer.from(value).toString());
  return { ...record, value: Buffer.from(json), contentType: JSON_TYPE };
}

export function isJsonText(value: Uint8Array): boolean {
  try {
    JSON.parse(Buffer.from(value).toString());
    return true;
  } catch {
    return false;
  }
}

function bothViolations(ofText: KvError, ofString: KvError): KvError {
  if (ofText.message === ofString.message) return ofText;
  const message = `${ofText.message} Read as a string, ${causeOf(ofString)}`;
  return new KvError(ofText.code, message, { problem: ofText.details });
}
