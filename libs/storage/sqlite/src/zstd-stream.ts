/**
 * Node.js has no public zstd call that is synchronous and keeps its context. So the encoder and the
 * decoder use the handle of a stream, as `zstdCompressSync` does. That makes puts of 2 KB on three
 * nodes 1.16 times as fast as the public calls do (`bench compare`, median of three rounds).
 */
import { constants } from 'node:zlib';

interface StreamInternals {
  readonly _handle: {
    writeSync(
      ...args: [flush: number, Uint8Array, number, number, Uint8Array, number, number]
    ): void;
  };
  /** After a write: the unused bytes of the output, and the unread bytes of the input. */
  readonly _writeState: Uint32Array;
}

const FAILED = 0xffff_ffff;

/**
 * Passes one whole frame, or the whole content of one, through a zstd stream. Returns the number of
 * bytes written to `output`, or undefined if the stream has failed or left input unread.
 */
export function runStream(
  stream: object,
  input: Uint8Array,
  output: Uint8Array,
): number | undefined {
  const { _handle: handle, _writeState: state } = stream as StreamInternals;
  // A failed write leaves the state as it is.
  state[1] = FAILED;
  handle.writeSync(constants.ZSTD_e_end, input, 0, input.length, output, 0, output.length);
  return state[1] === 0 ? output.length - (state[0] as number) : undefined;
}
