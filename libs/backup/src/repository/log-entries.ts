/**
 * Encodes and decodes a piece of the archived log: a sequence of u32 length · entry
 * (`encodeEntry`). Pieces can be merged by concatenation.
 */
import { decodeEntry, encodeEntry, Limits, type LogEntry } from '@kvstore/contract';
import { ByteReader, ByteWriter, DecodeError } from '@kvstore/std';
import { damaged } from '../objects/damage.ts';

const LENGTH_BYTES = 4;
/** Upper bound on the size of an entry without its body. */
const OVERHEAD_BYTES_MAX = 1024;

export async function* encodeEntries(
  entries: Iterable<LogEntry>,
): AsyncGenerator<Uint8Array, void, undefined> {
  for (const entry of entries) {
    const writer = new ByteWriter(64 + entry.body.length).u32(0);
    encodeEntry(writer, entry);
    writer.patchU32(0, writer.length - LENGTH_BYTES);
    yield writer.finish();
  }
}

/** `path` is used in error messages. Throws `BackupError` DAMAGED. */
export async function* decodeEntries(
  parts: AsyncIterable<Uint8Array>,
  path: string,
): AsyncGenerator<LogEntry, void, undefined> {
  let rest = Buffer.alloc(0);
  for await (const part of parts) {
    rest = rest.length === 0 ? Buffer.from(part) : Buffer.concat([rest, part]);
    while (rest.length >= LENGTH_BYTES) {
      const length = rest.readUInt32BE();
      if (length > Limits.entryBytesMax + OVERHEAD_BYTES_MAX)
        throw damaged(path, 'has an invalid entry length');
      const end = LENGTH_BYTES + length;
      if (rest.length < end) break;
      yield entryOf(rest.subarray(LENGTH_BYTES, end), path);
      rest = rest.subarray(end);
    }
  }
  if (rest.length > 0) throw damaged(path, 'ends in the middle of an entry');
}

function entryOf(bytes: Uint8Array, path: string): LogEntry {
  try {
    const reader = new ByteReader(bytes);
    const entry = decodeEntry(reader);
    reader.end();
    return entry;
  } catch (error) {
    if (error instanceof DecodeError)
      throw damaged(path, 'has an entry that cannot be read', error);
    throw error;
  }
}
