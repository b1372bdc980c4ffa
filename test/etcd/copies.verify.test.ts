/** Passes data that only the etcd port can write through every feature that copies keys. */
import { createHash, randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { CLI_MAIN } from '../support/command-line.ts';
import { Member } from '../support/member.ts';
import { startRegions } from '../support/clusters/regions.ts';
import { webhookReceiver } from '../support/peers/sink-receiver.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { startProgram } from './programs/programs.ts';

interface Answer {
  readonly header: { readonly revision: string };
  readonly kvs?: readonly { key: string; value?: string; lease?: string }[];
}

const env = { KVSTORE_ETCD_PORT: '0' };
const ALL = { key: btoa('\0'), range_end: btoa('\0') };
const LEASE = '-9000000000000000001';
/** More keys than a single native command can change. */
const MANY = 1_280;

const directory = directoryForEachTest();

function folder(name: string): string {
  mkdirSync(join(directory.path, name), { recursive: true });
  return join(directory.path, name);
}

function kvstore(node: Member | undefined, line: string, input?: string): Promise<string> {
  const words = [...line.split(' '), ...(node ? ['--endpoints', node.rest] : [])];
  return startProgram(directory.path, [process.execPath, CLI_MAIN, ...words]).result(input);
}

async function call({ etcd }: Member, route: string, request: object): Promise<Answer> {
  const answer = await fetch(`${etcd}/v3/${route}`, {
    method: 'POST',
    body: JSON.stringify(request),
  });
  if (!answer.ok) throw new Error(await answer.text());
  return (await answer.json()) as Answer;
}

/** Each key with a digest of its value. */
async function contentOf(node: Member, which: 'all' | 'unleased' = 'all'): Promise<string[]> {
  const { kvs = [] } = await call(node, 'kv/range', ALL);
  return kvs
    .filter(({ lease }) => which === 'all' || lease === undefined)
    .map(
      ({ key, value = '' }) => `${atob(key)} ${createHash('sha256').update(value).digest('hex')}`,
    );
}

/** Leaves 8 keys that begin with `prefix`, in Latin-1, and 2 more that have `lease`. */
async function write(node: Member, prefix: string, lease?: string): Promise<void> {
  const put = (key: string, bytes: number, more = {}) => ({
    request_put: { key: btoa(prefix + key), value: randomBytes(bytes).toString('base64'), ...more },
  });
  const txn = (...success: object[]) => call(node, 'kv/txn', { success });
  const fill = async (more = {}) => {
    for (let at = 0; at < MANY; at += 128) {
      await txn(...Array.from({ length: 128 }, (_, n) => put(`many/${at + n}`, 8, more)));
    }
  };
  if (lease !== undefined) {
    for (const ID of [lease, 7_000_000]) await call(node, 'lease/grant', { ID, TTL: 1e6 });
    await fill({ lease: 7_000_000 });
    await call(node, 'lease/revoke', { ID: 7_000_000 });
  }
  await fill();
  const request_delete_range = { key: btoa(`${prefix}many/`), range_end: btoa(`${prefix}many0`) };
  const request_txn = { success: [put('large', 400_000), { request_delete_range }] };
  await txn(put('\0', 0), put('detached', 400_000, { lease }), { request_txn });
  await txn(...['a', 'b', 'c', 'd', 'attached'].map((key) => put(key, 200_000)));
  const { header } = await txn(
    ...['large', 'detached'].map((key) => put(key, 0, { ignore_value: true })),
    put('attached', 0, { ignore_value: true, lease }),
    put('leased', 8, { lease }),
    put('k'.repeat(1_024 - prefix.length), 8),
  );
  await call(node, 'kv/compaction', { revision: header.revision });
}

test('both kinds of restore bring back the keys of a time, and refuse the old revisions', async () => {
  const backups = { ...env, KVSTORE_BACKUP_FOLDER: folder('backups') };
  const node = await Member.start({ dataDir: folder('old'), env: backups });
  await write(node, '\xfe', LEASE);
  await kvstore(node, 'backup now');
  await write(node, '\xff', '5000000');
  const expected = await contentOf(node, 'unleased');
  expect(expected).toHaveLength(16);
  const time = new Date().toISOString();
  await kvstore(node, 'put later 1 -n etcd');
  const { revision } = (await call(node, 'kv/deleterange', { ...ALL, key: btoa('\xff') })).header;
  await kvstore(node, 'backup now');

  await kvstore(undefined, `restore --data-dir new/data --backup-folder backups --time ${time}`);
  const restored = await Member.start({
    dataDir: folder('new'),
    env: { ...env, KVSTORE_BACKUP_TYPE: 'none' },
  });
  expect(await contentOf(restored)).toEqual(expected);
  await expect(call(restored, 'kv/range', { ...ALL, revision })).rejects.toThrow('compacted');
  await write(restored, '\xfe', LEASE);

  await kvstore(node, `backup restore --replace --all --time ${time}`);
  expect(await contentOf(node, 'unleased')).toEqual(expected);
  await write(node, '\xff', '6000000');
});

async function twoRegions() {
  const regions = await startRegions(directory.path, [{ env }, { env }]);
  return regions.map(({ process }) => process) as [Member, Member];
}

test('a standby gets all keys without a lease, by its copy and by the changes after it', async () => {
  const [east, west] = await twoRegions();
  await write(east, '\xfe', LEASE);
  await kvstore(west, 'mirror follow --wait');
  await write(east, '\xff', '5000000');
  const expected = await contentOf(east, 'unleased');
  await expect(call(west, 'kv/deleterange', ALL)).rejects.toThrow('standby');
  await kvstore(west, 'mirror promote');
  expect(await contentOf(west)).toEqual(expected);
  await write(west, '\xfe', LEASE);
});

test('active-active regions converge, and refuse leases', async () => {
  const [east, west] = await twoRegions();
  await write(east, '\xfd');
  for (const node of [east, west]) await kvstore(node, 'active add etcd');
  await Promise.all([write(east, '\xfe'), write(west, '\xff')]);
  await eventually('both have all keys', async () => {
    const [ours, theirs] = [await contentOf(east), await contentOf(west)];
    return ours.length === 30 && ours.join() === theirs.join();
  });
  await expect(call(east, 'lease/grant', { TTL: 60 })).rejects.toThrow('active-active');
});

test('the events of a sink lead to the same keys', async () => {
  const receiver = await webhookReceiver(directory.path);
  try {
    const KVSTORE_SINK_DESTINATIONS = JSON.stringify([{ name: 'out', ...receiver.destination }]);
    const node = await Member.start({
      dataDir: folder('node'),
      env: { ...env, KVSTORE_SINK_DESTINATIONS },
    });
    await write(node, '\xfe', LEASE);
    await kvstore(node, 'sink add all out --namespace etcd --snapshot');
    await write(node, '\xff', '5000000');
    await kvstore(node, 'put last 1 -n etcd');
    await eventually('all arrive', async () =>
      (await receiver.received()).some((json) => json.includes('"etcd/last"')),
    );
    const sizes = new Map<string, number>();
    for (const json of await receiver.received()) {
      const { data } = JSON.parse(json) as { data: Record<string, string> };
      const { type, key = '', key_base64 = btoa(key), value = '', encoding, omitted_bytes } = data;
      if (type !== 'put') sizes.delete(key_base64);
      else
        sizes.set(
          key_base64,
          Number(omitted_bytes ?? Buffer.byteLength(value, encoding as BufferEncoding)),
        );
    }
    const { kvs = [] } = await call(node, 'kv/range', ALL);
    expect(sizes).toEqual(new Map(kvs.map(({ key, value = '' }) => [key, atob(value).length])));
  } finally {
    await receiver.close();
  }
});

test('an export is imported with the same values, and fails at a key that is not UTF-8', async () => {
  const node = await Member.start({ dataDir: folder('node'), env });
  await write(node, 'text/');
  const expected = await contentOf(node);
  const file = await kvstore(node, 'export -n etcd');
  await call(node, 'kv/deleterange', ALL);
  await kvstore(node, 'import - -n etcd', file);
  expect(await contentOf(node)).toEqual(expected);
  // The second key is the text that a listing shows for the first one.
  for (const key of ['b\xff', 'b\xef\xbf\xbd']) {
    await call(node, 'kv/put', { key: btoa(key) });
    await expect(kvstore(node, 'export b -n etcd')).rejects.toThrow('UTF-8');
  }
});
