/**
 * Archiver and reader need only the NATS permissions that the contract gives to their processes.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { busPermissions, SenderRole } from '@kvstore/contract';
import { logIndex } from '@kvstore/std';
import { eventually } from '@kvstore/testing';
import { CLUSTER, GROUP, Harness, TestLog } from './log-archive.test-support.ts';

let harness: Harness;

let onEnd: (() => void) | undefined;

afterEach(async () => {
  await harness.end();
  onEnd?.();
  onEnd = undefined;
});

/**
 * Users named after their roles. `without` removes subjects from those to which consensus may
 * publish.
 */
function usersConfig(...without: readonly string[]): string {
  const users = [SenderRole.consensus, SenderRole.storage].map((role) => {
    const { publish, subscribe } = busPermissions({
      cluster: CLUSTER,
      group: GROUP,
      role,
      name: 'node-1',
    });
    const permissions = {
      publish: publish.filter((subject) => !without.includes(subject)),
      subscribe,
    };
    return { user: role, password: role, permissions };
  });
  const admin = { user: 'admin', password: 'admin' };
  return JSON.stringify({ authorization: { users: [admin, ...users] } });
}

test('the rights of a consensus suffice to archive, those of a storage to read', async () => {
  harness = await Harness.start({ config: usersConfig() });
  const log = new TestLog();
  const running = await harness.archive(log.elect(), { user: 'consensus' });
  log.append(50);
  await harness.level(running, log);
  await harness.manager.streams.delete(harness.streamName(1));
  await harness.expectRewritten(running, log);
  const { archive } = await harness.reader('storage');
  expect(await archive.read(2, logIndex(10), 1)).toHaveLength(1);
});

const small = { streamBytesMax: 50_000, messageBytesMax: 10_000 };
const NAMES = '$JS.API.STREAM.NAMES';
const DELETE = '$JS.API.STREAM.DELETE.*';

test.each([[[NAMES, DELETE]], [[DELETE]], [[NAMES]]])(
  'without the right to %j the streams stay, the archiver reports that once, and the next process deletes them',
  async (subjects) => {
    harness = await Harness.start({ config: usersConfig(...subjects) });
    const log = new TestLog();
    const running = await harness.archive(log.elect(), { user: 'consensus', config: small });
    while (log.epoch < 5) {
      log.append(9, 1_000);
      await harness.level(running, log);
    }
    expect(await harness.streamNames()).toHaveLength(5);
    expect(running.events.filter(({ kind }) => kind !== 'stream-created')).toMatchObject([
      { kind: 'streams-stay', error: 'denied' },
    ]);
    await running.kill();
    const next = await harness.archive(log.elect(), { config: small });
    await harness.level(next, log);
    expect(await harness.streamNames()).toEqual([4, 5].map((each) => harness.streamName(each)));
  },
);

test('when leftover streams have filled the server, granting the right to delete them lets archiving continue', async () => {
  const store = mkdtempSync(join(tmpdir(), 'kvstore-permissions-'));
  onEnd = () => rmSync(store, { recursive: true });
  const limits = `store_dir: ${JSON.stringify(store)}, max_file_store: 200000, max_memory_store: 1048576`;
  const limited = (config: string): string => `${config}\njetstream { ${limits} }`;
  // Uses a config file, because a configuration from flags cannot be reloaded.
  harness = await Harness.start({ jetstream: false, config: limited(usersConfig(DELETE)) });
  const log = new TestLog();
  const running = await harness.archive(log.elect(), { user: 'consensus', config: small });
  const refused = (): number => running.archiver.counters.errors.get('refused') ?? 0;
  while (refused() === 0) {
    log.append(9, 1_000);
    await eventually('archived, or full', () => {
      return running.archiver.status().lagEntries === 0 || refused() > 0;
    });
  }
  writeFileSync(join(harness.server.directory, 'nats.conf'), limited(usersConfig()));
  process.kill(harness.server.pid, 'SIGHUP');
  await harness.level(running, log);
  const last = [log.epoch - 1, log.epoch].map((each) => harness.streamName(each));
  expect(await harness.streamNames()).toEqual(last);
  expect(running.archiver.counters.losses).toBe(0);
});

test.each(['$JS.API.STREAM.CREATE.*', `kv.${CLUSTER}.${GROUP}.log.*`])(
  'without the right to %s the archiver reports that, and does not keep starting epochs',
  async (subject) => {
    harness = await Harness.start({ config: usersConfig(subject) });
    const log = new TestLog();
    const { archiver, events } = await harness.archive(log.elect(), { user: 'consensus' });
    log.append(10);
    const denied = (): number => archiver.counters.errors.get('denied') ?? 0;
    await eventually('it tried again and again', () => denied() > 3);
    expect(events.filter(({ kind }) => kind === 'unavailable')).toHaveLength(1);
    expect(events.at(-1)).toMatchObject({ kind: 'unavailable', error: 'denied' });
    expect(archiver.status().phase).toBe('unavailable');
    expect(log.epoch).toBe(1);
  },
);
