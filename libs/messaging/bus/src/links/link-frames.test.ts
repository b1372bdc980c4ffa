import { join } from 'node:path';
import {
  endsWithTag,
  FrameCodec,
  type FrameIdentity,
  FrameKind,
  frameSigner,
  newLocalTag,
  payloadBytes,
} from '@kvstore/contract';
import { term } from '@kvstore/std';
import { eventually } from '@kvstore/testing';
import { Authority } from '@kvstore/tls/authority';
import { temporaryDirectory } from '../../../../../test/support/temporary-directory.ts';
import { MemoryBus } from '../memory/memory-bus.ts';
import { SigningBus } from '../signing-bus.ts';
import { dialLink } from './dial-link.ts';
import type { LinkIdentity } from './handshake.ts';
import { linkFrames } from './link-frames.ts';
import { encodeMessage } from './link-wire.ts';
import {
  HOST,
  identityOf,
  LANE,
  LinkedProcesses,
  subjectOf,
  untilLinked,
} from './links.test-support.ts';

const [OLD, NEW] = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)];
const [TAG_A, TAG_B] = [newLocalTag(), newLocalTag()];

let processes: LinkedProcesses;
beforeEach(() => {
  processes = new LinkedProcesses();
});
afterEach(() => processes.close());

function codec(other: Partial<FrameIdentity> = {}): FrameCodec {
  const sender = { role: 'consensus', name: 'a', incarnation: 1 } as const;
  return new FrameCodec({ cluster: 'dev', group: 'g0', secret: OLD, sender, ...other });
}

function frameOf(sender: Partial<FrameIdentity>, bodyBytes = 10): Uint8Array {
  return codec(sender).seal(FrameKind.raft, term(1), new Uint8Array(bodyBytes).fill(7));
}

async function startReceiver(identity: Partial<LinkIdentity>) {
  const { bus, listener } = await processes.start('b', identity);
  const next = (): Promise<Uint8Array> =>
    new Promise((resolve) => {
      bus.subscribe(subjectOf('b'), ({ payload }) =>
        resolve(Uint8Array.from(payloadBytes(payload))),
      );
    });
  return { next, target: { lane: LANE, to: 'b', endpoint: { host: HOST, port: listener.port } } };
}

/** Sends a frame over a link from `a` to `b`, and resolves with what `b` receives. */
async function carry(a: Partial<LinkIdentity>, b: Partial<LinkIdentity>, frame = frameOf(a)) {
  const { bus } = await processes.start('a', a);
  const receiver = await startReceiver(b);
  await untilLinked(bus, 'b');
  const received = receiver.next();
  bus.publish(subjectOf('b'), frame);
  return received;
}

test.each([10, 100_000])('a frame of %i bytes crosses a link without a MAC', async (bytes) => {
  const frame = frameOf({ localTag: TAG_A }, bytes);
  const received = await carry({ localTag: TAG_A }, { localTag: TAG_B }, frame);
  expect(Buffer.compare(received, frameOf({ localTag: TAG_B }, bytes))).toBe(0);
  expect(endsWithTag(received, TAG_B)).toBe(true);
  // The fallback bus can still sign it.
  expect(endsWithTag(frame, TAG_A)).toBe(true);
});

test('a link with certificates needs no MAC either', async () => {
  const folder = temporaryDirectory();
  const authority = Authority.open(join(folder.path, 'ca'), 'ca');
  const shown = { ca: authority.cert, own: authority.issue({ name: 'consensus', hosts: [] }) };
  folder.remove();
  const tls = () => shown;
  const received = await carry({ localTag: TAG_A, tls }, { localTag: TAG_B, tls });
  expect(endsWithTag(received, TAG_B)).toBe(true);
});

test.each([
  ['listener', { localTag: TAG_A }, {}],
  ['dialer', {}, { localTag: TAG_B }],
])('frames are signed if the %s offers no link tag, as in version 0.2', async (_, a, b) => {
  expect(await carry(a, b)).toEqual(frameOf({}));
});

test('a frame that a link may have lost is signed for the fallback bus', async () => {
  const nats = new MemoryBus();
  const behind = new SigningBus(nats, frameSigner(OLD, TAG_A));
  const { bus } = await processes.start('a', { localTag: TAG_A }, { fallback: behind });
  await processes.start('b', { localTag: TAG_B });
  await untilLinked(bus, 'b');
  const resent = new Promise((resolve) => {
    nats.subscribe(subjectOf('b'), ({ payload }) => resolve(payload));
  });
  bus.publish(subjectOf('b'), frameOf({ localTag: TAG_A }));
  bus.reconnect();
  expect(await resent).toEqual(frameOf({}));
  expect(bus.counters.direct).toBe(1);
});

test('a link does not vouch for a frame of another process', async () => {
  const foreign = frameOf({ secret: NEW });
  expect(await carry({ localTag: TAG_A }, { localTag: TAG_B }, foreign)).toEqual(foreign);
});

test('a link tag is valid on its own link only, and is not the local tag', async () => {
  const { next, target } = await startReceiver({ localTag: TAG_B });
  const dial = () =>
    dialLink(identityOf('a', { localTag: TAG_A }), target, new AbortController().signal);
  const first = await dial();
  first.socket.destroy();
  const second = await dial();
  const message = { subject: subjectOf('b'), payload: frameOf({ localTag: TAG_A }) };
  const bytes = Buffer.concat(first.frames.encode(message));
  second.socket.write(bytes);
  const received = await next();
  second.socket.destroy();
  expect(bytes.includes(Buffer.from(TAG_A))).toBe(false);
  expect(codec({ localTag: TAG_B }).open(received, FrameKind.raft)).toBeUndefined();
});

test('a peer that still signs with the old secret keeps the MAC, so its frames are counted', async () => {
  const b = { localTag: TAG_B, secret: [NEW, OLD] } as const;
  const frames = codec(b);
  frames.open(await carry({ localTag: TAG_A, secret: [OLD, NEW] }, b), FrameKind.raft);
  expect([...frames.secondSecretCounts]).toEqual([['consensus/a', 1]]);
});

test('a peer with the old secret gets no link once that secret is dropped', async () => {
  const a = await processes.start('a', { localTag: TAG_A, secret: [OLD, NEW] });
  await processes.start('b', { localTag: TAG_B, secret: NEW });
  a.bus.publish(subjectOf('b'), frameOf({}));
  await eventually('it is refused', () => a.events.length > 0);
  expect(a.events).toMatchObject([{ kind: 'failed', why: 'secret' }]);
});

test.each([
  ['is the last part', 16],
  ['lies within the last part', 40],
  ['spans two parts', 5],
])('the local tag of a frame in parts stays in the process if it %s', (_, lastPartBytes) => {
  const frame = frameOf({ localTag: TAG_A }, 10_000);
  const payload = [frame.subarray(0, -lastPartBytes), frame.subarray(-lastPartBytes)];
  const sent = (linkTag: Uint8Array | undefined) =>
    Buffer.concat(
      linkFrames({ secret: OLD, localTag: TAG_A }, linkTag).encode({ subject: 's', payload }),
    );
  const expected = (localTag: Uint8Array | undefined) =>
    Buffer.concat(encodeMessage({ subject: 's', payload: frameOf({ localTag }, 10_000) }));
  expect(sent(TAG_B).equals(expected(TAG_B))).toBe(true);
  expect(sent(undefined).equals(expected(undefined))).toBe(true);
});
