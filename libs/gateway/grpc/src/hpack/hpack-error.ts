/**
 * A header block cannot be decoded. The content of the table is then unknown, so the connection
 * must end.
 */
export class HpackError extends Error {
  override readonly name = 'HpackError';
  readonly code = 'COMPRESSION_ERROR';
}

/**
 * A field ends after the available bytes. This is an error only if the block has no further part.
 */
export class BlockEndsError extends HpackError {}
