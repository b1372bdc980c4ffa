/** S3Target against OpenStack Swift (`KV_PEERS`), a real server that checks signatures. */
import { randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { CreateBucketCommand, ListMultipartUploadsCommand, S3Client } from '@aws-sdk/client-s3';
import { TcpProxy } from '@kvstore/testing';
import {
  hasSwift,
  startSwift,
  type Swift,
  SWIFT_ADMIN,
  SWIFT_GUEST,
} from '../../../../test/support/peers/swift-server.ts';
import type { BackupTarget } from './backup-target.ts';
import { killedWhileItPuts } from './killed-upload.test-support.ts';
import { S3_LIMITS, type S3Limits, type S3Settings } from './s3-client.ts';
import { openS3Target } from './s3-target.ts';
import { listed, partsOf, targetConformance } from './target-conformance.test-support.ts';

const MIB = 1024 * 1024;
const BUCKET = 'backups';
const IMPATIENT = { ...S3_LIMITS, attempts: 2, idleMs: 300 };

const withSwift = hasSwift ? describe : describe.skip;
withSwift('with a real S3 server (KV_PEERS: folder of .ci/install-peers)', () => {
  let swift: Swift;
  let client: S3Client;
  let settings: S3Settings;

  beforeAll(async () => {
    swift = await startSwift();
    const endpoint = `http://127.0.0.1:${swift.port}`;
    const region = 'us-east-1';
    client = new S3Client({ endpoint, region, forcePathStyle: true, credentials: SWIFT_ADMIN });
    await client.send(new CreateBucketCommand({ Bucket: BUCKET }));
    settings = { bucket: BUCKET, endpoint, credentials: SWIFT_ADMIN };
  });
  afterAll(async () => {
    client.destroy();
    await swift.stop();
  });
  afterEach(() => TcpProxy.closeAll());

  const uploadsOf = async (prefix: string): Promise<number> => {
    const listing = new ListMultipartUploadsCommand({ Bucket: BUCKET, Prefix: prefix });
    return (await client.send(listing)).Uploads?.length ?? 0;
  };
  const throughProxy = async (
    limits: S3Limits,
  ): Promise<{ proxy: TcpProxy; target: BackupTarget }> => {
    const proxy = await TcpProxy.start(swift.port);
    const endpoint = `http://127.0.0.1:${proxy.port}`;
    return { proxy, target: await openS3Target({ ...settings, endpoint }, limits) };
  };

  targetConformance('S3Target', () =>
    openS3Target({ ...settings, prefix: '/some where/a&b=ü+%20/' }),
  );

  test('objects are stored under the prefix, and objects outside it are not visible', async () => {
    const outer = await openS3Target(settings);
    const inner = await openS3Target({ ...settings, prefix: 'inner' });
    await inner.put('c/a', partsOf('a'));
    expect(inner.name).toBe('s3://backups/inner');
    expect(await listed(outer, 'inner')).toEqual([{ path: 'inner/c/a', bytes: 1 }]);
    await outer.put('inner-2/a', partsOf('a'));
    expect(await listed(inner, '')).toEqual([{ path: 'c/a', bytes: 1 }]);
  });

  test('an upload whose source fails leaves no parts', async () => {
    const target = await openS3Target(settings);
    async function* failing(): AsyncGenerator<Uint8Array> {
      for (let part = 0; part < 30; part++) yield randomBytes(MIB);
      expect(await uploadsOf('failing/')).toBe(1);
      throw new Error('the source has failed');
    }
    await expect(target.put('failing/a', failing())).rejects.toThrow('the source has failed');
    expect(await uploadsOf('failing/')).toBe(0);
  });

  test('a process that is killed in the middle of an upload leaves no object', async () => {
    await killedWhileItPuts(settings, async () => (await uploadsOf('killed/')) > 0);
    const target = await openS3Target(settings);
    expect(await listed(target, 'killed/')).toEqual([]);
    await expect(buffer(target.get('killed/a'))).rejects.toMatchObject({ code: 'NOT_FOUND' });
    // The upload is kept for a day, because another process could still be writing it.
    await target.put('killed/b', partsOf('b'));
    expect(await uploadsOf('killed/')).toBe(1);
    await target.put('killed/a', partsOf('a'));
    expect((await buffer(target.get('killed/a'))).toString()).toBe('a');
  });

  test('a download resumes where its connection broke or stalled', async () => {
    const { proxy, target } = await throughProxy({ ...S3_LIMITS, idleMs: 1000 });
    const content = randomBytes(12 * MIB);
    await target.put('broken/a', partsOf(content));
    const parts: Uint8Array[] = [];
    let bytes = 0;
    const faults = [() => proxy.cut(), () => proxy.blackHole('to-client'), () => proxy.cut()];
    for await (const part of target.get('broken/a', 5)) {
      parts.push(part);
      bytes += part.length;
      if (bytes > (4 - faults.length) * 2 * MIB) faults.shift()?.();
      // The stall affects only this one connection.
      if (faults.length === 1) setTimeout(() => proxy.heal(), 1500);
    }
    expect(faults).toEqual([]);
    expect(Buffer.concat(parts).equals(content.subarray(5))).toBe(true);
    await target.close();
  });

  test('an object that is replaced during its download is an error, not a mixture', async () => {
    const { proxy, target } = await throughProxy(S3_LIMITS);
    await target.put('replaced/a', partsOf(randomBytes(12 * MIB)));
    const reading = async (): Promise<void> => {
      let parts = 0;
      for await (const _ of target.get('replaced/a')) {
        if (parts++ > 0) continue;
        await (await openS3Target(settings)).put('replaced/a', partsOf(randomBytes(12 * MIB)));
        proxy.cut();
      }
    };
    await expect(reading()).rejects.toMatchObject({
      code: 'TARGET_UNREACHABLE',
      message: expect.stringContaining('replaced while it was being read'),
    });
    await target.close();
  });

  test('a slow server is waited for', async () => {
    const { proxy, target } = await throughProxy(S3_LIMITS);
    proxy.delay(100);
    await target.put('slow/a', partsOf(randomBytes(9 * MIB)));
    expect((await buffer(target.get('slow/a'))).length).toBe(9 * MIB);
    await target.close();
  });

  test('a request times out if the server does not answer', async () => {
    const { proxy, target } = await throughProxy(IMPATIENT);
    proxy.blackHole();
    const silent = { code: 'TARGET_UNREACHABLE', retryable: true };
    await expect(target.put('silent/b', partsOf('b'))).rejects.toMatchObject(silent);
    await expect(buffer(target.get('silent/a'))).rejects.toMatchObject(silent);
    await expect(listed(target, '')).rejects.toMatchObject(silent);
    await target.close();
  });

  test('each wrong setting has its own one-line error', async () => {
    const wrong: [Partial<S3Settings>, string, string][] = [
      [
        { credentials: { ...SWIFT_ADMIN, secretAccessKey: 'other' } },
        'TARGET_DENIED',
        'the credentials are refused',
      ],
      [
        { credentials: { ...SWIFT_ADMIN, accessKeyId: 'nobody' } },
        'TARGET_DENIED',
        'the credentials are refused',
      ],
      [{ credentials: SWIFT_GUEST }, 'TARGET_DENIED', 'a permission is missing'],
      [{ bucket: 'none' }, 'TARGET_INVALID', 'there is no such bucket'],
    ];
    for (const [setting, code, message] of wrong) {
      const target = await openS3Target({ ...settings, ...setting });
      for (const use of [
        () => target.put('c/a', partsOf('a')),
        () => buffer(target.get('c/a')),
        () => listed(target, ''),
        () => target.remove('c/a'),
      ]) {
        const refused = { code, message: expect.stringMatching(`^${target.name}: ${message} .*$`) };
        await expect(use()).rejects.toMatchObject(refused);
      }
    }
  });
});
