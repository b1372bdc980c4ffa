import { nodeId } from '@kvstore/std';
import { SilenceMonitor } from './silence-monitor.ts';

const [n1, n2] = [nodeId('node-1'), nodeId('node-2')] as const;
const heard = new Map<string, number>();
let reported: string[] = [];
let members = { all: [n1, n2] };
let monitor: SilenceMonitor;

beforeEach(() => {
  reported = [];
  members = { all: [n1, n2] };
  heard.clear();
  monitor = new SilenceMonitor({
    node: n1,
    members: {
      get all() {
        return members.all;
      },
    },
    lastMessageAtMs: (part, node) => heard.get(`${part} ${node}`),
    onNotice: (notice) => {
      if ('part' in notice) reported.push(`${notice.kind} ${notice.part} ${notice.node}`);
    },
  });
});

const ALL = ['consensus node-2', 'storage node-1', 'storage node-2'];

function pass(fromMs: number, toMs: number, ...alive: readonly string[]): void {
  for (let ms = fromMs; ms <= toMs; ms += 1_000) {
    for (const each of alive) heard.set(each, ms);
    monitor.tick(ms);
  }
}

test('a silent process is reported once, and so is its return', () => {
  pass(0, 20_000, ...ALL);
  expect(reported).toEqual([]);
  pass(21_000, 60_000, 'storage node-1', 'storage node-2');
  expect(reported).toEqual(['silent consensus node-2']);
  expect(monitor.silent).toEqual([expect.objectContaining({ node: n2, part: 'consensus' })]);
  pass(61_000, 90_000, ...ALL);
  expect(reported).toEqual(['silent consensus node-2', 'heard-again consensus node-2']);
  expect(monitor.silent).toEqual([]);
});

test('time in which this process was paused does not count', () => {
  pass(0, 5_000, ...ALL);
  monitor.tick(60_000);
  pass(61_000, 70_000, ...ALL);
  expect(reported).toEqual([]);
});

test('a member that is added is missed only from then on', () => {
  members = { all: [n1] };
  pass(0, 30_000, 'storage node-1');
  members = { all: [n1, n2] };
  pass(31_000, 33_000, 'storage node-1');
  expect(reported).toEqual([]);
  pass(34_000, 50_000, 'storage node-1');
  expect(reported).toEqual(['silent consensus node-2', 'silent storage node-2']);
});

test('a member that was removed is not missed', () => {
  pass(0, 20_000, 'storage node-1');
  expect(reported).toEqual(['silent consensus node-2', 'silent storage node-2']);
  members = { all: [n1] };
  monitor.tick(21_000);
  expect(monitor.silent).toEqual([]);
});
