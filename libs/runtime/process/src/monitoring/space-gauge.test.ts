import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SpaceLevel } from '@kvstore/contract';
import { HiddenQuota } from './hidden-quota.ts';
import { SpaceGauge } from './space-gauge.ts';

const MIB = 1024 ** 2;
const LARGE_VOLUME = { sizeBytes: 1e12, freeBytes: 1e12, usedBytes: 0 };

let path: string;
beforeEach(() => {
  path = mkdtempSync(join(tmpdir(), 'kvstore-space-'));
  writeFileSync(join(path, 'data'), randomBytes(MIB));
});
afterEach(() => rmSync(path, { recursive: true }));

test('a limit counts as the size of the disk', async () => {
  const gauge = new SpaceGauge({ path, limitBytes: MIB });
  await gauge.measure();
  expect(gauge).toMatchObject({
    level: SpaceLevel.critical,
    disk: { sizeBytes: MIB, freeBytes: 0 },
  });
});

test('a quota that a test write meets is kept for the next start, until one gets past it', async () => {
  let leftBytes = 3 * MIB;
  const write = async (_: string, bytes: number) => Math.min(bytes, leftBytes);
  const open = () => new HiddenQuota(path, { measure: async () => LARGE_VOLUME }, write);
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
    path,
    { measure: async () => volumes.shift() },
    async () => 0,
  );
  const passed = new HiddenQuota(
    path,
    { measure: async () => LARGE_VOLUME },
    async (_, all) => all,
  );
  for (const quota of [filledByOthers, passed]) {
    await quota.find(0);
    expect(await quota.read()).toBe(Infinity);
  }
});
