import { type OutcomeRoute, type Payload, payloadBytes } from '@kvstore/contract';
import { nodeId } from '@kvstore/std';
import { VirtualTime } from '@kvstore/testing';
import { LiveLane } from './live-lane.ts';

const [n1, n2] = [nodeId('node-1'), nodeId('node-2')];
const own: OutcomeRoute = { home: n1, gateway: 'gateway-1' };

let time: VirtualTime;
let lane: LiveLane;
/** Entries that were sent, by the first byte of their frame. */
let near: number[];
let far: number[];

function live(number: number, routes: readonly OutcomeRoute[] = [own], bytes = 100): void {
  const frame = new Uint8Array(bytes);
  frame[0] = number;
  lane.publish(frame, routes);
}

function into(list: number[]) {
  return {
    publish: (_: string, payload: Payload) => {
      list.push(payloadBytes(payload)[0]!);
      return true;
    },
  };
}

beforeEach(() => {
  time = new VirtualTime();
  [near, far] = [[], []];
  const lanes = { near: into(near), far: into(far), gateway: 'gateway-1' };
  lane = new LiveLane({ node: n1, lanes, subject: 'live', clock: time, timers: time });
});

test('an entry after a pause goes everywhere at once, and those that follow it go to others together', () => {
  lane.hasReaders(n2);
  live(1);
  expect([near, far]).toEqual([[1], [1]]);
  live(2);
  live(3);
  expect([near, far]).toEqual([[1, 2, 3], [1]]);
  time.goTo(time.nowMs + 4);
  expect(far).toEqual([1, 2, 3]);
  time.goTo(time.nowMs + 4);
  live(4);
  expect(far).toEqual([1, 2, 3, 4]);
});

test('entries wait longer while no other storage has readers', () => {
  lane.hasReaders(n2);
  time.goTo(time.nowMs + 10_000);
  lane.hasReaders(n1);
  live(1);
  live(2);
  time.goTo(time.nowMs + 24);
  expect(far).toEqual([1]);
  time.goTo(time.nowMs + 1);
  live(3);
  expect(far).toEqual([1, 2]);
  lane.hasReaders(n2);
  expect(far).toEqual([1, 2, 3]);
});

test('no entry waits for its outcome at another node, nor do those before it', () => {
  live(1);
  live(2);
  live(3, [own, { home: n2, gateway: 'gateway-2' }]);
  expect(far).toEqual([1, 2, 3]);
});

test('a gateway elsewhere that reads ends the wait, that of this process does not', () => {
  live(1);
  live(2);
  lane.asked('gateway-1');
  expect(far).toEqual([1]);
  lane.asked('gateway-2');
  expect(far).toEqual([1, 2]);
});

test('what waits is bounded', () => {
  live(1);
  live(2, [own], 40_000);
  expect(far).toEqual([1]);
  live(3, [own], 40_000);
  expect(far).toEqual([1, 2, 3]);
});
