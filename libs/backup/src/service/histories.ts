/**
 * Chooses the history that this backup service writes to. A history is a series of backups and
 * their archived log. The service also holds the claim on the history: a record in the backup
 * target that names the history's only writer. The data directory keeps a copy, the "saved claim",
 * by which a restarted service recognizes its own claim. A claim is not a lock: another service can
 * take it, and this one then chooses again.
 *
 * A data directory that is copied or rolled back keeps the cluster's id, but its log diverges. So
 * one cluster can have several histories in a target, each in a folder of its own. The first
 * history has the id of the cluster, and later ones are called forks.
 *
 * Invariant: a history that is not empty is continued only if its last entry is in the cluster's
 * log. The exception is a last entry that cannot be checked, because it is unreadable or the
 * cluster has compacted it away. Such a history may be continued if no other service holds its
 * claim.
 */
import { randomUUID } from 'node:crypto';
import * as z from 'zod';
import type { Clock } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { readStateFile, writeStateFile } from '../state-file.ts';
import { type Ancestry, ancestryOf, type OwnLogOptions } from '../capture/own-log.ts';
import type { DestinationGuard } from '../identity/destination-guard.ts';
import type { BackupKey } from '../objects/backup-key.ts';
import { isHistoryId } from '../repository/cluster-folder.ts';
import { type Fork, Forks } from '../repository/forks.ts';
import { Repository } from '../repository/repository.ts';
import {
  archiveLostError,
  readWriter,
  type Writer,
  WriterClaim,
} from '../repository/writer-claim.ts';
import type { BackupTarget } from '../target/backup-target.ts';
import { lastEntryOf } from './archive-end.ts';

export interface HistoriesOptions extends OwnLogOptions {
  readonly target: BackupTarget;
  readonly keys: readonly BackupKey[];
  readonly clusterId: string;
  /** A file in the data directory, which remembers the last claim. */
  readonly savedClaimPath: string;
  /** Host and data directory of this service. */
  readonly location: string;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly guard: Pick<DestinationGuard, 'verifyDestination'> | undefined;
}

export interface HistoryListener {
  /** `isEmpty` is true if the history has no backup yet. */
  onChosen(history: History, isEmpty: boolean): void;
  /** Called if the history in use is gone, was claimed by another service, or could not be continued. */
  onLost(error: BackupError): void;
}

export interface History {
  readonly id: string;
  /** Refuses changes once the claim is lost. */
  readonly repository: Repository;
  readonly claim: Pick<WriterClaim, 'check'>;
}

interface Candidate {
  readonly id: string;
  /** The service that the history's claim names. Undefined if the target has no claim for it. */
  readonly writer: Writer | undefined;
  /**
   * The history's last entry, and whether it is from this cluster's log: 'own', 'foreign', or
   * 'unknown' if that cannot be checked. Undefined if the history is empty.
   */
  readonly end: { readonly index: number; readonly ancestry: Ancestry } | undefined;
}

const savedClaimSchema = z.object({
  // The name of the backup target.
  place: z.string(),
  /** Absent in files written by version 0.3 or earlier. */
  clusterId: z.string().optional(),
  history: z.string().refine(isHistoryId),
  token: z.string(),
});
type SavedClaim = z.infer<typeof savedClaimSchema>;

export class Histories {
  readonly #options: HistoriesOptions;
  readonly #listener: HistoryListener;
  /**
   * This service's identity in a claim. The token is new at each start, so a claim from the
   * previous run is recognized by the saved token.
   */
  readonly #ownWriter: Writer;
  readonly #forkRegistry: Forks;
  #savedClaim: Promise<SavedClaim | undefined> | undefined;
  #choicePromise: Promise<History> | undefined;
  #current: History | undefined;
  /** Why the last claim was lost. Cleared once a history is chosen again. */
  #lostClaimError: BackupError | undefined;
  #lastReadForks: readonly Fork[] = [];
  /**
   * Whether another service has written to the history since this data directory last did.
   * Undefined until a history is first chosen.
   */
  wasTakenOver: boolean | undefined;

  constructor(options: HistoriesOptions, listener: HistoryListener) {
    this.#options = options;
    this.#listener = listener;
    this.#ownWriter = { token: randomUUID(), location: options.location };
    this.#forkRegistry = new Forks(options.target, options.clusterId, options.keys);
  }

  /** The cluster's histories other than the first, as found by the last `readForks`. */
  get forks(): readonly Fork[] {
    return this.#lastReadForks;
  }

  /** Throws `BackupError`. */
  async readForks(): Promise<readonly Fork[]> {
    this.#lastReadForks = await this.#forkRegistry.list();
    return this.#lastReadForks;
  }

  /** Returns the current history, choosing one if none is claimed. Throws `BackupError`. */
  current(): Promise<History> {
    this.#choicePromise ??= this.#choose().catch((error: unknown) => {
      this.#choicePromise = undefined;
      throw error;
    });
    return this.#choicePromise;
  }

  /** Like `current`, but chooses again if the claim is not in the target any more. */
  async verifiedCurrent(): Promise<History> {
    const history = await this.current();
    try {
      await history.claim.check();
      return history;
    } catch (error) {
      // If `check` finds the claim lost, the callback in `#takeClaim` forgets the history. So if the
      // history is still current, the check failed for another reason.
      if (this.#current === history) throw error;
      return this.current();
    }
  }

  /**
   * Opens the history that was last in use, for reading only. Works without the cluster and without
   * write access.
   */
  async openLastUsed(): Promise<Repository> {
    return this.#openRepository((await this.#readSavedClaim())?.history ?? this.#options.clusterId);
  }

  /** Drops `history` if it is the current one, so that the next call of `current` chooses again. */
  forget(history: History): void {
    if (this.#current !== history) return;
    this.#current = undefined;
    this.#choicePromise = undefined;
  }

  /**
   * Examines all histories of the cluster, and claims the best one, or a new fork if none can be
   * continued. Then saves the claim in the data directory.
   */
  async #choose(): Promise<History> {
    const { clusterId, target, savedClaimPath } = this.#options;
    // After another service has taken the claim, choose again only if a leader confirms a commit
    // index. A node that is cut off from its cluster must not take the history back from its
    // successor.
    const lostToSecondWriter = this.#lostClaimError?.code === 'SECOND_WRITER';
    if (lostToSecondWriter && (await this.#options.fetchConfirmedCommitIndex()) === undefined)
      throw this.#lostClaimError;
    await this.#options.guard?.verifyDestination();
    const saved = await this.#readSavedClaim();
    const candidates: Candidate[] = [];
    for (const id of [clusterId, ...(await this.readForks()).map((fork) => fork.id)]) {
      candidates.push(await this.#examine(id));
    }
    const lastWritten = candidates.find(({ id }) => id === saved?.history);
    this.#detectLossOrTakeover(saved, lastWritten);
    const best = this.#bestOf(candidates, saved);
    // If no history can be continued, a random id starts a new fork.
    const history = await this.#takeClaim(best?.id ?? randomUUID());
    if (best === undefined) await this.#recordFork(history, parentAmong(candidates, lastWritten));
    else await this.#checkNoForeignChange(best);
    const claimToSave = {
      place: target.name,
      clusterId,
      history: history.id,
      token: this.#ownWriter.token,
    };
    await writeStateFile(savedClaimPath, claimToSave);
    this.#savedClaim = Promise.resolve(claimToSave);
    this.#current = history;
    this.#lostClaimError = undefined;
    this.#listener.onChosen(history, best?.end === undefined);
    return history;
  }

  /** Compares the claim saved in the data directory with what the target now has of its history. */
  #detectLossOrTakeover(saved: SavedClaim | undefined, inTarget: Candidate | undefined): void {
    const writer = inTarget?.writer;
    const hasVanished = saved !== undefined && writer === undefined && inTarget?.end === undefined;
    if (hasVanished && this.#lostClaimError === undefined) {
      const error = archiveLostError(this.#options.target.name, saved.history);
      this.#lostClaimError = this.#reportLoss(error);
    }
    this.wasTakenOver ??= writer !== undefined && writer.token !== saved?.token;
  }

  async #examine(id: string): Promise<Candidate> {
    const repository = this.#openRepository(id);
    const writer = await readWriter(repository.folder);
    const last = await lastEntryOf(repository);
    const end = last && { index: last.index, ancestry: await ancestryOf(last, this.#options) };
    return { id, writer, end };
  }

  /**
   * Returns the history to continue, or undefined if a new one must be started. Among the histories
   * that the invariant allows, the highest last index wins. If the invariant allows none, an empty
   * history may be reused.
   */
  #bestOf(candidates: readonly Candidate[], saved: SavedClaim | undefined): Candidate | undefined {
    const hasNoOtherWriter = ({ writer }: Candidate): boolean =>
      writer === undefined ||
      writer.token === saved?.token ||
      writer.token === this.#ownWriter.token;
    const [furthest] = candidates
      .filter((each) => {
        const ancestry = each.end?.ancestry;
        return ancestry === 'own' || (ancestry === 'unknown' && hasNoOtherWriter(each));
      })
      .sort((a, b) => (b.end?.index ?? 0) - (a.end?.index ?? 0));
    if (furthest !== undefined) return furthest;
    // After losing a claim to another service, start a new history. Otherwise the two would keep
    // taking an empty history from each other, and never finish a backup.
    if (this.#lostClaimError?.code === 'SECOND_WRITER') return undefined;
    // Reuse an empty history that this data directory has begun. Failing that, use the first
    // history if all are empty.
    const ownEmptyHistory = candidates.find(
      ({ id, writer, end }) => id === saved?.history && writer && !end,
    );
    if (ownEmptyHistory !== undefined) return ownEmptyHistory;
    const areAllEmpty = candidates.every(({ end }) => end === undefined);
    return areAllEmpty ? candidates[0] : undefined;
  }

  /**
   * Takes the claim on a history. If the claim is lost while that history is current, the history
   * is forgotten and the loss is reported.
   */
  async #takeClaim(id: string): Promise<History> {
    const { target, keys } = this.#options;
    const claim = new WriterClaim(this.#openRepository(id).folder, this.#ownWriter, (error) => {
      if (this.#current !== history) return;
      this.forget(history);
      this.#lostClaimError = this.#reportLoss(error);
    });
    const history: History = { id, claim, repository: new Repository(target, id, keys, claim) };
    await claim.take();
    return history;
  }

  /**
   * Throws if another writer has changed the history between `#examine` and `#takeClaim`. A change is
   * accepted if the history now ends with an entry of this cluster's log.
   */
  async #checkNoForeignChange({ id, end: endBeforeClaim }: Candidate): Promise<void> {
    const { end } = await this.#examine(id);
    const isSame = end?.index === endBeforeClaim?.index && end?.ancestry !== 'foreign';
    if (isSame || end?.ancestry === 'own') return;
    throw new BackupError(
      'SECOND_WRITER',
      `another backup service writes to the history ${id} in ${this.#options.target.name}`,
      'If that is a copy of this store, give it its own backup destination.',
    );
  }

  /** Records a new history as a fork of `parent`, and reports why `parent` could not be continued. */
  async #recordFork({ id }: History, parent: Candidate): Promise<void> {
    const { clock, target } = this.#options;
    const fork = { id, parent: parent.id, parentEnd: parent.end?.index ?? 0 };
    await this.#forkRegistry.add({ ...fork, sinceMs: clock.wallMs() });
    await this.readForks();
    const why =
      parent.end?.ancestry === 'foreign'
        ? `ends with entry ${parent.end.index} of another log: the data directory was rolled back, or a copy of it is running`
        : 'has another writer, and nothing shows that it belongs to this log';
    const where = parent.writer ? ` (last written at ${parent.writer.location})` : '';
    this.#reportLoss(
      new BackupError(
        'NEW_HISTORY',
        `the history ${parent.id} in ${target.name}${where} ${why}. The history ${id} begins with a full backup`,
        'A restore now requires `--from`. Give a copy its own backup destination. Keep both histories until you know which one has the writes that you need.',
      ),
    );
  }

  #reportLoss(error: BackupError): BackupError {
    this.#listener.onLost(error);
    return error;
  }

  #openRepository(id: string): Repository {
    return new Repository(this.#options.target, id, this.#options.keys);
  }

  /**
   * Returns the saved claim, or undefined if it is for another target or cluster: a data directory
   * can outlive both.
   */
  async #readSavedClaim(): Promise<SavedClaim | undefined> {
    const { savedClaimPath, target, clusterId } = this.#options;
    this.#savedClaim ??= readStateFile(savedClaimPath, savedClaimSchema);
    const saved = await this.#savedClaim;
    if (saved?.place !== target.name) return undefined;
    if (saved.clusterId !== undefined) return saved.clusterId === clusterId ? saved : undefined;
    // An old file names no cluster. Accept it if its history is one of this cluster's.
    if (saved.history === clusterId) return saved;
    return (await this.readForks()).some(({ id }) => id === saved.history) ? saved : undefined;
  }
}

/**
 * Chooses the parent of a new fork. Prefers the history that this data directory last wrote to, if
 * it is still there.
 */
function parentAmong(
  candidates: readonly Candidate[],
  lastWritten: Candidate | undefined,
): Candidate {
  if (lastWritten?.writer !== undefined) return lastWritten;
  return candidates.find(({ end }) => end) ?? (candidates[0] as Candidate);
}
