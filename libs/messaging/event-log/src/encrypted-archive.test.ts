/** The archive with encryption, on a real nats-server. */
import { SenderRole } from '@kvstore/contract';
import type { Keyring } from '@kvstore/encryption';
import { logIndex } from '@kvstore/std';
import { eventually, MemoryKeyring } from '@kvstore/testing';
import { ArchiveKeys } from './archive-keys.ts';
import { CLUSTER, framesOf, GROUP, Harness, TestLog } from './log-archive.test-support.ts';
import { StreamArchive } from './stream-archive.ts';

let harness: Harness;
let log: TestLog;

beforeEach(async () => {
  harness = await Harness.start();
  log = new TestLog();
});
afterEach(() => harness.end());

const streamsOf = () => ({
  connection: harness.admin,
  cluster: CLUSTER,
  group: GROUP,
  frames: framesOf(SenderRole.storage, 'node-2'),
});

/** A new leader with this keyring. */
async function lead(keyring: Keyring) {
  const source = log.elect();
  const running = await harness.archive(source, { keyring });
  return { running, keys: new ArchiveKeys({ ...streamsOf(), source, keyring }) };
}

async function read(keyring: Keyring | undefined) {
  const archive = new StreamArchive({ ...streamsOf(), keyring });
  const chains: number[] = [];
  for (;;) {
    const entries = await archive.read(log.epoch, logIndex(chains.length + 1), 1e9);
    if (entries.length === 0) return { chains, counters: archive.counters };
    chains.push(...entries.map(({ chain }) => chain));
  }
}

/** Whether a message of any stream has the body of one of these entries. */
async function reveals(from: number): Promise<boolean> {
  const bodies = log.entries.slice(from).map(({ body }) => Buffer.from(body));
  for (const name of await harness.streamNames()) {
    const { state } = await harness.manager.streams.info(name);
    for (let seq = 1; seq <= state.last_seq; seq++) {
      const message = await harness.manager.streams.getMessage(name, { seq });
      if (bodies.some((body) => Buffer.from(message?.data ?? []).includes(body))) return true;
    }
  }
  return false;
}

test('encryption begins a stream, readers continue across it, and a reseal deletes the plain one', async () => {
  const keyring = new MemoryKeyring('a');
  const plain = await harness.archive(log.elect());
  log.append(5);
  await harness.level(plain, log);
  await plain.kill();
  const source = log.elect();
  const keys = new ArchiveKeys({ ...streamsOf(), source, keyring });
  expect(await keys.deleteStale()).toMatch(/has not moved on/);
  expect(keys.usage).toEqual({ plaintextBytes: expect.any(Number), bytesByMasterKey: {} });

  const running = await harness.archive(source, { keyring });
  await eventually('the next epoch begins', () => log.epoch === 2);
  keyring.rotate();
  log.append(5);
  await harness.level(running, log);
  expect((await read(new MemoryKeyring('a'))).chains).toEqual(
    log.entries.map(({ chain }) => chain),
  );
  expect(await reveals(0)).toBe(true);

  expect(await keys.deleteStale()).toBeUndefined();
  expect(keys.usage).toEqual({ plaintextBytes: 0, bytesByMasterKey: { a: expect.any(Number) } });
  expect(await reveals(0)).toBe(false);
  expect(running.archiver.counters).toMatchObject({ losses: 0, epochsBegun: 1 });
});

test('a missing key is not a loss: the stream stays until the key is back', async () => {
  const first = await lead(new MemoryKeyring('a'));
  log.append(5);
  await harness.level(first.running, log);
  await first.running.kill();
  for (const keyring of [undefined, new MemoryKeyring('b')]) {
    const { chains, counters } = await read(keyring);
    expect(chains).toEqual([]);
    expect(counters).toMatchObject({ refused: 0, errors: new Map([['key', 1]]) });
    const stuck = await harness.archive(log.elect(), { keyring });
    const { errors } = stuck.archiver.counters;
    await eventually('it has tried several times', () => (errors.get('key') ?? 0) > 5);
    expect(stuck.events).toEqual([
      { kind: 'unavailable', error: 'key', detail: expect.stringContaining('master key a') },
    ]);
    await stuck.kill();
  }
  expect(log.epoch).toBe(1);

  const keyring = new MemoryKeyring('b', ['a']);
  const { running, keys } = await lead(keyring);
  await eventually('the next epoch begins', () => log.epoch === 2);
  await harness.level(running, log);
  expect((await read(keyring)).chains).toEqual(log.entries.map(({ chain }) => chain));
  await keys.refresh();
  expect(Object.keys(keys.usage.bytesByMasterKey)).toEqual(['a', 'b']);
  await running.kill();

  // Both keys are gone for good.
  const last = await lead(new MemoryKeyring('c'));
  expect(await last.keys.deleteStale()).toBeUndefined();
  await harness.level(last.running, log);
  expect((await read(new MemoryKeyring('c'))).chains).toHaveLength(log.entries.length);
});
