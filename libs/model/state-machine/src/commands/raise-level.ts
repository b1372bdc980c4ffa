/**
 * Raises the feature level of the state, forever. The command itself is encoded at the new level,
 * so a storage that does not know that level stops here instead of applying later entries
 * differently.
 *
 *   u16 sessions (0xffff: any) × u64 session
 */
import type { ByteReader, ByteWriter } from '@kvstore/std';

const ANY = 0xffff;

export interface RaiseLevelCommand {
  readonly kind: 'raise-level';
  readonly level: number;
  /**
   * Sessions of gateways that know the new level. If any other session is alive, the level does not
   * rise. `any` skips this check, for when no other gateway can exist.
   */
  readonly sessions: readonly number[] | 'any';
}

export function encodeRaise(writer: ByteWriter, { sessions }: RaiseLevelCommand): void {
  writer.u16(sessions === 'any' ? ANY : sessions.length);
  if (sessions !== 'any') for (const session of sessions) writer.u64(session);
}

export function decodeRaise(reader: ByteReader, level: number): RaiseLevelCommand {
  const count = reader.u16();
  const sessions = count === ANY ? 'any' : reader.list(count, () => reader.u64());
  return { kind: 'raise-level', level, sessions };
}
