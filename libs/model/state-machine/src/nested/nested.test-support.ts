/** For tests: the parts of nested transactions, and a machine that takes commands and queries through their encodings. */
import { assert, ByteWriter, encodeUtf8 } from '@kvstore/std';
import { commandBytesMax, decodeCommand, encodeCommand } from '../commands/command-codec.ts';
import type { EncodableCommand } from '../commands/command.ts';
import { applied, TestMachine, write } from '../machine.test-support.ts';
import type { Outcome } from '../outcomes/outcome.ts';
import {
  decodeQuery,
  decodeResult,
  encodeQuery,
  type Query,
  type ResultOf,
} from '../queries/query.ts';
import type { Unreadable } from '../queries/read-point.ts';
import type { UploadReference } from '../uploads/uploaded-values.ts';
import type { Branch, NestedDelete, NestedOperation, NestedPut, Span } from './branch.ts';
import type { NestedTransactionCommand } from './nested-transaction.ts';

export function span(key: string, end?: string): Span {
  return { key: encodeUtf8(key), end: end === undefined ? undefined : encodeUtf8(end) };
}

export function putOf(key: string, value: string, more: Partial<NestedPut> = {}): NestedPut {
  const flags = { keepsValue: false, keepsLease: false, withPrevious: false };
  return {
    kind: 'put',
    key: encodeUtf8(key),
    value: encodeUtf8(value),
    lease: 0n,
    ...flags,
    ...more,
  };
}

export function deleteOf(key: string, end?: string): NestedDelete {
  return { kind: 'delete', ...span(key, end), withPrevious: false };
}

export function nested(
  success: readonly NestedOperation[],
  more: Partial<NestedTransactionCommand | Branch> = {},
): NestedTransactionCommand {
  return { kind: 'nested-transaction', ...write, compares: [], success, failure: [], ...more };
}

/** Log time begins at 1,000. */
export class WireMachine extends TestMachine {
  #session = 0;
  #batchNo = 0;

  constructor(level?: number) {
    super();
    this.raise(level);
    this.#session = this.register(1e13, { stamp: 1_000 });
  }

  do(command: EncodableCommand): Outcome {
    const writer = new ByteWriter();
    encodeCommand(writer, command);
    assert(writer.length <= commandBytesMax(command), 'a command is larger than its bound');
    const batchNo = ++this.#batchNo;
    const commands = [decodeCommand(writer.finish())];
    const batch = { session: this.#session, batchNo, doneBelow: batchNo, commands };
    return applied(this.entry([batch]))[0] as Outcome;
  }

  ask<Asked extends Query>(query: Asked, isTimeUp = false): ResultOf<Asked> | Unreadable {
    const bytes = this.machine.query(decodeQuery(encodeQuery(query)), () => isTimeUp);
    return decodeResult<Asked>(query.kind, bytes);
  }

  uploaded(...chunks: readonly string[]): UploadReference {
    const bytes = chunks.join('').length;
    return { chunks: { upload: this.upload(chunks), count: chunks.length, bytes }, checksum: 7 };
  }
}
