/**
 * Cuts the power before each disk operation of a store with levels, and again while it recovers. The
 * store must have a prefix of the entries, with everything that was reported durable.
 */
import { SeededRandom } from '@kvstore/std';
import { amount, some } from '@kvstore/testing';
import { cleanUp, FATES, PowerCutDisk, type Fate } from './engine.test-support.ts';
import { PhaseRunner, PHASES, writeAndSettle } from './level-phases.test-support.ts';
import {
  closeThread,
  expectEntries,
  expectSoundFiles,
  openLeveled,
  plainFiles,
} from './leveled-store.test-support.ts';

/** Crashes that are tested at the same time. */
const PARALLEL = 4;
/** The maximum number of disk operations in an open. */
const RECOVERY = 24;
/** Each phase is split into this many tests, so that each test is short. */
const PARTS = amount(1, 12);
/** Encrypted files are published like the others, so it is enough to test every n-th crash point. */
const ENCRYPTED_STEP = 5;

let runner: PhaseRunner;
const whole: PowerCutDisk[] = [];
let crashes = 0;

beforeAll(async () => {
  runner = await PhaseRunner.prepare((root) => {
    const power = new PowerCutDisk(root);
    whole.push(power);
    return power.disk;
  });
});
afterAll(async () => {
  await runner.close();
  await closeThread();
  await cleanUp();
  process.stdout.write(`${crashes} crash points of a store with levels\n`);
});

/** Returns the entry up to which everything was reported durable. */
async function interrupted(root: string, power: PowerCutDisk, phase: number): Promise<number> {
  const { keyring } = PHASES[phase]!;
  const store = await openLeveled(root, { disk: power.disk, keyring }).catch(() => undefined);
  if (store === undefined) return 0;
  const working = runner.run(phase, store);
  await Promise.race([working, power.failure]).catch((error: unknown) => {
    if (!power.off) throw error;
  });
  const durable = store.durable.index;
  await store.close().catch(() => undefined);
  await working.catch(() => undefined);
  return durable;
}

async function cutAt(phase: number, operations: number, fate: Fate): Promise<void> {
  const random = new SeededRandom(1_000 * phase + operations);
  const root = runner.begin(phase);
  const power = new PowerCutDisk(root);
  power.cutAfter(operations);
  const durable = await interrupted(root, power, phase);
  await power.cut(random, fate);

  const { keyring } = PHASES[phase]!;
  const again = new PowerCutDisk(root);
  again.cutAfter(random.below(RECOVERY));
  const opened = await openLeveled(root, { disk: again.disk, keyring }).catch(() => undefined);
  await opened?.close().catch(() => undefined);
  await again.cut(random, fate);

  const store = await openLeveled(root, { keyring });
  expect(store.applied.index).toBeGreaterThanOrEqual(durable);
  expect(store.durable.index).toBe(store.applied.index);
  expectEntries(store);
  // A reseal that was interrupted can be finished.
  if (keyring !== undefined) await runner.run(phase, store);
  await writeAndSettle(store, store.applied.index + 20, store.applied.index + 30);
  expectEntries(store);
  await expectSoundFiles(root);
  await store.close();
  if (keyring !== undefined) expect(plainFiles(root)).toEqual([]);
  crashes += 1;
}

const cases = PHASES.flatMap(({ name }, phase) =>
  Array.from({ length: PARTS }, (_, part) => [name, part + 1, phase] as const),
);

test.each(cases)('%s, part %i', async (_, part, phase) => {
  const { operations } = whole[phase]!.disk;
  const points = Array.from({ length: operations }, (__, k) => k);
  const step = PHASES[phase]!.keyring === undefined ? 1 : ENCRYPTED_STEP;
  const chosen = some(points, 3).filter((k) => k % step === 0 && k % PARTS === part - 1);
  const runs = chosen.map((k) => [k, FATES[(k + phase) % FATES.length] as Fate] as const);
  for (let first = 0; first < runs.length; first += PARALLEL) {
    const beside = runs.slice(first, first + PARALLEL);
    await Promise.all(beside.map(([k, fate]) => cutAt(phase, k, fate)));
  }
});
