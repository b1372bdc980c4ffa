/**
 * Builds a segment file in memory from a memtable. This is synchronous and slow (a third of a
 * second for 41 MB), so it runs in the worker thread. The work pauses regularly (`DutyCycle`), so
 * that other threads find a free core.
 *
 * There are two formats. `SegmentFiles` builds the current one, so most of the code here is for
 * format 1, which is built as an in-memory SQLite database.
 */
import {
  Memtable,
  writeSegment,
  type SegmentOptions,
  type SegmentProperties,
  type SegmentSink,
  type SharedMemtable,
} from '@kvstore/lsm';
import { assert, InvariantError } from '@kvstore/std';
import { openConnection, type Connection } from './driver.ts';
import { DutyCycle } from './duty-cycle.ts';
import type { FilePiece } from './segment-blob-writer.ts';
import { withSha256, SegmentFiles, type BuiltSegment } from './segment-files.ts';
import { SEGMENT_SCHEMA } from './segment-schema.ts';

const PIECE_BYTES = 1024 * 1024;

/**
 * Returns the built files. Format 1 gives a single file. The current format may add value files,
 * which hold large values.
 *
 * `workControlMemory` is the shared memory of a `WorkControl`, through which the main thread can turn off the
 * pauses or cancel the work. With `secret`, the files are encrypted.
 */
export function buildSegment(
  memtable: SharedMemtable,
  options: SegmentOptions,
  workControlMemory: SharedArrayBuffer,
  secret: Uint8Array | undefined,
): readonly BuiltSegment[] {
  const duty = new DutyCycle(workControlMemory);
  if (options.formatVersion === 1) {
    assert(secret === undefined, 'a format 1 segment must not be encrypted');
    const { properties, file } = buildDatabase(memtable, options, duty);
    return [{ properties, ...withSha256(copyToPieces(file, duty), duty) }];
  }
  const files = new SegmentFiles(options, duty, secret);
  return files.finish(writeSegment(new Memtable(memtable), options, files));
}

/**
 * Builds a format 1 segment as an in-memory SQLite database. The database and the serialized `file`
 * are two copies of the segment. The database is closed before this returns, so that `copyToPieces`
 * does not add a third.
 */
function buildDatabase(
  memtable: SharedMemtable,
  options: SegmentOptions,
  duty: DutyCycle,
): { readonly properties: SegmentProperties; readonly file: Uint8Array } {
  const connection = openConnection(':memory:');
  try {
    connection.exec(SEGMENT_SCHEMA);
    connection.exec('BEGIN');
    const [properties] = writeSegment(new Memtable(memtable), options, {
      segment: rowSink(connection, duty),
      createValueWriter: () => {
        throw new InvariantError('format 1 has no value files');
      },
    }) as readonly [SegmentProperties];
    connection.exec('COMMIT');
    return { properties, file: connection.serialize() };
  } finally {
    connection.close();
  }
}

/** Copies the file into transferable memory. */
function copyToPieces(file: Uint8Array, duty: DutyCycle): readonly FilePiece[] {
  const pieces: FilePiece[] = [];
  for (let at = 0; at < file.length; at += PIECE_BYTES) {
    pieces.push(new Uint8Array(file.subarray(at, at + PIECE_BYTES)));
    duty.pauseIfDue();
  }
  return pieces;
}

function rowSink(connection: Connection, duty: DutyCycle): SegmentSink {
  const insertBlock = connection.prepare(
    'INSERT INTO block (id, checksum, bytes) VALUES (?, ?, ?)',
  );
  const insertPart = connection.prepare('INSERT INTO part (id, checksum, bytes) VALUES (?, ?, ?)');
  return {
    addBlock: (number, bytes, checksum) => {
      insertBlock.run(number, checksum, bytes);
      duty.pauseIfDue();
    },
    addPart: (part, bytes, checksum) => void insertPart.run(part, checksum, bytes),
  };
}
