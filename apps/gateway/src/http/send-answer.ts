/**
 * Sends answers within their memory budget, through Fastify or the hot edge (the fast path that
 * bypasses Fastify). A small answer is written at once. For any other, these functions return a
 * promise that resolves when the socket has accepted the whole answer, whose memory stays reserved
 * until then.
 *
 * A JSON document is encoded in pieces, and its `Content-Length` must be known first:
 *   - A document of one short piece is sent like any bytes.
 *   - A medium one is measured, and its pieces are kept for sending, if there is memory for them.
 *   - A large one would take too much memory as a whole. So it is encoded twice: first to measure
 *     it, and again piece by piece, as fast as the client reads.
 *
 * All but the smallest answers reserve memory from one budget. One part of the budget is shared.
 * The rest is available to only one growing answer at a time. An answer calls
 * `memory.finishGrowing()` when it needs no more, so that another answer can grow.
 */
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { PIECE_BYTES_MAX, PIECE_BYTES_MIN } from '@kvstore/api';
import { orThrow } from '@kvstore/contract';
import type { AnswerMemory } from '@kvstore/service';
import type { KeyExchange } from './keys/key-exchange.ts';
import { ownTurn } from './own-turn.ts';

interface Head {
  readonly status: number;
  /** Whole header lines. */
  readonly fields: string;
}

interface JsonAnswer extends Head {
  /** Yields the same pieces at each call. */
  readonly pieces: () => Generator<Buffer>;
  /** Whether the request was a write. The answer to a write is never refused for lack of memory. */
  readonly isWrite: boolean;
}

interface Resources {
  readonly memory: AnswerMemory;
  readonly timeoutMs: number;
}

/** The hot edge joins pipelined answers up to this size into one socket write. */
const COALESCED_BYTES_MAX = 8 * 1024;
/**
 * A document up to this fraction of `answerBytesMax` is kept in memory after measuring, which saves
 * the second encoding.
 */
const KEPT_FRACTION = 1 / 32;

/** The caller has reserved the body's size in `memory`. */
export function sendBytes(
  exchange: KeyExchange,
  { status, fields }: Head,
  body: Uint8Array,
  memory: AnswerMemory,
): Promise<void> | void {
  // `isCounted` is false for an answer that is too small to count against the budget.
  if (!memory.isCounted || canWriteImmediately(exchange, body))
    return exchange.respond(status, fields, body);
  memory.finishGrowing();
  return exchange.respondParts(status, fields, {
    kind: 'value',
    bytes: body.length,
    parts: slicesOf([body]),
  });
}

/**
 * The caller has reserved the document's source data in `memory`. Throws `FailureException` before
 * anything is sent.
 */
export function sendJson(
  exchange: KeyExchange,
  answer: JsonAnswer,
  resources: Resources,
): Promise<void> | void {
  const { memory } = resources;
  const pieces = answer.pieces();
  const firstPiece = pieces.next().value as Buffer;
  // Only the last piece can be this short, so `firstPiece` is the whole document.
  if (firstPiece.length < PIECE_BYTES_MIN) {
    memory.growTo(firstPiece.length);
    return sendBytes(exchange, answer, firstPiece, memory);
  }
  // Sending in pieces needs memory for one piece.
  if (answer.isWrite) {
    memory.forceReserve(PIECE_BYTES_MAX);
  } else {
    const isReserved = memory.tryReserve(PIECE_BYTES_MAX);
    // A waiting answer must not hold `firstPiece`, so encoding starts over after the wait.
    if (!isReserved) return sendWhenReserved(exchange, answer, resources);
  }
  return sendInPieces(
    exchange,
    answer,
    memory,
    measureDocument(exchange, pieces, memory, [firstPiece]),
  );
}

async function sendWhenReserved(
  exchange: KeyExchange,
  answer: JsonAnswer,
  { memory, timeoutMs }: Resources,
): Promise<void> {
  const remainingMs = exchange.arrivedMs + timeoutMs - performance.now();
  orThrow(await memory.reserve(PIECE_BYTES_MAX, remainingMs));
  await sendInPieces(
    exchange,
    answer,
    memory,
    measureDocument(exchange, answer.pieces(), memory, []),
  );
}

interface Measured {
  readonly bytes: number;
  /** Undefined if the pieces were dropped, and must be encoded again. */
  readonly keptPieces: Buffer[] | undefined;
}

/**
 * Encodes the remaining pieces to find the total length, and keeps them if they fit in memory.
 * `keptPieces` starts with the pieces already encoded.
 */
async function measureDocument(
  { socket }: KeyExchange,
  remainingPieces: Iterable<Buffer>,
  memory: AnswerMemory,
  keptPieces: Buffer[],
): Promise<Measured> {
  const keptBytesMax = memory.budget.answerBytesMax * KEPT_FRACTION;
  const reservedBefore = memory.bytes;
  let bytes = keptPieces.reduce((sum, piece) => sum + piece.length, 0);
  let isKeeping = true;
  for (const piece of remainingPieces) {
    bytes += piece.length;
    if (isKeeping) {
      const isReserved = bytes <= keptBytesMax && memory.tryReserve(piece.length);
      if (isReserved) {
        keptPieces.push(piece);
      } else {
        // The document is too large to keep. Drop its pieces, and only count bytes from here on.
        isKeeping = false;
        keptPieces.length = 0;
        memory.release(memory.bytes - reservedBefore);
        memory.finishGrowing();
      }
    }
    // Let other requests run. Answers whose pieces are not kept queue up in `ownTurn`, which
    // resumes only one of them per event loop turn.
    if (piece.length >= PIECE_BYTES_MIN) await (isKeeping ? yieldToEventLoop() : ownTurn());
    // The client has disconnected, so the length is not needed.
    if (socket.destroyed) break;
  }
  return { bytes, keptPieces: isKeeping ? keptPieces : undefined };
}

async function sendInPieces(
  exchange: KeyExchange,
  { status, fields, pieces }: JsonAnswer,
  memory: AnswerMemory,
  measuring: Promise<Measured>,
): Promise<void> {
  const { bytes, keptPieces } = await measuring;
  memory.finishGrowing();
  const parts = keptPieces === undefined ? onePiecePerTurn(pieces()) : slicesOf(keptPieces);
  await exchange.respondParts(status, fields, { kind: 'value', bytes, parts });
}

function canWriteImmediately({ socket }: KeyExchange, body: Uint8Array): boolean {
  return body.length <= COALESCED_BYTES_MAX && socket.writableLength === 0;
}

/**
 * Splits buffers, so that a slow client can read each part within the stall timeout. Empties the
 * list: a request that has waited is in V8's old generation, and would keep the buffers until a full
 * garbage collection.
 */
async function* slicesOf(buffers: Uint8Array[]): AsyncGenerator<Uint8Array> {
  for (let buffer = buffers.shift(); buffer !== undefined; buffer = buffers.shift()) {
    for (let at = 0; at < buffer.length; at += PIECE_BYTES_MAX)
      yield buffer.subarray(at, at + PIECE_BYTES_MAX);
  }
}

/** Lets other requests run after each piece, even if the client never makes the writer wait. */
async function* onePiecePerTurn(pieces: Iterable<Buffer>): AsyncGenerator<Buffer> {
  for (const piece of pieces) {
    yield piece;
    await ownTurn();
  }
}
