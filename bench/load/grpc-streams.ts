/**
 * Unary gRPC load on many keys, with every answer checked. h2load repeats one request, and a gRPC
 * library costs more than the server that it would measure. So this writes HTTP/2 frames itself.
 * It understands only small answers of KVStore, without TLS.
 */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { OK_TRAILERS, PREFIX_BYTES } from '../../libs/gateway/grpc/src/grpc/response.ts';
import { writeFrameHead } from '../../libs/gateway/grpc/src/http2/output.ts';
import {
  Flag,
  FRAME_HEAD_BYTES,
  FrameType,
  WINDOW_DEFAULT,
  WINDOW_MAX,
} from '../../libs/gateway/grpc/src/http2/protocol.ts';
import { percentiles } from '../measure/statistics.ts';
import type { LoadResult } from './load.ts';

export interface CheckedCall {
  readonly request: Buffer;
  /** The call succeeds if its status is OK, and its reply contains all of these. */
  readonly expected: readonly Buffer[];
}

export interface GrpcLoad {
  /** `address:port` */
  readonly address: string;
  readonly path: string;
  readonly connections: number;
  /** The calls in flight on each connection. */
  readonly streams: number;
  /** Returns undefined to end the load. */
  readonly nextCall: () => CheckedCall | undefined;
}

interface Tally {
  succeeded: number;
  errors: number;
  readonly latenciesMs: number[];
}

interface OpenCall {
  readonly call: CheckedCall;
  readonly sentMs: number;
  hasExpectedReply: boolean;
}

const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
const LATENCY_SAMPLE = 16;
const NOTHING = Buffer.alloc(0);
/** Entries of HPACK's static table (RFC 7541, appendix A): `:method: POST` and `:scheme: http`. */
const POST_OVER_HTTP = [0x83, 0x86];
/** The same request's other four fields, once they are in the dynamic table. */
const REPEATED_HEADERS = Buffer.from([...POST_OVER_HTTP, 0xc1, 0xc0, 0xbf, 0xbe]);

/** Resolves when the last answer has arrived. Rejects if a connection fails. */
export async function runGrpcStreams(load: GrpcLoad): Promise<LoadResult> {
  const tally: Tally = { succeeded: 0, errors: 0, latenciesMs: [] };
  const beganMs = performance.now();
  await Promise.all(
    Array.from({ length: load.connections }, () => new Connection(load, tally).run()),
  );
  const { succeeded, errors, latenciesMs } = tally;
  const perSecond = (1_000 * succeeded) / (performance.now() - beganMs);
  return { succeeded, errors, perSecond, latencyMs: percentiles(latenciesMs) };
}

class Connection {
  readonly #load: GrpcLoad;
  readonly #tally: Tally;
  readonly #socket: Socket;
  readonly #open = new Map<number, OpenCall>();
  #unparsed: Buffer = NOTHING;
  #nextId = 1;

  constructor(load: GrpcLoad, tally: Tally) {
    this.#load = load;
    this.#tally = tally;
    const { hostname, port } = new URL(`http://${load.address}`);
    this.#socket = connect({ host: hostname, port: Number(port), noDelay: true });
  }

  /** The server's window for requests is not tracked: the calls in flight are far smaller. */
  async run(): Promise<void> {
    const widening = Buffer.alloc(4);
    widening.writeUInt32BE(WINDOW_MAX - WINDOW_DEFAULT);
    this.#socket.write(PREFACE);
    this.#sendControl(FrameType.settings, 0, NOTHING);
    this.#sendControl(FrameType.windowUpdate, 0, widening);
    this.#socket.on('data', (chunk: Buffer) => {
      this.#parse(this.#unparsed.length === 0 ? chunk : Buffer.concat([this.#unparsed, chunk]));
      this.#refill();
    });
    await once(this.#socket, 'close');
    if (this.#open.size > 0) throw new Error(`${this.#load.address} closed the connection`);
  }

  #parse(bytes: Buffer): void {
    let at = 0;
    while (at + FRAME_HEAD_BYTES <= bytes.length) {
      const end = at + FRAME_HEAD_BYTES + bytes.readUIntBE(at, 3);
      if (end > bytes.length) break;
      const payload = bytes.subarray(at + FRAME_HEAD_BYTES, end);
      const [type, flags] = [bytes.readUInt8(at + 3), bytes.readUInt8(at + 4)];
      this.#onFrame(type, flags, bytes.readUInt32BE(at + 5), payload);
      at = end;
    }
    this.#unparsed = bytes.subarray(at);
  }

  #onFrame(type: number, flags: number, id: number, payload: Buffer): void {
    const open = this.#open.get(id);
    if (open === undefined) {
      const asksForAck = (flags & Flag.ack) === 0;
      if (type === FrameType.settings && asksForAck) this.#sendControl(type, Flag.ack, NOTHING);
      if (type === FrameType.ping && asksForAck) this.#sendControl(type, Flag.ack, payload);
    } else if (type === FrameType.data) {
      open.hasExpectedReply = open.call.expected.every((part) => payload.includes(part));
    } else if (type === FrameType.rstStream || (flags & Flag.endStream) !== 0) {
      this.#open.delete(id);
      const tally = this.#tally;
      if (!open.hasExpectedReply || !payload.equals(OK_TRAILERS)) tally.errors += 1;
      else if (tally.succeeded++ % LATENCY_SAMPLE === 0)
        tally.latenciesMs.push(performance.now() - open.sentMs);
    }
  }

  /** Starts a call for each that has ended, all in one write. */
  #refill(): void {
    const { streams, nextCall } = this.#load;
    const sentMs = performance.now();
    const calls: { readonly id: number; readonly headers: Buffer; readonly request: Buffer }[] = [];
    let length = 0;
    for (; this.#open.size < streams; this.#nextId += 2) {
      const call = nextCall();
      if (call === undefined) break;
      const headers = this.#nextId === 1 ? firstHeaders(this.#load) : REPEATED_HEADERS;
      this.#open.set(this.#nextId, { call, sentMs, hasExpectedReply: false });
      calls.push({ id: this.#nextId, headers, request: call.request });
      length += 2 * FRAME_HEAD_BYTES + headers.length + PREFIX_BYTES + call.request.length;
    }
    const frames = Buffer.alloc(length);
    let at = 0;
    for (const { id, headers, request } of calls) at = writeCall(frames, at, id, headers, request);
    if (length > 0) this.#socket.write(frames);
    else if (this.#open.size === 0) this.#socket.destroy();
  }

  #sendControl(type: number, flags: number, payload: Buffer): void {
    const head = Buffer.alloc(FRAME_HEAD_BYTES);
    writeFrameHead(head, 0, payload.length, type, flags, 0);
    this.#socket.write(Buffer.concat([head, payload]));
  }
}

/** Returns where the call's two frames end. */
function writeCall(to: Buffer, at: number, id: number, headers: Buffer, request: Buffer): number {
  writeFrameHead(to, at, headers.length, FrameType.headers, Flag.endHeaders, id);
  to.set(headers, at + FRAME_HEAD_BYTES);
  const dataAt = at + FRAME_HEAD_BYTES + headers.length;
  writeFrameHead(to, dataAt, PREFIX_BYTES + request.length, FrameType.data, Flag.endStream, id);
  const requestAt = dataAt + FRAME_HEAD_BYTES + PREFIX_BYTES;
  to.writeUInt32BE(request.length, requestAt - 4);
  to.set(request, requestAt);
  return requestAt + request.length;
}

/** Adds the fields to the server's dynamic table, as gRPC's own clients do. */
function firstHeaders({ path, address }: GrpcLoad): Buffer {
  const fields = {
    ':path': path,
    ':authority': address,
    'content-type': 'application/grpc',
    te: 'trailers',
  };
  const text = (each: string) => [each.length, ...Buffer.from(each)];
  const ADD_TO_TABLE = 0x40;
  const literals = Object.entries(fields).map((field) => [ADD_TO_TABLE, ...field.flatMap(text)]);
  return Buffer.from([...POST_OVER_HTTP, ...literals.flat()]);
}
