/** `PATCH` of a key is two operations: `Patch` with a body, and `SetTtl` without one. */
import { isUtf8 } from 'node:buffer';
import { refuse } from '@kvstore/contract';
import type { HttpCall } from '../http-call.ts';
import { queryOf } from '../request-target.ts';

export const MERGE_PATCH_TYPE = 'application/merge-patch+json';

/** Placeholders that HTTP libraries send instead of an empty body. */
const PLACEHOLDER = /^\s*(\{\s*\}|null|"")?\s*$/;
const PLACEHOLDER_BYTES_MAX = 16;

/**
 * Returns true for `Patch`, and false for `SetTtl`. A request that has the content type of a merge
 * patch, but neither a body nor `?ttl=`, counts as `Patch`: `patchIn` then reports the empty body.
 */
export function hasPatch(call: HttpCall): boolean {
  const { body } = call.request as { readonly body?: Buffer };
  if (body === undefined || body.length === 0) return isMergePatch(call) && !hasTtl(call);
  if (isMergePatch(call) || body.length > PLACEHOLDER_BYTES_MAX) return true;
  return !PLACEHOLDER.test(body.toString());
}

/**
 * Returns the merge patch as text, or throws `FailureException`. The content type must be that of a
 * merge patch. Otherwise a JSON Patch (RFC 6902), which is an array, could be mistaken for one and
 * overwrite the whole value.
 */
export function patchIn(call: HttpCall, body: Uint8Array): string {
  if (!isMergePatch(call)) {
    refuse(
      `The body of a PATCH is a JSON merge patch: send it with Content-Type: ${MERGE_PATCH_TYPE}. ` +
        'To change only the time to live, send ?ttl= without a body.',
    );
  }
  if (body.length === 0) refuse('The patch is empty: send JSON such as {"name": "Ada"}.');
  return isUtf8(body) ? Buffer.from(body).toString() : refuse('The patch is not UTF-8.');
}

function hasTtl({ target }: HttpCall): boolean {
  return new URLSearchParams(queryOf(target)).has('ttl');
}

function isMergePatch(call: HttpCall): boolean {
  return call.field('content-type')?.split(';')[0]?.trim().toLowerCase() === MERGE_PATCH_TYPE;
}
