/**
 * Content codings (RFC 9110, 8.4.1). A value that is sent compressed is stored that way, with the
 * name of its coding. Clients that accept the coding get the stored bytes, others get it
 * decompressed.
 */
import {
  CONTENT_CODINGS,
  decompressParts,
  failure,
  FailureException,
  isContentCoding,
  joinUpTo,
  refuse,
} from '@kvstore/contract';
import type { KvEntry } from '@kvstore/cluster-client';
import { sizeOf } from '@kvstore/service';
import { acceptsToken } from './accept.ts';

const DECOMPRESSED_BYTES_MAX = 4 * 1024 * 1024;
const TOO_LARGE = 'is larger than 4 MiB when decompressed';
/**
 * Limits the zstd frames in a value. Each frame costs a thread pool task, and empty frames would
 * never reach the size limit.
 */
const ZSTD_FRAMES_MAX = 1_024;

/** The coding of a new value, from `Content-Encoding`. Undefined if it is not compressed. */
export function codingOf(field: string | undefined): string | undefined {
  if (field === undefined) return undefined;
  const name = field.trim().toLowerCase();
  if (name === 'identity') return undefined;
  const coding = name === 'x-gzip' ? 'gzip' : name;
  if (isContentCoding(coding)) return coding;
  refuse(`Content-Encoding must be one of ${CONTENT_CODINGS.join(', ')} and identity.`);
}

/** For a body that is a JSON request, and not a value. Such a body must not be compressed. */
export function refuseCoding(field: string | undefined): void {
  if (field === undefined || field.toLowerCase() === 'identity') return;
  refuse('Content-Encoding is not supported: send the JSON uncompressed.');
}

/**
 * Whether a client with this `Accept-Encoding` needs the value decompressed. Throws
 * `FailureException` if even the compressed size exceeds the limit for that. The decompressed size
 * is checked later, by `decompressedFor`.
 */
export function needsDecompression(accepted: string | undefined, entry: KvEntry): boolean {
  const { contentEncoding: coding } = entry;
  if (coding === undefined || acceptsToken(accepted, coding)) return false;
  if (sizeOf(entry) > DECOMPRESSED_BYTES_MAX) throw notOffered(coding, TOO_LARGE);
  return true;
}

/**
 * Returns the entry, decompressed unless `accepted` (the `Accept-Encoding` header) allows its
 * coding. A missing header allows no coding.
 */
export async function decompressedFor(
  accepted: string | undefined,
  entry: KvEntry,
): Promise<KvEntry> {
  const { contentEncoding: coding, ...plain } = entry;
  if (coding === undefined || acceptsToken(accepted, coding)) return entry;
  if (!isContentCoding(coding)) throw notOffered(coding, 'is compressed in an unknown way');
  let frames = 0;
  const afterFrame = (): void => {
    if (++frames > ZSTD_FRAMES_MAX) throw new Error('too many frames');
  };
  const parts = decompressParts(coding, entry.value, { afterFrame });
  const value = await joinUpTo(parts, DECOMPRESSED_BYTES_MAX).catch(() => {
    throw notOffered(coding, 'cannot be decompressed');
  });
  if (value === undefined) throw notOffered(coding, TOO_LARGE);
  return { ...plain, value };
}

function notOffered(coding: string, why: string): FailureException {
  const detail = `The value ${why}: with Accept-Encoding: ${coding} it is sent as it was stored.`;
  return new FailureException(failure('NOT_ACCEPTABLE', detail));
}
