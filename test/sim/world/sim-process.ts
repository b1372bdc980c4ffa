/**
 * One simulated process: its life, its clocks and its timers. Whatever wakes its code up comes from
 * the scheduler as an event of this process, so killing it just means never running it again:
 * promises that it waits for are never settled.
 */
import type { Clock, Timer, Timers } from '@kvstore/std';
import type { EventLoop, EventOwner, EventProcess } from './event-heap.ts';

export type ProcessRole = 'consensus' | 'storage' | 'gateway';

const WALL_START_MS = 1_700_000_000_000;

/** How the clocks of a machine differ from true time; shared by its processes, changed by faults. */
export class MachineClock {
  /** Monotonic milliseconds per true millisecond. */
  rate = 1;
  /** Whether the wall clock, as leases read it, is as slow as the monotonic clock and is never corrected. */
  isWallSlow = false;
  /** Whether the clock is deliberately set far off, so that no node may follow it. */
  isFarOff = false;
  #wallOffsetMs = 0;
  #highestOffsetMs = 0;
  /** The total suspended time before the latest suspension. */
  #sleptBeforeUs = 0;
  #suspendedAtUs = 0;
  #suspendedForUs = 0;

  /** How far the wall clock is ahead of true time. */
  get wallOffsetMs(): number {
    return this.#wallOffsetMs;
  }

  /** The highest offset that the wall clock has ever had. */
  get highestOffsetMs(): number {
    return this.#highestOffsetMs;
  }

  /** During a suspension the monotonic clock stops, and the wall clock keeps running. */
  suspend(nowUs: number, forUs: number): void {
    this.#sleptBeforeUs = this.sleptUs(nowUs);
    this.#suspendedAtUs = nowUs;
    this.#suspendedForUs = forUs;
  }

  get suspendedUntilUs(): number {
    return this.#suspendedAtUs + this.#suspendedForUs;
  }

  /** For how long the monotonic clock has stood still. */
  sleptUs(nowUs: number): number {
    return this.#sleptBeforeUs + Math.min(nowUs - this.#suspendedAtUs, this.#suspendedForUs);
  }

  jump(byMs: number): void {
    this.#wallOffsetMs += byMs;
    this.#highestOffsetMs = Math.max(this.#highestOffsetMs, this.#wallOffsetMs);
  }
}

/** The reading of a wall clock that is `offsetMs` ahead of true time. */
export function wallMsOf(nowMs: number, offsetMs: number): number {
  return Math.floor(WALL_START_MS + nowMs + offsetMs);
}

/**
 * A clock that gives all processes of a machine the same time, as the threads of one real process
 * require.
 */
export function sharedClockOf(
  scheduler: Pick<EventLoop, 'nowUs' | 'nowMs'>,
  machine: MachineClock,
): Clock {
  return {
    monotonicMs: () => ((scheduler.nowUs - machine.sleptUs(scheduler.nowUs)) / 1000) * machine.rate,
    wallMs: () => {
      const passedMs = scheduler.nowMs * (machine.isWallSlow ? machine.rate : 1);
      return wallMsOf(passedMs, machine.wallOffsetMs);
    },
  };
}

export class SimProcess implements EventOwner, EventProcess {
  readonly role: ProcessRole;
  /** The name of the machine: a node, or a gateway's own machine. */
  readonly machine: string;
  /** The `role/name` that identifies the sender in frames. A restarted process has the same address. */
  readonly address: string;
  readonly incarnation: number;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly #scheduler: EventLoop;
  readonly #machineClock: MachineClock;
  readonly #bornUs: number;
  pausedUntilUs = 0;
  /** When the process last got a membership or transfer request, on its own clock. */
  membersAskedMs = Number.NEGATIVE_INFINITY;
  #alive = true;

  constructor(
    scheduler: EventLoop,
    role: ProcessRole,
    machine: string,
    incarnation: number,
    machineClock: MachineClock,
  ) {
    this.role = role;
    this.machine = machine;
    this.address = `${role}/${machine}`;
    this.incarnation = incarnation;
    this.#scheduler = scheduler;
    this.#machineClock = machineClock;
    this.#bornUs = this.#awakeUs;
    this.clock = {
      monotonicMs: () => this.#monotonicMs(),
      wallMs: () => wallMsOf(scheduler.nowMs, machineClock.wallOffsetMs),
    };
    this.timers = {
      after: (delayMs, callback) => this.#after(delayMs, callback),
      every: (periodMs, callback) => this.#every(periodMs, callback),
      endOfTurn: (callback) => void scheduler.schedule(0, this, callback),
    };
  }

  get current(): SimProcess {
    return this;
  }

  get isAlive(): boolean {
    return this.#alive;
  }

  kill(): void {
    this.#alive = false;
  }

  get isPaused(): boolean {
    return this.pausedUntilUs > this.#scheduler.nowUs;
  }

  pauseUntil(us: number): void {
    this.pausedUntilUs = Math.max(this.pausedUntilUs, us);
  }

  /** For how long the machine has run, suspensions left out. */
  get #awakeUs(): number {
    const { nowUs } = this.#scheduler;
    return nowUs - this.#machineClock.sleptUs(nowUs);
  }

  /** The rate never changes while the process lives, so this clock never goes back. */
  #monotonicMs(): number {
    return 1000 + ((this.#awakeUs - this.#bornUs) / 1000) * this.#machineClock.rate;
  }

  #trueUs(ms: number): number {
    return (ms * 1000) / this.#machineClock.rate;
  }

  #after(delayMs: number, callback: () => void): Timer {
    const dueUs = this.#awakeUs + this.#trueUs(delayMs);
    const fire = (): void => {
      // If the machine was suspended meanwhile, the timer is not due yet.
      if (dueUs - this.#awakeUs >= 1)
        event = this.#scheduler.schedule(dueUs - this.#awakeUs, this, fire);
      else callback();
    };
    let event = this.#scheduler.schedule(this.#trueUs(delayMs), this, fire);
    return {
      cancel: () => {
        event.cancelled = true;
      },
    };
  }

  #every(periodMs: number, callback: () => void): Timer {
    let cancelled = false;
    const arm = (): void => {
      this.#scheduler.schedule(this.#trueUs(periodMs), this, () => {
        if (cancelled) return;
        callback();
        arm();
      });
    };
    arm();
    return {
      cancel: () => {
        cancelled = true;
      },
    };
  }
}
