/**
 * Detects a dead connection to a nats-server, by monitoring incoming bytes. All work happens in
 * periodic checks, at one of two paces:
 *   - Normally a check runs every 500 ms. It sends a ping if nothing arrived since the last check,
 *     if the last ping is 2 s old, or if the connection was used but hardly anything arrived.
 *   - The connection becomes idle when hardly anything arrives and all pings are answered. The next
 *     check then waits about 5 s, so that the process can sleep. That check sends a ping. The ping,
 *     or any earlier use, brings back the normal pace.
 *
 * The connection counts as dead in two cases:
 *   - No byte arrived during two checks: 1.0 to 1.5 s after the last byte (from 0.75 s for a new
 *     connection). On an idle connection, the count starts only at the next ping or use.
 *   - No ping was answered for 4 s, although other bytes arrive. Then the path is open in one
 *     direction only.
 *
 * Why pongs alone do not decide: under load a pong waits behind megabytes of other data. Ending the
 * connection would make the overload worse.
 */
import type { Socket } from 'node:net';
import type { NatsConnection } from 'nats';

/** A tick is a unit of time: the normal interval between checks. */
const TICK_MS = 500;
const IDLE_CHECK_MS = 5_000;
/**
 * Traffic threshold for idleness: above the heartbeat and status traffic of an idle cluster, and
 * below that of a busy cluster.
 */
const IDLE_BYTES_PER_TICK = 1_024;
const SILENT_CHECKS_MAX = 2;
const PING_TICKS = 4;
const UNANSWERED_CHECKS_MAX = 8;

export class Liveness {
  readonly #connection: NatsConnection;
  readonly #onDead: () => void;
  #socket: Socket | undefined;
  #bytesSeen = 0;
  /** Consecutive checks that have found no new byte. */
  #silentChecks = 0;
  #ticksSincePing = 0;
  #unansweredPings = 0;
  /** Checks that have found a ping unanswered since the last pong. */
  #unansweredChecks = 0;
  #timer: NodeJS.Timeout | undefined;
  /** True while checks run only every `IDLE_CHECK_MS`. */
  #isIdle = false;
  /** Whether the connection was used since the newest ping. */
  #wasUsedSincePing = false;

  constructor(connection: NatsConnection, onDead: () => void) {
    this.#connection = connection;
    this.#onDead = onDead;
  }

  /** Starts monitoring this socket instead of the previous one. */
  watch(socket: Socket): void {
    this.stop();
    this.#socket = socket;
    // -1 keeps the first check from counting as silent.
    this.#bytesSeen = -1;
    this.#silentChecks = 0;
    this.#ticksSincePing = 0;
    this.#unansweredPings = 0;
    this.#unansweredChecks = 0;
    this.#isIdle = false;
    this.#check(socket);
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#socket = undefined;
  }

  /**
   * Records that the connection is in use, and resumes the frequent checks. Called for every
   * message, so it must be cheap.
   */
  recordUse(): void {
    this.#wasUsedSincePing = true;
    if (!this.#isIdle || this.#socket === undefined) return;
    this.#isIdle = false;
    this.#scheduleCheck(this.#socket);
  }

  #check(socket: Socket): void {
    const newBytes = socket.bytesRead - this.#bytesSeen;
    this.#bytesSeen = socket.bytesRead;
    this.#silentChecks = newBytes === 0 ? this.#silentChecks + 1 : 0;
    this.#unansweredChecks = this.#unansweredPings === 0 ? 0 : this.#unansweredChecks + 1;
    if (
      this.#silentChecks >= SILENT_CHECKS_MAX ||
      this.#unansweredChecks >= UNANSWERED_CHECKS_MAX
    ) {
      this.#onDead();
      return;
    }
    // The time since the last check.
    const elapsedTicks = this.#isIdle ? IDLE_CHECK_MS / TICK_MS : 1;
    this.#ticksSincePing += elapsedTicks;
    const isQuiet = newBytes < IDLE_BYTES_PER_TICK * elapsedTicks;
    if (this.#needsPing(isQuiet)) this.#ping(socket);
    // The checks stay frequent until every ping is answered.
    this.#isIdle = isQuiet && this.#unansweredPings === 0;
    this.#scheduleCheck(socket);
  }

  #needsPing(isQuiet: boolean): boolean {
    if (this.#silentChecks > 0 || this.#ticksSincePing >= PING_TICKS) return true;
    // A connection that was used must answer a ping before it may become idle.
    return isQuiet && this.#wasUsedSincePing;
  }

  #scheduleCheck(socket: Socket): void {
    clearTimeout(this.#timer);
    const paceMs = this.#isIdle ? IDLE_CHECK_MS : TICK_MS;
    this.#timer = setTimeout(() => this.#check(socket), untilNextCheck(performance.now(), paceMs));
  }

  #ping(socket: Socket): void {
    this.#ticksSincePing = 0;
    this.#wasUsedSincePing = false;
    this.#unansweredPings += 1;
    // `flush` of the NATS client sends a ping, and resolves when the pong arrives.
    this.#connection.flush().then(
      () => {
        if (socket !== this.#socket) return;
        this.#unansweredPings -= 1;
        this.#unansweredChecks = 0;
      },
      () => undefined,
    );
  }
}

/**
 * Time until the next multiple of `paceMs`, and at least half of `paceMs`. So the checks of all
 * connections of a process happen together, and wake it only once.
 */
function untilNextCheck(nowMs: number, paceMs: number): number {
  return (Math.round(nowMs / paceMs) + 1) * paceMs - nowMs;
}
