/**
 * Keeps slow clients from using up the memory of all watches. A message keeps its memory until the
 * client has read it, even after its watch has ended. A connection's backlog is its unsent bytes:
 *
 *   below 16 KiB   not tracked
 *   up to 64 KiB   backed up: tracked, but needs no `Hold` (a reservation of watch memory)
 *   above that     backed up, and keeps the `Hold`s of its messages
 *
 * Invariant: while memory is short, a connection that stays backed up and reads less than 100 KB/s
 * is closed. The timeout starts at 3 s, plus 3 s for each 4 MiB of its backlog. Memory is short if
 * something waits for a `Hold`, or if the unreserved bytes of all connections exceed their own
 * limit.
 *
 * Many stalled clients could hold the memory one after another, each for the full timeout. So each
 * round of disconnects halves the timeout, until memory is no longer short.
 */
import type { WatchConnection } from '../watch-output.ts';
import type { Hold } from './memory-pool.ts';

/** A connection may have this many unsent bytes without a `Hold`. */
export const UNRESERVED_BACKLOG_BYTES_MAX = 64 * 1024;
/**
 * A connection counts as backed up, and is tracked here, once it has this many unsent bytes. A
 * connection with fewer never pauses a watch.
 */
const BACKED_UP_BYTES = 16 * 1024;
/** Shorter than the default request timeout, because a request may be waiting for this memory. */
const STALLED_MS_MAX = 3_000;
const STALLED_MS_MIN = 200;
/**
 * A backlog of this size doubles the timeout of its connection. Large messages need the extra time,
 * because a socket shows no progress within a single write.
 */
const BACKLOG_STEP_BYTES = 4 * 1024 * 1024;
/**
 * Reading this many bytes takes one millisecond off a client's stall time. So at 100 KB/s or more,
 * the stall time does not grow.
 */
const READ_BYTES_PER_MS = 100;
const SWEEP_MS = 25;

interface Backlog {
  readonly holds: Pick<Hold, 'release'>[];
  /**
   * How long the client has stalled. Each sweep adds `SWEEP_MS` instead of the elapsed time, so
   * that the gateway's own delays do not count against the client.
   */
  stalledMs: number;
  /** The unsent bytes at the last sweep. */
  unsentBytes: number;
}

export class Backlogs {
  readonly #unreservedBytesMax: number;
  readonly #isContended: () => boolean;
  readonly #backlogs = new Map<WatchConnection, Backlog>();
  #sweeper: NodeJS.Timeout | undefined;
  #stallTimeoutMs = STALLED_MS_MAX;
  disconnects = 0;

  /**
   * `bytesMax` limits the total of unsent bytes that have no reservation. `isContended` returns
   * whether anything is waiting for memory.
   */
  constructor(bytesMax: number, isContended: () => boolean) {
    this.#unreservedBytesMax = bytesMax;
    this.#isContended = isContended;
  }

  /**
   * Must be called after a write. Releases `hold` as soon as the connection has at most
   * `UNRESERVED_BACKLOG_BYTES_MAX` unsent bytes, which may be at once.
   */
  recordWrite(connection: WatchConnection, hold?: Pick<Hold, 'release'>): void {
    const { unsentBytes } = connection;
    if (unsentBytes < BACKED_UP_BYTES) return hold?.release();
    const backlog = this.#backlogs.get(connection) ?? { holds: [], stalledMs: 0, unsentBytes };
    this.#backlogs.set(connection, backlog);
    this.#sweeper ??= setInterval(() => this.#sweep(), SWEEP_MS).unref();
    if (unsentBytes <= UNRESERVED_BACKLOG_BYTES_MAX) hold?.release();
    else if (hold !== undefined) backlog.holds.push(hold);
  }

  /** Called when the client has read enough for its watches to continue. */
  onDrained(connection: WatchConnection): void {
    const backlog = this.#backlogs.get(connection);
    if (backlog === undefined) return;
    backlog.stalledMs = 0;
    if (connection.unsentBytes <= UNRESERVED_BACKLOG_BYTES_MAX) releaseHolds(backlog);
  }

  #sweep(): void {
    let unreservedBytes = 0;
    for (const [connection, backlog] of this.#backlogs) {
      const { unsentBytes } = connection;
      if (unsentBytes <= UNRESERVED_BACKLOG_BYTES_MAX) releaseHolds(backlog);
      if (unsentBytes < BACKED_UP_BYTES) this.#backlogs.delete(connection);
      unreservedBytes += Math.min(unsentBytes, UNRESERVED_BACKLOG_BYTES_MAX);
      updateStallTime(backlog, unsentBytes);
    }
    const isMemoryShort = unreservedBytes > this.#unreservedBytesMax || this.#isContended();
    if (isMemoryShort) this.#disconnectStalled();
    else this.#stallTimeoutMs = STALLED_MS_MAX;
    // Even without backlogs, keep sweeping until a sweep has restored the full timeout.
    if (this.#backlogs.size > 0 || this.#stallTimeoutMs < STALLED_MS_MAX) return;
    clearInterval(this.#sweeper);
    this.#sweeper = undefined;
  }

  #disconnectStalled(): void {
    // The whole round uses this value, so the timeout is halved only once, however many connections
    // are closed.
    const stallTimeoutMs = this.#stallTimeoutMs;
    for (const [connection, backlog] of this.#backlogs) {
      const connectionTimeoutMs = stallTimeoutMs * (1 + backlog.unsentBytes / BACKLOG_STEP_BYTES);
      if (backlog.stalledMs < connectionTimeoutMs) continue;
      this.#stallTimeoutMs = Math.max(STALLED_MS_MIN, stallTimeoutMs / 2);
      this.#backlogs.delete(connection);
      this.disconnects += 1;
      connection.disconnect();
      releaseHolds(backlog);
    }
  }
}

/** Adds the time of one sweep, less what the client has earned by reading since the last one. */
function updateStallTime(backlog: Backlog, unsentBytes: number): void {
  const readBytes = Math.max(0, backlog.unsentBytes - unsentBytes);
  backlog.stalledMs = Math.max(0, backlog.stalledMs + SWEEP_MS - readBytes / READ_BYTES_PER_MS);
  backlog.unsentBytes = unsentBytes;
}

function releaseHolds({ holds }: Backlog): void {
  for (const hold of holds.splice(0)) hold.release();
}
