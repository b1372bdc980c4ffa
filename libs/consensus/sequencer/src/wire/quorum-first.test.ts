import type { Configuration, Message } from '@kvstore/raft';
import { chain, logIndex, type NodeId, nodeId, SeededRandom, term } from '@kvstore/std';
import { VirtualTime } from '@kvstore/testing';
import { QuorumFirst } from './quorum-first.ts';

const [n1, n2, n3, n4] = [nodeId('n1'), nodeId('n2'), nodeId('n3'), nodeId('n4')];
const TERM = term(1);

let time: VirtualTime;
let sender: QuorumFirst;
let sent: Message[];
let configuration: Configuration;

function configure(voters: readonly NodeId[], outgoing: readonly NodeId[] = []): void {
  configuration = { voters, outgoing } as Configuration;
}

function append(to: NodeId, index: number, bytes = 10, committed = index - 1): void {
  const position = { term: TERM, chain: chain(index) };
  sender.send({
    kind: 'append-request',
    from: n1,
    to,
    term: TERM,
    commitIndex: logIndex(committed),
    previousIndex: logIndex(index - 1),
    previousTerm: TERM,
    previousChain: chain(index - 1),
    entries: [{ ...position, index: logIndex(index), kind: 1, body: new Uint8Array(bytes) }],
  });
}

function accept(from: NodeId, index: number): void {
  const result = { kind: 'accepted', matchIndex: logIndex(index) } as const;
  sender.onMessage({ kind: 'append-response', from, to: n1, term: TERM, result });
}

function heartbeats(round: number): void {
  for (const to of [n2, n3]) {
    const commitIndex = logIndex(0);
    sender.send({ kind: 'heartbeat-request', from: n1, to, term: TERM, commitIndex, round });
  }
}

function confirm(from: NodeId, round: number): void {
  sender.onMessage({ kind: 'heartbeat-response', from, to: n1, term: TERM, round });
}

/** What was sent since the last call: the receiver, then the indexes or the round. */
function taken(): string[] {
  return sent.splice(0).map((message) => {
    if (message.kind === 'heartbeat-request') return `${message.to} ${message.round}`;
    const indexes = message.kind === 'append-request' ? message.entries.map((e) => e.index) : [];
    return `${message.to} ${indexes.join()}`;
  });
}

function write(index: number, followers = [n2, n3]): void {
  for (const to of followers) append(to, index);
}

beforeEach(() => {
  time = new VirtualTime();
  sent = [];
  configure([n1, n2, n3]);
  sender = new QuorumFirst({
    node: n1,
    clock: time,
    timers: time,
    configuration: () => configuration,
    transmit: (message) => sent.push(message),
  });
});

test('the follower that answered first gets each append, the other one several together', () => {
  write(1);
  accept(n3, 1);
  accept(n2, 1);
  write(2);
  write(3);
  expect(taken()).toEqual(['n2 1', 'n3 1', 'n3 2', 'n3 3']);
  time.goTo(time.nowMs + 2);
  expect(taken()).toEqual(['n2 2,3']);
  accept(n2, 3);
  write(4);
  write(5);
  expect(taken()).toEqual(['n2 4', 'n3 4', 'n2 5']);
  time.goTo(time.nowMs + 50);
  time.goTo(time.nowMs + 50);
  write(6);
  expect(taken()).toEqual(['n3 5', 'n2 6']);
  time.goTo(time.nowMs + 2);
  expect(taken()).toEqual(['n3 6']);
});

test('a heartbeat goes to the other follower only if the answer is late, or with a tick', () => {
  heartbeats(1);
  confirm(n2, 1);
  heartbeats(2);
  confirm(n2, 2);
  time.goTo(time.nowMs + 50);
  heartbeats(3);
  expect(taken()).toEqual(['n2 1', 'n3 1', 'n2 2', 'n2 3']);
  time.goTo(time.nowMs + 2);
  expect(taken()).toEqual(['n3 3']);
  confirm(n3, 3);
  heartbeats(4);
  expect(taken()).toEqual(['n3 4']);
  sender.flush();
  expect(taken()).toEqual(['n2 4']);
});

test('nothing waits for a learner, or while the configuration is joint', () => {
  write(1, [n2, n3, n4]);
  accept(n2, 1);
  write(2, [n2, n3, n4]);
  expect(taken().slice(3)).toEqual(['n2 2', 'n4 2']);
  configure([n1, n2, n4], [n1, n2, n3]);
  write(3, [n2, n3, n4]);
  accept(n2, 3);
  write(4, [n2, n3, n4]);
  expect(taken()).toEqual(['n3 2', 'n2 3', 'n3 3', 'n4 3', 'n2 4', 'n3 4', 'n4 4']);
});

test.each([1, 2, 3])(
  'every follower gets every entry once, in order and within 20 ms (%i)',
  (seed) => {
    const random = new SeededRandom(seed);
    const got = new Map([n2, n3].map((node) => [node, 0]));
    const writtenAtMs = [0];
    for (let index = 1; index <= 500; index++) {
      const bytes = random.below(10) === 0 ? random.below(100_000) : 10;
      for (const to of [n2, n3]) append(to, index, bytes);
      writtenAtMs.push(time.nowMs);
      time.goTo(time.nowMs + random.below(6));
      for (const message of sent.splice(0)) {
        if (message.kind !== 'append-request') continue;
        const before = got.get(message.to) as number;
        const indexes = message.entries.map((entry) => entry.index - before - 1);
        expect([message.previousChain, ...indexes]).toEqual([before, ...indexes.keys()]);
        got.set(message.to, before + indexes.length);
      }
      for (const [node, last] of got) {
        expect(time.nowMs - (writtenAtMs[last + 1] ?? time.nowMs)).toBeLessThanOrEqual(20);
        if (random.below(3) === 0) accept(node, last);
      }
    }
  },
);

test('an append does not wait for a follower at which a write or a commit notice needs it', () => {
  write(1);
  accept(n2, 1);
  taken();
  sender.expedite(n3);
  write(2);
  write(3);
  sender.flushTo(n3, logIndex(2));
  expect(taken()).toEqual(['n2 2', 'n3 2', 'n2 3']);
  sender.flushTo(n3, logIndex(3));
  expect(taken()).toEqual(['n3 3']);
});

test.each([
  ['up to 20 ms while the quorum commits them', Number.POSITIVE_INFINITY, 20],
  ['the hold time once commits have stopped', 9, 6],
])('entries for the other follower wait for %s', (_, committedMax, waitedMs) => {
  write(1);
  accept(n2, 1);
  taken();
  const beganAtMs = time.nowMs;
  for (let index = 2; sent.length === 0; index++) {
    append(n3, index, 10, Math.min(index - 1, committedMax));
    time.goTo(time.nowMs + 0.5);
  }
  // An alarm may be a millisecond early.
  expect(time.nowMs - beganAtMs).toBeGreaterThanOrEqual(waitedMs - 1);
  expect(time.nowMs - beganAtMs).toBeLessThanOrEqual(waitedMs);
});

describe('an append after a pause', () => {
  /** Writes after a pause, and lets `first` answer after `responseMs`. Returns what was sent at once. */
  function loneWrite(index: number, first: NodeId, responseMs = 0, pauseMs = 50): string[] {
    time.goTo(time.nowMs + pauseMs);
    taken();
    write(index);
    const atOnce = taken();
    time.goTo(time.nowMs + responseMs);
    accept(first, index);
    return atOnce;
  }

  beforeEach(() => {
    loneWrite(1, n2);
    loneWrite(2, n2);
  });

  test('reaches the other follower after the quorum, and without its answer too', () => {
    time.goTo(time.nowMs + 50);
    taken();
    write(3);
    expect(taken()).toEqual(['n2 3']);
    expect(sender.heldUntilMs).toBe(time.nowMs + 2);
    time.goTo(time.nowMs + 2);
    expect(taken()).toEqual(['n3 3']);
    expect(sender.heldUntilMs).toBeLessThan(time.nowMs);
  });

  test('goes to both followers once a second, so that the faster one takes the lead', () => {
    expect(loneWrite(3, n2, 0, 999)).toEqual(['n2 3']);
    expect(loneWrite(4, n3)).toEqual(['n2 4', 'n3 4']);
    expect(loneWrite(5, n3)).toEqual(['n2 5', 'n3 5']);
    expect(loneWrite(6, n3)).toEqual(['n3 6']);
  });

  test('is not held while the quorum is slow', () => {
    for (let index = 3; index < 8; index++) loneWrite(index, n2, 15);
    expect(loneWrite(8, n2)).toEqual(['n2 8', 'n3 8']);
  });

  test('is not held for a follower at which a write waits', () => {
    sender.expedite(n3);
    expect(loneWrite(3, n2)).toEqual(['n2 3', 'n3 3']);
  });

  test('is not postponed by that of another spare follower', () => {
    const n5 = nodeId('n5');
    configure([n1, n2, n3, n4, n5]);
    for (const index of [3, 4, 5]) {
      time.goTo(time.nowMs + 50);
      taken();
      write(index, index < 5 ? [n2, n3, n4, n5] : [n2, n3, n4]);
      for (const follower of [n2, n3]) accept(follower, index);
    }
    time.goTo(time.nowMs + 1.5);
    append(n5, 5);
    expect(taken()).toEqual(['n2 5', 'n3 5']);
    time.goTo(time.nowMs + 0.5);
    expect(taken()).toEqual(['n4 5', 'n5 5']);
  });
});
