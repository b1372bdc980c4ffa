/**
 * Estimates the work of an entry without applying it, one key at a time. A member that crashed
 * while applying an entry uses the estimate to report how much memory the entry needs. The estimate
 * affects no outcome, and counts both branches of a transaction.
 */
import { encodeUtf8, xxh32 } from '@kvstore/std';
import type { Command } from '../commands/command.ts';
import { RANGE_KEYS_MAX } from '../commands/delete-range.ts';
import type { ExpiryIndex } from '../expiry/expiry-index.ts';
import { ExpiryKind } from '../expiry/expiry-keys.ts';
import { readU64 } from '../records/fixed-fields.ts';
import type { NewValue } from '../keys/key-change.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import type { Lease } from '../leases/lease-table.ts';
import { type Leaf, NestedLimits, flattenBranch } from '../nested/branch.ts';
import { decodeIdentity, type UserKey } from '../keys/ordered-keys.ts';
import type { Operation } from '../transactions/operation.ts';
import { isRejected, UploadedValues } from '../uploads/uploaded-values.ts';
import { changeWork, copyWork } from './change-work.ts';
import { STEP_WORK_BUDGET } from './work-meter.ts';

/** No entry removes more expired items than this, at any feature level. */
const DUE_MAX = 1_000;

export class EntryEstimate {
  work = 0;
  readonly #keyspace: Keyspace;
  /**
   * Counting stops once `work` exceeds this amount, except within the keys of one lease. Infinite
   * while the store does not enforce its work limit.
   */
  readonly #workMax: number;
  /** The number of keys that may still be scanned, for all ranges and leases together. */
  #scanBudget: number = NestedLimits.scannedKeysMax;
  /** Hashes of the keys that range deletes have counted, so that overlapping ranges count a key once. */
  readonly #deletedHashes = new Set<number>();

  constructor(keyspace: Keyspace) {
    const { isEnforced, limit } = keyspace.work;
    this.#keyspace = keyspace;
    this.#workMax = isEnforced ? limit.bytes + STEP_WORK_BUDGET : Infinity;
  }

  addExpiries(expiry: ExpiryIndex, logTime: number): void {
    for (const { kind, id } of expiry.dueItems(logTime, DUE_MAX)) {
      if (kind === ExpiryKind.key) this.#addChange(decodeIdentity(id));
      if (kind === ExpiryKind.lease) this.#addLeaseEnd(this.#keyspace.leases.find(readU64(id, 0)));
    }
  }

  /** The command must be valid. */
  addCommand(command: Command): void {
    // A put command serves as both arguments, because it has the key and the new value.
    if (command.kind === 'put') this.#addChange(command, command);
    if (command.kind === 'delete') this.#addChange(command);
    if (command.kind === 'set-ttl') this.#addCopy(command);
    if (command.kind === 'patch') {
      this.#addCopy(command);
      this.#addChange(command, contentOf(command.patch));
    }
    if (command.kind === 'delete-range') {
      this.#addRangeDelete(
        { namespace: command.namespace, key: command.from },
        command.to,
        RANGE_KEYS_MAX,
      );
    }
    if (command.kind === 'lease-revoke') {
      this.#addLeaseEnd(this.#keyspace.leases.findIn(command.namespace, command.lease));
    }
    if (command.kind === 'transaction') {
      for (const each of [...command.success, ...command.failure])
        this.#addOperation(command.namespace, each);
    }
    if (command.kind === 'nested-transaction') {
      for (const leaf of flattenBranch(command).leaves) this.#addOperation(command.namespace, leaf);
    }
  }

  #addOperation(namespace: string, operation: Operation | Leaf): void {
    const key = { namespace, key: operation.key };
    if (operation.kind === 'delete') {
      // A delete in a nested transaction may cover a range. An empty `end` means no upper bound.
      const end = 'end' in operation ? operation.end : undefined;
      if (end === undefined) this.#addChange(key);
      else
        this.#addRangeDelete(key, end.length === 0 ? undefined : end, NestedLimits.deletedKeysMax);
    }
    if (operation.kind !== 'put') return;
    if ('keepsValue' in operation && operation.keepsValue) return this.#addCopy(key);
    // A put may refer to a large value that was uploaded earlier. Count that value if the reference
    // is valid, and otherwise the inline one.
    const { uploaded } = operation;
    const inline = contentOf(operation.value);
    const content =
      uploaded &&
      new UploadedValues(this.#keyspace, namespace, [uploaded]).valueOf(inline, uploaded);
    this.#addChange(key, content === undefined || isRejected(content) ? inline : content);
  }

  #addRangeDelete(
    { namespace, key: from }: UserKey,
    to: Uint8Array | undefined,
    keysMax: number,
  ): void {
    const namespaceHash = xxh32(encodeUtf8(namespace), 0);
    let keysLeft = keysMax;
    for (const { key, isLive } of this.#keyspace.storedKeys(namespace, from, to)) {
      this.#scanBudget -= 1;
      if (this.#scanBudget < 0 || keysLeft === 0) return;
      const hash = xxh32(key, namespaceHash);
      if (!isLive || this.#deletedHashes.has(hash)) continue;
      this.#deletedHashes.add(hash);
      keysLeft -= 1;
      this.#addChange({ namespace, key });
    }
  }

  /**
   * Adds the work of deleting a lease's keys. The loop does not stop at `#workMax`, because a lease
   * that was filled before the work limit was enforced may take more work than the limit allows.
   */
  #addLeaseEnd(lease: Lease | undefined): void {
    const keyspace = this.#keyspace;
    if (lease === undefined || this.work > this.#workMax) return;
    for (const identity of keyspace.leases.keyIdentitiesOf(lease)) {
      this.#scanBudget -= 1;
      if (this.#scanBudget < 0) return;
      const { namespace, key } = decodeIdentity(identity);
      this.work += changeWork(keyspace, keyspace.peek(namespace, key), undefined);
    }
  }

  /** Adds the work of storing `content`, or of deleting the key if there is no content. */
  #addChange({ namespace, key }: UserKey, content?: NewValue): void {
    if (this.work > this.#workMax) return;
    this.work += changeWork(this.#keyspace, this.#keyspace.peek(namespace, key), content);
  }

  /** Adds the work of a new version that keeps the key's value, for which the record is copied. */
  #addCopy({ namespace, key }: UserKey): void {
    if (this.work > this.#workMax) return;
    this.work += copyWork(this.#keyspace, this.#keyspace.peek(namespace, key));
  }
}

function contentOf(value: Uint8Array): NewValue {
  return { value, contentType: '', tags: [], ttlMs: undefined };
}
