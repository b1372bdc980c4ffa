/**
 * Copies another store (the source) into this store (the mirror). A gateway claims this job,
 * fetches pages of changes from the source, and applies them in steps. A step is one `mirror-apply`
 * command. A page may also carry the source's access rules and settings. The next page is fetched
 * while the previous page is applied.
 *
 * A position is a text that tells the source where to continue. `NEW_COPY_POSITION` asks for a full
 * copy, which has three phases: the source sends all its keys, the mirror deletes its own keys that
 * were not among them (`#endFullCopy`), and the source goes on with its later changes.
 *
 * A "turn" lasts from the gateway's claim until a step fails, the turn is stopped, or the store
 * switches to another source. After a failed step, the only recovery is a new turn, which begins at
 * the stored position. A failed fetch is retried within the turn.
 *
 * Each store has a counter `turn`, which rises with every claim and every role change. `state.turn`
 * is this store's counter, and identifies this turn. `page.turn` is the source's counter.
 *
 * Invariants
 *   1. Steps are numbered as they are sent, and the state machine accepts only the next number. So
 *      a step that is lost, late or of unknown outcome ends the turn, and nothing is applied twice
 *      or out of order.
 *   2. Two pages at most are in memory.
 *   3. A page's fingerprint identifies the source's history up to that page, and is stored before
 *      the page is applied. So whenever this store is promoted, the stored fingerprint covers
 *      everything that was copied.
 *   4. A page that arrives after this store's promotion is discarded. The last `page.turn` stored
 *      before the promotion must not change, because it decides which of two primaries steps down
 *      (`succession.ts`).
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { KnownPeer, MirrorReadResponse } from '@kvstore/api';
import { failure, type Failure, FailureException, isFailure, orThrow } from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { requireStoreId } from '@kvstore/service';
import {
  decodeMirrorItems,
  type DefinitionId,
  type MirrorItem,
  type MirrorState,
  type NamespacesResult,
  type Outcome,
  RejectCode,
} from '@kvstore/state-machine';
import { compareBytes, decodeUtf8, revision } from '@kvstore/std';
import { rememberDivergence } from './divergence.ts';
import { readKnownPeer, rememberPeer } from './known-peer.ts';
import { partsOf } from './parts.ts';
import type { Peer } from './peer.ts';
import {
  COPY_END_PLACE,
  parsePosition,
  positionText,
  NEW_COPY_POSITION,
  storedPosition,
} from './position.ts';
import {
  ask,
  type MirrorClient,
  NOTHING,
  ORIGIN,
  refuse,
  sharedDefinitions,
  TIMEOUT_MS,
} from './store.ts';

export interface CopyTurnParts {
  readonly client: MirrorClient;
  readonly peer: Peer;
  readonly log: EventLog;
  /** Called after each page. */
  readonly onApplied: () => void;
  /** Called after the source has failed. Resolves to true if the store now follows another source. */
  readonly trySwitchSource: () => Promise<boolean>;
}

/**
 * `askedAt` is the log time at which the page was requested. If no more pages follow, the mirror is
 * up to date as of that time.
 */
type Page = Partial<MirrorReadResponse> & { readonly askedAt: number };
/**
 * The status that the mirror stores after each page. The field `drained` is 0 until the source is
 * demoted and all its writes are copied. From then on, `drained` is the source's `turn` counter at
 * that demotion.
 */
type Progress = Extract<MirrorItem, { kind: 'progress' }>;

const STEPS_IN_FLIGHT = 4;
const IDLE_TIMEOUT_MS = 5_000;
/** A page that has been arriving for this long has outlasted the idle timeout. */
const SLOW_PAGE_MS = IDLE_TIMEOUT_MS + 1_000;
const RETRY_MS = 1_000;
/** How often the claim is renewed. */
const RENEW_MS = 2_000;
/** The usual interval at which a request for a page also acknowledges the applied revision. */
const ACKNOWLEDGE_MS = 1_000;
/**
 * The pause before the next page of a mirror that has caught up. It batches changes, because each
 * page has a fixed overhead.
 */
const BATCH_DELAY_MS = 25;

export class CopyTurn {
  readonly #dependencies: CopyTurnParts;
  readonly #stateAtClaim: MirrorState;
  readonly #abortController = new AbortController();
  readonly #inFlight: Promise<unknown>[] = [];
  #lastStepNumber = 0;
  #progress: Progress;
  /**
   * The versions that this turn last received from the source: the revision of its access rules,
   * and the digest of its settings (such as definitions). Each request for a page includes both, so
   * that the source can omit what has not changed.
   */
  #accessRevision = 0;
  #settingsDigest = '';
  /** All changes up to this revision of the source have been applied. */
  #appliedRevision: number;
  #acknowledgedAtMs = -Infinity;
  #fingerprint = '';
  /** The `KnownPeer` record that was last stored for the source. */
  #knownSource: KnownPeer | undefined;

  /** `state` is the mirror state right after the claim. */
  constructor(dependencies: CopyTurnParts, state: MirrorState) {
    const { sourceRevision, syncedAt, drained, problem } = state;
    this.#dependencies = dependencies;
    this.#stateAtClaim = state;
    this.#progress = { kind: 'progress', sourceRevision, syncedAt, drained, problem };
    this.#appliedRevision = state.cursor;
  }

  /** Resolves after `stop`, or with the reason why the turn cannot continue. Rejects only on a bug. */
  async run(): Promise<Failure | undefined> {
    // An empty step renews the claim.
    const renewal = setInterval(
      () => void this.#writeStep(NOTHING).catch(() => this.stop()),
      RENEW_MS,
    );
    try {
      await this.#followSource();
      return undefined;
    } catch (error) {
      if (error instanceof FailureException) return error.failure;
      throw error;
    } finally {
      clearInterval(renewal);
      this.stop();
    }
  }

  stop(): void {
    this.#abortController.abort();
  }

  /** Fetches and applies pages, until `stop` is called or the store switches its source. */
  async #followSource(): Promise<void> {
    const { signal } = this.#abortController;
    let position = storedPosition(this.#stateAtClaim);
    let prefetched: Promise<Page | Failure> | undefined;
    this.#knownSource = await readKnownPeer(this.#dependencies.client, this.#stateAtClaim);
    this.#fingerprint = this.#knownSource?.fingerprint ?? '';
    while (!signal.aborted) {
      if (isAtEndOfFullCopy(position)) position = await this.#endFullCopy(position);
      const page = await (prefetched ?? this.#fetch(position, /* pauseMs */ 0));
      if (signal.aborted) return;
      // A failed fetch is retried within this turn, unless the store switches to another source. If
      // the source no longer has the next changes, start over with a full copy.
      if (isFailure(page)) {
        const needsFullCopy = page.code === 'REVISION_COMPACTED';
        if (needsFullCopy) position = NEW_COPY_POSITION;
        prefetched = this.#fetch(position, RETRY_MS);
        await this.#rememberDivergence(page);
        await this.#storeProgress({
          problem: needsFullCopy
            ? 'The source has compacted changes that were not copied. All keys will be copied again.'
            : page.detail,
        });
        if (await this.#dependencies.trySwitchSource()) return;
        continue;
      }
      position = page.next as string;
      this.#accessRevision = page.access ?? this.#accessRevision;
      this.#settingsDigest = page.digest ?? this.#settingsDigest;
      this.#fingerprint = page.fingerprint ?? this.#fingerprint;
      // Prefetch the next page, except at the end of a full copy, where `#endFullCopy` must first
      // supply the next position.
      prefetched = isAtEndOfFullCopy(position)
        ? undefined
        : this.#fetch(position, page.more ? 0 : BATCH_DELAY_MS);
      await this.#storeSourceInfo(page.turn);
      await this.#apply(page);
    }
  }

  /**
   * Stores the source's `turn` counter and fingerprint, if either has changed. Throws if this store
   * was promoted or claimed again meanwhile (invariant 4).
   */
  async #storeSourceInfo(sourceTurn: number | undefined): Promise<void> {
    const { source: cluster, sourceLineage: lineage } = this.#stateAtClaim;
    const fingerprint = this.#fingerprint;
    if (sourceTurn === undefined) return;
    if (sourceTurn === this.#knownSource?.turn && fingerprint === this.#knownSource.fingerprint)
      return;
    const stored = await ask(this.#dependencies.client, { kind: 'mirror' });
    if (stored.turn !== this.#stateAtClaim.turn)
      refuse('superseded', 'The turn of this gateway has ended.');
    this.#knownSource = { cluster, lineage, turn: sourceTurn, fingerprint };
    await rememberPeer(this.#dependencies.client, this.#stateAtClaim, this.#knownSource);
  }

  /**
   * Stores the failure's `common_revision`, if it has one. A source that has lost writes reports
   * this revision, up to which both stores have the same history.
   */
  async #rememberDivergence({ extra }: Failure): Promise<void> {
    const common = extra?.['common_revision'];
    if (typeof common !== 'number') return;
    const state = { ...this.#stateAtClaim, cursor: revision(this.#appliedRevision) };
    await rememberDivergence(this.#dependencies.client, state, common);
  }

  /** Never rejects. */
  async #fetch(position: string, pauseMs: number): Promise<Page | Failure> {
    const { client, peer } = this.#dependencies;
    const { source, sourceLineage: lineage, namespace, prefix } = this.#stateAtClaim;
    const { signal } = this.#abortController;
    if (pauseMs > 0) await delay(pauseMs, undefined, { signal }).catch(() => undefined);
    // The source sends its settings only in reply to an acknowledgement, and a standby is not
    // complete without them. So every request acknowledges until the settings have arrived.
    const isAcknowledgementDue =
      this.#settingsDigest === '' || performance.now() - this.#acknowledgedAtMs >= ACKNOWLEDGE_MS;
    const askedAt = client.logTimeMs;
    const fields = {
      mirror: requireStoreId(client),
      source,
      lineage,
      position,
      level: client.featureLevel,
      only_namespace: namespace,
      prefix: decodeUtf8(prefix),
      access: this.#accessRevision,
      digest: this.#settingsDigest,
      fingerprint: this.#fingerprint,
      acknowledged: isAcknowledgementDue ? this.#appliedRevision : undefined,
    };
    let slowPageTimer: NodeJS.Timeout | undefined;
    const page = await peer.call<Partial<MirrorReadResponse>>(
      'GET',
      '/mirror/page',
      fields,
      IDLE_TIMEOUT_MS,
      signal,
      () => (slowPageTimer = setTimeout(() => this.#clearProblem(), SLOW_PAGE_MS)),
    );
    clearTimeout(slowPageTimer);
    if (isFailure(page)) return page;
    if (page.source !== source || typeof page.next !== 'string') {
      return failure('UNAVAILABLE', 'The source does not appear to be a KVStore.');
    }
    if (isAcknowledgementDue) this.#acknowledgedAtMs = performance.now();
    return { ...page, askedAt };
  }

  /**
   * Ends an earlier problem while a slow page is still arriving. A failover gives up on a copy that
   * keeps its problem.
   */
  #clearProblem(): void {
    if (this.#progress.problem === '') return;
    this.#storeProgress({ problem: '' }).catch(() => this.stop());
  }

  /**
   * Applies the page's access rules, its keys and changes (`parts`, one step each) and its
   * settings. Then stores the progress.
   */
  async #apply(page: Page): Promise<void> {
    const { rules, parts = [], settings, more = false, drained = 0 } = page;
    if (rules !== undefined) await this.#applyItems([{ kind: 'access', document: bytesOf(rules) }]);
    for (const encodedStep of parts) await this.#startStep(bytesOf(encodedStep));
    if (settings !== undefined) await this.#applySettings(decodeMirrorItems(bytesOf(settings)));
    const { revision: reachedRevision } = parsePosition(page.next as string);
    const sourceRevision = revision(Math.max(page.revision ?? 0, reachedRevision));
    await this.#storeProgress({
      sourceRevision,
      drained,
      problem: '',
      ...(!more && { syncedAt: page.askedAt }),
    });
    this.#appliedRevision = reachedRevision;
    this.#dependencies.onApplied();
  }

  /**
   * Makes this store's settings equal to `items`, the source's settings. Definitions that the
   * source does not have are deleted first, to make room for new ones.
   */
  async #applySettings(items: readonly MirrorItem[]): Promise<void> {
    const textOf = ({ kind, namespace, name }: DefinitionId) => `${kind}/${namespace}/${name}`;
    const unmatched = new Map(
      (await sharedDefinitions(this.#dependencies.client)).map((each) => [textOf(each.id), each]),
    );
    // Find the items to write: new or changed definitions, and all other settings. Each definition
    // of the source is also removed from `unmatched`, which leaves the definitions to delete.
    const changed: MirrorItem[] = [];
    for (const item of items) {
      if (item.kind === 'definition') {
        const stored = unmatched.get(textOf(item.id));
        unmatched.delete(textOf(item.id));
        if (stored !== undefined && compareBytes(stored.body, item.body ?? NOTHING) === 0) continue;
      }
      changed.push(item);
    }
    const deletions = Array.from(unmatched.values(), ({ id }): MirrorItem => ({
      kind: 'definition',
      id,
      body: undefined,
    }));
    await this.#applyItems([...deletions, ...changed]);
  }

  /**
   * Lists this store's namespaces, and sweeps each one: deletes the keys that the full copy has not
   * written. Returns the position of the changes that follow the full copy.
   */
  async #endFullCopy(position: string): Promise<string> {
    let slice: Partial<NamespacesResult> = {};
    const names = new Set<string>();
    do {
      slice = await ask(this.#dependencies.client, {
        kind: 'namespaces',
        at: slice.at,
        resumeAt: slice.resumeAt,
      });
      for (const { name } of slice.namespaces ?? []) names.add(name);
    } while (slice.resumeAt !== undefined);
    for (const namespace of names) {
      let from: Uint8Array | undefined = NOTHING;
      while (from !== undefined) {
        // One sweep deletes a limited number of keys, and its outcome says where to continue.
        const [encodedStep = NOTHING] = partsOf([{ kind: 'sweep', namespace, from }]);
        const outcome = await this.#writeStep(encodedStep);
        from = outcome.kind === 'range-deleted' ? outcome.next : undefined;
      }
    }
    await this.#applyItems([{ kind: 'copy-end' }]);
    // `place` is the position within a full copy, and is empty outside of one.
    return positionText({ ...parsePosition(position), place: '' });
  }

  /**
   * Stores the progress, and logs when a problem begins or ends. Resolves when all earlier steps
   * are applied too.
   */
  async #storeProgress(progress: Partial<Progress>): Promise<void> {
    const { log } = this.#dependencies;
    const { problem: previousProblem } = this.#progress;
    this.#progress = { ...this.#progress, ...progress };
    const { problem } = this.#progress;
    if (problem !== '' && previousProblem === '')
      log.event('warn', `the mirror is not copying: ${problem}`);
    if (problem === '' && previousProblem !== '') log.event('info', 'the mirror is copying again');
    await this.#applyItems([this.#progress]);
  }

  /**
   * Encodes the items into steps (`partsOf`) and writes them. Resolves when these and all earlier
   * steps are applied.
   */
  async #applyItems(items: readonly MirrorItem[]): Promise<void> {
    for (const encodedStep of partsOf(items)) await this.#startStep(encodedStep);
    await Promise.all(this.#inFlight.splice(0));
  }

  /**
   * Starts a step as soon as fewer than `STEPS_IN_FLIGHT` are pending. Does not wait for the step's
   * outcome.
   */
  async #startStep(items: Uint8Array): Promise<void> {
    if (this.#inFlight.length === STEPS_IN_FLIGHT) await this.#inFlight.shift();
    const written = this.#writeStep(items);
    // Avoids an unhandled rejection if the write fails before it is awaited.
    written.catch(() => undefined);
    this.#inFlight.push(written);
  }

  /**
   * Writes encoded items as the next step, and waits for the outcome. Throws `FailureException` if
   * the step fails.
   */
  async #writeStep(items: Uint8Array): Promise<Outcome> {
    this.#lastStepNumber += 1;
    const step = { turn: this.#stateAtClaim.turn, step: this.#lastStepNumber, items };
    const { outcome } = orThrow(
      await this.#dependencies.client.write(
        { kind: 'mirror-apply', ...ORIGIN, ...step },
        TIMEOUT_MS,
      ),
    );
    if (outcome.kind !== 'rejected') return outcome;
    const isInvalid = outcome.code === RejectCode.invalidArgument;
    throw new FailureException(
      failure(isInvalid ? 'INVALID_ARGUMENT' : 'UNAVAILABLE', outcome.detail),
    );
  }
}

/** Whether a full copy has read all of the source's keys. */
function isAtEndOfFullCopy(position: string): boolean {
  return position.endsWith(COPY_END_PLACE);
}

function bytesOf(base64: string): Uint8Array {
  return Buffer.from(base64, 'base64');
}
