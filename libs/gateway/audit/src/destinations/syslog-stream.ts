/**
 * Sends frames to a syslog server over TCP or TLS, reconnecting as needed.
 *
 * A server refuses a client by closing a connection that looked established: in TLS 1.3 it checks
 * the client certificate after the client has finished its handshake, and rsyslog checks names
 * later still. A server never confirms that it has accepted a client. So the frames (syslog
 * messages) of a successful write may still be lost, and may have to be sent again.
 *
 * Invariants
 *   1. The frames of successful writes are kept until their connection has carried more than socket
 *      buffers hold (`PROOF_BYTES`), or has closed without a sign of refusal.
 *   2. A new connection sends the kept frames first, in their order.
 *   3. If a connection breaks and its frames are not resent, `onInterrupted` reports it.
 *
 * A connection goes through three stages:
 *   probation   Its first write succeeds only if the connection then stays open for a while. So an
 *               immediate refusal fails the write, and any administrative change that waits for it.
 *   unproven    Writes succeed at once, and their frames are kept. A refusal now comes too late to
 *               fail those writes, and is reported through `onRefused` and `refusal`.
 *   proven      More than `PROOF_BYTES` were sent. Frames are no longer kept.
 */
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { crash } from '@kvstore/std';
import { REFUSAL_AGE_MS_MAX, SyslogConnection, type ClockAndTimers } from './syslog-connection.ts';

/**
 * How long a new connection must stay open before its first write succeeds. An administrative
 * change or a shutdown waits only one second for its record, so `usual` is well below that.
 * `afterRefusal` is not, and applies only until a probation succeeds again.
 */
const PROBATION_MS = { usual: 400, afterRefusal: 3_000 } as const;
/**
 * More than the socket buffers of both sides can hold, so sending this much proves that the server
 * is reading.
 */
const PROOF_BYTES = 16 * 1024 * 1024;

export class SyslogStream {
  /**
   * Called after a suspected refusal of an unproven connection. The listener should schedule
   * another `write`, because only a write reconnects and resends the kept frames.
   */
  onRefused: (() => void) | undefined;
  /** Called when a connection has ended whose last frames may be lost, and are not resent. */
  onInterrupted: (() => void) | undefined;
  readonly #dial: () => Socket;
  readonly #time: ClockAndTimers;
  #connection: SyslogConnection | undefined;
  #stage: 'probation' | 'unproven' | 'proven' = 'probation';
  #keptFrames = '';
  /** Settles when a new connection has written the kept frames. */
  #keptFramesResent = Promise.resolve();
  /** Set by a failed probation or a TLS alert. Cleared when a probation succeeds. */
  #needsLongProbation = false;
  /**
   * A suspected refusal of a connection that had passed its probation. The getter `refusal` returns
   * `reason` until a later connection has stayed open for `untilAgeMs`.
   */
  #suspectedRefusal: { readonly reason: string; readonly untilAgeMs: number } | undefined;

  constructor(dial: () => Socket, time: ClockAndTimers) {
    this.#dial = dial;
    this.#time = time;
  }

  /**
   * Describes a suspected refusal that came after writes had succeeded, so that their frames may
   * not have arrived. Undefined if there is no such suspicion.
   */
  get refusal(): string | undefined {
    if (this.#suspectedRefusal === undefined) return undefined;
    const { reason, untilAgeMs } = this.#suspectedRefusal;
    const ageMs = this.#stage === 'probation' ? 0 : (this.#connection?.ageMs ?? 0);
    return ageMs > untilAgeMs ? undefined : reason;
  }

  /**
   * Must not be called concurrently. If a call fails, its frames are not kept here: the caller must
   * pass them again.
   */
  async write(frames: string, signal: AbortSignal): Promise<void> {
    // Let `#onClosed` finish with a closing connection before a new one is opened.
    if (this.#connection?.isOpen === false) await this.#connection.closed;
    signal.throwIfAborted();
    const connection = this.#connection ?? (await this.#connect(signal));
    if (this.#stage === 'probation') await this.#writeDuringProbation(connection, frames, signal);
    else await connection.closeOnAbort(signal, connection.write(frames));
    if (!connection.isOpen) throw new Error('it has closed the connection');
    if (this.#stage === 'proven') return;
    this.#keptFrames += frames;
    this.#stage = this.#keptFrames.length > PROOF_BYTES ? 'proven' : 'unproven';
    if (this.#stage === 'proven') this.#discardKeptFrames();
  }

  close(): void {
    this.onRefused = undefined;
    this.onInterrupted = undefined;
    this.#connection?.close();
  }

  async #connect(signal: AbortSignal): Promise<SyslogConnection> {
    const connection = new SyslogConnection(this.#dial(), this.#time);
    this.#connection = connection;
    this.#stage = 'probation';
    connection.closed.then(() => this.#onClosed(connection)).catch(crash);
    await connection.closeOnAbort(signal, connection.waitUntilConnected());
    if (this.#keptFrames !== '') this.#keptFramesResent = connection.write(this.#keptFrames);
    return connection;
  }

  async #writeDuringProbation(
    connection: SyslogConnection,
    frames: string,
    signal: AbortSignal,
  ): Promise<void> {
    // An abort leaves the connection open here, because on a slow link resending the kept frames
    // can outlast several calls of `write`.
    await Promise.race([this.#keptFramesResent, once(signal, 'abort')]);
    signal.throwIfAborted();
    await connection.closeOnAbort(signal, connection.write(frames));
    const probationMs = this.#needsLongProbation ? PROBATION_MS.afterRefusal : PROBATION_MS.usual;
    const hasStayedOpen = await connection.staysOpenFor(probationMs);
    this.#needsLongProbation = !hasStayedOpen;
    if (!hasStayedOpen) throw new Error(connection.refusalReason);
  }

  #onClosed(connection: SyslogConnection): void {
    this.#connection = undefined;
    this.#needsLongProbation ||= connection.hasTlsAlert;
    // During probation the write itself fails.
    if (this.#stage === 'probation') return;
    if (this.#stage === 'proven' || !connection.mayBeRefused) {
      if (connection.mayHaveLostFrames) this.onInterrupted?.();
      return this.#discardKeptFrames();
    }
    // Report the refusal until a new connection has lasted twice as long as this one. That time is
    // capped at the age after which an orderly close no longer suggests a refusal.
    const untilAgeMs = Math.min(2 * connection.ageMs, REFUSAL_AGE_MS_MAX.close);
    this.#suspectedRefusal = { reason: connection.refusalReason, untilAgeMs };
    this.onRefused?.();
  }

  #discardKeptFrames(): void {
    this.#keptFrames = '';
    this.#suspectedRefusal = undefined;
  }
}
