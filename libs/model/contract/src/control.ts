/**
 * The control plane: infrequent requests between processes. Requests and replies are JSON inside
 * frames, so that people can read them. They are served through Nest's message patterns, and sent
 * with `requestControl` or `tryRequestControl`. This file also derives the id of a cluster.
 */
import { createHash } from 'node:crypto';
import { type NodeId, decodeUtf8, DecodeError, encodeUtf8, term } from '@kvstore/std';
import { type Bus, BusError } from './bus.ts';
import { type FrameCodec, FrameKind } from './frame.ts';

/**
 * The id of a cluster, in the form of a UUID: a hash of the disk ids of its initial members, so
 * they all compute the same id.
 */
export function clusterIdOf(founders: Readonly<Record<NodeId, string>>): string {
  const disks = Object.entries(founders)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([node, disk]) => `${node}=${disk}`);
  const hex = createHash('sha256').update(disks.join(' ')).digest('hex');
  const parts = [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20)];
  return [...parts, hex.slice(20, 32)].join('-');
}

/** The short form of a cluster's id that frames carry: its first 52 bits. */
export function clusterTagOf(clusterId: string): number {
  return Number.parseInt(clusterId.replaceAll('-', '').slice(0, 13), 16);
}

export function encodeControl(body: unknown): Uint8Array {
  return encodeUtf8(JSON.stringify(body));
}

/** Returns an object whose fields the receiver must validate. Throws `DecodeError`. */
export function decodeControl(body: Uint8Array): object {
  const value = parse(decodeUtf8(body));
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value;
  throw new DecodeError('a control body is not an object');
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    if (error instanceof SyntaxError) throw new DecodeError('a control body is not JSON');
    throw error;
  }
}

/**
 * Sends a control request. Resolves to undefined if there is no answer, whether or not the request
 * was carried out. The answer is authenticated, but its fields are not validated, and depend on the
 * sender's version.
 */
export async function tryRequestControl<Answer>(
  bus: Bus,
  frames: FrameCodec,
  subject: string,
  request: unknown,
  timeoutMs: number,
): Promise<Answer | undefined> {
  const answer = await requestControl<Answer>(bus, frames, subject, request, timeoutMs);
  return typeof answer === 'string' ? undefined : answer;
}

/**
 * Sends a control request. Resolves to 'not-sent' if no process can have seen it, or to 'no-answer'
 * if it may have been carried out. A reply that `decode` rejects counts as 'no-answer'. Without
 * `decode`, the reply's fields are not validated.
 */
export async function requestControl<Answer>(
  bus: Bus,
  frames: FrameCodec,
  subject: string,
  request: unknown,
  timeoutMs: number,
  decode: (body: Uint8Array) => Answer = (body) => decodeControl(body) as Answer,
): Promise<Answer | 'not-sent' | 'no-answer'> {
  // Every frame has a field for the sender's Raft term. 0 stands for none.
  const frame = frames.seal(FrameKind.controlRequest, term(0), encodeControl(request));
  try {
    const answer = await bus.request(subject, frame, timeoutMs);
    const received = frames.receive(answer, FrameKind.controlReply, decode);
    return received === undefined ? 'no-answer' : received.body;
  } catch (error) {
    if (error instanceof BusError) return error.code === 'TIMEOUT' ? 'no-answer' : 'not-sent';
    throw error;
  }
}
