/**
 * The store keeps internal data, such as index rows, under keys in reserved namespaces, which
 * clients cannot read. These keys use the ordinary record format, but need few of its fields.
 */
import type { LogTimeMs, Revision } from '@kvstore/std';
import type { Scratch } from './scratch.ts';
import { encodeValueRecord } from './stored-record.ts';

const NO_TIME = 0 as LogTimeMs;
const NO_REVISION = 0 as Revision;

/** Encodes a record whose remaining fields are zero or empty, which compresses well. */
export function encodeBareRecord(
  modRevision: Revision,
  updatedAt: LogTimeMs,
  value: Uint8Array,
  scratch?: Scratch,
): Uint8Array {
  return encodeValueRecord(
    {
      modRevision,
      createRevision: NO_REVISION,
      version: 0,
      createdAt: NO_TIME,
      updatedAt,
      expiresAt: undefined,
      contentType: '',
      tags: [],
      value,
    },
    scratch,
  );
}
