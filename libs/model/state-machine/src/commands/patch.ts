/**
 * Applies a JSON merge patch to the value of a key. The state machine does the merge, so concurrent
 * patches do not conflict, except under a schema: the gateway must then validate the result
 * beforehand (`validatedFor`). The key keeps its content type and tags.
 *
 * In the command's format, a part in brackets is present only if the flag before it has that value:
 *
 *   u16+key · idempotency key · conditions · u8 keeps its expiry · [if 0: u64 ttl ms (0: none)]
 *   · u32+patch · u8 was validated · [if 1: u64 mod revision]
 */
import { invalidKey, invalidTtl } from '../command-validity.ts';
import { refusedByConditions } from '../keys/conditions.ts';
import { PATCH_LEVEL } from '../feature-level.ts';
import { RejectCode, rejected } from '../outcomes/outcome.ts';
import { refusedByChecks } from '../keys/write-checks.ts';
import type { Content } from './content.ts';
import { invalidPatch, mergePatch } from './merge-patch.ts';
import {
  requestDigest,
  keyWriteBytesMax,
  readConditions,
  readKey,
  readIdempotencyKey,
  writeConditions,
  writeIdempotencyKey,
} from './wire-fields.ts';
import type { WriteType } from './write-type.ts';
import type { SingleKeyWrite } from './write.ts';

const COMMAND_NUMBER = 31;

export interface PatchCommand extends SingleKeyWrite, Pick<Content, 'ttlMs'> {
  readonly kind: 'patch';
  readonly patch: Uint8Array;
  /**
   * Set if a schema applies to the key. The gateway then tries the patch on the current value
   * first, and validates the result. This field is the mod revision of that value, or 0 if the key
   * was missing. The patch is rejected if the key has changed since.
   */
  readonly validatedFor?: number | undefined;
}

export const patch: WriteType<PatchCommand> = {
  number: COMMAND_NUMBER,
  requiredLevel: () => PATCH_LEVEL,
  // The 22 bytes are the two flags, the TTL, the length of the patch and the mod revision.
  bytesMax: (request) =>
    keyWriteBytesMax(request.key, request.conditions) + request.patch.length + 22,
  encode(writer, request) {
    const { ttlMs, validatedFor } = request;
    writer.bytes16(request.key);
    writeIdempotencyKey(writer, request.idempotencyKey);
    writeConditions(writer, request.conditions);
    if (ttlMs === 'keep') writer.u8(1);
    else writer.u8(0).u64(ttlMs ?? 0);
    writer.bytes32(request.patch);
    if (validatedFor === undefined) writer.u8(0);
    else writer.u8(1).u64(validatedFor);
  },
  decode(reader, { principal, namespace }) {
    const key = readKey(reader);
    const idempotencyKey = readIdempotencyKey(reader);
    const start = reader.offset;
    return {
      kind: 'patch',
      namespace,
      key,
      principal,
      idempotencyKey,
      conditions: readConditions(reader),
      ttlMs: reader.flag() ? 'keep' : reader.u64() || undefined,
      patch: reader.bytes32(),
      // The digest tells a retry from a different request with the same idempotency key. It covers
      // only the bytes read so far, and so leaves out `validatedFor`, which may differ in a retry.
      digest: requestDigest(reader, start, COMMAND_NUMBER, { namespace, idempotencyKey, key }),
      validatedFor: reader.flag() ? reader.u64() : undefined,
    };
  },
  invalidReason: (command) =>
    invalidKey(command.key) ?? invalidTtl(command.ttlMs) ?? invalidPatch(command.patch),
  apply(keyspace, command) {
    const { ttlMs, validatedFor } = command;
    const loadedKey = keyspace.loadForWrite(command.namespace, command.key);
    const refusal = refusedByConditions(keyspace, command.conditions, loadedKey);
    if (refusal !== undefined) return refusal;
    const { revision } = keyspace;
    const oldRecord = keyspace.recordOf(loadedKey);
    if (oldRecord === undefined) {
      return rejected(RejectCode.keyNotFound, revision, 'there is no such key');
    }
    if (validatedFor !== undefined && validatedFor !== oldRecord.modRevision) {
      const detail = 'the key was written while the patch was validated';
      return rejected(RejectCode.valueChanged, revision, detail);
    }
    keyspace.work.spend(oldRecord.value.length);
    const merged = mergePatch(oldRecord, command.patch);
    if (merged.kind !== 'merged') {
      const code = merged.kind === 'not-json' ? RejectCode.notJson : RejectCode.tooLargeToPatch;
      return rejected(code, revision, merged.detail);
    }
    const { contentType, tags } = oldRecord;
    const content = { value: merged.value, contentType, tags, ttlMs };
    return (
      refusedByChecks(keyspace, command.namespace, [{ loadedKey, lease: undefined, content }]) ??
      keyspace.put(loadedKey, content)
    );
  },
};
