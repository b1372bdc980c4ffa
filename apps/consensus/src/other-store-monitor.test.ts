import { MemoryBus } from '@kvstore/bus';
import {
  encodeControl,
  FrameCodec,
  FrameKind,
  type MemberHello,
  type SenderRole,
  type StorageStatus,
  Subjects,
} from '@kvstore/contract';
import { configurationOf } from '@kvstore/raft';
import { type NodeId, nodeId, term } from '@kvstore/std';
import { eventually, realClock } from '@kvstore/testing';
import { OtherStoreMonitor, type OtherStoreMonitorOptions } from './other-store-monitor.ts';

const [n1, n2] = [nodeId('node-1'), nodeId('node-2')];
const identity = { cluster: 'dev', group: 'g0', secret: new Uint8Array(32).fill(1) };
const subjects = new Subjects(identity.cluster, identity.group);
const framesOf = (role: SenderRole, name: string): FrameCodec =>
  new FrameCodec({ ...identity, sender: { role, name, incarnation: 1 } });
const LAST_INDEX = 7;

interface Scene {
  readonly other?: Partial<MemberHello>;
  readonly storage?: Partial<StorageStatus>;
}

let bus: MemoryBus;

beforeEach(() => {
  bus = new MemoryBus();
});
afterEach(() => bus.close());

function answer(role: SenderRole, name: string, operation: 'hello' | 'status', body: object): void {
  bus.subscribe(subjects.control(role, name, operation), ({ respond }) => {
    respond(framesOf(role, name).seal(FrameKind.controlReply, term(0), encodeControl(body)));
  });
}

/**
 * The sole founder node-1 receives a message from node-2 of an older cluster. Resolves with what
 * node-1 did.
 */
async function hear({ other, storage }: Scene, voters: readonly NodeId[] = [n1]) {
  const member = { disk: 'disk-2', clusterId: 'older', founders: { [n1]: 'lost' }, ...other };
  answer('consensus', n2, 'hello', {
    role: 'consensus',
    name: n2,
    process: 'p2',
    running: true,
    member,
  });
  const empty = { healthy: true, keys: 0, revision: 0, appliedIndex: LAST_INDEX };
  answer('storage', n1, 'status', { ...empty, ...storage });
  const done: string[] = [];
  let clockReads = 0;
  const context = {
    node: n1,
    directory: {
      identity: { disk: 'new', clusterId: 'newer' },
      recordYieldedTo: async (node: string) => void done.push(`yield to ${node}`),
    },
    clock: { ...realClock, monotonicMs: () => ++clockReads },
    onFatal: (error: unknown) => done.push(String(error)),
  };
  const sequencer = {
    configuration: configurationOf(voters),
    status: () => ({ lastIndex: LAST_INDEX }),
  };
  new OtherStoreMonitor({
    context: context as unknown as OtherStoreMonitorOptions['context'],
    sequencer: sequencer as unknown as OtherStoreMonitorOptions['sequencer'],
    stop: async () => void done.push('stop'),
    alarm: { raise: () => void done.push('alarm') },
    bus,
    frames: framesOf('consensus', n1),
    subjects,
    self: { process: 'p1' },
    log: { event: () => undefined },
  }).onForeignFrame(n2);
  // The clock is read before a check and after it.
  await eventually('no check is under way', () => clockReads !== 1);
  return done;
}

test.each<[string, Scene]>([
  ['another disk has founded the older cluster under its name', {}],
  [
    'another disk was added under its name',
    { other: { founders: {}, admitted: { [n1]: 'lost' } } },
  ],
  ['the older cluster has removed its name', { other: { founders: {}, removed: [n1] } }],
  ['only its etcd port has written', { storage: { revision: 2 } }],
])('an empty store of one node yields if %s', async (_, scene) => {
  expect(await hear(scene)).toEqual(['alarm', 'stop', 'yield to node-2']);
});

test.each<[string, Scene]>([
  ['it holds a key', { storage: { keys: 1, revision: 1 } }],
  ['it has been in use', { storage: { revision: 3 } }],
  ['its log has an entry that may be a write', { storage: { appliedIndex: LAST_INDEX - 1 } }],
  ['its storage is not healthy', { storage: { healthy: false } }],
  ['the other store does not know its name', { other: { founders: { [n2]: 'disk-2' } } }],
  ['the other store knows this very disk', { other: { founders: { [n1]: 'new' } } }],
])('a store of one node only raises the alarm if %s', async (_, scene) => {
  expect(await hear(scene)).toEqual(['alarm']);
});

test('a store with several members never yields', async () => {
  expect(await hear({}, [n1, nodeId('node-3')])).toEqual(['alarm']);
});
