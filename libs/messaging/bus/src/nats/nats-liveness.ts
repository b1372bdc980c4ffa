/**
 * Detects a dead connection to a nats-server, by monitoring incoming bytes. A check (a tick) runs
 * every 500 ms. If hardly anything arrives and the connection is not used, checks run only every
 * 5 s, so that an idle process can sleep.
 *
 * A ping is sent if nothing arrived since the last check, and every 2 s in any case. The connection
 * counts as dead in two cases:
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

const TICK_MS = 500;
const IDLE_TICK_MS = 5_000;
/**
 * Traffic threshold for idleness: above the heartbeat and status traffic of an idle cluster, and
 * below that of a busy cluster.
 */
const IDLE_BYTES_PER_TICK = 1_024;
const SILENT_TICKS_MAX = 2;
const PING_TICKS = 4;
const UNANSWERED_TICKS_MAX = 8;

export class Liveness {
  readonly #connection: NatsConnection;
  readonly #onDead: () => void;
  #socket: Socket | undefined;
  #bytesSeen = 0;
  /** Consecutive checks that have found no new byte. */
  #silentTicks = 0;
  #ticksSincePing = 0;
  #unansweredPings = 0;
  /** Checks that have found a ping unanswered since the last pong. */
  #unansweredTicks = 0;
  #timer: NodeJS.Timeout | undefined;
  /** True while checks run only every `IDLE_TICK_MS`. */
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
    this.#silentTicks = 0;
    this.#ticksSincePing = 0;
    this.#unansweredPings = 0;
    this.#unansweredTicks = 0;
    this.#isIdle = false;
    this.#tick(socket);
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

  #tick(socket: Socket): void {
    const newBytes = socket.bytesRead - this.#bytesSeen;
    this.#bytesSeen = socket.bytesRead;
    this.#silentTicks = newBytes === 0 ? this.#silentTicks + 1 : 0;
    this.#unansweredTicks = this.#unansweredPings === 0 ? 0 : this.#unansweredTicks + 1;
    if (this.#silentTicks >= SILENT_TICKS_MAX || this.#unansweredTicks >= UNANSWERED_TICKS_MAX) {
      this.#onDead();
      return;
    }
    // The time since the last check, in units of `TICK_MS`.
    const elapsedTicks = this.#isIdle ? IDLE_TICK_MS / TICK_MS : 1;
    this.#ticksSincePing += elapsedTicks;
    const isQuiet = newBytes < IDLE_BYTES_PER_TICK * elapsedTicks;
    if (this.#needsPing(isQuiet)) this.#ping(socket);
    // The checks stay frequent until every ping is answered.
    this.#isIdle = isQuiet && this.#unansweredPings === 0;
    this.#scheduleCheck(socket);
  }

  #needsPing(isQuiet: boolean): boolean {
    if (this.#silentTicks > 0 || this.#ticksSincePing >= PING_TICKS) return true;
    // A connection that was used must answer a ping before it may become idle.
    return isQuiet && this.#wasUsedSincePing;
  }

  #scheduleCheck(socket: Socket): void {
    clearTimeout(this.#timer);
    const tickMs = this.#isIdle ? IDLE_TICK_MS : TICK_MS;
    this.#timer = setTimeout(() => this.#tick(socket), untilNextTick(performance.now(), tickMs));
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
        this.#unansweredTicks = 0;
      },
      () => undefined,
    );
  }
}

/**
 * Time until the next multiple of `tickMs`, and at least half of `tickMs`. So the checks of all
 * connections of a process happen together, and wake it only once.
 */
function untilNextTick(nowMs: number, tickMs: number): number {
  return (Math.round(nowMs / tickMs) + 1) * tickMs - nowMs;
}
