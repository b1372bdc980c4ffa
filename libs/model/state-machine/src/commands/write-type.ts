/**
 * The interface that each kind of write implements in its own file. `commands/writes.ts` lists
 * them. All writes begin with the same fields, the others belong to the kind.
 */
import type { ByteReader, ByteWriter } from '@kvstore/std';
import type { DefinitionKinds } from '../definition-kinds.ts';
import type { Keyspace } from '../keyspace.ts';
import type { Outcome } from '../outcome.ts';
import type { Write } from './write.ts';

export interface WriteType<Command extends Write> {
  /** Number on the wire. Never reused for another kind. */
  readonly number: number;
  /** The lowest feature level that can express this request. */
  level(request: Omit<Command, 'digest'>): number;
  /**
   * Upper bound for the size of the encoded request and of its outcome, except a rejection. So
   * batches of both fit a frame.
   */
  bytesMax(request: Omit<Command, 'digest'>): number;
  encode(writer: ByteWriter, request: Omit<Command, 'digest'>, level: number): void;
  /** Throws `DecodeError`. */
  decode(reader: ByteReader, origin: Origin, level: number): Command;
  /** Why the command is invalid. Undefined if it is valid. */
  invalidReason(command: Command, kinds: DefinitionKinds): string | undefined;
  /** Carries the command out. Never throws because of its content. */
  apply(keyspace: Keyspace, command: Command): Outcome;
}

export type Origin = Pick<Write, 'principal' | 'namespace'>;
