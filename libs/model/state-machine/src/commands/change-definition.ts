/**
 * Sets, deletes or claims a stored definition (`definition-table.ts`). The command's own namespace
 * is used only for routing: the definition's namespace is part of its id.
 */
import {
  assertNever,
  Field,
  optional,
  type Revision,
  struct,
  union,
  type ValueOf,
  variant,
} from '@kvstore/std';
import { invalidTtl, isNamespace } from '../command-validity.ts';
import { DefinitionKinds } from '../features/definition-kinds.ts';
import {
  DEFINITION_BYTES_MAX,
  DEFINITION_ID,
  type DefinitionId,
  DEFINITIONS_PER_KIND_MAX,
} from '../features/definition-table.ts';
import { utf8Length } from '../records/fixed-fields.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import { type Outcome, RejectCode, rejected } from '../outcomes/outcome.ts';
import { keyWriteBytesMax } from './wire-fields.ts';
import { declaredCodec, type WriteType } from './write-type.ts';
import type { Write } from './write.ts';

export type DefinitionChange = ValueOf<typeof CHANGE>;
const CHANGE = union((number) => `unknown change of a definition ${number}`, {
  set: variant(1, { body: Field.bytes32 }),
  /** If there is no such definition, nothing changes. */
  delete: variant(2, {}),
  /**
   * Takes a time-limited lock on the definition. Refused while another holder has an unexpired
   * claim. A claim by the current holder extends its claim.
   */
  claim: variant(3, { holder: Field.text8, ttlMs: Field.u64 }),
});

const FIELDS = struct({
  id: DEFINITION_ID,
  /**
   * The version that the definition must have. 0 means that it must not exist, and undefined
   * matches any version.
   */
  ifVersion: optional(Field.u64),
  change: CHANGE,
});

export interface ChangeDefinitionCommand extends Write, ValueOf<typeof FIELDS> {
  readonly kind: 'change-definition';
  /**
   * The feature level to encode the command with, from `levelOfChange`. The state machine computes
   * it again when it applies the command.
   */
  readonly level: number;
}

const CODEC = declaredCodec('change-definition', FIELDS);
const NAME_BYTES_MAX = 255;
/** An upper bound on the encoded size of the id, a holder and the numeric fields. */
const FIELDS_BYTES_MAX = 4 * 256 + 32;
const NO_BYTES = new Uint8Array(0);

export const changeDefinition: WriteType<ChangeDefinitionCommand> = {
  number: 20,
  requiredLevel: ({ level }) => level,
  bytesMax: ({ change }) =>
    keyWriteBytesMax(change.kind === 'set' ? change.body : NO_BYTES, []) + FIELDS_BYTES_MAX,
  encode: CODEC.encode,
  decode: (reader, origin, level) => ({ ...CODEC.decode(reader, origin), level }),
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
