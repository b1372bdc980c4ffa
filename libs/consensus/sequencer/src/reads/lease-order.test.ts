/**
 * Runs three sequencers on one virtual clock, and checks each one's lease board at the moment it
 * sends a message.
 */
import { MemoryBus } from '@kvstore/bus';
import {
  type Bus,
  claimedKind,
  ConsensusOperation,
  decodeLive,
  decodeAnnouncement,
  decodeReadIndexReply,
  FrameKind,
  LeaseBoard,
  type Payload,
  payloadBytes,
} from '@kvstore/contract';
import { type NodeId, nodeId, term } from '@kvstore/std';
import { framesOf, rethrow, VirtualTime } from '@kvstore/testing';
import { decodeMessage } from '../wire/raft-codec.ts';
import type { Sequencer } from '../sequencer.ts';
import { CLUSTER, makeSequencer, subjects } from '../sequencer.test-support.ts';

const nodes = [nodeId('node-1'), nodeId('node-2'), nodeId('node-3')];
const frames = framesOf('gateway', 'gateway-1');

interface Left {
  readonly from: NodeId;
  readonly what: string;
  /** The commit index that the message announces. */
  readonly index: number;
  /** The index on the sender's lease board at that moment. */
  readonly readable: number | undefined;
}

/** Returns the kind of a sequencer's frame, and the commit index that it announces. */
function toldBy(payload: Uint8Array): Pick<Left, 'what' | 'index'> {
  switch (claimedKind(payload)) {
    case FrameKind.live: {
      const live = frames.receive(payload, FrameKind.live, decodeLive)!.body;
      return { what: 'live', index: live.entry.index };
    }
    case FrameKind.announcement:
      return {
        what: 'announcement',
        index: frames.receive(payload, FrameKind.announcement, decodeAnnouncement)!.body
          .commitIndex,
      };
    case FrameKind.readIndexReply: {
      const answer = frames.receive(payload, FrameKind.readIndexReply, decodeReadIndexReply)!.body;
      return { what: 'read index', index: answer.kind === 'granted' ? answer.index : 0 };
    }
    case FrameKind.raft: {
      const { message } = frames.receive(payload, FrameKind.raft, decodeMessage)!.body;
      return { what: message.kind, index: 'commitIndex' in message ? message.commitIndex : 0 };
    }
    default:
      return { what: 'other', index: 0 };
  }
}

class Group {
  readonly bus = new MemoryBus();
  readonly time = new VirtualTime(1_000);
  readonly left: Left[] = [];
  readonly boards = new Map(nodes.map((node) => [node, new LeaseBoard(this.time)]));
  readonly sequencers: ReadonlyMap<NodeId, Sequencer>;

  constructor() {
    this.sequencers = new Map(
      nodes.map((node, place) => {
        const lane = this.#watched(node);
        const sequencer = makeSequencer(this.bus, {
          node,
          incarnation: place + 1,
          voters: nodes,
          lanes: { data: lane, control: lane },
          clock: this.time,
          timers: this.time,
          config: { tickMs: 100 },
          leaseBoard: this.boards.get(node)!,
          onFatal: rethrow,
        });
        return [node, sequencer];
      }),
    );
  }

  /** A bus that records each publish and reply at the moment it is sent. */
  #watched(from: NodeId): Bus {
    const { bus } = this;
    const note = (payload: Payload): void => {
      this.left.push({
        from,
        ...toldBy(payloadBytes(payload)),
        readable: this.boards.get(from)!.readLeasedIndex(),
      });
    };
    return {
      status: 'connected',
      publish: (subject, payload) => {
        note(payload);
        return bus.publish(subject, payload);
      },
      request: (subject, payload, timeoutMs) => bus.request(subject, payload, timeoutMs),
      subscribe: (subject, handler) =>
        bus.subscribe(subject, (message) => {
          const respond = (payload: Payload): void => {
            note(payload);
            message.respond(payload);
          };
          handler({ ...message, respond });
        }),
      reconnect: () => undefined,
      probe: () => undefined,
      close: () => Promise.resolve(),
    };
  }

  async pass(ms: number): Promise<void> {
    this.time.goTo(this.time.nowMs + ms);
    for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
  }

  /** The node whose lease can be read, when there is one. */
  async holder(): Promise<NodeId> {
    for (let waited = 0; waited < 10_000; waited += 50) {
      const found = nodes.find((node) => this.boards.get(node)!.readLeasedIndex() !== undefined);
      if (found !== undefined) return found;
      await this.pass(50);
    }
    throw new Error('no node has a lease');
  }

  async stop(): Promise<void> {
    for (const sequencer of this.sequencers.values()) await sequencer.stop();
    await this.bus.close();
  }
}

describe('the lease board of a leader', () => {
  let group: Group;

  beforeEach(async () => {
    group = new Group();
    for (const sequencer of group.sequencers.values()) await sequencer.start(CLUSTER);
  });

  afterEach(() => group.stop());

  test('has every commit index before any message announces it', async () => {
    const leader = await group.holder();
    const askIndex = subjects.consensus(leader, ConsensusOperation.readIndex);
    for (let entry = 0; entry < 20; entry++) {
      group.sequencers.get(leader)!.archive.beginEpoch();
      const asked = frames.seal(FrameKind.readIndex, term(0), new Uint8Array(0));
      const answer = group.bus.request(askIndex, asked, 10_000);
      await group.pass(entry % 3 === 0 ? 100 : 0);
      await answer;
    }
    const told = group.left.filter(({ index, readable }) => index > 0 && readable !== undefined);
    const kinds = new Set(told.map(({ what }) => what));
    expect([...kinds].sort()).toEqual(
      ['append-request', 'heartbeat-request', 'live', 'announcement', 'read index'].sort(),
    );
    expect(told.filter(({ index, readable }) => index > readable!)).toEqual([]);
  });

  test('has no lease any more when another member is asked to lead', async () => {
    const leader = await group.holder();
    const next = nodes.find((node) => node !== leader)!;
    const request = { kind: 'transfer', node: next } as const;
    const answered = group.sequencers.get(leader)!.handleMemberRequest({ request, waitMs: 5_000 });
    for (let turn = 0; turn < 10; turn++) await group.pass(0);
    expect(group.left.filter(({ what }) => what === 'timeout-now')).toMatchObject([
      { from: leader, readable: undefined },
    ]);
    // No time has passed, so the lease was withdrawn and did not simply expire.
    expect(group.boards.get(leader)!.readLeasedIndex()).toBeUndefined();
    while ((await group.holder()) !== next) await group.pass(50);
    await answered;
  });

  test('has no lease any more when the consensus stops', async () => {
    const leader = await group.holder();
    const stopped = group.sequencers.get(leader)!.stop();
    expect(group.boards.get(leader)!.readLeasedIndex()).toBeUndefined();
    await stopped;
  });
});
