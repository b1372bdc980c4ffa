/**
 * A header block that continues in CONTINUATION frames (RFC 9113, section 6.10). Its size and the
 * number of its frames are limited. No other frame may come in between.
 */
import type { HeaderList } from '../hpack/header-decoder.ts';
import type { SplitBlock } from '../hpack/split-block.ts';
import type { Http2Limits } from './limits.ts';
import { ConnectionError, ErrorCode } from './protocol.ts';

export class HeaderBlock {
  readonly #limits: Pick<Http2Limits, 'headerBlockBytesMax' | 'continuationsMax'>;
  /** Decodes the header fields as the parts of the block arrive. */
  readonly #fields: SplitBlock;
  #streamId = 0;
  #endStream = false;
  #continuationCount = 0;
  #length = 0;

  constructor(
    limits: Pick<Http2Limits, 'headerBlockBytesMax' | 'continuationsMax'>,
    fields: SplitBlock,
  ) {
    this.#limits = limits;
    this.#fields = fields;
  }

  /** The stream whose block is incomplete, or 0. */
  get streamId(): number {
    return this.#streamId;
  }

  get endStream(): boolean {
    return this.#endStream;
  }

  /** Starts a block with the part from its HEADERS frame. */
  begin(streamId: number, endStream: boolean, part: Buffer): void {
    this.#streamId = streamId;
    this.#endStream = endStream;
    this.#continuationCount = 0;
    this.#length = 0;
    this.#fields.begin();
    this.#decodePart(part);
  }

  /** Adds the part from a CONTINUATION frame. */
  add(streamId: number, part: Buffer): void {
    if (streamId !== this.#streamId) {
      throw new ConnectionError(
        ErrorCode.protocolError,
        'CONTINUATION without an open header block',
      );
    }
    if (++this.#continuationCount > this.#limits.continuationsMax) {
      throw new ConnectionError(ErrorCode.enhanceYourCalm, 'too many CONTINUATION frames');
    }
    this.#decodePart(part);
  }

  /** Returns the whole list and ends the block. */
  finish(): HeaderList {
    this.#streamId = 0;
    return this.#fields.finish();
  }

  #decodePart(part: Buffer): void {
    this.#length += part.length;
    if (this.#length > this.#limits.headerBlockBytesMax) {
      throw new ConnectionError(ErrorCode.enhanceYourCalm, 'a header block that is too large');
    }
    this.#fields.add(part);
  }
}
