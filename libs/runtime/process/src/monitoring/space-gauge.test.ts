import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SpaceLevel } from '@kvstore/contract';
import { directoryForEachTest } from '../../../../../test/support/test-directory.ts';
import { HiddenQuota } from './hidden-quota.ts';
import { SpaceGauge } from './space-gauge.ts';

const MIB = 1024 ** 2;
const LARGE_VOLUME = { sizeBytes: 1e12, freeBytes: 1e12, usedBytes: 0 };

const path = directoryForEachTest();
beforeEach(() => {
  writeFileSync(join(path.path, 'data'), randomBytes(MIB));
});

test('a limit counts as the size of the disk', async () => {
  const gauge = new SpaceGauge({ path: path.path, limitBytes: MIB });
  await gauge.measure();
  expect(gauge).toMatchObject({
    level: SpaceLevel.critical,
    disk: { sizeBytes: MIB, freeBytes: 0 },
  });
});

test('a quota that a test write meets is kept for the next start, until one gets past it', async () => {
  let leftBytes = 3 * MIB;
  const write = async (_: string, bytes: number) => Math.min(bytes, leftBytes);
  const open = () => new HiddenQuota(path.path, { measure: async () => LARGE_VOLUME }, write);
  const first = open();
  await first.find(0);
  expect(await first.read()).toBe(4 * MIB);
  await open().checkIfRaised();
  expect(await open().read()).toBe(4 * MIB);
  leftBytes = Infinity;
  await open().checkIfRaised();
  expect(await first.read()).toBe(Infinity);
});

test('a write that fails for another reason is no quota', async () => {
  const volumes = [LARGE_VOLUME, { ...LARGE_VOLUME, freeBytes: 0 }];
  const filledByOthers = new HiddenQuota(
    path.path,
    { measure: async () => volumes.shift() },
    async () => 0,
  );
  const passed = new HiddenQuota(
    path.path,
    { measure: async () => LARGE_VOLUME },
    async (_, all) => all,
  );
  for (const quota of [filledByOthers, passed]) {
    await quota.find(0);
    expect(await quota.read()).toBe(Infinity);
  }
});
