/**
 * Sets, deletes or claims a stored definition (`definition-table.ts`). The command's own namespace
 * is used only for routing: the definition's namespace is part of its id.
 *
 * The encoding, in order:
 *   1. The id.
 *   2. A u8 that is 1 if `ifVersion` follows as a u64, and otherwise 0.
 *   3. The u8 `Action`.
 *   4. For `set`: the body, with a u32 length. For `claim`: the holder, with a u8 length, and then
 *      `ttlMs` as a u64. For `delete`: nothing.
 */
import {
  assertNever,
  type ByteReader,
  type ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  type Revision,
} from '@kvstore/std';
import { invalidTtl, isNamespace } from '../command-validity.ts';
import { DefinitionKinds } from '../features/definition-kinds.ts';
import {
  DEFINITION_BYTES_MAX,
  type DefinitionId,
  DEFINITIONS_PER_KIND_MAX,
  readDefinitionId,
  writeDefinitionId,
} from '../features/definition-table.ts';
import { utf8Length } from '../records/fixed-fields.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import { type Outcome, RejectCode, rejected } from '../outcomes/outcome.ts';
import { keyWriteBytesMax } from './wire-fields.ts';
import type { WriteType } from './write-type.ts';
import type { Write } from './write.ts';

export type DefinitionChange =
  | { readonly kind: 'set'; readonly body: Uint8Array }
  /** If there is no such definition, nothing changes. */
  | { readonly kind: 'delete' }
  /**
   * Takes a time-limited lock on the definition. Refused while another holder has an unexpired
   * claim. A claim by the current holder extends its claim.
   */
  | { readonly kind: 'claim'; readonly holder: string; readonly ttlMs: number };

export interface ChangeDefinitionCommand extends Write {
  readonly kind: 'change-definition';
  readonly id: DefinitionId;
  /**
   * The version that the definition must have. 0 means that it must not exist, and undefined
   * matches any version.
   */
  readonly ifVersion: number | undefined;
  readonly change: DefinitionChange;
  /**
   * The feature level to encode the command with, from `levelOfChange`. The state machine computes
   * it again when it applies the command.
   */
  readonly level: number;
}

const Action = { set: 1, delete: 2, claim: 3 } as const;
const NAME_BYTES_MAX = 255;
/** An upper bound on the encoded size of the id, a holder and the numeric fields. */
const FIELDS_BYTES_MAX = 4 * 256 + 32;
const NO_BYTES = new Uint8Array(0);

export const changeDefinition: WriteType<ChangeDefinitionCommand> = {
  number: 20,
  requiredLevel: ({ level }) => level,
  bytesMax: ({ change }) =>
    keyWriteBytesMax(change.kind === 'set' ? change.body : NO_BYTES, []) + FIELDS_BYTES_MAX,
  encode(writer, { id, ifVersion, change }) {
    writeDefinitionId(writer, id);
    if (ifVersion === undefined) writer.u8(0);
    else writer.u8(1).u64(ifVersion);
    writeChange(writer, change);
  },
  decode: (reader, origin, level) => ({
    kind: 'change-definition',
    ...origin,
    idempotencyKey: undefined,
    digest: 0,
    id: readDefinitionId(reader),
    ifVersion: reader.flag() ? reader.u64() : undefined,
    change: readChange(reader),
    level,
  }),
  invalidReason: (command, kinds) => invalidDefinitionChange(kinds, command),
  apply(keyspace, { id, ifVersion, change }) {
    const { definitions, revision } = keyspace;
    // `effects` has the hooks that run when a definition of this kind is set or deleted.
    const { effects } = keyspace.featureTable(DefinitionKinds).byName(id.kind);
    const existing = definitions.find(id);
    const version = existing?.version ?? 0;
    const conditionFailed = (detail: string): Outcome =>
      rejected(RejectCode.conditionFailed, revision, detail, {
        // A definition has only a version, and takes no revision.
        modRevision: 0 as Revision,
        version,
      });
    // The outcome of a successful command. Version 0 means that the definition does not exist
    // afterwards.
    const succeeded = (newVersion: number): Outcome => {
      return { kind: 'definition-changed', version: newVersion, existed: existing !== undefined };
    };
    if (ifVersion !== undefined && ifVersion !== version) {
      return conditionFailed(`the definition has version ${version}, not ${ifVersion}`);
    }
    switch (change.kind) {
      case 'set': {
        const noRoomReason = existing === undefined ? fullReason(keyspace, id) : undefined;
        if (noRoomReason !== undefined)
          return rejected(RejectCode.definitionsFull, revision, noRoomReason);
        const nextVersion = definitions.set(id, change.body, existing);
        effects?.set(keyspace, id, change.body, nextVersion);
        return succeeded(nextVersion);
      }
      case 'delete':
        if (existing === undefined) return succeeded(0);
        definitions.delete(existing);
        effects?.delete(keyspace, id);
        return succeeded(0);
      case 'claim':
        if (existing === undefined) return conditionFailed('there is no such definition');
        return definitions.isHeldByOther(existing, change.holder)
          ? conditionFailed(`the definition is claimed by ${existing.claim?.holder}`)
          : succeeded(definitions.claim(existing, change.holder, change.ttlMs));
      default:
        return assertNever(change);
    }
  },
};

/**
 * Returns why there is no room for a new definition, or undefined if there is room. A kind may have
 * its own limit besides the general one.
 */
function fullReason(keyspace: Keyspace, id: DefinitionId): string | undefined {
  if (!keyspace.definitions.hasRoom(id.kind)) {
    return `there is no room for another ${id.kind}: the limit is ${DEFINITIONS_PER_KIND_MAX}`;
  }
  return keyspace.featureTable(DefinitionKinds).byName(id.kind).effects?.fullReason?.(keyspace, id);
}

/** The lowest feature level that allows the change. */
export function levelOfChange(
  kinds: DefinitionKinds,
  { id, change }: Pick<ChangeDefinitionCommand, 'id' | 'change'>,
): number {
  return kinds.byName(id.kind).requiredLevel(change.kind === 'set' ? change.body : undefined);
}

/**
 * Returns the rule that the change violates, or undefined if the change is valid. A gateway checks
 * this before the state machine does, because only valid changes can be encoded.
 */
export function invalidDefinitionChange(
  kinds: DefinitionKinds,
  { id, change }: Pick<ChangeDefinitionCommand, 'id' | 'change'>,
): string | undefined {
  if (!isNamespace(id.kind) || (id.namespace !== '' && !isNamespace(id.namespace))) {
    return 'the kind and namespace of a definition must match [a-z0-9][a-z0-9._-]{0,62}';
  }
  if (utf8Length(id.name) > NAME_BYTES_MAX) return 'a definition has a name of at most 255 bytes';
  if (change.kind === 'claim') {
    const isHolderValid = change.holder !== '' && utf8Length(change.holder) <= NAME_BYTES_MAX;
    return isHolderValid ? invalidTtl(change.ttlMs) : 'a claim has a holder of 1 to 255 bytes';
  }
  if (change.kind === 'delete') return undefined;
  if (change.body.length > DEFINITION_BYTES_MAX) {
    return `a definition has at most ${DEFINITION_BYTES_MAX} bytes`;
  }
  return kinds.byName(id.kind).invalidReason(id, change.body);
}

function writeChange(writer: ByteWriter, change: DefinitionChange): void {
  writer.u8(Action[change.kind]);
  if (change.kind === 'set') writer.bytes32(change.body);
  if (change.kind === 'claim') writer.bytes8(encodeUtf8(change.holder)).u64(change.ttlMs);
}

function readChange(reader: ByteReader): DefinitionChange {
  const action = reader.u8();
  switch (action) {
    case Action.set:
      return { kind: 'set', body: reader.bytes32() };
    case Action.delete:
      return { kind: 'delete' };
    case Action.claim:
      return { kind: 'claim', holder: decodeUtf8(reader.bytes8()), ttlMs: reader.u64() };
    default:
      throw new DecodeError(`unknown change of a definition ${action}`);
  }
}
