/** The system keys of indexes: the state of each index, and the progress of removing the rows of a dropped one. */
import { asciiTextLength, Space, System, systemKey, writeAsciiText } from '@kvstore/state-machine';

export function indexStateKey(namespace: string, name: string): Uint8Array {
  // Layout: 0 (the system space) · the kind of system key · namespace · name.
  const bytes = new Uint8Array(2 + asciiTextLength(namespace) + asciiTextLength(name));
  bytes[1] = System.indexState;
  writeAsciiText(bytes, writeAsciiText(bytes, 2, namespace), name);
  return bytes;
}

export function droppedRowsKey(id: number): Uint8Array {
  return systemKey(System.droppedRows, id);
}

export const DROPPED_ROWS = {
  from: droppedRowsKey(0),
  to: Uint8Array.of(Space.system, System.droppedRows + 1),
} as const;
