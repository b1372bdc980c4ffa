/**
 * Encodes and decodes command outcomes. The same bytes are stored in the session table, sent by
 * replicas, and decoded by gateways.
 *
 * A field without a type is a u64. For `integer`, see `writeInteger`. A wide id is the 64-bit lease
 * id of etcd's API. `outcome.ts` explains the fields, and declares the outcomes that are missing
 * here.
 *
 *   batch:      u8 kind · [u32 outcomes × outcome · [heavy]], which only the kind `applied` has
 *   heavy:      u32 position · u8 has rivals
 *   attributes: version · create revision · created · updated · expires (0: never)
 *   outcome:    u8 kind · the fields of that kind:
 *     put                 u64 revision · attributes
 *     deleted             u64 revision · u8 existed
 *     rejected            u8 code · u64 revision · u64 actual mod revision · u64 actual version
 *                         · u16+detail
 *     leased              u64 lease · u64 ttl ms · u64 expires
 *     leased, wide        the same · i64 wide id · u64 revision
 *     transaction         u64 revision · u8 succeeded
 *                         · u16 failed compares × (u16 place · u64 mod revision · u64 version)
 *                         · u16 results × result
 *     nested              u64 revision before · u64 log time · u64 revision
 *                         · u16 branches × (u8 succeeded) · u16 deletes × (u32 key count)
 *   result:     u8 kind · the fields of that kind:
 *     put                 attributes
 *     deleted             u8 existed
 *     got                 u64 mod revision
 *     got, with record    u64 mod revision · u32+stored record
 *     added               integer · attributes
 */
import {
  assertNever,
  ByteReader,
  ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  logTimeMs,
  revision,
} from '@kvstore/std';
import { readInteger, writeInteger } from '../commands/wire-fields.ts';
import {
  type BatchOutcome,
  DECLARED_OUTCOME,
  type HeavyCommand,
  type LeasedOutcome,
  type NestedOutcome,
  type OperationResult,
  type Outcome,
  OutcomeKind,
  RejectCode,
  type TransactionOutcome,
  type WrittenAttributes,
} from './outcome.ts';
import { readWideId, writeWideId } from '../leases/wide-ids.ts';

const BatchKind = { applied: 1, sessionExpired: 2, stale: 3, windowExceeded: 4 } as const;
const ResultKind = { put: 1, deleted: 2, got: 3, added: 4, gotRecord: 5 } as const;

export const SESSION_EXPIRED: Uint8Array = Uint8Array.of(BatchKind.sessionExpired);
export const STALE: Uint8Array = Uint8Array.of(BatchKind.stale);
export const WINDOW_EXCEEDED: Uint8Array = Uint8Array.of(BatchKind.windowExceeded);

/** Begins an applied batch in `writer`. `encodeOutcome` must be called `count` times afterwards. */
export function beginApplied(writer: ByteWriter, count: number): void {
  writer.u8(BatchKind.applied).u32(count);
}

/** May follow the last outcome of an applied batch. */
export function encodeHeavyCommand(writer: ByteWriter, heavy: HeavyCommand): void {
  writer.u32(heavy.position).u8(Number(heavy.hasRivals));
}

export function encodeOutcome(writer: ByteWriter, outcome: Outcome): void {
  switch (outcome.kind) {
    case 'put':
      writeKeyAttributes(writer.u8(OutcomeKind.put).u64(outcome.revision), outcome);
      return;
    case 'deleted':
      writer
        .u8(OutcomeKind.deleted)
        .u64(outcome.revision)
        .u8(outcome.existed ? 1 : 0);
      return;
    case 'rejected':
      writer.u8(OutcomeKind.rejected).u8(outcome.code).u64(outcome.revision);
      writer.u64(outcome.actualModRevision).u64(outcome.actualVersion);
      writer.bytes16(encodeUtf8(outcome.detail));
      return;
    case 'transaction':
      writeTransaction(writer.u8(OutcomeKind.transaction), outcome);
      return;
    case 'nested':
      writeNested(writer.u8(OutcomeKind.nested), outcome);
      return;
    case 'leased':
      writeLeased(writer, outcome);
      return;
    default:
      DECLARED_OUTCOME.write(writer, outcome);
  }
}

function writeKeyAttributes(writer: ByteWriter, written: WrittenAttributes): void {
  writer.u64(written.version).u64(written.createRevision);
  writer
    .u64(written.createdAt)
    .u64(written.updatedAt)
    .u64(written.expiresAt ?? 0);
}

/**
 * Encodes the outcome of a nested transaction. `before` is the state that its comparisons saw.
 * `branches` says, for each transaction that ran, whether its comparisons held. `deleted` has the
 * number of deleted keys for each delete that ran.
 */
function writeNested(writer: ByteWriter, outcome: NestedOutcome): void {
  const { before, branches, deleted } = outcome;
  writer.u64(before.revision).u64(before.logTime).u64(outcome.revision).u16(branches.length);
  for (const succeeded of branches) writer.u8(succeeded ? 1 : 0);
  writer.u16(deleted.length);
  for (const keyCount of deleted) writer.u32(keyCount);
}

/** `wide` is set if the command named the lease by a wide id, the 64-bit lease id of etcd's API. */
function writeLeased(writer: ByteWriter, { lease, ttlMs, expiresAt, wide }: LeasedOutcome): void {
  writer.u8(wide === undefined ? OutcomeKind.leased : OutcomeKind.leasedWide);
  writer.u64(lease).u64(ttlMs).u64(expiresAt);
  if (wide !== undefined) writeWideId(writer, wide.id).u64(wide.revision);
}

/**
 * `outcome.failed` lists the comparisons that did not hold. `place` is the position of a comparison
 * in the request, from 0.
 */
function writeTransaction(writer: ByteWriter, outcome: TransactionOutcome): void {
  writer.u64(outcome.revision).u8(outcome.succeeded ? 1 : 0);
  writer.u16(outcome.failed.length);
  for (const { place, modRevision, version } of outcome.failed) {
    writer.u16(place).u64(modRevision).u64(version);
  }
  writer.u16(outcome.results.length);
  for (const result of outcome.results) writeResult(writer, result);
}

function writeResult(writer: ByteWriter, result: OperationResult): void {
  switch (result.kind) {
    case 'put':
      writeKeyAttributes(writer.u8(ResultKind.put), result);
      return;
    case 'deleted':
      writer.u8(ResultKind.deleted).u8(result.existed ? 1 : 0);
      return;
    case 'got':
      if (result.record === undefined) writer.u8(ResultKind.got).u64(result.modRevision);
      else writer.u8(ResultKind.gotRecord).u64(result.modRevision).bytes32(result.record);
      return;
    case 'added':
      writeKeyAttributes(writeInteger(writer.u8(ResultKind.added), result.value), result);
      return;
    default:
      assertNever(result);
  }
}

export function encodeOutcomes(outcome: BatchOutcome): Uint8Array {
  switch (outcome.kind) {
    case 'applied': {
      const writer = new ByteWriter();
      beginApplied(writer, outcome.outcomes.length);
      for (const each of outcome.outcomes) encodeOutcome(writer, each);
      if (outcome.heavy !== undefined) encodeHeavyCommand(writer, outcome.heavy);
      return writer.finish();
    }
    case 'session-expired':
      return SESSION_EXPIRED;
    case 'stale':
      return STALE;
    case 'window-exceeded':
      return WINDOW_EXCEEDED;
    default:
      return assertNever(outcome);
  }
}

/** Throws `DecodeError`. */
export function decodeOutcomes(bytes: Uint8Array): BatchOutcome {
  const reader = new ByteReader(bytes);
  const outcome = decodeBatchOutcome(reader);
  reader.end();
  return outcome;
}

function decodeBatchOutcome(reader: ByteReader): BatchOutcome {
  const kind = reader.u8();
  switch (kind) {
    case BatchKind.applied: {
      const outcomes = reader.list(reader.u32(), decodeOutcome);
      if (reader.remaining === 0) return { kind: 'applied', outcomes };
      const heavy = { position: reader.u32(), hasRivals: reader.flag() };
      return { kind: 'applied', outcomes, heavy };
    }
    case BatchKind.sessionExpired:
      return { kind: 'session-expired' };
    case BatchKind.stale:
      return { kind: 'stale' };
    case BatchKind.windowExceeded:
      return { kind: 'window-exceeded' };
    default:
      throw new DecodeError(`unknown batch outcome ${kind}`);
  }
}

function decodeOutcome(reader: ByteReader): Outcome {
  const kind = reader.u8();
  switch (kind) {
    case OutcomeKind.put:
      return readPut(reader);
    case OutcomeKind.deleted:
      return { kind: 'deleted', revision: revision(reader.u64()), existed: reader.flag() };
    case OutcomeKind.rejected:
      return {
        kind: 'rejected',
        code: rejectCode(reader.u8()),
        revision: revision(reader.u64()),
        actualModRevision: revision(reader.u64()),
        actualVersion: reader.u64(),
        detail: decodeUtf8(reader.bytes16()),
      };
    case OutcomeKind.transaction:
      return readTransaction(reader);
    case OutcomeKind.nested:
      return readNested(reader);
    case OutcomeKind.leased:
      return readLeased(reader);
    case OutcomeKind.leasedWide:
      return {
        ...readLeased(reader),
        wide: { id: readWideId(reader), revision: revision(reader.u64()) },
      };
    default:
      return DECLARED_OUTCOME.readVariant(reader, kind);
  }
}

function readPut(reader: ByteReader): Outcome {
  const outcomeRevision = revision(reader.u64());
  const { kind, version, createRevision, createdAt, updatedAt, expiresAt } =
    readAttributesAsPut(reader);
  return {
    kind,
    revision: outcomeRevision,
    version,
    createRevision,
    createdAt,
    updatedAt,
    expiresAt,
  };
}

function readAttributesAsPut(reader: ByteReader): Extract<OperationResult, { kind: 'put' }> {
  const version = reader.u64();
  const createRevision = revision(reader.u64());
  const createdAt = logTimeMs(reader.u64());
  const updatedAt = logTimeMs(reader.u64());
  const expiresAt = reader.u64();
  return {
    kind: 'put',
    version,
    createRevision,
    createdAt,
    updatedAt,
    expiresAt: expiresAt === 0 ? undefined : logTimeMs(expiresAt),
  };
}

function readNested(reader: ByteReader): NestedOutcome {
  return {
    kind: 'nested',
    before: { revision: revision(reader.u64()), logTime: logTimeMs(reader.u64()) },
    revision: revision(reader.u64()),
    branches: reader.list(reader.u16(), () => reader.flag()),
    deleted: reader.list(reader.u16(), () => reader.u32()),
  };
}

function readLeased(reader: ByteReader): LeasedOutcome {
  const [lease, ttlMs] = [reader.u64(), reader.u64()];
  return { kind: 'leased', lease, ttlMs, expiresAt: logTimeMs(reader.u64()) };
}

function readTransaction(reader: ByteReader): Outcome {
  const outcomeRevision = revision(reader.u64());
  const succeeded = reader.flag();
  const failedCompares = reader.list(reader.u16(), () => ({
    place: reader.u16(),
    modRevision: revision(reader.u64()),
    version: reader.u64(),
  }));
  const results = reader.list(reader.u16(), readResult);
  return {
    kind: 'transaction',
    revision: outcomeRevision,
    succeeded,
    failed: failedCompares,
    results,
  };
}

function readResult(reader: ByteReader): OperationResult {
  const kind = reader.u8();
  switch (kind) {
    case ResultKind.put:
      return readAttributesAsPut(reader);
    case ResultKind.deleted:
      return { kind: 'deleted', existed: reader.flag() };
    case ResultKind.got:
      return { kind: 'got', modRevision: revision(reader.u64()) };
    case ResultKind.gotRecord:
      return { kind: 'got', modRevision: revision(reader.u64()), record: reader.bytes32() };
    case ResultKind.added:
      return { value: readInteger(reader), ...readAttributesAsPut(reader), kind: 'added' };
    default:
      throw new DecodeError(`unknown result ${kind}`);
  }
}

function rejectCode(value: number): RejectCode {
  for (const code of Object.values(RejectCode)) if (code === value) return code;
  throw new DecodeError(`unknown reject code ${value}`);
}
