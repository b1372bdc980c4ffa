/**
 * The system keys (the state machine's internal records) of indexes: the state of each index, and
 * the progress of removing the rows of a dropped one.
 */
import { asciiTextLength, Space, System, systemKey, writeAsciiText } from '@kvstore/state-machine';

export function indexStateKey(namespace: string, name: string): Uint8Array {
  // Layout: u8 space · u8 kind of system key · namespace · name.
  const bytes = new Uint8Array(2 + asciiTextLength(namespace) + asciiTextLength(name));
  bytes[0] = Space.system;
  bytes[1] = System.indexState;
  const nameAt = writeAsciiText(bytes, 2, namespace);
  writeAsciiText(bytes, nameAt, name);
  return bytes;
}

export function droppedRowsKey(id: number): Uint8Array {
  return systemKey(System.droppedRows, id);
}

/** The range that contains every `droppedRowsKey`. */
export const DROPPED_ROWS = {
  from: droppedRowsKey(0),
  to: Uint8Array.of(Space.system, System.droppedRows + 1),
} as const;
