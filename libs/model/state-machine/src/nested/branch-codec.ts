/**
 * The wire format of a nested transaction. A branch is an if-then-else: a list of comparisons, the
 * operations to run if all of them hold, and the operations to run otherwise. `[8: x]` means that x
 * is present if the flag with the value 8 is set (see `PutFlag`).
 *
 *   branch:    u16 count × compare · u16 count × operation (then) · u16 count × operation (else)
 *   span:      u16+key · u8 is a range · [u16+end]
 *   compare:   span · u8 target · u8 relation · operand
 *   operand:   u32+bytes for a value, i64 for a lease, u8 sign · u64 magnitude for other targets
 *   operation: u8 kind, followed by the fields of that kind:
 *     put      u16+key · u8 flags · [8: i64 lease] · u32+value · [16: uploaded]
 *     delete   span · u8 with previous
 *     range    span · u64 revision · u8 with values
 *     branch   a nested branch, as above
 *   uploaded:  u64 bytes · u32 chunks · u32 checksum, of a value that was uploaded beforehand
 *
 * The `read…` functions throw `DecodeError`. The keys and values that they return are views of the
 * input.
 */
import { type ByteReader, type ByteWriter, DecodeError } from '@kvstore/std';
import { readInteger, readKey, writeInteger } from '../commands/wire-fields.ts';
import { RELATIONS } from '../keys/compare.ts';
import { type UploadReader, writeUploaded } from '../uploads/uploaded-values.ts';
import { readWideId, nonZeroId, writeWideId } from '../leases/wide-ids.ts';
import {
  type Branch,
  NestedLimits,
  type NestedOperation,
  type NestedPut,
  type Span,
  type SpanCompare,
} from './branch.ts';

const TARGETS = ['version', 'create-revision', 'mod-revision', 'lease', 'value'] as const;
const KINDS = ['put', 'delete', 'range', 'branch'] as const;
const PutFlag = { keepsValue: 1, keepsLease: 2, withPrevious: 4, lease: 8, uploaded: 16 } as const;
const ALL_PUT_FLAGS = 31;

export function writeBranch(writer: ByteWriter, { compares, success, failure }: Branch): void {
  writer.u16(compares.length);
  for (const compare of compares) writeCompare(writer, compare);
  writeOperations(writer, success);
  writeOperations(writer, failure);
}

function writeSpan(writer: ByteWriter, { key, end }: Span): ByteWriter {
  writer.bytes16(key);
  return end === undefined ? writer.u8(0) : writer.u8(1).bytes16(end);
}

function writeCompare(writer: ByteWriter, compare: SpanCompare): void {
  const { target, relation, operand } = compare;
  writeSpan(writer, compare).u8(TARGETS.indexOf(target)).u8(RELATIONS.indexOf(relation));
  if (typeof operand === 'number') writeInteger(writer, operand);
  else if (typeof operand === 'bigint') writeWideId(writer, operand);
  else writer.bytes32(operand);
}

function writeOperations(writer: ByteWriter, operations: readonly NestedOperation[]): void {
  writer.u16(operations.length);
  for (const each of operations) {
    writer.u8(KINDS.indexOf(each.kind));
    if (each.kind === 'put') writePut(writer, each);
    else if (each.kind === 'branch') writeBranch(writer, each);
    else if (each.kind === 'delete') writeSpan(writer, each).u8(Number(each.withPrevious));
    else writeSpan(writer, each).u64(each.revision).u8(Number(each.withValues));
  }
}

function writePut(writer: ByteWriter, put: NestedPut): void {
  const { key, value, lease, uploaded } = put;
  const flags =
    (put.keepsValue ? PutFlag.keepsValue : 0) |
    (put.keepsLease ? PutFlag.keepsLease : 0) |
    (put.withPrevious ? PutFlag.withPrevious : 0) |
    (lease === 0n ? 0 : PutFlag.lease) |
    (uploaded === undefined ? 0 : PutFlag.uploaded);
  writer.bytes16(key).u8(flags);
  if (lease !== 0n) writeWideId(writer, lease);
  writer.bytes32(value);
  if (uploaded !== undefined) writeUploaded(writer, uploaded);
}

export function readBranch(reader: ByteReader, uploads: UploadReader, depth = 1): Branch {
  if (depth > NestedLimits.depthMax) throw new DecodeError('a transaction is nested too deeply');
  const read = (): NestedOperation => readOperation(reader, uploads, depth);
  const compares = reader.list(reader.u16(), readCompare);
  const success = reader.list(reader.u16(), read);
  return { compares, success, failure: reader.list(reader.u16(), read) };
}

function readSpan(reader: ByteReader): Span {
  return { key: reader.bytes16(), end: reader.flag() ? reader.bytes16() : undefined };
}

function readCompare(reader: ByteReader): SpanCompare {
  const { key, end } = readSpan(reader);
  const target = TARGETS[reader.u8()];
  const relation = RELATIONS[reader.u8()];
  if (target === undefined || relation === undefined) throw new DecodeError('unknown comparison');
  if (target === 'value') return { key, end, relation, target, operand: reader.bytes32() };
  if (target === 'lease') return { key, end, relation, target, operand: readWideId(reader) };
  return { key, end, relation, target, operand: readInteger(reader) };
}

function readOperation(reader: ByteReader, uploads: UploadReader, depth: number): NestedOperation {
  const kind = KINDS[reader.u8()];
  if (kind === undefined) throw new DecodeError('unknown kind of operation');
  if (kind === 'put') return readPut(reader, uploads);
  if (kind === 'branch') return { kind, ...readBranch(reader, uploads, depth + 1) };
  const { key, end } = readSpan(reader);
  if (kind === 'delete') return { kind, key, end, withPrevious: reader.flag() };
  return { kind, key, end, revision: reader.u64(), withValues: reader.flag() };
}

function readPut(reader: ByteReader, uploads: UploadReader): NestedPut {
  const key = readKey(reader);
  const flags = reader.u8();
  if (flags > ALL_PUT_FLAGS) throw new DecodeError('unknown flags of a put');
  const put: NestedPut = {
    kind: 'put',
    key,
    lease: (flags & PutFlag.lease) === 0 ? 0n : nonZeroId(readWideId(reader)),
    value: reader.bytes32(),
    keepsValue: (flags & PutFlag.keepsValue) !== 0,
    keepsLease: (flags & PutFlag.keepsLease) !== 0,
    withPrevious: (flags & PutFlag.withPrevious) !== 0,
  };
  // `uploads` wraps the same `reader`. `next` reads the `uploaded` fields, and pairs them with the
  // command's next upload id.
  return (flags & PutFlag.uploaded) === 0 ? put : { ...put, uploaded: uploads.next() };
}
