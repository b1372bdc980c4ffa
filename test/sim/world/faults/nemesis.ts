/**
 * Injects the faults of a seed while the safety phase lasts, each family at its own rate from its
 * own stream of the seed, and heals all of them when the phase ends.
 *
 * Over a whole run, only a minority of the nodes gets damaged files or a failed fsync, because
 * nothing that was acknowledged may depend on a copy that was broken on purpose.
 */
import type { NodeId } from '@kvstore/std';
import { UNSYNCED_FATES, type UnsyncedFate } from '@kvstore/testing';
import { Dice } from '../dice.ts';
import { type FaultAtlas, FaultClass } from './fault-atlas.ts';
import { flipBits, flipLastRecord } from './bit-flips.ts';
import { Operator } from '../operator.ts';
import { Partitions } from './partitions.ts';
import { Rewinds } from './rewinds.ts';
import type { Scheduler } from '../scheduler.ts';
import type { SimCluster, SimGateway, SimNode } from '../sim-cluster.ts';
import { CALM } from '../sim-network.ts';
import type { FaultFamily, SimOptions } from '../sim-options.ts';
import { CALM_FLUSH } from '../sim-storage-files.ts';
import type { SimProcess } from '../sim-process.ts';

const FATE_FAULT: Readonly<Record<UnsyncedFate, FaultClass | undefined>> = {
  lost: FaultClass.unsyncedLost,
  torn: FaultClass.unsyncedTorn,
  random: FaultClass.unsyncedMixed,
  kept: undefined,
};

const DISK_RESTS_US = 25_000;
const FLIP_LOOKS_MAX = 80;
const LAST_GROUP_PERIOD_MS = 900;
/** A disk that synced this recently has a group that no durable mark covers. */
const JUST_SYNCED_US = 5_000;
/** The minimum time for which a machine sleeps, or by which a far-off clock is wrong. */
const FAR_MS_MIN = 10 * 60_000;
const FAR_MS_MAX = 30 * 60_000;
/** History is kept for at least two minutes. */
const MINUTES_MS_MIN = 130_000;
const MINUTES_MS_MAX = 300_000;
const MINUTES_PERIOD_MS = 700;
/** The rates of monotonic clocks: the slowest rate, and the spread up to the fastest. */
const RATES = [0.9, 0.2] as const;
/** Leases tolerate a rate difference of 10 %. */
const RATES_OF_LEASES = [0.95, 0.1] as const;
const SLOW_RATE = 0.5;
const LED_US = 700_000;

export class Nemesis {
  readonly #scheduler: Scheduler;
  readonly #cluster: SimCluster;
  readonly #options: SimOptions;
  readonly #atlas: FaultAtlas;
  readonly #partitions: Partitions;
  readonly operator: Operator;
  readonly #restarts: Dice;
  readonly #cuts: Dice;
  readonly #elections: Dice;
  readonly #tell: (what: string) => void;
  /** The node whose clock is repeatedly set wrong. */
  readonly #farOff: NodeId | undefined;
  #active = true;

  constructor(
    scheduler: Scheduler,
    cluster: SimCluster,
    options: SimOptions,
    atlas: FaultAtlas,
    tell: (what: string) => void,
  ) {
    this.#scheduler = scheduler;
    this.#cluster = cluster;
    this.#options = options;
    this.#atlas = atlas;
    this.#tell = tell;
    this.#restarts = new Dice(options.seed, 'restarts');
    this.#cuts = new Dice(options.seed, 'cuts');
    this.#elections = new Dice(options.seed, 'elections');
    this.#partitions = new Partitions(scheduler, cluster, atlas, tell);
    this.operator = new Operator(scheduler, cluster, atlas, tell);
    this.#farOff = this.#chooseFarOff(new Dice(options.seed, 'far-off'));
    cluster.onStopped = (process) => this.#restartLater(process);
    cluster.onCut = (node) => this.#losePowerInCut(node);
    cluster.onElected = (node) => this.#changeAtElection(node);
  }

  start(): void {
    const { network, disk, flush, clockRates, slowClock, seed } = this.#options;
    this.#cluster.network.faults = network;
    for (const node of this.#cluster.nodes) {
      node.disk.faults = disk;
      node.files.faults = flush;
    }
    if (clockRates) this.#setRates(new Dice(seed, 'clock-rate'));
    if (slowClock) this.#slowDown(new Dice(seed, 'slow-clock'));
    this.#repeat('clog', (dice) => this.#clog(dice));
    this.#repeat('partition', (dice) => this.#partitions.begin(dice));
    this.#repeat('depose', (dice) => this.#partitions.depose(dice));
    this.#repeat('transfer', (dice) => this.#transfer(dice));
    this.#repeat('members', (dice) => this.#changeMembers(dice));
    this.#repeat('connection', (dice) => this.#disconnect(dice));
    this.#repeat('kill', (dice) => this.#kill(dice));
    this.#repeat('gateway-kill', (dice) => this.#killGateway(dice));
    this.#repeat('power', (dice) => this.#losePower(dice.pick(this.#cluster.nodes), dice));
    this.#repeat('power-all', (dice) => this.#losePowerEverywhere(dice));
    this.#repeat('pause', (dice) => this.#pause(dice));
    this.#repeat('stall', (dice) => this.#stall(dice));
    this.#repeat('sync-error', (dice) => this.#failSync(dice));
    this.#repeat('disk-full', (dice) => this.#fillDisk(dice));
    this.#repeat('bit-flip', (dice) => this.#flip(dice));
    this.#repeat('clock-jump', (dice) => this.#jump(dice));
    this.#repeat('suspend', (dice) => this.#suspend(dice));
    this.#repeat('storage-outage', (dice) => this.#stopStorage(dice));
    if (this.#options.rewinds) this.#rewind();
    if (this.#options.lastGroup) this.#damageLastGroups(new Dice(seed, 'last-group'));
    if (this.#options.shortHistory) this.#passMinutes(new Dice(seed, 'minutes'));
  }

  #rewind(): void {
    const { seed } = this.#options;
    const restart = ({ consensus, storage }: SimNode): void => {
      for (const process of [consensus, storage]) if (process) this.#restartLater(process);
    };
    const rewinds = new Rewinds(this.#cluster, seed, restart, this.#tell);
    const arm = (): void => {
      this.#scheduler.schedule(rewinds.nextMs * 1000, undefined, () => {
        if (!this.#active) return;
        rewinds.act();
        arm();
      });
    };
    arm();
  }

  /** The time at which the last paused process resumes and the last stalled disk operation completes. */
  get overAtUs(): number {
    const pauses = this.#processes.map((process) => process.pausedUntilUs);
    const asked = Math.max(this.operator.overAtUs, this.#cluster.network.lateUntilUs);
    return Math.max(asked, ...pauses, ...this.#cluster.nodes.map(({ disk }) => disk.busyUntilUs));
  }

  /**
   * Heals every fault except pauses and stalls, which end by themselves. Processes that are down
   * restart, unless they refuse because of damaged files.
   */
  heal(): void {
    this.#active = false;
    const { network, nodes, gateways } = this.#cluster;
    network.faults = CALM;
    this.#partitions.end();
    for (const node of nodes) {
      this.#cluster.freeDisk(node);
      node.disk.heal();
      node.files.faults = CALM_FLUSH;
      this.#cluster.startConsensus(node);
      this.#cluster.startStorage(node);
    }
    for (const gateway of gateways) this.#cluster.startGateway(gateway);
  }

  #repeat(family: FaultFamily, inject: (dice: Dice) => void): void {
    const periodMs = this.#options.periods[family];
    if (periodMs === undefined) return;
    const dice = new Dice(this.#options.seed, family);
    const arm = (): void => {
      this.#scheduler.schedule(dice.exponential(periodMs) * 1000, undefined, () => {
        if (!this.#active) return;
        inject(dice);
        arm();
      });
    };
    arm();
  }

  // --- network ----------------------------------------------------------------------------------

  #clog(dice: Dice): void {
    const { machines, network } = this.#cluster;
    const [from, to] = [dice.pick(machines), dice.pick(machines)];
    if (from === to) return;
    this.#atlas.count(FaultClass.linkClogged);
    network.clog(from, to, dice.below(1_500_000));
    this.#tell(`clog ${from} > ${to}`);
  }

  #disconnect(dice: Dice): void {
    const process = dice.pick(this.#processes);
    const lane = dice.chance(0.5) ? 'data' : 'control';
    if (!process.isAlive) return;
    this.#atlas.count(FaultClass.connectionLost);
    this.#cluster.network.disconnect(process, lane, dice.below(300_000));
    this.#tell(`connection lost ${process.address} ${lane}`);
  }

  // --- processes --------------------------------------------------------------------------------

  get #processes(): readonly SimProcess[] {
    const { nodes, gateways } = this.#cluster;
    const all = [
      ...nodes.map(({ consensus }) => consensus),
      ...nodes.map(({ storage }) => storage),
      ...gateways.map(({ process }) => process),
    ];
    return all.filter((process) => process !== undefined);
  }

  #kill(dice: Dice): void {
    const node = dice.pick(this.#cluster.nodes);
    const process = dice.chance(0.6) ? node.consensus : node.storage;
    if (process?.isAlive !== true) return;
    this.#atlas.count(FaultClass.kill);
    this.#tell(`kill ${process.address}`);
    this.#cluster.kill(process);
    this.#restartLater(process);
  }

  /** The storage stays down while its consensus keeps running, so it falls far behind. */
  #stopStorage(dice: Dice): void {
    const node = dice.pick(this.#cluster.nodes);
    if (node.storage?.isAlive !== true) return;
    this.#atlas.count(FaultClass.kill);
    this.#tell(`kill ${node.storage.address}`);
    this.#cluster.kill(node.storage);
    this.#scheduler.schedule(dice.below(3_000_000), undefined, () => {
      if (this.#active) this.#cluster.startStorage(node);
    });
  }

  #killGateway(dice: Dice): void {
    const { process } = dice.pick(this.#cluster.gateways);
    if (process?.isAlive !== true) return;
    this.#atlas.count(FaultClass.gatewayKilled);
    this.#tell(`kill ${process.address}`);
    this.#cluster.kill(process);
    this.#restartLater(process);
  }

  #losePower(node: SimNode, dice: Dice): void {
    const fate = dice.pick(UNSYNCED_FATES);
    const fault = FATE_FAULT[fate];
    this.#atlas.count(FaultClass.powerLoss);
    if (fault !== undefined) this.#atlas.count(fault);
    this.#tell(`power lost ${node.id}, unsynced ${fate}`);
    this.#cluster.losePower(node, fate);
    this.#startLater(() => this.#cluster.startConsensus(node));
    this.#startLater(() => this.#cluster.startStorage(node));
  }

  /**
   * Cuts the power during a log cut, because only a restart from that state shows whether files are
   * freed in a safe order.
   */
  #losePowerInCut(node: SimNode): void {
    const { power } = this.#options.periods;
    if (!this.#active || power === undefined || !this.#cuts.chance(0.3)) return;
    this.#scheduler.schedule(this.#cuts.exponential(2_000), undefined, () => {
      if (this.#active && node.consensus?.isAlive === true) this.#losePower(node, this.#cuts);
    });
  }

  #losePowerEverywhere(dice: Dice): void {
    this.#atlas.count(FaultClass.powerLossAll);
    for (const node of this.#cluster.nodes) this.#losePower(node, dice);
  }

  #restartLater(process: SimProcess): void {
    const { nodes, gateways } = this.#cluster;
    const node = nodes.find(({ id }) => id === process.machine);
    const gateway = gateways.find(({ name }) => name === process.machine);
    if (process.role === 'gateway') {
      this.#startLater(() => this.#cluster.startGateway(gateway as SimGateway));
    } else if (process.role === 'storage') {
      this.#startLater(() => this.#cluster.startStorage(node as SimNode));
    } else {
      this.#startLater(() => this.#cluster.startConsensus(node as SimNode));
    }
  }

  /** One start in five is watched for a moment in which to kill again. */
  #startLater(start: () => void): void {
    const ms = this.#restarts.exponential(this.#options.downMsMean);
    this.#scheduler.schedule(ms * 1000, undefined, () => {
      if (!this.#active) return;
      start();
      const kills = this.#options.periods.kill !== undefined && this.#restarts.chance(0.2);
      if (kills) this.#killInRecovery();
    });
  }

  #killInRecovery(): void {
    const us = this.#restarts.below(4000);
    this.#scheduler.schedule(us, undefined, () => {
      if (!this.#active) return;
      for (const { consensus, sequencer } of this.#cluster.nodes) {
        if (consensus?.isAlive !== true || sequencer !== undefined) continue;
        this.#atlas.count(FaultClass.crashInRecovery);
        this.#tell(`kill ${consensus.address} in its recovery`);
        this.#cluster.kill(consensus);
        this.#restartLater(consensus);
      }
    });
  }

  #pause(dice: Dice): void {
    const leader = this.#partitions.leader?.consensus;
    const process = leader !== undefined && dice.chance(0.4) ? leader : dice.pick(this.#processes);
    if (!process.isAlive) return;
    const forUs = dice.below(dice.chance(0.3) ? 3_000_000 : 600_000);
    this.#atlas.count(FaultClass.pause);
    this.#tell(`pause ${process.address} for ${Math.floor(forUs / 1000)} ms`);
    process.pauseUntil(this.#scheduler.nowUs + forUs);
  }

  #transfer(dice: Dice): void {
    const leader = this.#partitions.leader?.id;
    if (leader !== undefined) this.operator.transfer(dice, leader);
  }

  #changeMembers(dice: Dice): void {
    const leader = this.#partitions.leader?.id;
    if (leader !== undefined) this.operator.change(dice, leader);
  }

  #changeAtElection({ id }: SimNode): void {
    const changes = this.#active && this.#options.periods.members !== undefined;
    if (changes && this.#elections.chance(0.3)) this.operator.changeAtOnce(this.#elections, id);
  }

  // --- disks ------------------------------------------------------------------------------------

  #stall(dice: Dice): void {
    const node = dice.pick(this.#cluster.nodes);
    const forUs = dice.below(2_500_000);
    this.#atlas.count(FaultClass.diskStall);
    this.#tell(`disk of ${node.id} stalls for ${Math.floor(forUs / 1000)} ms`);
    node.disk.stall(forUs);
  }

  /** A failed fsync leaves pages that look written and are not, which is as bad as damage. */
  #failSync(dice: Dice): void {
    const node = this.#mayDamage(dice);
    if (node === undefined) return;
    node.damaged = true;
    this.#tell(`next sync of ${node.id} fails`);
    node.disk.failNextSync();
  }

  #fillDisk(dice: Dice): void {
    const node = dice.pick(this.#cluster.nodes);
    this.#atlas.count(FaultClass.diskFull);
    this.#tell(`disk of ${node.id} is full`);
    this.#cluster.fillDisk(node, dice.below(20_000));
    this.#scheduler.schedule(dice.below(2_500_000), undefined, () => this.#cluster.freeDisk(node));
  }

  /**
   * Bit rot is found when a file is read at the next start. This fault hits an idle disk, whereas
   * `#damageLastGroups` hits one that has just synced.
   */
  #flip(dice: Dice, looks = 0): void {
    const node = this.#mayDamage(dice);
    const restsUs = this.#scheduler.nowUs - (node?.disk.busyUntilUs ?? 0);
    if (restsUs < DISK_RESTS_US) {
      if (looks === FLIP_LOOKS_MAX) return;
      this.#scheduler.schedule(DISK_RESTS_US / 4, undefined, () => {
        if (this.#active) this.#flip(dice, looks + 1);
      });
      return;
    }
    const process = node?.consensus;
    if (node === undefined || process?.isAlive !== true || !node.established) return;
    this.#cluster.kill(process);
    this.#restartLater(process);
    const path = flipBits(node.disk.memory, dice);
    if (path === undefined) return;
    this.#cluster.rotted(node);
    this.#atlas.count(FaultClass.bitFlip);
    this.#tell(`bits flipped on ${node.id}: ${path}`);
  }

  /** Right after a sync the power fails, often everywhere, and the last record is damaged: it looks like a torn write. */
  #damageLastGroups(dice: Dice, afterUs = dice.exponential(LAST_GROUP_PERIOD_MS) * 1000): void {
    this.#scheduler.schedule(afterUs, undefined, () => {
      if (!this.#active) return;
      const node = this.#mayDamage(dice);
      const restsUs = this.#scheduler.nowUs - (node?.disk.busyUntilUs ?? 0);
      if (node?.sequencer === undefined || restsUs < 0 || restsUs > JUST_SYNCED_US) {
        return this.#damageLastGroups(dice, JUST_SYNCED_US);
      }
      if (dice.chance(0.7)) this.#losePowerEverywhere(dice);
      else this.#losePower(node, dice);
      const path = flipLastRecord(node.disk.memory, dice);
      if (path !== undefined) {
        this.#cluster.rotted(node);
        this.#tell(`last record of ${node.id} damaged: ${path}`);
      }
      this.#damageLastGroups(dice);
    });
  }

  #mayDamage(dice: Dice): SimNode | undefined {
    const { nodes } = this.#cluster;
    const node = dice.pick(nodes);
    const damaged = nodes.filter((each) => each.damaged).length;
    if (node.damaged) return node;
    return damaged < Math.floor((nodes.length - 1) / 2) ? node : undefined;
  }

  // --- clocks -----------------------------------------------------------------------------------

  /**
   * No node is chosen if membership changes, because it might become the only voter, and its clock
   * would then be authoritative.
   */
  #chooseFarOff(dice: Dice): NodeId | undefined {
    const { founders, spares, periods } = this.#options;
    const isOutvoted = founders > 1 && spares === 0 && periods['clock-jump'] !== undefined;
    if (!isOutvoted || dice.chance(0.5)) return undefined;
    const node = dice.pick(this.#cluster.nodeIds);
    this.#cluster.clockOf(node).isFarOff = true;
    return node;
  }

  #setRates(dice: Dice): void {
    const [slowest, spread] = this.#options.leaseReads ? RATES_OF_LEASES : RATES;
    for (const machine of this.#cluster.machines) {
      this.#atlas.count(FaultClass.clockRate);
      this.#cluster.clockOf(machine).rate = slowest + spread * dice.fraction();
    }
  }

  #slowDown(dice: Dice): void {
    const node = dice.pick(this.#cluster.founders);
    const clock = this.#cluster.clockOf(node);
    clock.rate = SLOW_RATE;
    clock.isWallSlow = true;
    this.#tell(`the clocks of ${node} are slow`);
    this.#leadAndLose(node);
  }

  /** Alternately makes this node the leader, and cuts it off while the others elect another leader. */
  #leadAndLose(node: NodeId): void {
    this.#scheduler.schedule(LED_US, undefined, () => {
      if (!this.#active) return;
      this.#partitions.leadOrLose(node);
      this.#leadAndLose(node);
    });
  }

  /** Suspends a machine. A resumed leader still believes what it knew before. */
  #suspend(dice: Dice): void {
    const leader = this.#partitions.leader;
    const node = leader !== undefined && dice.chance(0.7) ? leader : dice.pick(this.#cluster.nodes);
    if (node.consensus?.isPaused === true) return;
    const forUs = dice.between(100_000, 2_000_000);
    this.#atlas.count(FaultClass.machineSuspended);
    this.#tell(`machine of ${node.id} is suspended for ${Math.floor(forUs / 1000)} ms`);
    this.#cluster.suspend(node, forUs);
  }

  /**
   * In some seeds all machines sleep at times, in others one node has a wrong clock: either case is
   * detected by comparison with the other nodes.
   */
  #jump(dice: Dice): void {
    if (!dice.chance(0.35)) this.#jumpALittle(dice);
    else if (this.#farOff === undefined) this.#sleep(dice);
    else if (this.#isTimeKnown) this.#setFarOff(this.#farOff, dice);
  }

  /**
   * True once an entry is committed. Before that, a first leader elected by a node with a backward
   * clock could not know the right time while the others are down.
   */
  get #isTimeKnown(): boolean {
    return this.#cluster.nodes.some(({ sequencer }) => (sequencer?.status().commitIndex ?? 0) > 0);
  }

  #sleep(dice: Dice): void {
    const forMs = dice.between(FAR_MS_MIN, FAR_MS_MAX);
    this.#atlas.count(FaultClass.machinesSlept);
    this.#tell(`all machines sleep for ${forMs} ms`);
    for (const machine of this.#cluster.machines) this.#cluster.clockOf(machine).jump(forMs);
  }

  /** Advances all clocks by minutes between two events, so that history becomes old enough to be dropped. */
  #passMinutes(dice: Dice): void {
    this.#scheduler.schedule(dice.exponential(MINUTES_PERIOD_MS) * 1000, undefined, () => {
      if (!this.#active) return;
      const forMs = dice.between(MINUTES_MS_MIN, MINUTES_MS_MAX);
      this.#atlas.count(FaultClass.minutesPassed);
      this.#tell(`${forMs} ms pass`);
      for (const machine of this.#cluster.machines) this.#cluster.clockOf(machine).jump(forMs);
      this.#passMinutes(dice);
    });
  }

  #setFarOff(node: NodeId, dice: Dice): void {
    const offMs = dice.between(FAR_MS_MIN, FAR_MS_MAX);
    // The clock is never set back in short-history seeds, because with one more node cut off, no
    // majority would know the time.
    const byMs = dice.chance(0.7) || this.#options.shortHistory ? offMs : -offMs;
    this.#atlas.count(FaultClass.clockFarOff);
    this.#tell(`wall clock of ${node} is set wrong by ${byMs} ms`);
    this.#cluster.clockOf(node).jump(byMs);
  }

  #jumpALittle(dice: Dice): void {
    const machine = dice.pick<NodeId | string>(this.#cluster.machines);
    const byMs = dice.between(-60_000, 60_000);
    this.#atlas.count(FaultClass.clockJump);
    this.#tell(`wall clock of ${machine} jumps by ${byMs} ms`);
    this.#cluster.clockOf(machine).jump(byMs);
  }
}
