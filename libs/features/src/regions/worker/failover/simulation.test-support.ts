/**
 * Two regions with two gateways each and a witness, in virtual time. The gateways run the real protocol,
 * and a client writes and reads at each of them all the time. `run` throws if the regions overlap, or
 * if a default read is not linearizable.
 *
 * The model: messages are delayed or lost, also after their sender has given up. Clocks differ in
 * rate by up to 10 %. A wall clock jumps, or a monotonic clock stands still during a pause, but not
 * both within one lease period.
 */
import type { Clock } from '@kvstore/std';
import type { Dice } from '@kvstore/testing';
import { isAnswerOfPrimary, type SeenRole } from '../../api/read-rules.ts';
import {
  INITIAL_FAILOVER_STATE,
  type FailoverState,
  type Lock,
  type Region,
  type Report,
  type Role,
} from './facts.ts';
import type { Protocol, Request, Steps } from './protocol.ts';

const TIMES = { promiseMs: 30_000, waitMs: 40_000 };
const ROUND_MS = 1_000;
const TIMEOUT_MS = 3_000;
const WRITE_MS = 1_000;
const READ_MS = 1_000;
const PROBE_MS = 3_000;
const COPY_MS = 1_000;
/** The silence after which a request for a page fails. */
const PAGE_SILENCE_MS = 5_000;

export type Site = 0 | 1 | 'witness';

/** A state of the data. Every state of a later generation is newer, though it may lack lost writes. */
interface Position {
  readonly generation: number;
  readonly revision: number;
}

function isOlder(a: Position, b: Position): boolean {
  return a.generation === b.generation ? a.revision < b.revision : a.generation < b.generation;
}

/** The replicated store of a region. */
export class Store {
  static #count = 0;
  readonly cluster = `cluster-${Store.#count++}`;
  source: string;
  isUp = true;
  /** False for a store that reads but cannot write, as on a full disk. */
  isWritable = true;
  /** False for a store that reports its state, but serves no page to its standby. */
  servesPages = true;
  /** False for a store whose reports are lost, as on a link that the copy saturates. */
  servesReports = true;
  revision = 0;
  /** The highest revision whose write was acknowledged to a client. */
  acknowledgedRevision = 0;
  copiedRevision = 0;
  /** The version of the store's definitions. A standby gets them with an empty page. */
  definitions = 0;
  isCopyRunning = true;
  /** When a standby asked for the last page that had all writes of its source. */
  syncedAtMs = 0;
  state: FailoverState = INITIAL_FAILOVER_STATE;
  version = 0;
  turn = 0;
  generation: number;
  role: Role;

  constructor(generation: number, role: Role, source?: Store) {
    this.source = source?.cluster ?? '';
    this.generation = generation;
    this.role = role;
  }

  /** What a read of the keys shows. A standby has a state of its source's generation. */
  position(source: Store): Position {
    const isCopy = this.role === 'standby' || this.role === 'copying';
    return isCopy
      ? { generation: source.generation, revision: this.copiedRevision }
      : { generation: this.generation, revision: this.revision };
  }

  seenRole(): SeenRole {
    return { isPrimary: this.role === 'primary', turn: this.turn, generation: this.generation };
  }

  read({ writeProblem }: Gateway, nowMs: number): Region {
    const { cluster, source, generation, role, turn, state, version, revision, copiedRevision } =
      this;
    return {
      cluster,
      source,
      generation,
      role,
      turn,
      state,
      version,
      revision,
      copiedRevision,
      isCopyRunning: this.isCopyRunning,
      copyAgeMs: nowMs - this.syncedAtMs,
      writeProblem,
    };
  }
}

export class Gateway implements Clock {
  protocol!: Protocol;
  /** The index of the witness that this gateway is configured with. */
  witness = 0;
  times = TIMES;
  copyLimitMs = Infinity;
  writeProblem: string | undefined;
  /** The role that the last read has found, if that was a primary. */
  lastPrimary: SeenRole | undefined;
  pausedUntilMs = 0;
  wallOffsetMs = 0;
  /** The time that the gateway's monotonic clock has missed. */
  suspendedMs = 0;
  /** Before this time, a second clock fault would be outside the model. */
  clockFaultUntilMs = 0;
  readonly site: 0 | 1;
  readonly #rate: number;
  readonly #world: World;

  constructor(world: World, site: 0 | 1, rate: number) {
    this.#world = world;
    this.site = site;
    this.#rate = rate;
  }

  monotonicMs(): number {
    return (this.#world.nowMs - this.suspendedMs) * this.#rate;
  }

  wallMs(): number {
    return this.#world.nowMs * this.#rate + this.wallOffsetMs;
  }
}

export class World {
  nowMs = 0;
  readonly stores: [Store, Store];
  readonly locks: (Lock | 'missing')[] = ['missing', 'missing'];
  readonly gateways: readonly Gateway[];
  /** The cut links. `from>to` cuts the requests in that direction, and their answers. */
  readonly cuts = new Set<string>();
  /** One in this many messages is very late. 0 disables such delays. */
  lateOneIn = 0;
  /** The time that a page with changes takes from a source to its standby. */
  pageMs = 100;
  pageRevisionsMax = Infinity;
  /** The times of the first and last acknowledged write, by generation. */
  readonly acks = new Map<number, { readonly firstMs: number; lastMs: number }>();
  /** What a gateway checks before it answers a default read. */
  readChecks = { lease: true, role: true };
  answeredReads = 0;
  /** The newest state that a client has been told of, by a write or a read. */
  #newestSeen: Position = { generation: 0, revision: 0 };
  readonly #dice: Dice;
  readonly #Protocol: typeof Protocol;
  /** Pending events, sorted by time with the latest first. */
  readonly #events: { readonly atMs: number; readonly run: () => void }[] = [];
  #ids = 0;

  constructor(dice: Dice, protocol: typeof Protocol) {
    const first = new Store(0, 'primary');
    this.stores = [first, new Store(1, 'standby', first)];
    this.#dice = dice;
    this.#Protocol = protocol;
    this.gateways = ([0, 0, 1, 1] as const).map(
      (site) => new Gateway(this, site, 0.95 + dice.below(101) / 1_000),
    );
    for (const gateway of this.gateways) {
      this.restart(gateway);
      this.#write(gateway);
      this.#read(gateway);
      this.#probe(gateway);
    }
    this.#copy(0, 1);
    this.#copy(1, 0);
  }

  after(delayMs: number, run: () => void): void {
    const atMs = this.nowMs + delayMs;
    const index = this.#events.findLastIndex((event) => event.atMs > atMs);
    this.#events.splice(index + 1, 0, { atMs, run });
  }

  run(ms: number): void {
    const endMs = this.nowMs + ms;
    for (let next = this.#events.at(-1); next && next.atMs <= endMs; next = this.#events.at(-1)) {
      this.#events.pop();
      this.nowMs = next.atMs;
      next.run();
    }
    this.nowMs = endMs;
  }

  cut(a: Site, b: Site): void {
    this.cuts.add(`${a}>${b}`).add(`${b}>${a}`);
  }

  restart(gateway: Gateway): void {
    const protocol = new this.#Protocol(
      gateway.times,
      gateway.copyLimitMs,
      gateway,
      () => `id-${this.#ids++}`,
    );
    gateway.protocol = protocol;
    gateway.lastPrimary = undefined;
    const step = (steps: Steps, result?: unknown): void => {
      if (gateway.protocol !== protocol) return;
      const next = steps.next(result);
      if (next.done === true) this.#at(gateway, ROUND_MS, () => step(protocol.round()));
      else this.#carryOut(gateway, next.value, (answer) => step(steps, answer));
    };
    this.#at(gateway, this.#dice.below(ROUND_MS), () => step(protocol.round()));
  }

  /** Schedules `run`, and postpones it while the gateway is paused. */
  #at(gateway: Gateway, delayMs: number, run: () => void): void {
    this.after(delayMs, () => {
      const leftMs = gateway.pausedUntilMs - this.nowMs;
      if (leftMs > 0) this.#at(gateway, leftMs, run);
      else run();
    });
  }

  #delayMs(): number {
    const isLate = this.lateOneIn > 0 && this.#dice.oneIn(this.lateOneIn);
    return 1 + this.#dice.below(isLate ? this.#dice.pick([3_000, 100_000]) : 100);
  }

  /** `serve` runs at the other end. `done` is called once, with undefined after the time limit. */
  #call<Result>(
    from: Gateway,
    to: Site,
    serve: (answer: (result: Result | undefined) => void) => void,
    done: (result: Result | undefined) => void,
  ): void {
    let isDone = false;
    const finish = (result?: Result): void => {
      if (isDone) return;
      isDone = true;
      done(result);
    };
    // The extra delay models that after a pause, a queued answer may be read before the timer
    // fires.
    this.#at(from, TIMEOUT_MS, () => isDone || this.#at(from, this.#dice.below(2), finish));
    if (this.cuts.has(`${from.site}>${to}`)) return;
    this.after(this.#delayMs(), () =>
      serve((result) => {
        if (!this.cuts.has(`${from.site}>${to}`))
          this.#at(from, this.#delayMs(), () => finish(result));
      }),
    );
  }

  #atStore<Result>(
    gateway: Gateway,
    apply: (store: Store) => Result,
    done: (result: Result | undefined) => void,
  ): void {
    const store = this.stores[gateway.site];
    const isThere = (): boolean => store.isUp && store === this.stores[gateway.site];
    this.#call<Result>(gateway, gateway.site, (answer) => isThere() && answer(apply(store)), done);
  }

  #carryOut(gateway: Gateway, request: Request, done: (result: unknown) => void): void {
    const { witness } = gateway;
    const change = (apply: (store: Store) => unknown): void =>
      this.#atStore(gateway, (store) => (store.isWritable ? apply(store) : undefined), done);
    const changeRole = ({ generation }: Region, from: Role, to: Role): void =>
      change((store) => {
        if (store.generation === generation && store.role === from) store.role = to;
        return store.role === to;
      });
    switch (request.kind) {
      case 'read':
        return this.#atStore(gateway, (store) => store.read(gateway, this.nowMs), done);
      case 'ask':
        return this.#ask(gateway, done);
      case 'store':
        return change((store) => {
          const [{ generation, version }, state] = request.with;
          if (store.generation !== generation || store.version !== version) return undefined;
          store.state = state;
          return ++store.version;
        });
      case 'swap': {
        const [from, to] = request.with;
        const swap = (answer: (isDone: boolean) => void): void => {
          const isSame = JSON.stringify(this.locks[witness]) === JSON.stringify(from);
          if (isSame) this.locks[witness] = to;
          answer(isSame);
        };
        return this.#call(gateway, 'witness', swap, done);
      }
      case 'promote':
        return changeRole(request.with[0], 'standby', 'primary');
      case 'demote':
        return changeRole(request.with[0], 'primary', 'demoted');
      case 'advance':
        return change((store) => {
          const [, generation, state] = request.with;
          if (store.role !== 'primary' || store.generation >= generation) return false;
          Object.assign(store, { generation, state, version: 1 });
          return true;
        });
    }
  }

  #ask(gateway: Gateway, done: (answers: object) => void): void {
    const { witness } = gateway;
    const other = this.#dice.pick(this.gateways.filter(({ site }) => site !== gateway.site));
    const answers: Record<string, unknown> = {};
    const got = (name: string) => (result: unknown) => {
      answers[name] = result;
      if (Object.keys(answers).length === 2) done(answers);
    };
    const report = (answer: (result: Report | undefined) => void): void =>
      this.#at(other, 0, () =>
        this.#atStore(
          other,
          (store) => (store.servesReports ? store.read(other, this.nowMs) : undefined),
          (region) => answer(region && other.protocol.report(region)),
        ),
      );
    this.#call(gateway, other.site, report, got('peer'));
    this.#call(gateway, 'witness', (answer) => answer(this.locks[witness]), got('lock'));
  }

  #probe(gateway: Gateway): void {
    const { isWritable } = this.stores[gateway.site];
    gateway.writeProblem = isWritable ? undefined : 'the disk is full';
    this.#at(gateway, PROBE_MS + this.#dice.below(ROUND_MS), () => this.#probe(gateway));
  }

  /** Copies one page after the other. */
  #copy(from: 0 | 1, to: 0 | 1): void {
    const [source, standby] = [this.stores[from], this.stores[to]];
    const next = (): void => this.after(COPY_MS, () => this.#copy(from, to));
    const canStore = (): boolean =>
      standby.role === 'standby' && standby.isUp && standby.isWritable;
    const isReadable = (): boolean =>
      source.cluster === standby.source &&
      source.isUp &&
      source.servesPages &&
      !this.cuts.has(`${to}>${from}`);
    if (!canStore()) return next();
    const askedAtMs = this.nowMs;
    const { revision, definitions } = source;
    const isEmpty = revision <= standby.copiedRevision;
    const reached = Math.min(revision, standby.copiedRevision + this.pageRevisionsMax);
    const receive = (leftMs: number): void => {
      if (!isReadable()) {
        return this.after(PAGE_SILENCE_MS, () => {
          if (canStore()) standby.isCopyRunning = false;
          next();
        });
      }
      if (leftMs > 0) return this.after(Math.min(leftMs, COPY_MS), () => receive(leftMs - COPY_MS));
      if (canStore()) {
        standby.isCopyRunning = true;
        standby.copiedRevision = reached;
        if (reached === revision) standby.syncedAtMs = askedAtMs;
        if (isEmpty) standby.definitions = definitions;
      }
      next();
    };
    receive(isEmpty ? 0 : this.pageMs);
  }

  #write(gateway: Gateway): void {
    this.after(1 + this.#dice.below(2 * WRITE_MS), () => this.#write(gateway));
    // A few requests wait for a paused gateway.
    if (gateway.pausedUntilMs > this.nowMs && !this.#dice.oneIn(10)) return;
    const sentMs = this.nowMs;
    this.#at(gateway, 0, () => {
      const { protocol } = gateway;
      if (!protocol.isServing) return;
      this.#atStore(
        gateway,
        (store) =>
          store.role === 'primary' && store.isWritable
            ? { store, generation: store.generation, revision: ++store.revision }
            : undefined,
        (applied) => {
          if (applied === undefined || gateway.protocol !== protocol || !protocol.isServing) return;
          const { store, generation, revision } = applied;
          store.acknowledgedRevision = Math.max(store.acknowledgedRevision, revision);
          const isPrimary = store === this.stores[gateway.site] && store.role === 'primary';
          this.#acknowledge(generation, isPrimary ? this.nowMs : sentMs);
          this.#show({ generation, revision });
        },
      );
    });
  }

  /** A default read, as `RoleGate` and `FencedClient` check it. The keys and the role are read apart. */
  #read(gateway: Gateway): void {
    this.after(1 + this.#dice.below(2 * READ_MS), () => this.#read(gateway));
    if (gateway.pausedUntilMs > this.nowMs && !this.#dice.oneIn(10)) return;
    const seenBefore = this.#newestSeen;
    this.#at(gateway, 0, () => {
      const { protocol, lastPrimary: before } = gateway;
      const isLeased = () =>
        gateway.protocol === protocol && (protocol.isServing || !this.readChecks.lease);
      if (!isLeased()) return;
      let during: SeenRole | undefined;
      let keys: { readonly shown: Position; readonly generation: number } | undefined;
      const answerIfComplete = (): void => {
        if (during === undefined || keys === undefined || !isLeased()) return;
        gateway.lastPrimary = during.isPrimary ? during : undefined;
        const isCurrent =
          before !== undefined && isAnswerOfPrimary(before, during, keys.generation);
        if (isCurrent || !this.readChecks.role) this.#answerRead(keys.shown, seenBefore);
      };
      const other = () => this.stores[1 - gateway.site] as Store;
      this.#atStore(
        gateway,
        (store) => store.seenRole(),
        (role) => {
          during = role;
          answerIfComplete();
        },
      );
      this.#atStore(
        gateway,
        (store) => ({ shown: store.position(other()), generation: store.generation }),
        (read) => {
          keys = read;
          answerIfComplete();
        },
      );
    });
  }

  /** Throws if the read shows an older state than some client knew when the read was sent. */
  #answerRead(shown: Position, seenBefore: Position): void {
    if (isOlder(shown, seenBefore)) {
      const [older, newer] = [shown, seenBefore].map((each) => JSON.stringify(each));
      throw new Error(`stale read at ${this.nowMs} ms: it shows ${older} after ${newer}`);
    }
    this.answeredReads++;
    this.#show(shown);
  }

  #show(position: Position): void {
    if (isOlder(this.#newestSeen, position)) this.#newestSeen = position;
  }

  /**
   * Records an acknowledgement, and throws on an overlap. `sinceMs` lets a demoted region still
   * acknowledge what it applied earlier. Any other replaced region must acknowledge nothing.
   */
  #acknowledge(generation: number, sinceMs: number): void {
    for (const [newer, { firstMs }] of this.acks) {
      if (newer <= generation || sinceMs < firstMs) continue;
      throw new Error(
        `overlap: generation ${generation} acknowledged at ${this.nowMs} ms, and ${newer} since ${firstMs} ms`,
      );
    }
    const acks = this.acks.get(generation);
    if (acks === undefined) this.acks.set(generation, { firstMs: this.nowMs, lastMs: this.nowMs });
    else acks.lastMs = this.nowMs;
  }
}
