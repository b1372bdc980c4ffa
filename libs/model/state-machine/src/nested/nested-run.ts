/**
 * Applies one nested transaction, whose branches may contain further transactions, as in etcd's
 * Txn. A write cannot be undone, so a run has three stages:
 *   1. Choose: evaluate the comparisons, which reduces the tree to a list of operations.
 *   2. Prepare: check each put and delete, and record what it will write as a "step".
 *   3. Commit: `commitTransaction` checks the steps together, and then calls `#write`.
 *
 * Range reads are only checked here. The gateway reads them from history afterwards.
 *
 * The only writes before stage 3 are removals of expired keys that the checks come across. A "span"
 * is one key or a range of keys. Comparisons and range deletes share one limit on scanned keys,
 * which is therefore checked after each of the two.
 */
import { compareBytes, type Revision } from '@kvstore/std';
import {
  growthOf,
  type LoadedKey,
  type KeyChange,
  type KeyChanges,
  type KeyGrowth,
  keyGrowthOf,
  type NewValue,
} from '../keys/key-change.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import { leaseNotFound } from '../leases/leased-keys.ts';
import {
  type NestedOutcome,
  type Outcome,
  RejectCode,
  type Rejected,
  rejected,
} from '../outcomes/outcome.ts';
import { commitTransaction } from '../transactions/commit.ts';
import { earlierWrites } from '../transactions/earlier-writes.ts';
import { isRejected, type UploadReference, UploadedValues } from '../uploads/uploaded-values.ts';
import { changeWork } from '../work/change-work.ts';
import { tooMuchWork } from '../work/work-refusals.ts';
import { changesDerivedData } from '../keys/write-checks.ts';
import {
  type Branch,
  type Leaf,
  type NestedDelete,
  NestedLimits,
  type NestedPut,
  type Span,
} from './branch.ts';
import { SpanReader } from './span-reader.ts';

const NO_LEASE = 0n;
const CONTENT_TYPE = 'application/octet-stream';
/**
 * Placeholders for the fields of a `LoadedKey` that is to be deleted. A transaction may delete up
 * to 100,000 keys, whose records would not fit in memory. The checks in `commitTransaction` need
 * only the keys' names.
 */
const NOT_LOOKED_UP = {
  live: undefined,
  smallRecord: undefined,
  metering: undefined,
  recordBytes: 0,
  derived: undefined,
};

/** A put that is ready to be written. `loadedKey` is the key's state before the put. */
interface PutStep {
  readonly loadedKey: LoadedKey;
  readonly lease: number | undefined;
  readonly ttlMs: 'keep' | undefined;
  readonly keepsValue: boolean;
  /** The value to write, or undefined if the key keeps its value. */
  readonly content: NewValue | undefined;
}

/** The keys that a delete removes. */
type DeleteStep = readonly Uint8Array[];

export class NestedRun {
  readonly #keyspace: Keyspace;
  readonly #namespace: string;
  readonly #spanReader: SpanReader;
  readonly #uploads: UploadedValues | undefined;
  /** Whether the comparisons held, for each branch that was evaluated. */
  readonly #branchResults: boolean[] = [];
  readonly #chosenOperations: Leaf[] = [];
  readonly #putSteps: PutStep[] = [];
  readonly #deleteSteps: DeleteStep[] = [];
  /**
   * The keys that this transaction's deletes have selected so far, so that overlapping ranges do
   * not delete a key twice. Undefined unless there are several deletes.
   */
  #deletedKeys: Set<string> | undefined;
  #deletedCount = 0;
  #deleteWork = 0;
  /** The net change that the prepared steps make to the number of keys and to their size. */
  readonly #growth = { keys: 0, bytes: 0 };
  readonly #keyGrowths: KeyGrowth[] = [];

  constructor(keyspace: Keyspace, namespace: string, uploads: readonly UploadReference[]) {
    this.#keyspace = keyspace;
    this.#namespace = namespace;
    this.#spanReader = new SpanReader(keyspace, namespace);
    this.#uploads =
      uploads.length === 0 ? undefined : new UploadedValues(keyspace, namespace, uploads);
  }

  apply(root: Branch): Outcome {
    const keyspace = this.#keyspace;
    const { revision: currentRevision } = keyspace;
    this.#chooseOperations(root);
    const puts = this.#chosenOperations.filter((leaf) => leaf.kind === 'put');
    const deletes = this.#chosenOperations.filter((leaf) => leaf.kind === 'delete');
    const refusal =
      this.#spanReader.refusalOfScanLimit() ??
      this.#refusalOfDuplicates(puts, deletes) ??
      this.#preparePuts(puts) ??
      this.#refusalOfReads(currentRevision) ??
      this.#prepareDeletes(deletes);
    if (refusal !== undefined) return refusal;
    return commitTransaction(keyspace, this.#namespace, this.#putSteps, {
      uploads: this.#uploads,
      changes: () => this.#derivedChanges(),
      otherWork: this.#deleteWork,
      growth: this.#growth,
      keyGrowths: this.#keyGrowths,
      write: () => this.#write(),
    });
  }

  /**
   * Evaluates the comparisons of a branch and of the nested branches that it selects. Collects the
   * selected puts, deletes and reads (the leaves) in `#chosenOperations`.
   */
  #chooseOperations({ compares, success, failure }: Branch): void {
    const succeeded = compares.every((compare) => this.#spanReader.holds(compare));
    this.#branchResults.push(succeeded);
    for (const operation of succeeded ? success : failure) {
      if (operation.kind === 'branch') this.#chooseOperations(operation);
      else this.#chosenOperations.push(operation);
    }
  }

  #refusalOfDuplicates(puts: readonly NestedPut[], deletes: readonly Span[]): Rejected | undefined {
    if (puts.length === 0 || puts.length + deletes.length === 1) return undefined;
    const keys = puts.map(({ key }) => key).sort(compareBytes);
    // `earlierWrites` gives, for each put, the index of an earlier put of the same key, or -1.
    const hasDuplicate =
      earlierWrites(puts).some((earlierIndex) => earlierIndex !== -1) ||
      deletes.some((span) => containsAny(span, keys));
    if (!hasDuplicate) return undefined;
    return this.#rejected(
      RejectCode.duplicateKey,
      'the transaction puts a key that it also puts or deletes',
    );
  }

  /** Checks each put, and adds its step to `#putSteps`. Returns the first refusal. */
  #preparePuts(puts: readonly NestedPut[]): Rejected | undefined {
    const [keyspace, namespace] = [this.#keyspace, this.#namespace];
    for (const { key, value, lease: requestedLeaseId, keepsValue, keepsLease, uploaded } of puts) {
      const loadedKey = keyspace.loadForWrite(namespace, key);
      if ((keepsValue || keepsLease) && loadedKey.live === undefined) {
        return this.#rejected(
          RejectCode.keyNotFound,
          'a key that keeps its value or lease must exist',
        );
      }
      const hasLease = requestedLeaseId !== NO_LEASE;
      const lease = hasLease ? keyspace.leases.findIn(namespace, requestedLeaseId)?.id : undefined;
      if (hasLease && lease === undefined) return leaseNotFound(keyspace);
      const ttlMs = keepsLease ? 'keep' : undefined;
      const inlineContent: NewValue = {
        value,
        contentType: CONTENT_TYPE,
        tags: [],
        ttlMs,
        contentEncoding: undefined,
        lease,
      };
      // `uploaded` refers to a value that was too large for the command, and was stored in chunks
      // beforehand.
      const content =
        (uploaded && this.#uploads?.valueOf(inlineContent, uploaded)) ?? inlineContent;
      if (isRejected(content)) return content;
      this.#putSteps.push({
        loadedKey,
        lease,
        ttlMs,
        keepsValue,
        content: keepsValue ? undefined : content,
      });
      if (keepsValue) continue;
      this.#grow(loadedKey, content.chunks?.bytes ?? content.value.length);
    }
    return undefined;
  }

  /** Rejects a range read at a compacted or future revision. Revision 0 means the current one. */
  #refusalOfReads(currentRevision: Revision): Rejected | undefined {
    for (const leaf of this.#chosenOperations) {
      if (leaf.kind !== 'range' || leaf.revision === 0 || leaf.revision === currentRevision)
        continue;
      const refusal = this.#keyspace.compactionMarks.refusalOfRead(this.#namespace, leaf.revision);
      if (refusal !== undefined) return refusal;
    }
    return undefined;
  }

  #prepareDeletes(deletes: readonly NestedDelete[]): Rejected | undefined {
    if (deletes.length > 1) this.#deletedKeys = new Set();
    for (const span of deletes) {
      const keys: Uint8Array[] = [];
      this.#deleteSteps.push(keys);
      for (const loadedKey of this.#liveKeysOf(span)) {
        const refusal = this.#planDelete(keys, loadedKey);
        if (refusal !== undefined) return refusal;
      }
    }
    return this.#spanReader.refusalOfScanLimit();
  }

  *#liveKeysOf(span: Span): Iterable<LoadedKey> {
    if (span.end === undefined) {
      const loadedKey = this.#keyspace.loadForWrite(this.#namespace, span.key);
      if (loadedKey.live !== undefined) yield loadedKey;
      return;
    }
    for (const { key, record } of this.#spanReader.liveKeys(span)) {
      yield this.#keyspace.loadFromRecord(this.#namespace, key, record);
    }
  }

  /**
   * Adds a key to the step of one delete, unless an earlier delete has selected it. Returns
   * a refusal once the deletes exceed the limit on keys or on work.
   */
  #planDelete(step: Uint8Array[], loadedKey: LoadedKey): Rejected | undefined {
    const keyspace = this.#keyspace;
    if (this.#deletedKeys !== undefined) {
      const keyText = String.fromCharCode(...loadedKey.key);
      if (this.#deletedKeys.has(keyText)) return undefined;
      this.#deletedKeys.add(keyText);
    }
    step.push(loadedKey.key);
    this.#deletedCount += 1;
    this.#grow(loadedKey, undefined);
    if (this.#deletedCount > NestedLimits.deletedKeysMax) {
      const detail = `a transaction deletes at most ${NestedLimits.deletedKeysMax} keys`;
      return this.#rejected(RejectCode.tooManyKeys, detail);
    }
    if (!keyspace.work.isEnforced) return undefined;
    this.#deleteWork += changeWork(keyspace, loadedKey, undefined);
    return this.#deleteWork > keyspace.work.limit.bytes ? tooMuchWork(keyspace) : undefined;
  }

  /** Records that the key gets a value of this size, which has no tags. Without a size, it is deleted. */
  #grow(loadedKey: LoadedKey, valueLength: number | undefined): void {
    if (loadedKey.metering !== undefined)
      this.#keyGrowths.push(keyGrowthOf(loadedKey, valueLength));
    const { keys, bytes } = growthOf(loadedKey, valueLength);
    this.#growth.keys += keys;
    this.#growth.bytes += bytes;
  }

  /**
   * The changes that may affect data that features derive from values, such as index rows. Leaves
   * out the keys that keep their value, because their derived data stays as it is.
   */
  #derivedChanges(): KeyChanges {
    const writes: KeyChange[] = this.#putSteps.filter(changesDerivedData);
    for (const key of this.#deleteSteps.flat()) {
      writes.push({
        loadedKey: { ...NOT_LOOKED_UP, namespace: this.#namespace, key },
        content: undefined,
      });
    }
    return writes;
  }

  /** Writes in the order of the operations. */
  #write(): NestedOutcome {
    const keyspace = this.#keyspace;
    // Read the revision only now, because the checks may have removed expired keys, each with its
    // own revision.
    const before = { revision: keyspace.revision, logTime: keyspace.logTime };
    let nextPut = 0;
    let nextDelete = 0;
    for (const { kind } of this.#chosenOperations) {
      if (kind === 'put') {
        const { loadedKey, lease, ttlMs, content } = this.#putSteps[nextPut++] as PutStep;
        // For a put that keeps the value, `setExpiry` writes a new version with the same value.
        if (content === undefined) keyspace.setExpiry(loadedKey, ttlMs, lease);
        else keyspace.put(loadedKey, content);
      } else if (kind === 'delete') {
        for (const key of this.#deleteSteps[nextDelete++] as DeleteStep) {
          keyspace.delete(keyspace.loadForWrite(this.#namespace, key));
        }
      }
    }
    return {
      kind: 'nested',
      before,
      revision: keyspace.revision,
      branches: this.#branchResults,
      deleted: this.#deleteSteps.map(({ length }) => length),
    };
  }

  #rejected(code: RejectCode, detail: string): Rejected {
    return rejected(code, this.#keyspace.revision, detail);
  }
}

/**
 * Whether the span contains any of `keys`, which must be sorted. A span without `end` is one key,
 * and an empty `end` means no upper bound.
 */
function containsAny({ key, end }: Span, keys: readonly Uint8Array[]): boolean {
  // Binary search for the first of `keys` at or after the span's start.
  let [low, high] = [0, keys.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareBytes(keys[middle] as Uint8Array, key) < 0) low = middle + 1;
    else high = middle;
  }
  const first = keys[low];
  if (first === undefined) return false;
  if (end === undefined) return compareBytes(first, key) === 0;
  return end.length === 0 || compareBytes(first, end) < 0;
}
