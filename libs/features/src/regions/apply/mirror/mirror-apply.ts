/**
 * Applies the command `mirror-apply`: the next items that a mirror has read from its source.
 *
 * Invariants
 *   1. Exactly once: a command is refused unless it is the next step of the present turn, and the cursor
 *      moves in the same entry as the keys. A refused item ends the turn, because no later step fits.
 *   2. A revision of the source is written as one revision. If it is larger than a command, its first
 *      parts are staged until its end comes. Only one of more than 50 MiB, a delete of many long keys, is
 *      written as several.
 */
import {
  after,
  changeDefinition,
  decodeMirrorItems,
  type DefinitionChange,
  DefinitionKinds,
  deleteRange,
  TRANSACTION_UPLOADS_LEVEL,
  isNamespace,
  type Keyspace,
  type MirrorApplyCommand,
  type MirroredChange,
  type MirrorItem,
  type MirrorState,
  type Outcome,
  RejectCode,
  rejected,
  setAccess,
  setRetention,
  type Write,
  writeMirrorItem,
  type WriteType,
} from '@kvstore/state-machine';
import { assertNever, ByteWriter, compareBytes, DecodeError } from '@kvstore/std';
import { addChunk, applyChanges, discardIncomplete, withItsChunks } from './apply-changes.ts';
import { MIRROR_CLAIM_MS, MirrorTable } from './mirror-table.ts';

/** Up to level 16, the largest revision has 512 values with 16 tags each, which is less than 20 parts. */
const StagedPartsMax = { upToLevel16: 64, later: 255 } as const;
const ORIGIN = {
  namespace: 'default',
  principal: 'mirror',
  idempotencyKey: undefined,
  digest: 0,
} as const;

export function applyMirrorStep(
  keyspace: Keyspace,
  { turn, step, items }: MirrorApplyCommand,
): Outcome {
  const { revision, logTime } = keyspace;
  const mirror = keyspace.table(MirrorTable);
  const { state } = mirror;
  if (state.holder === '' || turn !== state.turn || step !== state.step + 1) {
    const detail = `the mirror is at step ${state.step} of turn ${state.turn}`;
    return rejected(RejectCode.conditionFailed, revision, detail);
  }
  const outcome = new Step(keyspace).apply(items);
  if (outcome.kind === 'rejected') mirror.update({ turn: turn + 1, holder: '' });
  else mirror.update({ step, claimExpiresAt: after(logTime, MIRROR_CLAIM_MS) });
  return outcome;
}

class Step {
  readonly #keyspace: Keyspace;
  #pending: MirroredChange[] = [];
  /** Stored once, at the end. */
  #cursor: MirrorState['cursor'];
  #outcome: Outcome;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
    this.#cursor = keyspace.table(MirrorTable).state.cursor;
    this.#outcome = { kind: 'mirrored', turn: keyspace.table(MirrorTable).state.turn };
  }

  apply(bytes: Uint8Array): Outcome {
    const invalid = this.#applyItems(bytes) ?? this.#stage();
    const { revision } = this.#keyspace;
    const mirror = this.#keyspace.table(MirrorTable);
    mirror.update({ cursor: this.#cursor });
    if (invalid === undefined) return this.#outcome;
    return rejected(RejectCode.invalidArgument, revision, invalid);
  }

  /** Stops at the first invalid item, and returns the reason. */
  #applyItems(bytes: Uint8Array): string | undefined {
    const items = itemsOf(bytes);
    if (items === undefined) return 'items that cannot be decoded';
    for (const item of items) {
      const invalid = this.#applyItem(item);
      if (invalid !== undefined) return invalid;
    }
    return undefined;
  }

  #applyItem(item: MirrorItem): string | undefined {
    const keyspace = this.#keyspace;
    const mirror = keyspace.table(MirrorTable);
    const { copy } = mirror.state;
    switch (item.kind) {
      case 'put':
      case 'delete':
        return void this.#pending.push(item);
      // From that level on, a revision may have several large values.
      case 'put-chunks':
        return void this.#pending.push(
          keyspace.featureLevel < TRANSACTION_UPLOADS_LEVEL ? item : withItsChunks(keyspace, item),
        );
      case 'put-upload':
        return 'items that cannot be decoded';
      case 'chunk':
        return addChunk(keyspace, item.namespace, item.bytes);
      case 'commit': {
        if (copy !== undefined || item.revision <= this.#cursor) return 'a revision out of order';
        const invalid = this.#flush();
        if (invalid === undefined) this.#cursor = item.revision;
        return invalid;
      }
      case 'copy':
        this.#pending = [];
        discardIncomplete(keyspace);
        this.#cursor = item.revision;
        mirror.update({ copy: { notAfter: keyspace.revision, place: '' } });
        return undefined;
      case 'copied': {
        if (copy === undefined) return 'keys without a copy';
        const invalid = this.#flush();
        if (invalid === undefined) mirror.update({ copy: { ...copy, place: item.place } });
        return invalid;
      }
      case 'sweep': {
        const { namespace, from } = item;
        if (copy === undefined || !isNamespace(namespace)) return 'an invalid sweep';
        const range = { namespace, from, to: undefined, notAfter: copy.notAfter };
        this.#outcome = deleteRange.apply(keyspace, { kind: 'delete-range', ...ORIGIN, ...range });
        return undefined;
      }
      case 'copy-end':
        mirror.update({ copy: undefined });
        return undefined;
      case 'progress': {
        const { sourceRevision, syncedAt, drained, problem } = item;
        mirror.update({ sourceRevision, syncedAt, drained, problem });
        return undefined;
      }
      case 'access': {
        if (compareBytes(item.document, keyspace.access.stored.document) === 0) return undefined;
        const rules = { replaces: keyspace.access.revision, document: item.document };
        return this.#run(setAccess, { kind: 'set-access', ...ORIGIN, ...rules });
      }
      case 'retention':
        return this.#run(setRetention, { kind: 'set-retention', ...ORIGIN, ...item.rule });
      case 'definition': {
        const { id, body } = item;
        const kind = keyspace.table(DefinitionKinds).of(id.kind);
        const level = kind.level(body);
        if (!kind.mirror.isCopied(id) || level > keyspace.featureLevel) {
          return `a definition of the kind ${id.kind} cannot be copied`;
        }
        const change: DefinitionChange = body ? { kind: 'set', body } : { kind: 'delete' };
        const command = { ...ORIGIN, id, ifVersion: undefined, change, level };
        return this.#run(changeDefinition, { kind: 'change-definition', ...command });
      }
      default:
        return assertNever(item);
    }
  }

  #run<Command extends Write>(type: WriteType<Command>, command: Command): string | undefined {
    const invalid = type.invalidReason(command, this.#keyspace.table(DefinitionKinds));
    if (invalid !== undefined) return invalid;
    const outcome = type.apply(this.#keyspace, command);
    return outcome.kind === 'rejected' ? outcome.detail : undefined;
  }

  #flush(): string | undefined {
    const mirror = this.#keyspace.table(MirrorTable);
    let changes = this.#pending;
    this.#pending = [];
    if (mirror.state.stagedParts > 0) {
      const staged = mirror.takeStaged().flatMap(decodeMirrorItems) as MirroredChange[];
      changes = staged.concat(changes);
    }
    return applyChanges(this.#keyspace, changes);
  }

  #stage(): string | undefined {
    const { featureLevel } = this.#keyspace;
    const mirror = this.#keyspace.table(MirrorTable);
    const { stagedParts } = mirror.state;
    if (this.#pending.length === 0) return undefined;
    if (featureLevel < TRANSACTION_UPLOADS_LEVEL && stagedParts === StagedPartsMax.upToLevel16)
      return 'a revision that is too large';
    // Why not refused: the mirror would never get past it. Repeating its deletes is harmless.
    if (stagedParts === StagedPartsMax.later) return this.#flush();
    const writer = new ByteWriter();
    for (const change of this.#pending) writeMirrorItem(writer, change);
    mirror.stage(writer.finish());
    return undefined;
  }
}

function itemsOf(bytes: Uint8Array): readonly MirrorItem[] | undefined {
  try {
    return decodeMirrorItems(bytes);
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}
