/** Tests when the log of a single voter begins to be encrypted. A responder stands in for its storage. */
import { MemoryBus } from '@kvstore/bus';
import {
  encodeControl,
  FrameCodec,
  FrameKind,
  LEVEL_FLOOR,
  SenderRole,
  Subjects,
} from '@kvstore/contract';
import { FileMasterKey, RotatingKeyring } from '@kvstore/encryption';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import { DataDirectory, type NodeContext } from '@kvstore/process';
import { nodeId, SeededRandom, term } from '@kvstore/std';
import { eventually, ManualTimers, MemoryDisk, realClock } from '@kvstore/testing';
import { Consensus } from './consensus.ts';

const node = nodeId('node-1');
const identity = { cluster: 'dev', group: 'g0', secret: new Uint8Array(32) };
const logger = { event: () => undefined } as unknown as KvLogger;

let disk: MemoryDisk;
let bus: MemoryBus;
let timers: ManualTimers;
let running: Consensus | undefined;
const failures: unknown[] = [];

beforeEach(() => {
  disk = new MemoryDisk();
  bus = new MemoryBus();
  timers = new ManualTimers();
});
afterEach(async () => {
  await stop();
  await bus.close();
  expect(failures).toEqual([]);
});

async function stop(): Promise<void> {
  running?.close();
  await running?.stores.log.close();
  running = undefined;
}

function newKeyring(): Promise<RotatingKeyring> {
  return RotatingKeyring.open({
    master: new FileMasterKey(new Uint8Array(32)),
    previous: [],
    rotationMs: 60_000,
    clock: realClock,
    timers: new ManualTimers(),
    onFailure: (error) => failures.push(error),
    onFatal: (error) => failures.push(error),
  });
}

async function restart(keyring: RotatingKeyring | undefined) {
  await stop();
  const directory = await DataDirectory.open(disk, '/data', { cluster: identity.cluster, node });
  const { incarnation, established } = directory.identity;
  await directory.recordFoundedCluster('id', { [node]: directory.identity.disk });
  const context: NodeContext = {
    ...identity,
    node,
    nodes: [node],
    incarnation,
    established,
    directory,
    keyring,
    disk,
    dataPath: '/data',
    lanes: { data: bus, control: bus },
    clock: realClock,
    timers,
    random: new SeededRandom(1),
    onFatal: (error) => failures.push(error),
  };
  running = await Consensus.open(context, {}, logger);
  await directory.markEstablished();
  running.createSequencer();
  return { directory, log: running.stores.log, encryption: running.logEncryption };
}

function storageAt(featureLevel: number) {
  const status = { featureLevel, asked: 0 };
  const sender = { role: SenderRole.storage, name: node, incarnation: 1 };
  const frames = new FrameCodec({ ...identity, sender });
  const subject = new Subjects(identity.cluster, identity.group).control('storage', node, 'status');
  bus.subscribe(subject, (message) => {
    status.asked++;
    message.respond(frames.seal(FrameKind.controlReply, term(0), encodeControl(status)));
  });
  return status;
}

const polled = (what: string, condition: () => boolean): Promise<void> =>
  eventually(what, () => {
    timers.fire();
    return condition();
  });

test('a new directory is encrypted at once, and its archive waits for the feature level', async () => {
  const { directory, log, encryption } = await restart(await newKeyring());
  expect([directory.isEncrypted, log.isEncrypting]).toEqual([true, true]);
  expect(encryption.mayArchive).toBe(false);
  storageAt(LEVEL_FLOOR);
  await polled('the level is known', () => encryption.mayArchive);
});

test('an older directory stays plain text below the floor, and never returns to plain text once encrypted', async () => {
  await restart(undefined);
  const storage = storageAt(LEVEL_FLOOR - 1);
  const { directory, log, encryption } = await restart(await newKeyring());
  await polled('it has asked twice', () => storage.asked >= 2);
  expect(encryption.mayArchive).toBe(false);
  expect([directory.isEncrypted, log.isEncrypting]).toEqual([false, false]);
  storage.featureLevel = LEVEL_FLOOR;
  await polled('encryption begins', () => encryption.mayArchive);
  expect([directory.isEncrypted, log.isEncrypting]).toEqual([true, true]);
  expect((await restart(await newKeyring())).log.isEncrypting).toBe(true);
});
