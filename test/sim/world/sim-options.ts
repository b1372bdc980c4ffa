/**
 * What one seed simulates: the size of the cluster, its workload, and a random subset of fault
 * classes at random rates (swarm testing: Groce et al. 2012). Each family is off with p = 1/3, so
 * that some seeds see one kind of trouble only and others see all of them.
 */
import type { SequencerConfig } from '@kvstore/sequencer';
import { Dice } from './dice.ts';
import type { DiskFaults } from './sim-disk.ts';
import type { NetworkFaults } from './sim-network.ts';
import type { FlushFaults } from './sim-storage-files.ts';

/** The fault families, which can be left out when a failing seed is shrunk. */
export const FAULT_FAMILIES = [
  'loss',
  'duplicate',
  'late',
  'delay',
  'reorder',
  'clog',
  'partition',
  'depose',
  'transfer',
  'members',
  'connection',
  'kill',
  'gateway-kill',
  'power',
  'power-all',
  'pause',
  'slow-sync',
  'stall',
  'sync-error',
  'disk-full',
  'bit-flip',
  'flush',
  'clock-rate',
  'clock-jump',
  'suspend',
  'storage-outage',
] as const;
export type FaultFamily = (typeof FAULT_FAMILIES)[number];

/** Overrides for what the seed chooses, used to shrink a failing seed and to tune a run. */
export interface Reduction {
  readonly without: readonly FaultFamily[];
  /** Replaces the fault families that the seed draws. */
  readonly only?: readonly FaultFamily[];
  readonly clientsMax?: number;
  readonly safetyMsMax?: number;
  /** Old copies of disks are put back whatever the seed says. */
  readonly rewinds?: boolean;
  /** Last groups of logs are damaged whatever the seed says. */
  readonly lastGroup?: boolean;
  /** Storages compare their data whatever the seed says. */
  readonly comparisons?: boolean;
  /** Little history is kept whatever the seed says. */
  readonly shortHistory?: boolean;
  /** Followers feed the storages of their nodes whatever the seed says. */
  readonly ownStorages?: boolean;
  /** Gateways are busy, whatever the seed says. */
  readonly busyGateways?: boolean;
  /** The feature level is held, whatever the seed says. */
  readonly heldLevel?: boolean;
  /** A member of an earlier cluster answers, whatever the seed says. */
  readonly oldMember?: boolean;
  /** Nodes have gateways that read by their leases, whatever the seed says. */
  readonly leaseReads?: boolean;
  /**
   * Like `leaseReads`, but one node's clocks are slower than leases allow. Reads may then be stale,
   * which the checker must detect.
   */
  readonly slowClock?: boolean;
}

export const NO_REDUCTION: Reduction = { without: [] };

export interface Workload {
  readonly clients: number;
  /** Further clients that only read. */
  readonly readers: number;
  /** Further clients that send transactions, listings and deletes of ranges. */
  readonly severalKeysClients: number;
  readonly watchers: number;
  /** Further clients that hold leases and locks. */
  readonly lockingClients: number;
  readonly keys: number;
  readonly thinkUsMean: number;
  readonly readShare: number;
  readonly weakReadShare: number;
  readonly deleteShare: number;
  readonly conditionShare: number;
  readonly ttlShare: number;
  readonly idempotentShare: number;
  readonly valueBytesMax: number;
  readonly timeoutMs: number;
}

/** Mean milliseconds between two faults of a family; families that are off are omitted. */
export type FaultPeriods = Partial<Record<FaultFamily, number>>;

export interface SimOptions {
  readonly seed: number;
  /** Nodes that found the cluster, all of them voters. */
  readonly founders: number;
  /** Nodes that run and may be admitted. */
  readonly spares: number;
  readonly gateways: number;
  /** Gateways count as busy, and read rounds overlap, however short the round trip is. */
  readonly busyGateways: boolean;
  /** The feature level stays that of the previous release, so only the leader confirms reads. */
  readonly heldLevel: boolean;
  /** A member of the cluster from which this one was recovered still answers. */
  readonly oldMember: boolean;
  readonly safetyMs: number;
  /** Clients stop this long before the faults do, so that no later write can mask the last loss. */
  readonly quietMs: number;
  readonly segmentBytes: number;
  readonly memtableBytes: number;
  readonly numMemtables: number;
  readonly downMsMean: number;
  readonly sequencer: Partial<SequencerConfig>;
  readonly workload: Workload;
  readonly network: NetworkFaults;
  readonly disk: DiskFaults;
  readonly flush: FlushFaults;
  readonly periods: FaultPeriods;
  readonly clockRates: boolean;
  /** Old copies of nodes' disks are put back. */
  readonly rewinds: boolean;
  /** The last group of a log is damaged before anything has recorded it as durable. */
  readonly lastGroup: boolean;
  /** Storages compare their data. */
  readonly comparisons: boolean;
  /** A client drops history, and all clocks repeatedly jump ahead by minutes. */
  readonly shortHistory: boolean;
  /** Each consensus feeds the storage of its node, as in the layout `nodes`. */
  readonly ownStorages: boolean;
  /** Each node has a gateway that reads under the node's lease. */
  readonly leaseReads: boolean;
  /** The clocks of one node are slower than leases allow. */
  readonly slowClock: boolean;
}

/**
 * In one of this many seeds, a client drops history and the clocks repeatedly jump ahead by
 * minutes. Only then do storages drop history. These seeds also have watchers, which keep storages
 * and gateways from resting.
 */
const SHORT_HISTORY_EVERY = 16;
const SHORT_HISTORY_AT = 6;
/**
 * One of this many seeds has clients with leases and locks. These seeds last longer and have rarer
 * faults, so that a lock has several holders.
 */
const LOCKING_EVERY = 16;
const LOCKING_AT = 13;
const LOCKING_MS = 5_000;
const LOCKING_CALM = 3;
/**
 * Half of the seeds with watchers put old copies of disks back. In all others members do not
 * announce their starts.
 */
const REWOUND_EVERY = 32;
const LAST_GROUP_EVERY = 16;
const LAST_GROUP_AT = 7;
/**
 * Comparisons add messages, which changes the order of events. So they run only in the seeds that
 * the search for seeded bugs needs least.
 */
const COMPARED_EVERY = 32;
const COMPARED_AT = 14;
const OWN_STORAGES_EVERY = 16;
/** Only some seeds have gateways on the nodes, because they change the order of events. */
const LEASE_READS_EVERY = 32;
const LEASE_READS_AT = 3;
/** Rounds overlap only if reads arrive within milliseconds, which takes many more than other seeds have. */
const BUSY_EVERY = 16;
const BUSY_AT = 10;
const BUSY_GATEWAYS = 4;
const BUSY_WORKLOAD = { readers: 6, thinkUsMean: 15_000 };
/** These periods are odd, so that their seeds meet all the other kinds. */
const HELD_LEVEL_EVERY = 5;
const OLD_MEMBER_EVERY = 7;
/** Setting a clock back by the length of a suspension would hide that suspension from the lease. */
const NOT_WITH_LEASE_READS: readonly FaultFamily[] = ['clock-jump'];
const ONLY_WITH_LEASE_READS: readonly FaultFamily[] = ['suspend'];
const OFF = 1 / 3;
const OFF_SHARE: Partial<Record<FaultFamily, number>> = {
  // Membership changes are off more often, because they exclude file damage, which needs its share
  // of seeds.
  members: 0.6,
  // No seed draws this family. It must be selected with `only`.
  'storage-outage': 1,
};

/** Only a minority may have an old copy or a damaged last group; and a member that is gone for good cannot confirm either. */
const NOT_WITH_DAMAGE: readonly FaultFamily[] = ['members', 'sync-error', 'bit-flip'];

export function optionsOf(seed: number, reduction: Reduction = NO_REDUCTION): SimOptions {
  const dice = new Dice(seed, 'options');
  const rewinds = reduction.rewinds === true || seed % REWOUND_EVERY === SHORT_HISTORY_AT;
  const lastGroup =
    !rewinds && (reduction.lastGroup === true || seed % LAST_GROUP_EVERY === LAST_GROUP_AT);
  const slowClock = reduction.slowClock === true;
  const leaseReads =
    slowClock || reduction.leaseReads === true || seed % LEASE_READS_EVERY === LEASE_READS_AT;
  const without = [
    ...reduction.without,
    ...(rewinds || lastGroup ? NOT_WITH_DAMAGE : []),
    ...(leaseReads ? NOT_WITH_LEASE_READS : ONLY_WITH_LEASE_READS),
    // The slow clock is the only fault, so that nothing else can break the history.
    ...(slowClock ? FAULT_FAMILIES : []),
  ];
  const families = familiesOf(seed, { ...reduction, without });
  const has = (family: FaultFamily): boolean => families.has(family);
  const founders = dice.pick([1, 3, 3, 3, 3, 3, 3, 5, 5]);
  const spares = dice.pick([1, 2, 2]);
  const isLocking = seed % LOCKING_EVERY === LOCKING_AT && !leaseReads;
  const safetyMs = dice.between(2500, 6000) + (isLocking ? LOCKING_MS : 0);
  const severalKeysClients = new Dice(seed, 'several-keys-options').pick([0, 1, 2, 3]);
  const shortHistory =
    reduction.shortHistory === true ||
    (seed % SHORT_HISTORY_EVERY === SHORT_HISTORY_AT && !leaseReads);
  const watchers = shortHistory ? 3 : 0;
  const { clientsMax = Number.POSITIVE_INFINITY, safetyMsMax = safetyMs } = reduction;
  const lockingClients = isLocking ? Math.min(4, clientsMax) : 0;
  const busyGateways = reduction.busyGateways === true || seed % BUSY_EVERY === BUSY_AT;
  const workload = {
    ...workloadOf(dice),
    ...(busyGateways && BUSY_WORKLOAD),
    severalKeysClients,
    watchers,
    lockingClients,
  };
  return {
    seed,
    founders,
    spares: has('members') ? spares : 0,
    gateways: Math.max(dice.pick([1, 2, 2, 3]), busyGateways ? BUSY_GATEWAYS : 0),
    busyGateways,
    heldLevel: reduction.heldLevel === true || seed % HELD_LEVEL_EVERY === 0,
    oldMember: reduction.oldMember === true || seed % OLD_MEMBER_EVERY === 0,
    safetyMs: Math.min(safetyMs, safetyMsMax),
    quietMs: dice.pick([0, 200, 800]),
    segmentBytes: dice.pick([96, 128, 160, 256]) * 1024,
    memtableBytes: dice.pick([2, 4, 8, 32]) * 1024,
    numMemtables: dice.between(1, 4),
    downMsMean: dice.pick([50, 200, 600, 2_500]),
    sequencer: {
      tailBytesMax: dice.pick([0, 2_000, 8 << 20]),
      appendBytesMax: dice.pick([1, 300, 4_000, 384 << 10]),
      inflightBytesMax: dice.pick([384 << 10, 4 << 20]),
      uncommittedBytesMax: dice.pick([20_000, 400_000, 16 << 20]),
      // Usually as small as segments allow, so that followers are overtaken by a cut even in a
      // short run.
      logReserveBytes: dice.pick([0, 0, 0, 256 << 20]),
      logLagBytesMax: dice.pick([0, 0, 400_000, 1 << 30]),
      cutPeriodMs: dice.pick([50, 500]),
      yieldTicks: dice.pick([5, 20, 300]),
      unappliedEntriesMax: dice.pick([10, 200, 10_000]),
      ...(busyGateways && { longRoundTripMs: 0 }),
    },
    workload: { ...workload, clients: Math.min(workload.clients, clientsMax) },
    network: networkOf(new Dice(seed, 'network-options'), has),
    disk: diskOf(new Dice(seed, 'disk-options'), has),
    flush: flushOf(new Dice(seed, 'flush-options'), has),
    periods: periodsOf(seed, families, isLocking ? LOCKING_CALM : 1),
    clockRates: has('clock-rate'),
    rewinds: rewinds && founders > 1,
    lastGroup: lastGroup && founders > 1 && !slowClock,
    comparisons:
      reduction.comparisons === true || (seed % COMPARED_EVERY === COMPARED_AT && !leaseReads),
    shortHistory,
    ownStorages: reduction.ownStorages === true || seed % OWN_STORAGES_EVERY === 0,
    leaseReads,
    slowClock,
  };
}

function familiesOf(seed: number, { only, without }: Reduction): ReadonlySet<FaultFamily> {
  const dice = new Dice(seed, 'families');
  const drawn = only ?? FAULT_FAMILIES.filter((family) => !dice.chance(OFF_SHARE[family] ?? OFF));
  const families = drawn.filter((family) => !without.includes(family));
  // Membership changes and file damage are not combined, because a change may leave a majority to
  // nodes that refuse to start for ever.
  if (!families.includes('members')) return new Set(families);
  return new Set(families.filter((family) => family !== 'sync-error' && family !== 'bit-flip'));
}

function workloadOf(
  dice: Dice,
): Omit<Workload, 'severalKeysClients' | 'watchers' | 'lockingClients'> {
  return {
    clients: dice.between(2, 6),
    readers: dice.pick([0, 2, 4]),
    keys: dice.between(1, 5),
    thinkUsMean: dice.pick([15_000, 40_000, 100_000]),
    readShare: dice.pick([0.2, 0.5, 0.7]),
    weakReadShare: 0.15,
    deleteShare: 0.15,
    conditionShare: dice.pick([0, 0.2, 0.5]),
    ttlShare: dice.pick([0, 0.1]),
    idempotentShare: dice.pick([0, 0.2, 0.6]),
    valueBytesMax: dice.pick([16, 200, 3000, 12_000, 24_000, 24_000]),
    timeoutMs: dice.pick([400, 1500, 3000]),
  };
}

function networkOf(dice: Dice, has: (family: FaultFamily) => boolean): NetworkFaults {
  const share = dice.fraction() ** 2;
  const [loss, duplicate, late] = [0.2 * share, 0.3 * dice.fraction() ** 2, 0.05 * share];
  const meanUs = dice.pick([300, 2_000, 20_000]);
  return {
    loss: has('loss') ? loss : 0,
    duplicate: has('duplicate') ? duplicate : 0,
    lateDuplicate: has('late') ? late : 0,
    lateUsMax: 3_000_000,
    delayUsMin: 50,
    delayUsMean: has('delay') ? meanUs : 150,
    reorder: has('reorder'),
  };
}

function diskOf(dice: Dice, has: (family: FaultFamily) => boolean): DiskFaults {
  const syncUsMean = dice.pick([200, 1_000, 5_000]);
  const slowSync = dice.pick([0.01, 0.1]);
  return { syncUsMean, slowSync: has('slow-sync') ? slowSync : 0, slowSyncUsMax: 600_000 };
}

function flushOf(dice: Dice, has: (family: FaultFamily) => boolean): FlushFaults {
  const slow = dice.pick([0.05, 0.3]);
  const error = dice.pick([0.02, 0.2]);
  const isOn = has('flush');
  return {
    stepUsMean: 3_000,
    slow: isOn ? slow : 0,
    slowUsMax: 800_000,
    error: isOn ? error : 0,
  };
}

const PERIOD_MS: FaultPeriods = {
  clog: 800,
  partition: 900,
  depose: 1500,
  transfer: 1500,
  members: 700,
  connection: 1200,
  kill: 1000,
  'gateway-kill': 3000,
  power: 1500,
  'power-all': 5000,
  pause: 900,
  stall: 1500,
  'sync-error': 4000,
  'disk-full': 3000,
  'bit-flip': 6000,
  'clock-jump': 1500,
  suspend: 1500,
  'storage-outage': 700,
};

function periodsOf(seed: number, families: ReadonlySet<FaultFamily>, calm: number): FaultPeriods {
  const dice = new Dice(seed, 'periods');
  const periods: FaultPeriods = {};
  for (const family of FAULT_FAMILIES) {
    const factor = dice.pick([0.3, 1, 1, 3]);
    const period = PERIOD_MS[family];
    if (period !== undefined && families.has(family)) {
      periods[family] = period * factor * calm;
    }
  }
  return periods;
}
