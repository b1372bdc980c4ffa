/**
 * The marker is a key in KVStore that exists while an import from etcd is unfinished. Every
 * transaction of the import checks the marker's revision and rewrites the marker. Its value is the
 * etcd cluster's id, a space, and a random part that differs for each write.
 *
 * Invariants
 *   1. A write that is retried or delayed is applied at most once, and never after a later one.
 *   2. If two imports run concurrently, only the later one can write.
 *   3. A key that is newer than the marker was written by someone else.
 */
import { randomBytes } from 'node:crypto';
import { CompareTarget, type RequestOp } from '@kvstore/features/etcd/api';
import { CommandError } from '../../command-error.ts';
import { ExitCode } from '../exit-codes.ts';
import type { Connection, DeepPartial } from './connection.ts';
import { keyBytes, MARKER_KEY, quoteKey } from './keys.ts';
import { listLeases } from './leases.ts';
import { currentState, Snapshot } from './snapshot.ts';

const KEY = keyBytes(MARKER_KEY);

export class ImportMarker {
  readonly #target: Connection;
  readonly #cluster: string;
  #revision = 0;

  /**
   * `target` connects to the KVStore that receives the import. `cluster` is the id of the etcd
   * cluster that is imported.
   */
  constructor(target: Connection, cluster: string) {
    this.#target = target;
    this.#cluster = cluster;
  }

  /**
   * Throws `CommandError`, unless the namespace is empty or has only an unfinished import of the
   * same etcd cluster.
   */
  async checkTarget(): Promise<void> {
    // This read only tests permissions, to fail early: the import must later read all values to
    // compare them with etcd's. In etcd's API, the range from `\0` to `\0` means all keys.
    await this.#target.call('Range', { key: keyBytes('\0'), range_end: keyBytes('\0'), limit: 1 });
    const { revision, marker } = await currentState(this.#target);
    const isFromOtherCluster =
      marker !== undefined && !Buffer.from(marker.value).toString().startsWith(`${this.#cluster} `);
    if (isFromOtherCluster) {
      throw targetInUseError('an unfinished import of another etcd cluster');
    }
    // Refuse any key that is newer than the marker (invariant 3). Without a marker, every key is
    // refused.
    for await (const { key, mod_revision } of new Snapshot(this.#target, revision).list()) {
      if (mod_revision > (marker?.mod_revision ?? 0)) {
        throw targetInUseError(`the key ${quoteKey(key)}, which is not from an unfinished import`);
      }
    }
    if (marker === undefined && (await listLeases(this.#target)).length > 0)
      throw targetInUseError('leases');
  }

  /**
   * Writes the marker unconditionally, so that the transactions of any earlier import fail from now
   * on (invariant 2).
   */
  async claim(): Promise<void> {
    const { header } = await this.#target.call('Put', { key: KEY, value: this.#newValue() });
    this.#revision = header?.revision ?? 0;
  }

  commit(operations: readonly DeepPartial<RequestOp>[]): Promise<void> {
    const value = this.#newValue();
    return this.#transact([...operations, { request_put: { key: KEY, value } }], value);
  }

  remove(): Promise<void> {
    return this.#transact([{ request_delete_range: { key: KEY } }], Buffer.alloc(0));
  }

  /**
   * Runs the `success` operations if the marker is unchanged since this import last wrote it.
   * `valueAfter` is the marker's value after those operations, or empty if they delete the marker.
   *
   * The connection retries calls, so a failed check is not always a conflict: an earlier attempt of
   * this same transaction may have changed the marker. The marker then already holds `valueAfter`,
   * which counts as success.
   */
  async #transact(success: readonly DeepPartial<RequestOp>[], valueAfter: Buffer): Promise<void> {
    const { header, succeeded, responses } = await this.#target.call('Txn', {
      compare: [{ key: KEY, target: CompareTarget.MOD, mod_revision: this.#revision }],
      success,
      failure: [{ request_range: { key: KEY } }],
    });
    const found = responses?.[0]?.response_range?.kvs?.[0];
    if (!succeeded && !valueAfter.equals(found?.value ?? Buffer.alloc(0))) {
      throw conditionFailedError(
        `another import has taken over, or the key ${MARKER_KEY} was changed. Run one import at a time`,
      );
    }
    this.#revision = (succeeded ? header?.revision : found?.mod_revision) ?? 0;
  }

  /** The random part makes each value unique, so that `#transact` can recognise its own write. */
  #newValue(): Buffer {
    return Buffer.from(`${this.#cluster} ${randomBytes(8).toString('hex')}`);
  }
}

export function conditionFailedError(message: string): CommandError {
  return new CommandError(message, ExitCode.unmet, 'CONDITION_FAILED');
}

function targetInUseError(what: string): CommandError {
  return conditionFailedError(
    `nothing was written, because KVStore has ${what}. Import into a new store, or into an empty etcd_namespace`,
  );
}
