/** Backups in a real S3 server that dies and fills up, of a cluster that is written at full speed and then lost. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { CreateBucketCommand, S3Client } from '@aws-sdk/client-s3';
import { openTarget } from '@kvstore/backup';
import { SeededRandom } from '@kvstore/std';
import { eventually, TcpProxy } from '@kvstore/testing';
import { listed } from '../../libs/backup/src/target/target-conformance.test-support.ts';
import { Cluster, killLeftoverClusters, type Layout } from '../support/cluster.ts';
import { runCli } from '../support/command-line.ts';
import { keysAt, Writers } from '../support/workloads/writers.ts';
import { hasSwift, startSwiftIn, type Swift, SWIFT_ADMIN } from '../support/peers/swift-server.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { fillDisk, mountTmpfs } from '../support/host/tmpfs.ts';

const BUCKET = 'backups';
const MIB = 1024 * 1024;
/** The service tries again within a minute. */
const PATIENCE_MS = 240_000;

let directory: ReturnType<typeof temporaryDirectory>;
let disk: ReturnType<typeof mountTmpfs>;
let swift: Swift;
let proxy: TcpProxy;
let writers: Writers | undefined;

const pathOf = (name: string): string => join(directory.path, name);
const endpoint = (): string => `http://127.0.0.1:${proxy.port}`;

async function startSwiftAgain(): Promise<void> {
  swift = await startSwiftIn(pathOf('swift'));
  proxy.redirect(swift.port);
}

function startCluster(name: string, layout: Layout): Promise<Cluster> {
  const env = {
    KVSTORE_BACKUP_BUCKET: BUCKET,
    KVSTORE_BACKUP_ENDPOINT: endpoint(),
    KVSTORE_BACKUP_KEY: Buffer.alloc(32, 7).toString('base64'),
    AWS_ENDPOINT_URL: endpoint(),
    AWS_ACCESS_KEY_ID: SWIFT_ADMIN.accessKeyId,
    AWS_SECRET_ACCESS_KEY: SWIFT_ADMIN.secretAccessKey,
  };
  return Cluster.start({ dataDir: pathOf(name), layout, env });
}

/** Runs `kvstore backup …`. Rejects with its output if it fails. */
async function backup(cluster: Cluster, ...words: readonly string[]): Promise<unknown> {
  const options = ['--endpoints', cluster.http[0]!, '--timeout', '240s', '-o', 'json'];
  return JSON.parse((await runCli(['backup', ...words, ...options])).stdout);
}

async function contentOf(cluster: Cluster): Promise<Record<string, string>> {
  const answer = await fetch(`${cluster.http[0]}/api/v1/keys?limit=1000`);
  const { entries } = (await answer.json()) as { entries: { key: string; value: string }[] };
  return Object.fromEntries(entries.map(({ key, value }) => [key, value]));
}

/** Waits until everything that was acknowledged before the call is archived. */
async function untilArchived(cluster: Cluster): Promise<void> {
  const commits = cluster
    .names('consensus')
    .map((name) => cluster.metric(name, 'kvstore_raft_commit_index'));
  const end = Math.max(...(await Promise.all(commits)));
  const archived = () => cluster.metric('backup-1', 'kvstore_backup_archived_index');
  await eventually('the log is archived', async () => (await archived()) >= end, PATIENCE_MS);
}

const withSwift = hasSwift ? describe : describe.skip;
withSwift('with a real S3 server (KV_PEERS: folder of .ci/install-peers)', () => {
  beforeEach(async () => {
    directory = temporaryDirectory();
    mkdirSync(pathOf('swift'));
    disk = mountTmpfs(pathOf('swift'), 'size=1g');
    swift = await startSwiftIn(pathOf('swift'));
    proxy = await TcpProxy.start(swift.port);
    const place = { endpoint: endpoint(), region: 'us-east-1', forcePathStyle: true };
    const client = new S3Client({ ...place, credentials: SWIFT_ADMIN });
    await client.send(new CreateBucketCommand({ Bucket: BUCKET }));
    client.destroy();
  });
  afterEach(async () => {
    await writers?.abandon();
    await killLeftoverClusters();
    await TcpProxy.closeAll();
    await swift.stop();
    disk.unmount();
    directory.remove();
  });

  test('a server that is killed in the middle of an upload has no part of the object', async () => {
    const s3 = { bucket: BUCKET, endpoint: endpoint(), credentials: SWIFT_ADMIN };
    const target = await openTarget(s3);
    async function* parts(killAt?: number): AsyncGenerator<Uint8Array> {
      for (let part = 0; part < 48; part++) {
        if (part === killAt) await swift.stop();
        yield randomBytes(MIB);
      }
    }
    const failure = { code: 'TARGET_UNREACHABLE', retryable: true };
    await expect(target.put('c/a', parts(36))).rejects.toMatchObject(failure);
    await startSwiftAgain();
    expect(await listed(target, '')).toEqual([]);
    await target.put('c/a', parts());
    expect(await listed(target, '')).toEqual([{ path: 'c/a', bytes: 48 * MIB }]);
    await target.close();
  });

  test('restores to a time and to random revisions match what was acknowledged to the writers', async () => {
    const old = await startCluster('old', 'services');
    await backup(old, 'now');
    const prefixes = Array.from({ length: 25 }, (_, n) => `${n}/`);
    const writes = (writers = new Writers(old.http[0]!, { count: 16, prefixes, pauseMs: 0 }));
    await writes.more(1_000);
    await backup(old, 'now');

    await swift.stop();
    await expect(backup(old, 'now')).rejects.toThrow('TARGET_UNREACHABLE');
    await writes.more(1_000);
    await startSwiftAgain();
    await untilArchived(old);

    // The disk is filled repeatedly, because a request in flight may free space.
    const isRefused = async (): Promise<boolean> => {
      await fillDisk(pathOf('swift/ballast'));
      const said = await backup(old, 'now').then(() => '', String);
      return said.includes('out of space');
    };
    await eventually('a backup names the full disk', isRefused, PATIENCE_MS);
    const time = writes.acknowledged.at(-1)!.time!;
    await writes.more(1_000);
    rmSync(pathOf('swift/ballast'));
    await backup(old, 'now');

    const safe = [...writes.acknowledged];
    await writes.more(100);
    await untilArchived(old);
    old.expectAllRun();
    await old.kill('backup-1', ...old.names('consensus', 'storage'));
    await Promise.all([writes.abandon(), old.stop()]);
    rmSync(pathOf('old'), { recursive: true });

    const fresh = await startCluster('fresh', 'nodes');
    const restored = await backup(fresh, 'restore', '--time', time);
    const { source } = restored as { source: { cluster_id: string; revision: number } };
    const until = writes.acknowledged.filter((write) => write.time! <= time);
    const last = until.reduce((most, { revision }) => Math.max(most, revision), 0);
    expect(source.revision).toBe(last);
    expect(await contentOf(fresh)).toEqual(keysAt(writes.acknowledged, last));

    const random = new SeededRandom(1);
    for (let n = 0; n < 4; n++) {
      const { revision } = safe[random.below(safe.length)]!;
      const point = ['--from', source.cluster_id, '--revision', String(revision)];
      await backup(fresh, 'restore', '--replace', '--all', ...point);
      expect(await contentOf(fresh)).toEqual(keysAt(writes.acknowledged, revision));
    }
  });
});
