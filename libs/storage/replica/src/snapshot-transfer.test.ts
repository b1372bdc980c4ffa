/** A snapshot between two storages over the real bus: how every attempt can end, and what it leaves. */
import { MemoryBus } from '@kvstore/bus';
import {
  decodeSnapshotRequest,
  encodePullReply,
  encodeSnapshotReply,
  encodeSnapshotRequest,
  decodeSnapshotReply,
  FrameKind,
  type LogEntry,
  SnapshotRefusal,
  type SnapshotReply,
  type SnapshotRequest,
} from '@kvstore/contract';
import { KeyUnavailableError } from '@kvstore/encryption';
import {
  chain,
  DiskError,
  encodeUtf8,
  logIndex,
  type LogIndex,
  nextChain,
  nodeId,
  term,
} from '@kvstore/std';
import {
  framesOf,
  MemoryReplicaStore,
  positionAt,
  realTimers,
  testSubjects,
} from '@kvstore/testing';
import { ConsensusPulls } from './consensus-pulls.ts';
import type { IncomingSnapshot } from './replica-store.ts';
import type { ReceiveOutcome } from './snapshot-receiver.ts';
import { SnapshotReceiver } from './snapshot-receiver.ts';
import { SnapshotSender } from './snapshot-sender.ts';

const [SENDER, RECEIVER] = [nodeId('node-1'), nodeId('node-2')];
const TAG = 77;

let bus: MemoryBus;
let source: MemoryReplicaStore;
let target: MemoryReplicaStore;
let sender: SnapshotSender;
let receiver: SnapshotReceiver;
/** The sender's periodic sweep, which normally runs every few seconds. */
let sweep: () => void;
let nowMs: number;
let serves: boolean;
let needs: (LogIndex | undefined)[];
let failures: unknown[];
/** The whole log with which consensus answers pulls. */
let log: LogEntry[];
/** Changes the sender's answers. */
let onReply: (request: SnapshotRequest, reply: SnapshotReply) => SnapshotReply | undefined;

function write(store: MemoryReplicaStore, key: string): void {
  store.put(encodeUtf8(key), new Uint8Array(400_000).fill(7));
  store.endEntry(positionAt(store.applied.index + 1), 10);
}

function entryAt(index: number): LogEntry {
  return { ...positionAt(index), kind: 1, body: new Uint8Array(3) };
}

beforeEach(async () => {
  bus = new MemoryBus();
  sweep = () => undefined;
  [nowMs, serves, needs, failures] = [0, true, [], []];
  [source, target] = [new MemoryReplicaStore(), new MemoryReplicaStore()];
  write(source, 'a');
  write(source, 'b');
  await source.flush();
  write(source, 'c');
  log = [entryAt(2)];
  onReply = (_, reply) => reply;
  const sending = framesOf('storage', SENDER);
  const opening = framesOf('storage', SENDER);
  sender = new SnapshotSender({
    store: source,
    frames: sending,
    incarnation: 3,
    clock: { monotonicMs: () => nowMs, wallMs: () => nowMs },
    timers: {
      ...realTimers,
      every: (_, callback) => {
        sweep = callback;
        return { cancel: () => (sweep = () => undefined) };
      },
    },
    servesCluster: (tag) => serves && tag === TAG,
    onFailure: (error) => failures.push(error),
  });
  bus.subscribe(testSubjects.storage(SENDER, 'snapshot'), (message) => {
    const asked = opening.receive(
      message.payload,
      FrameKind.snapshotRequest,
      decodeSnapshotRequest,
    );
    sender.onRequest({
      ...message,
      respond: (payload) => {
        const frame = framesOf('storage', RECEIVER).open(payload, FrameKind.snapshotReply);
        const reply = onReply(asked!.body, decodeSnapshotReply(frame!.body));
        if (reply === undefined) return;
        message.respond(sending.seal(FrameKind.snapshotReply, term(0), encodeSnapshotReply(reply)));
      },
    });
  });
  const consensus = framesOf('consensus', SENDER);
  bus.subscribe(testSubjects.consensus(SENDER, 'pull'), (message) => {
    const frame = framesOf('consensus', SENDER).open(message.payload, FrameKind.pull);
    const from = Number(new DataView(frame!.body.slice().buffer).getBigUint64(0));
    const entries = log.filter(({ index }) => index >= from).slice(0, 1);
    const body = encodePullReply({
      clusterTag: TAG,
      commitIndex: logIndex(9),
      firstIndex: log[0]!.index,
      entries,
    });
    message.respond(consensus.seal(FrameKind.pullReply, term(1), body));
  });
  const frames = framesOf('storage', RECEIVER);
  receiver = new SnapshotReceiver({
    store: target,
    appliedIndex: () => target.applied.index,
    bus,
    frames,
    subjects: testSubjects,
    pulls: new ConsensusPulls({
      nodes: [SENDER],
      bus,
      frames,
      subjects: testSubjects,
      clusterTag: () => TAG,
    }),
    largeBytes: 500_000,
    latestAnnouncement: () => undefined,
    reportNeededIndex: (from) => needs.push(from),
    replaceStore: (step) => step(),
    onMissingKey: (node, error) => failures.push([node, error]),
  });
});
afterEach(() => bus.close());

const receive = (minIndex = 0): Promise<ReceiveOutcome> =>
  receiver.receive(SENDER, TAG, logIndex(minIndex));

/** Sends a request directly, to act as another storage or as a misbehaving receiver. */
async function ask(request: SnapshotRequest, from = 'node-3'): Promise<SnapshotReply> {
  const frames = framesOf('storage', from);
  const frame = frames.seal(FrameKind.snapshotRequest, term(0), encodeSnapshotRequest(request));
  const answer = await bus.request(testSubjects.storage(SENDER, 'snapshot'), frame, 1_000);
  return decodeSnapshotReply(frames.open(answer, FrameKind.snapshotReply)!.body);
}
const opened = async (from?: string): Promise<number> => {
  const reply = await ask({ kind: 'open', clusterTag: TAG, minIndex: logIndex(0) }, from);
  if (reply.kind !== 'opened') throw new Error(reply.kind);
  return reply.transfer;
};
const refusal = (reason: SnapshotRefusal) => ({ kind: 'refused', reason });

describe('a storage that asks for a snapshot', () => {
  test("installs the source's durable state, holds the log meanwhile, and closes the transfer", async () => {
    expect(await receive()).toBe('installed');
    expect(target.applied).toEqual(positionAt(2));
    expect(target.get(encodeUtf8('b'))).toHaveLength(400_000);
    expect(target.get(encodeUtf8('c'))).toBeUndefined();
    expect(needs).toEqual([3]);
    expect(receiver.receivedBytes).toBeGreaterThan(800_000);
    expect(sender.counters).toMatchObject({ opened: 1, closed: 1, expired: 0 });
    expect(source.statistics.snapshots).toBe(0);
  });

  test('is given what is in memory only when it needs that much', async () => {
    log = [entryAt(3)];
    expect(await receive(3)).toBe('installed');
    expect(target.applied).toEqual(positionAt(3));
    expect(await receive(4)).toBe('behind');
  });

  test('rejects a snapshot that ends below what was asked for', async () => {
    onReply = (_, reply) =>
      reply.kind === 'opened' ? { ...reply, position: positionAt(2) } : reply;
    expect(await receive(3)).toBe('behind');
    expect(target.applied.index).toBe(0);
  });

  test('installs nothing whose chain the consensus refutes, or does not know', async () => {
    log = [{ ...entryAt(2), chain: chain(5) }];
    expect(await receive()).toBe('diverged');
    log = [{ ...entryAt(3), chain: chain(5) }];
    expect(await receive()).toBe('diverged');
    log = [entryAt(5)];
    expect(await receive()).toBe('unconfirmed');
    expect(target.applied.index).toBe(0);
    expect(needs.at(-1)).toBeUndefined();

    const next = { index: logIndex(3), term: term(1), kind: 1, body: new Uint8Array(2) } as const;
    const { index, term: at, kind, body } = next;
    log = [{ ...next, chain: nextChain(positionAt(2).chain, index, at, kind, body) }];
    expect(await receive()).toBe('installed');
  });

  test('rejects a snapshot that is not ahead of its own state', async () => {
    for (const key of ['x', 'y']) write(target, key);
    expect(await receive()).toBe('given-up');
    expect(target.get(encodeUtf8('x'))).toBeDefined();
  });

  test("detects corruption in transit or on the source's disk, and restarts that file", async () => {
    onReply = (request, reply) => {
      if (reply.kind !== 'piece' || request.kind !== 'read' || request.file === 0) return reply;
      const bytes = reply.bytes.slice();
      bytes[0]! ^= 1;
      return { kind: 'piece', bytes };
    };
    expect(await receive()).toBe('damaged');
    onReply = (request, reply) =>
      reply.kind === 'piece' && request.kind === 'read' && request.file === 0
        ? { kind: 'piece', bytes: reply.bytes.map((byte) => byte ^ 0xff) }
        : reply;
    expect(await receive()).toBe('damaged');
    onReply = (_, reply) =>
      reply.kind === 'piece' ? { kind: 'piece', bytes: reply.bytes.slice(1) } : reply;
    expect(await receive()).toBe('damaged');
    expect(target.applied.index).toBe(0);
    onReply = (_, reply) => reply;
    expect(await receive()).toBe('installed');
  });

  test('resumes where it stopped when the transfer is interrupted', async () => {
    let pieces = 0;
    onReply = (request, reply) =>
      request.kind === 'read' && request.file === 1 && ++pieces === 3
        ? { kind: 'refused', reason: SnapshotRefusal.unknown }
        : reply;
    expect(await receive()).toBe('lost');
    const before = receiver.receivedBytes;
    expect(before).toBe(2 * 256 * 1024);
    onReply = (_, reply) => reply;
    expect(await receive()).toBe('installed');
    expect(receiver.receivedBytes).toBeLessThan(2 * before);
  });

  test.each([
    { overtakings: 2, rounds: 3 },
    { overtakings: Infinity, rounds: 8 },
  ])(
    'installs snapshot number $rounds if the log overtakes $overtakings of them',
    async ({ overtakings, rounds }) => {
      onReply = (request, reply) => {
        const isManifest = request.kind === 'read' && request.file === 0;
        if (isManifest && sender.counters.opened <= overtakings) {
          for (const key of ['a', 'b']) write(source, key);
          log = [entryAt(source.applied.index)];
        }
        return reply;
      };
      expect(await receive()).toBe('installed');
      expect(sender.counters.opened).toBe(rounds);
      expect(target.applied).toEqual(source.durable);
      expect(needs.at(-1)).toBe(target.applied.index + 1);
      expect(source.statistics.snapshots).toBe(0);
    },
  );

  test('stops at the next piece when it is cancelled', async () => {
    onReply = (request, reply) => {
      if (request.kind === 'read' && request.file === 1) receiver.cancel();
      return reply;
    };
    expect(await receive()).toBe('given-up');
    expect(target.applied.index).toBe(0);
  });

  test('reports a full disk, and does not blame the source for other disk failures', async () => {
    const failing = (code: 'DISK_FULL' | 'IO'): void => {
      const { receive: honest } = Object.getPrototypeOf(target) as MemoryReplicaStore;
      target.receive = async (manifest): Promise<IncomingSnapshot> => ({
        ...(await honest.call(target, manifest)),
        write: () => Promise.reject(new DiskError(code, 'a write failed')),
      });
    };
    failing('DISK_FULL');
    expect(await receive()).toBe('no-space');
    failing('IO');
    await expect(receive()).rejects.toThrow('a write failed');
  });

  test('without the key of the snapshot says so, and keeps its data', async () => {
    write(target, 'own');
    const error = new KeyUnavailableError('a', 'the master key a is not set', 'Set it.');
    target.receive = () => Promise.reject(error);
    expect(await receive()).toBe('no-key');
    expect(failures).toEqual([[SENDER, error]]);
    expect([target.applied.index, target.damage]).toEqual([1, undefined]);
  });

  test('reports a source that does not serve, is busy, or is not there', async () => {
    serves = false;
    expect(await receive()).toBe('lost');
    serves = true;
    await opened('node-3');
    await opened('node-4');
    expect(await receive()).toBe('busy');
    expect(await receiver.receive(nodeId('node-9'), TAG, logIndex(0))).toBe('lost');
    expect(await receiver.receive(SENDER, TAG + 1, logIndex(0))).toBe('lost');
  });
});

describe('a storage that sends snapshots', () => {
  const read = (transfer: number, file = 1, offset = 0) =>
    ({ kind: 'read', transfer, file, offset, length: 100 }) as const;

  test('keeps one transfer per receiver, and refuses reads of another receiver', async () => {
    const first = await opened();
    expect(await ask(read(first))).toMatchObject({ kind: 'piece' });
    expect(await ask(read(first), 'node-4')).toEqual(refusal(SnapshotRefusal.unknown));
    expect(await ask(read(first, 2))).toEqual(refusal(SnapshotRefusal.unknown));
    const second = await opened();
    expect(await ask(read(first))).toEqual(refusal(SnapshotRefusal.unknown));
    expect(await ask(read(second))).toMatchObject({ kind: 'piece' });
    expect(source.statistics.snapshots).toBe(1);
    const beyond = await ask(read(second, 1, 2 ** 40));
    expect(beyond).toEqual({ kind: 'piece', bytes: new Uint8Array(0) });
  });

  test('closes transfers that are idle or take too long', async () => {
    const first = await opened();
    nowMs = 29_000;
    await ask(read(first));
    nowMs = 58_000;
    sweep();
    expect(source.statistics.snapshots).toBe(1);
    nowMs = 60_000;
    sweep();
    expect(source.statistics.snapshots).toBe(0);
    expect(await ask(read(first))).toEqual(refusal(SnapshotRefusal.unknown));

    const second = await opened();
    const beganAtMs = nowMs;
    for (; nowMs <= beganAtMs + 3_600_000; nowMs += 20_000) {
      await ask(read(second));
      sweep();
    }
    sweep();
    expect(source.statistics.snapshots).toBe(0);
    expect(sender.counters.expired).toBe(2);
  });

  test('ends its transfers when its store is replaced', async () => {
    const transfer = await opened();
    await source.setAside(new Error('a reason'));
    expect(await ask(read(transfer))).toEqual(refusal(SnapshotRefusal.unknown));
    sweep();
    expect(sender.counters.expired).toBe(1);
  });

  test('reports when it cannot read its own files, and does not answer', async () => {
    const damage = new Error('no such block');
    const { snapshot: honest } = source;
    source.snapshot = () => {
      const held = honest.call(source);
      held.read = () => Promise.reject(damage);
      return held;
    };
    const transfer = await opened();
    await expect(ask(read(transfer))).rejects.toMatchObject({ code: 'TIMEOUT' });
    expect(failures).toEqual([damage]);
  });
});
