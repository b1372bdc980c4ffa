/**
 * Commands for a gateway's session: registration and keep-alive.
 *
 *   register-session: u64 ttl ms         from level 2 on: · u16 the feature level that the gateway knows
 *   keep-alive:       nothing
 */
import type { ByteReader, ByteWriter } from '@kvstore/std';

/**
 * Opens a session. The state machine assigns the session's id (`ids.ts`), and records the session
 * in `session-table.ts`.
 */
export interface RegisterSessionCommand {
  readonly kind: 'register-session';
  readonly ttlMs: number;
  /**
   * Feature level that the gateway knows. Defaults to 1. If the state's level is higher, the
   * gateway could not read everything, and gets no session.
   */
  readonly knows?: number;
}

/**
 * Extends the batch's session. Its batch also tells storages which outcomes the gateway has
 * received (`Batch.doneBelow`).
 */
export interface KeepAliveCommand {
  readonly kind: 'keep-alive';
}

export function encodeRegistration(
  writer: ByteWriter,
  { ttlMs, knows }: RegisterSessionCommand,
): void {
  writer.u64(ttlMs);
  if (knows !== undefined) writer.u16(knows);
}

export function decodeRegistration(reader: ByteReader, level: number): RegisterSessionCommand {
  const ttlMs = reader.u64();
  if (level < 2) return { kind: 'register-session', ttlMs };
  return { kind: 'register-session', ttlMs, knows: reader.u16() };
}
