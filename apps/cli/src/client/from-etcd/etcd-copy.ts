/**
 * Copies an etcd cluster into the store, and keeps the copy up to date. etcd is the source, and is
 * never written to. The store is the target. A contender is a key that queues for a lock or an
 * election.
 *
 * Invariants
 *   1. After `copy` or `catchUp`, the store has the keys that etcd had at `copiedRevision`.
 *   2. Every copied key has a revision above all of etcd's.
 *   3. The contenders for a lock or an election keep the same order as in etcd.
 */
import { UsageError } from '@kvstore/config';
import { CommandError } from '../../command-error.ts';
import { BatchWriter } from './batch-writer.ts';
import { CompactedError, type Connection } from './connection.ts';
import { differences, type Sides } from './differences.ts';
import { replayChanges, findWrittenKey } from './history.ts';
import { type Entry, isContender, MARKER_KEY, quoteKey } from './keys.ts';
import { LeaseCopies, listLeases } from './leases.ts';
import { limitExceededError, checkLimits } from './limits.ts';
import { ImportMarker, conditionFailedError } from './marker.ts';
import type { Report } from './report.ts';
import { currentSnapshot, currentState, Snapshot } from './snapshot.ts';

export class EtcdCopy {
  readonly leases: LeaseCopies;
  /** The etcd revision that the copy reflects. */
  copiedRevision = 0;
  readonly #source: Connection;
  readonly #target: Connection;
  readonly #marker: ImportMarker;
  readonly #writer: BatchWriter;
  readonly #report: Report;
  /**
   * The last snapshots that `verifyEqual` found equal. Values that are unchanged since then are not
   * read again.
   */
  #lastEqualSnapshots: Sides<Snapshot> | undefined;

  /**
   * Checks that both sides allow an import, before anything is changed. Then raises the store's
   * revision above etcd's, and writes the marker key, which flags the import as unfinished.
   */
  static async begin(
    sides: Sides<Connection>,
    dropsHistory: boolean,
    report: Report,
  ): Promise<EtcdCopy> {
    const { source, target } = sides;
    // `CheckImport` changes nothing. It is called three times: without arguments, for the revision,
    // and for the size. Only KVStore implements it, so the import fails here if the user has
    // swapped the addresses of source and target.
    await target.call('CheckImport', {});
    const { cluster, revision, marker: markerInSource } = await currentState(source);
    if (await isKvStore(source)) {
      throw new UsageError('--from-etcd names a KVStore. Pass the client URLs of etcd');
    }
    if (markerInSource !== undefined)
      throw limitExceededError(`etcd has the key ${MARKER_KEY}, which is reserved for the import`);
    const marker = new ImportMarker(target, cluster);
    await marker.checkTarget();
    const revisionJump = { revision, drop_history: dropsHistory };
    // First check that the store's revision can be raised. Checking the data's size is slower,
    // because that reads all keys.
    await target.call('CheckImport', revisionJump);
    // A snapshot with revision 0 reads the latest state.
    const size = await checkLimits(new Snapshot(source, 0), report);
    await target.call('CheckImport', size);
    await target.call('AdvanceRevision', revisionJump);
    await marker.claim();
    return new EtcdCopy(sides, marker, report);
  }

  private constructor(sides: Sides<Connection>, marker: ImportMarker, report: Report) {
    this.leases = new LeaseCopies(sides);
    this.#source = sides.source;
    this.#target = sides.target;
    this.#marker = marker;
    this.#writer = new BatchWriter(marker, this.leases);
    this.#report = report;
  }

  /**
   * Makes the store equal to etcd's current state by writing the differences. This works regardless
   * of what an earlier attempt left.
   */
  async copy(): Promise<void> {
    await this.#writer.flush();
    // The store may have leases from an earlier attempt. Import them again, so that `leases` tracks
    // them too.
    await this.leases.createMissing(await listLeases(this.#target));
    const source = await currentSnapshot(this.#source);
    const target = await currentSnapshot(this.#target);
    const contenders: Entry[] = [];
    this.#report.beginPhase('keys copied');
    // The callback gets every key of etcd, changed or not, while the loop below iterates.
    const changes = differences({ source, target }, this.#lastEqualSnapshots, (entry) => {
      if (isContender(entry)) contenders.push(entry);
      this.#report.advance();
    });
    for await (const change of changes) {
      // A change without an entry is a delete. Contenders are not written here, but afterwards in
      // their queue order (invariant 3).
      if (change.entry === undefined || !isContender(change.entry)) await this.#writer.add(change);
    }
    await this.#recreateInOrder(contenders, source);
    await this.#writer.flush();
    this.copiedRevision = source.revision;
  }

  /** Replays in the store the changes that were made in etcd after `copiedRevision`. */
  async catchUp(): Promise<void> {
    const reachedRevision = await replayChanges(this.#source, {
      after: this.copiedRevision,
      withPrevious: false,
      onChange: (change) => {
        this.#report.advance();
        return this.#writer.add(change);
      },
    });
    if (reachedRevision < this.copiedRevision) {
      throw conditionFailedError(
        `the revision of etcd went back from ${this.copiedRevision} to ${reachedRevision}, as after a restore. Run the import again`,
      );
    }
    await this.#writer.flush();
    this.copiedRevision = reachedRevision;
  }

  /** Returns the number of keys. Throws `CommandError` if the two sides differ. */
  async verifyEqual(): Promise<number> {
    const snapshots = {
      source: new Snapshot(this.#source, this.copiedRevision),
      target: await currentSnapshot(this.#target),
    };
    let keyCount = 0;
    this.#report.beginPhase('keys compared');
    const firstDifference = await differences(snapshots, this.#lastEqualSnapshots, () => {
      keyCount++;
      this.#report.advance();
    }).next();
    if (!firstDifference.done) {
      throw conditionFailedError(
        `the key ${quoteKey(firstDifference.value.key)} differs between etcd and KVStore. Do not switch: stop whatever else writes to KVStore, delete what it wrote, then run the import again`,
      );
    }
    this.#lastEqualSnapshots = snapshots;
    return keyCount;
  }

  /** Finds a key that a program has written in etcd after `copiedRevision`. */
  findKeyWrittenSinceCopy(): Promise<string | undefined> {
    return findWrittenKey(this.#source, this.copiedRevision);
  }

  /**
   * Compacts the store's history to hide the intermediate states of the copy, and removes the
   * marker. Returns the revision of the store.
   */
  async finish(): Promise<number> {
    const { revision } = await currentState(this.#target);
    await this.#target.call('Compact', { revision }).catch((error: unknown) => {
      // "Already compacted" is not a failure: the connection has retried a call that had succeeded.
      if (!(error instanceof CompactedError)) throw error;
    });
    await this.#marker.remove();
    return (await currentState(this.#target)).revision;
  }

  /**
   * Contenders queue in the order of their create revisions. Deleting them all, and creating them
   * again in etcd's order, preserves the queue.
   */
  async #recreateInOrder(contenders: readonly Entry[], source: Snapshot): Promise<void> {
    for (const { key } of contenders) await this.#writer.add({ key, entry: undefined });
    for (const { key } of contenders.toSorted((a, b) => a.create_revision - b.create_revision)) {
      for await (const entry of source.read([{ key }])) await this.#writer.add({ key, entry });
    }
  }
}

/** Only KVStore implements `AdvanceRevision`. With revision 0 it changes nothing, and needs no permission. */
async function isKvStore(side: Connection): Promise<boolean> {
  try {
    await side.call('AdvanceRevision', { revision: 0 });
    return true;
  } catch (error) {
    if (error instanceof CommandError) return false;
    throw error;
  }
}
