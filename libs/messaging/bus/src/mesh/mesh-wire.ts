/**
 * The wire format of the mesh bus, on top of link messages. The subject of a link message encodes
 * its type and, where there is one, the subject on the bus (`SUBJECT`):
 *
 *   p:SUBJECT      a published message
 *   r<id>:SUBJECT  a request; `id` is a number in base 36 that its sender has chosen
 *   a<id>:         the answer
 *   n<id>:         the request had no subscriber
 *   i:             the sender's interest: its subscriptions, link address and known peers
 */
import { converted, DecodeError, Field, type Layout, list, struct } from '@kvstore/std';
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

const ENDPOINT: Layout<LinkEndpoint> = struct({ host: Field.name8, port: Field.u16 });

const PEERS = converted(list(Field.u8, struct({ name: Field.name8, endpoint: ENDPOINT })), {
  fromStored(announced): ReadonlyMap<string, LinkEndpoint> {
    const peers = new Map(announced.map(({ name, endpoint }) => [name, endpoint]));
    if (peers.size < announced.length) throw new DecodeError('a peer is listed twice');
    return peers;
  },
  toStored: (peers) =>
    [...peers].slice(0, PEERS_MAX).map(([name, endpoint]) => ({ name, endpoint })),
});

const INTEREST = struct({
  /** Distinguishes two processes with the same name. */
  processId: Field.text8,
  endpoint: ENDPOINT,
  peers: PEERS,
  subjects: list(Field.u16, Field.text8),
});

export const { encode: encodeInterest, decode: decodeInterest } = INTEREST;
