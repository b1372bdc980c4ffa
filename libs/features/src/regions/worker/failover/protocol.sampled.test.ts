/** The protocol in the simulation: the regions never overlap, default reads are linearizable, one region serves again, and seeded bugs are caught. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { amount, Dice, forSeeds, longTest } from '@kvstore/testing';
import { buildSync } from 'esbuild';
import { LINKS, reinstate, runFaults, TRAPS } from './faults.test-support.ts';
import { Protocol } from './protocol.ts';
import { Store, World } from './simulation.test-support.ts';

function armed(seed = 1): World {
  const world = new World(new Dice(seed), Protocol);
  world.run(20_000);
  return world;
}

/** The generations that have acknowledged a write in the last seconds. */
function serving({ acks, nowMs }: World): number[] {
  return [...acks].flatMap(([generation, { lastMs }]) =>
    nowMs - lastMs < 5_000 ? generation : [],
  );
}

test('regions never overlap, and one serves when the faults end', async () => {
  const seeds = amount(12, 1_000);
  const primaries = { two: 0, three: 0 };
  await forSeeds(seeds, (dice) => {
    const world = new World(dice, Protocol);
    if (runFaults(world, dice)) expect(serving(world)).toHaveLength(1);
    expect(world.answeredReads).toBeGreaterThan(0);
    if (world.acks.size >= 2) primaries.two++;
    if (world.acks.size >= 3) primaries.three++;
  });
  expect(primaries.two).toBeGreaterThan(seeds / 2);
  // A second failover is too rare for the sample.
  expect(primaries.three).toBeGreaterThanOrEqual(Math.floor(seeds / 20));
}, 170_000);

function runTrap(dice: Dice, protocol: typeof Protocol, readChecks?: World['readChecks']): void {
  const world = new World(dice, protocol);
  if (readChecks !== undefined) world.readChecks = readChecks;
  world.run(15_000);
  dice.pick(Object.values(TRAPS))(world, dice);
  world.run(140_000);
}

test(
  'regions do not overlap in the histories that catch the seeded bugs',
  () => forSeeds(amount(40, 1_000), (dice) => runTrap(dice, Protocol)),
  170_000,
);

test.each([
  ['only the lease', { lease: true, role: false }],
  ['only the role', { lease: false, role: true }],
  ['nothing', { lease: false, role: false }],
])('the simulation catches a stale read if a gateway checks %s', (_title, checks) =>
  expect(forSeeds(3_000, (dice) => runTrap(dice, Protocol, checks))).rejects.toThrow('stale read'),
);

// The bits are the cut links: primary–standby, primary–witness, standby–witness.
test.each([
  [0b001, [0]],
  [0b010, [0]],
  [0b100, [0]],
  [0b110, [0]],
  [0b101, [0]],
  [0b011, [1]],
  [0b111, []],
])('with the links %d cut, the generations %j serve', (bits, expected) => {
  const world = armed();
  for (const [place, link] of LINKS.entries()) if ((bits >> place) & 1) world.cut(...link);
  world.run(200_000);
  expect(serving(world)).toEqual(expected);
  world.cuts.clear();
  world.run(200_000);
  expect(serving(world)).toEqual(bits === 0b011 ? [1] : [0]);
  expect(world.stores[0].role).toBe(bits === 0b011 ? 'demoted' : 'primary');
});

test('the standby serves within 90 s after the primary has died', () =>
  forSeeds(amount(10, 200), (dice) => {
    const world = armed(dice.below(1e6));
    world.run(dice.below(10_000));
    world.stores[0].isUp = false;
    world.run(90_000);
    expect(serving(world)).toEqual([1]);
  }));

describe('a primary that reads but cannot write', () => {
  function forWorlds(check: (world: World, dice: Dice) => void): Promise<void> {
    return forSeeds(amount(3, 100), (dice) => {
      const world = armed(dice.below(1e6));
      world.run(dice.below(10_000));
      check(world, dice);
    });
  }

  test('is replaced within 90 s, and stays fenced when it restarts with space', () =>
    forWorlds((world) => {
      const [east] = world.stores;
      east.isWritable = false;
      world.run(90_000);
      expect(serving(world)).toEqual([1]);
      world.cut(0, 1);
      world.locks.fill('missing');
      east.isWritable = true;
      for (const gateway of world.gateways) world.restart(gateway);
      world.run(60_000);
      world.cuts.clear();
      world.run(60_000);
      expect([serving(world), east.role]).toEqual([[1], 'demoted']);
    }));

  test('loses no write that it acknowledges with the rest of its lease', () =>
    forWorlds((world) => {
      const [east, west] = world.stores;
      world.pageMs = 30_000;
      east.isWritable = false;
      world.run(22_000);
      world.cuts.add('0>1').add('0>witness');
      while (west.state.phase === 'new' && world.nowMs < 200_000) world.run(100);
      const revisionWhenFull = east.revision;
      east.isWritable = true;
      world.run(110_000);
      expect(serving(world)).toEqual([1]);
      expect(east.acknowledgedRevision).toBeGreaterThan(revisionWhenFull);
      expect(west.copiedRevision).toBeGreaterThanOrEqual(east.acknowledgedRevision);
    }));

  test('is replaced within 120 s if it reports its state, but serves no page', () =>
    forWorlds((world) => {
      world.stores[0].servesPages = false;
      world.run(5_000);
      world.stores[0].isWritable = false;
      world.run(90_000);
      expect(serving(world)).toEqual([]);
      world.run(30_000);
      expect(serving(world)).toEqual([1]);
    }));

  test('keeps its role and its lease if the standby cannot write either', () =>
    forWorlds((world) => {
      const [east, west] = world.stores;
      east.isWritable = west.isWritable = false;
      world.run(200_000);
      expect(world.gateways[0]?.protocol.isServing).toBe(true);
      west.isWritable = true;
      world.run(15_000);
      east.isWritable = true;
      world.run(100_000);
      expect(serving(world)).toEqual([0]);
    }));

  test('keeps its role through any number of short stalls', () =>
    forWorlds((world, dice) => {
      for (let stalls = 0; stalls < 10; stalls++) {
        world.stores[0].isWritable = false;
        world.run(dice.below(20_000));
        world.stores[0].isWritable = true;
        world.run(8_000);
      }
      expect([serving(world), world.stores[1].state.phase]).toEqual([[0], 'new']);
    }));
});

test('a planned switchover does not wait, also without the witness', () => {
  const world = armed();
  world.cut(0, 'witness');
  world.cut(1, 'witness');
  world.stores[0].role = 'demoted';
  world.stores[1].role = 'primary';
  world.run(20_000);
  expect(serving(world)).toEqual([1]);
});

test('a region that is promoted after it has yielded takes over, and its successor yields when it returns', () => {
  const world = armed();
  const [east, west] = world.stores;
  [east.role, west.role] = ['demoted', 'primary'];
  world.run(20_000);
  west.isUp = false;
  reinstate(world);
  world.run(60_000);
  expect(serving(world)).toEqual([3]);
  west.isUp = true;
  world.run(20_000);
  expect([serving(world), west.role]).toEqual([[3], 'demoted']);
});

test('a witness that is set up again empty decides a failover, also after a failback', () => {
  const world = armed();
  for (const [generation, site] of [
    [1, 0],
    [2, 1],
  ] as const) {
    world.locks.fill('missing');
    world.run(20_000);
    world.stores[site].isUp = false;
    world.run(90_000);
    expect(serving(world)).toEqual([generation]);
    world.stores[site] = new Store(generation + 1, 'standby', world.stores[1 - site]);
  }
});

test('a primary that comes back without its data is replaced', () => {
  const world = armed();
  world.stores[0] = new Store(0, 'primary');
  for (const gateway of world.gateways.slice(0, 2)) world.restart(gateway);
  world.run(10_000);
  expect(serving(world)).toEqual([]);
  world.run(80_000);
  expect(serving(world)).toEqual([1]);
});

longTest().each([
  ['a promise counts from its answer', '{ ...roundStart, lastsMs }', '{ ...this.#now(), lastsMs }'],
  [
    'only the wall clock is checked',
    'isWithin(this.#clock.monotonicMs() - lease.monotonicMs) &&',
    '',
  ],
  ['only the monotonic clock is checked', 'isWithin(this.#clock.wallMs() - lease.wallMs)', 'true'],
  ['the wait is too short', '< waitMs', '< waitMs / 2'],
  [
    'a gateway trusts its own times',
    'Math.min(this.#configuredTimes.promiseMs, state.times?.promiseMs ?? 0)',
    'this.#configuredTimes.promiseMs',
  ],
  [
    'the wait runs on the wall clock',
    '{ generation }: Region): number {\n    const nowMs = this.#clock.monotonicMs()',
    '{ generation }: Region): number {\n    const nowMs = this.#clock.wallMs()',
  ],
  ['any lock counts as the bound one', 'lock.id === binding?.lock', 'binding !== undefined'],
  ['a lock promises before it is confirmed', ' && state.isConfirmed === true', ''],
  [
    'a promoted standby does not wait',
    "region.role === 'primary' && hasPeerYielded(region, peer)",
    "region.role === 'primary'",
  ],
  ['a lock is confirmed before the standby has it', 'if (isBindingAgreed)', ''],
])(
  'the simulation catches it if %s',
  async (_title, find, replacement) => {
    const parts = readFileSync(new URL('protocol.ts', import.meta.url), 'utf8').split(find);
    expect(parts).toHaveLength(2);
    const resolveDir = fileURLToPath(new URL('.', import.meta.url));
    const stdin = { contents: parts.join(replacement), loader: 'ts', resolveDir } as const;
    const { outputFiles } = buildSync({ stdin, bundle: true, format: 'esm', write: false });
    const code = outputFiles[0]?.text ?? '';
    const mutant = (await import(`data:text/javascript,${encodeURIComponent(code)}`)) as {
      Protocol: typeof Protocol;
    };
    await expect(forSeeds(3_000, (dice) => runTrap(dice, mutant.Protocol))).rejects.toThrow(
      /overlap|stale read/,
    );
  },
  170_000,
);
