/**
 * The format of the operations of a flat transaction, and the feature level that they need.
 *
 *   operation: u8 kind · u16+key · the fields of its kind
 *
 *   put, stamped put:  content · extras
 *   uploaded put:      content · extras · uploaded (`uploaded-values.ts`)
 *   add:               integer
 *   expiring add:      integer · u64 ttl ms
 *   get, delete:       no fields
 */
import { type ByteReader, type ByteWriter, DecodeError } from '@kvstore/std';
import {
  contentLevel,
  readContent,
  readInteger,
  readKey,
  readExtras,
  writeContent,
  writeInteger,
  writeExtras,
} from '../commands/wire-fields.ts';
import {
  TRANSACTION_UPLOADS_LEVEL,
  PATCH_LEVEL,
  RESTORED_TRANSACTIONS_LEVEL,
} from '../feature-level.ts';
import { STAMPS_LEVEL } from '../records/stamps.ts';
import { type UploadReader, writeUploaded } from '../uploads/uploaded-values.ts';
import { isExpiringAdd, type Operation, putOperation } from './operation.ts';

/**
 * A stamped put records when it was applied (`stamps.ts`). An uploaded put refers to a value that
 * was sent ahead in chunks. An expiring add sets a TTL if it creates the key.
 */
const OperationKind = {
  put: 1,
  delete: 2,
  get: 3,
  add: 4,
  stampedPut: 5,
  uploadedPut: 6,
  expiringAdd: 7,
} as const;

/** Returns the lowest feature level that supports all the operations. Any transaction needs level 2. */
export function levelOfOperations(operations: readonly Operation[]): number {
  let level = 2;
  // The early return and the plain assignment rely on the order `PATCH_LEVEL` >
  // `TRANSACTION_UPLOADS_LEVEL` > `STAMPS_LEVEL`. Expiring adds need the same level as patches.
  for (const each of operations) {
    if (isExpiringAdd(each)) return PATCH_LEVEL;
    if (each.kind !== 'put') continue;
    // Only a restore sets this, and its transactions have no additions.
    if (each.restored !== undefined) return RESTORED_TRANSACTIONS_LEVEL;
    if (each.uploaded !== undefined) level = TRANSACTION_UPLOADS_LEVEL;
    level = Math.max(level, each.isStamped ? STAMPS_LEVEL : contentLevel(each));
  }
  return level;
}

export function writeOperations(writer: ByteWriter, operations: readonly Operation[]): void {
  writer.u16(operations.length);
  for (const each of operations) writeOperation(writer, each);
}

function writeOperation(writer: ByteWriter, operation: Operation): void {
  writer.u8(kindNumberOf(operation)).bytes16(operation.key);
  if (operation.kind === 'put') {
    writeContent(writer, operation);
    writeExtras(writer, operation);
    if (operation.uploaded !== undefined) writeUploaded(writer, operation.uploaded);
  } else if (operation.kind === 'add') {
    writeInteger(writer, operation.by);
    if (operation.ttlMs !== undefined) writer.u64(operation.ttlMs);
  }
}

function kindNumberOf(operation: Operation): number {
  if (isExpiringAdd(operation)) return OperationKind.expiringAdd;
  if (operation.kind !== 'put') return OperationKind[operation.kind];
  if (operation.uploaded !== undefined) return OperationKind.uploadedPut;
  return operation.isStamped ? OperationKind.stampedPut : OperationKind.put;
}

/**
 * Reads one operation. A kind that needs a higher feature level than `level` is rejected as
 * unknown. `uploads` is undefined if the level does not allow uploaded puts.
 */
export function readOperation(
  reader: ByteReader,
  level: number,
  uploads: UploadReader | undefined,
): Operation {
  const kind = reader.u8();
  const key = readKey(reader);
  if (kind === OperationKind.stampedPut && level >= STAMPS_LEVEL) {
    return { kind: 'put', key, ...readExtras(reader, readContent(reader), level), isStamped: true };
  }
  if (kind === OperationKind.uploadedPut && uploads !== undefined) {
    const content = readExtras(reader, readContent(reader), level);
    return { kind: 'put', key, ...content, uploaded: uploads.next() };
  }
  if (kind === OperationKind.expiringAdd && level >= PATCH_LEVEL) {
    return { kind: 'add', key, by: readInteger(reader), ttlMs: reader.u64() };
  }
  switch (kind) {
    case OperationKind.put: {
      const content = readExtras(reader, readContent(reader), level);
      const isRestored = content.restored !== undefined && level >= RESTORED_TRANSACTIONS_LEVEL;
      return isRestored ? { kind: 'put', key, ...content } : putOperation(key, content);
    }
    case OperationKind.delete:
      return { kind: 'delete', key };
    case OperationKind.get:
      return { kind: 'get', key };
    case OperationKind.add:
      return { kind: 'add', key, by: readInteger(reader) };
    default:
      throw new DecodeError(`unknown kind of operation ${kind}`);
  }
}
