/**
 * Applies the `mirror-apply` command: the next items that a mirror has read from its source. A turn
 * is one gateway's claim on the mirror. Each command of a turn is a "step", and has a sequence
 * number.
 *
 * A revision of the source arrives as its changes, and then a 'commit' item: put a, delete b,
 * commit 7. The commit writes both changes, and moves the cursor (the last copied revision) to 7.
 * Until then, the changes are "pending" in memory. If the step ends before the commit, they are
 * "staged": stored as one "part", but not visible yet.
 *
 * A full copy of the source's keys has four kinds of items. 'copy' begins it, 'copied' writes the
 * changes received so far, 'sweep' deletes the keys that the copy has not written, and 'copy-end'
 * finishes it.
 *
 * The other items carry the chunks of large values, the mirror's progress, and the source's access
 * rules, retention rules and definitions.
 *
 * Invariants
 *   1. Exactly once: a command is refused unless it is the next step of the current turn, and the
 *      cursor moves in the same entry as the keys. A refused item ends the turn, because later
 *      steps depend on it.
 *   2. A revision of the source is written as one revision. If it is larger than a command, its
 *      first parts are staged until its last part arrives. Only a revision of more than 50 MiB
 *      (`StagedPartsMax`), or above the work limit of this store, is written as several.
 *   3. Items beyond an entry's work limit become the backlog, which later entries finish without a
 *      gateway. Mirror commands wait for the backlog, so no promotion comes between the parts of a
 *      revision.
 *   4. A revision keeps the author and message that it has at the source. A full copy is the
 *      store's own work.
 */
import {
  after,
  type Attribution,
  AUTHORS_LEVEL,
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
  ownAttribution,
  RejectCode,
  rejected,
  setAccess,
  setRetention,
  STEP_WORK_BUDGET,
  type Write,
  type WriteType,
} from '@kvstore/state-machine';
import { assertNever, compareBytes, DecodeError, type Revision } from '@kvstore/std';
import {
  addChunk,
  applyChanges,
  discardIncompleteRevision,
  attachChunks,
} from './apply-changes.ts';
import { ChangeBatch } from './change-room.ts';
import { type Backlog, MIRROR_CLAIM_MS, MirrorTable } from './mirror-table.ts';

/**
 * The maximum number of staged parts of one revision. The limit rises at
 * `TRANSACTION_UPLOADS_LEVEL`, which is 17. Below that level, 64 parts are ample: the largest
 * revision has 512 values with 16 tags each, which takes fewer than 20 parts. A revision above the
 * limit is refused below level 17, and split from that level on.
 */
const StagedPartsMax = { upToLevel16: 64, later: 255 } as const;
/**
 * The common fields of the commands that the mirror runs itself, such as a range delete. `digest`
 * is 0, because it is needed only with an idempotency key.
 */
const OWN_COMMAND_FIELDS = {
  namespace: 'default',
  principal: 'mirror',
  idempotencyKey: undefined,
  digest: 0,
} as const;

const REPLICATION = ownAttribution('replication');

/** The work limit is reached. The item stays in the backlog, and a later entry finishes it. */
const UNFINISHED = Symbol('unfinished');
/**
 * The reason why a step stops. A string describes an invalid item. Undefined means that the step
 * continues.
 */
type StopReason = string | typeof UNFINISHED | undefined;

export function applyMirrorStep(
  keyspace: Keyspace,
  { turn, step, items }: MirrorApplyCommand,
): Outcome {
  const { revision, logTime } = keyspace;
  const mirror = keyspace.featureTable(MirrorTable);
  const { state } = mirror;
  // Enforce invariant 1. `holder` is the gateway that has the claim, or empty if none has.
  if (state.holder === '' || turn !== state.turn || step !== state.step + 1) {
    const detail = `the mirror is at step ${state.step} of turn ${state.turn}`;
    return rejected(RejectCode.conditionFailed, revision, detail);
  }
  const decoded = tryDecodeItems(items, keyspace.featureLevel);
  if (decoded === undefined) return refuseStep(keyspace, 'items that cannot be decoded');
  const outcome = new StepApplier(keyspace).apply({ pending: [], items: decoded });
  if (outcome.kind !== 'rejected')
    mirror.update({ step, claimExpiresAt: after(logTime, MIRROR_CLAIM_MS) });
  return outcome;
}

/**
 * Applies as much of the backlog as the work budget of this entry allows. Returns false if there is
 * no backlog.
 */
export function continueBacklog(keyspace: Keyspace): boolean {
  const mirror = keyspace.featureTable(MirrorTable);
  const backlog = mirror.takeBacklog();
  if (backlog === undefined) return false;
  mirror.update({ claimExpiresAt: after(keyspace.logTime, MIRROR_CLAIM_MS) });
  // The outcome is dropped, because no gateway waits for it. An invalid item still ends the turn.
  new StepApplier(keyspace).apply(backlog);
  return true;
}

/** Rejects the step and ends the turn. An empty `holder` means that no gateway has a claim. */
function refuseStep(keyspace: Keyspace, reason: string): Outcome {
  const mirror = keyspace.featureTable(MirrorTable);
  mirror.update({ turn: mirror.state.turn + 1, holder: '' });
  return rejected(RejectCode.invalidArgument, keyspace.revision, reason);
}

class StepApplier {
  readonly #keyspace: Keyspace;
  /** The changes that wait for a 'commit' or 'copied' item to write them. */
  #pending: MirroredChange[] = [];
  /** The revision of the source that the mirror has reached. It is stored once, at the end of the step. */
  #cursor: MirrorState['cursor'];
  /**
   * The outcome of a valid step. A 'sweep' item replaces it with the outcome of its range delete,
   * which tells the gateway where to continue the sweep.
   */
  #outcome: Outcome;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
    this.#cursor = keyspace.featureTable(MirrorTable).state.cursor;
    this.#outcome = { kind: 'mirrored', turn: keyspace.featureTable(MirrorTable).state.turn };
  }

  /** Applies a stored backlog, or a new step, which is passed as a backlog without pending changes. */
  apply({ pending, items }: Backlog): Outcome {
    const mirror = this.#keyspace.featureTable(MirrorTable);
    this.#pending = [...pending];
    const invalidReason = this.#keyspace.attributor.as(REPLICATION, () => this.#applyItems(items));
    mirror.update({ cursor: this.#cursor });
    return invalidReason === undefined ? this.#outcome : refuseStep(this.#keyspace, invalidReason);
  }

  /**
   * Applies the items in order, then stages the changes that are still pending. Stops at the first
   * invalid item, and returns the reason.
   *
   * If the entry's work budget runs out, the remaining items become the backlog. The first item is
   * always tried, so that every entry makes progress.
   */
  #applyItems(items: readonly MirrorItem[]): string | undefined {
    for (const [itemIndex, item] of items.entries()) {
      const isOutOfBudget = itemIndex > 0 && this.#keyspace.work.mustDeferFurtherWork;
      const stopReason = isOutOfBudget ? UNFINISHED : this.#applyItem(item);
      if (stopReason === UNFINISHED) return this.#moveToBacklog(items.slice(itemIndex));
      if (stopReason !== undefined) return stopReason;
    }
    const stopReason = this.#stagePending();
    return stopReason === UNFINISHED ? this.#moveToBacklog([]) : stopReason;
  }

  /** Returns undefined, because a step with a backlog is valid. */
  #moveToBacklog(items: readonly MirrorItem[]): undefined {
    this.#keyspace.featureTable(MirrorTable).setBacklog({ pending: this.#pending, items });
    return undefined;
  }

  #applyItem(item: MirrorItem): StopReason {
    const keyspace = this.#keyspace;
    const mirror = keyspace.featureTable(MirrorTable);
    // `copy` is set while a full copy of the source's keys is in progress.
    const { copy } = mirror.state;
    switch (item.kind) {
      case 'put':
      case 'delete':
        this.#pending.push(item);
        return undefined;
      // 'put-chunks' writes a large value, whose bytes came in the preceding 'chunk' items. From
      // `TRANSACTION_UPLOADS_LEVEL` on, a revision may have several large values. So `attachChunks`
      // binds the chunks to this change now, and the next chunk begins another value.
      case 'put-chunks':
        this.#pending.push(
          keyspace.featureLevel < TRANSACTION_UPLOADS_LEVEL ? item : attachChunks(keyspace, item),
        );
        return undefined;
      // This kind is created only locally, by `attachChunks`. A source must not send it.
      case 'put-upload':
        return 'items that cannot be decoded';
      case 'chunk':
        return addChunk(keyspace, item.namespace, item.bytes);
      case 'commit':
        return this.#commit(item.revision, undefined);
      case 'attributed-commit':
        return this.#commit(item.revision, item.attribution);
      case 'copy':
        this.#pending = [];
        discardIncompleteRevision(keyspace);
        this.#cursor = item.revision;
        // `place` is an opaque position from which the source continues the copy.
        mirror.update({ copy: { notAfter: keyspace.revision, place: '' } });
        return undefined;
      case 'copied': {
        if (copy === undefined) return 'keys without a copy';
        const stopReason = this.#writeChanges();
        if (stopReason === undefined) mirror.update({ copy: { ...copy, place: item.place } });
        return stopReason;
      }
      case 'sweep': {
        const { namespace, from } = item;
        if (copy === undefined || !isNamespace(namespace)) return 'an invalid sweep';
        // `notAfter` is this store's revision when the copy began, so keys written since then are
        // kept.
        const range = { namespace, from, to: undefined, notAfter: copy.notAfter };
        this.#outcome = deleteRange.apply(keyspace, {
          kind: 'delete-range',
          ...OWN_COMMAND_FIELDS,
          ...range,
        });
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
        return this.#runCommand(setAccess, { kind: 'set-access', ...OWN_COMMAND_FIELDS, ...rules });
      }
      case 'retention':
        return this.#runCommand(setRetention, {
          kind: 'set-retention',
          ...OWN_COMMAND_FIELDS,
          ...item.rule,
        });
      case 'definition': {
        const { id, body } = item;
        const kind = keyspace.featureTable(DefinitionKinds).byName(id.kind);
        const level = kind.requiredLevel(body);
        if (!kind.mirror.isCopied(id) || level > keyspace.featureLevel) {
          return `a definition of the kind ${id.kind} cannot be copied`;
        }
        const change: DefinitionChange = body ? { kind: 'set', body } : { kind: 'delete' };
        const command = { ...OWN_COMMAND_FIELDS, id, ifVersion: undefined, change, level };
        return this.#runCommand(changeDefinition, { kind: 'change-definition', ...command });
      }
      default:
        return assertNever(item);
    }
  }

  #commit(revision: Revision, attribution: Attribution | undefined): StopReason {
    const { copy } = this.#keyspace.featureTable(MirrorTable).state;
    if (copy !== undefined || revision <= this.#cursor) return 'a revision out of order';
    const stopReason = this.#keyspace.attributor.as(attribution, () => this.#writeChanges());
    if (stopReason === undefined) this.#cursor = revision;
    return stopReason;
  }

  #runCommand<Command extends Write>(
    type: WriteType<Command>,
    command: Command,
  ): string | undefined {
    const invalidReason = type.invalidReason(command, this.#keyspace.featureTable(DefinitionKinds));
    if (invalidReason !== undefined) return invalidReason;
    const outcome = type.apply(this.#keyspace, command);
    return outcome.kind === 'rejected' ? outcome.detail : undefined;
  }

  /**
   * Writes the staged and pending changes in one revision, or as many of them as fit. Returns
   * `UNFINISHED` if some are left, or the reason from `applyChanges` if they are invalid.
   */
  #writeChanges(): StopReason {
    const keyspace = this.#keyspace;
    const mirror = keyspace.featureTable(MirrorTable);
    const { copy, stagedParts } = mirror.state;
    // A revision of the source should stay whole (invariant 2), so it may use the full work limit.
    // The keys of a full copy can be split anywhere, and get only the usual budget, `STEP_WORK_BUDGET`.
    const changeBatch = new ChangeBatch(
      keyspace,
      copy ? STEP_WORK_BUDGET : keyspace.work.limit.bytes,
    );
    for (let part = 0; part < stagedParts; part++) {
      // `acceptWhileFitting` adds the changes that fit the work limit to `changeBatch.changes`, and
      // returns the others, which stay staged.
      const leftOver = changeBatch.acceptWhileFitting(mirror.stagedPart(part));
      mirror.replaceStaged(part, leftOver);
      if (leftOver.length > 0) {
        const whyInvalid = applyChanges(keyspace, changeBatch.changes);
        return whyInvalid ?? UNFINISHED;
      }
    }
    mirror.clearStaged();
    this.#pending = [...changeBatch.acceptWhileFitting(this.#pending)];
    const invalidReason = applyChanges(keyspace, changeBatch.changes);
    if (invalidReason !== undefined) return invalidReason;
    return this.#pending.length > 0 ? UNFINISHED : undefined;
  }

  /** Stores the changes that are still pending at the end of a step as one part, for a later `#writeChanges`. */
  #stagePending(): StopReason {
    const { featureLevel } = this.#keyspace;
    const mirror = this.#keyspace.featureTable(MirrorTable);
    const { stagedParts } = mirror.state;
    if (this.#pending.length === 0) return undefined;
    if (featureLevel < TRANSACTION_UPLOADS_LEVEL && stagedParts === StagedPartsMax.upToLevel16)
      return 'a revision that is too large';
    // No more parts can be staged, so write the changes received so far. That splits the source's
    // revision into several, but refusing it would block the mirror forever. If the turn ends
    // midway, the whole revision is sent again, and repeating its deletes is harmless. This is an
    // exception to invariant 1.
    if (stagedParts === StagedPartsMax.later) return this.#writeChanges();
    mirror.stage(this.#pending);
    return undefined;
  }
}

function tryDecodeItems(
  bytes: Uint8Array,
  featureLevel: number,
): readonly MirrorItem[] | undefined {
  try {
    const items = decodeMirrorItems(bytes);
    // The builds of lower levels cannot decode this kind.
    const isTooNew =
      featureLevel < AUTHORS_LEVEL && items.some(({ kind }) => kind === 'attributed-commit');
    return isTooNew ? undefined : items;
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}
