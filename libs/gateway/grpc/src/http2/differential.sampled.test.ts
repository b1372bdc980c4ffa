/**
 * Compares our HTTP/2 and HPACK with `node:http2`, on random and mutated connections. Node must
 * read each request that we accept with the same fields and body. We may refuse more. Where we
 * refuse less, on purpose, `isTolerated` and `isToleratedFrame` say so.
 */
import { createServer, type ServerHttp2Stream } from 'node:http2';
import { Duplex } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { amount, Dice, forSeeds } from '@kvstore/testing';
import { encodeHeaders } from '../hpack/header-encoder.ts';
import { decodeHuffman } from '../hpack/huffman.ts';
import { writeInteger } from '../hpack/integer.ts';
import type { HeaderField } from '../hpack/static-table.ts';
import { Http2Server } from './http2-server.ts';
import { Flag, FrameType } from './protocol.ts';
import { frame, PREFACE, REQUEST, settings, uint32 } from './raw-client.test-support.ts';

interface Request {
  readonly id: number;
  /** Alternating names and values. */
  readonly fields: readonly string[];
  readonly body: string;
}

const GREETING = Buffer.concat([PREFACE, settings()]);
const FRAME_HEAD_BYTES = 9;
const NO_PRIORITY = Buffer.alloc(5);
/** Both servers are fed in memory, so their work takes turns of the event loop, not time. */
const TURNS_MAX = 20;

function integer(value: number, bits: number, pattern: number): Buffer {
  const bytes: number[] = [];
  writeInteger(bytes, value, bits, pattern);
  return Buffer.from(bytes);
}

const raw = (text: string): Buffer =>
  Buffer.concat([integer(text.length, 7, 0), Buffer.from(text, 'latin1')]);

/** Random bits that we accept as a Huffman string. Runs of ones lead to the long codes. */
function huffman(dice: Dice): Buffer {
  for (;;) {
    const bytes = Buffer.from(dice.list(6, () => (dice.oneIn(3) ? 0xff : dice.below(256))));
    try {
      const text = Buffer.alloc(16);
      const length = decodeHuffman(bytes, 0, bytes.length, text);
      if (text.subarray(0, length).some((byte) => byte <= 0x20 || byte === 0x7f)) continue;
      return Buffer.concat([integer(bytes.length, 7, 0x80), bytes]);
    } catch {
      // The padding is invalid, so try again.
    }
  }
}

const huffmanDice = new Dice(0);
const HUFFMAN = Array.from({ length: amount(200, 2_000) }, () => huffman(huffmanDice));

/** Adds an entry that just fits a resized table, or just does not, and refers to it. */
function atTableSize(dice: Dice, head: readonly HeaderField[]): Buffer {
  const length = dice.below(200);
  const size = length + 'x'.length + 32 - (dice.oneIn(3) ? 1 : 0);
  const entry = [integer(0, 6, 0x40), raw('x'), raw('v'.repeat(length))];
  return Buffer.concat([
    integer(size, 5, 0x20),
    encodeHeaders(head),
    ...entry,
    integer(62, 7, 0x80),
  ]);
}

/** Header blocks in every representation. Long values make the dynamic table evict. */
function blocksOf(dice: Dice): () => Buffer {
  const head: HeaderField[] = Object.entries(REQUEST).map(([name, value]) => ({ name, value }));
  let added = 0;
  const earlier: Buffer[] = [];
  const field = (): Buffer[] => {
    const dynamic = 62 + dice.below(Math.max(1, added));
    if (added > 0 && dice.oneIn(3)) return [integer(dynamic, 7, 0x80)];
    // 15 to 61 are the regular names of the static table.
    const name = dice.pick([0, 0, 15 + dice.below(47), added > 0 ? dynamic : 0]);
    const [bits, pattern] = dice.pick([
      [6, 0x40],
      [6, 0x40],
      [4, 0x00],
      [4, 0x10],
    ] as const);
    if (bits === 6) added += 1;
    const long = 'v'.repeat(dice.pick([0, 29, 30, 127, 1_300, 2_013, 4_061, 4_062]));
    const value = dice.oneIn(2)
      ? dice.pick(HUFFMAN)
      : raw(dice.oneIn(3) ? long : `é${dice.below(99)}`);
    return [
      integer(name, bits, pattern),
      ...(name === 0 ? [raw(`x-${dice.below(3)}`)] : []),
      value,
    ];
  };
  return () => {
    // The same bytes may mean something else by now.
    if (earlier.length > 0 && dice.oneIn(3)) return dice.pick(earlier);
    if (dice.oneIn(12)) {
      added = 1;
      return atTableSize(dice, head);
    }
    const resized = dice.oneIn(8) ? [integer(dice.pick([0, 64, 128, 4_096]), 5, 0x20)] : [];
    if (resized.length > 0) added = Math.min(added, 1);
    const isIndexed = added > 0 && dice.oneIn(3);
    const fields = isIndexed ? [integer(62, 7, 0x80)] : dice.list(4, field).flat();
    const block = Buffer.concat([...resized, encodeHeaders(head), ...fields]);
    earlier.push(block);
    return block;
  };
}

/** Requests with padding, priorities, continuations and trailers, between other frames. */
function connectionOf(dice: Dice): Buffer {
  const block = blocksOf(dice);
  const isMutated = dice.oneIn(2);
  const perhaps = (bytes: Buffer): Buffer =>
    isMutated && dice.oneIn(8) ? dice.mutated(bytes) : bytes;
  const padded = (type: number, flags: number, id: number, payload: Buffer): Buffer => {
    if (!dice.oneIn(4)) return frame(type, flags, id, payload);
    const padding = Buffer.alloc(dice.below(4));
    return frame(
      type,
      flags | Flag.padded,
      id,
      Buffer.concat([Buffer.of(padding.length), payload, padding]),
    );
  };
  const headers = (id: number, bytes: Buffer, end: number): Buffer[] => {
    const cut = dice.oneIn(3) ? dice.below(bytes.length + 1) : undefined;
    const priority = Buffer.alloc(dice.oneIn(4) ? 5 : 0);
    const flags =
      end | (cut === undefined ? Flag.endHeaders : 0) | (priority.length && Flag.priority);
    const first = padded(
      FrameType.headers,
      flags,
      id,
      Buffer.concat([priority, bytes.subarray(0, cut)]),
    );
    if (cut === undefined) return [first];
    return [first, frame(FrameType.continuation, Flag.endHeaders, id, bytes.subarray(cut))];
  };
  const other = (id: number): Buffer =>
    dice.pick([
      frame(FrameType.ping, 0, 0, Buffer.alloc(8)),
      frame(FrameType.windowUpdate, 0, dice.pick([0, id]), uint32(1 + dice.below(9))),
      frame(FrameType.priority, 0, id, NO_PRIORITY),
      frame(0x77, dice.below(256), id, dice.bytes(9)),
      settings([1 + dice.below(6), dice.pick([0, 1, 16_384, 16_384, 65_535])]),
      ...(isMutated
        ? [frame(dice.below(11), dice.below(64), dice.pick([0, id]), dice.bytes(9))]
        : []),
    ]);
  const streams = Array.from({ length: 1 + dice.below(8) }, (_, n) => {
    const id = 2 * n + 1;
    const body = dice.list(2, () =>
      dice.oneIn(3) ? other(id) : padded(FrameType.data, 0, id, dice.bytes(9)),
    );
    const end = dice.oneIn(5)
      ? headers(id, encodeHeaders([{ name: 'x-end', value: '1' }]), Flag.endStream)
      : [padded(FrameType.data, Flag.endStream, id, dice.bytes(9))];
    const isEmpty = dice.oneIn(5);
    const head = headers(id, perhaps(block()), isEmpty ? Flag.endStream : 0);
    return { head, rest: isEmpty ? [] : [...body, ...end] };
  });
  const frames = dice.oneIn(2)
    ? streams.flatMap(({ head, rest }) => [...head, ...rest])
    : [...streams.flatMap(({ head }) => head), ...streams.toReversed().flatMap(({ rest }) => rest)];
  return Buffer.concat(frames.map(perhaps));
}

function framesIn(bytes: Buffer): Buffer[] {
  const frames: Buffer[] = [];
  for (let at = 0; at + FRAME_HEAD_BYTES <= bytes.length; at += frames.at(-1)?.length ?? 0) {
    frames.push(bytes.subarray(at, at + FRAME_HEAD_BYTES + bytes.readUIntBE(at, 3)));
  }
  return frames;
}

function socketOf(written: Buffer[] = []): Duplex {
  return new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _encoding, done) => {
      written.push(Buffer.from(chunk));
      done();
    },
  });
}

/** Our server. It answers nothing. */
function ourSide() {
  const taken: Request[] = [];
  const written: Buffer[] = [];
  let hasRefused = false;
  const server = new Http2Server({
    interpretHeaders: (fields) => fields.flatMap(({ name, value }) => [name, value]),
    encodeRefusal: () => {
      hasRefused = true;
      return Buffer.of(0x88);
    },
    open: ({ id }, fields) => {
      let body = '';
      return {
        hasRequestTimeLimit: false,
        data: (bytes, start, end) => (body += bytes.toString('hex', start, end)),
        onRequestEnd: () => taken.push({ id, fields: fields as string[], body }),
        onReset: () => false,
        onServerClose: () => undefined,
        onSendRoom: () => undefined,
      };
    },
  });
  const socket = socketOf(written);
  server.accept(socket);
  socket.emit('data', GREETING);
  const isReset = (each: Buffer): boolean => each[3] === FrameType.rstStream;
  return {
    socket,
    taken,
    hasRefused: () => hasRefused || framesIn(Buffer.concat(written)).some(isReset),
  };
}

function nodeSide() {
  const taken = new Map<number, Request>();
  const server = createServer({ strictFieldWhitespaceValidation: false });
  server.on('stream', (stream: ServerHttp2Stream, _headers, _flags, fields: string[]) => {
    const id = stream.id as number;
    let body = '';
    stream.on('error', () => undefined);
    stream.on('data', (chunk: Buffer) => (body += chunk.toString('hex')));
    stream.on('end', () => stream.closed || taken.set(id, { id, fields, body }));
  });
  const socket = socketOf();
  server.emit('connection', socket);
  socket.push(GREETING);
  return { socket, taken };
}

/**
 * Node checks the syntax of more fields. We compare method and path with those that we serve, read
 * neither scheme nor authority, and allow in a value what RFC 9113 does.
 */
function isTolerated({ fields }: Request): boolean {
  const valueOf = (name: string): string | undefined => fields[fields.indexOf(name) + 1];
  const hasUsualHead = Object.entries(REQUEST).every(
    ([name, value]) => !name.startsWith(':') || valueOf(name) === value,
  );
  const lengths = fields.filter((each) => each === 'content-length').length;
  return (
    !hasUsualHead ||
    lengths > 1 ||
    fields.includes('host') ||
    /[^\t -~\x80-\xff]/.test(fields.join(''))
  );
}

/** Frames and priorities that say nothing about a request. We ignore them, and Node may refuse them. */
function isToleratedFrame(bytes: Buffer): boolean {
  const [type, flags = 0] = bytes.subarray(3);
  const has = (flag: number): boolean => (flags & flag) !== 0;
  const payload = bytes.subarray(FRAME_HEAD_BYTES);
  switch (type) {
    case FrameType.ping:
    case FrameType.settings:
      return has(Flag.ack);
    case FrameType.priority:
      return !payload.equals(NO_PRIORITY);
    case FrameType.headers:
      return (
        has(Flag.priority) && payload.subarray(has(Flag.padded) ? 1 : 0).indexOf(NO_PRIORITY) !== 0
      );
    default:
      return type === FrameType.goaway || type === FrameType.rstStream;
  }
}

const trimmed = (request: Request | undefined): Request | undefined =>
  request && {
    ...request,
    fields: request.fields.map((each) => each.replaceAll(/^[ \t]+|[ \t]+$/g, '')),
  };

/** Returns the number of requests that both have read. */
async function compare(dice: Dice): Promise<number> {
  const [ours, node] = [ourSide(), nodeSide()];
  const sent: string[] = [];
  let compared = 0;
  let isNodeExcused = false;
  try {
    for (const bytes of framesIn(connectionOf(dice))) {
      isNodeExcused ||= isToleratedFrame(bytes);
      const cut = dice.below(bytes.length);
      for (const piece of [bytes.subarray(0, cut), bytes.subarray(cut)])
        ours.socket.emit('data', piece);
      node.socket.push(Buffer.from(bytes));
      sent.push(bytes.toString('hex', 0, 200));
      const request = ours.taken.pop();
      if (request === undefined) continue;
      for (let turns = 0; turns < TURNS_MAX && !node.taken.has(request.id); turns++) await turn();
      // Node ends the connection for some errors for which we reset only their stream.
      isNodeExcused ||= ours.hasRefused();
      if (isTolerated(request) || (isNodeExcused && !node.taken.has(request.id))) break;
      expect({ sent, request }).toEqual({ sent, request: trimmed(node.taken.get(request.id)) });
      compared += 1;
    }
  } finally {
    ours.socket.destroy();
    node.socket.destroy();
  }
  return compared;
}

test('node:http2 reads every request that we accept in the same way', async () => {
  const seeds = amount(400, 3_000);
  let compared = 0;
  await forSeeds(seeds, async (dice) => (compared += await compare(dice)));
  expect(compared).toBeGreaterThan(seeds);
});
