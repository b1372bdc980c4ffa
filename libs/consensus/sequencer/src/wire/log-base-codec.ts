/**
 * The binary encoding of a compacted log's base, on disk and on the wire.
 *
 * The note is the header of the last entry that was compacted away. The next leader needs it to
 * continue that entry's log time and epoch. Decoding throws `DecodeError`.
 */
import type { EntryHeader } from '@kvstore/contract';
import type { LogBase } from '@kvstore/raft';
import { converted, copied, Field, type Layout, struct } from '@kvstore/std';
import { decodeConfiguration, encodeConfiguration } from './configuration-codec.ts';

const NOTE: Layout<EntryHeader> = struct({ stamp: Field.logTime, epoch: Field.u32 });

const LOG_BASE: Layout<LogBase> = struct({
  position: Field.logPosition,
  configuration: converted(Field.bytes16, {
    fromStored: decodeConfiguration,
    toStored: encodeConfiguration,
  }),
  note: converted(copied(Field.bytes16), { fromStored: validNote, toStored: (note) => note }),
});

export const { write: encodeLogBase, read: decodeLogBase } = LOG_BASE;
export const { encode: encodeBaseNote, decode: decodeBaseNote } = NOTE;

/** The Raft core keeps the note as bytes, so it is decoded only to reject a malformed one. */
function validNote(note: Uint8Array): Uint8Array {
  NOTE.decode(note);
  return note;
}
