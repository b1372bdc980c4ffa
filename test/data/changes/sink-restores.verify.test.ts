/** The receiver of docs/reference/sink-rules.md, while one backup of its store is restored again and again. */
import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import {
  type CloudEvent,
  readValue,
  SinkCopy,
} from '../../../clients/typescript/examples/sink-copy.ts';
import { backUp, restore } from '../../releases/records/backups.ts';
import { kvstore } from '../../support/command-line.ts';
import { Member } from '../../support/member.ts';
import { type Receiver, webhookReceiver } from '../../support/peers/sink-receiver.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';

const LARGE = 'x'.repeat(400_000);
const directory = directoryForEachTest();
let receiver: Receiver;

beforeEach(async () => {
  receiver = await webhookReceiver(directory.path);
});
afterEach(() => receiver.close());

const backupsOf = (name: string): string => join(directory.path, name, 'backups');

async function start(name: string) {
  mkdirSync(backupsOf(name), { recursive: true });
  const env = {
    KVSTORE_BACKUP_FOLDER: backupsOf(name),
    KVSTORE_SINK_DESTINATIONS: JSON.stringify([{ name: 'hook', ...receiver.destination }]),
  };
  const node = await Member.start({ dataDir: join(directory.path, name), env });
  return { name, node, kv: new KvClient(node.rest, { timeout: '60s' }) };
}

async function restored(name: 'from-files' | 'through-log') {
  cpSync(backupsOf('original'), backupsOf(name), { recursive: true });
  if (name === 'from-files') {
    const words = [
      '--data-dir',
      join(directory.path, name, 'data'),
      '--backup-folder',
      backupsOf(name),
    ];
    expect(await kvstore('', 'restore', ...words)).toMatchObject({ code: 0 });
  }
  const store = await start(name);
  if (name === 'through-log')
    expect(await restore(store.node.rest)).toMatchObject({ phase: 'done' });
  await store.kv.put(name, 'own');
  return store;
}

async function receivedEvents(): Promise<CloudEvent[]> {
  return (await receiver.received()).map((json) => JSON.parse(json) as CloudEvent);
}

async function untilResets(count: number): Promise<void> {
  await eventually(`${count} resets have arrived`, async () => {
    const resets = (await receivedEvents()).filter(({ data }) => data.type === 'reset');
    return new Set(resets.map(({ id }) => id)).size === count;
  });
}

/** Returns the copy once `last` has arrived, and every earlier event has come again late. */
async function copyAfter(last: string, rest: string): Promise<Record<string, string | undefined>> {
  let events: CloudEvent[] = [];
  await eventually(`${last} has arrived`, async () => {
    events = await receivedEvents();
    return events.some(({ data }) => data.value === last);
  });
  const copy = new SinkCopy();
  for (const event of [...events, ...events.toReversed()]) copy.apply(event);
  const values: Record<string, string | undefined> = {};
  for (const put of copy.puts.values())
    values[put.data.key] = (await readValue(put, rest))?.toString();
  return values;
}

test('its copy equals each restored store, whether revisions rise or fall', async () => {
  const original = await start('original');
  await original.kv.call('SinkAdd', { name: 'out', destination: 'hook', snapshot: true });
  await original.kv.put('a/large', LARGE);
  await original.kv.put('..', LARGE);
  await original.kv.put('round', 'none');
  await copyAfter('none', original.node.rest);
  await backUp(original.node.rest);
  await original.node.stop();

  const [first, second] = [await restored('from-files'), await restored('through-log')];
  // Revisions fall in one of the two switches.
  for (const [round, { name, node, kv }] of [first, second, first].entries()) {
    await kv.call('SinkResume', { name: 'out', resync: true });
    // Why: a delivery takes up to a second to notice a pause, and could send the next put before the reset.
    await untilResets(round + 2);
    await kv.put('round', `${round}`);
    const expected = { '..': LARGE, 'a/large': LARGE, [name]: 'own', round: `${round}` };
    expect(await copyAfter(`${round}`, node.rest)).toEqual(expected);
    await kv.call('SinkPause', { name: 'out' });
  }

  const events = await receivedEvents();
  const beforeHistory = events.find(({ data }) => data.key === 'a/large')!;
  expect(String(await readValue(beforeHistory, first.node.rest))).toBe(LARGE);
});
