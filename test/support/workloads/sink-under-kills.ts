/**
 * A sink of an installed cluster with users, TLS and encryption, while writers are busy and the delivering gateway,
 * the leader and the receiver are killed in turn. `SINK_KILLS` sets how often.
 */
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { Cluster, type Layout } from '../cluster.ts';
import { installedPackage } from '../installed-package.ts';
import type { Receiver } from '../peers/sink-receiver.ts';
import { Loops } from './loops.ts';

interface CloudEvent {
  readonly id: string;
  readonly data: { type: string; key: string; mod_revision: number; value?: string };
}

/** The changes of each key, in order. */
type Changes = Map<string, string[]>;

const KILLS = Number(process.env['SINK_KILLS'] ?? 3);
const WRITERS = 16;
const ANN = { username: 'ann', password: 'correct horse battery' };
const WAIT_MS = 120_000;

/** The receiver is closed at the end. */
export async function expectEveryChangeDespiteKills(
  folder: string,
  layout: Layout,
  receiver: Receiver,
): Promise<void> {
  const [dataDir, keyFile] = [join(folder, 'data'), join(folder, 'master.key')];
  writeFileSync(keyFile, randomBytes(32));
  const cluster = Cluster.launch({
    dataDir,
    layout,
    main: (await installedPackage()).supervisor,
    args: ['--tls', '--no-restart'],
    env: {
      KVSTORE_ENCRYPTION_KEY_FILE: keyFile,
      KVSTORE_SINK_DESTINATIONS: JSON.stringify([{ name: 'out', ...receiver.destination }]),
    },
  });
  const trusted = getCACertificates();
  try {
    await eventually(
      () => cluster.output,
      () => cluster.output.includes('is ready after'),
      WAIT_MS,
    );
    setDefaultCACertificates([readFileSync(join(dataDir, 'tls/ca.crt'), 'utf8')]);
    const open = new KvClient(cluster.http, { timeout: '60s' });
    await open.call('RoleSet', { role: 'admin', permissions: ['kvstore:*', 'cluster:*'] });
    await open.call('UserSet', { ...ANN, roles: ['admin'] });
    await using kv = new KvClient(cluster.http, { user: ANN, timeout: '60s' });
    await kv.call('SinkAdd', { name: 'all', destination: 'out' });
    const last = await whileWriting(kv, () => killInTurn(cluster, kv, receiver));
    await untilDelivered(kv, last);
    expect(firstDeliveries(await receiver.received())).toEqual(await historyOf(kv, last));
  } finally {
    setDefaultCACertificates(trusted);
    await Promise.all([cluster.stop(), receiver.close()]);
  }
}

/** Returns the last revision. */
async function whileWriting(kv: KvClient, work: () => Promise<void>): Promise<number> {
  const writers = new Loops(WRITERS, async (writer, n) => {
    const [key, value] = [`k${(n * 7 + writer) % 40}`, `${writer} ${n}`];
    const operations = [key, `${key}/2`].map((key) => ({
      type: 'put' as const,
      key,
      value,
      content_type: 'text/plain',
    }));
    const write =
      n % 10 === 0
        ? kv.delete(key)
        : n % 10 === 1
          ? kv.call('Transaction', { success: operations })
          : kv.put(key, value);
    await write.catch(() => undefined);
  });
  await writers.during(work());
  return (await kv.put('last', 'x')).revision;
}

async function killInTurn(cluster: Cluster, kv: KvClient, receiver: Receiver): Promise<void> {
  const sink = async () => (await kv.call('SinkGet', { name: 'all' })).sink ?? {};
  const untilPresent = async () => untilDelivered(kv, (await kv.put('mark', 'x')).revision);
  for (let kills = 0; kills < KILLS; kills++) {
    await untilPresent();
    if (kills % 3 === 2) {
      await receiver.kill();
      await eventually('the sink fails', async () => (await sink()).state === 'failing', WAIT_MS);
      await receiver.restart();
      continue;
    }
    let victim: string | undefined;
    await eventually('it is known whom to kill', async () => {
      const owner = (await sink()).gateway;
      const gateway = cluster.file.gateways.find(({ name }) => name === owner);
      const leader = (await kv.call('Status', {})).groups?.[0]?.leader;
      const consensus = cluster.file.processes.find(
        ({ app, node }) => (app === 'consensus' || app === 'node') && node === leader,
      );
      victim = kills % 3 === 0 ? (gateway?.node ?? gateway?.name) : consensus?.name;
      return victim !== undefined;
    });
    await cluster.kill(victim!);
    // Checked while the victim is dead, which proves that another process has taken over.
    await untilPresent();
    expect(await cluster.commandAs(ANN, 'start', victim!)).toMatchObject({ code: 0 });
    await cluster.untilReady(WAIT_MS);
  }
}

async function untilDelivered(kv: KvClient, revision: number): Promise<void> {
  let sink: { readonly cursor?: number } | undefined;
  await eventually(
    () => `the sink reaches revision ${revision}: ${JSON.stringify(sink)}`,
    async () =>
      ((sink = (await kv.call('SinkGet', { name: 'all' })).sink)?.cursor ?? 0) >= revision,
    WAIT_MS,
  );
}

function firstDeliveries(envelopes: readonly string[]): Changes {
  const events = envelopes.map((json) => JSON.parse(json) as CloudEvent);
  const changes: Changes = new Map();
  // Removes duplicates. A Map keeps each id at the position of its first occurrence.
  for (const { data } of new Map(events.map((event) => [event.id, event])).values()) {
    add(changes, data.key, data.mod_revision, data.value ?? data.type);
  }
  return changes;
}

/** Reads the history through a watch, which shares no code with the feed in the gateway. */
async function historyOf(kv: KvClient, last: number): Promise<Changes> {
  const changes: Changes = new Map();
  for await (const event of kv.watch('', { fromRevision: 0 })) {
    if (event.type === 'put')
      add(changes, event.entry.key, event.revision, String(event.entry.value));
    else add(changes, event.key, event.revision, event.type);
    if (event.revision === last) break;
  }
  return changes;
}

function add(changes: Changes, key: string, revision: number, what: string): void {
  if (!changes.has(key)) changes.set(key, []);
  changes.get(key)!.push(`${revision} ${what}`);
}
