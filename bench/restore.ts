/**
 * Measures restores into one running node: of all keys into an empty store, of all keys over wrong
 * values, and of one wrong key. With `--base`, a checkout or a commit, that version does the same.
 * Each restore gets a new process, so that its peak of memory is its own.
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { KvClient } from '@kvstore/client';
import { cpuMicros, memory } from './measure/process-usage.ts';
import { round } from './measure/statistics.ts';
import { parseOptions, positiveInteger } from './options.ts';
import { machine } from './report/machine.ts';
import { cell, printTable, progress } from './report/table.ts';
import { builtCheckout, THIS_CHECKOUT } from './systems/checkout.ts';
import { startKvstoreNode } from './systems/kvstore-node.ts';
import { Teardown } from './teardown.ts';

const BATCH_KEYS = 1_000;
const VALUE_BYTES = 100;
const POLL_MS = 100;
const PREFIX = 'app/';

interface Result {
  readonly version: string;
  readonly restore: string;
  readonly seconds: number;
  readonly cpuSeconds: number;
  readonly peakMB: number;
  /** Undefined if the version does not count them. */
  readonly writtenKeys: number | undefined;
}

export async function benchRestore(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, {
    keys: { type: 'string', default: '300000' },
    base: { type: 'string', default: '' },
  });
  const keys = positiveInteger('keys', given.keys);
  const teardown = new Teardown();
  try {
    const directory = teardown.temporaryDirectory();
    const results = await measureVersion('head', THIS_CHECKOUT, keys, directory, teardown);
    if (given.base !== '') {
      const checkout = builtCheckout(given.base, join(directory, 'checkout'));
      results.push(...(await measureVersion('base', checkout, keys, directory, teardown)));
    }
    printTable(
      ['', 'version', 's', 'CPU s', 'peak MB', 'keys written'],
      results
        .toSorted((a, b) => a.restore.localeCompare(b.restore))
        .map(({ restore, version, seconds, cpuSeconds, peakMB, writtenKeys }) => [
          restore,
          version,
          cell(seconds, 1),
          cell(cpuSeconds, 1),
          cell(peakMB),
          writtenKeys === undefined ? '' : cell(writtenKeys),
        ]),
    );
    return { benchmark: 'restore', machine: machine(directory), keys, results };
  } finally {
    await teardown.run();
  }
}

async function measureVersion(
  version: string,
  checkout: string,
  keys: number,
  directory: string,
  teardown: Teardown,
): Promise<Result[]> {
  const folder = join(directory, version, 'backups');
  mkdirSync(folder, { recursive: true });
  const settings = { KVSTORE_BACKUP_FOLDER: folder, KVSTORE_BACKUP_VERIFY: 'false' };
  const withNode = async <Value>(
    name: string,
    use: (kv: KvClient, pid: number) => Promise<Value>,
  ) => {
    const node = await startKvstoreNode(
      join(directory, version, name),
      undefined,
      teardown,
      settings,
      checkout,
    );
    await using kv = new KvClient((await node.endpoints()).http, { timeout: '60s' });
    const value = await use(kv, node.processes()[0]?.pid ?? 0);
    await node.stop();
    return value;
  };
  progress(`${version}: fill`);
  const source = await withNode('first', async (kv) => {
    await write(kv, keys);
    const backup = await backUp(kv);
    await write(kv, keys);
    return { backup, from: (await kv.call('Status', {})).cluster_id ?? '' };
  });
  const restore = (title: string, name: string): Promise<Result> =>
    withNode(name, async (kv, pid) => {
      progress(`${version}: ${title}`);
      await untilIdle(kv);
      const [beganMs, cpuBefore] = [performance.now(), cpuMicros(pid)];
      let { restore: state } = await kv.call('Restore', {
        ...source,
        prefix: PREFIX,
        replace: true,
      });
      for (; state?.phase !== 'done'; await sleep(POLL_MS)) {
        if (state?.phase === 'failed') throw new Error(JSON.stringify(state.trouble));
        state = (await kv.call('BackupList', {})).backups?.restore;
      }
      const seconds = round((performance.now() - beganMs) / 1_000);
      const cpuSeconds = round((cpuMicros(pid) - cpuBefore) / 1e6);
      const { peakMB } = memory(pid);
      await write(kv, 1);
      return {
        version,
        restore: title,
        seconds,
        cpuSeconds,
        peakMB,
        writtenKeys: state.written_keys,
      };
    });
  return [
    await restore('all keys, into an empty store', 'second'),
    await restore('all keys, over wrong values', 'first'),
    await restore('one wrong key', 'first'),
  ];
}

/** Gives the first `keys` keys new values. */
async function write(kv: KvClient, keys: number): Promise<void> {
  for (let first = 0; first < keys; first += BATCH_KEYS) {
    const entries = Array.from({ length: Math.min(BATCH_KEYS, keys - first) }, (_, n) => ({
      key: `${PREFIX}${String(first + n).padStart(9, '0')}`,
      value: randomBytes(VALUE_BYTES / 2).toString('hex'),
    }));
    await kv.call('BatchPut', { entries });
  }
}

/** Returns the id of the new backup. */
async function backUp(kv: KvClient): Promise<string> {
  const before = await untilIdle(kv);
  await kv.call('Backup', {});
  for (;;) {
    const id = await untilIdle(kv);
    if (id !== before) return id;
  }
}

/** Waits until the service has a backup and no job. Returns the id of the newest backup. */
async function untilIdle(kv: KvClient): Promise<string> {
  for (; ; await sleep(POLL_MS)) {
    const { backups: [newest] = [], running } = (await kv.call('BackupList', {})).backups ?? {};
    if (newest?.id !== undefined && !running) return newest.id;
  }
}
