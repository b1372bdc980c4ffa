/**
 * The TCP or TLS connection to a syslog server. It connects again after it has ended.
 *
 * A server refuses a client by closing a connection that looked established: in TLS 1.3 it checks the
 * client certificate after the client has finished its handshake, and rsyslog checks names later still.
 * It never says that it has accepted one.
 *
 * Invariant: the first write of a connection succeeds only if the connection outlasts a probation period after it.
 */
import { once } from 'node:events';
import type { Socket } from 'node:net';

/** Added to the time that connecting took. `usual` leaves an administrative change time to be recorded. */
const PROBATION_MS = { usual: 400, afterRefusal: 3_000 } as const;
const KEEP_ALIVE_MS = 10_000;

export class SyslogStream {
  readonly #dial: () => Socket;
  #socket: Socket | undefined;
  /** Why it matters: among many retries, one refusal would come too late for the usual probation. */
  #wasRefused = false;

  constructor(dial: () => Socket) {
    this.#dial = dial;
  }

  async write(frames: string, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const abort = (): void => void this.#socket?.destroy(signal.reason as Error);
    signal.addEventListener('abort', abort);
    try {
      if (this.#socket?.writable === true) await writeTo(this.#socket, frames);
      else await this.#connectAndWrite(frames);
    } finally {
      signal.removeEventListener('abort', abort);
    }
  }

  close(): void {
    this.#socket?.destroy();
  }

  async #connectAndWrite(frames: string): Promise<void> {
    this.close();
    const startMs = performance.now();
    const socket = (this.#socket = this.#dial());
    const hasTls = 'encrypted' in socket;
    let alert: string | undefined;
    socket.on('error', ({ code }: NodeJS.ErrnoException) => {
      if (String(code).includes('_ALERT_')) [alert, this.#wasRefused] = [code, true];
      socket.destroy();
    });
    // It is read only to notice its end.
    socket.setKeepAlive(true, KEEP_ALIVE_MS).resume();
    await once(socket, hasTls ? 'secureConnect' : 'connect');
    const connectMs = performance.now() - startMs;
    const probationMs = this.#wasRefused ? PROBATION_MS.afterRefusal : PROBATION_MS.usual;
    await new Promise((resolve) => socket.write(frames, 'latin1', resolve));
    this.#wasRefused = await endsWithin(socket, connectMs + probationMs);
    if (!this.#wasRefused) return;
    const cause = alert === undefined ? '' : ` (${alert})`;
    const check = hasTls ? 'the certificate in cert_file' : 'this sender without TLS';
    throw new Error(`it has closed the new connection${cause}: check that it accepts ${check}`);
  }
}

async function writeTo(socket: Socket, frames: string): Promise<void> {
  await new Promise((resolve) => socket.write(frames, 'latin1', resolve));
  if (socket.destroyed) throw socket.errored ?? new Error('it has closed the connection');
}

async function endsWithin(socket: Socket, ms: number): Promise<boolean> {
  if (socket.destroyed) return true;
  const { promise, resolve } = Promise.withResolvers<void>();
  socket.once('close', () => resolve());
  // Why the immediate: after a stall of this process, timers run before the socket is polled.
  const timer = setTimeout(() => setImmediate(resolve), ms);
  await promise;
  clearTimeout(timer);
  return socket.destroyed || socket.readableEnded;
}
