/**
 * Unwraps the data keys of a log, as the first step of opening the log. This step writes nothing.
 * So a missing or wrong master key is reported before recovery could truncate or repair any file.
 * Files that cannot be read are skipped: recovery deals with them.
 */
import { type Keyring, unwrapDataKeys, type WrappedKey } from '@kvstore/encryption';
import type { Disk } from '@kvstore/std';
import { BASE_FILE_BYTES, LOG_BASE_FILE, peekLogBase } from './log-base-file.ts';
import type { OpenedKeys } from './log-cipher.ts';
import {
  decodeHeader,
  firstSequenceOf,
  isSegmentName,
  SEGMENT_HEADER_BYTES,
} from './segment-header.ts';
import { joinPath } from './slot-file.ts';

interface LogFolder {
  readonly disk: Disk;
  readonly directory: string;
  /** Names the cluster and the Raft group that own the log. */
  readonly label: string;
  readonly keyring?: Keyring | undefined;
}

/**
 * Unwraps the data keys of the log, whose files are listed in `names`. An encrypted file stores its
 * wrapped key in its encryption header. Rejects with `KeyUnavailableError`.
 */
export async function openLogKeys(
  { disk, directory, label, keyring }: LogFolder,
  names: readonly string[],
): Promise<OpenedKeys> {
  // The sizes are only for the error message, which says how much data needs a missing master key.
  const files: { key: WrappedKey; bytes: number }[] = [];
  // The base file records where a compacted log begins.
  const base = names.includes(LOG_BASE_FILE)
    ? await peekLogBase(disk, directory, label)
    : undefined;
  if (base?.encryption !== undefined)
    files.push({ key: base.encryption.key, bytes: BASE_FILE_BYTES });
  for (const name of names.filter(isSegmentName)) {
    // Skip segments before the log's first record. They are left over from a compaction that a
    // crash interrupted.
    if (firstSequenceOf(name) < (base?.firstSequence ?? 0)) continue;
    const file = await disk.open(joinPath(directory, name));
    try {
      const decoded = decodeHeader(await file.read(0, SEGMENT_HEADER_BYTES));
      if (decoded.kind !== 'header' || decoded.header.label !== label) continue;
      const { encryption, segmentBytes } = decoded.header;
      if (encryption !== undefined) files.push({ key: encryption.key, bytes: segmentBytes });
    } finally {
      await file.close();
    }
  }
  return unwrapDataKeys(keyring, files);
}
