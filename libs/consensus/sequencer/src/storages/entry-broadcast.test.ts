import type { OutcomeRoute } from '@kvstore/contract';
import { chain, logIndex, type NodeId, nodeId, term } from '@kvstore/std';
import { VirtualTime } from '@kvstore/testing';
import { EntryBroadcast } from './entry-broadcast.ts';

const [n1, n2, n3] = [nodeId('node-1'), nodeId('node-2'), nodeId('node-3')];
const own: OutcomeRoute = { home: n1, gateway: 'gateway-1' };

let time: VirtualTime;
let entryBroadcast: EntryBroadcast;
/** The indexes of the entries that were published. */
let far: number[];
let notices: string[];
/** The followers to which Raft has sent all entries. */
let current: NodeId[];
let appendsHeldUntilMs: number;

function live(index: number, routes: readonly OutcomeRoute[] = [own], bytes = 100): void {
  const body = new Uint8Array(bytes);
  entryBroadcast.publish(
    { index: logIndex(index), term: term(1), kind: 1, chain: chain(0), body },
    routes,
  );
}

beforeEach(() => {
  time = new VirtualTime();
  [far, notices, current] = [[], [], [n2, n3]];
  appendsHeldUntilMs = Number.NEGATIVE_INFINITY;
  entryBroadcast = new EntryBroadcast({
    node: n1,
    gateway: 'gateway-1',
    raft: { hasSent: (follower) => current.includes(follower) },
    clock: time,
    timers: time,
    members: () => [n1, n2, n3],
    appendsHeldUntilMs: () => appendsHeldUntilMs,
    notify: (to, { firstIndex, lastIndex }) => notices.push(`${to} ${firstIndex}-${lastIndex}`),
    broadcast: ({ index }) => far.push(index),
  });
});

test('an entry after a pause is sent at once, and the following ones are batched', () => {
  entryBroadcast.onReadersReported(n2);
  live(1);
  expect(far).toEqual([1]);
  live(2);
  live(3);
  expect(far).toEqual([1]);
  time.goTo(time.nowMs + 4);
  expect(far).toEqual([1, 2, 3]);
  time.goTo(time.nowMs + 4);
  live(4);
  expect(far).toEqual([1, 2, 3, 4]);
});

test('an entry after a pause waits for its held append, unless a reader or a write needs it', () => {
  const liveAfterPause = (index: number, routes?: readonly OutcomeRoute[]): void => {
    time.goTo(time.nowMs + 50);
    appendsHeldUntilMs = time.nowMs + 4;
    live(index, routes);
  };
  liveAfterPause(1);
  expect(far).toEqual([]);
  time.goTo(appendsHeldUntilMs);
  expect(far).toEqual([1]);
  liveAfterPause(2, [{ home: n2, gateway: 'gateway-2' }]);
  expect(far).toEqual([1, 2]);
  entryBroadcast.onReadersReported(n2);
  liveAfterPause(3);
  expect(far).toEqual([1, 2, 3]);
});

test('entries wait longer while no other storage has readers', () => {
  entryBroadcast.onReadersReported(n2);
  time.goTo(time.nowMs + 10_000);
  entryBroadcast.onReadersReported(n1);
  live(1);
  live(2);
  time.goTo(time.nowMs + 24);
  expect(far).toEqual([1]);
  time.goTo(time.nowMs + 1);
  live(3);
  expect(far).toEqual([1, 2]);
  entryBroadcast.onReadersReported(n2);
  expect(far).toEqual([1, 2, 3]);
});

test('no entry waits for its outcome at another node, nor do those before it', () => {
  live(1);
  live(2);
  live(3, [own, { home: n2, gateway: 'gateway-2' }]);
  expect(far).toEqual([1, 2, 3]);
});

test('a read by a remote gateway ends the wait, but a read by the local gateway does not', () => {
  live(1);
  live(2);
  entryBroadcast.onReadIndexRequest('gateway-1');
  expect(far).toEqual([1]);
  entryBroadcast.onReadIndexRequest('gateway-2');
  expect(far).toEqual([1, 2]);
});

test('the queue of waiting entries is bounded', () => {
  live(1);
  live(2, [own], 40_000);
  expect(far).toEqual([1]);
  live(3, [own], 40_000);
  expect(far).toEqual([1, 2, 3]);
});

describe('followers that feed their storages', () => {
  beforeEach(() => {
    live(1);
    far = [];
    for (const follower of [n2, n3]) entryBroadcast.setFeedsStorage(follower, true);
  });

  test('only the home of a write is notified at once, and of no entry twice', () => {
    const route = { home: n2, gateway: 'gateway-2' };
    live(2);
    live(3, [route, route]);
    live(4);
    expect(notices).toEqual(['node-2 2-3']);
    entryBroadcast.flush();
    expect(notices).toEqual(['node-2 2-3', 'node-2 4-4', 'node-3 2-4']);
    expect(far).toEqual([]);
  });

  test.each<[string, NodeId, () => unknown]>([
    ['is behind', n3, () => current.pop()],
    ['no longer asks for notices', n3, () => entryBroadcast.setFeedsStorage(n3, false)],
    ['was not heard in this term', n3, () => entryBroadcast.reset()],
    ['is no member', nodeId('node-4'), () => undefined],
  ])('the entries are published at once for a home that %s', (_, home, change) => {
    change();
    live(2);
    live(3, [{ home, gateway: 'gateway-3' }]);
    expect([far, notices]).toEqual([[2, 3], []]);
  });
});
