/** A seeded history of faults and operator actions for the simulation. */
import type { Dice } from '@kvstore/testing';
import { INITIAL_FAILOVER_STATE } from './facts.ts';
import { type Site, Store, type World } from './simulation.test-support.ts';

export const LINKS: readonly (readonly [Site, Site])[] = [
  [0, 1],
  [0, 'witness'],
  [1, 'witness'],
];

/**
 * Returns false if recovery needs more operator action than a failback, in which case it is
 * possible that no region serves.
 */
export function runFaults(world: World, dice: Dice): boolean {
  const all = faultsOf(world, dice);
  // Each seed uses only some kinds of fault, so that they coincide more often.
  const faults = [all.partition, ...Object.values(all).filter(() => dice.oneIn(2))];
  // A demoted region that is cut off cannot learn of a second witness, so the manual forbids
  // promoting it then.
  if (!faults.includes(all.moveWitness)) faults.push(() => reinstate(world));
  world.run(20_000);
  world.lateOneIn = dice.pick([0, 0, 10, 50]);
  for (let step = 0; step < 24; step++) {
    dice.pick(faults)();
    world.run(dice.below(dice.pick([2_000, 10_000, 40_000, 150_000])));
  }
  world.lateOneIn = 0;
  world.cuts.clear();
  for (const store of world.stores) store.isUp = store.isWritable = true;
  for (const gateway of world.gateways) gateway.witness = 0;
  world.run(150_000);
  // A standby that was promoted before it was paired needs a standby of its own.
  if (world.stores.every(({ state }) => state.pair === undefined)) all.failBack();
  world.run(200_000);
  // A lock is orphaned if a standby lost its disks after acquiring it.
  const newest = Math.max(...world.stores.map(({ generation }) => generation));
  const isOrphaned = world.locks.some((lock) => lock !== 'missing' && lock.generation > newest);
  // A standby that starts over during a takeover cannot pair with a source that was promoted above it.
  const isUnpairable = world.stores.some(
    ({ role, state, generation }) =>
      role === 'standby' && state.pair === undefined && generation < newest,
  );
  return !isOrphaned && !isUnpairable && !faults.includes(all.loseDisks);
}

/** An operator promotes a region that has yielded, and has stopped serving. */
export function reinstate({ stores, gateways }: World): void {
  for (const [site, store] of stores.entries()) {
    const isServing = gateways.some((each) => each.site === site && each.protocol.isServing);
    if (store.role !== 'demoted' || store.state.phase !== 'yielded' || isServing) continue;
    Object.assign(store, { role: 'primary', source: '', turn: store.turn + 1 });
  }
}

/**
 * Histories that random faults rarely produce. Each is for a world whose regions have accepted
 * their lock.
 */
export const TRAPS = {
  /** The last lease is as fresh as it can be when the takeover begins, and a gateway has a fault then. */
  'a takeover without silence'(world: World, dice: Dice): void {
    const { pause, suspend, jump, changeTimes } = faultsOf(world, dice);
    const fault = dice.pick([pause, suspend, jump, changeTimes]);
    const isEarly = dice.oneIn(2);
    if (isEarly) fault();
    world.run(dice.below(3_000));
    world.cut(0, 1);
    world.cut(0, 'witness');
    world.stores[1].role = 'primary';
    world.run(dice.below(30_000));
    if (!isEarly) fault();
  },
  'a full primary is cut off, and gets space during the takeover'(world: World, dice: Dice): void {
    world.stores[0].isWritable = false;
    world.run(25_000 + dice.below(15_000));
    world.cut(0, 1);
    world.cut(0, 'witness');
    world.run(dice.below(50_000));
    world.stores[0].isWritable = true;
    faultsOf(world, dice).restart();
  },
  /** The successor need not wait for the leases of the demoted region, whose gateway has stalled. */
  'a gateway stalls during a planned switch'(world: World, dice: Dice): void {
    const { pause, switchOver } = faultsOf(world, dice);
    const stalled = dice.pick(world.gateways.filter(({ site }) => site === 0));
    stalled.pausedUntilMs = world.nowMs + dice.below(28_000);
    if (dice.oneIn(4)) pause();
    switchOver();
  },
  'the standby finds another lock'(world: World): void {
    world.cut(0, 1);
    for (const gateway of world.gateways) gateway.witness = 1;
    world.run(5_000);
    for (const gateway of world.gateways) gateway.witness = gateway.site;
  },
  'the primary moves to another witness'(world: World, dice: Dice): void {
    world.cuts.add('1>0');
    for (const gateway of world.gateways) gateway.witness = 1 - gateway.site;
    world.run(dice.below(20_000));
    world.cut(0, 1);
  },
};

function faultsOf(world: World, dice: Dice) {
  const { stores, gateways } = world;
  const byAge = (): [Store, Store] =>
    stores[0].generation <= stores[1].generation ? [stores[0], stores[1]] : [stores[1], stores[0]];
  const replace = (old: Store, next: Store): void => {
    const site = stores.indexOf(old);
    stores[site] = next;
    for (const gateway of gateways) if (gateway.site === site) world.restart(gateway);
  };
  const follow = (old: Store, source: Store): void => {
    // The region follows either with new disks or in place.
    const next = dice.oneIn(2) ? new Store(0, 'copying') : old;
    const generation = Math.max(source.generation, next.generation) + 1;
    Object.assign(next, {
      source: source.cluster,
      generation,
      role: 'copying',
      state: INITIAL_FAILOVER_STATE,
      version: 0,
    });
    if (next !== old) replace(old, next);
    world.after(dice.below(20_000), () => (next.role = 'standby'));
  };
  const pause = (isSuspended: boolean): void => {
    const gateway = dice.pick(gateways);
    const pauseMs = dice.below(120_000);
    if (world.nowMs < gateway.clockFaultUntilMs) return;
    gateway.pausedUntilMs = world.nowMs + pauseMs;
    gateway.clockFaultUntilMs = gateway.pausedUntilMs + 100_000;
    if (isSuspended) gateway.suspendedMs += pauseMs;
  };
  return {
    partition: (): void => {
      world.cuts.clear();
      for (const [a, b] of LINKS) {
        if (dice.oneIn(2)) world.cut(a, b);
        else if (dice.oneIn(8)) world.cuts.add(dice.pick([`${a}>${b}`, `${b}>${a}`]));
      }
    },
    isolate: (): void => {
      const site = dice.pick([0, 1] as const);
      world.cuts.clear();
      world.cut(0, 1);
      world.cut(site, 'witness');
    },
    heal: () => world.cuts.clear(),
    pause: () => pause(false),
    suspend: () => pause(true),
    jump: (): void => {
      const gateway = dice.pick(gateways);
      if (world.nowMs < gateway.clockFaultUntilMs) return;
      gateway.clockFaultUntilMs = world.nowMs + 100_000;
      gateway.wallOffsetMs += dice.pick([-1, 1]) * dice.below(dice.pick([30_000, 3_600_000]));
    },
    restart: () => world.restart(dice.pick(gateways)),
    changeTimes: (): void => {
      const gateway = dice.pick(gateways);
      const promiseMs = dice.pick([15_000, 30_000, 90_000]);
      gateway.times = { promiseMs, waitMs: (promiseMs * 4) / 3 };
      world.restart(gateway);
    },
    loseQuorum: (): void => {
      const store = dice.pick(stores);
      store.isUp = false;
      world.after(dice.below(120_000), () => (store.isUp = true));
    },
    fillDisk: (): void => {
      const store = dice.pick(stores);
      store.isWritable = false;
      world.after(dice.below(240_000), () => (store.isWritable = true));
    },
    emptyWitness: () => void world.locks.fill('missing'),
    /** Moves gateways to another witness while the first is still running. */
    moveWitness: (): void => {
      const witness = dice.below(2);
      for (const gateway of gateways) if (!dice.oneIn(3)) gateway.witness = witness;
    },
    switchOver: (): void => {
      const [older, newer] = byAge();
      if (older.role !== 'primary' || newer.role !== 'standby') return;
      older.role = 'demoted';
      world.after(dice.below(5_000), () => (newer.role = 'primary'));
    },
    promoteByForce: (): void => {
      const [, newer] = byAge();
      if (newer.role === 'standby') newer.role = 'primary';
    },
    failBack: (): void => {
      const [older, newer] = byAge();
      const isSuccessor = newer.source === older.cluster || older.state.phase === 'yielded';
      if (newer.role === 'primary' && isSuccessor) follow(older, newer);
    },
    rebuildStandby: (): void => {
      const [older, newer] = byAge();
      // An operator who copies a primary that has lost its disks begins a new history.
      const hasData = newer.source === older.cluster;
      if (hasData && older.role === 'primary' && newer.role === 'standby') follow(newer, older);
    },
    loseDisks: (): void => {
      const [older, newer] = byAge();
      if (newer.role === 'standby') replace(older, new Store(0, 'primary'));
    },
  };
}
