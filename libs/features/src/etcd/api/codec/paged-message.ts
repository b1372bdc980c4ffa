/**
 * A response that is too large for memory is sent as a list of pieces. A piece is either encoded
 * bytes, or `PagedRows`: rows that are read from the store only when it is their turn to be sent.
 */
import { KeyValue } from '../messages.ts';
import type { LargeRow, MaybePaged, PagedRows } from '../paged-rows.ts';
import type { Slot } from './layout.ts';

export type Piece = Buffer | RowsPiece;

interface RowsPiece {
  readonly rows: PagedRows;
  encode(page: readonly KeyValue[], isFirst: boolean): Buffer;
  encodeLarge(large: LargeRow, isFirst: boolean): AsyncIterable<Uint8Array>;
}

/**
 * Returns the message's paged rows if there are any and `slot` is the `KeyValue` field in which
 * they are sent. A slot describes one field of a message, and `slot.of` is the layout of its nested
 * message.
 */
export function pagedRowsOf({ paged }: MaybePaged, slot: Slot): PagedRows | undefined {
  return slot.of?.schema === KeyValue && paged?.protobufBytes !== 0 ? paged : undefined;
}

/** Yields the encoded response, reading rows page by page. Throws `FailureException`. */
export async function* partsOf(pieces: readonly Piece[]): AsyncGenerator<Uint8Array> {
  for (const piece of pieces) {
    if (Buffer.isBuffer(piece)) {
      if (piece.length > 0) yield piece;
      continue;
    }
    let isFirst = true;
    for await (const page of piece.rows.pages()) {
      if ('parts' in page) yield* piece.encodeLarge(page, isFirst);
      else yield piece.encode(page, isFirst);
      isFirst = false;
    }
  }
}
