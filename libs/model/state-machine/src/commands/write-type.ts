/**
 * The interface that each kind of write implements in its own file. `commands/writes.ts` lists
 * them. All writes begin with the same fields, and each kind encodes the rest itself.
 */
import { type ByteReader, type ByteWriter, type Layout } from '@kvstore/std';
import type { DefinitionKinds } from '../features/definition-kinds.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import type { Outcome } from '../outcomes/outcome.ts';
import type { Write } from './write.ts';

export interface WriteType<Command extends Write> {
  /** Number on the wire. Never reused for another kind. */
  readonly number: number;
  /** The lowest feature level that can express this request. */
  requiredLevel(request: Omit<Command, 'digest'>): number;
  /**
   * An upper bound on the encoded size of both the request and its outcome (rejections excluded).
   * Used to keep a batch, and its outcomes, within one frame.
   */
  bytesMax(request: Omit<Command, 'digest'>): number;
  encode(writer: ByteWriter, request: Omit<Command, 'digest'>, level: number): void;
  /** Throws `DecodeError`. */
  decode(reader: ByteReader, origin: Origin, level: number): Command;
  /** Why the command is invalid. Undefined if it is valid. */
  invalidReason(command: Command, kinds: DefinitionKinds): string | undefined;
  /** Applies the command. Never throws, whatever the command contains. */
  apply(keyspace: Keyspace, command: Command): Outcome;
}

export type Origin = Pick<Write, 'principal' | 'namespace'>;

/**
 * The `encode` and `decode` of a write whose own part is `fields`. Such a write has no idempotency
 * key, and so needs no digest.
 */
export function declaredCodec<const Kind extends string, Fields extends object>(
  kind: Kind,
  fields: Layout<Fields>,
) {
  return {
    encode: (writer: ByteWriter, request: Fields): void => void fields.write(writer, request),
    decode: (reader: ByteReader, origin: Origin) => ({
      kind,
      ...origin,
      idempotencyKey: undefined,
      digest: 0,
      ...fields.read(reader),
    }),
  };
}
