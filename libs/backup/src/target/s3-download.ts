/**
 * Downloads an object, resuming on a new connection if the current one breaks. Only a broken body
 * is retried here, because the SDK retries a failed request itself.
 *
 * Invariant: the stream yields the bytes of one object, in order and up to its end. It fails if the
 * object is replaced meanwhile, or the server sends the wrong range.
 */
import type { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import type { GetObjectCommandInput, GetObjectCommandOutput } from '@aws-sdk/client-s3';
import { backoffMs } from '@kvstore/std';
import { s3Status } from './s3-errors.ts';

const RETRY = { pauseMsMin: 200, pauseMsMax: 10_000 };
/** The status of a request that starts at or past the end of the object. */
const RANGE_NOT_SATISFIABLE = 416;
/**
 * With this length, no position equals the end. The download then ends only when a further request
 * gets `RANGE_NOT_SATISFIABLE`.
 */
const UNKNOWN_LENGTH = Number.NaN;

export async function* download(
  request: (
    range: Pick<GetObjectCommandInput, 'Range' | 'IfMatch'>,
  ) => Promise<GetObjectCommandOutput>,
  offset: number,
  attempts: number,
): AsyncGenerator<Uint8Array> {
  let position = offset;
  // The object's ETag. A resumed request sends it, and so fails if the object was replaced.
  let IfMatch: string | undefined;
  let lastError: unknown;
  // Any received bytes reset `failures`. The loop still ends, because the object is finite.
  for (let failures = 0; failures < attempts; failures++) {
    if (failures > 0) await pause(backoffMs(RETRY, failures - 1));
    let response: GetObjectCommandOutput;
    try {
      response = await request({
        ...(position > 0 && { Range: `bytes=${position}-` }),
        ...(IfMatch && { IfMatch }),
      });
    } catch (error) {
      if (s3Status(error) === RANGE_NOT_SATISFIABLE) return;
      throw error;
    }
    if (position > 0 && response.ContentRange?.startsWith(`bytes ${position}-`) !== true) {
      (response.Body as Readable).destroy();
      throw new Error('the server did not return the requested byte range');
    }
    IfMatch = response.ETag;
    const end = position + (response.ContentLength ?? UNKNOWN_LENGTH);
    try {
      for await (const bytes of response.Body as Readable as AsyncIterable<Uint8Array>) {
        position += bytes.length;
        failures = 0;
        yield bytes;
      }
      if (position === end) return;
      lastError = new Error(`the object ends at ${position} instead of ${end}`);
    } catch (error) {
      // A connection that breaks after the last byte does no harm.
      if (position === end) return;
      lastError = error;
    }
  }
  throw lastError;
}
