import { isDeepStrictEqual } from 'node:util';
import { nodeId, SeededRandom } from '@kvstore/std';
import { FaultyDisk, MemoryDisk } from '@kvstore/testing';
import type { StartError } from '@kvstore/lifecycle';
import {
  clusterSecret,
  clusterSecrets,
  DataDirectory,
  existingClusterSecret,
} from './data-directory.ts';

const bytesOf = (buffer: Buffer): Uint8Array => Uint8Array.from(buffer);
const member = { cluster: 'dev', node: nodeId('node-1') };

describe('the data directory', () => {
  const identityOf = async (disk: MemoryDisk) =>
    (await DataDirectory.open(disk, '/data', member)).identity;

  test('keeps its disk’s name and counts incarnations durably', async () => {
    const disk = new MemoryDisk();
    const first = await identityOf(disk);
    const second = await identityOf(disk.killImage());
    expect(first).toMatchObject({ incarnation: 1, established: false, clusterId: undefined });
    expect(second).toMatchObject({ incarnation: 2, disk: first.disk });
    expect((await identityOf(new MemoryDisk())).disk).not.toBe(first.disk);
  });

  test('remembers the cluster that it founded, and that its log must be there', async () => {
    const disk = new MemoryDisk();
    const directory = await DataDirectory.open(disk, '/data', member);
    await directory.recordFoundedCluster('c1', { [member.node]: directory.identity.disk });
    expect(directory.identity.established).toBe(false);
    await directory.markEstablished();
    const again = await identityOf(disk.killImage());
    expect(again).toMatchObject({
      established: true,
      clusterId: 'c1',
      founders: { 'node-1': again.disk },
    });
  });

  test('of a storage remembers the cluster that it learned', async () => {
    const disk = new MemoryDisk();
    await (await DataDirectory.open(disk, '/data', member)).recordClusterTag(77);
    expect(await identityOf(disk.killImage())).toMatchObject({ clusterTag: 77 });
  });

  test('can be opened by the earlier release until lockOutFirstRelease, which is permanent', async () => {
    const disk = new MemoryDisk();
    const directory = await DataDirectory.open(disk, '/data', member);
    expect(await identityOf(disk.killImage())).toMatchObject({ format: 1 });
    await Promise.all([directory.recordClusterTag(77), directory.lockOutFirstRelease()]);
    await identityOf(disk);
    expect(await identityOf(disk)).toMatchObject({ format: 2, clusterTag: 77, incarnation: 3 });
  });

  test('stays marked as encrypted, in a format that no release opens', async () => {
    const disk = new MemoryDisk();
    const directory = await DataDirectory.open(disk, '/data', member);
    expect(directory.isEncrypted).toBe(false);
    await directory.markEncrypted();
    await directory.lockOutFirstRelease();
    expect(await identityOf(disk)).toMatchObject({ format: 3 });
    expect((await DataDirectory.open(disk, '/data', member)).isEncrypted).toBe(true);
  });

  test('of the first version keeps its cluster id and gets a name for its disk', async () => {
    const disk = new MemoryDisk();
    const file = await disk.create('identity.json');
    const old = {
      format: 1,
      cluster: 'dev',
      cluster_id: 'c0',
      node: 'node-1',
      incarnation: 4,
      established: true,
    };
    await file.write(0, Buffer.from(JSON.stringify(old)));
    await file.close();
    const first = await identityOf(disk);
    expect(first).toMatchObject({ incarnation: 5, clusterId: 'c0', established: true });
    expect(await identityOf(disk)).toMatchObject({ disk: first.disk });
  });

  test('is refused to another cluster or member, which leaves it as it was', async () => {
    const disk = new MemoryDisk();
    await identityOf(disk);
    for (const other of [
      { ...member, cluster: 'prod' },
      { ...member, node: nodeId('node-2') },
    ]) {
      await expect(DataDirectory.open(disk, '/data', other)).rejects.toMatchObject({
        code: 'DATA_DIR_OF_ANOTHER_CLUSTER',
      });
    }
    expect(await identityOf(disk)).toMatchObject({ incarnation: 2 });
  });

  test.each(['', '{', '{}', '{"format":1}', '\u0000'])(
    'is damaged when its identity is %j',
    async (text) => {
      const disk = new MemoryDisk();
      const file = await disk.create('identity.json');
      await file.write(0, Buffer.from(text));
      await file.close();
      await expect(identityOf(disk)).rejects.toMatchObject({
        code: 'DATA_DIR_DAMAGED',
      });
    },
  );

  test('opens after its identity was looked at and saved by an editor', async () => {
    const disk = new MemoryDisk();
    const first = await identityOf(disk);
    const fields: unknown = JSON.parse(Buffer.from(disk.peek('identity.json')).toString());
    const text = `\uFEFF${JSON.stringify(fields, undefined, 2)}\n`.replaceAll('\n', '\r\n');
    disk.damage('identity.json', Buffer.from(text));
    expect(await identityOf(disk)).toEqual({ ...first, incarnation: 2 });
  });

  test('whose identity is truncated or has a flipped bit is reported as damaged, or reads the same', async () => {
    const disk = new MemoryDisk();
    const directory = await DataDirectory.open(disk, '/data', member);
    await directory.recordFoundedCluster('c1', { [member.node]: directory.identity.disk });
    const whole = disk.peek('identity.json');
    const damaged: Uint8Array[] = [];
    // The last byte is skipped, because losing only the final newline changes nothing.
    for (let length = 0; length < whole.length - 1; length++) {
      damaged.push(whole.slice(0, length));
    }
    for (let bit = 0; bit < whole.length * 8; bit++) {
      const flipped = whole.slice();
      flipped[bit >>> 3] = (flipped[bit >>> 3] as number) ^ (1 << (bit & 7));
      damaged.push(flipped);
    }
    const outcomes = new Map<string, number>();
    const count = (outcome: string): void =>
      void outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);
    for (const bytes of damaged) {
      disk.damage('identity.json', bytes);
      const expected = { ...directory.identity, incarnation: 2 };
      await identityOf(disk).then(
        (identity) => count(isDeepStrictEqual(identity, expected) ? 'the same' : 'another'),
        (error: StartError) => count(error.code),
      );
    }
    // The only harmless flips are in the field name `checksum`, which says nothing about the
    // member.
    expect(outcomes.get('the same')).toBeLessThanOrEqual('checksum'.length * 8);
    expect([...outcomes.keys()].toSorted()).toEqual(['DATA_DIR_DAMAGED', 'the same']);
  });

  test('opens again and again on a full disk', async () => {
    const memory = new MemoryDisk();
    const disk = new FaultyDisk(memory);
    const first = await DataDirectory.open(disk, '/data', member);
    await first.recordFoundedCluster('c1', { [member.node]: first.identity.disk });
    while (memory.files().length < 2) await new Promise(setImmediate);
    disk.setSpace(0);
    for (const incarnation of [2, 3, 4]) {
      const { identity } = await DataDirectory.open(disk, '/data', member);
      expect(identity).toMatchObject({ incarnation, clusterId: 'c1' });
      const image = memory.crashImage(new SeededRandom(1), { unsynced: 'lost' });
      expect(await identityOf(image)).toMatchObject({ incarnation: incarnation + 1 });
    }
  });

  test('that was never opened needs room, and says so', async () => {
    const disk = new FaultyDisk(new MemoryDisk());
    disk.setSpace(0);
    await expect(DataDirectory.open(disk, '/data', member)).rejects.toMatchObject({
      code: 'DISK_FULL',
    });
  });

  test('of a newer format is refused', async () => {
    const disk = new MemoryDisk();
    await identityOf(disk);
    const file = await disk.open('identity.json');
    const text = Buffer.from(await file.read(0, await file.size())).toString();
    const { checksum, ...identity } = JSON.parse(text) as Record<string, unknown>;
    expect(checksum).toBeDefined();
    const newer = { ...identity, format: 4, of_tomorrow: true };
    await file.write(0, Buffer.from(JSON.stringify(newer).padEnd(text.length)));
    await expect(identityOf(disk)).rejects.toMatchObject({
      code: 'DATA_DIR_OF_NEWER_VERSION',
      message: expect.stringContaining('has format 4'),
    });
  });

  test('generates the secret once, and prefers a configured one', async () => {
    const disk = new MemoryDisk();
    const generated = await clusterSecret(disk, undefined);
    expect(generated.length).toBeGreaterThanOrEqual(32);
    expect(await clusterSecret(disk, undefined)).toEqual(generated);
    const configured = await clusterSecret(disk, 'a configured secret of some length');
    expect(Buffer.from(configured).toString()).toBe('a configured secret of some length');
  });

  test('a process of a cluster accepts the second secret, if there is one', async () => {
    const [first, also] = ['the first of two secrets', 'the second of two secrets'];
    const secrets = (clusterSecretAlso: string | undefined) =>
      clusterSecrets(new MemoryDisk(), { clusterSecret: first, clusterSecretAlso });
    expect(await secrets(also)).toEqual([Buffer.from(first), Buffer.from(also)].map(bytesOf));
    for (const none of [undefined, ''])
      expect(await secrets(none)).toEqual(bytesOf(Buffer.from(first)));
  });

  test('a process of a cluster uses the existing secret and never generates one', async () => {
    const disk = new MemoryDisk();
    await expect(existingClusterSecret(disk, undefined)).rejects.toMatchObject({
      code: 'CONFIGURATION',
    });
    const generated = await clusterSecret(disk, undefined);
    expect(await existingClusterSecret(disk, undefined)).toEqual(generated);
  });
});
