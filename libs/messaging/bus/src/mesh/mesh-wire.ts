/**
 * The wire format of the mesh bus, on top of link messages. The subject of a link message encodes
 * its type and, where there is one, the subject on the bus (`SUBJECT`):
 *
 *   p:SUBJECT      a published message
 *   r<id>:SUBJECT  a request; `id` is a number in base 36 that its sender has chosen
 *   a<id>:         the answer
 *   n<id>:         the request had no subscriber
 *   i:             the sender's interest: its subscriptions, link address and known peers
 *
 *   interest: u8+process · endpoint · u8 peers × (u8+name · endpoint) · u16 subjects × u8+subject
 *   endpoint: u8+host · u16 port
 */
import { ByteReader, ByteWriter, DecodeError, encodeUtf8 } from '@kvstore/std';
import type { LinkEndpoint } from '../links/dial-link.ts';

export const MeshKind = {
  publish: 'p',
  request: 'r',
  answer: 'a',
  none: 'n',
  interest: 'i',
} as const;
export type MeshKind = (typeof MeshKind)[keyof typeof MeshKind];

export interface MeshHeader {
  readonly kind: MeshKind;
  readonly id: number;
  readonly subject: string;
}

export interface Interest {
  /** Distinguishes two processes with the same name. */
  readonly processId: string;
  readonly endpoint: LinkEndpoint;
  readonly peers: ReadonlyMap<string, LinkEndpoint>;
  readonly subjects: readonly string[];
}

const HEADER = /^([prani])([0-9a-z]{0,7}):(.*)$/;
const PEERS_MAX = 255;

/**
 * Encodes a `MeshHeader`, such as `r1z:SUBJECT`, which is sent as the subject of a link message. An
 * `id` of 0 means none.
 */
export function encodeMeshHeader(kind: MeshKind, id = 0, subject = ''): string {
  return `${kind}${id === 0 ? '' : id.toString(36)}:${subject}`;
}

/** Throws `DecodeError`. */
export function decodeMeshHeader(name: string): MeshHeader {
  const [, kind, id = '', subject = ''] = HEADER.exec(name) ?? [];
  if (kind === undefined) throw new DecodeError('not a mesh message');
  return { kind: kind as MeshKind, id: id === '' ? 0 : parseInt(id, 36), subject };
}

export function encodeInterest({ processId, endpoint, peers, subjects }: Interest): Uint8Array {
  const announced = [...peers].slice(0, PEERS_MAX);
  const writer = new ByteWriter(1_024).bytes8(encodeUtf8(processId));
  writeEndpoint(writer, endpoint);
  writer.u8(announced.length);
  for (const [name, peerEndpoint] of announced)
    writeEndpoint(writer.bytes8(encodeUtf8(name)), peerEndpoint);
  writer.u16(subjects.length);
  for (const subject of subjects) writer.bytes8(encodeUtf8(subject));
  return writer.finish();
}

/** Throws `DecodeError`. */
export function decodeInterest(bytes: Uint8Array): Interest {
  const reader = new ByteReader(bytes);
  const process = reader.name8();
  const endpoint = readEndpoint(reader);
  const announced = reader.list(reader.u8(), (each) => [each.name8(), readEndpoint(each)] as const);
  const peers = new Map(announced);
  if (peers.size < announced.length) throw new DecodeError('a peer is listed twice');
  const subjects = reader.list(reader.u16(), (each) => each.name8());
  reader.end();
  return { processId: process, endpoint, peers, subjects };
}

function writeEndpoint(writer: ByteWriter, { host, port }: LinkEndpoint): ByteWriter {
  return writer.bytes8(encodeUtf8(host)).u16(port);
}

function readEndpoint(reader: ByteReader): LinkEndpoint {
  return { host: reader.name8(), port: reader.u16() };
}
