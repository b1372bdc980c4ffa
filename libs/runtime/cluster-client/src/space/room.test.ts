import type { NodeStatus } from '../kv-cluster.ts';
import { roomBesideStore, roomInStore } from './room.ts';

const disk = (volume: number, roomBytes: number) => ({ volume, roomBytes, isLimited: false });
const member = (volume: number, roomBytes: number) =>
  ({ storage: { disk: disk(volume, roomBytes) } }) as NodeStatus;

test('a store has the room of a majority, and members on one volume share theirs', () => {
  expect(roomInStore([member(1, 10), member(2, 90), member(3, 30)])).toBe(30);
  expect(roomInStore([member(1, 90), member(1, 90), member(1, 90)])).toBe(30);
});

test('a scratch store leaves the reserve of the members on its volume', () => {
  expect(roomBesideStore(disk(1, 90), [member(1, 40), member(2, 10)])).toBe(40);
});
