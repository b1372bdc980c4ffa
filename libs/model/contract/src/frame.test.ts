import * as fc from 'fast-check';
import { ByteReader, InvariantError, joinParts, nodeId, term } from '@kvstore/std';
import {
  FrameCodec,
  FrameKind,
  FrameRefusal,
  frameSigner,
  newLocalTag,
  type SenderRole,
} from './frame.ts';
import { MAC_BYTES } from './frame-mac.ts';
import { payloadBytes } from './payload.ts';
import { encodePropose, PROPOSE } from './propose.ts';
import { READ } from './read.ts';

const secret = Buffer.alloc(32, 7);

function codec(role: SenderRole, over: Partial<ConstructorParameters<typeof FrameCodec>[0]> = {}) {
  const sender = { role, name: 'node-1', incarnation: 3 };
  return new FrameCodec({ cluster: 'dev', group: 'g0', secret, sender, ...over });
}

describe('frames', () => {
  test('carry kind, sender, incarnation, term and body', () => {
    const body = Buffer.from('body');
    const bytes = codec('consensus').seal(FrameKind.announcement, term(9), body);
    const frame = codec('gateway').open(bytes, FrameKind.announcement);
    expect(frame).toMatchObject({
      kind: FrameKind.announcement,
      sender: { role: 'consensus', name: 'node-1', incarnation: 3 },
      term: 9,
    });
    expect(Buffer.compare(frame!.body, body)).toBe(0);
  });

  test.each([
    ['large', 10_000, newLocalTag(), true],
    ['small', 10, newLocalTag(), false],
    ['signed', 10_000, undefined, false],
  ])('have the same bytes in parts, with a %s body', (_, bytes, localTag, isUncopied) => {
    const frames = codec('consensus', { localTag });
    const body = [Uint8Array.of(1, 2), new Uint8Array(bytes).fill(7)];
    const parts = frames.sealInParts(FrameKind.raft, term(1), body);
    const whole = frames.seal(FrameKind.raft, term(1), joinParts(body));
    expect(Buffer.compare(joinParts(parts), whole)).toBe(0);
    expect(Array.isArray(parts) && parts.includes(body[1])).toBe(isUncopied);
  });

  test.each([10, 10_000])('have a tail under their MAC, after a body of %i bytes', (bodyBytes) => {
    const [body, tail] = [new Uint8Array(bodyBytes), Uint8Array.of(9, 0, 1, 7)];
    const localTag = newLocalTag();
    const parts = codec('consensus', { localTag }).sealInParts(FrameKind.raft, term(1), body, tail);
    const bytes = frameSigner(secret, localTag)(joinParts(parts));
    const receiver = codec('consensus');
    expect(receiver.open(bytes, FrameKind.raft)).toMatchObject({ body, tail });
    expect(receiver.open(bytes.with(-MAC_BYTES - 1, 8), FrameKind.raft)).toBeUndefined();
    expect([...receiver.refusalCounts.keys()]).toEqual([FrameRefusal.mac]);
  });

  test('name their own sender, however many senders the receiver has seen', () => {
    const receiver = codec('gateway');
    for (let i = 0; i < 200; i++) {
      const sender = { role: 'consensus', name: `node-${(i >> 1) % 70}`, incarnation: i } as const;
      const bytes = codec('consensus', { sender }).seal(FrameKind.announcement, term(1), secret);
      expect(receiver.open(bytes, FrameKind.announcement)?.sender).toEqual(sender);
    }
  });

  test('of a known sender still need its MAC and its role', () => {
    const localTag = newLocalTag();
    const receiver = codec('gateway', { localTag });
    const bytes = codec('storage', { localTag }).seal(FrameKind.outcomes, term(1), secret);
    expect(receiver.open(bytes, FrameKind.outcomes)).toBeDefined();
    receiver.open(bytes.with(bytes.length - 1, bytes.at(-1)! ^ 1), FrameKind.outcomes);
    receiver.open(bytes.with(1, FrameKind.live), FrameKind.live);
    expect([...receiver.refusalCounts.keys()]).toEqual([FrameRefusal.mac, FrameRefusal.role]);
  });

  test('a role cannot seal a kind that is not its own', () => {
    expect(() => codec('gateway').seal(FrameKind.live, term(1), new Uint8Array(0))).toThrow(
      InvariantError,
    );
  });

  test.each([
    ['another cluster', FrameRefusal.cluster, { cluster: 'prod' }],
    ['another group', FrameRefusal.cluster, { group: 'g1' }],
    ['another secret', FrameRefusal.mac, { secret: Buffer.alloc(32, 8) }],
  ])('of %s are refused and counted', (_name, reason, over) => {
    const receiver = codec('gateway');
    const bytes = codec('consensus', over).seal(FrameKind.announcement, term(1), new Uint8Array(0));
    expect(receiver.open(bytes, FrameKind.announcement)).toBeUndefined();
    expect(receiver.refusalCounts.get(reason)).toBe(1);
  });

  test('under the second secret are accepted, counted by their sender, and never sent', () => {
    const [older, newer] = [Buffer.alloc(32, 8), Buffer.alloc(32, 9)];
    const announcement = (from: FrameCodec): Uint8Array =>
      from.seal(FrameKind.announcement, term(1), secret);
    const receiver = codec('gateway', { secret: [newer, older] });
    const opened = [older, newer, secret].map((each) =>
      receiver.open(announcement(codec('consensus', { secret: each })), FrameKind.announcement),
    );
    expect(opened.map((frame) => frame?.sender.name)).toEqual(['node-1', 'node-1', undefined]);
    expect([...receiver.refusalCounts]).toEqual([[FrameRefusal.mac, 1]]);
    expect([...receiver.secondSecretCounts]).toEqual([['consensus/node-1', 1]]);
    const sealed = announcement(codec('consensus', { secret: [newer, older] }));
    expect(
      codec('gateway', { secret: older }).open(sealed, FrameKind.announcement),
    ).toBeUndefined();
    expect(codec('gateway', { secret: newer }).open(sealed, FrameKind.announcement)).toBeDefined();
  });

  test('of the archived log do not say what their sender signs with now', () => {
    const older = Buffer.alloc(32, 8);
    const archived = codec('consensus', { secret: older }).seal(FrameKind.archive, term(1), secret);
    const receiver = codec('storage', { secret: [secret, older] });
    expect(receiver.open(archived, FrameKind.archive)).toBeDefined();
    expect(receiver.secondSecretCounts.size).toBe(0);
    const later = codec('storage');
    expect(later.open(archived, FrameKind.archive)).toBeUndefined();
    expect([...later.refusalCounts]).toEqual([[FrameRefusal.archiveMac, 1]]);
  });

  test('of a kind that is not expected here are refused', () => {
    const receiver = codec('storage');
    const bytes = codec('consensus').seal(FrameKind.announcement, term(1), new Uint8Array(0));
    expect(receiver.open(bytes, FrameKind.live)).toBeUndefined();
    expect(receiver.refusalCounts.get(FrameRefusal.kind)).toBe(1);
  });

  test('every flipped bit and every truncation is refused, and nothing throws', () => {
    const bytes = codec('consensus').seal(
      FrameKind.announcement,
      term(5),
      Buffer.from('0123456789'),
    );
    for (let bit = 0; bit < bytes.length * 8; bit++) {
      const flipped = Uint8Array.from(bytes);
      flipped[bit >> 3]! ^= 1 << (bit & 7);
      expect(codec('gateway').open(flipped, FrameKind.announcement)).toBeUndefined();
    }
    for (let length = 0; length < bytes.length; length++) {
      expect(
        codec('gateway').open(bytes.subarray(0, length), FrameKind.announcement),
      ).toBeUndefined();
    }
  });

  test('random bytes are refused', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        expect(codec('gateway').open(bytes, FrameKind.announcement)).toBeUndefined();
      }),
    );
  });

  test('a body that cannot be decoded is refused as malformed', () => {
    const receiver = codec('gateway');
    const bytes = codec('consensus').seal(FrameKind.announcement, term(1), new Uint8Array(3));
    expect(
      receiver.receive(bytes, FrameKind.announcement, (body) => new ByteReader(body).u64()),
    ).toBeUndefined();
    expect(receiver.refusalCounts.get(FrameRefusal.malformed)).toBe(1);
    expect(receiver.receive(bytes, FrameKind.announcement, (body) => body.length)?.body).toBe(3);
  });

  test('with a local tag are accepted in their process only, until they are signed', () => {
    const localTag = newLocalTag();
    const body = Buffer.from('body');
    const local = codec('gateway', { localTag }).seal(FrameKind.read, term(1), body);
    expect(codec('storage', { localTag }).open(local, FrameKind.read)).toBeDefined();
    for (const other of [codec('storage'), codec('storage', { localTag: newLocalTag() })]) {
      expect(other.open(local, FrameKind.read)).toBeUndefined();
      expect([...other.refusalCounts]).toEqual([[FrameRefusal.mac, 1]]);
    }
    const signed = frameSigner([secret, Buffer.alloc(32)], localTag)(local);
    expect(signed).toEqual(codec('gateway').seal(FrameKind.read, term(1), body));
    expect(local.subarray(-localTag.length)).toEqual(localTag);
    expect(codec('storage', { localTag }).open(signed, FrameKind.read)).toBeDefined();
  });

  test('without the local tag are not signed on their way out, and still checked on their way in', () => {
    const localTag = newLocalTag();
    const stranger = codec('gateway', { secret: Buffer.alloc(32, 8) });
    const foreign = stranger.seal(FrameKind.read, term(1), secret);
    expect(frameSigner(secret, localTag)(foreign)).toBe(foreign);
    expect(codec('storage', { localTag }).open(foreign, FrameKind.read)).toBeUndefined();
  });

  test('of the archived log are signed at once: they pass no bus', () => {
    const sender = codec('consensus', { localTag: newLocalTag() });
    const archived = sender.seal(FrameKind.archive, term(1), secret);
    expect(codec('storage').open(archived, FrameKind.archive)).toBeDefined();
  });

  test('a short secret is a bug', () => {
    expect(() => codec('gateway', { secret: Buffer.alloc(8) })).toThrow(InvariantError);
  });
});

describe('a frame that is a value', () => {
  const propose = {
    route: { home: nodeId('node-1'), gateway: 'gateway-1' },
    batch: Uint8Array.of(1),
  };
  const wrapped = codec('gateway').wrap(PROPOSE, term(4), propose);

  test('gives a receiver in its thread the same body object', () => {
    expect(codec('consensus').unwrap(wrapped, PROPOSE)?.body).toBe(propose);
  });

  test('leaves its thread as the sealed frame, and decodes to the same content', () => {
    const bytes = payloadBytes(wrapped);
    expect(bytes).toEqual(
      codec('gateway').seal(FrameKind.propose, term(4), encodePropose(propose)),
    );
    const { kind, sender, body } = codec('consensus').unwrap(wrapped, PROPOSE)!;
    expect(codec('consensus').unwrap(bytes, PROPOSE)).toEqual({ kind, sender, term: 4, body });
  });

  test.each([{ cluster: 'prod' }, { group: 'g1' }])(
    'is refused and counted by a receiver of %j',
    (over) => {
      const receiver = codec('consensus', over);
      expect(receiver.unwrap(wrapped, PROPOSE)).toBeUndefined();
      expect([...receiver.refusalCounts]).toEqual([[FrameRefusal.cluster, 1]]);
    },
  );

  test('is refused where another kind is expected, and cannot be made by another role', () => {
    expect(codec('storage').unwrap(wrapped, READ)).toBeUndefined();
    expect(() => codec('storage').wrap(PROPOSE, term(4), propose)).toThrow(InvariantError);
  });
});
