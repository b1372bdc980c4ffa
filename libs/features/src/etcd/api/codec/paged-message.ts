/**
 * A response that is too large for memory is sent as a list of pieces. A piece is either encoded
 * bytes, or `PagedRows`: rows that are read from the store only when it is their turn to be sent.
 */
import { KeyValue } from '../messages.ts';
import type { LargeRow, MaybePaged, PagedRows } from '../paged-rows.ts';
import type { FieldLayout } from './layout.ts';

export type Piece = Buffer | RowsPiece;

interface RowsPiece {
  readonly rows: PagedRows;
  /** `isFirst` is true for the piece's first page. In JSON, every later page must begin with a comma. */
  encode(page: readonly KeyValue[], isFirst: boolean): Buffer;
  /** Encodes a single row whose value is read and sent in chunks. */
  encodeLarge(large: LargeRow, isFirst: boolean): AsyncIterable<Uint8Array>;
}

/** Returns the message's paged rows, if it has any and `field` is the field that holds rows. */
export function pagedRowsOf({ paged }: MaybePaged, field: FieldLayout): PagedRows | undefined {
  const holdsRows = field.nestedLayout?.schema === KeyValue;
  if (!holdsRows || paged === undefined) return undefined;
  const isEmpty = paged.protobufBytes === 0;
  return isEmpty ? undefined : paged;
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
      // A page is either one `LargeRow`, which has `parts`, or an array of ordinary rows.
      if ('parts' in page) yield* piece.encodeLarge(page, isFirst);
      else yield piece.encode(page, isFirst);
      isFirst = false;
    }
  }
}
