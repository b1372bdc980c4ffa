/**
 * A client fills the volumes of a store, and an operator empties it by the steps of the runbook:
 * fill, restart, delete, compact, write again. No option changes, and no file of the store is touched.
 *
 * Each case takes over two minutes, because the last two minutes of history are always kept.
 * `FULL_STORE_LOG=FILE` records the figures of each case.
 */
import { appendFileSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { KvClient } from '@kvstore/client';
import { eventually, IS_CI } from '@kvstore/testing';
import { Cluster, killLeftoverClusters } from '../../support/cluster.ts';
import { kvstore } from '../../support/command-line.ts';
import { mountTmpfs } from '../../support/host/tmpfs.ts';
import { root } from '../../support/member.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { FILLED_PREFIX, largeValues, smallDocuments, versionsOfOneKey } from './fillings.ts';
import { RecordingWriter, startBystander } from './writers.ts';

const MB = 1024 ** 2;
const CASE_MS_MAX = 30 * 60_000;
const DELETE_ROUNDS_MAX = 5;
const DELETE_TRIES_MAX = 10;
const SPARE_KEYS = 30;
const SINK = 'paused';
const FILLINGS = {
  'large values': largeValues,
  'small indexed keys': smallDocuments,
  'history of one key': versionsOfOneKey,
  'stopped backups and a paused sink': largeValues,
};
type Kind = keyof typeof FILLINGS;

const ALL_CASES = [200, 2_048].flatMap((megabytes) =>
  [1, 3].flatMap((nodes) =>
    ['nodes', 'services'].flatMap((layout) =>
      (Object.keys(FILLINGS) as Kind[]).map((kind) => ({ megabytes, nodes, layout, kind })),
    ),
  ),
);
const CASES = IS_CI ? ALL_CASES.slice(0, 1) : ALL_CASES;
const RUNBOOK = readFileSync(join(root, 'docs/reference/runbook.md'), 'utf8')
  .split('\n## ')
  .find((section) => section.startsWith('KVStoreDiskFull'));

let directory: ReturnType<typeof temporaryDirectory>;
let cleanUps: (() => unknown)[];

beforeEach(() => {
  directory = temporaryDirectory();
  cleanUps = [];
});
afterEach(async () => {
  for (const cleanUp of cleanUps.toReversed()) await cleanUp();
  directory.remove();
}, 120_000);

test.each(CASES)(
  '$megabytes MB, $nodes in the layout $layout, $kind: the runbook empties a full store',
  async (each) => {
    const { megabytes, kind } = each;
    const cluster = await startOnVolumes(each);
    const operator = new Operator(cluster);
    const hasHolders = kind === 'stopped backups and a paused sink';
    if (hasHolders) await stopBackupsAndSink(cluster);
    if (kind === 'small indexed keys')
      await operator.succeed(
        'index',
        'add',
        'owner',
        '--prefix',
        FILLED_PREFIX,
        '--field',
        '/owner',
      );
    await operator.writeSpareKeys();
    const bystander = await startBystander(cluster);
    cleanUps.push(() => bystander.abandon());

    const runaway = new RecordingWriter(cluster);
    await runaway.fill(FILLINGS[kind]);
    const bytesBeforeRestart = runaway.bytes;
    expect(bytesBeforeRestart).toBeGreaterThan((megabytes * MB) / 10);

    await restart(cluster);
    let status = '';
    // A merge may free enough for writes to resume, and the writer then fills that space too.
    await eventually(
      () => `the alerts and the status report a full store: ${status}`,
      async () => {
        await runaway.fill(FILLINGS[kind]);
        status = await operator.follow('kvstore status');
        return status.includes('the disk is full') && (await wouldAlert(cluster));
      },
      CASE_MS_MAX / 3,
    );
    expect(runaway.lastError).toMatch(/UNAVAILABLE[^]*history about[^]*kvstore du/);
    await runaway.expectAllStored();

    expect(await operator.follow('kvstore du')).toContain(FILLED_PREFIX);
    if (hasHolders) {
      for (const message of [status, runaway.lastError])
        expect(message).toMatch(/kvstore sink remove paused[^]*--discard-unarchived/);
      const compacted = await operator.follow('kvstore compact REVISION --discard-unarchived');
      expect(compacted).toContain(`The sink ${SINK} holds the history`);
      await operator.follow('kvstore sink remove NAME');
    }
    let rounds = 0;
    let isDeleted = false;
    while (!isDeleted) {
      rounds += 1;
      expect(rounds).toBeLessThanOrEqual(DELETE_ROUNDS_MAX);
      isDeleted = kind === 'history of one key' || (await operator.deletePrefix());
      await operator.compact();
    }

    const compactedAtMs = performance.now();
    const again = new RecordingWriter(cluster);
    if (hasHolders) await resumeBackups(cluster);
    await eventually(
      () => `a tenth of the volume is written again: ${again.lastError}`,
      async () => {
        const bytesLeft = (megabytes * MB) / 10 - again.bytes;
        return (await again.fill(FILLINGS[kind], bytesLeft)) === 'written';
      },
      120_000,
    );
    const rewriteSeconds = Math.round((performance.now() - compactedAtMs) / 1_000);
    await again.expectAllStored();
    const bystanderWrites = await bystander.stop();
    await cluster.untilEqual();
    cluster.expectNothingForbidden();
    const filledMb = [bytesBeforeRestart, runaway.bytes].map((bytes) => Math.round(bytes / MB));
    record({ ...each, filledMb, writes: runaway.writes, rounds, rewriteSeconds, bystanderWrites });
  },
  CASE_MS_MAX,
);

class Operator {
  readonly #cluster: Cluster;
  readonly #spareKeys: string[] = [];

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async succeed(...words: readonly string[]): Promise<string> {
    const { code, output } = await kvstore(this.#cluster.http[0] as string, ...words);
    if (code !== 0) throw new Error(`kvstore ${words.join(' ')}: ${output}`);
    return output;
  }

  async writeSpareKeys(): Promise<void> {
    const kv = new KvClient(this.#cluster.http);
    for (let n = 0; n < SPARE_KEYS; n++) {
      await kv.put(`spare/${n}`, 'x');
      this.#spareKeys.push(`spare/${n}`);
    }
  }

  /** Runs a command as the runbook spells it. */
  async follow(command: string, revision?: number): Promise<string> {
    return this.succeed(...wordsOf(command, revision ?? (await this.#revision())));
  }

  /** Resolves to false if the store has refused a part of the deletes. */
  async deletePrefix(): Promise<boolean> {
    const words = [...wordsOf('kvstore del --prefix PREFIX', 0), '--timeout', '60s'];
    for (let tries = 1; ; tries++) {
      const { code, output } = await kvstore(this.#cluster.http[0] as string, ...words);
      if (code === 0) return true;
      if (output.includes('deletes too until history is compacted')) return false;
      // A million keys can take longer than the timeout.
      expect(output).toContain('others may remain: repeat the request');
      expect(output).toMatch(/come back in time|time ran out|within the timeout/);
      expect(tries).toBeLessThan(DELETE_TRIES_MAX);
    }
  }

  /** Repeats the command until it no longer warns that it has stopped early. */
  async compact(): Promise<void> {
    const revision = await this.#revision();
    const deadlineMs = performance.now() + 180_000;
    for (;;) {
      // A later revision, as from an expiry or a released lock, must not keep the space from being freed.
      const spare = this.#spareKeys.pop();
      if (spare !== undefined) await kvstore(this.#cluster.http[0] as string, 'del', spare);
      const output = await this.follow('kvstore compact REVISION', revision);
      if (!output.includes('Compaction stopped')) return;
      expect(output).toContain('The last two minutes are always kept');
      expect(performance.now()).toBeLessThan(deadlineMs);
      await pause(15_000);
    }
  }

  async #revision(): Promise<number> {
    return (await new KvClient(this.#cluster.http).call('Retention', {})).revision as number;
  }
}

function wordsOf(command: string, revision: number): readonly string[] {
  expect(RUNBOOK).toContain(`\`${command}\``);
  const values: Record<string, string> = {
    PREFIX: FILLED_PREFIX,
    NAME: SINK,
    REVISION: String(revision),
  };
  const [, ...words] = command.split(' ');
  return words.map((word) => values[word] ?? word);
}

async function startOnVolumes(each: (typeof CASES)[number]): Promise<Cluster> {
  const { megabytes, nodes, layout, kind } = each;
  const dataDir = join(directory.path, 'data');
  for (let n = 1; n <= nodes; n++) {
    const path = join(dataDir, `node-${n}`);
    mkdirSync(path, { recursive: true });
    cleanUps.push(mountTmpfs(path, `size=${megabytes}m`).unmount);
  }
  cleanUps.push(killLeftoverClusters);
  const hasBackups = kind === 'stopped backups and a paused sink';
  if (hasBackups) mkdirSync(backupFolder());
  return Cluster.start({
    dataDir,
    args: ['--nodes', String(nodes), '--layout', layout],
    env: hasBackups ? { KVSTORE_BACKUP_FOLDER: backupFolder() } : {},
  });
}

const backupFolder = (): string => join(directory.path, 'backups');

/** In the layout `nodes` the backup service is part of a node, so it loses its destination instead. */
async function stopBackupsAndSink(cluster: Cluster): Promise<void> {
  const operator = new Operator(cluster);
  await operator.succeed('put', 'first', 'x');
  await operator.succeed('sink', 'add', SINK, 'pull');
  await operator.succeed('sink', 'pause', SINK);
  const kv = new KvClient(cluster.http);
  await eventually('there is a backup', async () => {
    const listed = await kv.call('BackupList', {}).catch(() => undefined);
    return (listed?.backups?.backups?.length ?? 0) > 0;
  });
  for (const name of cluster.names('backup'))
    expect(await cluster.command('stop', name)).toMatchObject({ code: 0 });
  renameSync(backupFolder(), `${backupFolder()}.away`);
  writeFileSync(backupFolder(), '');
}

async function resumeBackups(cluster: Cluster): Promise<void> {
  renameSync(backupFolder(), `${backupFolder()}.blocker`);
  renameSync(`${backupFolder()}.away`, backupFolder());
  await cluster.startAgain(...cluster.names('backup'));
}

/** The supervisor starts the killed processes again. */
async function restart(cluster: Cluster): Promise<void> {
  const names = cluster.processesOf('consensus', 'storage', 'gateway');
  await cluster.kill(...names);
  await cluster.untilReady();
}

/** The metrics on which KVStoreDiskFull and KVStoreCapacityCritical fire. */
async function wouldAlert(cluster: Cluster): Promise<boolean> {
  const highest = async (metric: string, label?: string): Promise<number> => {
    const storages = cluster.processesOf('storage');
    return Math.max(
      ...(await Promise.all(storages.map((at) => cluster.metric(at, metric, label)))),
    );
  };
  const isRefusing = (await highest('kvstore_disk_refuses_writes')) === 1;
  return isRefusing && (await highest('kvstore_capacity_level', 'resource="storage"')) === 2;
}

function record(figures: object): void {
  const file = process.env['FULL_STORE_LOG'];
  if (file !== undefined) appendFileSync(file, `${JSON.stringify(figures)}\n`);
}
