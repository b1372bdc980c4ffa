/** Backups that are copied to a second destination, from which they are restored after everything else is lost. */
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CreateBucketCommand, S3Client } from '@aws-sdk/client-s3';
import { eventually } from '@kvstore/testing';
import { Cluster, eachLayout } from '../support/cluster.ts';
import { kvstore } from '../support/command-line.ts';
import { Member } from '../support/member.ts';
import { hasSwift, startSwiftIn, SWIFT_ADMIN } from '../support/peers/swift-server.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const directory = directoryForEachTest();
const path = (...names: readonly string[]): string => join(directory.path, ...names);
const PATIENCE_MS = 120_000;

beforeEach(() => {
  for (const name of ['first', 'second', 'old', 'new']) mkdirSync(path(name));
  writeFileSync(path('backup.key'), Buffer.alloc(32, 7).toString('base64'));
  writeFileSync(path('master.key'), Buffer.alloc(32, 8));
});

const keys = () => ({
  KVSTORE_BACKUP_KEY_FILE: path('backup.key'),
  KVSTORE_ENCRYPTION_KEY_FILE: path('master.key'),
});

/** Returns the time of the write by the log, which may differ from this machine's clock. */
async function put(http: string, value: string): Promise<string> {
  const answer = await fetch(`${http}/api/v1/keys/a`, { method: 'PUT', body: value });
  if (!answer.ok) throw new Error(await answer.text());
  const { entries } = (await (await fetch(`${http}/api/v1/keys`)).json()) as {
    entries: [{ updated_at: string }];
  };
  return entries[0].updated_at;
}

async function untilListed(http: string, line: RegExp): Promise<void> {
  const says = async (): Promise<boolean> =>
    line.test((await kvstore(http, 'backup', 'list')).output);
  await eventually(`the list says ${line}`, says, PATIENCE_MS);
}

/** Writes after a backup. Returns a time at which the key had the value `middle`. */
async function backUpAndWrite(http: string): Promise<string> {
  await put(http, 'early');
  expect(await kvstore(http, 'backup', 'now', '--timeout', '120s')).toMatchObject({ code: 0 });
  const time = await put(http, 'middle');
  await eventually('a write has a later time', async () => (await put(http, 'late')) > time);
  return time;
}

/** Waits for the end of a copy round that started after the log was archived. */
async function untilCopied(http: string): Promise<void> {
  const state = async () =>
    (await (await fetch(`${http}/api/v1/admin/backups`)).json()) as {
      archive_lag_ms?: number;
      copy: { lag_ms: number };
    };
  for (const lagOf of [
    async () => (await state()).archive_lag_ms ?? Infinity,
    async () => (await state()).copy.lag_ms,
  ]) {
    // Adds a margin, because the service learns of a commit only with the next mark.
    const sinceMs = performance.now() + 1_500;
    const isDone = async (): Promise<boolean> => performance.now() - sinceMs > (await lagOf());
    await eventually('it has caught up', isDone, PATIENCE_MS);
  }
}

/** Restores into a new store that knows only the copy. */
async function expectRestores(env: Record<string, string>, time: string): Promise<void> {
  for (const name of ['first', 'old']) rmSync(path(name), { recursive: true });
  const node = await Member.start({ dataDir: path('new'), env: { ...keys(), ...env } });
  const restored = await kvstore(node.rest, 'backup', 'restore', '--time', time);
  expect(restored).toEqual({ code: 0, output: expect.stringContaining('Restored 1 key') });
  expect(await (await fetch(node.url('a'))).text()).toBe('middle');
  await node.stop();
}

test.each(eachLayout({ inCi: 'services' }))(
  '%s: a copy catches up after an outage, and restores alone',
  async (layout) => {
    const env = {
      ...keys(),
      KVSTORE_BACKUP_FOLDER: path('first'),
      KVSTORE_BACKUP_COPY_FOLDER: path('second'),
    };
    const cluster = await Cluster.start({ dataDir: path('old'), layout, env });
    const [http] = cluster.http as readonly [string];
    await untilListed(http, /^copy: .*second, newest backup \d+T/m);
    renameSync(path('second'), path('away'));
    const time = await backUpAndWrite(http);
    await untilListed(http, /copying fails: .*Create the folder/);
    renameSync(path('away'), path('second'));
    await untilCopied(http);
    cluster.expectAllRun();
    await cluster.stop();
    const backup = { storage: { folder: path('gone') }, copy_to: { folder: path('second') } };
    writeFileSync(path('lost.yaml'), JSON.stringify({ backup }));
    const lost = ['--config', path('lost.yaml')];
    const refused = await kvstore('', 'restore', '--data-dir', path('none'), ...lost);
    expect(refused.output).toContain(`To restore from the copy in ${path('second')}`);
    await expectRestores({ KVSTORE_BACKUP_FOLDER: path('second') }, time);
  },
);

(hasSwift ? test : test.skip)(
  'a copy in a bucket has its own credentials (KV_PEERS: Swift)',
  async () => {
    const swift = await startSwiftIn(path('second'));
    try {
      const endpoint = `http://127.0.0.1:${swift.port}`;
      const place = { endpoint, region: 'us-east-1', forcePathStyle: true };
      const client = new S3Client({ ...place, credentials: SWIFT_ADMIN });
      await client.send(new CreateBucketCommand({ Bucket: 'offsite' }));
      client.destroy();
      writeFileSync(path('secret'), SWIFT_ADMIN.secretAccessKey);
      const copy = {
        bucket: 'offsite',
        prefix: 'kv',
        endpoint,
        retention: { daily: 30 },
        access_key_id: SWIFT_ADMIN.accessKeyId,
        secret_access_key_file: path('secret'),
      };
      const backup = { storage: { folder: path('first') }, copy_to: copy };
      writeFileSync(path('old', 'kvstore.yaml'), JSON.stringify({ backup }));
      const aws = { AWS_ENDPOINT_URL: endpoint, AWS_EC2_METADATA_DISABLED: 'true' };
      const node = await Member.start({ dataDir: path('old'), env: { ...keys(), ...aws } });
      const time = await backUpAndWrite(node.rest);
      await untilCopied(node.rest);
      await node.stop();
      const bucket = { KVSTORE_BACKUP_BUCKET: 'offsite', KVSTORE_BACKUP_PREFIX: 'kv' };
      const credentials = {
        AWS_ACCESS_KEY_ID: SWIFT_ADMIN.accessKeyId,
        AWS_SECRET_ACCESS_KEY: SWIFT_ADMIN.secretAccessKey,
      };
      await expectRestores({ ...aws, ...bucket, ...credentials }, time);
    } finally {
      await swift.stop();
    }
  },
);
